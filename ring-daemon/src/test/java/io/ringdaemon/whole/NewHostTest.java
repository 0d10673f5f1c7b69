package io.ringdaemon.whole;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A host without seeds that has never been in a cluster. */
@Tag("slow")
class NewHostTest {
  private static final String WAITS = "memberlist.wait_for_cluster=true";

  private final WholeCluster cluster = new WholeCluster(1, Layout.ONE_HOST);
  private final SimHost host = cluster.hosts.getFirst();

  @AfterEach
  void close() {
    cluster.close();
  }

  private String savedPeers() throws IOException {
    Path file = host.disk.files().getPath("/var/lib/ring-daemon/peers");
    return Files.exists(file) ? Files.readString(file) : "";
  }

  private SimHost meetAPeer() {
    SimHost other = cluster.addHost();
    other.configure("memberlist.join_members=[192.0.2.1]");
    other.start();
    cluster.runFor(ofSeconds(15));
    return other;
  }

  @Test
  void withThePackagesFileItGrantsNothingAndSaysWhatToRun() {
    host.file = Fleet.packagedFile(host);
    host.start();
    cluster.runFor(ofSeconds(30));

    assertThat(cluster.leaders()).isEmpty();
    assertThat(host.get("/api/v1/health").findParents("code"))
        .singleElement()
        .asString()
        .contains("isn't in a cluster yet", "ring-daemon init --join");
    assertThat(host.problems()).hasSize(1);
    var answer = host.ask("POST", "/api/v1/jobs/backup/begin?every=24h", "");
    assertThat(answer.status()).isEqualTo(503);
    assertThat(answer.body()).contains("ring-daemon init");
  }

  @Test
  void itStopsWaitingForGoodOnceItHasMetAPeer() {
    host.configure(WAITS);
    host.start();
    meetAPeer().stop();
    host.stop();
    host.start();

    assertThat(cluster.leader()).isSameAs(host);
  }

  @Test
  void anImageOfItHasNoIdentity() throws IOException {
    host.start(host.config(), true);
    cluster.runFor(ofSeconds(15));
    assertThat(savedPeers()).doesNotContain("\nself ");

    meetAPeer();
    assertThat(savedPeers()).contains("\nself ", "\nidentity 192.0.2.2:7946 ");
  }
}
