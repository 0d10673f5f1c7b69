package io.ringdaemon.web.health;

import io.ringdaemon.ring.Instance;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.RingStatus;
import io.ringdaemon.web.Snapshot;
import java.util.List;
import java.util.Optional;

/** Why a daemon can't know whether all is well. A page says that instead of anything green. */
public final class Uncertainty {
  private Uncertainty() {}

  /** A sentence; empty if this daemon's view is as good as any other's. */
  public static Optional<String> of(Snapshot now) {
    return ofStart(now)
        .or(() ->
            now.rings().stream()
                .flatMap(ring -> cause(ring).stream())
                .findFirst()
                .map(Uncertainty::sentence));
  }

  /** Only the causes that no ring reports as a problem. */
  public static Optional<String> ofStart(Snapshot now) {
    return now.node().incomplete().map(Uncertainty::sentence);
  }

  private static Optional<String> cause(RingStatus ring) {
    if (!ring.needsLeader()) {
      return Optional.empty();
    }
    if (ring.own().store()) {
      return Optional.of("can't use its store");
    }
    if (ring.leader().isEmpty()) {
      return Optional.of("hears no leader");
    }
    // Without voters or a store, the others may have a leader of their own.
    List<Instance> all = ring.ring().instances();
    long up = all.stream().filter(one -> !one.health().down()).count();
    return ring.leadership().filter(it -> it.strength().equals("advisory")).isPresent()
            && 2 * up < all.size()
        ? Optional.of("hears only %d of %d hosts".formatted(up, all.size()))
        : Optional.empty();
  }

  /** {@code cause} completes "This daemon". */
  public static String sentence(String cause) {
    return "This daemon %s, so what it shows may be out of date.".formatted(cause);
  }

  /** What a page says at its top. */
  public static Finding banner(String sentence) {
    return Finding.banner(
        Finding.Level.WARNING,
        "may be out of date",
        sentence,
        "Later changes are missing here.",
        "Ask another daemon.");
  }
}
