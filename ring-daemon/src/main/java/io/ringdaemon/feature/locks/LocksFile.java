package io.ringdaemon.feature.locks;

import io.ringdaemon.daemon.disk.ValueFile;
import io.ringdaemon.daemon.node.NodeContext;
import io.ringdaemon.daemon.runtime.RingValue;
import io.ringdaemon.lock.LockTable;
import io.ringdaemon.lock.SavedLocks;
import io.ringdaemon.table.CopyAge;
import io.ringdaemon.table.NoDisk;
import io.ringdaemon.table.internal.log.TableFormat;
import io.ringdaemon.table.internal.log.TableFormat.Content;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * The gossiped sessions and keys in the data directory. The table starts empty, because the rules
 * of {@link SavedLocks} decide what is restored, and when.
 *
 * <p><b>Threading:</b> created off the loop, then confined to it.
 */
final class LocksFile extends NoDisk<LockTable> {
  private static final long MAX_BYTES = 2 * LockRuntime.MAX_MEMORY;

  private final Duration retention;
  private final ValueFile<Content<LockTable>> file;
  private boolean isRestored; // until then, the file is left alone

  LocksFile(NodeContext node, String name) {
    super(LockTable.EMPTY);
    this.retention = node.config().memberlist().tombstoneRetention();
    this.file =
        new ValueFile<>(
            node.clusterWorld(), node.dataDir(), name, TableFormat.of(RingValue.LOCKS.codec()));
  }

  /** Reads a file that a search has found, and leaves it where it is. Blocks. */
  Optional<LockTable> peek() {
    return file.peek(MAX_BYTES).map(it -> it.copy().table());
  }

  /** Blocks. */
  SavedLocks load() {
    file.takeReserve();
    return file.load(MAX_BYTES)
        .map(it -> new SavedLocks(it.value().copy().table(), new CopyAge(it.until(), retention)))
        .orElse(SavedLocks.NONE);
  }

  /** The saved locks are merged into these, or have given way to them. */
  void onRestored(LockTable locks) {
    isRestored = true;
    save(new Copy<>(locks, true));
  }

  @Override
  public void endHold(boolean used) {
    if (!used) {
      file.setAsideAsOlderThan(retention);
    }
  }

  @Override
  public void save(Copy<LockTable> copy) {
    if (isRestored) {
      Content<LockTable> content = Content.of(copy.table());
      file.save(() -> content);
    }
  }

  @Override
  public CompletionStage<Void> sync() {
    return file.sync();
  }

  @Override
  public Optional<String> failure() {
    return file.failure();
  }

  /** Whether a write has needed the reserve. Any thread. */
  boolean usesReserve() {
    return file.usesReserve();
  }

  void stop() {
    file.stop();
  }
}
