package io.ringdaemon.daemon.tables;

import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.web.DaemonState;
import io.ringdaemon.web.Feature;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.ProblemCode;
import io.ringdaemon.web.http.Router;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.DoubleSupplier;

/** Exports how full a table is, and warns before it refuses anything. Any thread. */
public final class Fullness implements Feature {
  private static final int WARNING_PERCENT = 80;

  private final String table;
  private final DoubleSupplier ratio;
  private final String effect;
  private final String action;

  /**
   * Registers the gauge.
   *
   * @param table what it has, in the plural
   * @param ratio of the limit that is nearest; 1 if the table is full
   * @param effect what is refused then
   */
  public Fullness(
      Metrics metrics, String table, DoubleSupplier ratio, String effect, String action) {
    this.table = table;
    this.ratio = ratio;
    this.effect = effect;
    this.action = action;
    metrics.gauge(
        "ring_daemon_table_fullness_ratio",
        "How much of its nearest limit a table of locks, jobs, pools or elections takes",
        ratio,
        "table",
        table);
  }

  @Override
  public Optional<Summary> summary() {
    int percent = (int) (100 * ratio.getAsDouble());
    if (percent < WARNING_PERCENT) {
      return Optional.empty();
    }
    String what = "The table of %s is %d %% full.".formatted(table, percent);
    Finding full =
        new Finding(
            ProblemCode.TABLE_FULL,
            Finding.Level.WARNING,
            percent + " % full",
            what,
            effect,
            action);
    return Optional.of(new Summary("Room for " + table, "/docs/limits.md", List.of(full)));
  }

  @Override
  public void routes(Router router, DaemonState state) {}

  @Override
  public CompletionStage<Void> stop() {
    return CompletableFuture.completedFuture(null);
  }
}
