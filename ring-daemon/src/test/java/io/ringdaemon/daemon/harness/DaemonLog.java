package io.ringdaemon.daemon.harness;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ringdaemon.Safety;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Finds bugs in a daemon's log. It logs the failures that it expects without a stack trace. */
public final class DaemonLog {
  private static final int MAX_SHOWN = 4_000;

  /** A line of {@code LogFormat.TEXT} with its exception below it, or the JVM's own words. */
  private static final Pattern EXCEPTION =
      Pattern.compile(
          "(?m)^\\S+ (info|warn|error) .* error=\"(.*)\"\n\\2$|^Exception in thread|^Terminating due to");

  private DaemonLog() {}

  /** Checks all files below the folder whose names end with ".log". */
  public static void assertNoExceptionBelow(Path folder) throws IOException {
    try (Stream<Path> files = Files.walk(folder)) {
      files.filter(it -> it.toString().endsWith(".log")).forEach(DaemonLog::assertNoException);
    }
  }

  public static void assertNoException(Path log) {
    try {
      // Unlike readString, this accepts a character that a kill has cut in half.
      assertNoException(log.getFileName().toString(), new String(Files.readAllBytes(log), UTF_8));
    } catch (IOException unreadable) {
      throw new UncheckedIOException(unreadable);
    }
  }

  public static void assertNoException(String name, String log) {
    Matcher found = EXCEPTION.matcher(log);
    if (found.find()) {
      String shown =
          log.substring(found.start(), Math.min(log.length(), found.start() + MAX_SHOWN));
      throw new Safety.Violation("an unexpected exception in " + name + ":\n" + shown);
    }
  }
}
