package io.ringdaemon.feature.snapshots;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import com.google.protobuf.ByteString;
import com.sun.net.httpserver.HttpServer;
import io.ringdaemon.LoopbackConfig;
import io.ringdaemon.daemon.assembly.Daemon;
import io.ringdaemon.daemon.assembly.Startup;
import io.ringdaemon.daemon.cli.Outcome;
import io.ringdaemon.daemon.harness.Requests;
import io.ringdaemon.pool.Pool;
import io.ringdaemon.proto.Job;
import io.ringdaemon.proto.JobRun;
import io.ringdaemon.proto.PoolEdit;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** The rules of a restore, on one daemon with a pool, a daily job and a key. */
@Tag("slow")
class SnapshotsTest {

  private static final String OPERATOR = "the-long-token-of-an-operator";
  private static final String WORKER = "the-long-token-of-a-worker";
  private static final String ACCOUNTS =
      "operator token admin " + OPERATOR + "\nworker token app " + WORKER;

  @TempDir Path folder;
  private Path file;
  private Daemon daemon;

  @BeforeEach
  void saveACluster() throws Exception {
    file = folder.resolve("a.snap");
    start("first", true);
    done("PUT /api/v1/pools/cameras", "{'items': [{'name': 'door', 'data': 'secret'}]}");
    done("POST /api/v1/jobs/daily/begin?every=24h&now=true", "");
    done("PUT /v1/kv/setting?flags=7", "old");
    assertThat(snapshot("save").out()).contains("1 key, 1 job, 1 pool");
  }

  private void start(String name, boolean locks) throws Exception {
    Path accounts = Files.writeString(folder.resolve("http.auth"), ACCOUNTS);
    daemon =
        Startup.start(
            LoopbackConfig.of(
                folder,
                name,
                "locks.enabled=" + locks,
                "memberlist.cluster_label=" + name,
                "server.auth_file=" + accounts),
            true);
  }

  @AfterEach
  void stop() {
    daemon.leave();
    daemon.awaitStop();
  }

  private Outcome snapshot(String action, String... options) throws Exception {
    return snapshotAs(OPERATOR, action, options);
  }

  private Outcome snapshotAs(String token, String action, String... options) throws Exception {
    List<String> args =
        new ArrayList<>(
            List.of(
                "snapshot",
                action,
                file.toString(),
                "--request-timeout=1m",
                "--url=http://" + daemon.httpAddress()));
    args.add("--token-file=" + Files.writeString(folder.resolve("token"), token));
    args.addAll(List.of(options));
    return Outcome.of(args.toArray(String[]::new));
  }

  private HttpRequest.Builder to(String target) {
    return HttpRequest.newBuilder(URI.create("http://" + daemon.httpAddress() + target))
        .header("Authorization", "Bearer " + OPERATOR);
  }

  /** Waits for a leader. Apostrophes in the body stand for quotes. */
  private HttpResponse<String> ask(String request, String body) {
    String[] words = request.split(" ", 2);
    HttpRequest.Builder to = to(words[1]);
    HttpResponse<String> answer =
        assertDoesNotThrow(() -> Requests.send(to, words[0], body.replace('\'', '"')));
    assertThat(answer.statusCode()).as(answer::body).isLessThan(500);
    return answer;
  }

  private JsonNode done(String request, String body) {
    HttpResponse<String> answer = ask(request, body);
    assertThat(answer.statusCode()).as(answer.body()).isLessThan(300);
    return JsonMapper.shared().readTree(answer.body());
  }

  private void hold(String key) {
    String session = done("PUT /v1/session/create", "").path("ID").asString();
    done("PUT /v1/kv/" + key + "?acquire=" + session, "holder");
  }

  private String value(String key) {
    return ask("GET /v1/kv/" + key + "?raw", "").body();
  }

  @Test
  void whatDiffersIsAConflictAndNothingChangesUnlessItIsReplaced() throws Exception {
    done("DELETE /v1/kv/setting", "");
    done("PUT /api/v1/pools/cameras", "{'count': 2}");
    done("POST /api/v1/jobs/daily/pause", "");

    Outcome refused = snapshot("restore");
    assertThat(refused.code()).isEqualTo(1);
    assertThat(refused.err())
        .contains("job daily, pool cameras", "--replace", "Nothing was changed");
    assertThat(snapshot("restore", "--replace", "--dry-run").out())
        .containsPattern("setting +create")
        .containsPattern("cameras +replace");
    assertThat(value("setting")).isEmpty();

    assertThat(snapshot("restore", "--replace").out()).contains("1 new, 2 replaced");
    assertThat(value("setting")).isEqualTo("old");
    assertThat(done("GET /v1/kv/setting", "").at("/0/Flags").asInt()).isEqualTo(7);
    assertThat(done("GET /api/v1/pools/cameras", "").at("/items/0/data").asString())
        .isEqualTo("secret");
    assertThat(done("GET /api/v1/jobs/daily", "").path("status").asString()).isEqualTo("healthy");
    assertThat(snapshot("restore").out()).contains("0 new, 0 replaced, 3 already there");
    assertThat(snapshot("inspect").out()).contains("1 item with data").doesNotContain("secret");
  }

