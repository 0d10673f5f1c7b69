package io.ringdaemon.daemon.console;

/** A command ends here: one line for standard error and the exit code. */
public final class CommandFailure extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final int exitCode;
  private final boolean temporary;

  public CommandFailure(int exitCode, String line) {
    this(exitCode, line, exitCode == ExitCode.UNREACHABLE);
  }

  /** {@code temporary}: the same command may work later. */
  public CommandFailure(int exitCode, String line, boolean temporary) {
    super(line);
    this.exitCode = exitCode;
    this.temporary = temporary;
  }

  public boolean temporary() {
    return temporary;
  }

  public int exitCode() {
    return exitCode;
  }
}
