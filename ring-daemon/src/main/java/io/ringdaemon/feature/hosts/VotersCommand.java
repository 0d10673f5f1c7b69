package io.ringdaemon.feature.hosts;

import io.ringdaemon.daemon.config.ConfigEdit;
import io.ringdaemon.daemon.config.ConfigException;
import io.ringdaemon.daemon.config.HostPort;
import io.ringdaemon.daemon.console.ClientCommand;
import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.DaemonClient;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.daemon.console.Table;
import io.ringdaemon.daemon.disk.DataDir;
import io.ringdaemon.daemon.runtime.Voters;
import io.ringdaemon.text.Printable;
import io.ringdaemon.vote.VoterList;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

/** {@code voters}: shows the voters, or changes them in this host's file one step at a time. */
@Command(
    name = "voters",
    description = {
      "Show, add, remove or replace voters",
      "",
      "Edits this host's configuration and reloads it. Run the same command on every host: the voters"
          + " change together when all have the new list, and services keep running. With several"
          + " changes it waits for the other hosts between the steps. It can be repeated."
    },
    sortOptions = false,
    footer = {
      "",
      "Examples:",
      "  ring-daemon voters",
      "  ring-daemon voters --remove=10.0.0.5 --add=10.0.0.8",
      "",
      "Exit codes: 0 success, 1 refused or not finished, 2 wrong usage, 3 can't reach the daemon"
    })
public final class VotersCommand extends ClientCommand {
  private static final Duration POLL = Duration.ofMillis(500);
  private static final Duration MAX_WAIT = Duration.ofMinutes(10);

  /** The voters answer within this time, so that the result can be printed. */
  private static final Duration ANSWERS = Duration.ofMillis(1_500);

  @Parameters(arity = "0..1", paramLabel = "RING", description = "Name of the ring.")
  private Optional<String> name = Optional.empty();

  @Option(
      names = "--remove",
      paramLabel = "ADDRESS",
      description = "A voter to remove, as HOST or HOST:PORT. Repeatable.")
  private List<String> remove = List.of();

  @Option(names = "--add", paramLabel = "ADDRESS", description = "A voter to add. Repeatable.")
  private List<String> add = List.of();

  @Option(
      names = "--force",
      description =
          "Most voters are gone for good: change the list at once. If they still run, there can be two leaders.")
  private boolean force;

  @Option(
      names = "--config.file",
      paramLabel = "FILE",
      description = "The daemon's configuration. Default: /etc/ring-daemon/ring-daemon.yaml.")
  private Path file = Path.of("/etc/ring-daemon/ring-daemon.yaml");

  /** The daemon's answer. */
  record State(JsonNode json) {
    VoterList inUse() {
      return new VoterList(
          json.path("voters").valueStream().map(it -> Table.field(it, "address")).toList());
    }

    VoterList configured() {
      return new VoterList(json.path("configured").valueStream().map(JsonNode::asString).toList());
    }

    boolean is(String field) {
      return json.path(field).asBoolean(false);
    }

    /** Whether this host has missed the steps to {@code list}. */
    boolean mostUse(VoterList list) {
      return json.path("voters")
              .valueStream()
              .filter(it -> Table.field(it, "problem").equals(list.refusal()))
              .count()
          >= inUse().majority();
    }

    String obstacle() {
      return Printable.text(Table.field(json, "obstacle"));
    }
  }

  @Override
  protected int ask(DaemonClient daemon) {
    boolean changes = force || !remove.isEmpty() || !add.isEmpty();
    String ring = changes ? ringToChange(daemon, name) : ring(daemon, name);
    State state = state(daemon, ring);
    if (changes) {
      change(daemon, ring, state);
      ticker().pause(ANSWERS);
      state = state(daemon, ring);
    }
    Table table = new Table("VOTER", "NODE", "PROBLEM");
    for (JsonNode voter : state.json.path("voters")) {
      table.row(
          Table.field(voter, "address"), Table.field(voter, "node"), Table.field(voter, "problem"));
    }
    print(state.json, table);
    if (!state.obstacle().isEmpty()) {
      say("The list %s isn't in use yet: %s.".formatted(state.configured(), state.obstacle()));
    } else if (state.inUse().addresses().size() < 3) {
      say("With fewer than three voters, nobody leads if one of them fails. Add another.");
    }
    return ExitCode.OK;
  }

  private static State state(DaemonClient daemon, String ring) {
    return new State(daemon.get(ringPath(ring) + "/voters").orFail().body());
  }