  @Test
  void heldKeysAreNeitherRestoredNorReplaced() throws Exception {
    hold("leader");
    snapshot("save");
    done("DELETE /v1/kv/leader", "");
    hold("setting");

    assertThat(snapshot("restore").err()).contains("differ from the snapshot: key setting.");
    assertThat(snapshot("restore", "--replace").err())
        .contains("are left out: leader.", "keep their values: setting.");
    assertThat(value("setting")).isEqualTo("holder");
    assertThat(value("leader")).isEmpty();
  }

  @Test
  void whatIsThereAlreadyGetsHigherEpochsTooButNotInADryRun() throws Exception {
    long second = SnapshotFiles.moveAhead(file, Duration.ofHours(1));
    assertThat(snapshot("restore", "--dry-run").code()).isZero();
    assertThat(nextEpochsInSeconds()).allMatch(it -> it < second);

    assertThat(snapshot("restore").code()).isZero();
    assertThat(nextEpochsInSeconds()).allMatch(it -> it > second);
  }

  private List<Double> nextEpochsInSeconds() {
    done("DELETE /v1/kv/new", "");
    done("PUT /v1/kv/new", "");
    return List.of(
        done("GET /v1/kv/new", "").at("/0/ModifyIndex").asDouble() / 1e6,
        done("POST /api/v1/jobs/daily/begin?every=24h&now=true", "").path("epoch").asDouble() / 1e3,
        done("GET /api/v1/pools/cameras", "").path("version").asDouble() / 1e3,
        done("GET /api/v1/rings/default", "").path("epoch").asDouble());
  }

  @Test
  void aSnapshotThatDoesNotFitChangesNothing() throws Exception {
    byte[] whole = Files.readAllBytes(file);
    done("DELETE /v1/kv/setting", "");

    ByteString list =
        PoolEdit.newBuilder().addAllItems(Pool.numbers(10_000)).build().toByteString();
    SnapshotFiles.change(
        file,
        "pools",
        table ->
            Pool.numbers(7)
                .forEach(name -> table.addEntriesBuilder().setName(name).setContent(list)));
    assertRefused("too many items", whole);

    Job job = Job.newBuilder().addRuns(JobRun.newBuilder().setState(JobRun.State.BEGUN)).build();
    SnapshotFiles.change(
        file,
        "jobs",
        table ->
            Pool.numbers(10_000)
                .forEach(name ->
                    table
                        .addEntriesBuilder()
                        .setName(name)
                        .setContent(job.toBuilder().setName(name).build().toByteString())));
    assertRefused("more than 10,000 jobs", Files.readAllBytes(file));
    SnapshotFiles.change(file, "jobs", table -> table.setSeveralRings(true));
    assertThat(snapshot("restore", "--dry-run").out()).contains("fits: 10,001 new");
    Files.write(file, whole);

    int roomInMebibytes = (int) Math.min(32, Runtime.getRuntime().maxMemory() / (16 << 20));
    file = SnapshotFiles.withLargeKeys(file, 2 * roomInMebibytes + 2);
    assertRefused("keys don't fit", whole);

    SnapshotFiles.change(file, "pools", table -> table.addEntriesBuilder().setName("no name"));
    assertRefused("can't read", whole);

    SnapshotFiles.change(file, "pools", table -> table.setTable("queues"));
    assertRefused("has queues", whole);

    SnapshotFiles.moveAhead(file, Duration.ofHours(13));
    assertRefused("Check the clocks", whole);

    stop();
    start("second", false);
    assertThat(snapshot("restore").err()).contains("Set locks.enabled");
    assertThat(snapshot("save").out()).contains("0 jobs, 0 pools", "It has no keys");
  }

  private void assertRefused(String cause, byte[] whole) throws Exception {
    Outcome refused = snapshot("restore");
    assertThat(refused.err()).contains(cause, "Nothing was changed");
    assertThat(refused.code()).isEqualTo(1);
    assertThat(value("setting")).isEmpty();
    Files.write(file, whole);
  }

  @Test
  void aWorkerIsRefusedAndItsFailedSaveLeavesTheFileWhole() throws Exception {
    byte[] whole = Files.readAllBytes(file);
    for (String action : List.of("save", "restore")) {
      Outcome refused = snapshotAs(WORKER, action);
      assertThat(refused.code()).isEqualTo(1);
      assertThat(refused.err()).contains("operator");
    }
    assertThat(file).hasBinaryContent(whole);
  }

