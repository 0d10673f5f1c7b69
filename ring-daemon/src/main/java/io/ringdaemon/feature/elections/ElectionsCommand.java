package io.ringdaemon.feature.elections;

import io.ringdaemon.daemon.console.Ages;
import io.ringdaemon.daemon.console.ClientCommand;
import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.DaemonClient;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.daemon.console.Table;
import io.ringdaemon.text.PercentEncoding;
import io.ringdaemon.text.Printable;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

/** {@code elections [NAME]}: lists elections or the candidates of one, or removes one. */
@Command(
    name = "elections",
    description = {
      "List or remove the elections of applications",
      "",
      "Shows the leader of each election, or the candidates of one. \"ring-daemon events NAME\" shows former leaders."
    },
    footer = {
      "",
      "Examples:",
      "  ring-daemon elections",
      "  ring-daemon elections billing",
      "  ring-daemon elections billing --remove",
      "",
      "Exit codes: 0 success, 1 no such election or refused, 2 wrong usage, 3 can't reach the daemon"
    })
public final class ElectionsCommand extends ClientCommand {
  @Parameters(paramLabel = "NAME", arity = "0..1", description = "The election. Default: all.")
  private Optional<String> name = Optional.empty();

  @Option(
      names = "--remove",
      description = "Forget an election that has no candidate, and end its warning.")
  private boolean remove;

  @Override
  protected int ask(DaemonClient daemon) {
    if (name.map(String::isEmpty).orElse(remove)) {
      throw new CommandFailure(ExitCode.USAGE, "Name an election.");
    }
    String path = "/api/v1/elections" + name.map(it -> "/" + PercentEncoding.encode(it)).orElse("");
    if (remove) {
      daemon.change("DELETE", path, null).orFail();
      err().println("Removed the election " + name.orElseThrow() + ".");
    } else if (name.isPresent()) {
      showOne(daemon.get(path).orFail().body());
    } else {
      showAll(daemon.get(path).orFail().body());
    }
    return ExitCode.OK;
  }

  private void showAll(JsonNode body) {
    Table table = new Table("ELECTION", "STATUS", "LEADER", "HOST", "SINCE", "CANDIDATES");
    for (JsonNode election : body.path("elections")) {
      JsonNode leader = election.path("leader");
      table.row(
          Table.field(election, "election"),
          Table.field(election, "status"),
          Table.field(leader, "id"),
          Table.field(leader, "host"),
          Ages.NOW.of(Table.field(leader, "since")),
          Integer.toString(election.path("candidates").size()));
    }
    print(body, table);
  }

  private void showOne(JsonNode election) {
    if (!json()) {
      String line =
          "The election %s is %s (%s). %s"
              .formatted(
                  Table.field(election, "election"),
                  Table.field(election, "status"),
                  Table.field(election, "strength"),
                  Table.field(election, "reason"));
      out().printf("%s%n%n", Printable.text(line.strip()));
    }
    Table table = new Table("ID", "STATUS", "HOST", "OBSTACLE");
    for (JsonNode candidate : election.path("candidates")) {
      table.row(
          Table.field(candidate, "id"),
          Table.field(candidate, "status"),
          Table.field(candidate, "host"),
          Table.field(candidate, "obstacle"));
    }
    print(election, table);
  }
}
