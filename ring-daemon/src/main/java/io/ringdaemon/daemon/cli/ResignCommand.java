package io.ringdaemon.daemon.cli;

import io.ringdaemon.daemon.console.Answer;
import io.ringdaemon.daemon.console.ClientCommand;
import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.DaemonClient;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.daemon.console.Table;
import io.ringdaemon.text.PercentEncoding;
import io.ringdaemon.text.Printable;
import java.time.Duration;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

/** {@code resign [NAME]}: ask the leader of a ring to step down. */
@Command(
    name = "resign",
    description = {
      "Ask the leader to step down",
      "",
      "A daemon can take over again 5 s after another has become the leader, or after 30 s. A process of an application is passed over once."
    },
    footer = {
      "",
      "Examples:",
      "  ring-daemon resign",
      "  ring-daemon resign billing --to=web-2",
      "  ring-daemon resign default --url=http://127.0.0.1:7981",
      "",
      "Exit codes: 0 success, 1 refused, no leader or no such ring, 2 wrong usage, 3 can't reach the daemon"
    })
final class ResignCommand extends ClientCommand {
  /** A new leader usually takes over within a second. */
  private static final Duration WAIT = Duration.ofSeconds(1);

  private static final Duration POLL = Duration.ofMillis(200);

  /** Outlasts the usual lease and stop time of a leader that has died. */
  private static final Duration MAX_HANDOVER = Duration.ofMinutes(1);

  @Parameters(
      paramLabel = "NAME",
      arity = "0..1",
      description = "The ring or election. Default: the only ring of daemons.")
  private Optional<String> name = Optional.empty();

  @Option(
      names = "--force",
      description = "Evict an application's leader that is stuck. Its task may then run twice.")
  private boolean force;

  @Option(
      names = "--to",
      paramLabel = "ID",
      description = "Hand the lead of an application to this candidate, and wait until it has it.")
  private Optional<String> to = Optional.empty();

  @Override
  protected int ask(DaemonClient daemon) {
    if (to.isPresent()) {
      if (force || name.isEmpty() || to.get().isEmpty()) {
        throw new CommandFailure(
            ExitCode.USAGE,
            "--to needs the NAME of an election and the ID of a candidate, and doesn't go with --force.");
      }
      return promote(daemon, name.get(), to.get());
    }
    if (force) {
      return evict(
          daemon,
          name.orElseThrow(
              () -> new CommandFailure(ExitCode.USAGE, "--force needs the NAME of an election.")));
    }
    String path = ringPath(ringToChange(daemon, name)) + "/leader";
    JsonNode answer = daemon.change("POST", path + "/resign", null).orFail().body();
    if (json()) {
      printJson(answer);
      return ExitCode.OK;
    }
    String old = Table.field(answer, "resignedId");
    String leader = next(daemon, path, answer.path("epoch").asLong());
    out()
        .println(
            Printable.text(
                leader.isEmpty()
                    ? old + " stepped down. There is no new leader yet."
                    : "%s stepped down. %s is the leader now.".formatted(old, leader)));
    return ExitCode.OK;
  }

  private int promote(DaemonClient daemon, String election, String candidate) {
    String path = "/api/v1/elections/" + PercentEncoding.encode(election);
    Answer answer =
        daemon.change(
            "POST", path + "/candidates/" + PercentEncoding.encode(candidate) + "/promote", null);

    String id = Table.field(answer.orFail().body(), "promotedId");
    long began = daemon.ticker().nanoTime();
    Optional<String> leader = candidateThatIs("leader", daemon, path);
    while (leader.isEmpty() && daemon.ticker().nanoTime() - began < MAX_HANDOVER.toNanos()) {
      daemon.ticker().pause(POLL);
      leader = candidateThatIs("leader", daemon, path);
    }
    if (!leader.equals(Optional.of(id))) {
      throw new CommandFailure(
          ExitCode.NO,
          Printable.text(
              "%s doesn't lead: %s. See \"ring-daemon elections %s\"."
                  .formatted(
                      id,
                      leader.map(it -> it + " does").orElse("after a minute, nobody does yet"),
                      election)));
    }
    if (json()) {
      printJson(answer.body());
    } else {
      out().println(Printable.text(id + " is the leader now."));
    }
    return ExitCode.OK;
  }

  private static Optional<String> candidateThatIs(String status, DaemonClient daemon, String path) {
    return daemon
        .get(path)
        .orFail()
        .body()
        .path("candidates")
        .valueStream()
        .filter(it -> Table.field(it, "status").equals(status))
        .map(it -> Table.field(it, "id"))
        .findFirst();
  }

  private int evict(DaemonClient daemon, String election) {
    String path = "/api/v1/elections/" + PercentEncoding.encode(election);
    String id =
        candidateThatIs("stuck", daemon, path)
            .orElseThrow(() ->
                new CommandFailure(ExitCode.NO, "The leader isn't stuck. Leave out --force."));
    daemon
        .change("POST", path + "/candidates/" + PercentEncoding.encode(id) + "/evict", null)
        .orFail();
    err()
        .println(
            Printable.text(id + " is evicted. Another candidate leads when its lease has ended."));
    return ExitCode.OK;
  }

  /**
   * The leader after the one with {@code epoch}; empty if there is none after three changes of the
   * ring.
   */
  private static String next(DaemonClient daemon, String path, long epoch) {
    Answer now = daemon.get(path).orFail();
    for (int i = 0; i < 3; i++) {
      String leader = Table.field(now.body(), "leaderId");
      if (!leader.isEmpty() && now.body().path("epoch").asLong() > epoch) {
        return leader;
      }
      String index = PercentEncoding.encode(now.index());
      now = daemon.get(path + "?index=" + index + "&wait=" + WAIT.toSeconds() + "s", WAIT).orFail();
    }
    return "";
  }
}
