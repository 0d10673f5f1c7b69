package io.ringdaemon.daemon.cli;

import io.ringdaemon.daemon.config.NearMiss;
import io.ringdaemon.daemon.config.Version;
import io.ringdaemon.daemon.console.CliCommand;
import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.daemon.disk.DataDir;
import io.ringdaemon.text.Printable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help.Ansi;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code man [COMMAND]}: the manual page of a command, made of what its help says. */
@Command(
    name = "man",
    description = "Print a manual page",
    footer = {
      "",
      "Examples:",
      "  ring-daemon man forget | man -l -",
      "  ring-daemon man --all /usr/local/share/man/man1",
      "",
      "Exit codes: 0 success, 1 the directory can't be written, 2 no such command"
    })
final class ManCommand extends CliCommand {
  @Parameters(paramLabel = "COMMAND", arity = "0..1", description = "Default: the program itself.")
  private Optional<String> command = Optional.empty();

  @Option(
      names = "--all",
      paramLabel = "DIR",
      description = "Write the pages of all commands into this directory instead.")
  private Optional<Path> directory = Optional.empty();

  @Override
  public Integer call() {
    CommandLine all = Main.newCommandLine();
    if (directory.isEmpty()) {
      out().print(page(find(all, command)));
      out().flush();
    } else if (command.isEmpty()) {
      write(all, directory.get());
      all.getSubcommands().values().forEach(line -> write(line, directory.get()));
    } else {
      throw new CommandFailure(ExitCode.USAGE, "Give either a command or --all, not both.");
    }
    return ExitCode.OK;
  }

  private static void write(CommandLine line, Path directory) {
    Path file = directory.resolve(line.getCommandSpec().qualifiedName("-") + ".1");
    try {
      Files.createDirectories(directory);
      Files.writeString(file, page(line));
    } catch (IOException e) {
      throw new CommandFailure(ExitCode.NO, "Can't write " + file + ": " + DataDir.text(e) + ".");
    }
  }

  /** The named command of {@code all}, or {@code all} itself. */
  static CommandLine find(CommandLine all, Optional<String> command) {
    return command.isEmpty()
        ? all
        : Optional.ofNullable(all.getSubcommands().get(command.get()))
            .orElseThrow(() -> unknown(all, command.get()));
  }

  private static CommandFailure unknown(CommandLine all, String name) {
    String meant =
        NearMiss.of(name, all.getSubcommands().keySet())
            .map(near -> "Did you mean \"" + near + "\"?")
            .orElse("\"ring-daemon --help\" lists all commands.");
    return new CommandFailure(
        ExitCode.USAGE, "Unknown command \"" + Printable.text(name) + "\". " + meant);
  }

  private static String page(CommandLine line) {
    CommandSpec spec = line.getCommandSpec();
    String name = spec.qualifiedName("-");
    var page = new StringBuilder();
    page.append(".TH %s 1 \"\" \"ring-daemon %s\"\n".formatted(upper(name), Version.text()));
    List<String> description = List.of(spec.usageMessage().description());
    page.append(".SH NAME\n").append(escaped(name + " - " + description.getFirst())).append('\n');
    CommandLine.Help help =
        new CommandLine.Help(spec, CommandLine.Help.defaultColorScheme(Ansi.OFF));
    unfilled(page, "SYNOPSIS", help.synopsis(0));
    if (description.size() > 1) {
      String more = String.join(" ", description.subList(2, description.size()));
      page.append(".SH DESCRIPTION\n").append(escaped(more)).append('\n');
    }
    arguments(page, "ARGUMENTS", spec.positionalParameters());
    arguments(page, "OPTIONS", spec.options());
    if (!line.getSubcommands().isEmpty()) {
      unfilled(page, "COMMANDS", Main.commands(help));
    }
    unfilled(page, "NOTES", help.footer());
    return page.toString();
  }

  private static void arguments(
      StringBuilder page, String title, Iterable<? extends ArgSpec> arguments) {
    if (!arguments.iterator().hasNext()) {
      return;
    }
    page.append(".SH ").append(title).append('\n');
    for (ArgSpec argument : arguments) {
      page.append(".TP\n\\fB").append(escaped(named(argument))).append("\\fR\n");
      page.append(escaped(String.join(" ", argument.description()))).append('\n');
    }
  }

  private static String named(ArgSpec argument) {
    if (argument instanceof PositionalParamSpec) {
      return argument.paramLabel();
    }
    String names = String.join(", ", ((OptionSpec) argument).names());
    return argument.arity().max() == 0 ? names : names + "=" + argument.paramLabel();
  }

  private static void unfilled(StringBuilder page, String title, String text) {
    if (!text.isBlank()) {
      page.append(".SH ").append(title).append("\n.nf\n");
      text.strip().lines().forEach(line -> page.append(escaped(line)).append('\n'));
      page.append(".fi\n");
    }
  }

  private static String upper(String name) {
    return name.toUpperCase(Locale.ROOT);
  }

  /** A backslash or a hyphen as it stands, and no line that roff takes for a request. */
  private static String escaped(String text) {
    String safe = text.replace("\\", "\\e").replace("-", "\\-");
    return safe.startsWith(".") || safe.startsWith("'") ? "\\&" + safe : safe;
  }
}
