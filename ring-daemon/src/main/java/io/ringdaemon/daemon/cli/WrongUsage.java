package io.ringdaemon.daemon.cli;

import io.ringdaemon.daemon.config.NearMiss;
import io.ringdaemon.daemon.console.ExitCode;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import picocli.CommandLine;
import picocli.CommandLine.MissingParameterException;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.UnmatchedArgumentException;

/** Reports wrong usage: the problem, a suggestion, and how to get help. */
final class WrongUsage {
  private WrongUsage() {}

  static int tell(ParameterException wrong, PrintWriter err) {
    CommandLine command = wrong.getCommandLine();
    String meant = meant(wrong).map(name -> " Did you mean \"" + name + "\"?").orElse("");
    err.println("ring-daemon: " + problem(wrong) + meant);
    err.println("See \"" + command.getCommandSpec().qualifiedName() + " --help\".");
    err.flush();
    return ExitCode.USAGE;
  }

  private static String problem(ParameterException wrong) {
    Optional<String> word = unmatched(wrong);
    boolean noCommand = !wrong.getCommandLine().getSubcommands().isEmpty();
    if (word.isPresent()) {
      String quoted = " \"" + word.get() + "\".";
      return word.get().startsWith("-")
          ? "Unknown option" + quoted + (noCommand ? " Options go after the command." : "")
          : (noCommand ? "Unknown command" : "Unexpected argument") + quoted;
    }
    if (wrong instanceof MissingParameterException missing && !missing.getMissing().isEmpty()) {
      return "Missing "
          + String.join(", ", missing.getMissing().stream().map(WrongUsage::label).toList())
          + ".";
    }
    ArgSpec argument = wrong.getArgSpec();
    if (argument != null && wrong.getValue() != null && argument.completionCandidates() != null) {
      return "Invalid %s \"%s\". Choose from: %s."
          .formatted(
              argument.isOption() ? label(argument) : "argument",
              wrong.getValue(),
              String.join(", ", argument.completionCandidates()).toLowerCase(Locale.ROOT));
    }
    return String.valueOf(wrong.getMessage()).replaceAll("\\R\\s*", " ");
  }

  private static String label(ArgSpec argument) {
    return argument instanceof OptionSpec option ? option.longestName() : argument.paramLabel();
  }

  private static Optional<String> meant(ParameterException wrong) {
    CommandLine command = wrong.getCommandLine();
    return unmatched(wrong)
        .flatMap(word -> {
          boolean option = word.startsWith("-");
          if (option && !command.getSubcommands().isEmpty()) {
            return Optional.empty();
          }
          String name = option ? word.split("=", 2)[0] : word;
          return NearMiss.of(name, option ? options(command) : command.getSubcommands().keySet());
        });
  }

  private static Optional<String> unmatched(ParameterException wrong) {
    List<String> words =
        wrong instanceof UnmatchedArgumentException unmatched
            ? unmatched.getUnmatched()
            : List.of();
    return words.stream().findFirst();
  }

  private static Collection<String> options(CommandLine command) {
    var names = new ArrayList<String>();
    for (OptionSpec option : command.getCommandSpec().options()) {
      names.addAll(List.of(option.names()));
    }
    return names;
  }
}
