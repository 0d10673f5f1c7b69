package io.ringdaemon.feature.locks;

import io.ringdaemon.command.Result;
import io.ringdaemon.lock.LockCommand;
import io.ringdaemon.lock.LockResult;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * Sends equal reads to the leader as one, because a change wakes all clients that wait for it. A
 * read never joins one that is under way, whose result may be older than a confirmed write.
 *
 * <p>Confined to the loop. <b>Bounds:</b> an entry for each request that waits.
 */
final class SharedReads {
  private final Function<LockCommand, CompletionStage<Result<LockResult>>> leader;
  private final Map<LockCommand, CompletionStage<?>> underWay = new HashMap<>();
  private final Map<LockCommand, CompletionStage<Result<LockResult>>> next = new HashMap<>();

  SharedReads(Function<LockCommand, CompletionStage<Result<LockResult>>> leader) {
    this.leader = leader;
  }

  CompletionStage<Result<LockResult>> submit(LockCommand read) {
    CompletionStage<?> earlier = underWay.get(read);
    if (earlier != null) {
      return next.computeIfAbsent(read, any -> earlier.thenCompose(done -> submit(read)));
    }
    CompletableFuture<Void> ended = new CompletableFuture<>();
    underWay.put(read, ended);
    return leader
        .apply(read)
        .whenComplete((result, failure) -> {
          underWay.remove(read);
          next.remove(read);
          ended.complete(null);
        });
  }
}
