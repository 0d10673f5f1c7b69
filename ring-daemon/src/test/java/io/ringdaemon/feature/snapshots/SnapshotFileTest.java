package io.ringdaemon.feature.snapshots;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringdaemon.daemon.cli.Outcome;
import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.proto.SnapshotContent;
import io.ringdaemon.proto.SnapshotEntry;
import io.ringdaemon.proto.SnapshotPart;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Arrays;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SnapshotFileTest {
  private static final SnapshotContent CONTENT =
      SnapshotContent.newBuilder()
          .setSavedAt(1_800_000_000_000L)
          .addTables(
              SnapshotPart.newBuilder()
                  .setTable("pools")
                  .setHighest(7)
                  .addEntries(SnapshotEntry.newBuilder().setName("cameras").setSummary("0 items")))
          .build();

  @TempDir Path folder;

  private Path saved() {
    Path file = folder.resolve("a.snap");
    SnapshotFile.write(file, CONTENT);
    return file;
  }

  @Test
  void itReplacesAFileBehindALinkAndOnlyItsOwnerCanReadIt() throws IOException {
    Path target = Files.writeString(folder.resolve("target"), "old");
    Files.createSymbolicLink(folder.resolve("a.snap"), target);

    assertThat(saved()).isSymbolicLink();
    assertThat(SnapshotFile.read(target)).isEqualTo(CONTENT);
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(target)))
        .isEqualTo("rw-------");
    assertThat(folder.toFile().list()).hasSize(2);
  }

  @Test
  void everyCutEveryFlippedBitAndAnAddedByteAreRefused() throws IOException {
    Path file = saved();
    byte[] whole = Files.readAllBytes(file);
    for (int at = 0; at < whole.length; at++) {
      assertRefused(Files.write(file, Arrays.copyOf(whole, at)));
      for (int bit = 0; bit < 8; bit++) {
        byte[] flipped = whole.clone();
        flipped[at] = (byte) (flipped[at] ^ (1 << bit));
        assertRefused(Files.write(file, flipped));
      }
    }
    assertRefused(Files.write(file, Arrays.copyOf(whole, whole.length + 1)));
  }

  private static void assertRefused(Path file) {
    assertThatThrownBy(() -> SnapshotFile.read(file))
        .isInstanceOf(CommandFailure.class)
        .hasMessageMatching(".*(damaged|version . of the format).*");
  }

  @Test
  void inspectNeedsNoDaemonAndNamesWhatIsWrong() throws IOException {
    Path file = saved();
    assertThat(inspect(file).out()).contains("2027-01-15T08:00:00Z", "1 pool ", "cameras  0 items");
    assertThat(inspect(Files.writeString(file, "name,url")).err()).contains("isn't a snapshot");
    assertThat(inspect(Files.writeString(file, "ring-daemon snapshot 2 x")).err())
        .contains("Upgrade");
    assertThat(inspect(folder.resolve("none")).err()).contains("Can't read");
  }

  @Test
  void aMissingDirectoryIsNamed() {
    assertThatThrownBy(() ->
            SnapshotFile.write(folder.resolve("none/a.snap"), SnapshotContent.getDefaultInstance()))
        .hasMessageContaining("its directory doesn't exist");
  }

  private static Outcome inspect(Path file) {
    return Outcome.of("snapshot", "inspect", file.toString());
  }

  @Test
  void aDeviceIsNotOverwritten() {
    assertThatThrownBy(
            () -> SnapshotFile.write(Path.of("/dev/null"), SnapshotContent.getDefaultInstance()))
        .hasMessageContaining("isn't a regular file");
  }
}
