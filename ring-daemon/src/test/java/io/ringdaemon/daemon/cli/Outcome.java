package io.ringdaemon.daemon.cli;

import io.ringdaemon.daemon.console.PatientTicker;
import io.ringdaemon.daemon.console.Ticker;
import io.ringdaemon.daemon.local.JvmLog;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import picocli.CommandLine;

/** What a command printed and how it ended. */
public record Outcome(int code, String out, String err) {
  /** Its requests don't time out while the machine stands still. */
  public static Outcome of(String... args) {
    return of(new PatientTicker(), args);
  }

  /** Its requests have the time limits of users. */
  public static Outcome inRealTime(String... args) {
    return of(Ticker.SYSTEM, args);
  }

  /** Replaces the JVM's standard input meanwhile. */
  public static Outcome withInput(String input, String... args) {
    InputStream original = System.in;
    System.setIn(new ByteArrayInputStream(input.getBytes(StandardCharsets.UTF_8)));
    try {
      return of(args);
    } finally {
      System.setIn(original);
    }
  }

  public static Outcome of(Ticker ticker, String... args) {
    return of(Main.commandLineFor(ticker, args), args);
  }

  public static Outcome of(CommandLine line, String... args) {
    return of(line, new StringWriter(), args);
  }

  /** Other threads can read {@code err} while the command runs. */
  public static Outcome of(CommandLine line, StringWriter err, String... args) {
    var out = new StringWriter();
    line.setOut(new PrintWriter(out, true));
    line.setErr(new PrintWriter(err, true));
    int code = line.execute(args);
    JvmLog.install();
    return new Outcome(code, out.toString(), err.toString());
  }
}
