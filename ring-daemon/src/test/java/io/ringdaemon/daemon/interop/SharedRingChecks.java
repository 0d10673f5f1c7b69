package io.ringdaemon.daemon.interop;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import io.ringdaemon.daemon.harness.StoreProcess;
import io.ringdaemon.model.RingDesc;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;

/**
 * The checks of a ring in a store, in which both another program and a daemon have an instance.
 *
 * @param ring its name in the daemons
 * @param ours has the instance "ours" there
 * @param looker only observes it
 */
record SharedRingChecks(
    Cluster cluster, Partner partner, String ring, DaemonProcess ours, DaemonProcess looker) {
  private static final Duration SOON = Duration.ofMinutes(4);

  String oursShowsThere() {
    awaitActive(ours.name);
    cluster.until(
        SOON,
        "the page names it",
        () -> partner.page(ring).contains(">ours<") && partner.shards(ring).size() == 2);
    partner.awaitSameShards(cluster, looker, ring);
    return "";
  }

  String forgottenThere(String id) throws InterruptedException {
    assertThat(partner.forget(ring, id)).isEqualTo(302);
    return awaitGone(id);
  }

  /** Kills a second process of the other program. */
  String forgottenHere(Partner second) throws InterruptedException {
    try (second) {
      awaitActive(second.id);
    }
    assertThat(looker.forget(ring, second.id).statusCode()).isEqualTo(302);
    return awaitGone(second.id);
  }

  String oursComesBack() throws InterruptedException {
    JsonNode before = partner.shards(ring).get(ours.name);
    String registered = "registered_timestamp";
    assertThat(partner.forget(ring, ours.name)).isEqualTo(302);
    cluster.until(
        SOON,
        "it is back",
        () -> {
          JsonNode after = partner.shards(ring).get(ours.name);
          return after != null
              && !after.path(registered).equals(before.path(registered))
              && after.path("tokens").equals(before.path("tokens"));
        });
    awaitActive(ours.name);
    return "token " + before.path("tokens");
  }

  /** Looks at each value that the ring has had in that time. */
  String noUpdateLost(StoreProcess.History history, long seconds) throws Exception {
    partner.assertRuns();
    List<RingDesc> values = history.values();
    boolean keepsVersions = !(partner instanceof CortexProcess); // Cortex lacks that field
    Heartbeats heartbeats =
        new Heartbeats(List.of(ours.name, partner.id), history.complete(), keepsVersions);
    values.forEach(heartbeats::next);
    history.close();
    return "%d s, %d values, %s; tried again: ours %.0f, theirs %d"
        .formatted(
            seconds,
            values.size(),
            heartbeats.summary(seconds),
            ours.metric("ring_daemon_store_conflicts_total"),
            partner.conflicts());
  }

  void awaitActive(String id) {
    cluster.until(
        SOON,
        id + " is ACTIVE in " + ring,
        () ->
            pages()
                .allMatch(page ->
                    page.containsKey(id)
                        && page.get(id).path("state").asString("").equals("ACTIVE")));
  }

  String awaitGone(String id) {
    cluster.until(
        SOON,
        id + " is gone from " + ring,
        () -> pages().allMatch(page -> page.containsKey(partner.id) && !page.containsKey(id)));
    return "";
  }

  /** The instances by ID, as each process that still runs shows them. */
  private Stream<Map<String, JsonNode>> pages() throws InterruptedException {
    return Stream.of(
        partner.shards(ring),
        Partner.shards(looker, ring),
        Partner.shards(ours.running() ? ours : looker, ring));
  }
}
