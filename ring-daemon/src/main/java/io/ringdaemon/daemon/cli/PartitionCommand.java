package io.ringdaemon.daemon.cli;

import io.ringdaemon.daemon.console.ClientCommand;
import io.ringdaemon.daemon.console.DaemonClient;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.daemon.console.JsonTree;
import io.ringdaemon.text.PercentEncoding;
import io.ringdaemon.text.Printable;
import java.util.Locale;
import java.util.Optional;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.node.ObjectNode;

/** {@code partition [NAME] NUMBER}: changes one partition or its owners. */
@Command(
    name = "partition",
    description = {
      "Change a partition: its state, its lock or its owners",
      "",
      "Before you stop the last owner of a partition for good, make the partition inactive: new keys"
          + " then go to others, and readers can finish."
    },
    footer = {
      "",
      "Examples:",
      "  ring-daemon partition 3 --state=inactive",
      "  ring-daemon partition store-partitions 3 --state=active --lock",
      "  ring-daemon partition 3 --remove-owner=store-3",
      "",
      "Exit codes: 0 success, 1 refused or no such partition, 2 wrong usage, 3 can't reach the"
          + " daemon"
    })
final class PartitionCommand extends ClientCommand {
  @Parameters(
      arity = "1..2",
      paramLabel = "[NAME] NUMBER",
      hideParamSyntax = true,
      description = "The partition ring (default: the only one), and the partition.")
  private String[] words = {};

  @Option(
      names = "--state",
      paramLabel = "STATE",
      description = "active, inactive, or pending to add a new partition.")
  private Optional<String> state = Optional.empty();

  @ArgGroup private Lock lock = new Lock();

  /** At most one of the two. */
  private static final class Lock {
    @Option(names = "--lock", description = "Refuse changes of its state from now on.")
    private boolean lock;

    @Option(names = "--unlock", description = "Allow changes of its state again.")
    private boolean unlock;
  }

  @Option(names = "--remove", description = "Remove the partition. It must have no owners.")
  private boolean remove;

  @Option(names = "--add-owner", paramLabel = "ID", description = "Make an instance an owner.")
  private Optional<String> added = Optional.empty();

  @Option(names = "--remove-owner", paramLabel = "ID", description = "Remove an owner.")
  private Optional<String> removed = Optional.empty();

  @Override
  protected int ask(DaemonClient daemon) {
    String number = words[words.length - 1];
    if (!number.matches("\\d{1,9}")) {
      throw new ParameterException(
          commandLine(), "\"" + number + "\" isn't the number of a partition.");
    }
    boolean edits = state.isPresent() || lock.lock || lock.unlock;
    if (!edits && !remove && added.isEmpty() && removed.isEmpty()) {
      throw new ParameterException(
          commandLine(),
          "Nothing to change: use --state, --lock, --unlock, --remove, --add-owner or"
              + " --remove-owner.");
    }
    String ring =
        partitionRingToChange(daemon, words.length == 2 ? Optional.of(words[0]) : Optional.empty());
    removed.ifPresent(id -> daemon.change("DELETE", owner(ring, id), null).orFail());
    if (edits) {
      ObjectNode change = JsonTree.NODES.objectNode();
      state.ifPresent(word -> change.put("state", word.toLowerCase(Locale.ROOT)));
      if (lock.lock || lock.unlock) {
        change.put("locked", lock.lock);
      }
      daemon.change("PUT", ring + "/partitions/" + number, change).orFail();
    }
    added.ifPresent(id ->
        daemon
            .change(
                "PUT",
                owner(ring, id),
                JsonTree.NODES.objectNode().put("partition", Integer.parseInt(number)))
            .orFail());
    if (remove) {
      daemon.change("DELETE", ring + "/partitions/" + number, null).orFail();
    }
    if (json()) {
      printJson(daemon.get(ring).orFail().body());
    } else {
      out().println(Printable.text("Changed partition " + number + "."));
    }
    return ExitCode.OK;
  }

  private static String owner(String ring, String id) {
    return ring + "/owners/" + PercentEncoding.encode(id);
  }
}
