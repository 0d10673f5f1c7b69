package io.ringdaemon.whole;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Hosts without voters that return after more than {@code tombstone_retention}. */
@Tag("slow")
class OldCopiesTest {
  private static final Duration LONG = ofMinutes(15);

  private final WholeCluster cluster =
      new WholeCluster(1, Layout.TWO_HOSTS, "memberlist.tombstone_retention=10m");
  private final SimHost one = cluster.hosts.get(0);
  private final SimHost two = cluster.hosts.get(1);

  @BeforeEach
  void writeKeys() {
    cluster.start();
    one.change("PUT", "/v1/kv/kept", "value");
    one.change("PUT", "/v1/kv/deleted", "value");
    cluster.runFor(ofSeconds(2));
  }

  @AfterEach
  void close() {
    cluster.close();
  }

  private void start(SimHost... hosts) {
    Stream.of(hosts).forEach(SimHost::start);
    cluster.runFor(ofSeconds(30));
  }

  private static String keys(SimHost host) {
    return host.get("/v1/kv/?keys").toString();
  }

  private static boolean hasSetAside(SimHost host) {
    return Files.exists(host.disk.files().getPath("/var/lib/ring-daemon/default.locks.unused"));
  }

  @Test
  void afterALongShutdownOfAllTheLatestCopyIsUsedAndNoReadMissesIt() {
    two.powerOff();
    one.change("PUT", "/v1/kv/later", "value");
    one.powerOff();
    cluster.runFor(LONG);
    two.start();
    one.start();
    cluster.until("an answer", () -> two.ask("GET", "/v1/kv/kept", "").status() % 500 != 0);

    assertThat(two.ask("GET", "/v1/kv/kept", "").status()).isEqualTo(200);
    cluster.until("all are healthy", cluster::isHealthy);
    assertThat(keys(two)).contains("kept", "later").isEqualTo(keys(one));
    assertThat(hasSetAside(one)).isFalse();
  }

  @Test
  void anOldCopyIsUsedBesideAHostWithANewDisk() {
    cluster.hosts.forEach(SimHost::powerOff);
    cluster.runFor(LONG);
    two.disk.wipe();
    start(two);
    start(one);

    assertThat(keys(two)).contains("kept");
  }

  @Test
  void anOldCopyBringsBackNothingThatWasDeletedAndForgotten() {
    two.powerOff();
    one.change("DELETE", "/v1/kv/deleted", "");
    cluster.runFor(LONG);
    start(two);

    assertThat(keys(one)).contains("kept").doesNotContain("deleted").isEqualTo(keys(two));
    assertThat(hasSetAside(two)).isTrue();
    assertThat(two.problems()).isEmpty();
  }

  @Test
  void anOldCopyGivesWayToACurrentOneWhenAllStartTogether() {
    two.powerOff();
    one.change("DELETE", "/v1/kv/deleted", "");
    one.change("PUT", "/v1/kv/later", "value");
    cluster.runFor(LONG);
    one.powerOff();
    start(two, one);

    assertThat(keys(two)).contains("kept", "later").doesNotContain("deleted");
  }

  @Test
  void keysThatGiveWayToANewDisksAreReportedUntilTheirFileIsDeleted() throws IOException {
    cluster.hosts.forEach(SimHost::powerOff);
    cluster.runFor(LONG);
    two.disk.wipe();
    two.start(two.config(), true);
    two.change("PUT", "/v1/kv/new", "value");
    start(one);

    assertThat(keys(one)).doesNotContain("kept");
    assertThat(one.problems().toString()).contains("default.locks.unused");
    Files.delete(one.disk.files().getPath("/var/lib/ring-daemon/default.locks.unused"));
    cluster.until("the warning ends", cluster::isHealthy);
  }
}
