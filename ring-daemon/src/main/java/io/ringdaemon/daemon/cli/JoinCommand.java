package io.ringdaemon.daemon.cli;

import io.ringdaemon.daemon.console.ClientCommand;
import io.ringdaemon.daemon.console.DaemonClient;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.daemon.console.JsonTree;
import io.ringdaemon.daemon.console.Table;
import io.ringdaemon.text.Printable;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/** {@code join ADDR…}: connect the daemon to other nodes. */
@Command(
    name = "join",
    description = "Connect the daemon to other nodes",
    footer = {
      "",
      "Examples:",
      "  ring-daemon join 10.0.0.2:7946",
      "  ring-daemon join 10.0.0.2:7946 dns+ring.example:7946",
      "",
      "Exit codes: 0 connected to at least one, 1 to none, 2 wrong usage, 3 can't reach the daemon"
    })
final class JoinCommand extends ClientCommand {
  @Parameters(
      arity = "1..*",
      paramLabel = "ADDR",
      description = "Gossip address: HOST:PORT, dns+NAME:PORT, dnssrv+NAME or dnssrvnoa+NAME.")
  private List<String> addresses;

  @Override
  protected int ask(DaemonClient daemon) {
    ObjectNode body = JsonTree.NODES.objectNode();
    addresses.forEach(body.putArray("addresses")::add);
    JsonNode answer = daemon.change("POST", "/api/v1/members/join", body).orFail().body();
    int connected = answer.path("connectedCount").asInt(0);
    if (json()) {
      printJson(answer);
    } else {
      answer.path("results").forEach(one -> out().println(line(one)));
      if (connected == 0) {
        err().println("ring-daemon: Couldn't connect. Is this the gossip port, and is it open?");
      }
    }
    return connected > 0 ? ExitCode.OK : ExitCode.NO;
  }

  private static String line(JsonNode result) {
    String reason = Table.field(result, "reason");
    return Printable.text(
        Table.field(result, "address") + ": " + (reason.isEmpty() ? "connected" : reason));
  }
}
