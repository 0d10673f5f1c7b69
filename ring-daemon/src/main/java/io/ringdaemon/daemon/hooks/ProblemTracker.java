package io.ringdaemon.daemon.hooks;

import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Decides which messages one hook of {@code on_problem} gets, and when. A problem is announced once
 * it has lasted, and again if it becomes critical. Its end is announced only to a hook that has
 * heard of it. Nothing is queued: each message is made from the problems as they are then, so a
 * hook that was unreachable gets no backlog.
 *
 * <p>Time passes only in {@link #update}, so a daemon that wakes from a pause doesn't take the
 * problems of that moment for lasting ones.
 *
 * <p><b>Threading:</b> one thread at a time. <b>Bounds:</b> {@link #MAX_PROBLEMS}; further ones
 * wait until others have ended.
 */
final class ProblemTracker {
  /** How long a problem must have been this daemon's to report. Short gaps don't reset that. */
  static final Duration LASTING = Duration.ofSeconds(30);

  /** How long a problem must be gone to count as ended. */
  static final Duration QUIET = Duration.ofSeconds(10);

  /** How long it must be gone if it has come back twice, each time within {@link #MEMORY}. */
  static final Duration QUIET_IF_FLAPPING = Duration.ofMinutes(10);

  static final int MAX_PROBLEMS = 1_000;

  /** After this many messages in a row, each further one waits for {@link #PACE}. */
  private static final int BURST = 6;

  private static final Duration PACE = Duration.ofMinutes(1);
  private static final Duration MEMORY = Duration.ofHours(1);
  private static final int FLAPPING = 3;

  /** More problems than this at once are put into one message. */
  private static final int MAX_SEPARATE = 3;

  /**
   * One run of the hook.
   *
   * @param problems the worst first; never empty
   * @param round differs between two occurrences of a problem, but not between two attempts
   */
  record Message(boolean ended, List<ProblemReport> problems, long round) {}

  private static final class Tracked {
    ProblemReport latest;
    ProblemReport sent; // in the last message; only counts while isAnnounced
    long began; // the round in which this occurrence was first seen
    Duration lasted = Duration.ZERO; // while it was this daemon's to report
    Duration gone = Duration.ZERO; // zero while it is there
    boolean isAnnounced; // and its end isn't
    int announcements;

    Tracked(ProblemReport first) {
      this.latest = first;
      this.sent = first;
    }

    boolean hasEnded() {
      return gone.compareTo(isAnnounced && announcements >= FLAPPING ? QUIET_IF_FLAPPING : QUIET)
          >= 0;
    }

    boolean isDue(boolean ended) {
      return ended
          ? isAnnounced && hasEnded()
          : (!isAnnounced || latest.isWorseThan(sent))
              && gone.isZero()
              && latest.isOurs()
              && lasted.compareTo(LASTING) >= 0;
    }

    boolean canBeForgotten() {
      return !isAnnounced && gone.compareTo(announcements == 0 ? QUIET : MEMORY) >= 0;
    }
  }

  private final Map<ProblemReport.Key, Tracked> problems = new LinkedHashMap<>();
  private Duration debt = Duration.ZERO; // each message adds PACE, and time pays it off
  private long round;

  /** {@code present}: all warnings that this daemon sees, {@code elapsed} after the last call. */
  void update(Collection<ProblemReport> present, Duration elapsed) {
    round++;
    debt = debt.compareTo(elapsed) > 0 ? debt.minus(elapsed) : Duration.ZERO;
    Map<ProblemReport.Key, ProblemReport> unknown = new LinkedHashMap<>();
    present.forEach(report -> unknown.put(report.key(), report));
    problems.forEach(
        (key, tracked) -> {
          ProblemReport report = unknown.remove(key);
          if (report == null) {
            tracked.gone = tracked.gone.plus(elapsed);
          } else {
            see(tracked, report, elapsed);
          }
        });
    problems.values().removeIf(Tracked::canBeForgotten);
    for (ProblemReport report : unknown.values()) {
      if (problems.size() < MAX_PROBLEMS) {
        Tracked tracked = new Tracked(report);
        tracked.began = round;
        problems.put(report.key(), tracked);
      }
    }
  }

  private void see(Tracked tracked, ProblemReport report, Duration elapsed) {
    if (!tracked.isAnnounced && tracked.hasEnded()) {
      tracked.lasted = Duration.ZERO;
      tracked.began = round;
    } else if (report.isOurs()) {
      tracked.lasted = tracked.lasted.plus(elapsed);
    }
    if (tracked.isAnnounced && report.isWorseThan(tracked.latest)) {
      tracked.began = round; // receivers drop a message whose id they know
    }
    tracked.latest = report;
    tracked.gone = Duration.ZERO;
  }

  /** The message to send now. It is due again until {@link #onDelivered} is called. */
  Optional<Message> next() {
    return debt.compareTo(PACE.multipliedBy(BURST - 1)) > 0
        ? Optional.empty()
        : due(false).or(() -> due(true));
  }

  private Optional<Message> due(boolean ended) {
    List<Tracked> due =
        problems.values().stream()
            .filter(it -> it.isDue(ended))
            .sorted(
                Comparator.comparing(it -> it.latest.finding().level(), Comparator.reverseOrder()))
            .toList();
    if (due.isEmpty()) {
      return Optional.empty();
    }
    boolean isLastOfBurst = debt.compareTo(PACE.multipliedBy(BURST - 2)) > 0;
    List<Tracked> sent = due.size() > MAX_SEPARATE || isLastOfBurst ? due : due.subList(0, 1);
    return Optional.of(
        new Message(ended, sent.stream().map(it -> it.latest).toList(), sent.get(0).began));
  }

  void onDelivered(Message message) {
    debt = debt.plus(PACE);
    for (ProblemReport report : message.problems) {
      // It may have been forgotten while a slow hook ran, but its end is owed now.
      Tracked tracked = problems.computeIfAbsent(report.key(), any -> new Tracked(report));
      tracked.announcements += message.ended || tracked.isAnnounced ? 0 : 1;
      tracked.isAnnounced = !message.ended;
      tracked.sent = report;
    }
  }
}
