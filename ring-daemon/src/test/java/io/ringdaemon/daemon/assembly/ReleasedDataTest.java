package io.ringdaemon.daemon.assembly;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.FreePorts;
import io.ringdaemon.LoopbackConfig;
import io.ringdaemon.daemon.harness.Requests;
import io.ringdaemon.web.ProblemCode;
import io.ringdaemon.web.health.Judge;
import io.ringdaemon.web.health.ProblemList;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * A daemon that starts on a data directory with jobs, a vote, locks and an elected replica. Release
 * 0.2.0 wrote {@code released/data-with-jobs} on a drained host, with its clock set to November
 * 2023. {@code data-with-jobs.json} has what that daemon answered before it was drained.
 */
@Tag("slow")
final class ReleasedDataTest {
  private static final Path RELEASED = Path.of("src/test/resources/released");
  private static final String SAVED_ADDRESS = "127.0.0.1:42251";
  private static final String SAVED_WITNESS = "127.0.0.1:56885";
  private static final String SAVED_VOTE = "epoch=1700000007";

  @TempDir Path folder;
  private final List<Daemon> daemons = new ArrayList<>();
  private final int port = FreePorts.one();
  private final int witnessPort = FreePorts.one();
  private String url = "";

  /** Later than the one that a node would begin with, so it must come from the vote's file. */
  private final long epoch = Instant.now().plus(Duration.ofHours(1)).getEpochSecond();

  @AfterEach
  void stop() {
    daemons.forEach(Daemon::leave);
    daemons.forEach(Daemon::awaitStop);
  }

  @Test
  void allThatWasSavedIsRestored() throws Exception {
    Path data = copyData();
    Files.copy(
        data.resolve("default.vote"),
        Files.createDirectory(folder.resolve("witness")).resolve("default.vote"));
    Daemon witness = start("witness", witnessPort, "rings.default.register=false");
    Daemon upgraded =
        start(
            "one",
            port,
            "rings.default.num_tokens=16",
            "locks.enabled=true",
            "ha={enabled: true, listen_address: '127.0.0.1:%d', forward_to: ['http://%s']}"
                .formatted(FreePorts.one(), witness.httpAddress()));
    url = "http://" + upgraded.httpAddress();

    eventually(() -> assertAnswers("/api/v1/drain", "{\"drained\": true}"));
    assertThat(send("DELETE", "/api/v1/drain").statusCode()).isLessThan(300);
    eventually(() -> {
      JsonNode leader = get("/api/v1/rings/default/leader");
      assertThat(leader.path("strength").asString("")).isEqualTo("strong");
      assertThat(leader.path("epoch").asLong(0)).isGreaterThan(epoch);
    });
    JsonMapper.shared()
        .readTree(RELEASED.resolve("data-with-jobs.json"))
        .forEachEntry((path, saved) -> eventually(() -> assertContains(path, get(path), saved)));
    eventually(() ->
        assertAnswers("/ha", "{\"clusters\": [{\"cluster\": \"prod\", \"replica\": \"a\"}]}"));
    assertThat(send("GET", "/api/v1/jobs/removed").statusCode()).isEqualTo(404);

    // The service "web" was running, with a stop time of an hour. Its holder keeps it.
    assertThat(post("/api/v1/jobs/web/begin?holder=new&wait=1s")).isEqualTo(409);
    assertThat(post("/api/v1/jobs/web/renew?holder=e")).isEqualTo(200);
    assertNoProblemWithItsData(upgraded);
  }

  /** The work in the data is old and some hosts are missing, so only the node's problems count. */
  static void assertNoProblemWithItsData(Daemon daemon) {
    eventually(() ->
        assertThat(new Judge(daemon.snapshot(), daemon.gossip()).problems().problems())
            .map(ProblemList.Problem::finding)
            .filteredOn(it -> it.isWarning() && it.code().scope() == ProblemCode.Scope.NODE)
            .isEmpty());
  }

  /** The copies are new files, so none is too old to be restored. */
  private Path copyData() throws IOException {
    Path data = Files.createDirectory(folder.resolve("one"));
    try (Stream<Path> files = Files.list(RELEASED.resolve("data-with-jobs"))) {
      for (Path file : files.toList()) {
        Files.write(data.resolve(file.getFileName()), Files.readAllBytes(file));
      }
    }
    for (Path file : List.of(data.resolve("default.vote"), data.resolve("peers"))) {
      Files.writeString(
          file,
          Files.readString(file)
              .replace(SAVED_ADDRESS, "127.0.0.1:" + port)
              .replace(SAVED_WITNESS, "127.0.0.1:" + witnessPort)
              .replace(SAVED_VOTE, "epoch=" + epoch));
    }
    return data;
  }

  /** Without seeds: the daemons meet by the saved address. */
  private Daemon start(String name, int gossipPort, String... settings) {
    List<String> all = new ArrayList<>(List.of(settings));
    all.add(
        "rings.default.leader_election.voters=['127.0.0.1:%d', '127.0.0.1:%d']"
            .formatted(port, witnessPort));
    Daemon daemon =
        Startup.start(
            LoopbackConfig.of(folder, name, gossipPort, all.toArray(String[]::new)), false);
    daemons.add(daemon);
    return daemon;
  }

  static void eventually(ThrowingRunnable assertion) {
    Awaitility.await()
        .atMost(Duration.ofMinutes(1))
        .pollDelay(Duration.ZERO)
        .untilAsserted(assertion);
  }

  private void assertAnswers(String path, String json) throws Exception {
    assertContains(path, get(path), JsonMapper.shared().readTree(json));
  }

  /** Objects may have more fields than expected. Everything else is equal. */
  static void assertContains(String place, JsonNode actual, JsonNode expected) {
    if (expected.isObject()) {
      expected.forEachEntry(
          (name, field) -> assertContains(place + " ." + name, actual.path(name), field));
    } else if (expected.isArray()) {
      assertThat(actual.size()).as("size of %s: %s", place, actual).isEqualTo(expected.size());
      for (int i = 0; i < expected.size(); i++) {
        assertContains(place + "[" + i + "]", actual.path(i), expected.path(i));
      }
    } else {
      assertThat(actual.toString()).as(place).isEqualTo(expected.toString());
    }
  }

  private JsonNode get(String path) throws Exception {
    HttpResponse<String> response = send("GET", path);
    assertThat(response.statusCode()).as("%s: %s", path, response.body()).isEqualTo(200);
    return JsonMapper.shared().readTree(response.body());
  }

  private int post(String path) throws Exception {
    return send("POST", path).statusCode();
  }

  private HttpResponse<String> send(String method, String path) throws Exception {
    return Requests.send(HttpRequest.newBuilder(URI.create(url + path)), method, "");
  }
}
