package io.ringdaemon.feature.drain;

import io.ringdaemon.feature.drain.Absences.State;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.web.Snapshot;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Ends the maintenance of this host in two steps. Once it is undrained and ready, it is {@linkplain
 * Absences#returning returning}: its problems are reported again, but the next host still waits.
 * That wait ends when it has been healthy for {@link #HEALTHY}.
 *
 * <p><b>Threading:</b> confined to the loop.
 */
final class HostReturn {
  static final Duration HEALTHY = Duration.ofSeconds(60);

  /** If a return takes longer, the hosts that wait for it begin to use up their own time. */
  private static final Duration EXPECTED = Duration.ofMinutes(30);

  private final LongSupplier nanoTime;
  private final String self;
  private final Maintenance maintenance;
  private OptionalLong healthySince = OptionalLong.empty();

  HostReturn(LongSupplier nanoTime, String self, Maintenance maintenance) {
    this.nanoTime = nanoTime;
    this.self = self;
    this.maintenance = maintenance;
  }

  /** Takes the step that is due. Call it at an undo, and then once a second. */
  CompletionStage<?> advance(boolean isDrained, Supplier<Snapshot> state) {
    Absences known = maintenance.known();
    boolean isHealthy = !isDrained && known.returning().containsKey(self) && isHealthy(state.get());
    if (!isHealthy) {
      healthySince = OptionalLong.empty();
    } else if (healthySince.isEmpty()) {
      healthySince = OptionalLong.of(nanoTime.getAsLong());
    } else if (nanoTime.getAsLong() - healthySince.getAsLong() >= HEALTHY.toNanos()) {
      return maintenance.write(self, State.ENDED, Duration.ZERO);
    }
    return !isDrained
            && known.in(State.GRANTED).containsKey(self)
            && state.get().node().notReady().isEmpty()
        ? maintenance.write(self, State.ENDED, EXPECTED)
        : CompletableFuture.completedFuture(null);
  }

  /** Instances that are down belong to processes from before the reboot. */
  private boolean isHealthy(Snapshot now) {
    return now.node().notReady().isEmpty()
        && instancesOf(self, now).allMatch(it -> it.health().healthy() || it.health().down());
  }

  /** Whether a host has left the cluster, or was forgotten, so that nobody waits for its return. */
  static boolean hasLeft(String host, Snapshot now) {
    return instancesOf(host, now).findAny().isEmpty()
        && now.members().stream().noneMatch(it -> it.up() && it.name().equals(host));
  }

  private static Stream<Instance> instancesOf(String host, Snapshot now) {
    return now.rings().stream()
        .flatMap(ring -> ring.ring().instances().stream())
        .filter(it -> it.host().equals(host));
  }
}
