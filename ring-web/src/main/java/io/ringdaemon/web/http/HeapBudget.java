package io.ringdaemon.web.http;

import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryUsage;
import java.time.Duration;
import java.util.Objects;
import java.util.function.LongSupplier;

/**
 * Refuses long answers and further data while the heap is nearly full. Each kind of data has a
 * limit, but together they exceed the heap. So this budget doesn't add up estimates: it asks the
 * garbage collector what is in use.
 *
 * <p>Renewals, deletions, votes and replication never ask here. The rest of the heap is for them.
 * Any thread.
 */
public final class HeapBudget {
  private static final double MAX_SHARE = 0.75;

  /** A collection stops all threads, and so must be rare. */
  private static final long MIN_COLLECTION_PAUSE = Duration.ofSeconds(10).toNanos();

  private static final HeapBudget OF_PROCESS =
      new HeapBudget(
          (long) (MAX_SHARE * Runtime.getRuntime().maxMemory()),
          HeapBudget::usedAfterCollection,
          System::gc,
          System::nanoTime);

  private final long maxBytes;
  private final LongSupplier usedBytes;
  private final Runnable collector;
  private final LongSupplier nanoTime;
  private long collectedAt;

  HeapBudget(long maxBytes, LongSupplier usedBytes, Runnable collector, LongSupplier nanoTime) {
    this.maxBytes = maxBytes;
    this.usedBytes = usedBytes;
    this.collector = collector;
    this.nanoTime = nanoTime;
    this.collectedAt = nanoTime.getAsLong() - MIN_COLLECTION_PAUSE;
  }

  /** Throws a problem with status 503 unless there is room for so many further bytes. */
  public static void require(long bytes) {
    Runtime java = Runtime.getRuntime();
    long withGarbage = java.totalMemory() - java.freeMemory();
    if (withGarbage + bytes > OF_PROCESS.maxBytes && !OF_PROCESS.hasRoom(bytes)) {
      throw new HttpProblem(
              503,
              "This daemon has too little memory left for this request. Try again in a moment. If that lasts, remove data, or raise -Xmx in JAVA_OPTS.")
          .withHeader("Retry-After", "5");
    }
  }

  synchronized boolean hasRoom(long bytes) {
    long now = nanoTime.getAsLong();
    if (usedBytes.getAsLong() + bytes > maxBytes && now - collectedAt >= MIN_COLLECTION_PAUSE) {
      collectedAt = now;
      collector.run(); // the figure is that of the last collection, and data may have gone since
    }
    return usedBytes.getAsLong() + bytes <= maxBytes;
  }

  private static long usedAfterCollection() {
    return ManagementFactory.getMemoryPoolMXBeans().stream()
        .map(MemoryPoolMXBean::getCollectionUsage)
        .filter(Objects::nonNull)
        .mapToLong(MemoryUsage::getUsed)
        .sum();
  }
}
