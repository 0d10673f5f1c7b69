package io.ringdaemon.whole;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import io.ringdaemon.daemon.local.Threads;
import io.ringdaemon.time.VirtualTime;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.AbstractExecutorService;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Delayed;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;

/** The threads of one process beside its loop. Each is a queue in virtual time. */
final class SimThreads implements Threads {
  static final String DISK = "ring-disk";

  /**
   * These may not wait for anything. Their tasks are frequent, so they do without a {@link
   * Coroutine}.
   */
  private static final Set<String> NEVER_WAIT =
      Set.of(DISK, "http-answers", "http-files", "problems");

  final VirtualTime.Node node;
  final VirtualTime.Node disk;
  private final Set<Coroutine> unfinished = new LinkedHashSet<>();

  SimThreads(VirtualTime time) {
    node = time.node();
    disk = time.node();
    disk.slow(Duration.ofMillis(2));
  }

  /** No task begins or goes on from now on. */
  void kill() {
    node.kill();
    disk.kill();
  }

  /** Frees the real threads of a process that was killed. In the simulation's own thread. */
  void unwind() {
    List.copyOf(unfinished).forEach(Coroutine::kill);
    unfinished.clear();
  }

  @Override
  public ScheduledExecutorService start(String name) {
    return new SimThread(name);
  }

  @Override
  public Executor each(String name) {
    return task -> start(name).execute(task);
  }

  @Override
  public Future<?> after(Duration delay, Runnable task) {
    CompletableFuture<Void> planned = new CompletableFuture<>();
    node.after(
        delay,
        () -> {
          if (planned.complete(null)) {
            task.run();
          }
        });
    return planned;
  }

  @Override
  public void awaitEnd(CompletableFuture<?> stage) {
    if (!stage.isDone()) {
      Coroutine waiting =
          Coroutine.current().orElseThrow(() -> new AssertionError("this thread must not block"));
      var _ = stage.whenComplete((result, failure) -> node.execute(waiting::resume));
      waiting.pause();
    }
  }

  @Override
  public long nanoTime() {
    return node.nanoTime();
  }

  @Override
  public RandomGenerator chance() {
    return node.world().chance();
  }

  private static final class Planned<V> extends CompletableFuture<V> implements ScheduledFuture<V> {
    @Override
    public long getDelay(TimeUnit unit) {
      return 0;
    }

    @Override
    public int compareTo(Delayed other) {
      return 0;
    }
  }

  private final class SimThread extends AbstractExecutorService
      implements ScheduledExecutorService {
    private final boolean mayWait;
    private final VirtualTime.Node runsOn;
    private final Queue<Runnable> tasks = new ArrayDeque<>(); // the first is running, or planned
    private final CompletableFuture<Boolean> terminated = new CompletableFuture<>();
    private boolean isShutdown;

    SimThread(String name) {
      mayWait = !NEVER_WAIT.contains(name);
      runsOn = name.equals(DISK) ? disk : node;
    }

    @Override
    public void execute(Runnable task) {
      if (isShutdown) {
        throw new RejectedExecutionException("this thread has stopped");
      }
      tasks.add(task);
      if (tasks.size() == 1) {
        runsOn.execute(this::beginFirst);
      }
    }

    private void beginFirst() {
      if (!mayWait) {
        runFirst();
        return;
      }
      Coroutine task =
          new Coroutine(() -> {
            runFirst();
            unfinished.remove(Coroutine.current().orElseThrow());
          });
      unfinished.add(task);
      task.resume();
    }

    private void runFirst() {
      tasks.element().run();
      tasks.remove();
      if (!tasks.isEmpty()) {
        runsOn.execute(this::beginFirst);
      } else if (isShutdown) {
        terminated.complete(true);
      }
    }

    private void plan(Future<?> planned, long delay, TimeUnit unit, Runnable task) {
      node.after(
          Duration.ofNanos(unit.toNanos(delay)),
          () -> {
            if (!planned.isDone() && !isShutdown) {
              execute(task);
            }
          });
    }

    @Override
    public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
      return schedule(Executors.callable(task), delay, unit);
    }

    @Override
    public <V> ScheduledFuture<V> schedule(Callable<V> task, long delay, TimeUnit unit) {
      Planned<V> planned = new Planned<>();
      plan(planned, delay, unit, () -> planned.complete(assertDoesNotThrow(task::call)));
      return planned;
    }

    @Override
    public ScheduledFuture<?> scheduleAtFixedRate(
        Runnable task, long first, long period, TimeUnit unit) {
      return scheduleWithFixedDelay(task, first, period, unit);
    }

    @Override
    public ScheduledFuture<?> scheduleWithFixedDelay(
        Runnable task, long first, long pause, TimeUnit unit) {
      Planned<?> planned = new Planned<>();
      plan(
          planned,
          first,
          unit,
          new Runnable() {
            @Override
            public void run() {
              task.run();
              plan(planned, pause, unit, this);
            }
          });
      return planned;
    }

    @Override
    public void shutdown() {
      isShutdown = true;
      if (tasks.isEmpty()) {
        terminated.complete(true);
      }
    }

    /** It interrupts nothing, because no simulated task waits for long. */
    @Override
    public List<Runnable> shutdownNow() {
      shutdown();
      return List.of();
    }

    @Override
    public boolean isShutdown() {
      return isShutdown;
    }

    @Override
    public boolean isTerminated() {
      return terminated.isDone();
    }

    @Override
    public boolean awaitTermination(long limit, TimeUnit unit) {
      return await(orDefault(terminated.copy(), false, Duration.ofNanos(unit.toNanos(limit))));
    }
  }
}
