package io.ringdaemon.daemon.hooks;

import io.ringdaemon.web.Finding;
import io.ringdaemon.web.ProblemCode;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Holds the alarms of one hook of {@code on_problem}, and decides which messages it gets, and when.
 * A problem is announced once it has lasted. It is announced again if it gets worse, if work fails
 * in another way, or if work that had stopped runs again. Its end is announced only to a hook that
 * has heard of it. A problem that was due and ended before the hook could be told gets one message,
 * about its end. Nothing else is queued: each message is made from the problems as they are then.
 *
 * <p>A silenced problem gets no message, and stays open. It is announced when its silence ends.
 *
 * <p>Not knowing is no repair. An alarm stays open while its problem is hidden, see {@link
 * HiddenProblems}. One from before a restart ends only once the daemon has been ready, with a
 * leader, for {@link #LASTING}.
 *
 * <p>Time passes only in {@link #update}, so a daemon that wakes from a pause doesn't take the
 * problems of that moment for lasting ones.
 *
 * <p><b>Threading:</b> one thread at a time. <b>Bounds:</b> {@link #MAX_PROBLEMS}, and {@link
 * #MAX_OF_A_KIND} with one code and level. Further ones wait until others have ended, and never
 * displace an open alarm.
 */
final class ProblemTracker {
  /** How long a problem must have been this daemon's to report. Short gaps don't reset that. */
  static final Duration LASTING = Duration.ofSeconds(30);

  /** How long a problem must be gone to count as ended, or be graver to count as worse. */
  static final Duration QUIET = Duration.ofSeconds(10);

  /**
   * How long good news must wait if the problem has come back twice, each within {@link #MEMORY}.
   */
  static final Duration QUIET_IF_FLAPPING = Duration.ofMinutes(10);

  static final int MAX_PROBLEMS = 1_000;

  /** Thousands of failing jobs must leave room for other problems. */
  static final int MAX_OF_A_KIND = 100;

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
   * @param round differs between two messages about a problem, but not between two attempts
   * @param missed it tells of ends whose starts the hook has never got
   */
  record Message(boolean ended, List<ProblemReport> problems, long round, boolean missed) {}

  /** What the hook knows of a problem. */
  private enum State {
    /** Nothing, or that it has ended. It becomes OWED once it has lasted. */
    UNTOLD,
    /** Nothing, although a message is due. Its start makes it OPEN, and its end UNTOLD. */
    OWED,
    /** Its start. Its end makes it UNTOLD. */
    OPEN,
    /** Its start, from an earlier process. It becomes OPEN when this one has seen it for sure. */
    INHERITED
  }

  private static final class Alarm {
    State state;
    ProblemReport latest;
    ProblemReport sent; // in the last message; only counts while it is open
    long round; // for the ID of its next message
    boolean isListed; // in the last update
    boolean wasSilenced; // since its last message, so it is announced again when that ends
    Duration lasted = Duration.ZERO; // while it was this daemon's to report
    Duration gone = Duration.ZERO; // zero while it is listed or hidden
    Duration changed = Duration.ZERO; // for how long its severity has differed from the one sent
    int announcements; // of its starts, and of work that ran again

    Alarm(State state, ProblemReport first, long round) {
      this.state = state;
      this.latest = first;
      this.sent = first;
      this.round = round;
    }

    boolean isOpen() {
      return state == State.OPEN || state == State.INHERITED;
    }

    boolean isFlapping() {
      return isOpen() && announcements >= FLAPPING;
    }

    boolean hasEnded() {
      return gone.compareTo(isFlapping() ? QUIET_IF_FLAPPING : QUIET) >= 0;
    }

    boolean isEndDue() {
      return state != State.UNTOLD && hasEnded();
    }

    boolean isStartDue() {
      if (!isListed || latest.isSilenced()) {
        return false;
      }
      if (isOpen() && latest.runsAgainAfter(sent)) {
        return changed.compareTo(isFlapping() ? QUIET_IF_FLAPPING : LASTING) >= 0;
      }
      boolean isNews =
          !isOpen()
              || wasSilenced
              || latest.failsInAnotherWayThan(sent)
              || (latest.isGraverThan(sent) && changed.compareTo(QUIET) >= 0);
      return isNews && latest.isOurs() && hasLasted();
    }

    /** A daemon that keeps crashing may never run for long enough. */
    boolean hasLasted() {
      return lasted.compareTo(LASTING) >= 0
          || latest.finding().code() == ProblemCode.DAEMON_CRASHING;
    }

    boolean isOver() {
      return state == State.UNTOLD && hasEnded();
    }

    boolean canBeForgotten() {
      return isOver() && (announcements == 0 || gone.compareTo(MEMORY) >= 0);
    }
  }

  private record Kind(ProblemCode code, Finding.Level level) {
    static Kind of(ProblemReport report) {
      return new Kind(report.finding().code(), report.severity());
    }
  }

  private final Map<ProblemReport.Key, Alarm> alarms = new LinkedHashMap<>();
  private Duration debt = Duration.ZERO; // each message adds PACE, and time pays it off
  private long round;
  private Duration informed =
      Duration.ZERO; // for how long the daemon has been ready, with a leader

  /** {@code open}: what an earlier process of this daemon has announced to the hook. */
  ProblemTracker(List<ProblemReport> open) {
    for (ProblemReport report : open) {
      Alarm alarm = new Alarm(State.INHERITED, report, round);
      alarm.announcements = 1;
      alarms.put(report.key(), alarm);
    }
  }

  /** The problems whose end the hook must still be told. */
  List<ProblemReport> open() {
    return alarms.values().stream()
        .filter(Alarm::isOpen)
        .map(it -> it.sent.withHostsOf(it.latest))
        .toList();
  }

  /**
   * Takes all warnings that this daemon sees, {@code elapsed} after the last call.
   *
   * @param isInformed whether the daemon is ready, and sees a leader
   * @param isHidden whether a problem that isn't present may still exist
   */
  void update(
      Collection<ProblemReport> present,
      Duration elapsed,
      boolean isInformed,
      Predicate<ProblemReport> isHidden) {
    informed = isInformed ? informed.plus(elapsed) : Duration.ZERO;
    round++;
    debt = debt.compareTo(elapsed) > 0 ? debt.minus(elapsed) : Duration.ZERO;
    Map<ProblemReport.Key, ProblemReport> unknown = new LinkedHashMap<>();
    present.forEach(report -> unknown.put(report.key(), report));
    alarms.forEach((key, alarm) -> {
      ProblemReport report = unknown.remove(key);
      alarm.isListed = report != null;
      if (report != null) {
        see(alarm, report, elapsed);
      } else {
        alarm.changed = Duration.ZERO;
        alarm.gone = mayStillExist(alarm, isHidden) ? Duration.ZERO : alarm.gone.plus(elapsed);
      }
    });
    alarms.values().removeIf(Alarm::canBeForgotten);
    admit(unknown.values());
  }

  private boolean mayStillExist(Alarm alarm, Predicate<ProblemReport> isHidden) {
    return switch (alarm.state) {
      case UNTOLD -> false;
      case OWED, OPEN -> isHidden.test(alarm.latest);
      case INHERITED -> informed.compareTo(LASTING) < 0 || isHidden.test(alarm.latest);
    };
  }

  private void see(Alarm alarm, ProblemReport report, Duration elapsed) {
    if (alarm.isOver()) {
      alarm.lasted = Duration.ZERO;
    } else if (report.isOurs()) {
      alarm.lasted = alarm.lasted.plus(elapsed);
    }
    if (report.isSilenced()) {
      alarm.wasSilenced = true;
      // A level that rises for a moment doesn't break the silence.
      alarm.lasted = Collections.min(List.of(alarm.lasted, LASTING.minus(QUIET)));
      alarm.state = alarm.state == State.OWED ? State.UNTOLD : alarm.state;
    }
    boolean differs =
        report.isGraverThan(alarm.sent)
            || (report.runsAgainAfter(alarm.sent) && !informed.isZero());
    alarm.changed = alarm.isOpen() && differs ? alarm.changed.plus(elapsed) : Duration.ZERO;
    alarm.latest = alarm.state == State.UNTOLD ? report : report.withHostsOf(alarm.latest);
    alarm.gone = Duration.ZERO;
    if (alarm.state == State.INHERITED && informed.compareTo(LASTING) >= 0) {
      alarm.state = State.OPEN;
    } else if (alarm.state == State.UNTOLD && alarm.isStartDue()) {
      alarm.state = State.OWED;
    }
  }

  private void admit(Collection<ProblemReport> unknown) {
    if (alarms.size() + unknown.size() > MAX_PROBLEMS) {
      alarms.values().removeIf(Alarm::isOver);
    }
    Map<Kind, Integer> counts = new HashMap<>();
    alarms.values().stream()
        .filter(it -> !it.isOver())
        .forEach(it -> counts.merge(Kind.of(it.latest), 1, Integer::sum));
    for (ProblemReport report : unknown) {
      if (alarms.size() < MAX_PROBLEMS
          && counts.merge(Kind.of(report), 1, Integer::sum) <= MAX_OF_A_KIND) {
        Alarm alarm = new Alarm(State.UNTOLD, report, round);
        alarm.isListed = true;
        alarms.put(report.key(), alarm);
      }
    }
  }

  /** The message to send now. It is due again until {@link #onDelivered} is called. */
  Optional<Message> next() {
    if (debt.compareTo(PACE.multipliedBy(BURST - 1)) > 0) {
      return Optional.empty();
    }
    // An end names the work that is still stopped. If that had no alarm, nobody would hear of its
    // return. So the end waits until such work runs, or has been announced.
    boolean hasUntoldStop =
        alarms.values().stream()
            .filter(it -> it.isListed && !it.isOpen() && !it.latest.isSilenced())
            .anyMatch(it -> it.latest.finding().stopsWork());
    Predicate<Alarm> isEndDue =
        it -> it.isEndDue() && (!hasUntoldStop || it.gone.compareTo(LASTING.plus(QUIET)) >= 0);
    return message(Alarm::isStartDue)
        .or(() -> message(isEndDue.and(Alarm::isOpen)))
        .or(() -> message(isEndDue));
  }

  private Optional<Message> message(Predicate<Alarm> isDue) {
    List<Alarm> due =
        alarms.values().stream()
            .filter(isDue)
            .sorted(Comparator.comparing(it -> it.latest.text().level(), Comparator.reverseOrder()))
            .toList();
    if (due.isEmpty()) {
      return Optional.empty();
    }
    boolean isLastOfBurst = debt.compareTo(PACE.multipliedBy(BURST - 2)) > 0;
    List<Alarm> sent = due.size() > MAX_SEPARATE || isLastOfBurst ? due : due.subList(0, 1);
    Alarm first = sent.getFirst();
    boolean ended = !first.isListed;
    return Optional.of(
        new Message(
            ended,
            sent.stream()
                .map(it -> ended && it.isOpen() ? it.latest.asEndOf(it.sent) : it.latest)
                .toList(),
            first.round,
            ended && !first.isOpen()));
  }

  void onDelivered(Message message) {
    debt = debt.plus(PACE);
    for (ProblemReport report : message.problems) {
      // It may have been forgotten while a slow hook ran, but its end is owed now.
      Alarm alarm =
          alarms.computeIfAbsent(report.key(), any -> new Alarm(State.UNTOLD, report, round));
      if (message.ended) {
        alarm.state = State.UNTOLD;
        alarm.lasted = Duration.ZERO;
      } else {
        alarm.announcements += !alarm.isOpen() || report.runsAgainAfter(alarm.sent) ? 1 : 0;
        alarm.sent = alarm.isOpen() ? report.withKindsOf(alarm.sent) : report;
        alarm.state = State.OPEN;
      }
      alarm.changed = Duration.ZERO;
      alarm.wasSilenced = false;
      alarm.round = round + 1; // receivers drop a message whose ID they know
    }
  }
}
