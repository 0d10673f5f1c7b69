package io.ringdaemon.time.internal;

import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.time.Loop;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Holds the work that a loop can put off: requests of clients, and long work of its own. After each
 * 2 ms of it, the loop serves its timers and its peers. In the loop's own queue, a leader's ticks
 * and votes would wait behind all of that work.
 *
 * <p><b>Order:</b> {@linkplain Lane lanes} that have work get equal shares of time. Within a lane,
 * tasks begin in their order, except that no request overtakes an earlier one of its {@linkplain
 * Ticket#holder holder} in any lane. A task that is added on the loop may run at once.
 *
 * <p><b>Threading:</b> any thread. <b>Bounds:</b> a request is refused if its lane has {@link
 * #MAX_BYTES}, or after {@link Lane#maxWait}. The callers bound the loop's own work.
 */
@SuppressWarnings("FutureReturnValueIgnored") // the answers carry every failure
public final class WorkQueue {
  static final int MAX_BYTES = 8 << 20;
  private static final int BYTES_OF_TASK = 400;
  private static final long MIN_SLICE = Duration.ofMillis(2).toNanos();
  private static final long MAX_SLICE = Duration.ofMillis(200).toNanos();
  private static final Duration EXPIRY_CHECK = Duration.ofMillis(100);

  /** A longer task has probably met a pause of the host, for which its lane shouldn't wait. */
  private static final long MAX_CHARGE = Duration.ofMillis(100).toNanos();

  /** A loop that has a queue. */
  public interface Owner {
    WorkQueue workQueue();
  }

  /**
   * {@code refusal} is null for the loop's own work. {@code source} names the task if it is slow.
   */
  private record Task(
      Ticket ticket, long addedAt, Object source, Runnable work, @Nullable Runnable refusal) {
    int bytes() {
      return BYTES_OF_TASK + ticket.bytes();
    }
  }

  private static final class LaneState {
    private final Lane lane;
    private final Deque<Task> waiting = new ArrayDeque<>();
    private final AtomicLong bytes = new AtomicLong(); // includes its tasks in the inbox
    private final AtomicInteger underWay = new AtomicInteger();
    private final LongAdder refused;
    private long charged; // nanoseconds of its tasks; the lane with the least is next

    private LaneState(Lane lane, Metrics metrics) {
      this.lane = lane;
      this.refused =
          metrics.counter(
              "ring_daemon_loop_refused_requests_total",
              "Requests that were refused because of overload, by lane",
              "lane",
              lane.word());
      metrics.gauge(
          "ring_daemon_loop_waiting_bytes",
          "Memory of the work that waits for the loop, by lane",
          bytes::get,
          "lane",
          lane.word());
    }
  }

  private final Loop loop;
  private final LoopLateness lateness;
  private final Map<Lane, LaneState> lanes = new EnumMap<>(Lane.class);
  private final Queue<Task> inbox = new ConcurrentLinkedQueue<>();
  private final AtomicBoolean isActive = new AtomicBoolean(); // a slice runs, or is scheduled
  private final Map<String, Deque<Task>> byHolder = new HashMap<>();
  private long slice = MIN_SLICE;
  private long spent; // nanoseconds since the last break
  private long chargeFloor; // that of the lane that ran last, so that an idle lane saves up no time
  private boolean checksExpiry;

  /** Without metrics, and without reports of slow tasks. */
  public WorkQueue(Loop loop) {
    this(loop, LoopLateness.untimed(), Metrics.noop());
  }

  public WorkQueue(Loop loop, LoopLateness lateness, Metrics metrics) {
    this.loop = loop;
    this.lateness = lateness;
    Stream.of(Lane.values()).forEach(lane -> lanes.put(lane, new LaneState(lane, metrics)));
  }

  /** The loop of an application has no queue, so each caller gets its own. */
  public static WorkQueue of(Loop loop) {
    return loop instanceof Owner owner ? owner.workQueue() : new WorkQueue(loop);
  }

  public LoopLateness lateness() {
    return lateness;
  }

  /**
   * Begins a request on the loop, and completes with its result. Fails with {@link
   * OverloadedException} if it is refused. Unless it is an end, it isn't begun after its client has
   * gone, or after the caller has completed the answer.
   */
  public <T> CompletableFuture<T> submit(
      Ticket ticket,
      BooleanSupplier clientHasGone,
      Supplier<? extends CompletionStage<T>> request) {
    return submit(ticket, clientHasGone, request, request);
  }

  private <T> CompletableFuture<T> submit(
      Ticket ticket,
      BooleanSupplier clientHasGone,
      Object source,
      Supplier<? extends CompletionStage<T>> request) {
    LaneState state = stateOf(ticket);
    CompletableFuture<T> answer = new CompletableFuture<>();
    Runnable refusal =
        () -> {
          state.refused.increment();
          answer.completeExceptionally(new OverloadedException(ticket.lane()));
        };
    Runnable work =
        () -> {
          if (ticket.isEnd() || !(answer.isDone() || clientHasGone.getAsBoolean())) {
            begin(state, request, answer);
          } else {
            answer.cancel(false);
          }
        };

    if (state.bytes.get() >= MAX_BYTES) {
      refusal.run();
    } else {
      add(new Task(ticket, loop.nanoTime(), source, work, refusal));
      wake();
    }
    return answer;
  }

  /**
   * The same for a request that completes {@code answer} itself, which is cancelled if its client
   * goes.
   */
  public void submit(Ticket ticket, CompletableFuture<?> answer, Runnable request) {
    submit(
            ticket,
            answer::isDone,
            request,
            () -> {
              request.run();
              return CompletableFuture.completedFuture(true);
            })
        .exceptionally(answer::completeExceptionally);
  }

  /** The same for a request that has its result at once. */
  public <T> CompletableFuture<T> call(
      Ticket ticket, BooleanSupplier clientHasGone, Supplier<T> request) {
    return submit(
        ticket, clientHasGone, request, () -> CompletableFuture.completedFuture(request.get()));
  }

  /** Runs work of the loop's own, which is never refused. */
  public void execute(Lane lane, Runnable work) {
    add(new Task(Ticket.of(lane), loop.nanoTime(), work, work, null));
    wake();
  }

  /** The same, but if the queue is idle, the loop first serves its timers and connections. */
  public void executeLater(Lane lane, Runnable work) {
    add(new Task(Ticket.of(lane), loop.nanoTime(), work, work, null));
    if (isActive.compareAndSet(false, true)) {
      takeBreak();
    }
  }

  private <T> void begin(
      LaneState state,
      Supplier<? extends CompletionStage<T>> request,
      CompletableFuture<T> answer) {
    state.underWay.incrementAndGet();
    answer.whenComplete((result, failure) -> {
      if (state.underWay.getAndDecrement() == state.lane.maxUnderWay) {
        loop.execute(this::wake);
      }
    });
    CompletableFuture.completedFuture(request)
        .<T>thenCompose(Supplier::get)
        .whenComplete((result, failure) -> {
          if (failure == null) {
            answer.complete(result);
          } else {
            answer.completeExceptionally(failure);
          }
        });
  }

  private LaneState stateOf(Ticket ticket) {
    return Objects.requireNonNull(lanes.get(ticket.lane()));
  }

  private void add(Task task) {
    stateOf(task.ticket).bytes.addAndGet(task.bytes());
    inbox.add(task);
  }

  private void wake() {
    if (isActive.compareAndSet(false, true)) {
      if (loop.inside()) {
        runSlice();
      } else {
        loop.execute(this::runSlice);
      }
    }
  }

  private void runSlice() {
    boolean isIdle = false;
    try {
      while (!isIdle && spent < slice) {
        isIdle = !runNext();
      }
    } finally {
      if (isIdle) {
        rest();
      } else {
        takeBreak();
      }
    }
  }

  /**
   * Unlike a task, a timer follows the timers that are due. The next slice is as long as the break
   * was, so that a saturated loop still has half of its time for renewals.
   */
  private void takeBreak() {
    long began = loop.nanoTime();
    loop.after(
        Duration.ZERO,
        () -> {
          slice = Math.clamp(loop.nanoTime() - began, MIN_SLICE, MAX_SLICE);
          spent = 0;
          runSlice();
        });
  }

  private void rest() {
    slice = MIN_SLICE;
    isActive.set(false);
    if (!inbox.isEmpty()) { // another thread has added a task while the slice was ending
      loop.execute(this::wake);
    }
  }

  /** Runs or refuses one task. Returns false if none is ready. */
  private boolean runNext() {
    sortInbox();
    long now = loop.nanoTime();
    Task next = null;
    for (LaneState state : lanes.values()) {
      if (!state.waiting.isEmpty()
          && (next == null || state.charged < stateOf(next.ticket).charged)) {
        Task ready = firstReady(state, now);
        next = ready == null ? next : ready;
      }
    }
    if (next == null) {
      return false;
    }

    LaneState state = stateOf(next.ticket);
    remove(next);
    chargeFloor = Math.max(chargeFloor, state.charged);
    lateness.run(
        state.lane.word(),
        next.source,
        isOverdue(next, now) ? Objects.requireNonNull(next.refusal) : next.work);
    long took = loop.nanoTime() - now;
    spent += took;
    state.charged = chargeFloor + Math.min(MAX_CHARGE, took + 1);
    return true;
  }

  private void sortInbox() {
    for (Task task = inbox.poll(); task != null; task = inbox.poll()) {
      stateOf(task.ticket).waiting.add(task);
      if (!task.ticket.holder().isEmpty()) {
        byHolder.computeIfAbsent(task.ticket.holder(), any -> new ArrayDeque<>(1)).add(task);
      }
    }
  }

  private @Nullable Task firstReady(LaneState state, long now) {
    if (isOverdue(state.waiting.element(), now)) {
      return state.waiting.element();
    }
    if (state.underWay.get() >= state.lane.maxUnderWay) {
      checkExpirySoon();
      return null;
    }
    for (Task task : state.waiting) {
      Deque<Task> ofHolder = byHolder.get(task.ticket.holder());
      if (ofHolder == null || task.equals(ofHolder.peek())) {
        return task;
      }
    }
    return null;
  }

  private static boolean isOverdue(Task task, long now) {
    return task.refusal != null && now - task.addedAt > task.ticket.lane().maxWait.toNanos();
  }

  private void checkExpirySoon() {
    if (!checksExpiry) {
      checksExpiry = true;
      loop.after(
          EXPIRY_CHECK,
          () -> {
            checksExpiry = false;
            wake();
          });
    }
  }

  private void remove(Task task) {
    LaneState state = stateOf(task.ticket);
    state.waiting.remove(task);
    state.bytes.addAndGet(-task.bytes());
    Deque<Task> ofHolder = byHolder.get(task.ticket.holder());
    if (ofHolder != null && ofHolder.remove(task) && ofHolder.isEmpty()) {
      byHolder.remove(task.ticket.holder());
    }
  }
}
