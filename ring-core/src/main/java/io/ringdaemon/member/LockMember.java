package io.ringdaemon.member;

import io.ringdaemon.command.Result;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.lock.LockCommand;
import io.ringdaemon.lock.LockResult;
import io.ringdaemon.lock.LockView;
import io.ringdaemon.lock.SavedLocks;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.node.Courier;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.time.World;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One node's part in the locks of a ring, which starts without saved locks.
 *
 * @deprecated Use {@link io.ringdaemon.lock.LockMember}, which describes the methods.
 */
@Deprecated
public final class LockMember {
  private final io.ringdaemon.lock.LockMember locks;

  public LockMember(
      World world,
      KvStore store,
      String key,
      NodeLife self,
      RingMember instances,
      @Nullable Courier courier,
      long maxMemory,
      Metrics metrics,
      Consumer<LockView.Step> listener) {
    this.locks =
        new io.ringdaemon.lock.LockMember(
            world,
            store,
            key,
            self,
            instances,
            courier,
            maxMemory,
            SavedLocks.NONE,
            metrics,
            listener);
  }

  public CompletionStage<Result<LockResult>> submit(LockCommand command, String actor) {
    return locks.submit(command, actor);
  }

  public long millisLeft(String session) {
    return locks.millisLeft(session);
  }

  public void stop() {
    locks.stop();
  }
}
