package io.ringdaemon.daemon.assembly;

import static io.ringdaemon.daemon.assembly.ReleasedDataTest.assertContains;
import static io.ringdaemon.daemon.assembly.ReleasedDataTest.eventually;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.FreePorts;
import io.ringdaemon.daemon.cli.Outcome;
import io.ringdaemon.daemon.config.ConfigSources;
import io.ringdaemon.daemon.harness.Requests;
import io.ringdaemon.daemon.setup.JoinToken;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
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
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import java.util.zip.GZIPInputStream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * A copy of the hosts "one" and "two" of a cluster of three, or of "one" alone, as a release has
 * left them in a folder of {@code released}. The copy has other ports, and its daemons run in this
 * process.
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
  private final List<Daemon> daemons = new ArrayList<>();
  private final int gossipPorts = FreePorts.run(3);
  private final int httpPorts = FreePorts.run(3);

  ReleasedHosts(String resource, Path folder) throws Exception {
    this.saved = Path.of("src/test/resources/released", resource);
    this.folder = folder;
    FileTime now = FileTime.from(Instant.now()); // as if the daemons had just stopped
    for (String host : List.of("one", "two")) {
      if (!Files.exists(saved.resolve(host))) {
        continue;
      }
      try (Stream<Path> files = Files.walk(saved.resolve(host))) {
        for (Path file : files.filter(Files::isRegularFile).toList()) {
          Path copy = folder.resolve(saved.relativize(file).toString().replace(".gz", ""));
          Files.createDirectories(copy.getParent());
          try (InputStream in = Files.newInputStream(file)) { // a log is mostly 1 MiB of zeros
            Files.copy(file.toString().endsWith(".gz") ? new GZIPInputStream(in) : in, copy);
          }
          Files.setLastModifiedTime(copy, now);
          Files.setPosixFilePermissions(copy, PosixFilePermissions.fromString("rw-------"));
        }
      }
      Path dir = folder.resolve(host);
      for (String name : List.of(CONFIG, "init.state", "data/peers", "data/default.vote")) {
        if (Files.exists(dir.resolve(name))) {
          relocate(dir.resolve(name));
        }
      }
      Path state = dir.resolve("init.state"); // so that the configuration doesn't count as edited
      Files.writeString(
          state,
          Files.readString(state)
              .replace(sha256(saved.resolve(host).resolve(CONFIG)), sha256(dir.resolve(CONFIG))));
    }
  }

  /** A checksum is renewed by the release's rule, not by the present code. */
  private void relocate(Path file) throws IOException {
    String text = relocated(Files.readString(file));
    CRC32C checksum = new CRC32C();
    checksum.update(text.replaceFirst(" ?crc32c[ =]\\w{8}\n", "").getBytes(ISO_8859_1));
    Files.writeString(
        file, text.replaceFirst("(?<=crc32c[ =])\\w{8}", "%08x".formatted(checksum.getValue())));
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
    return Outcome.withInput(JoinToken.wrap(tokenFields()), words.toArray(String[]::new));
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
    daemons.add(Startup.start(ConfigSources.withFolderBeside(config).resolve(Map.of()), false));
  }

  JsonNode read(String name) throws IOException {
    return JsonMapper.shared().readTree(relocated(Files.readString(saved.resolve(name))));
  }

  /** Waits until "one" knows a strong leader, and returns its epoch. */
  long awaitLeader() {
    AtomicLong found = new AtomicLong();
    eventually(() -> {
      JsonNode leader = ask("GET", "/api/v1/rings/default/leader", 200);
      assertThat(leader.path("leaderId").asString("")).isNotEmpty();
      assertThat(leader.path("strength").asString("")).isEqualTo("strong");
      found.set(leader.path("epoch").asLong(0));
    });
    return found.get();
  }

  /** Waits until "one" answers as it did before it was stopped. */
  void awaitSavedAnswers() throws IOException {
    read("answers.json")
        .forEachEntry((path, answer) ->
            eventually(() -> assertContains(path, ask("GET", path, 200), answer)));
    daemons.forEach(ReleasedDataTest::assertNoProblemWithItsData);
  }

  JsonNode ask(String method, String path, int status) throws Exception {
    return ask(method, path, "", status);
  }

  /** Asks "one" as the operator, and expects {@code status}. */
  JsonNode ask(String method, String path, String body, int status) throws Exception {
    return askAs("one/operator.token", method, path, body, status);
  }

  /** The same with another saved token. A refusal's body, which can be plain text, is left out. */
  JsonNode askAs(String tokenFile, String method, String path, String body, int status)
      throws Exception {
    String token = Files.readString(saved.resolve(tokenFile)).strip();
    var request =
        HttpRequest.newBuilder(URI.create(url() + path)).header("Authorization", "Bearer " + token);
    HttpResponse<String> response = Requests.send(request, method, body);
    assertThat(response.statusCode()).as("%s: %s", path, response.body()).isEqualTo(status);
    return JsonMapper.shared().readTree(status < 400 ? response.body() : "");
  }

  String url() {
    return "http://127.0.0.1:" + httpPorts;
  }

  @Override
  public void close() {
    daemons.forEach(Daemon::leave);
    daemons.forEach(Daemon::awaitStop);
  }
}
