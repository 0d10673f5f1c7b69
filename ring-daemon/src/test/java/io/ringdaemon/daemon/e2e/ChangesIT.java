package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.Repeats;
import io.ringdaemon.Stalls;
import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import io.ringdaemon.daemon.harness.Requests;
import java.io.IOException;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Changes made over HTTP through any of three real daemons, which all tests share. */
@Tag("slow")
class ChangesIT {
  private static final Duration START = Duration.ofMinutes(3);
  private static final Duration SOON = Duration.ofMinutes(1);

  @TempDir static Path folder;
  private static Cluster cluster;

  private final AtomicInteger unanswered = new AtomicInteger();

  @BeforeAll
  static void start() throws IOException {
    cluster = Cluster.of(3, folder);
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @BeforeEach
  void restore() throws Exception {
    cluster.restore(START);
  }

  private static HttpRequest.Builder readOnlyRequest(DaemonProcess through, String id, boolean on) {
    return through
        .to("/api/v1/rings/default/instances/" + id + "/read-only")
        .PUT(BodyPublishers.ofString(Boolean.toString(on)));
  }

  /** A machine under load may answer late; a retry under the same key repeats nothing. */
  private static void untilDone(DaemonProcess through, String id, boolean on) throws Exception {
    untilDone(through, id, on, UUID.randomUUID().toString());
  }

  private static void untilDone(DaemonProcess through, String id, boolean on, String key)
      throws Exception {
    var answer = Requests.send(readOnlyRequest(through, id, on).header("Idempotency-Key", key));
    assertThat(answer.statusCode()).as(answer.body()).isEqualTo(204);
  }

  /** How many changes each node has carried out. */
  private static List<Double> carriedOut() throws InterruptedException {
    List<Double> carriedOut = new ArrayList<>();
    for (DaemonProcess node : cluster.nodes) {
      carriedOut.add(node.metric("ring_daemon_changes_carried_out_total"));
    }
    return carriedOut;
  }

  private static double sum(List<Double> numbers) {
    return numbers.stream().mapToDouble(Double::doubleValue).sum();
  }

  private static boolean isReadOnly(DaemonProcess node, String id) throws InterruptedException {
    return node.instance(id).orElseThrow().path("readOnly").asBoolean(false);
  }

  private static void together(List<Callable<Void>> work) throws Exception {
    ExecutorService threads = Executors.newFixedThreadPool(work.size());
    try {
      for (Future<Void> one : threads.invokeAll(work, 5, TimeUnit.MINUTES)) {
        one.get();
      }
    } finally {
      threads.shutdownNow();
    }
  }

  @Test
  void threeHundredThroughThreeNodesAreAllDoneAndAllAgree() throws Exception {
    List<Callable<Void>> work = new ArrayList<>();
    for (int thread = 0; thread < 50; thread++) {
      Random chance = new Random(thread);
      work.add(() -> {
        for (int i = 0; i < 6; i++) {
          DaemonProcess through = cluster.nodes.get(chance.nextInt(3));
          String id = cluster.nodes.get(chance.nextInt(3)).name;
          untilDone(through, id, chance.nextBoolean());
        }
        return null;
      });
    }
    double before = sum(carriedOut());
    together(work);
    assertThat(sum(carriedOut()) - before)
        .isGreaterThanOrEqualTo(300); // more: a leader was silent for a second
    awaitOneVersion();
  }

  private static void awaitOneVersion() {
    cluster.until(
        SOON,
        "one version everywhere",
        () -> {
          String version = cluster.nodes.get(0).ring().path("hash").asString("");
          for (DaemonProcess node : cluster.nodes) {
            if (!node.ring().path("hash").asString("-").equals(version)) {
              return false;
            }
          }
          return true;
        });
  }

  /**
   * Flips each instance 15 times. Returns the flags that must result, which can't be predicted if a
   * change gets no answer or the leader changes.
   */
  private Map<String, Boolean> flipAll() throws Exception {
    awaitOneVersion(); // the last change of another test or attempt may still be on its way
    unanswered.set(0);
    List<Double> before = carriedOut();
    Map<String, Boolean> expected = new TreeMap<>();
    List<Callable<Void>> work = new ArrayList<>();
    for (int i = 0; i < 9; i++) {
      DaemonProcess through = cluster.nodes.get(i % 3);
      String id = cluster.nodes.get(i / 3).name;
      Random chance = new Random(i);
      expected.put(id, !isReadOnly(through, id)); // after 15 flips
      work.add(() -> flip(through, id, 5, chance));
    }
    together(work);
    List<Double> after = carriedOut();
    long nodesAtWork =
        IntStream.range(0, after.size()).filter(i -> after.get(i) > before.get(i)).count();
    assertThat(nodesAtWork).as("nodes that made changes").isOne();
    assertThat(unanswered).as("changes without an answer").hasValue(0);
    return expected;
  }

  @Test
  void changesBasedOnWhatWasReadOverwriteNothingAndAStaleOneIsTold() throws Exception {
    Map<String, Boolean> expected =
        Stalls.callAgainIfStalled(Duration.ofMillis(500), this::flipAll);
    for (DaemonProcess node : cluster.nodes) {
      for (Map.Entry<String, Boolean> one : expected.entrySet()) {
        cluster.until(
            SOON,
            one.getKey() + " read-only: " + one.getValue(),
            () -> isReadOnly(node, one.getKey()) == one.getValue());
      }
    }

    DaemonProcess asked = cluster.nodes.get(1);
    cluster.until(
        SOON,
        "a stale change is told the version that the others have",
        () -> {
          HttpResponse<String> stale =
              asked
                  .ask(
                      readOnlyRequest(asked, "ring-1", true)
                          .header("If-Match", "\"0000000000000000\""))
                  .orElseThrow();
          if (stale.statusCode() == 504) {
            return false;
          }
          assertThat(stale.statusCode()).isEqualTo(412);
          assertThat(stale.headers().firstValue("ETag")).isPresent();
          String told = DaemonProcess.JSON.readTree(stale.body()).path("hash").asString("");
          return told.equals(cluster.nodes.get(0).ring().path("hash").asString("-"));
        });
  }

  /** Reads, flips if it is still so, and reads again if not. */
  private Void flip(DaemonProcess through, String id, int times, Random chance)
      throws InterruptedException {
    int left = times;
    while (left > 0) {
      JsonNode ring = through.ring();
      boolean on = false;
      for (JsonNode instance : ring.path("instances")) {
        if (instance.path("id").asString("").equals(id)) {
          on = instance.path("readOnly").asBoolean(false);
        }
      }
      String tag = "\"" + ring.path("hash").asString("") + "\"";
      int status =
          through
              .ask(readOnlyRequest(through, id, !on).header("If-Match", tag))
              .map(HttpResponse::statusCode)
              .orElse(504);
      assertThat(status).isIn(204, 412, 504);
      left -= status == 412 ? 0 : 1;
      unanswered.addAndGet(status == 504 ? 1 : 0);
      TimeUnit.MILLISECONDS.sleep(chance.nextInt(20));
    }
    return null;
  }

  @Test
  void aSilentLeaderIsPassedOverARetryRepeatsNothingAndResigningMovesTheLead() throws Exception {
    DaemonProcess asked = cluster.others(cluster.leader()).get(0);

    untilDone(asked, asked.name, false, "once");
    untilDone(asked, asked.name, true);
    for (int i = 0; i < 2; i++) {
      untilDone(asked, asked.name, false, "once");
    }
    assertThat(isReadOnly(asked, asked.name)).as("the later change stays").isTrue();

    long epoch = resign(asked);
    cluster.until(
        SOON,
        "another leads",
        () -> Cluster.agreedLeader(cluster.nodes) != null && asked.epoch() > epoch);

    cluster.settled(cluster.nodes, START);
    DaemonProcess frozen = cluster.leader();
    DaemonProcess other = cluster.others(frozen).get(0);
    frozen.signal("STOP");
    untilDone(other, other.name, false);
    assertThat(isReadOnly(other, other.name)).isFalse();
    frozen.signal("CONT");
    cluster.settled(cluster.nodes, START);
  }

  /** Asks the leader to step down, again if a pause ended its lead first; the epoch that ended. */
  private static long resign(DaemonProcess through) throws Exception {
    HttpRequest.Builder request =
        through.to("/api/v1/rings/default/leader/resign").POST(BodyPublishers.noBody());
    AtomicReference<String> leader = new AtomicReference<>();
    HttpResponse<String> answer =
        Repeats.whileRefused(
            () -> {
              leader.set(cluster.leader().name);
              return through.ask(request).orElseThrow();
            },
            Requests::isUndecided);
    assertThat(answer.statusCode()).as(answer.body()).isEqualTo(200);
    assertThat(answer.body()).contains("\"resignedId\":\"" + leader.get() + "\"");
    return DaemonProcess.JSON.readTree(answer.body()).path("epoch").asLong();
  }
}
