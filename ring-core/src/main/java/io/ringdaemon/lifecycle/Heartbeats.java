package io.ringdaemon.lifecycle;

import io.ringdaemon.lifecycle.internal.SharedHeartbeats;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.model.RingDesc;
import io.ringdaemon.time.PeriodicTask;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Writes the instance's entry in each heartbeat period while it is in the ring, and tells listeners
 * whether the store accepts its writes. Confined to the loop.
 */
final class Heartbeats {
  private final LifecycleContext context;
  private final Duration interval; // zero: no heartbeats
  private final LongAdder written;
  private final List<Consumer<Boolean>> writeListeners = new ArrayList<>();
  private final SharedHeartbeats shared;
  private boolean lastWriteFailed;
  private boolean writeHangs; // a write was in progress at the last heartbeat
  private @Nullable PeriodicTask timer;

  Heartbeats(LifecycleContext context, Metrics metrics) {
    this.context = context;
    shared = context.liveness() instanceof SharedHeartbeats rule ? rule : SharedHeartbeats.NONE;
    interval = context.config().heartbeatPeriod();
    written =
        metrics.counter(
            "ring_member_heartbeats_total",
            "Heartbeats written",
            "name",
            context.watcher().ring().name());
  }

  void start() {
    if (!interval.isZero()) {
      timer = PeriodicTask.start(context.world(), interval, 0.05, this::writeHeartbeat);
    }
  }

  void stop() {
    if (timer != null) {
      timer.stop();
    }
  }

  /** Calls {@code listener} after each write, with whether the store accepted it. */
  void listenToWrites(Consumer<Boolean> listener) {
    writeListeners.add(listener);
  }

  /** Must be called after each write to the ring, not only after heartbeats. */
  void wrote(boolean accepted) {
    lastWriteFailed = !accepted;
    List.copyOf(writeListeners).forEach(listener -> listener.accept(accepted));
  }

  private void writeHeartbeat() {
    Phase phase = context.status().phase();
    if (context.writer().busy()) {
      if (writeHangs) { // no answer for a whole period counts as refused
        wrote(false);
      }
      writeHangs = true;
    } else if (phase.inRing() && !withheld()) {
      writeHangs = false;
      write(phase, shared.plan(lastWriteFailed));
    }
  }

  /**
   * A heartbeat also repairs an entry that somebody has changed, or whose last change wasn't
   * stored.
   */
  private void write(Phase phase, SharedHeartbeats.Plan plan) {
    OwnEntry own = context.own();
    boolean[] needed = new boolean[1];
    context
        .writer()
        .write(
            ring -> {
              Optional<RingDesc> planned = plan.toWrite(ring);
              needed[0] = planned.isPresent() || !own.isWritten(ring, phase);
              return needed[0]
                  ? own.put(planned.orElse(ring), phase.state(), phase.claimed())
                  : ring;
            },
            ring -> written.add(needed[0] ? 1 : 0),
            failure -> {});
  }

  /**
   * Other programs don't know our health checks. If there are any in the ring, a failing instance
   * stops its heartbeats, so that they see it as unhealthy.
   */
  private boolean withheld() {
    return !context.own().failingCheck().isEmpty()
        && context.watcher().desc().entries().stream()
            .anyMatch(entry -> !entry.isTombstone() && !entry.ofRingDaemon());
  }
}
