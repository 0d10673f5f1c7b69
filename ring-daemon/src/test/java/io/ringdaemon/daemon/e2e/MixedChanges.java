package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import tools.jackson.databind.JsonNode;

/**
 * Confirmed changes in a cluster whose hosts change between the last release and the present code.
 * Each step adds a strong key, an item, a run with a due time, and a term of a leader that uses its
 * fallbacks. Every daemon must show those of all steps.
 */
final class MixedChanges implements AutoCloseable {
  private static final Duration LIMIT = Duration.ofMinutes(2);
  private static final String KEYS = "/v1/kv/?recurse";
  private static final String POOL = "/api/v1/pools/steps";
  private static final String JOB = "/api/v1/jobs/hourly";
  private static final String ELECTION = "/api/v1/elections/steps";

  private final Cluster cluster;
  private final Programs programs;
  private final List<String> steps = new ArrayList<>();
  private final List<String> dueTimes = new ArrayList<>();
  private Instant due = Instant.now().minus(Duration.ofDays(1)).truncatedTo(ChronoUnit.HOURS);
  private long seen; // the last version of the election that its candidate has seen

  MixedChanges(Cluster cluster, Path folder) throws IOException {
    this.cluster = cluster;
    this.programs = new Programs(cluster, Files.createDirectory(folder.resolve("changes")));
  }

  /** Takes the first step. The pool gets a worker, or {@code status} would warn of it. */
  void start(DaemonProcess node, Path released) throws Exception {
    step(node);
    programs.start(node, "exec '%s' work steps --lease=3m -- sleep 3600".formatted(released));
  }

  /** Makes the changes of the next step through {@code node}, and checks all steps. */
  void step(DaemonProcess node) throws Exception {
    String step = "step-" + steps.size();
    awaitStrongLocks(node);
    ask(node, "PUT", "/v1/kv/" + step, "");
    if (steps.isEmpty()) {
      ask(node, "PUT", POOL, "{\"items\": [\"%s\"]}".formatted(step));
    } else {
      ask(node, "PATCH", POOL, "{\"add\": [\"%s\"]}".formatted(step));
      assertThat(ask(node, "GET", JOB, "").path("status").asString()).isEqualTo("paused");
      ask(node, "POST", JOB + "/resume", "");
    }
    runJob(node, step);
    ask(node, "POST", JOB + "/pause", "");
    lead(node, step);
    steps.add(step);

    for (DaemonProcess any : cluster.nodes) {
      awaitStrongLocks(any);
      awaitAll(any, KEYS, "Key", steps);
      awaitAll(any, POOL, "item", steps);
      awaitAll(any, JOB, "dueAt", dueTimes);
      awaitAll(any, JOB, "status", List.of("paused"));
      awaitAll(any, ELECTION, "worker", steps); // its former leaders
    }
  }

  /** The last run has only just begun, so this one gets its turn only by the stored due time. */
  private void runJob(DaemonProcess node, String holder) throws Exception {
    Instant next = due.plus(Duration.ofHours(1));
    String times = "&every=1h&due=%d&next=%d".formatted(due.toEpochMilli(), next.toEpochMilli());
    ask(node, "POST", JOB + "/begin?holder=" + holder + times, "");
    ask(node, "POST", JOB + "/end?exit_code=0&holder=" + holder, "");
    dueTimes.add(due.toString());
    due = next;
  }

  /** A candidate wins through its own daemon, renews through each of the others, and leaves. */
  private void lead(DaemonProcess own, String id) throws Exception {
    String path = ELECTION + "/candidates/" + id;
    seen = 0;
    JsonNode won =
        cluster.await(
            LIMIT,
            id + " leads and has fallbacks",
            () -> renew(own, path, ""),
            answer -> answer.path("hold").has("leader") && answer.has("fallback"));
    for (DaemonProcess standIn : cluster.others(own)) {
      JsonNode renewed = renew(standIn, path, ", \"fallback\": " + won.at("/fallback/host"));
      assertThat(renewed.path("hold")).isEqualTo(won.path("hold"));
    }
    ask(own, "DELETE", path + "?incarnation=1", "");
  }

  private JsonNode renew(DaemonProcess node, String path, String fields) throws Exception {
    String body = "{\"incarnation\": \"1\", \"lease\": \"10m\", \"seen\": %d%s}";
    JsonNode answer =
        ask(node, "POST", path + "?wait=0s&canFallBack=true", body.formatted(seen, fields));
    seen = answer.path("version").asLong();
    return answer;
  }

  private void awaitStrongLocks(DaemonProcess node) {
    cluster.until(
        LIMIT,
        node.name + " says that locks are strong",
        () ->
            node.ask(node.to(KEYS))
                .flatMap(answer -> answer.headers().firstValue("X-Ring-Daemon-Locks"))
                .filter("strong"::equals)
                .isPresent());
  }

  private void awaitAll(DaemonProcess node, String path, String field, List<String> values) {
    cluster.await(
        LIMIT,
        "%s shows %s in %s".formatted(node.name, values, path),
        () -> node.json(path).findValuesAsString(field),
        shown -> shown.containsAll(values));
  }

  private static JsonNode ask(DaemonProcess node, String method, String path, String body)
      throws Exception {
    return node.change(method, path, body);
  }

  @Override
  public void close() {
    programs.close();
  }
}
