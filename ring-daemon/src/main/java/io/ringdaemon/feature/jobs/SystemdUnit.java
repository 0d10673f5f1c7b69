package io.ringdaemon.feature.jobs;

import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.daemon.process.ProcessGroup;
import io.ringdaemon.daemon.work.Guard;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * A systemd unit as the work of a job. The job's command is a script that stands for the unit
 * (unit-run.sh), so leases and signals work as for any command. When that script is killed, a guard
 * kills the unit (unit-kill.sh). The guard is a unit itself, so it acts even if this program is
 * killed or frozen.
 */
record SystemdUnit(String name, boolean cron) {
  private static final Path UNITS = Path.of("/run/systemd/system");
  private static final String RUN = ProcessGroup.script(SystemdUnit.class, "unit-run.sh");
  private static final String KILL = ProcessGroup.script(SystemdUnit.class, "unit-kill.sh");

  /** Fails unless this process can run such a unit. */
  static SystemdUnit of(String name, boolean cron) {
    if (!name.matches("[\\w:.@-]+\\.service")) {
      throw new CommandFailure(
          ExitCode.USAGE,
          "Invalid --unit \"%s\": use a name such as backup.service.".formatted(name));
    }
    if (!Files.isWritable(UNITS)) {
      throw new CommandFailure(
          ExitCode.NO, "Can't write to " + UNITS + ". --unit needs systemd, and must run as root.");
    }
    return new SystemdUnit(name, cron);
  }

  List<String> command() {
    return List.of("sh", "-c", RUN, "unit-run", name, kind(), lock(), KILL);
  }

  /** Kills what the command has left of the unit, and returns when the unit is inactive. */
  void awaitGone() {
    ProcessBuilder kill = new ProcessBuilder("sh", "-c", KILL, "unit-kill", name, kind());
    kill.environment().putAll(killEnvironment());
    try {
      kill.inheritIO().start().onExit().join();
    } catch (IOException failed) {
      throw new CommandFailure(
          ExitCode.NO, "Can't check that " + name + " has stopped: " + failed.getMessage());
    }
  }

  /**
   * The same for a {@link Guard}. That runs in a scope of its own, because systemd kills the other
   * processes of this program's unit when this program dies.
   */
  Guard.Elsewhere forGuard() {
    return new Guard.Elsewhere(
        List.of(
            "systemd-run",
            "--scope",
            "--quiet",
            "--collect",
            "--property=DefaultDependencies=no",
            "--description=Proves that " + name + " has ended if its job is killed"),
        "set -- " + name + " " + kind() + "\n" + KILL,
        killEnvironment());
  }

  private Map<String, String> killEnvironment() {
    return Map.of(
        "JOB_LOCK", lock(), "JOB_ENV_FILE", UNITS + "/" + name + ".d/ring-daemon-job.env");
  }

  private String kind() {
    return cron ? "cron" : "service";
  }

  private String lock() {
    return "/run/ring-daemon-job." + name + ".lock";
  }
}
