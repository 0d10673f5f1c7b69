package io.ringdaemon.daemon.console;

/** What the exit codes of every command mean. */
public final class ExitCode {
  public static final int OK = 0;

  /** The answer is "no": not found, no leader, problems; of {@code run}: it couldn't start. */
  public static final int NO = 1;

  public static final int USAGE = 2;

  /** The daemon can't be reached or doesn't answer. */
  public static final int UNREACHABLE = 3;

  /** Of {@code job}, as EX_TEMPFAIL: it was skipped, so the command after it must not run. */
  public static final int SKIPPED = 75;

  /** Of {@code job}, as of timeout(1): the command was stopped after {@code --max-time}. */
  public static final int TIMED_OUT = 124;

  /** Of {@code job} and {@code lead}, as of shells: the command may not be run. */
  public static final int NOT_EXECUTABLE = 126;

  /** Of {@code job} and {@code lead}, as of shells: the command isn't there. */
  public static final int NO_COMMAND = 127;

  /** Of {@code lead}, as of shells: ended by a signal; the signal's number is added. */
  public static final int SIGNALLED = 128;

  private ExitCode() {}
}
