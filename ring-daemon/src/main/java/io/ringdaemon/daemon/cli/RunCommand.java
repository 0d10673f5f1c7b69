package io.ringdaemon.daemon.cli;

import io.ringdaemon.daemon.assembly.Daemon;
import io.ringdaemon.daemon.assembly.Startup;
import io.ringdaemon.daemon.config.ConfigCheck;
import io.ringdaemon.daemon.config.ConfigException;
import io.ringdaemon.daemon.config.ConfigSources;
import io.ringdaemon.daemon.config.DaemonConfig;
import io.ringdaemon.daemon.config.Defaults;
import io.ringdaemon.daemon.config.DevMode;
import io.ringdaemon.daemon.config.NewAddress;
import io.ringdaemon.daemon.console.CliCommand;
import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.daemon.disk.DataDir;
import io.ringdaemon.daemon.disk.TemporaryFolder;
import io.ringdaemon.daemon.local.LogFormat;
import io.ringdaemon.daemon.local.LogLevel;
import io.ringdaemon.daemon.local.LogSetup;
import io.ringdaemon.text.Failures;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * {@code run}: the daemon itself, until it is told to leave. Logs go to standard error, nothing to
 * standard output.
 */
@Command(
    name = "run",
    description = {
      "Start the daemon",
      "",
      "Ctrl-C, SIGTERM or \"ring-daemon leave\" stops it cleanly. SIGUSR1 stops it for a restart: it keeps"
          + " its keys for restart_grace. SIGHUP reloads the log level, seeds, cluster label,"
          + " certificates, keys, voters, restart_grace and kvstore.multi."
    },
    sortOptions = false,
    footer = {
      "",
      "Examples:",
      "  ring-daemon run",
      "  ring-daemon run --dev",
      "  ring-daemon run --config.file=ring.yaml --join=10.0.0.1:7946 --set rings.api.num_tokens=1",
      "",
      "Exit codes: 0 stopped cleanly, 1 couldn't start or failed, 2 wrong usage or configuration,",
      "            3 out of memory or hung (restart it), 130, 138 or 143 stopped by a second signal"
    })
final class RunCommand extends CliCommand {

  @Mixin private ConfigOptions config;

  @Option(
      names = "--dev",
      description = "For development and tests: run alone, be ready at once, and keep nothing.")
  private boolean dev;

  @Option(
      names = "--bootstrap",
      description =
          "This is the first node of a new cluster: it may lead before another has answered. Has no"
              + " effect later.")
  private boolean bootstrap;

  @Option(
      names = "--high-availability",
      description = "Elect a replica of each Prometheus pair. Same as --set=ha.enabled=true.")
  private boolean highAvailability;

  @Option(
      names = "--log.level",
      paramLabel = "LEVEL",
      description = "${COMPLETION-CANDIDATES}. Overrides server.log_level. Default: info.")
  private Optional<LogLevel> logLevel = Optional.empty();

  @Option(
      names = "--log.format",
      paramLabel = "FORMAT",
      description = "${COMPLETION-CANDIDATES}. Overrides server.log_format. Default: text.")
  private Optional<LogFormat> logFormat = Optional.empty();

  @Override
  public Integer call() {
    Defaults.load(); // two threads that initialize Jackson's classes could wait for each other
    try {
      return dev ? runForDevelopment() : run(this::sources, bootstrap);
    } catch (CommandFailure failed) {
      return logAsJson(failed, failed.exitCode());
    } catch (ConfigException refused) {
      return logAsJson(refused, ExitCode.USAGE);
    }
  }

  /**
   * Whoever collects JSON must get the reason for a failed start in that format too. Otherwise this
   * throws it.
   */
  private int logAsJson(RuntimeException failure, int exitCode) {
    if (logFormat.orElseGet(() -> sources().logFormat(System.getenv())) != LogFormat.JSON) {
      throw failure;
    }
    LogSetup.start(LogLevel.ERROR, LogFormat.JSON);
    System.getLogger("io.ringdaemon").log(System.Logger.Level.ERROR, Failures.message(failure));
    return exitCode;
  }

  private int runForDevelopment() {
    try (var folder = new TemporaryFolder("ring-daemon-dev-")) {
      return run(() -> DevMode.complete(sources(), System.getenv(), folder.path()), true);
    } catch (IOException failed) {
      throw new CommandFailure(
          ExitCode.NO,
          "--dev can't make its temporary folder: %s. Choose another place with JAVA_OPTS=-Djava.io.tmpdir=FOLDER."
              .formatted(DataDir.text(failed)));
    }
  }

  /** Runs a daemon until it is told to stop; {@code sources} are read again for a reload. */
  static int run(Supplier<ConfigSources> sources, boolean bootstrap) {
    ConfigSources atStart = sources.get();
    DaemonConfig written = atStart.resolve(System.getenv());
    Optional<NewAddress> moved = NewAddress.find(written);
    Supplier<DaemonConfig> configuration = () -> sources.get().resolve(System.getenv(), moved);
    DaemonConfig resolved = moved.isEmpty() ? written : configuration.get();
    ConfigCheck.refuseUnstartable(resolved);
    LogSetup.start(resolved.server().logLevel(), resolved.server().logFormat());
    moved.ifPresent(address ->
        System.getLogger("io.ringdaemon")
            .log(
                System.Logger.Level.WARNING,
                "This host no longer has the address {0}; using {1}. Update the configuration.",
                address.configured(),
                address.actual()));
    var stop = new StopOnSignal(System.getenv(), !resolved.restartGrace().isZero());
    stop.watch();
    var reload = new ReloadOnSignal(configuration, resolved);
    reload.watch();
    if (atStart.file().isPresent() || atStart.folder().isPresent()) {
      new ConfigFileWatch(atStart, configuration).start(reload);
    }
    Optional<DaemonConfig> next = Optional.of(resolved);
    while (next.isPresent()) {
      Daemon daemon = start(next.get(), bootstrap);
      stop.started(daemon);
      reload.started(daemon);
      next = daemon.awaitStop().filter(any -> stop.awaitNext());
      reload.awaitNext();
    }
    return ExitCode.OK;
  }

  private ConfigSources sources() {
    List<String> more = new ArrayList<>();
    logLevel.ifPresent(level -> more.add("server.log_level=" + level));
    logFormat.ifPresent(format -> more.add("server.log_format=" + format));
    if (highAvailability) {
      more.add("ha.enabled=true");
    }
    return config.sources(more);
  }

  private static Daemon start(DaemonConfig config, boolean bootstrap) {
    try {
      return Startup.start(config, bootstrap);
    } catch (ConfigException refused) {
      throw refused;
    } catch (RuntimeException failure) {
      throw new CommandFailure(
          ExitCode.NO, StartFailure.line(failure, config.memberlist().bindPort()));
    }
  }
}
