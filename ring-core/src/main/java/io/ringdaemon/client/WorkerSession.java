package io.ringdaemon.client;

import io.ringdaemon.text.Passwords;
import io.ringdaemon.text.Printable;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * The loop of a pool's worker (docs/pool-protocol.md), without threads, sockets or a clock. After
 * each event, {@link #advance} says what to do. Applications use {@link Worker}.
 *
 * <p><b>Guarantees:</b> an item is released only when its work has ended. While any work of an
 * earlier incarnation runs, no request has {@code previous}, and that item isn't started again.
 * {@link #hasLeft} is false while any work runs.
 *
 * <p>Pure. Times are milliseconds of a clock that starts at 0 or later. The end of one call or
 * timer never causes a pass over all items, because there may be 10,000.
 */
public final class WorkerSession {
  /** A time that never comes. */
  public static final long NEVER = Long.MAX_VALUE;

  private static final int MAX_RELEASED = 256;
  private static final int ATTEMPTS = 3;
  private static final int MAX_REASON = 100;

  /** The pause between requests that are answered at once. */
  private static final long REQUEST_GAP = 200;

  private static final long RETRY_PAUSE = 250;

  /** A worker that leaves waits this long beyond the stop time for work that hasn't ended. */
  private static final long LEAVE_PATIENCE = 10_000;

  /** Work that fails after this long isn't tried again. */
  private static final long EARLY_FAILURE = 10_000;

  /** Work that ends by itself sooner than this has returned at once. */
  private static final long QUICK_RETURN = 10_000;

  /** So many quick returns are reported, unless this much time lies between two of them. */
  private static final int QUICK_RETURNS = 3;

  private static final long QUICK_RETURN_GAP = 600_000;

  private static final long SECOND = 1_000;

  /** What to do with the work on an item. */
  public record Action(Kind kind, String item, long epoch) {
    /** {@code OVERDUE}: the work has outlasted the stop time. Interrupt it if you can. */
    public enum Kind {
      START,
      STOP,
      OVERDUE
    }
  }

  /** {@code waits}: whether the daemon may delay its answer. */
  public record Request(
      long sent,
      boolean waits,
      String incarnation,
      String previous,
      long seen,
      Map<String, Long> released,
      Map<String, String> failed,
      boolean leaving) {}

  /** {@code lease} counts from before the request was sent. */
  public record Answer(
      long version,
      long lease,
      Map<String, Long> hold,
      Map<String, Long> release,
      Map<String, String> data) {
    /** For items without data. */
    public Answer(long version, long lease, Map<String, Long> hold, Map<String, Long> release) {
      this(version, lease, hold, release, Map.of());
    }
  }

  /** The states of a {@link Task}, and what happens when their time is up. */
  private enum State {
    /** The work is started, for the first time or after a failure. */
    WAITING,
    /** No time limit. */
    RUNNING,
    /** The work has been told to stop. It is stuck after the stop time. */
    STOPPING,
    /** The work has outlasted the stop time. No time limit. */
    STUCK,
    /** The work has ended for good, or never began. The item is released. */
    FINISHED
  }

  /** An item that this incarnation has got. */
  private final class Task {
    private final String name;
    private final long epoch;
    private State state = State.WAITING;
    private long until; // when the state's time is up
    private long started; // the latest call
    private int failures;
    private String givenUp = ""; // why another worker should try the item; empty if it needn't

    private Task(String name, long epoch, long now) {
      this.name = name;
      this.epoch = epoch;
      enter(State.WAITING, now);
    }

    private void enter(State next, long limit) {
      timers.remove(this);
      stuck += (next == State.STUCK ? 1 : 0) - (state == State.STUCK ? 1 : 0);
      state = next;
      until = limit;
      if (limit != NEVER) {
        timers.add(this);
      }
    }

    private boolean isIn(Map<String, Long> items) {
      return items.getOrDefault(name, -1L) == epoch;
    }

    private void fail(String why, long now) {
      if (++failures < attempts && now - started < EARLY_FAILURE) {
        enter(State.WAITING, now + failures * SECOND);
      } else {
        giveUp(why, attempts == 1 ? started + SECOND : now);
      }
    }

    private void giveUp(String why, long releaseAt) {
      givenUp = Printable.text(Passwords.masked(why), MAX_REASON - 1, ' ');
      enter(State.FINISHED, releaseAt);
    }
  }

  private final String randomName;
  private final long stopTime;
  private final int attempts; // for each grant
  private final Map<String, Task> tasks = new TreeMap<>();

  /** The tasks whose state has a time limit, the earliest first. */
  private final NavigableSet<Task> timers =
      new TreeSet<>(
          Comparator.<Task>comparingLong(task -> task.until).thenComparing(task -> task.name));

  /** Finished tasks whose release the leader hasn't confirmed yet. */
  private final Map<String, Task> released = new TreeMap<>();

  /** Items of earlier incarnations whose work still runs. */
  private final Set<String> orphans = new HashSet<>();

  private String incarnation;
  private String previous = "";
  private int restarts;
  private long leaseEnd; // 0 until the incarnation's first answer
  private boolean ended; // the incarnation is over, and its work is stopping
  private boolean leaving;
  private long giveUpAt = NEVER; // set by the first advance after leave
  private boolean givenUp; // it has waited long enough for its work, and renews no more
  private long seen;
  private Map<String, Long> hold = Map.of();
  private Map<String, String> data = Map.of(); // of the items of hold
  private int stuck; // how many tasks are STUCK
  private boolean holdChanged; // since the last advance
  private boolean stoppedAll; // ended or leaving, as of the last advance
  private boolean hasNews; // the daemon should hear something at once
  private long askAt; // unless there is news
  private long retryAt; // even if there is news
  private long quickReturns;
  private long lastQuickReturn;

  public WorkerSession(String randomName, long stopTime) {
    this(randomName, stopTime, ATTEMPTS);
  }

  /** A leader's task isn't tried again, because another candidate is waiting. */
  static WorkerSession ofCandidate(String randomName, long stopTime) {
    return new WorkerSession(randomName, stopTime, 1);
  }

  private WorkerSession(String randomName, long stopTime, int attempts) {
    this.attempts = attempts;
    this.randomName = randomName;
    this.incarnation = randomName;
    this.stopTime = stopTime;
  }

  public String incarnation() {
    return incarnation;
  }

  /** 0 without a lease. */
  public long leaseEnd() {
    return leaseEnd;
  }

  /** The data of an item that {@link #advance} has just started; empty if it has none. */
  String dataOf(String item) {
    return data.getOrDefault(item, "");
  }

  public List<Action> advance(long now) {
    checkLease(now);
    List<Action> actions = new ArrayList<>();
    if (holdChanged || stoppedAll != (ended || leaving)) {
      holdChanged = false;
      stoppedAll = ended || leaving;
      for (Task task : tasks.values()) {
        if (stoppedAll || !task.isIn(hold)) {
          stop(task, now, actions);
        }
      }
    }
    while (!timers.isEmpty() && timers.first().until <= now) {
      onTimeUp(timers.first(), now, actions);
    }
    if (leaving) {
      giveUpAt = Math.min(giveUpAt, now + stopTime + LEAVE_PATIENCE);
      givenUp = now >= giveUpAt;
    } else if (ended && stuck == tasks.size()) {
      beginIncarnation();
    }
    return actions;
  }

  private void beginIncarnation() {
    orphans.addAll(tasks.keySet());
    tasks.clear();
    stuck = 0;
    released.clear();
    previous = incarnation;
    incarnation = randomName + "-" + ++restarts;
    ended = false;
    leaseEnd = 0;
    seen = 0;
    hold = Map.of();
  }

  private void stop(Task task, long now, List<Action> actions) {
    switch (task.state) {
      case WAITING, FINISHED -> task.enter(State.FINISHED, now);
      case RUNNING -> {
        task.enter(State.STOPPING, now + stopTime);
        actions.add(new Action(Action.Kind.STOP, task.name, task.epoch));
      }
      case STOPPING, STUCK -> {}
    }
  }

  private void onTimeUp(Task task, long now, List<Action> actions) {
    String name = task.name;
    switch (task.state) {
      case WAITING -> {
        if (orphans.contains(name)) {
          task.giveUp("an earlier call for this item hasn't returned", now + SECOND);
        } else {
          task.started = now;
          task.enter(State.RUNNING, NEVER);
          actions.add(new Action(Action.Kind.START, name, task.epoch));
        }
      }
      case STOPPING -> {
        task.enter(State.STUCK, NEVER);
        actions.add(new Action(Action.Kind.OVERDUE, name, task.epoch));
      }
      case FINISHED -> {
        timers.remove(task);
        tasks.remove(name);
        released.put(name, task);
        hasNews = true;
      }
      case RUNNING, STUCK -> throw new IllegalStateException(task.state + " has no time limit");
    }
  }

  /** When {@link #advance} has something to do, unless an event comes first. */
  public long advanceAt() {
    long lease = leaseEnd == 0 || ended ? NEVER : leaseEnd;
    long limit = Math.min(lease, givenUp ? NEVER : giveUpAt);
    return timers.isEmpty() ? limit : Math.min(limit, timers.first().until);
  }

  /** The work on an item has ended. {@code failure} is empty if it has succeeded. */
  public void onReturned(String name, String failure, long now) {
    if (orphans.remove(name)) {
      return;
    }
    Task task = Objects.requireNonNull(tasks.get(name));
    if (task.state != State.RUNNING) {
      task.enter(State.FINISHED, now);
    } else if (failure.isEmpty()) {
      // Work that ends at once must not keep the leader busy.
      task.enter(State.FINISHED, task.started + SECOND);
    } else {
      task.fail(failure, now);
    }
  }

  /**
   * The work on an item has ended because it found the lease over or about to end. That ends the
   * incarnation, because a release would tell the leader that the work has ended by itself.
   */
  void onLapsed(String name, long now) {
    Task task = tasks.get(name);
    ended |= task != null && task.state == State.RUNNING;
    onReturned(name, "", now);
  }

  /**
   * To be called before {@link #onReturned} for work that has succeeded. Returns whether it is time
   * to report that the work keeps returning at once, which is so once in each series.
   */
  boolean countReturn(String name, long now) {
    Task task = tasks.get(name);
    if (task == null || task.state != State.RUNNING || now - task.started >= QUICK_RETURN) {
      return false;
    }
    quickReturns = now - lastQuickReturn < QUICK_RETURN_GAP ? quickReturns + 1 : 1;
    lastQuickReturn = now;
    return quickReturns == QUICK_RETURNS;
  }

  public void leave() {
    hasNews |= !leaving;
    leaving = true;
  }

  /** The next request differs from the last in a way that this session doesn't know of. */
  void onNews() {
    hasNews = true;
  }

  /** Whether only the DELETE remains. */
  public boolean hasLeft() {
    return leaving && tasks.isEmpty() && orphans.isEmpty();
  }

  /** Whether a worker that leaves waits no longer for its work. It must not send the DELETE. */
  boolean hasGivenUp() {
    return givenUp && !hasLeft();
  }

  /**
   * Whether the worker has released an item or begun to leave since its last request. The next
   * request should then be sent at once, even if the daemon is still holding the last one.
   */
  public boolean hasNews() {
    return hasNews;
  }

  public long requestAt() {
    return ended || givenUp ? NEVER : hasNews ? retryAt : Math.max(retryAt, askAt);
  }

  /** {@code now} must be read before the request is sent. */
  public Request request(long now) {
    Map<String, Long> epochs = new TreeMap<>();
    Map<String, String> failed = new TreeMap<>();
    released.entrySet().stream()
        .limit(MAX_RELEASED)
        .forEach(item -> {
          epochs.put(item.getKey(), item.getValue().epoch);
          if (!item.getValue().givenUp.isEmpty()) {
            failed.put(item.getKey(), item.getValue().givenUp);
          }
        });
    boolean waits =
        !hasNews
            && released.size() <= MAX_RELEASED
            && timers.stream().noneMatch(task -> task.state == State.STOPPING);
    hasNews = false;
    askAt = now + REQUEST_GAP;
    // "previous" frees all items of that incarnation at once, so it waits for their work to end.
    String stopped = orphans.isEmpty() ? previous : "";
    return new Request(now, waits, incarnation, stopped, seen, epochs, failed, leaving);
  }

  public void onAnswer(Request request, Answer answer, long now) {
    checkLease(now);
    long end = request.sent + answer.lease;
    if (ended || !request.incarnation.equals(incarnation) || answer.version < seen || end <= now) {
      return;
    }
    if (answer.version > seen) {
      askAt = now; // the leader waits for the version to be repeated
    }
    seen = answer.version;
    hold = answer.hold;
    data = answer.data;
    holdChanged = true;
    leaseEnd = Math.max(leaseEnd, end);
    released.values().removeIf(task -> !task.isIn(answer.hold) && !task.isIn(answer.release));
    // The next call of advance starts each new task, or releases it if it isn't to be held.
    Stream.concat(answer.hold.entrySet().stream(), answer.release.entrySet().stream())
        .filter(item -> !released.containsKey(item.getKey()))
        .forEach(item ->
            tasks.computeIfAbsent(item.getKey(), name -> new Task(name, item.getValue(), now)));
  }

  /** {@code workerEnded}: the leader has said that the request's incarnation is over. */
  public void onFailure(Request request, boolean workerEnded, long now) {
    ended |= workerEnded && request.incarnation.equals(incarnation);
    retryAt = now + RETRY_PAUSE;
  }

  /** The daemon has refused the worker for a reason that may pass. Its work stops until then. */
  void onRefusal(Request request, long now) {
    onFailure(request, leaseEnd != 0, now);
    retryAt = now + SECOND;
  }

  private void checkLease(long now) {
    ended |= leaseEnd != 0 && now >= leaseEnd;
  }
}
