package io.ringdaemon.daemon.e2e;

import static io.ringdaemon.daemon.harness.Releases.PRESENT;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.FreePorts;
import io.ringdaemon.Sample;
import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import io.ringdaemon.daemon.harness.Releases;
import io.ringdaemon.store.etcd.EtcdServer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * A cluster of the last release that has written none of the options whose defaults have changed.
 */
@Tag("slow")
@Tag("release")
class DefaultsUpgradeIT {
  private static final Duration LIMIT = Duration.ofMinutes(2);
  private static final String LOCK = "/v1/kv/lead";

  @TempDir Path folder;

  enum Setup {
    TWO_HOSTS,
    VOTERS,
    ETCD
  }

  static List<Setup> setups() {
    return Sample.of(List.of(Setup.values()), 3, 0);
  }

  @ParameterizedTest
  @MethodSource("setups")
  void noKeyMovesAndNoLockIsLostAndTheNewDefaultsTakeEffect(Setup setup) throws Exception {
    Path released = Releases.last();
    try (EtcdServer etcd = EtcdServer.start(folder);
        Cluster cluster = new Cluster(folder);
        MixedJobs jobs = new MixedJobs(cluster, folder, released)) {
      List<String> names =
          List.of("one", "two", "three").subList(0, setup == Setup.TWO_HOSTS ? 2 : 3);
      List<Integer> ports = names.stream().map(any -> FreePorts.one()).toList();
      for (int i = 0; i < names.size(); i++) {
        cluster.addProcess(
            released, names.get(i), FreePorts.one(), ports.get(i), options(setup, ports, etcd));
      }
      cluster.settled(cluster.nodes, LIMIT);
      DaemonProcess first = cluster.node("one");
      String session =
          first.change("PUT", "/v1/session/create", "{\"NodeChecks\": []}").path("ID").asString();
      assertThat(first.change("PUT", LOCK + "?acquire=" + session, "me").asBoolean()).isTrue();
      List<String> owners = owners(first);
      jobs.start();

      for (DaemonProcess node : cluster.nodes) {
        node.terminate();
        assertThat(node.end()).isZero();
        node.start(PRESENT);
        cluster.settled(cluster.nodes, LIMIT);
        jobs.replace(node.name, PRESENT);
        jobs.check(node, PRESENT);
        for (DaemonProcess any : cluster.nodes) {
          assertThat(owners(any)).isEqualTo(owners);
          cluster.until(
              LIMIT,
              any.name + " shows the lock",
              () -> any.json(LOCK).toString().contains(session));
          cluster.until(
              LIMIT,
              any.name + " doesn't mind the mix",
              () -> !any.page("/api/v1/health").contains("locks.strong"));
        }
      }

      String expected = setup == Setup.TWO_HOSTS ? "advisory" : "strong";
      cluster.until(
          LIMIT, "locks are " + expected, () -> strength(first).equals(Optional.of(expected)));
      assertThat(first.json(LOCK).toString()).contains(session);
      assertThat(first.json("/api/v1/rings/default").required("restartGraceMillis").asInt())
          .isEqualTo(30_000);
    }
  }

  private static Optional<String> strength(DaemonProcess node) throws InterruptedException {
    return node.ask(node.to(LOCK)).flatMap(it -> it.headers().firstValue("X-Ring-Daemon-Locks"));
  }

  private static List<String> owners(DaemonProcess node) throws InterruptedException {
    List<String> owners = new ArrayList<>();
    for (int i = 0; i < 50; i++) {
      var ids =
          node.json("/api/v1/rings/default/owners?op=live&key=user-" + i).findValuesAsString("id");
      assertThat(ids).isNotEmpty();
      owners.add(ids.toString());
    }
    return owners;
  }

  private static List<String> options(Setup setup, List<Integer> ports, EtcdServer etcd) {
    List<String> addresses = ports.stream().map(port -> "127.0.0.1:" + port).toList();
    List<String> options = new ArrayList<>(List.of("--set=locks.enabled=true"));
    addresses.forEach(address -> options.add("--join=" + address));
    if (setup == Setup.VOTERS) {
      options.add("--set=rings.default.leader_election.voters=" + addresses);
    } else if (setup == Setup.ETCD) {
      options.add("--set=memberlist.join_through_store=true");
      options.add(
          "--set=rings.default.kvstore={store: etcd, etcd: {endpoints: [%s]}}"
              .formatted(etcd.endpoint()));
    }
    return options;
  }
}
