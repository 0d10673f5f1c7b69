package io.ringdaemon.daemon.work;

import io.ringdaemon.daemon.local.Background;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;

/** Reads a copy of a command's standard error in a thread of its own, and keeps the last 4 KiB. */
final class ErrorTail {
  static final int MAX_BYTES = 4096;

  private final Thread reader;
  private volatile byte[] kept = new byte[0];

  /** Closes {@code copy} at its end. */
  ErrorTail(InputStream copy) {
    this(copy, OutputStream.nullOutputStream());
  }

  /** Also writes all of it to {@code next}, and closes that. */
  ErrorTail(InputStream copy, OutputStream next) {
    reader = Background.thread("command-errors", () -> read(copy, next));
    reader.start();
  }

  private void read(InputStream copy, OutputStream next) {
    byte[] buffer = new byte[4 * MAX_BYTES];
    try (copy;
        next) {
      for (int length = 0; ; length = kept.length) {
        int read = copy.read(buffer, length, buffer.length - length);
        if (read < 0) {
          return;
        }
        next.write(buffer, length, read);
        byte[] last = last(buffer, length + read);
        System.arraycopy(last, 0, buffer, 0, last.length);
        kept = last;
      }
    } catch (IOException broken) {
      // only the copy is incomplete
    }
  }

  /** At most 4 KiB as UTF-8. Waits up to {@code limit} until all writers have ended. */
  String text(Duration limit) {
    try {
      reader.join(limit.toMillis());
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
    }
    // The replacement of an invalid byte takes three.
    byte[] valid = new String(kept, StandardCharsets.UTF_8).getBytes(StandardCharsets.UTF_8);
    return new String(last(valid, valid.length), StandardCharsets.UTF_8);
  }

  /**
   * The last line of such a {@code text} that isn't blank; empty if there is none. If the line's
   * start was cut off, its first word is left out: that may be the rest of a URL with a password.
   */
  static String lastLine(String text) {
    String whole = text.stripTrailing();
    int start = Math.max(whole.lastIndexOf('\n'), whole.lastIndexOf('\r')) + 1;
    boolean cut = start == 0 && text.getBytes(StandardCharsets.UTF_8).length > MAX_BYTES - 4;
    return (cut ? whole.replaceFirst("^\\S*", "") : whole.substring(start)).strip();
  }

  /** The last bytes before {@code end}, without the rest of a character that is cut. */
  private static byte[] last(byte[] bytes, int end) {
    int start = Math.max(0, end - MAX_BYTES);
    for (int i = 0; i < 3 && start > 0 && (bytes[start] & 0xc0) == 0x80; i++) {
      start++;
    }
    return Arrays.copyOfRange(bytes, start, end);
  }
}
