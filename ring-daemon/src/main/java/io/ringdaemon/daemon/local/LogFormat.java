package io.ringdaemon.daemon.local;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.ringdaemon.text.Printable;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.util.Locale;
import java.util.logging.Formatter;
import java.util.logging.LogRecord;
import org.jspecify.annotations.Nullable;

/** How a log line looks: {@code time level logger message key=value}, or the same as JSON. */
public enum LogFormat {
  @JsonProperty("text")
  TEXT {
    @Override
    String line(LogRecord record, String message) {
      String head =
          time(record) + " " + level(record) + " " + logger(record) + " " + oneLine(message);
      Throwable thrown = record.getThrown();
      return thrown == null
          ? head
          : head
              + " error=\""
              + oneLine(thrown.toString())
              + "\"\n"
              + stack(thrown).stripTrailing();
    }
  },
  @JsonProperty("json")
  JSON {
    @Override
    String line(LogRecord record, String message) {
      var json = new StringBuilder("{");
      field(json, "time", time(record));
      field(json, "level", LogLevel.of(record.getLevel()).toString());
      field(json, "logger", logger(record));
      field(json, "message", message);
      Throwable thrown = record.getThrown();
      if (thrown != null) {
        field(json, "error", thrown.toString());
        field(json, "stack", stack(thrown));
      }
      return Printable.document(json.append('}').toString());
    }
  };

  private static final int MAX_CAUSES = 10;
  private static final DateTimeFormatter TIME =
      new DateTimeFormatterBuilder().appendInstant(3).toFormatter(Locale.ROOT);

  abstract String line(LogRecord record, String message);

  Formatter formatter(Journal journal) {
    LogFormat format = this;
    return new Formatter() {
      @Override
      public String format(LogRecord record) {
        String line = format.line(record, formatMessage(record));
        return journal.mark(LogLevel.of(record.getLevel()), line) + "\n";
      }
    };
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }

  private static String time(LogRecord record) {
    return TIME.format(record.getInstant());
  }

  private static String level(LogRecord record) {
    return String.format(Locale.ROOT, "%-5s", LogLevel.of(record.getLevel()));
  }

  private static String logger(LogRecord record) {
    String name = record.getLoggerName();
    return name == null || name.isEmpty() ? "root" : name.substring(name.lastIndexOf('.') + 1);
  }

  private static String stack(Throwable thrown) {
    var text = new StringWriter();
    thrown.printStackTrace(new PrintWriter(text));
    String stack = text.toString();
    Throwable cause = thrown;
    for (int i = 0; cause != null && i < MAX_CAUSES; i++) {
      stack = stack.replace(cause.toString(), oneLine(cause.toString()));
      cause = cause.getCause();
    }
    return stack;
  }

  /** Keeps what came from elsewhere from looking like a line of ours. */
  private static String oneLine(@Nullable String message) {
    if (message == null) {
      return "";
    }
    return Printable.text(message.replace("\n", "\\n").replace("\r", "\\r"));
  }

  private static void field(StringBuilder json, String name, @Nullable String value) {
    json.append(json.length() > 1 ? "," : "").append('"').append(name).append("\":\"");
    (value == null ? "" : value)
        .chars()
        .forEach(c -> {
          if (c == '"' || c == '\\') {
            json.append('\\').append((char) c);
          } else if (c < 32) {
            json.append(String.format(Locale.ROOT, "\\u%04x", c));
          } else {
            json.append((char) c);
          }
        });
    json.append('"');
  }
}
