package io.ringdaemon.daemon.cli;

import io.ringdaemon.daemon.config.Version;
import io.ringdaemon.daemon.console.CliCommand;
import io.ringdaemon.daemon.console.ExitCode;
import picocli.CommandLine.Command;

/** {@code version}: works without a daemon. */
@Command(
    name = "version",
    description = "Print the version and the protocol level",
    footer = {
      "",
      "Examples:",
      "  ring-daemon version",
      "  ring-daemon --version",
      "",
      "Exit codes: 0 success"
    })
final class VersionCommand extends CliCommand {
  static String line() {
    return "ring-daemon " + Version.text() + " (Java " + System.getProperty("java.version") + ")";
  }

  /** Scripts read the first line, so new facts go below it. */
  static String text() {
    return line() + System.lineSeparator() + Version.build().details();
  }

  @Override
  public Integer call() {
    out().println(text());
    return ExitCode.OK;
  }
}
