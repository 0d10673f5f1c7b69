package io.ringdaemon.daemon.work;

import java.io.IOException;
import java.io.InputStream;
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
    reader = new Thread(() -> read(copy), "command-errors");
    reader.setDaemon(true);
    reader.start();
  }

  private void read(InputStream copy) {
    byte[] buffer = new byte[16 * MAX_BYTES];
    try (copy) {
      for (int length = 0; ; length = kept.length) {
        int read = copy.read(buffer, length, buffer.length - length);
        if (read < 0) {
          return;
        }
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

  /** The last bytes before {@code end}, without the rest of a character that is cut. */
  private static byte[] last(byte[] bytes, int end) {
    int start = Math.max(0, end - MAX_BYTES);
    for (int i = 0; i < 3 && start > 0 && (bytes[start] & 0xc0) == 0x80; i++) {
      start++;
    }
    return Arrays.copyOfRange(bytes, start, end);
  }
}
