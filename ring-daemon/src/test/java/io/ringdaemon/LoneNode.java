package io.ringdaemon;

import io.ringdaemon.daemon.local.NettyLoop;
import io.ringdaemon.kv.InMemoryKvStore;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.member.RingMember;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.time.World;
import java.time.Clock;
import java.time.Duration;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.awaitility.Awaitility;

/** A {@link LoneMember} on a real loop, for tests of features. */
public final class LoneNode implements AutoCloseable {
  private final NettyLoop loop = new NettyLoop(Metrics.noop());
  public final World world = new World(Clock.systemUTC(), loop, new SplittableRandom(1));
  public final KvStore store = new InMemoryKvStore(world);
  public final RingMember member = create(() -> LoneMember.start(world, store));

  /** Returns when its instance owns all keys. */
  public LoneNode() {
    Awaitility.await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> !member.ring().liveOwners(0).isEmpty());
  }

  public <T> T create(Supplier<T> creation) {
    return CompletableFuture.supplyAsync(creation, loop).join();
  }

  @Override
  public void close() {
    loop.stop();
  }
}