  @Test
  void aReadShowsOneMomentAndAStepCanBeRepeated() {
    String step = "{'action': 'read', 'transfer': 1, 'step': %d}";
    done("PUT /v1/kv/large", "x".repeat(300_000));
    JsonNode first = done("POST /api/v1/snapshot/keys", step.formatted(0));
    done("PUT /v1/kv/setting", "later");

    assertThat(done("POST /api/v1/snapshot/keys", step.formatted(0))).isEqualTo(first);
    String rest = done("POST /api/v1/snapshot/keys", step.formatted(1)).path("data").asString();
    assertThat(Base64.getDecoder().decode(rest)).asString().contains("old").doesNotContain("later");
  }

  @Test
  void aThirdTransferWaitsUntilAnAbandonedOneIsDropped() throws Exception {
    done("PUT /v1/kv/large", "x".repeat(300_000));
    long began = System.nanoTime();
    done("POST /api/v1/snapshot/keys", "{'action': 'read', 'transfer': 1}");
    done("POST /api/v1/snapshot/keys", "{'action': 'read', 'transfer': 2}");

    assertThat(snapshot("save").out()).contains("2 keys");
    assertThat(Duration.ofNanos(System.nanoTime() - began)).isGreaterThan(Duration.ofSeconds(14));
  }

  @Test
  void aPartIsRestoredAloneAndNobodyIsElected() throws Exception {
    done("PUT /api/v1/pools/meters", "{'count': 1}");
    done("PUT /v1/kv/shop/a", "kept");
    snapshot("save");
    for (String path : List.of("api/v1/pools/meters", "api/v1/jobs/daily", "v1/kv/shop/a")) {
      done("DELETE /" + path, "");
    }
    done("PUT /v1/kv/setting", "new");
    JsonNode otherPool = done("GET /api/v1/pools/cameras", "");
    JsonNode epoch = done("GET /api/v1/rings/default", "").path("epoch");

    assertThat(snapshot("restore").err()).contains("--only=");
    assertThat(snapshot("restore", "--only=meters").code()).isEqualTo(2);
    Outcome missing = snapshot("restore", "--only=keys/shop/", "--only=pools/meter");
    assertThat(missing.code()).isEqualTo(1);
    assertThat(missing.err()).contains("doesn't have pools/meter.");
    assertThat(snapshot("restore", "--only=pools/meters", "--only=keys/shop/", "--replace").out())
        .contains("2 new, 0 replaced");

    assertThat(done("GET /api/v1/pools/meters", "").path("items")).hasSize(1);
    assertThat(value("shop/a") + " " + value("setting")).isEqualTo("kept new");
    assertThat(done("GET /api/v1/pools/cameras", "")).isEqualTo(otherPool);
    assertThat(snapshot("restore", "--only=jobs/daily").out()).contains("1 new");
    assertThat(done("GET /api/v1/rings/default", "").path("epoch")).isEqualTo(epoch);
  }

  @Test
  void itNamesItsCluster() throws Exception {
    stop();
    start("second", true);

    assertThat(snapshot("inspect").out()).contains("from the cluster first");
    assertThat(snapshot("restore", "--dry-run").err())
        .contains("from the cluster first, and this daemon is in second");
  }

  /** A proxy loses the answer to the restore of the keys. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anInterruptedRestoreGoesOnUnlessItWouldUndoAnEdit(boolean isDeletedAgain) throws Exception {
    done("DELETE /v1/kv/setting", "");
    AtomicBoolean isLost = new AtomicBoolean();
    HttpServer proxy =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    proxy.createContext(
        "/",
        exchange -> {
          try (exchange) {
            String body =
                new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8);
            // A refusal must reach the command, which then begins a new transfer.
            HttpRequest.Builder to = to(exchange.getRequestURI().toString());
            var answer =
                assertDoesNotThrow(() -> Requests.sendOnce(to, exchange.getRequestMethod(), body));
            if (value("setting").isEmpty() || isLost.getAndSet(true)) {
              byte[] bytes = answer.body().getBytes(StandardCharsets.UTF_8);
              Stream.of("X-Ring-Daemon", "Content-Type")
                  .forEach(name ->
                      exchange.getResponseHeaders().put(name, answer.headers().allValues(name)));
              exchange.sendResponseHeaders(answer.statusCode(), bytes.length);
              exchange.getResponseBody().write(bytes);
            } else if (isDeletedAgain) {
              done("DELETE /v1/kv/setting", "");
            }
          }
        });
    proxy.start();
    try {
      Outcome restore =
          Outcome.of(
              "snapshot",
              "restore",
              file.toString(),
              "--request-timeout=1m",
              "--url=http://127.0.0.1:" + proxy.getAddress().getPort());

      assertThat(isLost).isTrue();
      assertThat(restore.code()).as(restore.err()).isEqualTo(isDeletedAgain ? 1 : 0);
      assertThat(restore.err().contains("have changed meanwhile: setting"))
          .isEqualTo(isDeletedAgain);
      assertThat(value("setting")).isEqualTo(isDeletedAgain ? "" : "old");
    } finally {
      proxy.stop(0);
    }
  }
}
