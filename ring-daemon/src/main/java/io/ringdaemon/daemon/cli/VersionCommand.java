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
  /** One line, to which new facts are appended, because scripts cut its words out. */
  static String line() {
    return "ring-daemon "
        + Version.text()
        + " (Java "
        + System.getProperty("java.version")
        + ") "
        + Version.build().details();
  }

  @Override
  public Integer call() {
    out().println(line());
    return ExitCode.OK;
  }
}
