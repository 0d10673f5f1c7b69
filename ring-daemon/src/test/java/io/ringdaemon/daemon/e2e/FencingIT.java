package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.ringdaemon.FreePorts;
import io.ringdaemon.daemon.process.BoundedRun;
import io.ringdaemon.daemon.process.ProcessGroup;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The fencing example of docs/fencing.md on a real database. */
@Tag("slow")
class FencingIT {
  @TempDir Path folder;

  @Test
  void aDeposedLeadersWriteChangesNothing() throws Exception {
    assumeTrue(
        ProcessGroup.find("sqlite3", System.getenv("PATH")).isPresent(),
        "no sqlite3 here: apt-get install sqlite3");
    Path script = Files.writeString(folder.resolve("fence.sql"), Docs.block("fencing.md", "sql"));
    BoundedRun.Ended outcome =
        BoundedRun.run(
            List.of("sqlite3", "-bail", folder.resolve("db").toString(), ".read " + script),
            Map.of(),
            Duration.ofSeconds(60));
    assertThat(outcome.output()).isEqualTo("run by 8|8");
    assertThat(outcome.code()).isZero();
  }

  @Test
  void itRunsInPostgresqlWithTheEpochsOfJobs() throws Exception {
    assumeTrue(
        ProcessGroup.find("pg_virtualenv", System.getenv("PATH")).isPresent(),
        "no PostgreSQL here: apt-get install postgresql");
    String sql = Docs.block("fencing.md", "sql").replaceAll("\\b[78]\\b", "179872508699$0");
    Path script = Files.writeString(folder.resolve("fence.sql"), sql);

    BoundedRun.Ended outcome =
        BoundedRun.run(
            List.of(
                "pg_virtualenv",
                "-t",
                "psql",
                "-XAtq",
                "--set=ON_ERROR_STOP=1",
                "--file=" + script),
            Map.of("PGPORT", Integer.toString(FreePorts.one()), "LC_ALL", "C"),
            Duration.ofMinutes(3));

    assertThat(outcome.output()).contains("run by 1798725086998|1798725086998");
    assertThat(outcome.code()).isZero();
  }
}
