package io.ringdaemon.feature.pools.commands;

import io.ringdaemon.client.Worker;
import io.ringdaemon.daemon.console.CliCommand;
import io.ringdaemon.daemon.console.ClientCommand;
import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.DaemonClient;
import io.ringdaemon.daemon.console.DaemonOptions;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.daemon.console.Signals;
import io.ringdaemon.daemon.work.Guard;
import io.ringdaemon.daemon.work.LeasedCommand;
import io.ringdaemon.daemon.work.LeasedWork;
import io.ringdaemon.text.Failures;
import io.ringdaemon.text.Passwords;
import io.ringdaemon.text.Printable;
import io.ringdaemon.time.GoDuration;
import io.ringdaemon.time.LeaseTimes;
import io.ringdaemon.web.api.JsonBody;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code work NAME -- COMMAND ARG…}: makes any program a worker of a pool. */
@Command(
    name = "work",
    customSynopsis = "ring-daemon work [OPTIONS] NAME -- COMMAND [ARG...]",
    description = {
      "Run a program for this host's share of a pool",
      "",
      "Joins the pool NAME, and runs COMMAND once for each item that this worker gets. {} in an"
          + " argument stands for the item; POOL_ITEM, POOL_DATA and POOL_EPOCH are in the environment. A command"
          + " gets SIGTERM when its item moves, and has ended before the next one starts. If it keeps"
          + " failing, the item pauses, and then moves to another worker. SIGTERM or Ctrl-C hands all items over."
    },
    footer = {
      "",
      "Examples:",
      "  ring-daemon work cameras -- record {}",
      "  ring-daemon work partitions --max=8 -- sh -c 'consume \"$POOL_ITEM\"'",
      "",
      "Exit codes: 0 stopped, 1 no such pool or refused, 2 wrong usage, 126 can't run COMMAND,",
      "            127 no such command"
    })
public final class WorkCommand extends CliCommand {
  private static final Pattern SHELL = Pattern.compile("(.*/)?(a|ba|da|k|z|fi|c|tc)?sh");

  @Mixin(name = ClientCommand.CONNECTION)
  private DaemonOptions daemon;

  @Option(
      names = "--max",
      paramLabel = "N",
      description = "The most items that this worker takes (default: 100).")
  private int max = 100;

  @Option(
      names = "--id",
      paramLabel = "ID",
      description = "The worker's name. Default: HOSTNAME-PID.")
  private Optional<String> id = Optional.empty();

  @Option(
      names = "--stop-time",
      paramLabel = "DURATION",
      description = "Extra time for a command between SIGTERM and SIGKILL (default: 1s).")
  private Optional<String> stopTime = Optional.empty();

  @Option(names = "--quick-failover", description = Guard.OPTION)
  private Optional<Boolean> quickFailover = Optional.empty();

  @Option(names = "--prefix", description = "Put the item's name before each line of its output.")
  private boolean prefix;

  @Option(
      names = "--lease",
      paramLabel = "DURATION",
      description = "How long the work goes on without a leader, from 5s to 10m (default: 15s).")
  private String lease = "15s";

  @Option(
      names = "--port",
      paramLabel = "PORT",
      description = "Where others reach this worker, for lookups of an item.")
  private Optional<Integer> port = Optional.empty();

  @Option(
      names = "--address",
      paramLabel = "HOST",
      description = "The host for these lookups. Default: this host's address.")
  private Optional<String> address = Optional.empty();

  @Parameters(index = "0", paramLabel = "NAME", description = "The pool.")
  private String pool;

  @Parameters(
      index = "1..*",
      paramLabel = "COMMAND",
      description = "The command and its arguments.")
  private List<String> command = new ArrayList<>();

  @Override
  public Integer call() throws InterruptedException {
    checkUsage();
    Duration extra =
        duration("--stop-time", stopTime.orElse("1s"), Duration.ZERO, Duration.ofMinutes(30));
    Duration length = duration("--lease", lease, LeaseTimes.MIN, LeaseTimes.MAX);
    Worker.Builder options =
        Worker.of(pool)
            .max(max)
            .lease(length)
            .stopTime(extra.plus(ChildTask.STOP_MARGIN))
            .log((level, text) -> say(text));
    id.ifPresent(options::id);
    port.ifPresent(options::port);
    address.ifPresent(options::address);
    DaemonClient client = daemon.client(ticker());
    LeasedWork.requireProgram(command.getFirst());
    var grace = LeasedCommand.Grace.ofService(extra);
    Guard.Mode mode = Guard.Mode.of(quickFailover, stopTime.isPresent());
    try (Guard guard = Guard.start(mode, grace, Guard.Elsewhere.NOWHERE, this::say)) {
      ChildTask task = new ChildTask(pool, command, length, grace, guard, prefix, this::say);
      task.rehearse();
      Worker worker = options.transport(new GuardedTransport(client, guard)).start(task);
      Signals.handle(signal -> worker.leave(), "TERM", "INT", "HUP");
      worker.await();
      return ExitCode.OK;
    } catch (IOException refused) {
      throw new CommandFailure(ExitCode.NO, shown(Failures.message(refused)));
    }
  }

  private void checkUsage() {
    if (command.isEmpty() || pool.isEmpty()) {
      throw usage("Give a pool and a command, as in \"ring-daemon work cameras -- record {}\".");
    }
    if (id.filter(String::isEmpty).isPresent()) {
      throw usage("--id is empty. Give a name, or leave the option out.");
    }
    if (max < 1 || port.filter(number -> number < 1 || number > 65_535).isPresent()) {
      throw usage("--max must be at least 1, and --port from 1 to 65535.");
    }
    if (command.getFirst().contains("{}")) {
      throw usage("{} can't be the command itself. Use it in an argument.");
    }
    if (hasItemInScript(command)) {
      throw usage(
          "A shell would run {} as code. Write \"$POOL_ITEM\" in the script instead, and put the script in single quotes.");
    }
  }

  /** Whether {} is in the word that follows a shell's -c. */
  static boolean hasItemInScript(List<String> words) {
    boolean afterShell = false;
    for (int i = 1; i < words.size(); i++) {
      afterShell |= SHELL.matcher(words.get(i - 1)).matches();
      if (afterShell
          && words.get(i - 1).matches("-[a-zA-Z]*c[a-zA-Z]*")
          && words.get(i).contains("{}")) {
        return true;
      }
    }
    return false;
  }

  static Duration duration(String option, String text, Duration min, Duration max) {
    return JsonBody.parseDuration(text, min, max)
        .orElseThrow(() ->
            usage(
                "Invalid %s \"%s\": use a duration from %s to %s."
                    .formatted(option, text, GoDuration.print(min), GoDuration.print(max))));
  }

  private void say(String line) {
    err().println("ring-daemon: " + shown(line));
    err().flush();
  }

  private static CommandFailure usage(String message) {
    return new CommandFailure(ExitCode.USAGE, shown(message));
  }

  private static String shown(String message) {
    return Printable.text(Passwords.masked(message));
  }
}
