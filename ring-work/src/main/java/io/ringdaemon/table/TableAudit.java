package io.ringdaemon.table;

import io.ringdaemon.kv.EntryMap;
import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.table.TableKeys.Snapshot;
import io.ringdaemon.text.Failures;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/**
 * Finds the entries of a {@link FencedTable} that somebody has deleted, changed or added in etcd or
 * Consul, during one term. It reports them, and has them written again.
 *
 * <p><b>Threading:</b> confined to the loop. <b>Bounds:</b> two requests at a time. All values are
 * only read if a key has been written since the last check.
 */
final class TableAudit<V extends EntryMap<?, V>> {
  /** A change of leader can double the wait, which then is still under a minute. */
  private static final long INTERVAL = Duration.ofSeconds(20).toNanos();

  /** A larger table, which only jobs reach, is checked less often. */
  private static final int ENTRIES_PER_INTERVAL = 2_000;

  /** An entry that changes all the time is read before only one write in this time. */
  private static final long RECENT = Duration.ofSeconds(1).toNanos();

  private static final int MAX_NAMES = 3;

  private final TableKeys<V> keys;
  private final Batches<V> batches;
  private final Consumer<String> report;

  /** The entries that the leader has written during the check. They may differ. */
  private final Set<String> written = new HashSet<>();

  private final Set<String> reported = new HashSet<>(); // and not written yet
  private final Set<String> recent = new HashSet<>(); // read before a write
  private long recentSince;
  private OptionalLong checkedStamp = OptionalLong.empty();
  private long dueAt;
  private boolean checking;
  private boolean stopped;

  TableAudit(TableKeys<V> keys, Batches<V> batches, Consumer<String> report, long now) {
    this.keys = keys;
    this.batches = batches;
    this.report = report;
    this.dueAt = now + INTERVAL;
    this.recentSince = now;
  }

  /** This node or a peer has found something wrong. */
  void checkSoon(long now) {
    dueAt = now;
  }

  /**
   * Reports the damaged entries that a batch is about to overwrite, which no later check would
   * find. Never fails.
   */
  CompletionStage<Void> beforeWrite(Set<String> ids, Snapshot<V> stored, long now) {
    if (checking) {
      written.addAll(ids);
    }
    if (now - recentSince >= RECENT) {
      recent.clear();
      recentSince = now;
    }
    List<String> due =
        ids.stream()
            .filter(id ->
                stored.table().entry(id).isPresent()
                    && !recent.contains(id)
                    && !reported.contains(id))
            .toList();
    recent.addAll(due);
    reported.removeAll(ids);
    return due.isEmpty()
        ? CompletableFuture.completedFuture(null)
        : keys.differing(stored, due)
            .exceptionally(theWriteShowsIt -> List.of())
            .thenAccept(this::report);
  }

  /** {@code stored}: the table after the last stored batch of this term. */
  void tick(Snapshot<V> stored, long now) {
    if (checking || now - dueAt < 0) {
      return;
    }
    dueAt = now + INTERVAL * Math.max(1, stored.table().entries().size() / ENTRIES_PER_INTERVAL);
    checking = true;
    batches.sent().ifPresent(batch -> written.addAll(batch.ids()));
    var _ =
        keys.stamp()
            .thenCompose(stamp -> check(stamp, stored))
            .whenComplete((done, failure) -> {
              checking = false;
              written.clear();
              // The ring reports an outage, and the table's watch notices a restore.
              if (failure != null && Failures.hasCause(failure, MalformedValueException.class)) {
                report.accept(Failures.message(failure));
              }
            });
  }

  private CompletionStage<Void> check(long stamp, Snapshot<V> stored) {
    return checkedStamp.equals(OptionalLong.of(stamp))
        ? CompletableFuture.completedFuture(null)
        : keys.differing(stored)
            .thenAccept(ids -> {
              checkedStamp = written.isEmpty() ? OptionalLong.of(stamp) : OptionalLong.empty();
              repair(ids.stream().filter(id -> !written.contains(id)).toList());
            });
  }

  private void repair(List<String> ids) {
    if (!stopped && !ids.isEmpty()) {
      report(ids);
      reported.addAll(ids);
      batches.rewrite(ids);
    }
  }

  private void report(List<String> ids) {
    if (!ids.isEmpty()) {
      String more = ids.size() > MAX_NAMES ? " and %d more".formatted(ids.size() - MAX_NAMES) : "";
      report.accept(
          "the leader writes back "
              + String.join(", ", ids.stream().limit(MAX_NAMES).toList())
              + more);
    }
  }

  void stop() {
    stopped = true;
  }
}
