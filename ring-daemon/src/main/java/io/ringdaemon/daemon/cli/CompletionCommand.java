package io.ringdaemon.daemon.cli;

import io.ringdaemon.daemon.console.CliCommand;
import io.ringdaemon.daemon.console.ExitCode;
import picocli.AutoComplete;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code completion bash|zsh}: a script that lets the shell complete commands and options. */
@Command(
    name = "completion",
    description = "Print the shell completion script",
    footer = {
      "",
      "Examples:",
      "  ring-daemon completion bash > /etc/bash_completion.d/ring-daemon",
      "  ring-daemon completion zsh > ~/.ring-daemon.zsh    # then add it to ~/.zshrc with \"source\"",
      "",
      "Exit codes: 0 success, 2 wrong usage"
    })
final class CompletionCommand extends CliCommand {
  /** The supported shells. */
  enum Shell {
    BASH,
    ZSH
  }

  @Parameters(paramLabel = "bash|zsh", description = "The shell. The script is the same for both.")
  @SuppressWarnings("unused") // the script asks which shell it is in
  private Shell shell;

  @Override
  public Integer call() {
    out().print(AutoComplete.bash("ring-daemon", Main.newCommandLine()));
    out().flush();
    return ExitCode.OK;
  }
}
