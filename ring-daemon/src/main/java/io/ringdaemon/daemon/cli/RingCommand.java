package io.ringdaemon.daemon.cli;

import io.ringdaemon.daemon.console.Ages;
import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.DaemonClient;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.daemon.console.ListCommand;
import io.ringdaemon.daemon.console.Table;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

/** {@code ring [NAME]}: the instances of a ring. */
@Command(
    name = "ring",
    description = {
      "List the instances of a ring",
      "",
      "Shows the ring as seen by this daemon, instances with problems first. STATE is what an instance"
          + " says of itself. STATUS is whether it works: healthy, suspect (its node may be failing, or restarts),"
          + " failing (its health check fails) or down."
    },
    footer = {
      "",
      "Examples:",
      "  ring-daemon ring",
      "  ring-daemon ring default --watch",
      "  ring-daemon ring default --without=host-2 --add=1",
      "  ring-daemon ring default --watch --template=nginx --output=ring.conf --exec='nginx -s reload'",
      "",
      "Exit codes: 0 success, 1 no such ring or instance, 2 wrong usage, 3 can't reach the daemon"
    })
public final class RingCommand extends ListCommand {
  private static final List<String> WORST_FIRST = List.of("down", "failing", "suspect", "healthy");

  @Parameters(
      paramLabel = "NAME",
      arity = "0..1",
      description = "The ring. Default: the first one.")
  private Optional<String> ring = Optional.empty();

  @Mixin private RingFile file;

  @Mixin private RingPreview preview;

  @Override
  protected boolean outputIsFile() {
    return file.isWanted();
  }

  @Override
  protected int ask(DaemonClient daemon) {
    if (preview.isWanted()) {
      return showPreview(daemon);
    }
    if (!file.isWanted()) {
      return super.ask(daemon);
    }
    Optional<Path> output =
        Optional.of(commandLine().getParseResult().matchedOptionValue("--output", ""))
            .filter(name -> !name.isEmpty())
            .map(Path::of);
    return file.write(
        () -> daemon.get(ringPath(ring(daemon, ring)) + "?loaded=true").orFail().body(),
        output,
        watches(),
        this,
        ticker());
  }

  private int showPreview(DaemonClient daemon) {
    if (file.isWanted() || watches()) {
      throw new CommandFailure(
          ExitCode.USAGE, "--without and --add go with neither --watch nor --template.");
    }
    JsonNode body = daemon.get(ringPath(ring(daemon, ring)) + preview.request()).orFail().body();
    print(body, RingPreview.table(body));
    if (!json()) {
      out().println();
      RingPreview.summary(body).forEach(out()::println);
    }
    return ExitCode.OK;
  }

  @Override
  protected Shown look(DaemonClient daemon) {
    JsonNode body = daemon.get(ringPath(ring(daemon, ring))).orFail().body();
    String leader = Table.field(body, "leaderId");
    List<JsonNode> instances = new ArrayList<>();
    body.path("instances").forEach(instances::add);
    instances.sort(Comparator.comparingInt(one -> WORST_FIRST.indexOf(Table.field(one, "status"))));
    var table =
        new Table(
            "INSTANCE",
            "STATE",
            "STATUS",
            "ROLE",
            "LAST CONTACT",
            "TOKENS",
            "READ-ONLY",
            "ZONE",
            "ADDRESS",
            "REASON");
    for (JsonNode instance : instances) {
      String id = Table.field(instance, "id");
      table.row(
          id,
          Table.field(instance, "state"),
          Table.field(instance, "status"),
          id.equals(leader) ? "leader" : "",
          Ages.NOW.of(Table.field(instance, "lastHeartbeatAt")),
          Table.field(instance, "tokenCount"),
          instance.path("readOnly").asBoolean(false) ? "read-only" : "",
          Table.field(instance, "zone"),
          Table.field(instance, "address"),
          Table.field(instance, "reason"));
    }
    return new Shown(body, table);
  }
}
