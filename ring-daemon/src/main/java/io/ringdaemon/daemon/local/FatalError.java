package io.ringdaemon.daemon.local;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * Ends the process when it can't do its work any more, so that a supervisor restarts it.
 *
 * <p><b>Threading:</b> any thread.
 */
public final class FatalError {
  /** The exit code that {@code -XX:+ExitOnOutOfMemoryError} uses too. */
  static final int EXIT_CODE = 3;

  private static final int MAX_CAUSES = 10;
  private static final Duration MAX_MESSAGE = Duration.ofMillis(500);

  private FatalError() {}

  /**
   * Whether the JVM can't be relied on after {@code failure}. A stack overflow ends only the task
   * that recursed, and direct memory is a budget: whoever exceeds it is refused, the rest works.
   */
  static boolean isFatal(Throwable failure) {
    Throwable cause = failure;
    for (int i = 0; cause != null && i < MAX_CAUSES; i++) {
      if (cause instanceof VirtualMachineError) {
        return !(cause instanceof StackOverflowError) && !isDirectMemory(cause);
      }
      cause = cause.getCause();
    }
    return false;
  }

  /**
   * Netty's OutOfDirectMemoryError, or the JDK's error of the same meaning, which has no type of
   * its own.
   */
  private static boolean isDirectMemory(Throwable error) {
    String message = error.getMessage();
    return message != null
        && (message.contains("direct memory") || message.contains("direct buffer memory"));
  }

  /** Ends the process if {@code failure} is fatal; otherwise does nothing. */
  public static void exitIfFatal(Throwable failure) {
    if (isFatal(failure)) {
      exit("the JVM failed");
    }
  }

  /** Ends the process now. Works without free memory and when nobody reads standard error. */
  static void exit(String reason) {
    try {
      exitWithin(MAX_MESSAGE, EXIT_CODE);
      String text =
          Journal.ofStandardError().mark(LogLevel.ERROR, "ring-daemon: exiting: " + reason);
      byte[] line = (text + "\n").getBytes(StandardCharsets.UTF_8);
      new FileOutputStream(FileDescriptor.err).write(line); // not closed: others write there
    } catch (IOException | Error unreported) {
      // exits all the same
    } finally {
      Runtime.getRuntime().halt(EXIT_CODE);
    }
  }

  /** Ends the process after {@code limit} at the latest, even if all other threads hang. */
  public static void exitWithin(Duration limit, int code) {
    Background.thread("exit", () -> haltAfter(limit, code)).start();
  }

  private static void haltAfter(Duration limit, int code) {
    try {
      TimeUnit.MILLISECONDS.sleep(limit.toMillis());
    } catch (InterruptedException ignored) {
      // nobody interrupts this thread
    } finally {
      Runtime.getRuntime().halt(code);
    }
  }
}
