package io.ringdaemon.daemon.disk;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.time.VirtualTime;
import io.ringdaemon.time.internal.ClockStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ClockFileTest {
  private static final ClockStore.Saved SAVED = new ClockStore.Saved(1_800_000_000, -86_400);

  @Test
  void onlyAWholeFileIsUsed(@TempDir Path folder) throws IOException {
    Path file = folder.resolve("clock");
    try (DataDir dir = DataDir.open(folder, new VirtualTime(1).node())) {
      assertThat(ClockFile.open(dir, () -> 0).atStart()).isEmpty();
      Files.writeString(file, ClockFile.line(SAVED));
      assertThat(ClockFile.open(dir, () -> 0).atStart()).contains(SAVED);
      byte[] whole = Files.readAllBytes(file);
      for (int i = 0; i < whole.length; i++) {
        byte[] flipped = whole.clone();
        flipped[i] ^= 1;
        Files.write(file, flipped);
        assertThat(ClockFile.open(dir, () -> 0).atStart()).as("flipped at %d", i).isEmpty();
        Files.write(file, Arrays.copyOf(whole, i));
        assertThat(ClockFile.open(dir, () -> 0).atStart()).as("cut off at %d", i).isEmpty();
      }
      assertThat(dir.kept().has(KeptFiles.Kind.DAMAGED, file)).isTrue();
    }
  }
}
