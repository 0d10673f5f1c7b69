package io.ringdaemon.daemon.cli;

import io.ringdaemon.daemon.console.Ages;
import io.ringdaemon.daemon.console.Answer;
import io.ringdaemon.daemon.console.ClientCommand;
import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.DaemonClient;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.daemon.console.Table;
import io.ringdaemon.text.PercentEncoding;
import io.ringdaemon.text.Printable;
import io.ringdaemon.time.internal.Backoff;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

/** {@code leader [NAME]}: the leader of a ring, once or each time it changes. */
@Command(
    name = "leader",
    description = "Show the leader of a ring or election",
    footer = {
      "",
      "Examples:",
      "  ring-daemon leader",
      "  ring-daemon leader default --watch -o json",
      "",
      "Exit codes: 0 success, 1 no leader or no such ring, 2 wrong usage, 3 can't reach the daemon",
      "            (--watch keeps trying after it has started)"
    })
final class LeaderCommand extends ClientCommand {
  private static final Duration WAIT = Duration.ofSeconds(30);
  private static final Duration UNCHANGED = Duration.ofMillis(100);
  private static final Duration FIRST_RETRY = Duration.ofMillis(200);
  private static final Duration LAST_RETRY = Duration.ofSeconds(5);

  @Parameters(
      paramLabel = "NAME",
      arity = "0..1",
      description = "The ring or election. Default: the first one.")
  private Optional<String> name = Optional.empty();

  @Option(names = "--watch", description = "Print a line now and at each change until Ctrl-C.")
  private boolean watch;

  @Option(
      names = "--self",
      description = "Print nothing, and exit with 0 only if this node, or a process of it, leads.")
  private boolean self;

  private String ring = "";

  LeaderCommand() {}

  LeaderCommand(Optional<String> name) {
    this.name = name;
  }

  @Override
  protected int ask(DaemonClient daemon) {
    if (self && watch) {
      throw new CommandFailure(ExitCode.USAGE, "Use either --self or --watch.");
    }
    ring = ring(daemon, name);
    Answer answer = daemon.get(path()).orFail();
    if (self) {
      return answer.body().path("isLeader").asBoolean(false) ? ExitCode.OK : ExitCode.NO;
    }
    return watch ? watch(daemon, answer) : once(daemon, answer.body());
  }

  private int once(DaemonClient daemon, JsonNode leader) {
    boolean led = !Table.field(leader, "leaderId").isEmpty();
    if (json()) {
      printJson(leader);
    } else if (led) {
      out()
          .print(
              text(
                  new Table("LEADER", "ADDRESS", "FOR", "EPOCH")
                      .row(
                          Table.field(leader, "leaderId"),
                          Table.field(leader, "address"),
                          Ages.NOW.of(Table.field(leader, "changedAt")),
                          Table.field(leader, "epoch"))));
    } else {
      whyNobodyLeads(daemon).forEach(line -> err().println(Printable.text(line)));
    }
    return led ? ExitCode.OK : ExitCode.NO;
  }

  /** An election gives a reason for each of its candidates. */
  private List<String> whyNobodyLeads(DaemonClient daemon) {
    Answer election = daemon.get("/api/v1/elections/" + PercentEncoding.encode(ring));
    if (election.status() != 200) {
      return List.of("ring-daemon: The ring \"%s\" has no leader.".formatted(ring));
    }
    List<String> lines = new ArrayList<>();
    lines.add("ring-daemon: The election \"%s\" has no leader.".formatted(ring));
    for (JsonNode candidate : election.body().path("candidates")) {
      String obstacle = Table.field(candidate, "obstacle");
      lines.add(
          "  %s on %s: %s"
              .formatted(
                  Table.field(candidate, "id"),
                  Table.field(candidate, "host"),
                  obstacle.isEmpty() ? Table.field(candidate, "status") : obstacle));
    }
    if (lines.size() == 1) {
      boolean crashed = Table.field(election.body(), "status").equals("down");
      lines.add(
          "  It has no candidate."
              + (crashed ? " The last ones have crashed: check their logs." : ""));
    }
    return List.copyOf(lines);
  }

  private int watch(DaemonClient daemon, Answer first) {
    String told = "";
    for (Answer answer = first; ; answer = next(daemon, answer)) {
      JsonNode leader = answer.body();
      String change = Table.field(leader, "leaderId") + " " + Table.field(leader, "epoch");
      if (!change.equals(told)) {
        told = change;
        out().print(watched(leader));
        if (out().checkError()) {
          return ExitCode.OK; // the reader has gone
        }
      } else {
        ticker().pause(UNCHANGED); // a change elsewhere in the ring, perhaps one of many
      }
    }
  }

  /** The next state. Waits for a daemon that can't be reached, and reports that once. */
  private Answer next(DaemonClient daemon, Answer before) {
    String query =
        before.index().isEmpty()
            ? ""
            : "?index="
                + PercentEncoding.encode(before.index())
                + "&wait="
                + WAIT.toSeconds()
                + "s";
    Backoff pauses = new Backoff(new SplittableRandom(), FIRST_RETRY, LAST_RETRY);
    for (int failures = 0; ; failures++) {
      String problem;
      try {
        Answer answer = failures == 0 ? daemon.get(path() + query, WAIT) : daemon.get(path());
        if (answer.status() < 500) {
          if (failures > 0) {
            err().println("ring-daemon: Connected again.");
          }
          return answer.orFail();
        }
        problem = answer.problem();
      } catch (CommandFailure failure) {
        if (failure.exitCode() != ExitCode.UNREACHABLE) {
          throw failure;
        }
        problem = String.valueOf(failure.getMessage());
      }
      if (failures == 0) {
        err().println("ring-daemon: Lost the connection, trying again. " + problem);
      }
      ticker().pause(pauses.next());
    }
  }

  /** JSON a line, YAML a document, else a sentence. */
  private String watched(JsonNode leader) {
    return switch (form()) {
      case TABLE -> line(leader) + System.lineSeparator();
      case JSON -> leader.toString() + System.lineSeparator();
      case YAML -> "---\n" + text(leader);
    };
  }

  private static String line(JsonNode leader) {
    String id = Table.field(leader, "leaderId");
    return Printable.text(
        "%s  %s"
            .formatted(
                Table.field(leader, "changedAt"),
                id.isEmpty()
                    ? "no leader"
                    : id + " is the leader (epoch " + Table.field(leader, "epoch") + ")"));
  }

  private String path() {
    return ringPath(ring) + "/leader";
  }
}
