package io.ringdaemon.daemon.local;

import io.netty.channel.EventLoop;
import io.netty.channel.SingleThreadIoEventLoop;
import io.netty.util.concurrent.Future;
import io.ringdaemon.gossip.mesh.wire.IoLoop;
import io.ringdaemon.metrics.Latency;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.time.internal.LoopLateness;
import io.ringdaemon.time.internal.WorkQueue;
import java.lang.System.Logger.Level;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiConsumer;

/**
 * The daemon's loop: one thread, on Netty's executor. A task that throws is counted and logged, and
 * the next one runs; after a {@linkplain FatalError fatal error} the process ends.
 */
public final class NettyLoop implements IoLoop, WorkQueue.Owner {
  private static final System.Logger LOG = System.getLogger("io.ringdaemon.loop");

  private static final Duration BEAT = Duration.ofSeconds(1);

  private final SingleThreadIoEventLoop executor = IoLoop.newThread("ring-loop");
  private final LongAdder failures;
  private final TaskFailures reports = new TaskFailures(System::nanoTime);
  private final Latency lateness;
  private final WorkQueue work;
  private final long startedAt = System.nanoTime();
  private volatile long lastBeat;

  public NettyLoop(Metrics metrics) {
    var delays =
        new LoopLateness(
            System::nanoTime,
            ManagementFactory.getThreadMXBean()::getCurrentThreadCpuTime,
            metrics,
            text -> LOG.log(Level.INFO, text));
    work = new WorkQueue(this, delays, metrics);
    failures =
        metrics.counter(
            "ring_daemon_loop_failures_total", "Tasks of the loop that threw an exception");
    lateness =
        metrics.latency("ring_daemon_loop_lateness_seconds", "How much later than due timers ran");
    metrics.gauge(
        "ring_daemon_loop_queued_tasks", "Tasks waiting for the loop", executor::pendingTasks);
    beat();
  }

  private void beat() {
    lastBeat = nanoTime();
    var _ = onBeat(BEAT, this::beat);
  }

  @Override
  public long startedAt() {
    return startedAt;
  }

  /** When the loop last ran its periodic task, on the scale of {@link #nanoTime}. Any thread. */
  public long lastBeat() {
    return lastBeat;
  }

  /** How long the loop has been late with its periodic task; zero while it works. Any thread. */
  public Duration stalled() {
    long late = nanoTime() - lastBeat - BEAT.toNanos();
    return Duration.ofNanos(Math.max(0, late));
  }

  /** How a timer has failed lately. Repeated tasks are timers. Any thread. */
  public Optional<String> recentFailure() {
    return reports.recent();
  }

  @Override
  public EventLoop eventLoop() {
    return executor;
  }

  @Override
  public WorkQueue workQueue() {
    return work;
  }

  @Override
  public boolean inside() {
    return executor.inEventLoop();
  }

  @Override
  public long nanoTime() {
    return System.nanoTime();
  }

  @Override
  public void execute(Runnable task) {
    if (!executor.isShuttingDown()) {
      executor.execute(() -> run(task, reports::log));
    }
  }

  @Override
  public Timer after(Duration delay, Runnable task) {
    if (executor.isShuttingDown()) {
      return () -> {};
    }
    long due = nanoTime() + delay.toNanos();
    Future<?> planned =
        executor.schedule(
            () -> {
              lateness.record(nanoTime() - due);
              work.lateness().onTimer(due);
              run(task, reports::report);
            },
            delay.toNanos(),
            TimeUnit.NANOSECONDS);
    return () -> planned.cancel(false);
  }

  private void run(Runnable task, BiConsumer<String, Throwable> onFailure) {
    try {
      work.lateness().run(task, task);
    } catch (Throwable bug) {
      failures.increment();
      onFailure.accept("a task of the loop", bug);
    }
  }

  /** Ends the thread; what is planned never runs. */
  public void stop() {
    var _ = executor.shutdownGracefully(0, 1, TimeUnit.SECONDS);
  }
}
