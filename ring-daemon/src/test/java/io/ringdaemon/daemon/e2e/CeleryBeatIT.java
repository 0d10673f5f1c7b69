package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.cli.EmbeddedDaemon;
import io.ringdaemon.daemon.harness.Cluster;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The manual's line for Celery's beat moves to another host and back. Two folders stand for the
 * hosts.
 */
@Tag("slow")
class CeleryBeatIT {
  private static final Duration SOON = Duration.ofMinutes(3);

  /** Its clock jumps over the task's time when the file "later" appears. */
  private static final String TASKS =
      """
      import os
      from datetime import datetime, timezone
      from celery import Celery
      from celery.schedules import crontab
      class App(Celery):
          def now(self):
              return datetime(2027, 1, 4, 4 if os.path.exists("../later") else 2, tzinfo=timezone.utc)
      app = App("tasks", broker="memory://")
      app.conf.beat_max_loop_interval = 0.5
      app.conf.beat_schedule = {"invoices": {"task": "invoice", "schedule": crontab(hour=3, minute=0)}}
      """;

  private static final String SENT = "Sending due task invoices";

  @TempDir Path folder;
  private Cluster cluster;
  private Programs programs;

  @Test
  void aDailyTaskIsSentOnce() throws Exception {
    String line =
        Docs.commands(Programs.ROOT.resolve("docs/python-leader.md")).stream()
            .map(Docs.Command::text)
            .filter(it -> it.contains(" beat"))
            .findFirst()
            .orElseThrow();
    try (Cluster daemons = EmbeddedDaemon.cluster(1, folder);
        Programs started = new Programs(daemons, folder)) {
      cluster = daemons;
      programs = started;
      PythonWebIT.install(
          programs,
          cluster.node("ring-1"),
          Programs.ROOT.resolve("clients/python/tests/requirements.txt"));
      cluster.settled(cluster.nodes, SOON);

      assertThat(stop(start("a", line))).doesNotContain(SENT);
      Process onB = start("b", line);
      Files.createFile(folder.resolve("later"));
      cluster.until(SOON, "the task is sent", () -> programs.output(onB).contains(SENT));
      assertThat(stop(onB)).containsOnlyOnce(SENT);
      assertThat(stop(start("a", line))).doesNotContain(SENT);
    }
  }

  /** Returns when beat has sent all that is due. */
  private Process start(String host, String line) throws Exception {
    Files.writeString(Files.createDirectories(folder.resolve(host)).resolve("tasks.py"), TASKS);
    Process job =
        programs.start(
            cluster.node("ring-1"),
            "PATH=$(cat bin):$PATH; cd %s && exec %s --loglevel=debug".formatted(host, line));
    cluster.until(SOON, "beat runs on " + host, () -> programs.output(job).contains("Waking up"));
    return job;
  }

  private String stop(Process job) throws Exception {
    job.destroy();
    return programs.result(job);
  }
}