  private void change(DaemonClient daemon, String ring, State first) {
    VoterList goal = goal(first);
    if (force) {
      if (first.is("majority") && !first.inUse().equals(goal)) {
        throw new CommandFailure(ExitCode.NO, "Most voters answer. Leave --force out.");
      }
      write(daemon, ring, goal);
      return;
    }
    long began = ticker().nanoTime();
    String said = "";
    for (State state = first; !state.configured().equals(goal); state = state(daemon, ring)) {
      Optional<VoterList> next = nextStep(state, goal);
      if (next.isPresent()) {
        write(daemon, ring, next.get());
        continue;
      }
      String why = state.obstacle().isEmpty() ? "no leader has been elected yet" : state.obstacle();
      if (ticker().since(began).compareTo(MAX_WAIT) > 0) {
        throw new CommandFailure(ExitCode.NO, "Not finished: " + why + ". Run this command again.");
      }
      if (!why.equals(said)) {
        said = why;
        say("Waiting: " + why + ".");
      }
      ticker().pause(POLL);
    }
  }

  private VoterList goal(State state) {
    List<String> voters = new ArrayList<>(state.configured().addresses());
    List<String> added = addresses(add, state);
    boolean midway = voters.size() % 2 == 0 || voters.containsAll(added);
    for (String old : addresses(remove, state)) {
      if (!voters.remove(old) && !state.inUse().addresses().contains(old)) {
        String text = "%s isn't one of the voters (%s).".formatted(old, state.configured());
        if (!midway) {
          throw new CommandFailure(ExitCode.NO, text);
        }
        say(text);
      }
    }
    voters.addAll(added);
    VoterList goal = new VoterList(voters);
    int size = goal.addresses().size();
    if (!goal.equals(state.configured()) && (size < (force ? 1 : 2) || size > 5)) {
      throw new CommandFailure(
          ExitCode.NO,
          "That would leave %d voters, but there must be two to five. Only --force leaves one, if the others are gone for good."
              .formatted(size));
    }
    if (!force && !state.is("majority") && !state.mostUse(goal)) {
      say("Most voters don't vote for this node. If they are gone for good, use --force.");
    }
    return goal;
  }

  private static List<String> addresses(List<String> given, State state) {
    List<String> addresses = new ArrayList<>();
    for (String text : given) {
      String address = HostPort.address(HostPort.host(text)).toLowerCase(Locale.ROOT);
      if (!HostPort.isHost(address) && HostPort.parse(address).isEmpty()) {
        throw new CommandFailure(
            ExitCode.USAGE, Printable.text("\"" + text + "\" isn't HOST or HOST:PORT."));
      }
      addresses.add(address);
    }
    return Voters.list(addresses, Table.field(state.json, "self")).addresses();
  }

  /**
   * The next list for the file; empty while the last step isn't finished. The file is never two
   * steps ahead, because a voter that loses its disk starts with it.
   */
  static Optional<VoterList> nextStep(State state, VoterList goal) {
    if (goal.equals(state.inUse()) || state.mostUse(goal)) {
      return Optional.of(goal);
    }
    List<String> next = new ArrayList<>(state.inUse().addresses());
    Optional<String> old = next.stream().filter(it -> !goal.addresses().contains(it)).findFirst();
    Optional<String> added = goal.addresses().stream().filter(it -> !next.contains(it)).findFirst();
    if (old.isPresent() && (next.size() > 2 || added.isEmpty())) {
      next.remove(old.get());
    } else {
      added.ifPresent(next::add);
    }
    return Optional.of(new VoterList(next))
        .filter(list -> state.is("elected") && !list.equals(state.configured()));
  }

  /** If the daemon doesn't take the list, the file is put back. */
  private void write(DaemonClient daemon, String ring, VoterList list) {
    String path = ringPath(ring) + "/voters/";
    try {
      ConfigEdit edit =
          ConfigEdit.setList(
              file, List.of("rings", ring, "leader_election", "voters"), list.addresses());
      try {
        if (!new State(daemon.change("POST", path + "reload", null).orFail().body())
            .configured()
            .equals(list)) {
          throw new CommandFailure(
              ExitCode.NO,
              "The daemon doesn't take its voters from %s. Run this on its host, and name its file with --config.file."
                  .formatted(file));
        }
      } catch (CommandFailure refused) {
        edit.undo();
        throw refused;
      }
      say("Wrote the voters %s to %s.".formatted(list, file));
      if (force) {
        daemon.change("POST", path + "force", null).orFail();
      }
    } catch (IOException failed) {
      throw new CommandFailure(
          ExitCode.NO,
          "Can't edit %s: %s. Run this as root, or name the daemon's file with --config.file."
              .formatted(file, DataDir.text(failed)));
    } catch (ConfigException unusable) {
      throw new CommandFailure(
          ExitCode.NO, unusable.problems().get(0) + ". Change the list by hand, and reload.");
    }
  }

  private void say(String line) {
    err().println("ring-daemon: " + line);
    err().flush();
  }
}
