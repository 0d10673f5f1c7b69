package io.ringdaemon.whole;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.assembly.Insides;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/** A host that leaves out settings such as {@code key_hash}. */
@Tag("slow")
class AdoptedSettingsTest {
  private static final String PARTITIONS = "partition_rings.orders.ring=default";
  private static final String[] WRITTEN = {
    PARTITIONS,
    "rings.default.key_hash=mixed",
    "rings.default.replication_factor=1",
    "partition_rings.orders.key_hash=mixed"
  };
  private static final String TAKEN = "mixed 1 mixed";
  private static final String DEFAULT = "fnv1a 3 fnv1a";

  private final WholeCluster cluster =
      new WholeCluster(1, new Layout("Three hosts", 3, 0, 1), PARTITIONS);
  private final SimHost one = cluster.hosts.get(0);
  private final SimHost two = cluster.hosts.get(1);
  private final SimHost three = cluster.hosts.get(2);

  @AfterEach
  void close() {
    cluster.close();
  }

  private void start(SimHost... hosts) {
    Stream.of(hosts).forEach(SimHost::start);
    cluster.runFor(ofSeconds(40));
  }

  private static String settings(SimHost host) {
    JsonNode ring = host.get("/api/v1/rings/default");
    return "%s %d %s"
        .formatted(
            ring.required("keyHash").asString(),
            ring.required("replicationFactor").asInt(),
            host.get("/api/v1/partition-rings/orders").required("keyHash").asString());
  }

  private static List<List<String>> owners(SimHost host) {
    return IntStream.range(0, 50)
        .mapToObj(i ->
            host.get("/api/v1/rings/default/owners?op=live&key=user-" + i).findValuesAsString("id"))
        .toList();
  }

  @Test
  void newHostsTakeThemAndKeepThemAfterAPowerLoss() {
    one.configure(WRITTEN);
    start(one, two, three);
    assertThat(settings(two)).isEqualTo(TAKEN);
    assertThat(owners(three)).isEqualTo(owners(one)).allMatch(it -> it.size() == 1);
    assertThat(one.problems()).isEmpty();

    cluster.hosts.forEach(SimHost::powerOff);
    start(two, three);
    assertThat(settings(two)).isEqualTo(TAKEN);
  }

  @Test
  void aHostThatBeganAloneTakesThemWhenItMeetsTheOthersEvenAfterARestart() {
    two.start(two.config(), true);
    cluster.runFor(ofSeconds(40));
    assertThat(settings(two)).isEqualTo(DEFAULT);
    two.stop();
    start(two);

    one.configure(WRITTEN);
    start(one);
    assertThat(settings(two)).isEqualTo(TAKEN);
    assertThat(owners(two)).isEqualTo(owners(one));
  }

  @Test
  void aNewcomerChangesNothingInAWorkingClusterAndIsReported() {
    start(one, two);
    three.configure(WRITTEN);
    start(three);
    two.stop();
    one.stopForRestart();
    start(one);

    assertThat(settings(one)).isEqualTo(DEFAULT);
    assertThat(one.problems().toString()).contains("key_hash differs");
  }

  @Test
  void aNewHostWaitsForDaemonsThatDisagree() {
    one.configure(WRITTEN);
    two.configure(
        PARTITIONS,
        "rings.default.key_hash=fnv1a",
        "rings.default.replication_factor=2",
        "partition_rings.orders.key_hash=fnv1a");
    start(one, two);
    start(three);
    assertThat(settings(three)).isEqualTo(DEFAULT);

    two.stop();
    cluster.runFor(ofSeconds(10));
    assertThat(settings(three)).isEqualTo(TAKEN);
  }

  @Test
  void tokensOfAnEarlierReleaseKeepTheDefaults() throws IOException {
    Path folder = Files.createDirectories(two.disk.files().getPath("/var/lib/ring-daemon"));
    Files.writeString(folder.resolve("default.tokens.json"), "{\"tokens\":[1,2,3]}");
    one.configure(WRITTEN);
    start(one, two);
    two.stop();
    start(two);

    assertThat(settings(two)).isEqualTo(DEFAULT);
  }

  @Test
  void onlyANewHostTakesZoneAwareness() throws IOException {
    Path folder = Files.createDirectories(two.disk.files().getPath("/var/lib/ring-daemon"));
    Files.writeString(
        folder.resolve("default.tokens.json"),
        "{\"tokens\":[1,2,3],\"settings\":{\"replication_factor\":\"3\"}}");
    one.configure("rings.default.zone_awareness_enabled=true");
    start(one, three);
    start(two);

    assertThat(cluster.hosts)
        .extracting(it -> Insides.ring(it.daemon().orElseThrow(), "default").orElseThrow())
        .extracting(it -> it.member().ring().options().zoneAware())
        .containsExactly(true, false, true);
  }

  @Test
  void anObserverFollowsThem() {
    one.configure(WRITTEN);
    two.configure(
        PARTITIONS,
        "rings.default.register=false",
        "locks.enabled=false",
        "partition_rings.orders.register=false");
    start(one, two, three);

    assertThat(settings(two)).isEqualTo(TAKEN);
  }
}
