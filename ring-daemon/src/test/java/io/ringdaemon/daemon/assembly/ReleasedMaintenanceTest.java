package io.ringdaemon.daemon.assembly;

import static io.ringdaemon.daemon.assembly.ReleasedDataTest.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.harness.DaemonLog;
import io.ringdaemon.daemon.local.JvmLog;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Two voters whose third host has the maintenance, is off, and is overdue. The release 0.11.0 wrote
 * {@code released/maintenance} with its clock set to November 2023. The leader "one" had told its
 * hook of the overdue host, and of a file that was set aside. That file was deleted after the
 * daemons had stopped for a restart.
 */
@Tag("slow")
final class ReleasedMaintenanceTest {
  @TempDir Path folder;
  private Path log;
  private ReleasedHosts hosts;

  @BeforeEach
  void start() throws Exception {
    hosts = new ReleasedHosts("maintenance", folder);
    hosts.init(0, "one", "--keep");
    log = Files.createFile(folder.resolve("daemons.log"));
    JvmLog.redirectTo(log);
    hosts.start("one");
    hosts.start("two");
    hosts.awaitLeader();
  }

  @AfterEach
  void stop() {
    hosts.close();
    DaemonLog.assertNoException(log);
  }

  @Test
  void theMaintenanceStillHoldsAndTheSavedJoinTokenWorks() throws Exception {
    assertThat(hosts.ask("PUT", "/api/v1/drain?safe=true", 200).path("waiting").toString())
        .contains("three isn't back from its maintenance");

    hosts.init(2, "three", "--join");
    hosts.start("three");
    eventually(() ->
        assertThat(hosts.ask("GET", "/api/v1/rings/default", 200).findValuesAsString("id"))
            .contains("three"));
  }

  /** The end of a saved alarm takes longer to be sent than the start of a problem that is new. */
  @Test
  void onlyTheEndOfTheAlarmThatIsOverIsSent() throws Exception {
    Path alarms = folder.resolve("one/data/alarms");
    assertThat(alarms).content().contains("data_set_aside", "maintenance_overdue");

    Awaitility.await()
        .atMost(Duration.ofMinutes(3))
        .untilAsserted(() -> assertThat(alarms).content().doesNotContain("data_set_aside"));

    assertThat(alarms).content().contains("maintenance_overdue");
    assertThat(Files.readAllLines(log))
        .filteredOn(line -> line.contains("on_problem"))
        .anyMatch(line -> line.contains("the problem data_set_aside"))
        .noneMatch(line -> line.contains("maintenance_overdue"));
  }
}
