package io.ringdaemon.feature.drain;

import io.ringdaemon.web.Work;
import io.ringdaemon.web.Work.Run;
import io.ringdaemon.web.health.Wording;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiPredicate;

/**
 * Follows the services, items and elections that leave a drained host, until each has proved itself
 * elsewhere. That is when one run has lasted, and a service has also passed its check.
 *
 * <p>Work <i>rests</i> from the moment that it leaves this host, or loses a proven run. It is
 * <i>stranded</i> if it has rested for too long, and no host tries it for the first time. So a slow
 * start gets its time, but a host on which the work has failed gets no second chance to keep it.
 *
 * <p>Pure: elapsed nanoseconds are passed in, so the hosts' clocks don't matter. <b>Bounds:</b> an
 * entry for each part that this host has had during the drain.
 */
final class MovedWork {
  /** A command that can't work usually ends within this time. */
  private static final Duration STARTED = Duration.ofSeconds(3);

  /**
   * A worker reports an item's failure only after three attempts, with 3 s of pauses between them.
   * If it has kept the item for this long, one attempt has outlasted {@link #STARTED}.
   */
  private static final Duration ITEM_STARTED = STARTED.multipliedBy(3).plusSeconds(4);

  /** When work has failed on one host, the next one takes it within this time. */
  private static final Duration TAKEOVER = Duration.ofSeconds(3);

  /** The best first. Work has the stage of its worst part. */
  private enum Stage {
    PROVEN,
    STARTING,
    WAITING,
    STRANDED
  }

  /**
   * How long work may rest.
   *
   * @param withoutRoom for a pool or election whose other workers can't take all items
   */
  record MaxRest(Duration usual, Duration withoutRoom) {
    static final MaxRest OF_SAFE_DRAIN =
        new MaxRest(Duration.ofSeconds(15), Duration.ofSeconds(15));

    /** Enough for an election, and for a host that pauses after its first or second failure. */
    static final MaxRest OF_PLAIN_DRAIN = new MaxRest(Duration.ofSeconds(30), Duration.ZERO);

    private Duration of(Work work) {
      long room = work.places().room().values().stream().mapToLong(Long::longValue).sum();
      return work.kind() != Work.Kind.SERVICE && room < work.places().size() ? withoutRoom : usual;
    }
  }

  /** What is still worth waiting for, and what isn't. One sentence each. */
  record Outcome(List<String> remaining, List<String> stranded) {}

  private record Key(Work.Kind kind, String name) {}

  private static final class Part {
    private Run run = Run.NOWHERE; // the latest that was seen, even if it has ended
    private long runSince;
    private boolean isProven; // that run
    private final Set<String> failedOn = new TreeSet<>(); // since it began to rest
    private long restsSince;
    private long placedAt; // when it last was starting on a host on which it hadn't failed

    Part(long now) {
      restsSince = now;
      placedAt = now - TAKEOVER.toNanos();
    }
  }

  private Map<Key, Map<String, Part>> followed = Map.of();

  /** Adds the parts that are this host's now, and forgets work that is gone. */
  void follow(List<Work> all, long now) {
    Map<Key, Map<String, Part>> next = new HashMap<>();
    for (Work work : all) {
      Key key = new Key(work.kind(), work.name());
      Map<String, Part> parts = followed.getOrDefault(key, new HashMap<>());
      work.share().parts().own().forEach(it -> parts.computeIfAbsent(it, any -> new Part(now)));
      if (!parts.isEmpty()) {
        next.put(key, parts);
      }
    }
    followed = next;
  }

  /** The hosts that must say whether a service has passed its check. */
  Set<String> hostsToAsk() {
    Set<String> hosts = new TreeSet<>();
    followed.forEach((key, parts) ->
        parts.values().stream()
            .filter(it -> key.kind == Work.Kind.SERVICE && !it.isProven)
            .forEach(it -> hosts.add(it.run.host())));
    return hosts;
  }

