package io.ringdaemon.daemon.cli;

import io.ringdaemon.daemon.console.ClientCommand;
import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.Ticker;
import java.io.PrintWriter;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import picocli.CommandLine;
import picocli.CommandLine.ParameterException;

/**
 * Runs frequent commands that only read without picocli, whose start takes longer than they do. It
 * takes only valid lines without options. ShortcutTest compares both ways.
 */
final class Shortcut {
  private Shortcut() {}

  /** Not a lambda, because the archive of classes has none that names picocli. */
  private record Parser(String name) implements Supplier<CommandLine> {
    @Override
    public CommandLine get() {
      return Objects.requireNonNull(
          Main.commandLineFor(Ticker.SYSTEM, name).getSubcommands().get(name));
    }
  }

  /** The command that {@code args} mean; empty if picocli must read them. */
  static Optional<ClientCommand> find(String... args) {
    if (args.length == 0) {
      return Optional.empty();
    }
    List<String> words = List.of(args).subList(1, args.length);
    for (String word : words) {
      if (word.startsWith("-")) {
        return Optional.empty();
      }
    }
    Optional<String> first = words.isEmpty() ? Optional.empty() : Optional.of(words.getFirst());
    return Optional.ofNullable(
        switch (args[0]) {
          case "leader" -> words.size() <= 1 ? new LeaderCommand(first) : null;
          case "owners" -> words.isEmpty() ? null : new OwnersCommand(words);
          case "status" -> words.isEmpty() ? new StatusCommand() : null;
          case "rings" -> words.isEmpty() ? new RingsCommand() : null;
          case "members" -> words.isEmpty() ? new MembersCommand() : null;
          default -> null;
        });
  }

  /** Runs what {@link #find} has found for the command {@code name}, and returns the exit code. */
  static int run(ClientCommand command, String name, PrintWriter out, PrintWriter err) {
    command.bypassParser(out, err, new Parser(name));
    try {
      return command.call();
    } catch (CommandFailure failure) {
      return Main.tell(failure, err);
    } catch (ParameterException wrong) {
      return WrongUsage.tell(wrong, err);
    }
  }
}
