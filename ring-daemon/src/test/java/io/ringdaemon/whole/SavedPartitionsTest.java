package io.ringdaemon.whole;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.assembly.Insides;
import io.ringdaemon.daemon.runtime.RingStore;
import io.ringdaemon.daemon.runtime.RingValue;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.InstanceState;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Two hosts own a partition each. The second is inactive and locked. */
@Tag("slow")
class SavedPartitionsTest {
  private static final String ORDERS = "/api/v1/partition-rings/orders";

  private final WholeCluster cluster =
      new WholeCluster(
          1,
          Layout.TWO_HOSTS,
          "memberlist.tombstone_retention=10m",
          "partition_rings.orders={key_hash: mixed, delete_inactive_partition_after: 12m}");
  private final SimHost one = cluster.hosts.get(0);
  private final SimHost two = cluster.hosts.get(1);

  @BeforeEach
  void lockAPartition() {
    cluster.start().runFor(ofSeconds(20));
    cluster.hosts.forEach(host -> host.slowDisk(Duration.ofMillis(200)));
    one.change("PUT", ORDERS + "/partitions/2", "{'state': 'inactive', 'locked': true}");
  }

  @AfterEach
  void close() {
    cluster.close();
  }

  private void start(SimHost... hosts) {
    Stream.of(hosts).forEach(SimHost::start);
    cluster.runFor(ofSeconds(40));
  }

  private static List<String> partitions(SimHost host) {
    return host.get(ORDERS)
        .required("partitions")
        .valueStream()
        .map(it ->
            it.required("state").asString() + (it.required("locked").asBoolean() ? " locked" : ""))
        .toList();
  }

  /** After 15 minutes the copies are old, and the partition is due to be deleted. */
  @ParameterizedTest
  @ValueSource(ints = {0, 15})
  void stateAndLockSurviveAPowerLossRightAfterTheChange(int minutesOff) {
    cluster.hosts.forEach(SimHost::powerOff);
    cluster.runFor(ofMinutes(minutesOff));
    start(one);
    start(two);

    assertThat(partitions(two))
        .containsExactly("active", "inactive locked")
        .isEqualTo(partitions(one));
  }

  @Test
  void anOldCopyDoesNotBringBackARemovedPartition() {
    cluster.runFor(ofSeconds(5));
    two.stop();
    one.change("DELETE", ORDERS + "/partitions/2", "");
    cluster.runFor(ofMinutes(15));
    two.configure(
        "memberlist.tombstone_retention=10m",
        "partition_rings.orders={key_hash: mixed, partitions: [1]}");
    start(two);

    assertThat(partitions(two)).containsExactly("active");
  }

  @Test
  void aRingWithAnotherProgramIsNotRestored() {
    InstanceDesc foreign =
        InstanceDesc.of("ingester-0", "192.0.2.9:9095", "")
            .withState(InstanceState.ACTIVE)
            .withTimestamp(cluster.time.now().getEpochSecond(), 0);
    RingStore store = Insides.ring(one.daemon().orElseThrow(), "default").orElseThrow().store();
    one.loop()
        .execute(() -> {
          var _ =
              store.store().cas(RingValue.INSTANCES.key(store.key()), ring -> ring.with(foreign));
        });
    cluster.runFor(ofSeconds(5));
    cluster.hosts.forEach(SimHost::powerOff);
    start(one);

    assertThat(partitions(one)).containsExactly("active");
  }
}