  /** {@code serves}: whether a service has passed its check on the host of that name. */
  Outcome update(
      List<Work> all, String self, BiPredicate<Work, String> serves, MaxRest maxRest, long now) {
    follow(all, now);
    Outcome outcome = new Outcome(new ArrayList<>(), new ArrayList<>());
    for (Work work : all) {
      Map<String, Part> parts = followed.get(new Key(work.kind(), work.name()));
      if (parts == null) {
        continue;
      }
      Look look = new Look(work, self, serves, maxRest.of(work), now);
      Stage worst = Stage.PROVEN;
      Set<String> failedOn = new TreeSet<>();
      for (Map.Entry<String, Part> part : parts.entrySet()) {
        Optional<Run> run = work.share().parts().runOf(part.getKey());
        Stage stage = run.map(it -> look.at(part.getValue(), it)).orElse(Stage.PROVEN);
        worst = stage.compareTo(worst) > 0 ? stage : worst;
        failedOn.addAll(stage == Stage.STRANDED ? part.getValue().failedOn : Set.of());
      }
      if (worst == Stage.STRANDED) {
        outcome.stranded.add(whyStranded(work, failedOn));
      } else if (worst != Stage.PROVEN && work.share().activity().isEmpty()) {
        outcome.remaining.add(worst == Stage.STARTING ? starting(work) : waiting(work));
      }
    }
    return outcome;
  }

  /** One look at the parts of some work. */
  private record Look(
      Work work, String self, BiPredicate<Work, String> serves, Duration maxRest, long now) {
    Stage at(Part part, Run run) {
      if (run.host().equals(self)) {
        part.restsSince = now;
        return Stage.WAITING;
      }
      boolean runs = !run.equals(Run.NOWHERE);
      if (runs && !run.equals(part.run)) {
        if (!part.isProven && !part.run.equals(Run.NOWHERE)) {
          part.failedOn.add(part.run.host());
        }
        part.run = run;
        part.runSince = now;
        part.isProven = false;
      }
      if (runs && (part.isProven || provesItself(part))) {
        part.isProven = true;
        part.failedOn.clear();
        part.restsSince = now;
        return Stage.PROVEN;
      }
      if (runs && !part.failedOn.contains(run.host())) {
        part.placedAt = now;
        return Stage.STARTING;
      }
      if (now - part.restsSince < maxRest.toNanos() || now - part.placedAt < TAKEOVER.toNanos()) {
        return runs ? Stage.STARTING : Stage.WAITING;
      }
      if (!part.isProven && !part.run.equals(Run.NOWHERE)) {
        part.failedOn.add(part.run.host());
      }
      return Stage.STRANDED;
    }

    private boolean provesItself(Part part) {
      Duration needed = work.kind() == Work.Kind.POOL ? ITEM_STARTED : STARTED;
      return now - part.runSince >= needed.toNanos()
          && (work.kind() != Work.Kind.SERVICE || serves.test(work, part.run.host()));
    }
  }

  private static String starting(Work work) {
    return "The %s %s has moved, and must prove that it works there."
        .formatted(work.kind().word(), work.name());
  }

  private static String waiting(Work work) {
    return switch (work.kind()) {
      case POOL -> "Items of the pool %s have no other worker yet.".formatted(work.name());
      case ELECTION -> "The election %s has no other leader yet.".formatted(work.name());
      default -> "No other host runs the service %s yet.".formatted(work.name());
    };
  }

  private static String whyStranded(Work work, Set<String> failedOn) {
    if (work.kind() != Work.Kind.SERVICE) {
      failedOn.retainAll(work.places().room().keySet()); // a worker that has left hasn't failed
    }
    failedOn.addAll(work.places().failing());
    if (!failedOn.isEmpty()) {
      return "The %s %s doesn't work on %s. Repair it there."
          .formatted(work.kind().word(), work.name(), Wording.names(List.copyOf(failedOn)));
    }
    return switch (work.kind()) {
      case POOL ->
          "No other worker has room for the items of the pool %s. Start one on another host."
              .formatted(work.name());
      case ELECTION ->
          "The election %s has no other candidate. Start one on another host."
              .formatted(work.name());
      default ->
          "No other host has taken over the service %s. Start its \"ring-daemon job\" on another host, or pause it."
              .formatted(work.name());
    };
  }
}
