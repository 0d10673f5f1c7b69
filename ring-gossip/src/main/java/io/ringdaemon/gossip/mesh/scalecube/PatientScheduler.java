package io.ringdaemon.gossip.mesh.scalecube;

import io.ringdaemon.gossip.mesh.peers.HealthScore;
import java.util.concurrent.TimeUnit;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.scheduler.Scheduler;

/**
 * Scalecube's thread for the membership protocol, which plans only ends of suspicions there. The
 * worse this node's own health, the longer suspects have to answer. The health counts when that
 * time is up: a node that was late only for a moment must not keep a dead member for a minute.
 */
record PatientScheduler(Scheduler thread, HealthScore health) implements Scheduler {
  /** How often the health is checked again in each further delay. */
  private static final int CHECKS = 8;

  @Override
  public Disposable schedule(Runnable task, long delay, TimeUnit unit) {
    Suspicion suspicion = new Suspicion(task, unit.toNanos(delay));
    suspicion.checkAfter(suspicion.delay);
    return suspicion.timer;
  }

  private final class Suspicion {
    private final Disposable.Swap timer = Disposables.swap();
    private final int healthAtStart = health.value();
    private final Runnable end;
    private final long delay;
    private long waited;

    private Suspicion(Runnable end, long delay) {
      this.end = end;
      this.delay = delay;
    }

    private void checkAfter(long nanos) {
      waited += nanos;
      timer.replace(thread.schedule(this::check, nanos, TimeUnit.NANOSECONDS));
    }

    private void check() {
      if (waited >= delay * (1 + Math.min(healthAtStart, health.value()))) {
        end.run();
      } else {
        checkAfter(delay / CHECKS);
      }
    }
  }

  @Override
  public Disposable schedulePeriodically(Runnable task, long delay, long period, TimeUnit unit) {
    return thread.schedulePeriodically(task, delay, period, unit);
  }

  @Override
  public Disposable schedule(Runnable task) {
    return thread.schedule(task);
  }

  @Override
  public Worker createWorker() {
    return thread.createWorker();
  }
}
