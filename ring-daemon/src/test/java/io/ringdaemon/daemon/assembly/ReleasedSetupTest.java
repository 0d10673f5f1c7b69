package io.ringdaemon.daemon.assembly;

import static io.ringdaemon.daemon.assembly.ReleasedDataTest.assertContains;
import static io.ringdaemon.daemon.assembly.ReleasedDataTest.eventually;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.FreePorts;
import io.ringdaemon.daemon.cli.Outcome;
import io.ringdaemon.daemon.config.ConfigSources;
import io.ringdaemon.daemon.setup.JoinToken;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.MessageDigest;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Hosts that a released {@code init} has set up. Commit 3c9a051e wrote {@code released/setup} with
 * its clock set to November 2023: the directories of the host "one" and the witness "two", and the
 * join token of a cluster whose third host hasn't joined yet. Both daemons stopped for a restart
 * while a service had a lease. {@code answers.json} has what "one" answered before that.
 */
@Tag("slow")
final class ReleasedSetupTest {
  private static final Path SAVED = Path.of("src/test/resources/released/setup");
  private static final String SAVED_FOLDER = "/tmp/ring-daemon-test";
  private static final int SAVED_GOSSIP_PORTS = 27946;
  private static final int SAVED_HTTP_PORTS = 27980;
  private static final String SAVED_VOTE = "epoch=1700000024";
  private static final String CONFIG = "ring-daemon.yaml";

  @TempDir Path folder;
  private final HttpClient http = HttpClient.newHttpClient();
  private final List<Daemon> daemons = new ArrayList<>();
  private final int gossipPorts = FreePorts.run(3);
  private final int httpPorts = FreePorts.run(3);

  /** Later than the one that a node would begin with, so it must come from the vote's file. */
  private final long epoch = Instant.now().plus(Duration.ofHours(1)).getEpochSecond();

  @BeforeEach
  void copy() throws Exception {
    for (String host : List.of("one", "two")) {
      try (Stream<Path> files = Files.walk(SAVED.resolve(host))) {
        for (Path file : files.filter(Files::isRegularFile).toList()) {
          Path copy = folder.resolve(SAVED.relativize(file));
          Files.createDirectories(copy.getParent());
          Files.copy(file, copy);
          Files.setPosixFilePermissions(copy, PosixFilePermissions.fromString("rw-------"));
        }
      }
      Path dir = folder.resolve(host);
      for (String name : List.of(CONFIG, "init.state", "data/peers", "data/default.vote")) {
        Files.writeString(dir.resolve(name), relocated(Files.readString(dir.resolve(name))));
      }
      Path state = dir.resolve("init.state"); // so that the configuration doesn't count as edited
      Files.writeString(
          state,
          Files.readString(state)
              .replace(sha256(SAVED.resolve(host).resolve(CONFIG)), sha256(dir.resolve(CONFIG))));
    }
  }

  /** With this test's folder, ports and epoch. */
  private String relocated(String text) {
    String changed = text;
    for (int host = 0; host < 3; host++) { // marked, because a new port may equal a saved one
      changed =
          changed
              .replaceAll("\\b" + (SAVED_GOSSIP_PORTS + host) + "\\b", "NEW" + (gossipPorts + host))
              .replaceAll("\\b" + (SAVED_HTTP_PORTS + host) + "\\b", "NEW" + (httpPorts + host));
    }
    return changed
        .replaceAll("NEW(?=\\d)", "")
        .replace(SAVED_FOLDER, folder.toString())
        .replace(SAVED_VOTE, "epoch=" + epoch);
  }

  private static String sha256(Path file) throws Exception {
    return HexFormat.of()
        .formatHex(MessageDigest.getInstance("SHA-256").digest(Files.readAllBytes(file)));
  }

  @AfterEach
  void stop() {
    daemons.forEach(Daemon::leave);
    daemons.forEach(Daemon::awaitStop);
  }

