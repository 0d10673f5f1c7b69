package io.ringdaemon.client;

import io.ringdaemon.text.Printable;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The loop of a pool's worker (docs/pool-protocol.md), without threads, sockets or a clock. After
 * each event, {@link #advance} says what to do. Applications use {@link Worker}.
 *
 * <p>Pure. Times are milliseconds of a clock that starts at 0 or later.
 */
public final class WorkerSession {
  /** A time that never comes. */
  public static final long NEVER = Long.MAX_VALUE;

  private static final int MAX_RELEASED = 256;
  private static final int MAX_FAILURES = 3;
  private static final int MAX_REASON = 100;

  /** The pause between requests that are answered at once. */
  private static final long REQUEST_GAP = 200;

  private static final long RETRY_PAUSE = 250;
  private static final long SECOND = 1_000;
  private static final long MINUTE = 60_000;

  /** What to do with the work on an item. */
  public record Action(Kind kind, String item, long epoch) {
    /** {@code OVERDUE}: the work has outlasted the stop time, and the item is released anyway. */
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
      long version, long lease, Map<String, Long> hold, Map<String, Long> release) {}

  /** An item that this worker has got. */
  private static final class Task {
    private final long epoch;
    private long due; // when it is started, or released if it is ending
    private boolean ending; // it is never started again
    private boolean running;
    private long started;
    private int failures;
    private String reason = ""; // of the last failure

    private Task(long epoch, long due) {
      this.epoch = epoch;
      this.due = due;
    }

    private boolean isIn(Map<String, Long> items, String name) {
      return items.getOrDefault(name, -1L) == epoch;
    }

    private void fail(String why, long now) {
      due = now + (SECOND << failures);
      reason = Printable.text(why, MAX_REASON - 1, ' ');
      ending = ++failures == MAX_FAILURES;
    }
  }

  private final String randomName;
  private final long stopTime;
  private final Map<String, Task> tasks = new TreeMap<>();
  private final Map<String, Task> released = new TreeMap<>();

  /** Released items whose work still runs. No second call is started beside it. */
  private final Set<String> overdue = new HashSet<>();

  private String incarnation;
  private String previous = "";
  private int restarts;
  private long leaseEnd; // 0 until the incarnation's first answer
  private boolean ended; // the incarnation is over, and its work is stopping
  private boolean leaving;
  private long seen;
  private Map<String, Long> hold = Map.of();
  private boolean hasNews; // the daemon should hear something at once
  private long askAt; // unless there is news
  private long retryAt; // even if there is news

  public WorkerSession(String randomName, long stopTime) {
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

  public List<Action> advance(long now) {
    checkLease(now);
    List<Action> actions = new ArrayList<>();
    new TreeMap<>(tasks).forEach((name, task) -> advance(name, task, now, actions));
    if (ended && tasks.isEmpty() && !leaving) {
      previous = incarnation;
      incarnation = randomName + "-" + ++restarts;
      ended = false;
      leaseEnd = 0;
      seen = 0;
      hold = Map.of();
      released.clear();
    }
    return actions;
  }

  private void advance(String name, Task task, long now, List<Action> actions) {
    if (ended || leaving || !task.isIn(hold, name)) {
      if (!task.running) {
        task.due = now;
      } else if (!task.ending) {
        task.due = now + stopTime;
        actions.add(new Action(Action.Kind.STOP, name, task.epoch));
      }
      task.ending = true;
    }
    if (now < task.due) {
      return;
    }
    if (task.ending) {
      if (task.running) {
        overdue.add(name);
        actions.add(new Action(Action.Kind.OVERDUE, name, task.epoch));
      }
      tasks.remove(name);
      released.put(name, task);
      hasNews = true;
    } else if (overdue.contains(name)) {
      task.fail("an earlier call for this item hasn't returned", now);
    } else {
      task.running = true;
      task.started = now;
      task.due = NEVER;
      actions.add(new Action(Action.Kind.START, name, task.epoch));
    }
  }

  /** When {@link #advance} has something to do, unless an event comes first. */
  public long advanceAt() {
    long lease = leaseEnd == 0 || ended ? NEVER : leaseEnd;
    return tasks.values().stream().mapToLong(task -> task.due).reduce(lease, Math::min);
  }

  /** The work on an item has ended. {@code failure} is empty if it has succeeded. */
  public void onReturned(String name, String failure, long now) {
    if (overdue.remove(name)) {
      return;
    }
    Task task = Objects.requireNonNull(tasks.get(name));
    task.running = false;
    if (task.ending) {
      task.due = now;
    } else if (failure.isEmpty()) {
      task.ending = true;
      task.due =
          Math.max(
              now, task.started + SECOND); // work that ends at once mustn't keep the leader busy
    } else {
      task.failures = now - task.started >= MINUTE ? 0 : task.failures;
      task.fail(failure, now);
    }
  }

  public void leave() {
    hasNews |= !leaving;
    leaving = true;
  }

  /** Whether only the DELETE remains. */
  public boolean hasLeft() {
    return leaving && tasks.isEmpty();
  }

  /** Whether the next request is worth sending beside one that waits at the daemon. */
  public boolean hasNews() {
    return hasNews;
  }

  public long requestAt() {
    return ended ? NEVER : hasNews ? retryAt : Math.max(retryAt, askAt);
  }

  /** {@code now} must be read before the request is sent. */
  public Request request(long now) {
    Map<String, Long> epochs = new TreeMap<>();
    Map<String, String> failed = new TreeMap<>();
    released.entrySet().stream()
        .limit(MAX_RELEASED)
        .forEach(
            item -> {
              epochs.put(item.getKey(), item.getValue().epoch);
              if (item.getValue().failures == MAX_FAILURES) {
                failed.put(item.getKey(), item.getValue().reason);
              }
            });
    boolean waits =
        !hasNews
            && released.size() <= MAX_RELEASED
            && tasks.values().stream().noneMatch(task -> task.ending && task.running);
    hasNews = false;
    askAt = now + REQUEST_GAP;
    return new Request(now, waits, incarnation, previous, seen, epochs, failed, leaving);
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
    leaseEnd = Math.max(leaseEnd, end);
    released
        .entrySet()
        .removeIf(
            it ->
                !it.getValue().isIn(answer.hold, it.getKey())
                    && !it.getValue().isIn(answer.release, it.getKey()));
    // The next call of advance starts each new task, or releases it if it isn't to be held.
    Stream.concat(answer.hold.entrySet().stream(), answer.release.entrySet().stream())
        .filter(item -> !released.containsKey(item.getKey()))
        .forEach(item -> tasks.putIfAbsent(item.getKey(), new Task(item.getValue(), now)));
  }

  /** {@code workerEnded}: the leader has said that the request's incarnation is over. */
  public void onFailure(Request request, boolean workerEnded, long now) {
    ended |= workerEnded && request.incarnation.equals(incarnation);
    retryAt = now + RETRY_PAUSE;
  }

  private void checkLease(long now) {
    ended |= leaseEnd != 0 && now >= leaseEnd;
  }
}
