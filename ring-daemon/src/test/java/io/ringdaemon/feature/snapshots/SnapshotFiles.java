package io.ringdaemon.feature.snapshots;

import com.google.protobuf.ByteString;
import io.ringdaemon.proto.LockKey;
import io.ringdaemon.proto.SnapshotContent;
import io.ringdaemon.proto.SnapshotPart;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Random;
import java.util.function.Consumer;
import java.util.stream.IntStream;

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

  /** A copy with more keys, of 512 KiB each, that can't be compressed. */
  public static Path withLargeKeys(Path file, int count) throws IOException {
    Path copy = Files.copy(file, file.resolveSibling("with-" + count));
    byte[] noise = new byte[512 << 10];
    new Random(1).nextBytes(noise);
    ByteString key =
        LockKey.newBuilder().setValue(ByteString.copyFrom(noise)).build().toByteString();
    change(
        copy,
        "keys",
        table ->
            IntStream.range(0, count)
                .forEach(i -> table.addEntriesBuilder().setName("noise-" + i).setContent(key)));
    return copy;
  }

  static void change(Path file, String table, Consumer<SnapshotPart.Builder> change) {
    SnapshotContent.Builder content = SnapshotFile.read(file).toBuilder();
    content.getTablesBuilderList().stream()
        .filter(it -> it.getTable().equals(table))
        .forEach(change);
    SnapshotFile.write(file, content.build());
  }
}
