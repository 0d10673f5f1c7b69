package io.ringdaemon.daemon.console;

import io.ringdaemon.daemon.process.ProcessGroup;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Stack;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.IParameterPreprocessor;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;

/**
 * Adds the {@code --} that a line of {@code job} or {@code lead} lacks, so that all words after the
 * command's first one belong to the command.
 *
 * <p>Released versions looked for their own options there too. Two kinds of line can have relied on
 * that, and keep their meaning: {@code NAME COMMAND --every=1h}, with all of our options after the
 * command and none of its own, and {@code NAME COMMAND -- -x}.
 */
public final class CommandStart implements IParameterPreprocessor {
  private static final String END = "--";
  private static final String EVERY = "--every";

  @Override
  @SuppressWarnings("JdkObsolete") // picocli's choice
  public boolean preprocess(
      Stack<String> args, CommandSpec spec, @Nullable ArgSpec none, Map<String, Object> info) {
    List<String> words = new ArrayList<>(args);
    Collections.reverse(words);
    CommandSpec connection = spec.mixins().get(ClientCommand.CONNECTION);
    boolean named = false;
    boolean ownOptions = false;
    for (int i = 0; i < words.size(); i++) {
      String word = words.get(i);
      if (word.equals(END)) {
        if (!named && i + 1 < words.size()) {
          warnIfProgram(spec, words.get(i + 1));
        }
        break;
      } else if (isOption(word)) {
        ownOptions |= connection == null || !connection.optionsMap().containsKey(name(word));
        i += valuesAfter(spec, word);
      } else if (named) {
        if (!hasReleasedMeaning(spec, words.subList(i + 1, words.size()), ownOptions)) {
          args.add(args.size() - i, END);
        }
        break;
      } else {
        named = true;
      }
    }
    return false;
  }

  /** {@code ownOptions}: options other than those of the connection came before the command. */
  private static boolean hasReleasedMeaning(
      CommandSpec spec, List<String> rest, boolean ownOptions) {
    int end = rest.contains(END) ? rest.indexOf(END) : rest.size();
    List<String> options =
        rest.subList(0, end).stream()
            .filter(CommandStart::isOption)
            .map(CommandStart::name)
            .toList();
    if (options.isEmpty()) {
      boolean escapesOption = end + 1 < rest.size() && isOption(rest.get(end + 1));
      if (escapesOption) {
        warn(spec, List.of(END));
      }
      return escapesOption;
    }
    // Many programs have --user, and ours is refused without a password.
    if (ownOptions || options.stream().allMatch("--user"::equals)) {
      return false;
    }
    if (options.stream()
        .map(spec.optionsMap()::get)
        .allMatch(it -> it != null && !it.usageHelp())) {
      warn(spec, options.stream().filter(option -> !option.equals(EVERY)).toList());
      return true;
    }
    if (options.contains(EVERY)
        && spec.optionsMap().containsKey(EVERY)) { // or it runs as a service
      throw new ParameterException(
          spec.commandLine(), "Put --every before the command, and -- between them.");
    }
    return false;
  }

  private static void warn(CommandSpec spec, List<String> taken) {
    if (!taken.isEmpty()) {
      say(
          spec,
          "The command doesn't get %s. Put the options of ring-daemon first, then --, then the command."
              .formatted(String.join(", ", taken)));
    }
  }

  private static void warnIfProgram(CommandSpec spec, String name) {
    if (name.matches("[ -~]+")
        && ProcessGroup.find(name, System.getenv().getOrDefault("PATH", "")).isPresent()) {
      say(spec, "\"%s\" is taken as NAME, and isn't run. Put NAME before --.".formatted(name));
    }
  }

  private static void say(CommandSpec spec, String line) {
    spec.commandLine().getErr().println("ring-daemon: " + line);
    spec.commandLine().getErr().flush();
  }

  private static boolean isOption(String word) {
    return word.matches("(?s)-[^0-9].*");
  }

  private static String name(String option) {
    return option.split("=", 2)[0];
  }

  private static int valuesAfter(CommandSpec spec, String word) {
    OptionSpec option = spec.optionsMap().get(word);
    return option == null ? 0 : option.arity().min();
  }
}
