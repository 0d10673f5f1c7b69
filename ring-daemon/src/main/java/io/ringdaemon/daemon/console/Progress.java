package io.ringdaemon.daemon.console;

import io.ringdaemon.text.Printable;
import java.io.PrintWriter;
import picocli.CommandLine.Help.Ansi;

/** One line on a terminal that tells how far long work has come; elsewhere nothing. */
public final class Progress {
  private static final String CLEAR_LINE = "\r\033[K";

  private final PrintWriter err;
  private final int total;
  private final boolean shown;
  private int begun;
  private String part = "";

  public Progress(PrintWriter err, int total) {
    this(err, total, Ansi.AUTO.enabled());
  }

  public Progress(PrintWriter err, int total, boolean shown) {
    this.err = err;
    this.total = total;
    this.shown = shown;
  }

  /** The next part begins. */
  public void next(String what) {
    begun++;
    part = what;
    show(what);
  }

  /** Says how far the current part has come. */
  public void detail(String text) {
    show(part + ", " + text);
  }

  private void show(String what) {
    if (shown) {
      err.print(CLEAR_LINE + Printable.text("%d of %d: %s".formatted(begun, total, what)));
      err.flush();
    }
  }

  /** Makes room for a line, or for the end. */
  public void clear() {
    if (shown) {
      err.print(CLEAR_LINE);
      err.flush();
    }
  }
}
