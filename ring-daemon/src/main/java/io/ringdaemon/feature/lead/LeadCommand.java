package io.ringdaemon.feature.lead;

import io.ringdaemon.daemon.console.CliCommand;
import io.ringdaemon.daemon.console.ClientCommand;
import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.CommandStart;
import io.ringdaemon.daemon.console.DaemonOptions;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.daemon.work.LeasedWork;
import io.ringdaemon.time.GoDuration;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code lead NAME -- COMMAND ARG…}: runs a command only while this node is the leader. */
@Command(
    name = "lead",
    preprocessor = CommandStart.class,
    customSynopsis = "ring-daemon lead [OPTIONS] NAME -- COMMAND [ARG...]",
    description = {
      "Run a command only while this node is the leader",
      "",
      "Waits until this node is the leader of the ring NAME, then runs COMMAND with LEADER_EPOCH,"
          + " LEADER_ID and RING in its environment. If leadership is lost, or the daemon doesn't"
          + " answer for 1.2 s, COMMAND and its child processes get SIGTERM, then SIGKILL 1.8 s after"
          + " the last good answer. Then it waits again. Exits when COMMAND exits. Signals (INT,"
          + " TERM, HUP, USR1, USR2) go to COMMAND. If the daemon can't be reached, it keeps trying."
          + " docs/lead-command.md explains the guarantees.",
      "",
      "Only healthy instances lead. If the ring checks COMMAND itself, it never starts: use"
          + " \"ring-daemon job --check\" instead."
    },
    footer = {
      "",
      "Examples:",
      "  ring-daemon lead default -- /usr/local/bin/scheduler --config /etc/scheduler.yaml",
      "  ring-daemon lead default --once --timeout=1m -- sh -c 'echo epoch $LEADER_EPOCH'",
      "",
      "Exit codes: 0 to 255 from COMMAND. Or 1 refused or timed out, 2 wrong usage, 3 timed out and",
      "            can't reach the daemon, 126 can't run COMMAND, 127 no such command, 130 or 143 signal",
      "            while waiting"
    })
public final class LeadCommand extends CliCommand {
  @Mixin(name = ClientCommand.CONNECTION)
  private DaemonOptions daemon;

  @Option(names = "--once", description = "Exit when leadership is lost.")
  private boolean once;

  @Option(
      names = "--timeout",
      paramLabel = "DURATION",
      description = "Give up after this time, for example 30s.")
  private Optional<String> timeout;

  @Parameters(index = "0", paramLabel = "NAME", description = "The ring.")
  private String ring;

  @Parameters(
      index = "1..*",
      arity = "1..*",
      paramLabel = "COMMAND",
      description = "The command and its arguments.")
  private List<String> command;

  @Override
  public Integer call() {
    Optional<Duration> limit = timeout.map(LeadCommand::duration);
    LeasedWork.requireProgram(command.getFirst());
    var leases = new LeaseClient(daemon.client(ticker()), ring);
    return new LeadLoop(leases, command, once, limit, err(), ticker()).run();
  }

  private static Duration duration(String text) {
    return GoDuration.parse(text)
        .orElseThrow(() ->
            new CommandFailure(
                ExitCode.USAGE,
                "Invalid --timeout \"" + text + "\": use a duration such as 1m30s."));
  }
}
