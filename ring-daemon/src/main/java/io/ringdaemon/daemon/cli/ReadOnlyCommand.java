package io.ringdaemon.daemon.cli;

import io.ringdaemon.daemon.console.ClientCommand;
import io.ringdaemon.daemon.console.DaemonClient;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.daemon.console.JsonTree;
import io.ringdaemon.daemon.console.Table;
import io.ringdaemon.text.PercentEncoding;
import io.ringdaemon.text.Printable;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.BooleanNode;

/** {@code read-only [NAME] on|off}: whether new shuffle shards leave an instance out. */
@Command(
    name = "read-only",
    description = {
      "Keep an instance out of new shuffle shards",
      "",
      "Read-only instances get no new tenants. The owners of keys don't change."
    },
    footer = {
      "",
      "Examples:",
      "  ring-daemon read-only on",
      "  ring-daemon read-only default off --instance=ring-2",
      "",
      "Exit codes: 0 success, 1 no such ring or instance, 2 wrong usage, 3 can't reach the daemon"
    })
final class ReadOnlyCommand extends ClientCommand {
  @Parameters(
      arity = "1..2",
      paramLabel = "[NAME] on|off",
      hideParamSyntax = true,
      description =
          "The ring (default: the only ring of daemons), and whether the instance is read-only.")
  private List<String> words;

  @Option(
      names = "--instance",
      paramLabel = "ID",
      defaultValue = "",
      description = "The instance. Default: that of the daemon.")
  private String instance;

  @Override
  protected int ask(DaemonClient daemon) {
    String word = words.getLast().toLowerCase(Locale.ROOT);
    boolean on = word.equals("on");
    if (!on && !word.equals("off")) {
      throw new ParameterException(commandLine(), "Use \"on\" or \"off\", not \"" + word + "\".");
    }
    String ring =
        ringToChange(daemon, words.size() == 2 ? Optional.of(words.getFirst()) : Optional.empty());
    String id =
        instance.isEmpty()
            ? Table.field(daemon.get(ringPath(ring)).orFail().body(), "selfId")
            : instance;
    String path = ringPath(ring) + "/instances/" + PercentEncoding.encode(id) + "/read-only";
    daemon.change("PUT", path, BooleanNode.valueOf(on)).orFail();
    if (instance.isEmpty()) {
      warnIfNotSaved(daemon, ring);
    }
    if (json()) {
      printJson(JsonTree.NODES.objectNode().put("ring", ring).put("id", id).put("readOnly", on));
    } else {
      String now = on ? "now" : "no longer";
      out()
          .println(
              Printable.text("%s is %s read-only in the ring \"%s\".".formatted(id, now, ring)));
    }
    return ExitCode.OK;
  }

  /** The flag is lost at a restart if the daemon can't write to its disk. */
  private void warnIfNotSaved(DaemonClient daemon, String ring) {
    for (JsonNode one : daemon.get("/api/v1/health").body().path("rings")) {
      String why = one.path("notSaved").asString("");
      if (one.path("ring").asString("").equals(ring) && !why.isEmpty()) {
        err().println("ring-daemon: This instance: " + Printable.text(why) + ".");
      }
    }
  }
}