  @Test
  void daemonsStartFromTheFilesAndAThirdHostJoinsWithTheToken() throws Exception {
    start("one");
    start("two");

    eventually(
        () -> {
          JsonNode leader = ask("GET", "/api/v1/rings/default/leader", 200);
          assertThat(leader.path("strength").asString("")).isEqualTo("strong");
          assertThat(leader.path("epoch").asLong(0)).isGreaterThan(epoch);
        });
    String ring = "/api/v1/rings/default?tokens=true&keyHashes=mixed";
    JsonNode tokens = read("one/data/default.tokens.json").path("tokens");
    eventually(() -> assertContains(ring, ask("GET", ring, 200).at("/instances/0/tokens"), tokens));
    read("answers.json")
        .forEachEntry(
            (path, saved) -> eventually(() -> assertContains(path, ask("GET", path, 200), saved)));

    // The service "web" has a lease of 10 minutes. Without one, a renewal would grant 3 s.
    eventually(() -> ask("POST", "/api/v1/jobs/web/begin?holder=new&wait=1s", 409));
    eventually(
        () -> {
          JsonNode grant = ask("POST", "/api/v1/jobs/web/renew?holder=e", 200);
          assertThat(grant.path("leaseMillis").asLong(0)).isGreaterThan(300_000);
        });

    InputStream standardInput = System.in;
    System.setIn(new ByteArrayInputStream(JoinToken.wrap(savedFields()).getBytes(ISO_8859_1)));
    try {
      init(2, "three", "--join");
    } finally {
      System.setIn(standardInput);
    }
    start("three");
    eventually(
        () ->
            assertThat(ask("GET", "/api/v1/rings/default", 200).findValuesAsString("id"))
                .contains("one", "three"));
  }

  @Test
  void initCanBeRepeatedAndKeepsClusterSecretsAndData() throws IOException {
    init(0, "one", relocated("--hosts=127.0.0.1:27946,127.0.0.1:27947,127.0.0.1:27948"));

    String token = Outcome.of("init", "--print-token", "--dir=" + folder.resolve("one")).out();
    assertThat(fields(token).split(" ", -1)).contains(savedFields().split(" ", -1));
    assertThat(folder.resolve("one/data/default.jobs"))
        .hasSameBinaryContentAs(SAVED.resolve("one/data/default.jobs"));
  }

  /** The fields of the released token, with this test's ports. */
  private String savedFields() throws IOException {
    return relocated(fields(Files.readString(SAVED.resolve("token"))));
  }

  /** The text between prefix and checksum of a token that the present code accepts. */
  private static String fields(String line) {
    String token = line.strip();
    assertThat(JoinToken.parse(token).seeds()).hasSize(3);
    String encoded = token.substring("ring1-".length(), token.length() - 8);
    return new String(Base64.getUrlDecoder().decode(encoded), ISO_8859_1);
  }

  private void init(int host, String name, String option) {
    Outcome outcome =
        Outcome.of(
            "init",
            option,
            "--dir=" + folder.resolve(name),
            "--node-name=" + name,
            "--address=127.0.0.1:" + (gossipPorts + host),
            "--http-port=" + (httpPorts + host));
    assertThat(outcome.code()).as(outcome.err()).isZero();
  }

  private void start(String name) {
    Path config = folder.resolve(name).resolve(CONFIG);
    daemons.add(Startup.start(ConfigSources.of(config).resolve(Map.of()), false));
  }

  private static JsonNode read(String name) {
    return JsonMapper.shared().readTree(SAVED.resolve(name));
  }

  /** Asks "one" as the operator, and expects {@code status}. */
  private JsonNode ask(String method, String path, int status) throws Exception {
    String token = Files.readString(SAVED.resolve("one/operator.token")).strip();
    HttpResponse<String> response =
        http.send(
            HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + httpPorts + path))
                .header("Authorization", "Bearer " + token)
                .timeout(Duration.ofMinutes(1))
                .method(method, HttpRequest.BodyPublishers.noBody())
                .build(),
            HttpResponse.BodyHandlers.ofString());
    assertThat(response.statusCode()).as("%s: %s", path, response.body()).isEqualTo(status);
    return JsonMapper.shared().readTree(response.body());
  }
}
