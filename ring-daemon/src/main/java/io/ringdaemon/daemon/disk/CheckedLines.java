package io.ringdaemon.daemon.disk;

import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.text.Failures;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;

/** A file of lines, of which the first is the checksum of the others. */
public record CheckedLines(DataDir dir, Path file) {
  /** Blocks. A missing file has no lines. Neither has a damaged one, which is set aside. */
  public List<String> read() {
    return read(lines -> lines);
  }

  /** Blocks. Lines that {@code decoder} finds malformed count as a damaged file. */
  public <T> T read(Function<List<String>, T> decoder) {
    try {
      Optional<String> text = dir.readNow(file);
      if (text.isEmpty()) {
        return decoder.apply(List.of());
      }
      String[] parts = text.get().split("\n", 2);
      if (parts.length < 2 || !parts[0].equals(DataDir.checksum(parts[1]))) {
        throw new IOException("its checksum is wrong");
      }
      return decoder.apply(parts[1].lines().toList());
    } catch (IOException | MalformedValueException unreadable) {
      dir.kept().setAsideDamaged(file, Failures.message(unreadable));
      return decoder.apply(List.of());
    }
  }

  public CompletionStage<Void> write(List<String> lines) {
    List<String> fixed = List.copyOf(lines);
    return write(() -> fixed);
  }

  /** The lines are made on the disk's thread. */
  public CompletionStage<Void> write(Supplier<List<String>> lines) {
    return dir.write(
        file,
        () -> {
          String text = String.join("\n", lines.get()) + "\n";
          return DataDir.checksum(text) + "\n" + text;
        });
  }
}
