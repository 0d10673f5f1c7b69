package io.ringdaemon.daemon.cli;

import io.ringdaemon.daemon.console.CliCommand;
import io.ringdaemon.daemon.console.ExitCode;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code help [COMMAND]}: the same as {@code COMMAND --help}. */
@Command(
    name = "help",
    description = "Show the help of a command",
    footer = {
      "",
      "Examples:",
      "  ring-daemon help",
      "  ring-daemon help forget",
      "",
      "Exit codes: 0 success, 2 no such command"
    })
final class HelpCommand extends CliCommand {
  @Parameters(paramLabel = "COMMAND", arity = "0..1", description = "Default: the program itself.")
  private Optional<String> command = Optional.empty();

  @Override
  public Integer call() {
    ManCommand.find(Main.newCommandLine(), command).usage(out());
    return ExitCode.OK;
  }
}
