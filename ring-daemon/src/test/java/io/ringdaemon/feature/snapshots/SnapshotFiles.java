package io.ringdaemon.feature.snapshots;

import io.ringdaemon.proto.SnapshotContent;
import io.ringdaemon.proto.SnapshotPart;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.function.Consumer;

/** Makes snapshots that would take long to get from a cluster. */
public final class SnapshotFiles {
  private SnapshotFiles() {}

  /**
   * As if the cluster's epochs had come from a clock that was ahead. Returns that clock's Unix
   * second.
   */
  public static long moveAhead(Path file, Duration ahead) {
    long second = Instant.now().plus(ahead).getEpochSecond();
    SnapshotContent.Builder content = SnapshotFile.read(file).toBuilder();
    for (SnapshotPart.Builder table : content.getTablesBuilderList()) {
      table.setHighest(
          switch (table.getTable()) {
            case "rings" -> second;
            case "keys" -> second * 1_000_000;
            default -> second * 1_000;
          });
    }
    SnapshotFile.write(file, content.build());
    return second;
  }

  static void change(Path file, String table, Consumer<SnapshotPart.Builder> change) {
    SnapshotContent.Builder content = SnapshotFile.read(file).toBuilder();
    content.getTablesBuilderList().stream()
        .filter(it -> it.getTable().equals(table))
        .forEach(change);
    SnapshotFile.write(file, content.build());
  }
}
