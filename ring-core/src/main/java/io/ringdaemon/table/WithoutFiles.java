package io.ringdaemon.table;

import io.ringdaemon.table.internal.Recovery;
import io.ringdaemon.table.internal.TableHead;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * The {@link Recovery} of a table without a disk, or with that of a program that embeds ring-core.
 * It can't keep anything for the operator, so it logs each loss instead. Confined to the loop.
 */
final class WithoutFiles<V> implements Recovery<V> {
  private static final System.Logger LOG = System.getLogger("io.ringdaemon");

  private final String key;
  private long founded;

  WithoutFiles(String key) {
    this.key = key;
  }

  @Override
  public boolean hasLog() {
    return false;
  }

  @Override
  public boolean isOveraged() {
    return false;
  }

  @Override
  public void beginHold(Runnable check) {
    throw new IllegalStateException("no copy is overaged");
  }

  @Override
  public void endHold(boolean used) {
    throw new IllegalStateException("no copy is on hold");
  }

  @Override
  public boolean hasDamagedCopy() {
    return false;
  }

  @Override
  public long founded() {
    return founded;
  }

  @Override
  public void setFounded(long epoch) {
    founded = epoch;
  }

  @Override
  public TableHead head() {
    return TableHead.NONE;
  }

  @Override
  public void setHead(TableHead head) {
    assert head.isEmpty() : "a table in etcd or Consul needs files";
  }

  @Override
  public void keepReplaced(V table) {
    LOG.log(
        System.Logger.Level.WARNING,
        "A leader has gone on without this node''s copy of a table. key={0}",
        key);
  }

  @Override
  public void notePendingEdits(String text) {
    // UndoneEdits has logged each of them.
  }

  @Override
  public void keepUndoneEdits(String text) {
    LOG.log(
        System.Logger.Level.WARNING,
        "A merge has undone edits in {0}: {1}",
        key,
        text.lines().findFirst().orElse(""));
  }

  @Override
  public CompletionStage<Void> sync() {
    return CompletableFuture.completedFuture(null);
  }
}
