package io.ringdaemon.daemon.disk;

import io.ringdaemon.kv.EntryMap;
import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.table.internal.log.TableFormat;
import io.ringdaemon.table.internal.log.TableLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Reads the tables of a daemon that runs, and changes none of its files. */
public final class SavedTables {
  private SavedTables() {}

  /** Whether the snapshot and its log have a copy that the voter vouches for. */
  public static <V extends EntryMap<?, V>> boolean isComplete(Path snapshot, TableFormat<V> format)
      throws IOException {
    var log = new TableLog<>(new DiskFiles(snapshot), format, () -> 0, TableLog.MIN_SIZE);
    try {
      return Files.exists(snapshot)
          && log.read(Files.readAllBytes(snapshot)).value().copy().complete();
    } catch (MalformedValueException writtenMeanwhile) {
      return false;
    }
  }
}
