package io.ringdaemon.table;

import io.ringdaemon.table.internal.TableHead;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * The disk of a table that nobody saves, or that its owner saves. It starts empty, so it never has
 * a copy to hold or to keep for the operator. Confined to the loop.
 */
public class NoDisk<V> implements TableDisk<V> {
  private final V empty;
  private long founded;
  private TableHead head = TableHead.NONE;

  public NoDisk(V empty) {
    this.empty = empty;
  }

  @Override
  public Optional<Copy<V>> atStart() {
    return Optional.of(new Copy<>(empty, true));
  }

  @Override
  public void save(Copy<V> copy) {}

  @Override
  public CompletionStage<Void> flush(Copy<V> copy) {
    return CompletableFuture.completedFuture(null);
  }

  @Override
  public CompletionStage<Void> sync() {
    return CompletableFuture.completedFuture(null);
  }

  @Override
  public Optional<String> failure() {
    return Optional.empty();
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
    return head;
  }

  @Override
  public void setHead(TableHead next) {
    head = next;
  }

  @Override
  public boolean hasDamagedCopy() {
    return false;
  }

  @Override
  public boolean isOveraged() {
    return false;
  }

  @Override
  public void beginHold(Runnable check) {}

  @Override
  public void endHold(boolean used) {}

  @Override
  public void keepReplaced(V table) {}

  @Override
  public void notePendingEdits(String text) {}

  @Override
  public void keepUndoneEdits(String text) {}
}
