package io.ringdaemon.feature.jobs;

import io.ringdaemon.daemon.console.CliCommand;
import io.ringdaemon.daemon.console.ClientCommand;
import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.CommandStart;
import io.ringdaemon.daemon.console.DaemonClient;
import io.ringdaemon.daemon.console.DaemonOptions;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.daemon.console.Prompt;
import io.ringdaemon.daemon.work.Guard;
import io.ringdaemon.daemon.work.LeasedCommand;
import io.ringdaemon.daemon.work.LeasedWork;
import io.ringdaemon.text.Failures;
import io.ringdaemon.time.GoDuration;
import io.ringdaemon.time.LeaseTimes;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code job NAME -- COMMAND ARG…}: runs a cron job or a service on one host. */
@Command(
    name = "job",
    preprocessor = CommandStart.class,
    customSynopsis = "ring-daemon job [OPTIONS] NAME -- COMMAND [ARG...]",
    description = {
      "Run a cron job or a service on one host",
      "",
      "Start this on every host. With --every, one host runs COMMAND, and the others exit with 0 and"
          + " print nothing. Without it, COMMAND is a service: it runs on one host, and moves to another"
          + " when it ends or its host fails. COMMAND gets JOB_NAME and JOB_EPOCH in its environment."
          + " docs/jobs-reference.md explains the guarantees."
    },
    footer = {
      "",
      "Examples:",
      "  ring-daemon job backup --every=24h -- /usr/local/bin/backup",
      "  ring-daemon job web --check=http://127.0.0.1:8000/ -- python3 -m http.server",
      "",
      "Exit codes: 0 to 255 from COMMAND. Or 0 another host's turn, 1 no leader for a minute, 2 wrong",
      "            usage, 3 can't reach the daemon for a minute, 75 another host's turn before &&,",
      "            124 stopped after --max-time, 126 can't run COMMAND, 127 no such command"
    })
public final class JobCommand extends CliCommand {
  /** With the default lease and an election, a unit moves within 30 s after its host fails. */
  private static final String UNIT_STOP_TIME = "5s";

  @Mixin(name = ClientCommand.CONNECTION)
  private DaemonOptions daemon;

  @Option(
      names = "--every",
      paramLabel = "PERIOD",
      description = "A cron job: the period of its schedule, such as 5m, 24h or 7d.")
  private Optional<String> every;

  @Option(names = "--retry", description = "Wait, and repeat a run that fails on another host.")
  private boolean retry;

  @Option(names = "--now", description = "Run the cron job here, outside its schedule.")
  private boolean now;

  @Option(
      names = "--max-time",
      paramLabel = "DURATION",
      description = "Stop a run of the cron job after this time, and count it as failed.")
  private Optional<String> maxTime;

  @Option(
      names = "--overdue",
      paramLabel = "DURATION",
      description =
          "Report the job after this time without a run. Default: 7/6 of the period, plus 1m.")
  private Optional<String> overdue;

  @Option(
      names = "--skipped-exit",
      paramLabel = "N",
      description =
          "The exit code if the cron job doesn't run here. Default: 75 if the line of cron or sh -c goes on with &&, otherwise 0.")
  private Optional<Integer> skippedExit;

  @Option(
      names = "--check",
      paramLabel = "URL",
      description = "Stop the service if URL fails three times in a row.")
  private Optional<String> check;

  @Option(
      names = "--start-time",
      paramLabel = "DURATION",
      description = "Time for the service to pass its first check. Default: 1m.")
  private Optional<String> startTime;

  @Option(
      names = "--stop-time",
      paramLabel = "DURATION",
      description = "Extra time for the service between SIGTERM and SIGKILL.")
  private Optional<String> stopTime;

  @Option(names = "--quick-failover", description = Guard.OPTION)
  private Optional<Boolean> quickFailover;

  @Option(
      names = "--lease",
      paramLabel = "DURATION",
      description =
          "How long the service outlasts its daemon or the leader, and how long it takes to move after its host fails: 5s to 10m. Default: 15s.")
  private Optional<String> lease;

  @Option(
      names = "--unit",
      paramLabel = "NAME.service",
      description =
          "Run this systemd unit instead of COMMAND. Then --stop-time is 5s by default, and doesn't limit a drain or pause.")
  private Optional<String> unitName;

  @Option(
      names = "--timer",
      paramLabel = "NAME.timer",
      description =
          "A cron job: take the defaults of --every and --overdue from this systemd timer.")
  private Optional<String> timer;

  @Parameters(index = "0", paramLabel = "NAME", description = "Any name, the same on all hosts.")
  private String name;

  @Parameters(
      index = "1..*",
      arity = "0..*",
      paramLabel = "COMMAND",
      description = "The command and its arguments.")
  private List<String> command = List.of();

