package io.ringdaemon.daemon.assembly;

import io.ringdaemon.daemon.local.Threads;
import io.ringdaemon.web.Feature;
import io.ringdaemon.web.http.CpuShare;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Makes the summaries of the features, for one request at a time. Every page needs them, and they
 * look at every job and item. So once they take more than a tenth of a core, requests share them,
 * for a few seconds at most. Any thread.
 */
final class SharedSummaries implements Supplier<List<Feature.Summary>> {
  private final Supplier<List<Feature.Summary>> source;
  private final Threads threads;
  private final CpuShare share = new CpuShare(10);
  private volatile @Nullable List<Feature.Summary> shared;

  SharedSummaries(Supplier<List<Feature.Summary>> source, Threads threads) {
    this.source = source;
    this.threads = threads;
  }

  @Override
  public synchronized List<Feature.Summary> get() {
    List<Feature.Summary> summaries = shared;
    if (summaries == null) {
      long began = threads.nanoTime();
      summaries = source.get();
      long pause = share.pauseAfter(began, threads.nanoTime());
      if (pause > 0) {
        shared = summaries;
        var _ = threads.after(Duration.ofNanos(pause), () -> shared = null);
      }
    }
    return summaries;
  }
}
