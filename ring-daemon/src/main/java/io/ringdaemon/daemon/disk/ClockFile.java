package io.ringdaemon.daemon.disk;

import io.ringdaemon.kv.Hashes;
import io.ringdaemon.text.Failures;
import io.ringdaemon.time.internal.ClockStore;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The file {@code clock}: one line with the trusted time, the error of the host's clock, and a
 * checksum. Without it the daemon believes its host's clock until it hears a peer.
 */
public final class ClockFile {

  private static final Pattern NUMBERS = Pattern.compile("(\\d{1,12}) (-?\\d{1,12}) ");

  private ClockFile() {}

  /** Reads the file; blocks. */
  public static ClockStore open(DataDir dir, LongSupplier suspendedTime) {
    Path file = dir.resolve("clock");
    return new ClockStore(
        read(dir, file), saved -> dir.write(file, () -> line(saved)), suspendedTime);
  }

  private static Optional<ClockStore.Saved> read(DataDir dir, Path file) {
    try {
      Optional<String> text = dir.readNow(file);
      return text.isEmpty() ? Optional.empty() : Optional.of(parse(text.get()));
    } catch (IOException unreadable) {
      dir.kept().setAsideDamaged(file, Failures.message(unreadable));
      return Optional.empty();
    }
  }

  private static ClockStore.Saved parse(String text) throws IOException {
    Matcher numbers = NUMBERS.matcher(text);
    if (numbers.lookingAt()) {
      var saved =
          new ClockStore.Saved(Long.parseLong(numbers.group(1)), Long.parseLong(numbers.group(2)));
      if (text.startsWith(line(saved))) {
        return saved;
      }
    }
    throw new IOException("its checksum is wrong");
  }

  static String line(ClockStore.Saved saved) {
    String numbers = saved.time() + " " + saved.error();
    long checksum = Hashes.fnv64(numbers.getBytes(StandardCharsets.UTF_8));
    return numbers + " " + Long.toHexString(checksum) + "\n";
  }
}
