package io.ringdaemon.daemon.disk;

import io.ringdaemon.text.Failures;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** A file of lines, of which the first is the checksum of the others. */
public record CheckedLines(DataDir dir, Path file) {
  /** Blocks. A missing file has no lines. Neither has a damaged one, which is set aside. */
  public List<String> read() {
    try {
      Optional<String> text = dir.readNow(file);
      if (text.isEmpty()) {
        return List.of();
      }
      String[] parts = text.get().split("\n", 2);
      if (parts.length < 2 || !parts[0].equals(DataDir.checksum(parts[1]))) {
        throw new IOException("its checksum is wrong");
      }
      return parts[1].lines().toList();
    } catch (IOException unreadable) {
      dir.kept().setAsideDamaged(file, Failures.message(unreadable));
      return List.of();
    }
  }

  public CompletionStage<Void> write(List<String> lines) {
    String text = String.join("\n", lines) + "\n";
    return dir.write(file, () -> DataDir.checksum(text) + "\n" + text);
  }
}
