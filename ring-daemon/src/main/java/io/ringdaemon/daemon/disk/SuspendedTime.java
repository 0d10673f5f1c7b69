package io.ringdaemon.daemon.disk;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * Counts the nanoseconds for which this host was suspended. {@link System#nanoTime} stands still
 * meanwhile, so a suspension looks like a jump of the clock. But Linux includes it in the uptime.
 *
 * <p>Any thread. The uptime is only read after a jump.
 */
public final class SuspendedTime implements LongSupplier {
  private static final long MIN_JUMP_MILLIS = 5_000;

  private final LongSupplier wallMillis;
  private final Path uptimeFile;

  // In milliseconds ahead of elapsed time, as of the last jump.
  private volatile long wall;
  private OptionalLong uptime;

  private final AtomicLong suspendedMillis = new AtomicLong();

  SuspendedTime(LongSupplier wallMillis, Path uptimeFile) {
    this.wallMillis = wallMillis;
    this.uptimeFile = uptimeFile;
    this.wall = readWall();
    this.uptime = readUptime();
  }

  public static LongSupplier ofThisHost() {
    return new SuspendedTime(System::currentTimeMillis, Path.of("/proc/uptime"));
  }

  @Override
  public long getAsLong() {
    if (Math.abs(readWall() - wall) >= MIN_JUMP_MILLIS) {
      onJump();
    }
    return TimeUnit.MILLISECONDS.toNanos(suspendedMillis.get());
  }

  private synchronized void onJump() {
    long nextWall = readWall();
    OptionalLong nextUptime = readUptime();
    if (uptime.isPresent() && nextUptime.isPresent()) {
      long inBoth = Math.min(nextWall - wall, nextUptime.getAsLong() - uptime.getAsLong());
      suspendedMillis.addAndGet(inBoth < MIN_JUMP_MILLIS ? 0 : inBoth);
    }
    uptime = nextUptime;
    wall = nextWall;
  }

  private long readWall() {
    return wallMillis.getAsLong() - elapsedMillis();
  }

  private OptionalLong readUptime() {
    try {
      double seconds = Double.parseDouble(Files.readString(uptimeFile).split(" ", 2)[0]);
      return OptionalLong.of(Math.round(seconds * 1_000) - elapsedMillis());
    } catch (IOException | NumberFormatException notLinux) {
      return OptionalLong.empty();
    }
  }

  private static long elapsedMillis() {
    return System.nanoTime() / 1_000_000;
  }
}
