package io.ringdaemon.whole;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.web.TextResponse;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Daemons whose data directory an update replaces, as those of {@code daemonset.yaml}. */
@Tag("slow")
class TemporaryDataTest {
  private static final String OPTION = "data_dir_is_temporary";

  @Test
  void theManifestWithoutAVolumeSaysSo() throws IOException {
    assertThat(
            Files.readString(
                Path.of(System.getProperty("project.root"), "docs/kubernetes/daemonset.yaml")))
        .contains(OPTION + ": true");
  }

  @Test
  void newPoolsAndJobsAreRefusedAndPresentOnesGoOn() {
    try (WholeCluster cluster = new WholeCluster(1, Layout.TWO_HOSTS).start()) {
      SimHost host = cluster.hosts.get(0);
      host.change("PUT", "/api/v1/pools/old", "{'count': 2}");
      host.change("POST", "/api/v1/jobs/old/begin?every=24h&now=true", "");
      cluster.runFor(ofSeconds(2));
      host.stopForRestart();
      host.disk.wipe();
      host.configure(OPTION + "=true");
      host.start();

      host.change("POST", "/api/v1/jobs/old/begin?every=24h&now=true", "");
      assertThat(host.change("PUT", "/api/v1/pools/old", "{'count': 3}").body())
          .contains("\"added\":1");
      for (TextResponse answer :
          List.of(
              host.ask("PUT", "/api/v1/pools/new", "{'count': 2}"),
              host.ask("POST", "/api/v1/pools/new", "{'count': 2}"),
              host.ask("POST", "/api/v1/jobs/new/begin?every=24h&now=true", ""),
              host.ask("POST", "/api/v1/jobs/new/begin?holder=service", ""),
              host.ask("POST", "/api/v1/jobs/new/fail?holder=h&exit_code=127", ""),
              host.ask("POST", "/api/v1/snapshot/pools", "{'action': 'restore', 'transfer': 1}"))) {
        assertThat(answer.status()).as(answer.body()).isEqualTo(422);
        assertThat(answer.body()).contains("Helm chart");
      }
      assertThat(host.get("/api/v1/pools").path("pools")).hasSize(1);
      assertThat(host.get("/api/v1/jobs").path("jobs")).hasSize(1);
    }
  }
}
