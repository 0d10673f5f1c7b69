package io.ringdaemon.daemon.console;

import java.io.PrintWriter;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** What every command has: {@code --help}, somewhere to print, and a clock. */
public abstract class CliCommand implements Callable<Integer> {
  @Spec private CommandSpec spec;

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      order = 100,
      description = "Show this help.")
  @SuppressWarnings("unused") // picocli reads it
  private boolean help;

  private @Nullable Direct direct;

  /** What a command that picocli hasn't read has in place of {@link #spec}. */
  private record Direct(PrintWriter out, PrintWriter err, Supplier<CommandLine> line) {}

  /**
   * Prepares a call without picocli, in which options keep their initial values.
   *
   * @param line only asked for to report wrong usage
   */
  public final void bypassParser(PrintWriter out, PrintWriter err, Supplier<CommandLine> line) {
    direct = new Direct(out, err, line);
  }

  protected final CommandLine commandLine() {
    return direct == null ? spec.commandLine() : direct.line().get();
  }

  public final PrintWriter out() {
    return direct == null ? commandLine().getOut() : direct.out();
  }

  protected final PrintWriter err() {
    return direct == null ? commandLine().getErr() : direct.err();
  }

  /** The clock of the program, which the top command holds for all others. */
  protected Ticker ticker() {
    return direct == null
            && spec.parent() != null
            && spec.root().userObject() instanceof CliCommand top
        ? top.ticker()
        : Ticker.SYSTEM;
  }
}
