package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.Repeats;
import io.ringdaemon.daemon.cli.EmbeddedDaemon;
import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import io.ringdaemon.daemon.harness.StoreProcess;
import java.net.http.HttpRequest.BodyPublishers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Daemons without seeds that find each other in a real etcd or Consul. */
@Tag("slow")
@Tag("alone")
class JoinThroughStoreIT {
  private static final Duration SOON = Duration.ofMinutes(3);
  private static final String ADDRESSES = StoreProcess.PREFIX + "default/gossip/";
  private static final String RING = "--set=rings.default.";
  private static final String HEALTH = "/api/v1/health";
  private static final String NO_GOSSIP = "Gossip doesn't reach ";

  @TempDir Path folder;
  private final String key = newKey();

  private static String newKey() {
    byte[] bytes = new byte[32];
    new SecureRandom().nextBytes(bytes);
    return Base64.getEncoder().encodeToString(bytes);
  }

  private Path writeKey(String node, String text) throws Exception {
    return Files.writeString(folder.resolve(node + ".keys"), text);
  }

  private DaemonProcess start(
      Cluster cluster, StoreProcess store, String name, String gossipKey, String... more)
      throws Exception {
    List<String> options = new ArrayList<>(List.of(more));
    store.settings().forEach(it -> options.add(RING + "kvstore." + it));
    options.add(RING + "heartbeat_period=2s");
    options.add("--set=memberlist.join_through_store=true");
    options.add("--set=memberlist.encryption_keys_file=" + writeKey(name, gossipKey));
    return cluster.add(name, DaemonProcess.freePort(), options);
  }

  /** The status and body of the answer to a process that wants the ID "w". */
  private static String register(DaemonProcess node, String incarnation) throws Exception {
    String body = "{\"incarnation\": \"%s\", \"ttl\": \"10m\"}".formatted(incarnation);
    return node.ask(
            node.to("/api/v1/rings/cache/registrations/w")
                .header("Content-Type", "application/json")
                .PUT(BodyPublishers.ofString(body)))
        .map(answer -> answer.statusCode() + " " + answer.body())
        .orElse("503 no answer");
  }

  /** The first answer after the daemon has started. */
  private static String decided(DaemonProcess node, String incarnation) throws Exception {
    return Repeats.whileRefused(
        () -> register(node, incarnation), it -> it.matches("(?s)503 .*\"/problems/starting\".*"));
  }

  private static String health(DaemonProcess node) throws Exception {
    return node.ask(node.to(HEALTH)).map(answer -> answer.body()).orElse(NO_GOSSIP + "anybody");
  }

  @Test
  void anObserverFindsTheRingsDaemonInConsulAndKnowsItsRegistrations() throws Exception {
    try (StoreProcess store = StoreProcess.start("consul", folder);
        Cluster cluster = EmbeddedDaemon.cluster(folder)) {
      DaemonProcess first = start(cluster, store, "first", key);
      assertThat(decided(first, "a")).startsWith("200");
      DaemonProcess observer = start(cluster, store, "observer", key, RING + "register=false");
      assertThat(decided(observer, "b")).startsWith("409").contains("id-taken");

      store.server().clear();
      for (DaemonProcess node : cluster.nodes) {
        cluster.until(
            SOON, "written again", () -> store.server().get(ADDRESSES + node.name).isPresent());
      }
    }
  }

  @Test
  @Tag("thorough")
  void daemonsMeetThroughEtcdAndOneThatGossipCannotReachNeitherLeadsNorAdmits() throws Exception {
    try (StoreProcess store = StoreProcess.start("etcd", folder);
        Cluster cluster = EmbeddedDaemon.cluster(folder)) {
      for (String name : List.of("ring-1", "ring-2", "ring-3")) {
        start(cluster, store, name, key);
      }
      List<DaemonProcess> three = List.copyOf(cluster.nodes);
      DaemonProcess first = three.get(0);
      assertThat(decided(first, "a")).startsWith("200");
      for (DaemonProcess node : three) {
        cluster.until(
            SOON,
            "all know the owner",
            () -> node.json("/api/v1/rings/cache/owners?key=k").toString().contains("\"w\""));
      }
      assertThat(decided(three.get(1), "b")).startsWith("409");
      cluster.settled(three, SOON);
      DaemonProcess leader = cluster.lastingLeader(SOON);
      List<DaemonProcess> others = cluster.others(leader);

      writeKey(leader.name, newKey());
      leader.signal("HUP");
      cluster.until(
          SOON,
          "the leader gives way",
          () -> Files.readString(leader.log).contains("stepped down: it doesn't reach most"));
      cluster.until(SOON, "another leads", () -> othersLead(leader, three));
      DaemonProcess late = start(cluster, store, "late", newKey(), RING + "register=false");
      for (DaemonProcess node : others) {
        cluster.until(SOON, "it is named", () -> health(node).contains(NO_GOSSIP + leader.name));
      }
      cluster.until(
          SOON, "the newcomer says why", () -> health(late).contains(NO_GOSSIP + "ring-"));
      assertThat(register(late, "c")).startsWith("503").contains("waiting for gossip from ring-");
      assertThat(late.status("/ready")).isEqualTo(503);
      cluster.until(SOON, "another still leads", () -> othersLead(leader, three));

      for (DaemonProcess node : List.of(leader, late)) {
        writeKey(node.name, key);
        node.signal("HUP");
      }
      assertThat(cluster.lastingLeader(SOON)).isSameAs(leader);
      assertThat(decided(late, "c")).startsWith("409");
      for (DaemonProcess node : cluster.nodes) {
        cluster.until(SOON, "the warning ends", () -> !health(node).contains(NO_GOSSIP));
      }
    }
  }

  private static boolean othersLead(DaemonProcess former, List<DaemonProcess> all)
      throws InterruptedException {
    String leader = Cluster.agreedLeader(all);
    return leader != null && !leader.equals(former.name);
  }
}
