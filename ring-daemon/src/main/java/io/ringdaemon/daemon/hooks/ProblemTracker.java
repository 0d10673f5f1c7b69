package io.ringdaemon.daemon.hooks;

import io.ringdaemon.web.ProblemCode;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Decides which messages one hook of {@code on_problem} gets, and when. A problem is announced once
 * it has lasted, and again if it becomes critical or work fails in another way. Its end is
 * announced only to a hook that has heard of it. A problem that was due and ended before the hook
 * could be told gets one message, about its end. Nothing else is queued: each message is made from
 * the problems as they are then.
 *
 * <p>Not knowing is no repair. A problem of work doesn't end while there is no leader, and one from
 * before a restart only once the daemon has been ready, with a leader, for {@link #LASTING}.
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
   * @param missed it tells of ends whose starts the hook has never got
   */
  record Message(boolean ended, List<ProblemReport> problems, long round, boolean missed) {}

  private static final class Tracked {
    ProblemReport latest;
    ProblemReport sent; // in the last message; only counts while isAnnounced
    long began; // the round in which this occurrence was first seen
    Duration lasted = Duration.ZERO; // while it was this daemon's to report
    Duration gone = Duration.ZERO; // zero while it is there
    boolean isAnnounced; // and its end isn't
    boolean isOwed; // it was due, and the hook hasn't heard of it
    boolean isInherited; // announced by an earlier process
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
          ? (isAnnounced || isOwed) && hasEnded()
          : (!isAnnounced || latest.isWorseThan(sent))
              && gone.isZero()
              && latest.isOurs()
              && (lasted.compareTo(LASTING) >= 0 || hasLasted());
    }

    /** A daemon that keeps crashing may never run for long enough. */
    boolean hasLasted() {
      return latest.finding().code() == ProblemCode.DAEMON_CRASHING;
    }

    boolean canBeForgotten() {
      return !isAnnounced && !isOwed && gone.compareTo(announcements == 0 ? QUIET : MEMORY) >= 0;
    }
  }

  private final Map<ProblemReport.Key, Tracked> problems = new LinkedHashMap<>();
  private Duration debt = Duration.ZERO; // each message adds PACE, and time pays it off
  private long round;
  private Duration informed =
      Duration.ZERO; // for how long the daemon has been ready, with a leader

  /** {@code open}: what an earlier process of this daemon has announced to the hook. */
  ProblemTracker(List<ProblemReport> open) {
    for (ProblemReport report : open) {
      Tracked tracked = new Tracked(report);
      tracked.isAnnounced = true;
      tracked.isInherited = true;
      tracked.announcements = 1;
      problems.put(report.key(), tracked);
    }
  }

  /** The problems whose end the hook must still be told. */
  List<ProblemReport> open() {
    return problems.values().stream().filter(it -> it.isAnnounced).map(it -> it.sent).toList();
  }

  /**
   * Takes all warnings that this daemon sees, {@code elapsed} after the last call.
   *
   * @param isInformed whether the daemon is ready, and sees a leader
   */
  void update(Collection<ProblemReport> present, Duration elapsed, boolean isInformed) {
    informed = isInformed ? informed.plus(elapsed) : Duration.ZERO;
    round++;
    debt = debt.compareTo(elapsed) > 0 ? debt.minus(elapsed) : Duration.ZERO;
    Map<ProblemReport.Key, ProblemReport> unknown = new LinkedHashMap<>();
    present.forEach(report -> unknown.put(report.key(), report));
    problems.forEach(
        (key, tracked) -> {
          ProblemReport report = unknown.remove(key);
          if (report != null) {
            see(tracked, report, elapsed);
          } else if (canTellEnd(tracked)) {
            tracked.gone = tracked.gone.plus(elapsed);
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

  private boolean canTellEnd(Tracked tracked) {
    if (tracked.isInherited) {
      return informed.compareTo(LASTING) >= 0;
    }
    return !tracked.isAnnounced
        || !informed.isZero()
        || !EndReason.OF_WORK.contains(tracked.latest.finding().code());
  }

  private void see(Tracked tracked, ProblemReport report, Duration elapsed) {
    if (!tracked.isAnnounced && !tracked.isOwed && tracked.hasEnded()) {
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
    tracked.isInherited &= informed.compareTo(LASTING) < 0;
    tracked.isOwed |= !tracked.isAnnounced && tracked.isDue(false);
  }

  /** The message to send now. It is due again until {@link #onDelivered} is called. */
  Optional<Message> next() {
    return debt.compareTo(PACE.multipliedBy(BURST - 1)) > 0
        ? Optional.empty()
        : due(false, false).or(() -> due(true, false)).or(() -> due(true, true));
  }

  private Optional<Message> due(boolean ended, boolean missed) {
    List<Tracked> due =
        problems.values().stream()
            .filter(it -> it.isDue(ended) && (!ended || it.isOwed == missed))
            .sorted(
                Comparator.comparing(it -> it.latest.finding().level(), Comparator.reverseOrder()))
            .toList();
    if (due.isEmpty()) {
      return Optional.empty();
    }
    boolean isLastOfBurst = debt.compareTo(PACE.multipliedBy(BURST - 2)) > 0;
    List<Tracked> sent = due.size() > MAX_SEPARATE || isLastOfBurst ? due : due.subList(0, 1);
    return Optional.of(
        new Message(ended, sent.stream().map(it -> it.latest).toList(), sent.get(0).began, missed));
  }

  void onDelivered(Message message) {
    debt = debt.plus(PACE);
    for (ProblemReport report : message.problems) {
      // It may have been forgotten while a slow hook ran, but its end is owed now.
      Tracked tracked = problems.computeIfAbsent(report.key(), any -> new Tracked(report));
      tracked.sent = tracked.isAnnounced ? report.withKindsOf(tracked.sent) : report;
      tracked.announcements += message.ended || tracked.isAnnounced ? 0 : 1;
      tracked.isAnnounced = !message.ended;
      tracked.isOwed = false;
      tracked.isInherited = false;
      tracked.lasted = message.ended ? Duration.ZERO : tracked.lasted;
    }
  }
}
