package io.ringdaemon.daemon.cli;

import io.ringdaemon.daemon.console.Answer;
import io.ringdaemon.daemon.console.ClientCommand;
import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.DaemonClient;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.daemon.console.JsonTree;
import io.ringdaemon.daemon.console.Table;
import io.ringdaemon.text.PercentEncoding;
import io.ringdaemon.text.Printable;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;

/** {@code owners [NAME] KEY…}: the owners of keys. */
@Command(
    name = "owners",
    customSynopsis = {
      "ring-daemon owners [OPTIONS] KEY",
      "       ring-daemon owners [OPTIONS] NAME KEY..."
    },
    description = {
      "Show which instances own a key",
      "",
      "The first owner comes first. CAN FAIL is how many of them may fail."
    },
    footer = {
      "",
      "Examples:",
      "  ring-daemon owners user-42",
      "  ring-daemon owners default user-42 user-43 -o json",
      "",
      "Exit codes: 0 success, 1 no such ring, empty ring or too few healthy instances,",
      "            2 wrong usage, 3 can't reach the daemon"
    })
final class OwnersCommand extends ClientCommand {
  @Parameters(
      arity = "1..*",
      paramLabel = "NAME KEY",
      hideParamSyntax = true,
      description = "The ring and the keys to look up. A single word is a key in the first ring.")
  private List<String> words = List.of();

  @Option(
      names = "--operation",
      paramLabel = "OP",
      description = {
        "live: the instances that handle the key now (default).",
        "holders: those, and the JOINING instances that must get writes already.",
        "read, write, write-no-extend, reporting: the instances that must answer for replicated"
            + " data."
      })
  private Optional<String> operation = Optional.empty();

  @Option(
      names = "--count",
      paramLabel = "N",
      description = "How many live owners to show. Default: as many as the ring has replicas.")
  private Optional<String> count = Optional.empty();

  OwnersCommand() {}

  OwnersCommand(List<String> words) {
    this.words = words;
  }

  @Override
  protected int ask(DaemonClient daemon) {
    boolean named = words.size() > 1;
    String ring = ring(daemon, named ? Optional.of(words.getFirst()) : Optional.empty());
    ArrayNode all = JsonTree.NODES.arrayNode();
    var table = new Table("KEY", "OWNERS", "CAN FAIL");
    List<String> failures = new ArrayList<>();
    String choice =
        operation.map(name -> "&operation=" + PercentEncoding.encode(name)).orElse("")
            + count.map(number -> "&count=" + PercentEncoding.encode(number)).orElse("");
    for (String key : words.subList(named ? 1 : 0, words.size())) {
      Answer answer =
          daemon.get(ringPath(ring) + "/owners?key=" + PercentEncoding.encode(key) + choice);
      if (named && answer.isProblem("unknown-ring")) {
        throw unknownRing(ring, answer);
      }
      if (words.size() > 2 && isAboutKey(answer)) {
        failures.add(Printable.text(key + ": " + answer.problem()));
        continue;
      }
      JsonNode body = answer.orFail().body();
      all.add(body);
      var owners = new ArrayList<String>();
      body.path("instances").forEach(instance -> owners.add(Table.field(instance, "id")));
      table.row(key, String.join(" ", owners), Table.field(body, "maxErrors"));
    }
    print(all, table);
    failures.forEach(failure -> err().println("ring-daemon: " + failure));
    return failures.isEmpty() ? ExitCode.OK : ExitCode.NO;
  }

  /** Any other problem would be the same for every key. */
  private static boolean isAboutKey(Answer answer) {
    return answer.isProblem("too-few-healthy-instances")
        || answer.body().path("parameter").asString("").equals("key");
  }

  /** The word may be a key. But it may be a mistyped ring, too, so it isn't looked up as a key. */
  private static CommandFailure unknownRing(String word, Answer answer) {
    return new CommandFailure(
        ExitCode.NO,
        Printable.text(
            "%s \"%s\" is taken as the ring. To look up several keys, name the ring first: ring-daemon owners %s KEY KEY..."
                .formatted(answer.problem(), word, answer.body().at("/rings/0").asString("NAME"))));
  }
}
