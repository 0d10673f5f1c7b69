package io.ringdaemon.feature.locks;

import io.ringdaemon.command.Result;
import io.ringdaemon.lock.LockResult;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Knows how long ago the leader last answered this node. Clients read that from {@code
 * X-Consul-LastContact}, to judge how stale a local read may be.
 *
 * <p><b>Threading:</b> confined to the loop, except for {@link #sinceAnswer}. <b>Bounds:</b> one
 * ping at a time.
 */
final class LeaderPings {
  /** The least pause between pings, for each node. So a leader gets at most 50 a second. */
  private static final long PAUSE_FOR_EACH_NODE = Duration.ofMillis(20).toNanos();

  private final World world;
  private final Supplier<CompletionStage<Result<LockResult>>> ping;
  private volatile @Nullable Long answeredAt;
  private boolean pinging;

  LeaderPings(World world, Supplier<CompletionStage<Result<LockResult>>> ping) {
    this.world = world;
    this.ping = ping;
  }

  /** Called once a second, with the number of nodes in the ring. */
  void tick(int nodes) {
    if (pinging
        || sinceAnswer().filter(it -> it.toNanos() < nodes * PAUSE_FOR_EACH_NODE).isPresent()) {
      return;
    }
    pinging = true;
    var _ =
        ping.get()
            .whenComplete((result, failure) -> {
              pinging = false;
              if (failure == null && result.effect().isPresent()) {
                answeredAt = world.nanoTime();
              }
            });
  }

  /** Empty if it has never answered. */
  Optional<Duration> sinceAnswer() {
    return Optional.ofNullable(answeredAt).map(at -> Duration.ofNanos(world.nanoTime() - at));
  }
}
