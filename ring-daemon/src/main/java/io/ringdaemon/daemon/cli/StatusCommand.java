package io.ringdaemon.daemon.cli;

import io.ringdaemon.daemon.console.Answer;
import io.ringdaemon.daemon.console.ClientCommand;
import io.ringdaemon.daemon.console.DaemonClient;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.daemon.console.JsonTree;
import io.ringdaemon.daemon.console.Table;
import io.ringdaemon.text.Printable;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import tools.jackson.databind.JsonNode;

/** {@code status}: what the pages say about this node and its rings. */
@Command(
    name = "status",
    description = "Show whether the daemon and its rings are healthy",
    footer = {
      "",
      "Examples:",
      "  ring-daemon status",
      "  ring-daemon status -o json",
      "  ring-daemon status --test-message",
      "",
      "Exit codes: 0 healthy, 1 there are problems, 2 wrong usage, 3 can't reach the daemon"
    })
final class StatusCommand extends ClientCommand {
  /** The longest timeout of a hook. */
  private static final Duration HOOK_TIME = Duration.ofMinutes(10);

  @Option(
      names = "--test-message",
      description = "Send a test through this daemon's on_problem hooks, and print each answer.")
  private boolean testMessage;

  @Override
  protected int ask(DaemonClient daemon) {
    if (testMessage) {
      return sendTest(daemon);
    }
    JsonNode health = daemon.get("/api/v1/health").orFail().body();
    if (json()) {
      printJson(health);
    } else {
      JsonNode node = health.path("node");
      printProblems("Node " + Table.field(node, "name"), node.path("problems"));
      for (JsonNode ring : health.path("rings")) {
        String name = "Ring " + Table.field(ring, "ring");
        if (ring.path("problems").isEmpty()) {
          out().println(Printable.text(name + ": " + Table.field(ring, "verdict")));
        }
        printProblems(name, ring.path("problems"));
      }
    }
    return Table.field(health, "status").equals("healthy") ? ExitCode.OK : ExitCode.NO;
  }

  private int sendTest(DaemonClient daemon) {
    Answer answer =
        daemon.changeOnceWithin(
            "POST", "/api/v1/problem-hooks/test", JsonTree.NODES.objectNode(), HOOK_TIME);

    JsonNode hooks = answer.orFail().body().path("hooks");
    if (json()) {
      printJson(answer.body());
    } else {
      hooks.forEach(it ->
          out()
              .println(Printable.text(Table.field(it, "hook") + ": " + Table.field(it, "answer"))));
    }
    return hooks.valueStream().allMatch(it -> it.path("ok").asBoolean(false))
        ? ExitCode.OK
        : ExitCode.NO;
  }

  private void printProblems(String where, JsonNode problems) {
    for (JsonNode problem : problems) {
      String source = Table.field(problem, "source");
      out()
          .println(
              Printable.text(
                  (source.isEmpty() ? where : source) + ": " + Table.field(problem, "what")));
      for (String more : new String[] {"effect", "action"}) {
        String text = Table.field(problem, more);
        if (!text.isEmpty()) {
          out().println(Printable.text("  " + text));
        }
      }
    }
  }
}
