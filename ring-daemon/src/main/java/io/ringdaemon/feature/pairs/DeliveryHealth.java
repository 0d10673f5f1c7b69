package io.ringdaemon.feature.pairs;

import io.ringdaemon.hatracker.HaTracker.ClusterStatus;
import io.ringdaemon.text.Printable;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.ProblemCode;
import io.ringdaemon.web.health.Wording;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Whether samples reach the receiver, and why not. Logs failures at most once a minute. Any thread.
 */
final class DeliveryHealth {
  private static final System.Logger LOG = System.getLogger("io.ringdaemon.ha");
  private static final long LOG_INTERVAL = Duration.ofMinutes(1).toNanos();
  private static final int MAX_CAUSE = 500;

  /** Shorter outages, such as a restart of the receiver, are only logged. */
  static final Duration REPORT_AFTER = Duration.ofSeconds(10);

  /**
   * Without further attempts nothing waits here, for example because another replica is elected.
   */
  private static final long FORGET_AFTER = Duration.ofMinutes(5).toNanos();

  /** The first and the last of the failures since the last success. */
  private record Outage(long first, long last, String cause) {}

  /** When a failure was logged, and whether a success was logged after it. */
  private record Logged(long nanos, boolean recovered) {}

  private volatile @Nullable Outage outage;
  private final AtomicReference<@Nullable Logged> logged = new AtomicReference<>();

  /** {@code cause} is a sentence without its full stop. */
  void failed(String cause, long nanos) {
    String text = Printable.text(cause, MAX_CAUSE, ' ');
    outage = new Outage(current(nanos).map(Outage::first).orElse(nanos), nanos, text);
    Logged last = logged.get();
    if ((last == null || nanos - last.nanos >= LOG_INTERVAL)
        && logged.compareAndSet(last, new Logged(nanos, false))) {
      LOG.log(Level.WARNING, "Samples are not delivered: {0}", text);
    }
  }

  void succeeded() {
    outage = null;
    Logged last = logged.get();
    if (last != null
        && !last.recovered
        && logged.compareAndSet(last, new Logged(last.nanos, true))) {
      LOG.log(Level.INFO, "Samples are delivered again.");
    }
  }

  /** For how long every request has failed; zero if the last one succeeded. */
  Duration failingFor(long nanos) {
    return Duration.ofNanos(current(nanos).map(it -> nanos - it.first).orElse(0L));
  }

  Optional<Finding> problem(long nanos) {
    Duration duration = failingFor(nanos);
    return current(nanos)
        .filter(any -> duration.compareTo(REPORT_AFTER) >= 0)
        .map(it ->
            new Finding(
                ProblemCode.SAMPLES_UNDELIVERED,
                Finding.Level.WARNING,
                "not delivered",
                Wording.stop(
                    "Every remote write request has failed for %s: %s"
                        .formatted(Wording.age(duration), it.cause)),
                "Senders keep their samples for a limited time, and discard those that are rejected.",
                "Check the receiver, ha.forward_to, and the remote write errors of the senders."));
  }

  /** For pairs whose requests fail at another daemon, or fail here while others succeed. */
  static Optional<Finding> ofPairs(List<ClusterStatus> undelivered) {
    List<String> names = undelivered.stream().map(it -> it.id().cluster()).sorted().toList();
    return undelivered.stream()
        .map(ClusterStatus::undelivered)
        .min(Comparator.naturalOrder())
        .map(duration ->
            new Finding(
                ProblemCode.SAMPLES_UNDELIVERED,
                Finding.Level.WARNING,
                "not delivered",
                "The receiver has stored no samples of %s for %s."
                    .formatted(Wording.names(names), Wording.age(duration)),
                "Senders keep their samples for a limited time, and discard those that are rejected.",
                "Check the remote write errors of the elected replica, and the daemon that it sends to."));
  }

  private Optional<Outage> current(long nanos) {
    return Optional.ofNullable(outage).filter(it -> nanos - it.last < FORGET_AFTER);
  }
}
