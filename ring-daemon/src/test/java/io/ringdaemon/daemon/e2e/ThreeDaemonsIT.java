package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.cli.EmbeddedDaemon;
import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * Three real processes on loopback: they elect a leader, and are killed, frozen, forgotten and
 * restarted. All tests share them.
 */
@Tag("slow")
@Tag("alone")
class ThreeDaemonsIT {
  private static final Duration START = Duration.ofMinutes(3);
  private static final Duration SOON = Duration.ofMinutes(1);

  /** Usually two seconds, but who stood still for a moment can't lead for up to 80 s. */
  private static final Duration MOVE = Duration.ofMinutes(3);

  /** How often a daemon compares everything with another one. */
  private static final Duration ANTI_ENTROPY = Duration.ofSeconds(1);

  private static final String OTHER_LABEL =
      "ring_daemon_mesh_dropped_frames_total{reason=\"label\"";

  /** How a lead ends that a stall has cost. */
  private static final List<String> LOST_TO_STALL =
      List.of("stepped down: this process stood still", "stepped down: another claimed");

  private static final String BEGAN = "The data directory is open.";

  @TempDir static Path folder;
  private static Cluster cluster;

  @BeforeAll
  static void start() throws IOException {
    cluster =
        Cluster.of(
            3, folder, "--set=memberlist.pull_push_interval=" + ANTI_ENTROPY.toSeconds() + "s");
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  /** A second lead that is lost to a stall would keep a process from leading for ten minutes. */
  @BeforeEach
  void restore() throws Exception {
    for (DaemonProcess node : cluster.nodes) {
      String log = Files.readString(node.log);
      String thisLife = log.substring(Math.max(0, log.lastIndexOf(BEGAN)));
      if (node.running() && LOST_TO_STALL.stream().anyMatch(thisLife::contains)) {
        node.signal("CONT");
        node.terminate();
        node.end();
      }
    }
    cluster.restore(START);
  }

  @Test
  void theOwnerOfTheLowestTokenLeadsOnEveryNode() throws Exception {
    cluster.until(
        MOVE,
        "the owner of the lowest token leads, and all say so",
        () -> {
          String leader = Cluster.agreedLeader(cluster.nodes);
          boolean right = leader != null;
          for (DaemonProcess node : cluster.nodes) {
            right &= Cluster.lowestTokenOwner(node.ring()).equals(leader);
            right &= node.saysItLeads() == node.name.equals(leader);
            right &= node.status("/leader") == (node.name.equals(leader) ? 200 : 503);
          }
          return right;
        });
    for (DaemonProcess node : cluster.nodes) {
      assertThat(node.status("/ready")).isEqualTo(200);
      assertThat(node.page("/ring")).contains("ring-1").contains("ring-2").contains("ring-3");
    }
  }

  @Test
  void aKilledLeaderIsReplacedForgottenStaysGoneAndComesBackWithItsTokens() throws Exception {
    DaemonProcess old = cluster.lastingLeader(MOVE);
    List<DaemonProcess> others = cluster.others(old);
    long epoch = epochOf(old);
    JsonNode tokens = old.instance(old.name).orElseThrow().path("tokens");
    old.kill();
    for (DaemonProcess node : others) {
      cluster.until(
          MOVE, "both name the dead one and the next leader", () -> shows(node, old, epoch));
    }

    DaemonProcess asleep = others.get(0);
    DaemonProcess awake = others.get(1);
    asleep.signal("STOP");
    assertThat(awake.forget(old.name).statusCode()).isEqualTo(302);
    cluster.until(SOON, "gone from the page", () -> gone(awake, old.name));
    asleep.signal("CONT");
    cluster.until(MOVE, "gone there too", () -> gone(asleep, old.name));
    cluster.always(
        ANTI_ENTROPY.multipliedBy(3),
        "it stays gone",
        () -> gone(awake, old.name) && gone(asleep, old.name));
    cluster.settled(others, START);

    old.start();
    cluster.settled(cluster.nodes, START);
    assertThat(awake.instance(old.name).orElseThrow().path("tokens")).isEqualTo(tokens);
  }

  /** Whether pages and API say that {@code dead} is down, why, and who leads since. */
  private static boolean shows(DaemonProcess node, DaemonProcess dead, long epoch)
      throws Exception {
    String ring = node.page("/ring");
    String members = node.page("/memberlist");
    if (ring.isEmpty() || members.isEmpty()) {
      return false; // no answer in time
    }
    assertThat(ring).as("the ring page keeps it").contains(dead.name);
    assertThat(members).as("so does the members page").contains(dead.name);
    List<DaemonProcess> living = cluster.others(dead);
    return living.stream().noneMatch(one -> ring.contains(one.name + " is down"))
        && ring.contains(dead.name + " is down.")
        && ring.contains("its node stopped answering")
        && node.instance(dead.name).orElseThrow().path("status").asString("").equals("down")
        && node.epoch() > epoch
        && living.stream().anyMatch(one -> ring.contains("<dd><bdi>" + one.name + "</bdi>"));
  }

  private static boolean gone(DaemonProcess node, String id) throws InterruptedException {
    return node.ring().has("instances")
        && node.instance(id).isEmpty()
        && !node.page("/ring").contains("value=\"" + id + "\"");
  }

  /** An epoch in which it leads. On a busy machine the latest one can be that of another node. */
  private static long epochOf(DaemonProcess leader) {
    return cluster.await(MOVE, leader.name + " leads", () -> leadsIn(leader), epoch -> epoch > 0);
  }

  /** The epoch in which it says that it leads; 0 if it doesn't. */
  private static long leadsIn(DaemonProcess node) throws InterruptedException {
    JsonNode said = node.json("/api/v1/rings/default/leader");
    return said.path("isLeader").asBoolean(false) ? said.path("epoch").asLong() : 0;
  }

  /** Who says that it leads, with its epoch. The nodes are asked one after the other. */
  private static List<String> claims() throws InterruptedException {
    List<String> claims = new ArrayList<>();
    for (DaemonProcess node : cluster.nodes) {
      long epoch = leadsIn(node);
      if (epoch > 0) {
        claims.add(node.name + " " + epoch);
      }
    }
    return claims;
  }

  private static void newLeader(List<DaemonProcess> some, String old) {
    cluster.until(
        MOVE,
        "another leader than " + old,
        () -> {
          String now = Cluster.agreedLeader(some);
          return now != null && !now.equals(old);
        });
  }

  @Test
  void aFrozenLeaderIsReplacedAndNeverSaysThatItLeadsWhenItWakes() throws Exception {
    DaemonProcess old = cluster.lastingLeader(MOVE);
    List<DaemonProcess> others = cluster.others(old);
    long epoch = epochOf(old);
    old.signal("STOP");
    newLeader(others, old.name);
    long next = others.get(0).epoch();
    assertThat(next).isGreaterThan(epoch);
    for (DaemonProcess node : others) {
      cluster.until(SOON, "it is down", () -> node.page("/ring").contains(old.name + " is down."));
    }
    old.signal("CONT");
    cluster.until(
        SOON,
        "its first answer",
        () -> {
          JsonNode first = old.json("/api/v1/rings/default/leader");
          if (first.path("isLeader").asBoolean(false)) { // asked so late that it was elected again
            assertThat(first.path("epoch").asLong())
                .as("it says that it leads")
                .isGreaterThan(next);
          }
          return first.has("epoch");
        });
    cluster.always(
        Duration.ofSeconds(3),
        "never two say that they lead",
        () -> {
          List<String> claims = claims();
          if (claims.size() > 1) { // the lead may have moved between two requests
            claims.retainAll(claims());
          }
          assertThat(claims).hasSizeLessThan(2);
          return true;
        });
  }

  @Test
  void oneForgottenWhileFrozenComesBackAndBothReportIt() throws Exception {
    DaemonProcess frozen = cluster.node("ring-3");
    DaemonProcess awake = cluster.node("ring-1");
    frozen.signal("STOP");
    cluster.until(
        SOON, "it is down", () -> awake.page("/ring").contains(frozen.name + " is down."));
    assertThat(awake.forget(frozen.name).statusCode()).isEqualTo(302);
    cluster.until(SOON, "it is gone", () -> awake.instance(frozen.name).isEmpty());
    assertThat(awake.page("/ring")).contains("forgotten by 127.0.0.1");
    frozen.signal("CONT");
    cluster.settled(cluster.nodes, START);
    cluster.until(
        SOON,
        "page and API report both",
        () -> reports(awake.page("/ring")) && reports(awake.page("/api/v1/rings/default/events")));
  }

  private static boolean reports(String text) {
    return text.contains("forgotten by 127.0.0.1") && text.contains("joined");
  }

  @Test
  void aStoppedLeaderIsSeenLeavingThenGoneAndAnotherLeads() throws Exception {
    DaemonProcess old = cluster.lastingLeader(MOVE);
    List<DaemonProcess> others = cluster.others(old);
    old.signal("TERM");
    for (DaemonProcess node : others) {
      cluster.until(
          SOON,
          "LEAVING, if only for half a second",
          () -> node.state(old.name).equals("LEAVING") || gone(node, old.name));
    }
    newLeader(others, old.name);
    for (DaemonProcess node : others) {
      cluster.until(SOON, "gone", () -> gone(node, old.name));
    }
    assertThat(old.end()).isZero();
    for (DaemonProcess node : others) {
      cluster.until(SOON, "it left", () -> status(node, old).equals("left"));
    }
  }

  /** The status of a node of the mesh, of its last life. */
  private static String status(DaemonProcess asked, DaemonProcess node)
      throws InterruptedException {
    String status = "";
    for (JsonNode member : asked.json("/api/v1/members").path("members")) {
      if (member.path("name").asString("").equals(node.name)) {
        status = member.path("status").asString("");
      }
    }
    return status;
  }

  @Test
  void aLeaderWithACorruptEpochFileDoesNotLeadUntilTheFileIsFixed() throws Exception {
    DaemonProcess old = cluster.lastingLeader(MOVE);
    DaemonProcess other = cluster.others(old).get(0);
    Path file = old.dataDir.resolve("default.epoch");
    old.kill();
    Files.writeString(file, "seven\n");
    old.start();
    cluster.settled(cluster.nodes, START);
    cluster.lasting(
        Duration.ofSeconds(7), // it would lead again after five
        "another one leads",
        () -> !old.leader().isEmpty() && !old.leader().equals(old.name));
    assertThat(old.json("/api/v1/rings/default/leader").path("obstacle").asString(""))
        .contains(file.toString())
        .contains("\"seven\"")
        .contains("write the highest epoch");
    assertThat(old.page("/ring")).contains("default.epoch").contains("not eligible to lead");
    assertThat(Files.readString(file)).isEqualTo("seven\n");
    Files.writeString(file, other.epoch() + "\n");
    cluster.until(MOVE, "it leads again", () -> other.leader().equals(old.name));
    assertThat(old.epoch()).isGreaterThan(1);
  }

  @Test
  void anIslandOfTheSameLabelMergesAfterJoinAndOneOfAnotherNeverDoes() throws Exception {
    DaemonProcess one = cluster.nodes.get(0);
    try (Cluster islands = EmbeddedDaemon.cluster(folder)) {
      DaemonProcess two = islands.add("two", DaemonProcess.freePort(), List.of());
      DaemonProcess stranger =
          islands.add(
              "stranger",
              DaemonProcess.freePort(),
              List.of(
                  "--join=127.0.0.1:" + one.gossipPort, "--set=memberlist.cluster_label=other"));
      islands.settled(List.of(two), START);
      String instances = "/api/v1/rings/default/instances/"; // it gives nobody its tokens
      islands.until(
          START,
          "ACTIVE",
          () -> stranger.json(instances + "stranger").path("state").asString("").equals("ACTIVE"));
      assertThat(Commands.run(two, "join 127.0.0.1:" + one.gossipPort)).startsWith("0 ");
      List<DaemonProcess> merged = new ArrayList<>(cluster.nodes);
      merged.add(two);
      cluster.settled(merged, START);
      double refused = one.metric(OTHER_LABEL);
      cluster.until(SOON, "it tries again", () -> one.metric(OTHER_LABEL) > refused);
      assertThat(one.instance("stranger")).isEmpty();
      assertThat(stranger.status(instances + "ring-1")).isEqualTo(404);
      assertThat(stranger.leader()).isEmpty();
      assertThat(stranger.page("/ring")).contains("label");
      two.terminate(); // leaves the ring to the other tests
      assertThat(two.end()).isZero();
    }
  }
}
