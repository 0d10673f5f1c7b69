package io.ringdaemon.daemon.interop;

import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import io.ringdaemon.feature.pairs.WriteRequests;
import io.ringdaemon.feature.pairs.WriteRequests.Series;
import java.net.http.HttpRequest.BodyPublishers;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import tools.jackson.databind.JsonNode;

/** {@code ring-daemon attach} to a real Mimir and a Loki in one gossip cluster. */
final class MimirChecks implements AutoCloseable {
  private static final Duration START = Duration.ofMinutes(4);
  private static final Duration SOON = Duration.ofMinutes(1);
  private static final String DEAD = "mimir-b";

  private final Interop interop;
  private final Path folder;
  private final Cluster cluster;
  private final int seed = DaemonProcess.freePort();

  MimirChecks(Interop interop, Path folder) {
    this.interop = interop;
    this.folder = folder;
    this.cluster = new Cluster(folder);
  }

  void make() throws Exception {
    try (MimirProcess mimir = MimirProcess.start("mimir-a", "all", folder, seed, seed);
        LokiProcess loki =
            LokiProcess.gossiping(
                "loki",
                "compactor,query-scheduler",
                folder,
                DaemonProcess.freePort(),
                seed,
                "loki/")) {
      cluster.until(START, "Mimir is ready", () -> mimir.status("/ready") == 200);
      DaemonProcess observer = AttachChecks.attach(cluster, folder, seed, List.of());
      interop.check(
          "mimir",
          "attach shows the rings of Mimir and Loki as they do",
          () -> {
            for (String ring : MimirProcess.PAGES.keySet()) {
              same(observer, ring, () -> mimir.shards(ring));
            }
            same(observer, "loki-compactor", () -> loki.shards("compactor"));
            same(observer, "loki-scheduler", () -> loki.shards("scheduler"));
            return String.join(", ", MimirProcess.PAGES.keySet()) + " of Mimir";
          });
      interop.check(
          "mimir",
          "attach shows the replicas that Mimir elects",
          () -> {
            cluster.until(SOON, "a is elected", () -> elected(mimir, observer, "a"));
            Duration failover =
                cluster.until(SOON, "b is elected", () -> elected(mimir, observer, "b"));
            return "the other one after %d s".formatted(failover.toSeconds());
          });
      interop.check(
          "mimir",
          "a dead Mimir is forgotten here and gone there",
          () -> forgotten(mimir, observer));
    }
  }

  private interface Shards {
    Map<String, JsonNode> now() throws Exception;
  }

  private void same(DaemonProcess observer, String ring, Shards theirs) {
    cluster.until(
        SOON,
        "the same shards of " + ring,
        () -> {
          Map<String, JsonNode> expected = theirs.now();
          return !expected.isEmpty() && AttachChecks.shards(observer, ring).equals(expected);
        });
  }

  /** Sends samples of a replica. Whether it is elected, and our page says the same as Mimir's. */
  private static boolean elected(MimirProcess mimir, DaemonProcess observer, String replica)
      throws Exception {
    String[] labels = {"__name__", "up", "__replica__", replica, "cluster", "prod"};
    byte[] samples = WriteRequests.compressed(Series.of(Instant.now().toEpochMilli(), labels));
    mimir.post(
        "/api/v1/push",
        BodyPublishers.ofByteArray(samples),
        "Content-Type",
        "application/x-protobuf",
        "Content-Encoding",
        "snappy");
    JsonNode theirs = mimir.json("/distributor/ha_tracker").path("elected").path(0);
    JsonNode ours =
        observer
            .ask(observer.to("/ha").header("Accept", "application/json"))
            .map(answer -> DaemonProcess.JSON.readTree(answer.body()))
            .orElseThrow()
            .path("clusters")
            .path(0);
    return theirs.path("replica").asString("").equals(replica)
        && ours.path("replica").asString("").equals(replica)
        && ours.path("cluster").equals(theirs.path("cluster"))
        && ours.path("tenant").equals(theirs.path("userID"))
        && time(ours, "electedAt").equals(time(theirs, "lastElectionTime"))
        && time(ours, "lastSeenAt").equals(time(theirs, "electedLastSeenTime"));
  }

  private static Instant time(JsonNode replica, String field) {
    return Instant.parse(replica.path(field).asString(""));
  }

  private String forgotten(MimirProcess mimir, DaemonProcess observer) throws Exception {
    try (MimirProcess dead =
        MimirProcess.start(DEAD, "compactor", folder, DaemonProcess.freePort(), seed)) {
      cluster.until(
          START,
          "all see " + dead.id,
          () ->
              mimir.shards("compactor").containsKey(DEAD)
                  && AttachChecks.shards(observer, "compactor").containsKey(DEAD));
    }
    int status = observer.forget("compactor", DEAD).statusCode();
    if (status != 302) {
      throw new AssertionError("our answer is " + status);
    }
    Duration took =
        cluster.until(SOON, "it is gone", () -> !mimir.shards("compactor").containsKey(DEAD));
    cluster.always(
        Duration.ofSeconds(5),
        "it stays away",
        () ->
            !mimir.shards("compactor").containsKey(DEAD)
                && !AttachChecks.shards(observer, "compactor").containsKey(DEAD));
    return "after %d ms".formatted(took.toMillis());
  }

  @Override
  public void close() {
    cluster.close();
  }
}
