package io.ringdaemon.feature.drain;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.whole.Layout;
import io.ringdaemon.whole.SimHost;
import io.ringdaemon.whole.WholeCluster;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class DrainTest {
  private static final String DRAIN = "/api/v1/drain";

  private final WholeCluster cluster = new WholeCluster(1, Layout.ONE_HOST).start();
  private final SimHost host = cluster.leader();

  @AfterEach
  void stop() {
    cluster.close();
  }

  private boolean ownsKeys() {
    return host.ask("GET", "/owner?key=k", "").status() == 200;
  }

  private boolean isDrainedAfterAReboot() {
    host.powerOff();
    host.start();
    cluster.runFor(Duration.ofSeconds(20));
    return host.get(DRAIN).required("drained").asBoolean();
  }

  @Test
  void theLastHostIsDrainedWithAWarning() {
    assertThat(host.change("PUT", DRAIN, "").body()).contains("No other instance");
    cluster.until("it is drained", () -> !ownsKeys());
    assertThat(host.get("/api/v1/health").toString()).contains("Drained for maintenance: host-1.");

    host.change("DELETE", DRAIN, "");
    cluster.until("it serves again", this::ownsKeys);
  }

  @Test
  void bothDrainingAndItsEndAreSavedAlsoAfterAFailure() {
    host.disk.setFull(true);
    assertThat(host.change("PUT", DRAIN, "").body())
        .contains("A restart undoes this", "No space left");

    host.disk.setFull(false);
    assertThat(host.change("PUT", DRAIN, "").body()).doesNotContain("No space left");
    assertThat(isDrainedAfterAReboot()).isTrue();

    host.change("DELETE", DRAIN, "");
    assertThat(isDrainedAfterAReboot()).isFalse();
  }
}
