package io.ringdaemon.daemon.cli;

import io.ringdaemon.Released;
import java.io.IOException;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;

/** Scripts written for a released program find its commands, options and exit codes. */
final class ReleasedCommandsTest {
  private static final Pattern EXIT_CODE =
      Pattern.compile("(?<=Exit codes: |, |[Oo]r |\n {12})\\d+");

  private final SortedSet<String> current = new TreeSet<>();

  @Test
  void everyReleasedCommandAndOptionIsStillThere() throws IOException {
    addCommand(Main.newCommandLine());
    Released.assertKept("commands.txt", current);
  }

  private void addCommand(CommandLine line) {
    CommandSpec command = line.getCommandSpec();
    String name = command.qualifiedName();
    current.add(name);
    for (OptionSpec option : command.options()) {
      for (String alias : option.names()) {
        addArgument(name + " " + alias, option);
      }
    }
    for (PositionalParamSpec parameter : command.positionalParameters()) {
      addArgument(name + " argument " + parameter.index(), parameter);
    }
    String footer = String.join("\n", command.usageMessage().footer());
    Matcher code = EXIT_CODE.matcher(footer.substring(Math.max(0, footer.indexOf("Exit codes"))));
    while (code.find()) {
      current.add(name + " exit code " + code.group());
    }
    line.getSubcommands().values().forEach(this::addCommand);
  }

  private void addArgument(String name, ArgSpec argument) {
    current.add(
        "%s values=%s%s".formatted(name, argument.arity(), argument.required() ? "" : " optional"));
    if (argument.arity().toString().equals("0..*")) { // accepts all that a required list does
      current.add(name + " values=1..*");
    }
    Iterable<String> choices = argument.completionCandidates();
    (choices == null ? List.<String>of() : choices)
        .forEach(choice -> current.add(name + " = " + choice));
  }
}
