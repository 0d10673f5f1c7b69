package io.ringdaemon.daemon.local;

import static java.nio.file.StandardOpenOption.APPEND;

import io.ringdaemon.daemon.harness.DaemonLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.logging.Formatter;
import java.util.logging.Handler;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * The log of the daemons and features that run in the test's JVM. A test fails if one of them logs
 * an exception. JUnit finds this extension by itself.
 */
public final class JvmLog implements BeforeAllCallback, AfterEachCallback, AfterAllCallback {
  private static final Formatter FORMAT = LogFormat.TEXT.formatter(Journal.ofStandardError());
  private static final ThreadLocal<Path> FILE = new InheritableThreadLocal<>();

  /** Those that aren't in a file. Whoever has asked for a file checks it. */
  private static final Queue<String> EXCEPTIONS = new ConcurrentLinkedQueue<>();

  private static final Set<String> PLANTED = ConcurrentHashMap.newKeySet();

  private static final Handler HANDLER =
      new Handler() {
        @Override
        public void publish(LogRecord record) {
          String text = FORMAT.format(record);
          if (!appendToFile(text)) {
            System.err.print(text);
            if (record.getThrown() != null
                && !isOfClient(record)
                && !PLANTED.contains(record.getThrown().toString())) {
              EXCEPTIONS.add(text);
            }
          }
        }

        @Override
        public void flush() {}

        @Override
        public void close() {}
      };

  /** What this thread logs goes to the file, and so does that of the threads which it starts. */
  public static void redirectTo(Path file) {
    install();
    FILE.set(file);
  }

  /** Until its class ends, a test may plant exceptions of this type and message. */
  public static void allow(Throwable planted) {
    PLANTED.add(planted.toString());
  }

  /** Has to be repeated, because commands such as {@code init} set up a log of their own. */
  public static synchronized void install() {
    Logger root = Logger.getLogger("");
    if (!List.of(root.getHandlers()).contains(HANDLER)) {
      LogSetup.start(LogLevel.INFO, LogFormat.TEXT);
      List.of(root.getHandlers()).forEach(root::removeHandler);
      root.addHandler(HANDLER);
    }
  }

  /** The client library logs the exceptions of an application's tasks. */
  private static boolean isOfClient(LogRecord record) {
    return String.valueOf(record.getLoggerName()).startsWith("io.ringdaemon.client");
  }

  private static boolean appendToFile(String text) {
    Path file = FILE.get();
    if (file == null) {
      return false;
    }
    try {
      Files.writeString(file, text, APPEND);
      return true;
    } catch (IOException deleted) { // a shared thread outlives the test that has started it
      return false;
    }
  }

  @Override
  public void beforeAll(ExtensionContext context) {
    install();
  }

  @Override
  public void afterEach(ExtensionContext context) {
    assertNoException();
  }

  @Override
  public void afterAll(ExtensionContext context) {
    PLANTED.clear();
    assertNoException();
  }

  static void assertNoException() {
    install();
    StringBuilder log = new StringBuilder();
    for (String text = EXCEPTIONS.poll(); text != null; text = EXCEPTIONS.poll()) {
      log.append(text);
    }
    DaemonLog.assertNoException("the test's JVM", log.toString());
  }
}
