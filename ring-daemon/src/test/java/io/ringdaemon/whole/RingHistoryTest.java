package io.ringdaemon.whole;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.attribute.FileTime;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/** What any daemon can tell an operator about a ring's past. */
@Tag("slow")
class RingHistoryTest {
  private static final String RING = "/api/v1/rings/default";

  /** Oldest first. */
  private static List<JsonNode> events(SimHost at, String ring, String instance, String text) {
    return at.get(ring + "/events")
        .path("events")
        .valueStream()
        .filter(it -> it.path("instanceId").asString("").equals(instance))
        .filter(it -> it.path("text").asString().startsWith(text))
        .toList()
        .reversed();
  }

  private static List<JsonNode> events(SimHost at, SimHost about, String text) {
    return events(at, RING, about.name, text);
  }

  private static double moved(JsonNode it) {
    return it.path("movedShare").asDouble();
  }

  private static void reboot(SimHost host, boolean inOrder) {
    if (inOrder) {
      host.stop();
    } else {
      host.powerOff();
    }
    host.cluster.runFor(ofMinutes(1));
    host.start();
    host.cluster.runFor(ofSeconds(90));
  }

  @ParameterizedTest
  @ValueSource(longs = {0, 1, 2})
  void afterANightOfRebootsEveryDaemonKnowsWhoDiedWhoForgotItAndWhatMoved(long seed) {
    try (WholeCluster cluster =
        new WholeCluster(seed, Layout.FIVE_HOSTS, "rings.default.auto_forget.after=24h").start()) {
      cluster.runFor(ofMinutes(1));
      SimHost dead = cluster.hosts.get(1);
      SimHost absent = cluster.hosts.get(2);
      SimHost operated = cluster.hosts.get(3);
      List<SimHost> living = cluster.others(dead);
      absent.stop();
      cluster.runFor(ofMinutes(1));
      double preview = moved(operated.get(RING + "/preview?without=" + dead));

      dead.powerOff();
      cluster.runFor(ofMinutes(2));
      reboot(operated, true); // it finds the dead instance
      operated.change("DELETE", RING + "/instances/" + dead, "");
      cluster.runFor(ofMinutes(1));
      absent.start();
      cluster.runFor(ofMinutes(1));
      living.forEach(it -> reboot(it, it != operated));
      living.forEach(SimHost::powerOff);
      living.forEach(SimHost::start);
      SimHost added = cluster.addHost();
      added.start();
      cluster.runFor(ofMinutes(2));

      assertThat(preview).isGreaterThan(0.1);
      for (SimHost host : cluster.others(dead)) {
        List<JsonNode> deaths = events(host, dead, "is down");
        assertThat(deaths).as("deaths at %s", host).hasSize(1);
        assertThat(moved(deaths.getFirst())).isCloseTo(preview, within(1e-9));
        assertThat(events(host, dead, "was forgotten by 127.0.0.1")).as(host.name).hasSize(1);
        assertThat(events(host, dead, "joined")).as(host.name).hasSizeLessThan(2);
        assertThat(host.ask("GET", "/ring?events=all&q=" + dead, "").body())
            .contains("was forgotten by", "of the keys moved");
      }
    }
  }

  @Test
  void aRestartInventsNoEventAndAClusterAtRestWritesNone() throws IOException {
    try (WholeCluster cluster = new WholeCluster(0, Layout.THREE_VOTERS).start()) {
      SimHost leader = cluster.leader();
      SimHost restarted = cluster.others(leader).getFirst();
      String cache = "/api/v1/rings/cache";
      leader.change("PUT", cache + "/registrations/c", "{'incarnation':'1','port':80,'ttl':'10m'}");
      cluster.runFor(ofMinutes(1));
      List<JsonNode> ofLeader = events(restarted, leader, "");
      List<JsonNode> ofProcess = events(restarted, cache, "c", "");

      restarted.stopForRestart();
      restarted.start();
      cluster.runFor(ofMinutes(1));

      assertThat(events(restarted, leader, "")).isNotEmpty().isEqualTo(ofLeader);
      assertThat(events(restarted, cache, "c", "")).isNotEmpty().isEqualTo(ofProcess);
      FileTime written = lastWrite(restarted);
      cluster.runFor(ofMinutes(5));
      assertThat(lastWrite(restarted)).isEqualTo(written);
    }
  }

  private static FileTime lastWrite(SimHost host) throws IOException {
    return Files.getLastModifiedTime(host.disk.files().getPath("/var/lib/ring-daemon/events"));
  }

  @Test
  void everyDaemonNamesWhoAskedAlsoOneThatWasCutOff() {
    try (WholeCluster cluster = new WholeCluster(0, Layout.FIVE_HOSTS).start()) {
      cluster.runFor(ofMinutes(1));
      SimHost drained = cluster.hosts.get(0);
      SimHost cutOff = cluster.hosts.get(4);
      SimHost leaving = cluster.hosts.get(1);
      double preview = moved(drained.get(RING + "/preview?without=" + drained));
      assertThat(drained.get("/api/v1/drain/check").path("moves").toString())
          .contains("%.1f%% of the keys of the ring default, to ".formatted(100 * preview));

      drained.drain();
      cluster.others(cutOff).forEach(it -> cluster.cut(it, cutOff));
      cluster.runFor(ofMinutes(1));
      drained.undoDrain();
      cluster.runFor(ofMinutes(1));
      cluster.repairNetwork();
      cluster.runFor(ofMinutes(2));
      leaving.change("POST", "/api/v1/leave", "");
      cluster.runFor(ofSeconds(10));

      for (SimHost host : cluster.others(leaving)) {
        assertThat(events(host, drained, "was drained by 127.0.0.1")).as(host.name).hasSize(1);
        assertThat(events(host, drained, "had its drain undone by")).as(host.name).hasSize(1);
        assertThat(events(host, leaving, "was asked to leave by")).as(host.name).hasSize(1);
        assertThat(moved(events(host, drained, "is drained").getFirst()))
            .isCloseTo(preview, within(1e-9));
      }
    }
  }
}
