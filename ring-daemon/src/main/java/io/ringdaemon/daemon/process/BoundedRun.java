package io.ringdaemon.daemon.process;

import io.ringdaemon.daemon.local.Background;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Runs a command with a time limit. When the time is over, or the thread is interrupted, the
 * command and all its children get SIGTERM, and SIGKILL after {@link #GRACE}. Blocks, so call it on
 * a thread of its own.
 */
public final class BoundedRun {
  static final Duration GRACE = Duration.ofSeconds(1);
  private static final int MAX_OUTPUT = 8 << 10;

  /**
   * How it ended.
   *
   * @param code exit code, or -1 if it was killed or couldn't be started
   * @param output standard output and error, at most 8 KiB of it
   * @param timedOut it was killed because its time was over
   * @param interrupted it was killed because the thread was interrupted
   */
  public record Ended(int code, String output, boolean timedOut, boolean interrupted) {
    /**
     * The same as {@link #failure} for everybody's eyes, so without what the command has printed.
     */
    public String publicFailure(Duration limit) {
      return switch (code) {
        case 126 -> "exit code 126 (command can't be run)";
        case 127 -> "exit code 127 (command not found)";
        default -> code > 0 ? "exit code " + code : interrupted ? "interrupted" : failure(limit);
      };
    }

    public String firstLine() {
      return output.lines().findFirst().orElse("");
    }

    /** Why it failed, in one line; {@code limit} is the time it had. Empty if it succeeded. */
    public String failure(Duration limit) {
      if (timedOut) {
        return "did not end within %d ms".formatted(limit.toMillis());
      }
      String line = firstLine();
      if (code <= 0) {
        return code == 0 ? "" : line;
      }
      return "exit code " + code + (line.isEmpty() ? "" : ": " + line);
    }
  }

  private BoundedRun() {}

  /** Runs {@code command} with {@code environment} added to ours, and without input. */
  public static Ended run(List<String> command, Map<String, String> environment, Duration limit) {
    ProcessBuilder settings =
        new ProcessBuilder()
            .redirectErrorStream(true)
            .redirectInput(ProcessBuilder.Redirect.from(new java.io.File("/dev/null")));
    settings.environment().putAll(environment);
    ProcessGroup group;
    try {
      group = ProcessGroup.start(command, settings);
    } catch (IOException cannot) {
      return new Ended(-1, "can't be started: " + cannot.getMessage(), false, false);
    }
    Output output = new Output(group.process().getInputStream());
    try {
      if (group.process().waitFor(limit.toNanos(), TimeUnit.NANOSECONDS)) {
        return new Ended(group.process().exitValue(), output.text(), false, false);
      }
      group.end(GRACE);
      return new Ended(-1, output.text(), true, false);
    } catch (InterruptedException stopped) {
      group.end(GRACE);
      return new Ended(-1, output.text(), false, true);
    }
  }

  /** Reads all output, because a full pipe would block the command, and keeps the first part. */
  private static final class Output implements Runnable {
    private static final long LINGER_STEP_MILLIS = 20;
    private static final int LINGER_STEPS = 10;
    private final InputStream in;
    private final ByteArrayOutputStream kept = new ByteArrayOutputStream();
    private final Thread reader = Background.thread("hook-output", this);

    Output(InputStream in) {
      this.in = in;
      reader.start();
    }

    @Override
    public void run() {
      byte[] buffer = new byte[4096];
      try {
        for (int n = in.read(buffer); n >= 0; n = in.read(buffer)) {
          synchronized (kept) {
            kept.write(buffer, 0, Math.min(n, MAX_OUTPUT - kept.size()));
          }
        }
      } catch (IOException ended) {
        // closed by text()
      }
    }

    /** The output. Doesn't wait for background processes that keep the pipe open. */
    String text() {
      try {
        // In steps: a pause of the process would use up one long wait before the reader has run.
        for (int i = 0; i < LINGER_STEPS; i++) {
          reader.join(LINGER_STEP_MILLIS);
        }
        if (reader.isAlive()) {
          in.close();
        }
      } catch (InterruptedException stopped) {
        Thread.currentThread().interrupt();
      } catch (IOException ignored) {
        // there is no more output to read
      }
      synchronized (kept) {
        return kept.toString(StandardCharsets.UTF_8).strip();
      }
    }
  }
}
