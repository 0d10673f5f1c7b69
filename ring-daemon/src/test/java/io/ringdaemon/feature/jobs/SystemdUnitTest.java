package io.ringdaemon.feature.jobs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.ringdaemon.daemon.process.ProcessGroup;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The scripts of a unit, with fakes for systemd. The package tests use the real one. */
class SystemdUnitTest {
  /** Notes the guard's command line, starts it, and fails, which ends the job's command. */
  private static final String SYSTEMD_RUN =
      """
      #!/bin/sh
      while [ "${1#--}" != "$1" ]; do
        case $1 in --setenv=*) export "${1#--setenv=}" ;; esac
        shift
      done
      echo "$@" >guard
      JOB_ENV_FILE=job.env "$@" 9>&- &
      exit 1
      """;

  private static final String SYSTEMCTL =
      """
      #!/bin/sh
      echo "$@" >>calls
      echo inactive
      """;

  @Test
  void theProofAfterACrashWaitsUntilTheUnitIsInactive(@TempDir Path folder) throws Exception {
    assumeTrue(ProcessGroup.find("flock", System.getenv("PATH")).isPresent(), "needs flock");
    String activeUntilKilled =
        SYSTEMCTL.replace("echo inactive", "grep -q ^kill calls && echo inactive || echo active");
    Files.writeString(folder.resolve("systemctl"), activeUntilKilled).toFile().setExecutable(true);
    String script = new SystemdUnit("web.service", false).forGuard().script();
    ProcessBuilder proof = new ProcessBuilder("sh", "-C", "-c", script).directory(folder.toFile());
    proof.environment().putAll(Map.of("JOB_LOCK", "lock", "JOB_ENV_FILE", "env"));
    proof.environment().put("PATH", folder + ":" + System.getenv("PATH"));

    assertThat(proof.start().onExit().get(1, TimeUnit.MINUTES).exitValue()).isZero();

    assertThat(folder.resolve("calls"))
        .content()
        .containsSubsequence("stop --no-block -- web.service", "show", "kill", "show");
  }

  @Test
  void theGuardKillsTheUnitAndIsNotFoundByTheProductsName(@TempDir Path folder) throws Exception {
    assumeTrue(ProcessGroup.find("flock", System.getenv("PATH")).isPresent(), "needs flock");
    Files.writeString(folder.resolve("systemd-run"), SYSTEMD_RUN).toFile().setExecutable(true);
    Files.writeString(folder.resolve("systemctl"), SYSTEMCTL).toFile().setExecutable(true);
    List<String> command = new ArrayList<>(new SystemdUnit("backup.service", false).command());
    command.replaceAll(word -> word.endsWith(".lock") ? "ring-daemon.lock" : word);
    ProcessBuilder job = new ProcessBuilder("sh", "-c", "\"$@\" | cat", "job");
    job.command().addAll(command);
    job.directory(folder.toFile()).environment().put("PATH", folder + ":" + System.getenv("PATH"));

    // The pipe stays open until the guard has ended.
    assertThat(job.start().waitFor(1, TimeUnit.MINUTES)).isTrue();

    assertThat(folder.resolve("guard"))
        .content()
        .contains("unit-kill")
        .doesNotContain("ring-daemon");
    assertThat(folder.resolve("calls")).content().contains("kill --signal=KILL -- backup.service");
  }
}
