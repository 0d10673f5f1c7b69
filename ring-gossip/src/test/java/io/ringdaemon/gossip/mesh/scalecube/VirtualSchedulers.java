package io.ringdaemon.gossip.mesh.scalecube;

import io.ringdaemon.time.Loop;
import io.scalecube.cluster.membership.SeededScalecube;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.Exceptions;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;

/**
 * Runs scalecube in virtual time: each cluster's scheduler uses the loop on which the cluster was
 * started. Each thread can run one simulation at a time.
 */
final class VirtualSchedulers {
  private static final ThreadLocal<VirtualSchedulers> OF_THREAD = new ThreadLocal<>();

  static {
    Schedulers.setFactory( // Reactor has one for the whole JVM
        new Schedulers.Factory() {
          @Override
          public Scheduler newSingle(ThreadFactory threads) {
            VirtualSchedulers own = OF_THREAD.get();
            return own == null ? Schedulers.Factory.super.newSingle(threads) : own.newScheduler();
          }
        });
  }

  private final List<OnLoop> made = new ArrayList<>();
  private @Nullable Loop starting;

  /** From now on scalecube, on this thread, uses these schedulers and draws from this seed. */
  void install(long seed) {
    OF_THREAD.set(this);
    SeededScalecube.seed(seed);
  }

  /** Clusters that this thread starts from now on get real threads. */
  static void uninstall() {
    OF_THREAD.remove();
  }

  /** Runs {@code task}; schedulers made meanwhile live on {@code loop}. */
  void on(Loop loop, Runnable task) {
    starting = loop;
    try {
      task.run();
    } finally {
      starting = null;
    }
  }

  private Scheduler newScheduler() {
    if (starting == null) {
      throw new IllegalStateException("a scheduler outside any node");
    }
    OnLoop scheduler = new OnLoop(starting);
    made.add(scheduler);
    return scheduler;
  }

  /** What scalecube has planned and will plan on this node's present scheduler never happens. */
  void deafen(Loop loop) {
    made.stream().filter(one -> one.loop.equals(loop)).forEach(one -> one.deaf = true);
  }

  /**
   * This node's present scheduler runs only timers: scalecube sends, but doesn't answer or stop.
   */
  void runOnlyTimers(Loop loop) {
    made.stream().filter(one -> one.loop.equals(loop)).forEach(one -> one.onlyTimers = true);
  }

  /** Ends {@link #deafen} for tasks that haven't been dropped yet. */
  void recover() {
    made.forEach(one -> one.deaf = false);
  }

  /** How many schedulers aren't disposed. In production each is a thread. */
  long running() {
    return made.stream().filter(one -> !one.isDisposed()).count();
  }

  private static final class OnLoop implements Scheduler {
    private boolean deaf;
    private boolean onlyTimers;
    private final Loop loop;
    private final Disposable.Composite all = Disposables.composite();

    private OnLoop(Loop loop) {
      this.loop = loop;
    }

    @Override
    public Disposable schedule(Runnable task) {
      return schedule(task, 0, TimeUnit.NANOSECONDS);
    }

    @Override
    public Disposable schedule(Runnable task, long delay, TimeUnit unit) {
      if (all.isDisposed()) {
        throw Exceptions.failWithRejected();
      }
      if (onlyTimers && delay == 0) {
        return Disposables.disposed();
      }
      Loop.Timer timer =
          loop.after(Duration.ofNanos(unit.toNanos(delay)), () -> runUnlessDisposed(task));
      return timer::cancel;
    }

    @Override
    public Disposable schedulePeriodically(Runnable task, long delay, long period, TimeUnit unit) {
      Disposable.Swap next = Disposables.swap();
      next.update(
          schedule(
              () -> {
                if (!next.isDisposed()) {
                  next.update(schedulePeriodically(task, period, period, unit));
                  task.run();
                }
              },
              delay,
              unit));
      return next;
    }

    @Override
    public long now(TimeUnit unit) {
      return unit.convert(loop.nanoTime(), TimeUnit.NANOSECONDS);
    }

    @Override
    public Worker createWorker() {
      return new Worker() {
        private final Disposable.Composite mine = Disposables.composite();

        @Override
        public Disposable schedule(Runnable task) {
          return schedule(task, 0, TimeUnit.NANOSECONDS);
        }

        @Override
        public Disposable schedule(Runnable task, long delay, TimeUnit unit) {
          return OnLoop.this.schedule(
              () -> {
                if (!mine.isDisposed()) {
                  task.run();
                }
              },
              delay,
              unit);
        }

        @Override
        public void dispose() {
          mine.dispose();
        }

        @Override
        public boolean isDisposed() {
          return mine.isDisposed();
        }
      };
    }

    @Override
    public void dispose() {
      all.dispose();
    }

    @Override
    public boolean isDisposed() {
      return all.isDisposed();
    }

    private void runUnlessDisposed(Runnable task) {
      if (!all.isDisposed() && !deaf) {
        task.run();
      }
    }
  }
}
