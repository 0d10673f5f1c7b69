package io.ringdaemon.daemon.local;

import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Ends the process when the loop has stood still for {@link #STALL_SECONDS} or the JVM has done
 * little but collect garbage for {@link #GC_SECONDS}. The JVM's own limit on garbage collection
 * exists only in the parallel collector.
 *
 * <p>Counts its own wake-ups, about one a second, not elapsed time: a process or host that was
 * suspended wakes up once, however long that took.
 *
 * <p><b>Threading:</b> one thread of its own, which allocates nothing while all is well.
 */
public final class Watchdog {
  static final int STALL_SECONDS = 30;
  static final int GC_SECONDS = 15;
  private static final double MAX_GC = 0.9;

  private final NettyLoop loop;
  private final List<GarbageCollectorMXBean> collectors =
      ManagementFactory.getGarbageCollectorMXBeans();
  private final SystemdNotifier systemd = new SystemdNotifier(System.getenv());
  private final Thread thread = Background.thread("watchdog", this::run);
  private volatile boolean stopped;

  private long lastBeat;
  private int sinceBeat;
  private long lastCheck;
  private long lastGcMillis;
  private int onlyGc;

  public Watchdog(NettyLoop loop) {
    this.loop = loop;
  }

  public void start() {
    thread.start();
  }

  /** The daemon has started: systemd may start what depends on it. */
  public void ready() {
    systemd.ready();
  }

  public void stop() {
    stopped = true;
    thread.interrupt();
  }

  private void run() {
    try {
      for (long second = 1; !stopped; second++) {
        TimeUnit.SECONDS.sleep(1);
        Optional<String> reason = check(loop.lastBeat(), gcMillis(), System.nanoTime());
        if (reason.isPresent() && !stopped) {
          FatalError.exit(reason.get());
        }
        if (sinceBeat <= 1) {
          systemd.alive(second);
        }
      }
    } catch (InterruptedException end) {
      // stopped
    } catch (OutOfMemoryError full) {
      FatalError.exitIfFatal(full);
    }
  }

  /** Called once a second; why the process must end, if it must. */
  Optional<String> check(long beat, long gcMillis, long now) {
    sinceBeat = beat == lastBeat ? sinceBeat + 1 : 0;
    long elapsed = TimeUnit.NANOSECONDS.toMillis(now - lastCheck);
    onlyGc = gcMillis - lastGcMillis >= MAX_GC * elapsed ? onlyGc + 1 : 0;
    lastBeat = beat;
    lastCheck = now;
    lastGcMillis = gcMillis;
    if (sinceBeat >= STALL_SECONDS) {
      return Optional.of("the ring loop has not run for " + STALL_SECONDS + " s");
    }
    return onlyGc >= GC_SECONDS
        ? Optional.of("nothing but garbage collection for " + GC_SECONDS + " s: out of memory")
        : Optional.empty();
  }

  private long gcMillis() {
    long sum = 0;
    for (int i = 0; i < collectors.size(); i++) {
      sum += collectors.get(i).getCollectionTime();
    }
    return sum;
  }
}