  @Override
  public Integer call() {
    if (command.isEmpty() == unitName.isEmpty()) {
      throw new CommandFailure(
          ExitCode.USAGE,
          "Give either NAME -- COMMAND, or NAME and --unit. See \"ring-daemon job --help\".");
    }
    if (every.isEmpty()) {
      timer.ifPresent(this::takeSchedule);
    }
    if (every.isEmpty()
        ? retry || now || maxTime.isPresent()
        : check.isPresent() || startTime.isPresent() || stopTime.isPresent() || lease.isPresent()) {
      throw new CommandFailure(
          ExitCode.USAGE,
          every.isEmpty()
              ? "--retry, --now and --max-time are for cron jobs: add --every."
              : "--check, --lease, --start-time and --stop-time are for services: leave out --every.");
    }
    if (every.isPresent() && quickFailover.isPresent()) {
      throw new CommandFailure(
          ExitCode.USAGE, "--quick-failover is for services: leave out --every.");
    }
    if (skippedExit.filter(code -> every.isEmpty() || code < 0 || code > 255).isPresent()) {
      throw new CommandFailure(
          ExitCode.USAGE,
          every.isEmpty()
              ? "--skipped-exit is for cron jobs: add --every."
              : "Invalid --skipped-exit: use 0 to 255.");
    }
    Guard.Mode mode = Guard.Mode.of(quickFailover, stopTime.isPresent());
    Optional<SystemdUnit> unit = unitName.map(it -> SystemdUnit.of(it, every.isPresent()));
    if (unit.isPresent()) {
      command = unit.get().command();
      stopTime = every.isPresent() ? stopTime : stopTime.or(() -> Optional.of(UNIT_STOP_TIME));
    }
    String terms =
        term("overdue", overdue)
            + term("every", every)
            + term("stop_time", stopTime)
            + "&retry="
            + retry
            + "&now="
            + now
            + (every.isPresent() && Prompt.errorsGoToTerminal() ? "&by_hand=true" : "");
    requireProgram(terms);
    DaemonClient client = daemon.client(ticker());
    if (every.isPresent()) {
      Duration limit = maxTime();
      var work = new LeasedWork(LeasedCommand.Kind.CRON, command, LeasedCommand.Grace.CRON, err());
      unit.ifPresent(it -> work.afterEachRun(it::awaitGone));
      return new CronRun(new JobClient(client, name, terms), work, now, limit, this::exitOfSkip)
          .run();
    }
    Duration start = duration("start_time", startTime.orElse("1m"));
    Optional<ServiceCheck> checked = check.map(url -> new ServiceCheck(url, start, ticker()));
    String leased = terms + "&lease=" + lease().toMillis() + "ms&graceful=" + unit.isPresent();
    var grace = LeasedCommand.Grace.ofService(duration("stop_time", stopTime.orElse("0")));
    var work = new LeasedWork(LeasedCommand.Kind.SERVICE, command, grace, err());
    unit.ifPresent(it -> work.afterEachRun(it::awaitGone));
    var elsewhere = unit.map(SystemdUnit::forGuard).orElse(Guard.Elsewhere.NOWHERE);
    try (Guard guard = Guard.start(mode, grace, elsewhere, work::say)) {
      work.guardWith(guard);
      return new ServiceLoop(() -> new JobClient(client, name, leased, guard), work, checked).run();
    }
  }

  /**
   * Cron discards what this command prints, so a missing program is recorded as a failed run. On a
   * terminal it is probably a typing error, which shouldn't raise an alert.
   */
  private void requireProgram(String terms) {
    try {
      LeasedWork.requireProgram(command.getFirst());
    } catch (CommandFailure missing) {
      if (!Prompt.errorsGoToTerminal()) {
        report(missing, terms);
      }
      throw missing;
    }
  }

  private void report(CommandFailure missing, String terms) {
    String why = Failures.message(missing);
    try {
      new JobClient(daemon.client(ticker()), name, terms)
          .fail(
              missing.exitCode(), why, why + "\nPATH=" + System.getenv().getOrDefault("PATH", ""));
    } catch (CommandFailure unheard) {
      err().println("ring-daemon: This failure isn't recorded. " + unheard.getMessage());
    }
  }

  private int exitOfSkip() {
    return skippedExit.orElseGet(
        () -> CallingLine.goesOnWithAnd(name) ? ExitCode.SKIPPED : ExitCode.OK);
  }

  /** A timer that doesn't repeat counts as daily. */
  private void takeSchedule(String timerName) {
    Optional<TimerSchedule> schedule = TimerSchedule.of(timerName);
    every = Optional.of(schedule.map(it -> GoDuration.print(it.shortest())).orElse("24h"));
    overdue = overdue.or(() -> schedule.flatMap(TimerSchedule::overdue).map(GoDuration::print));
  }

  private Duration maxTime() {
    Duration limit = maxTime.map(text -> duration("max_time", text)).orElse(CronRun.UNLIMITED);
    if (limit.toSeconds() < 1) {
      throw new CommandFailure(
          ExitCode.USAGE,
          "Invalid --max-time \"%s\": use 1s or more.".formatted(maxTime.orElseThrow()));
    }
    return limit;
  }

  private Duration lease() {
    Duration length = lease.map(text -> duration("lease", text)).orElse(LeaseTimes.DEFAULT);
    if (length.compareTo(LeaseTimes.MIN) < 0 || length.compareTo(LeaseTimes.MAX) > 0) {
      throw new CommandFailure(
          ExitCode.USAGE, "Invalid --lease \"%s\": use 5s to 10m.".formatted(lease.orElseThrow()));
    }
    return length;
  }

  private static String term(String name, Optional<String> text) {
    return text.map(it -> "&" + name + "=" + duration(name, it).toMillis() + "ms").orElse("");
  }

  private static Duration duration(String name, String text) {
    return JobApi.duration(text)
        .orElseThrow(() ->
            new CommandFailure(
                ExitCode.USAGE,
                "Invalid --%s \"%s\": use a duration such as 90s, 24h or 7d."
                    .formatted(name.replace('_', '-'), text)));
  }
}
