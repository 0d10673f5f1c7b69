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
import java.nio.file.attribute.FileTime;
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
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * A copy of the hosts "one" and "two" of a cluster of three, as a release has left them in a folder
 * of {@code released}. The copy has other ports, and its daemons run in this process.
 */
final class ReleasedHosts implements AutoCloseable {
  private static final String SAVED_FOLDER = "/tmp/ring-daemon-test";
  private static final int SAVED_GOSSIP_PORTS = 27946;
  private static final int SAVED_HTTP_PORTS = 27980;
  private static final String CONFIG = "ring-daemon.yaml";

  /** Later than the one that a node would begin with, so it must come from the vote's file. */
  final long epoch = Instant.now().plus(Duration.ofHours(1)).getEpochSecond();

  final Path saved;
  private final Path folder;
  private final HttpClient http = HttpClient.newHttpClient();
  private final List<Daemon> daemons = new ArrayList<>();
  private final int gossipPorts = FreePorts.run(3);
  private final int httpPorts = FreePorts.run(3);

  ReleasedHosts(String resource, Path folder) throws Exception {
    this.saved = Path.of("src/test/resources/released", resource);
    this.folder = folder;
    FileTime now = FileTime.from(Instant.now()); // as if the daemons had just stopped
    for (String host : List.of("one", "two")) {
      try (Stream<Path> files = Files.walk(saved.resolve(host))) {
        for (Path file : files.filter(Files::isRegularFile).toList()) {
          Path copy = folder.resolve(saved.relativize(file));
          Files.createDirectories(copy.getParent());
          Files.copy(file, copy);
          Files.setLastModifiedTime(copy, now);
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
              .replace(sha256(saved.resolve(host).resolve(CONFIG)), sha256(dir.resolve(CONFIG))));
    }
  }

  /** With this test's folder, ports and epoch. */
  String relocated(String text) {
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
        .replaceFirst("\\bepoch=\\d+", "epoch=" + epoch);
  }

  private static String sha256(Path file) throws Exception {
    return HexFormat.of()
        .formatHex(MessageDigest.getInstance("SHA-256").digest(Files.readAllBytes(file)));
  }

  /** The fields of the saved join token, with this copy's ports. */
  String tokenFields() throws IOException {
    return relocated(fields(Files.readString(saved.resolve("token"))));
  }

  /** The text between prefix and checksum of a token that the present code accepts. */
  static String fields(String line) {
    String token = line.strip();
    assertThat(JoinToken.parse(token).seeds()).hasSize(3);
    String encoded = token.substring("ring1-".length(), token.length() - 8);
    return new String(Base64.getUrlDecoder().decode(encoded), ISO_8859_1);
  }

  /** Runs a command for the directory of a host, with the saved join token as its input. */
  Outcome run(String host, String... command) throws IOException {
    List<String> words = new ArrayList<>(List.of(command));
    words.add("--dir=" + folder.resolve(host));
    InputStream standardInput = System.in;
    System.setIn(new ByteArrayInputStream(JoinToken.wrap(tokenFields()).getBytes(ISO_8859_1)));
    try {
      return Outcome.of(words.toArray(String[]::new));
    } finally {
      System.setIn(standardInput);
    }
  }

  void init(int host, String name, String option) throws IOException {
    Outcome outcome =
        run(
            name,
            "init",
            option,
            "--node-name=" + name,
            "--address=127.0.0.1:" + (gossipPorts + host),
            "--http-port=" + (httpPorts + host));
    assertThat(outcome.code()).as(outcome.err()).isZero();
  }

  void start(String name) {
    Path config = folder.resolve(name).resolve(CONFIG);
    daemons.add(Startup.start(ConfigSources.of(config).resolve(Map.of()), false));
  }

  JsonNode read(String name) throws IOException {
    return JsonMapper.shared().readTree(relocated(Files.readString(saved.resolve(name))));
  }

  /** Waits until "one" answers as it did before it was stopped. */
  void awaitSavedAnswers() throws IOException {
    read("answers.json")
        .forEachEntry(
            (path, answer) ->
                eventually(() -> assertContains(path, ask("GET", path, 200), answer)));
  }

  JsonNode ask(String method, String path, int status) throws Exception {
    return ask(method, path, "", status);
  }

  /** Asks "one" as the operator, and expects {@code status}. */
  JsonNode ask(String method, String path, String body, int status) throws Exception {
    String token = Files.readString(saved.resolve("one/operator.token")).strip();
    HttpResponse<String> response =
        http.send(
            HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + httpPorts + path))
                .header("Authorization", "Bearer " + token)
                .timeout(Duration.ofMinutes(1))
                .method(method, HttpRequest.BodyPublishers.ofString(body))
                .build(),
            HttpResponse.BodyHandlers.ofString());
    assertThat(response.statusCode()).as("%s: %s", path, response.body()).isEqualTo(status);
    return JsonMapper.shared().readTree(response.body());
  }

  @Override
  public void close() {
    daemons.forEach(Daemon::leave);
    daemons.forEach(Daemon::awaitStop);
  }
}
