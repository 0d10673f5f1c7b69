package io.ringdaemon.daemon.local;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Gives lines on standard error a priority in systemd's journal, so that {@code journalctl -p
 * warning} finds them. The journal takes it from a prefix such as {@code <4>}, which it removes.
 */
public enum Journal {
  CONNECTED,

  /** Standard error goes elsewhere, so lines stay as they are. */
  ABSENT;

  private static final Journal STANDARD_ERROR =
      of(System.getenv("JOURNAL_STREAM"), Path.of("/proc/self/fd/2"));

  public static Journal ofStandardError() {
    return STANDARD_ERROR;
  }

  /**
   * systemd sets {@code variable} to the device and inode of the journal's stream. Children inherit
   * it even if their output is redirected, so it must be compared with {@code stream}.
   */
  static Journal of(@Nullable String variable, Path stream) {
    if (variable == null) {
      return ABSENT;
    }
    try {
      Map<String, Object> file = Files.readAttributes(stream, "unix:dev,ino");
      return variable.equals(file.get("dev") + ":" + file.get("ino")) ? CONNECTED : ABSENT;
    } catch (IOException | UnsupportedOperationException unknown) {
      return ABSENT;
    }
  }

  /** {@code text} with the priority before each of its lines, because each becomes an entry. */
  public String mark(LogLevel level, String text) {
    if (this == ABSENT) {
      return text;
    }
    String prefix =
        switch (level) {
          case DEBUG -> "<7>";
          case INFO -> "<6>";
          case WARN -> "<4>";
          case ERROR -> "<3>";
        };
    return prefix + text.replace("\n", "\n" + prefix);
  }
}
