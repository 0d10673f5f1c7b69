package io.ringdaemon.daemon.disk;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AtomicFileTest {
  private static final byte[] NEW = "new".getBytes(UTF_8);

  @TempDir Path folder;
  private Path file;
  private Path temporary;

  @BeforeEach
  void write() throws IOException {
    file = Files.writeString(folder.resolve("file"), "old");
    temporary = Files.writeString(folder.resolve("file.tmp"), "a longer text");
  }

  @Test
  void theNewFileGetsItsNameAfterItsContentAndMode() throws IOException {
    var readOnly = PosixFilePermissions.fromString("r--r-----");
    AtomicFile.replace(
        file,
        temporary,
        NEW,
        written -> {
          assertThat(file).hasContent("old");
          Files.setPosixFilePermissions(written, readOnly);
        });
    assertThat(file).hasContent("new");
    assertThat(Files.getPosixFilePermissions(file)).isEqualTo(readOnly);
    assertThat(temporary).doesNotExist();
  }

  @Test
  void aFailureLeavesOnlyTheOldFile() {
    AtomicFile.Attributes refused =
        written -> {
          throw new IOException("no such group");
        };
    assertThatThrownBy(() -> AtomicFile.replace(file, temporary, NEW, refused))
        .hasMessage("no such group");
    assertThat(file).hasContent("old");
    assertThat(temporary).doesNotExist();
  }

  @Test
  void aFolderThatCantBeSyncedIsAnErrorUnlessItsFileSystemNeverCan() throws IOException {
    Path proc = Path.of("/proc"); // on Linux its folders answer EINVAL
    AtomicFile.syncFolder(Files.isDirectory(proc) ? proc : folder);
    assertThatThrownBy(() -> AtomicFile.syncFolder(folder.resolve("gone")))
        .isInstanceOf(NoSuchFileException.class);
  }
}
