package io.ringdaemon.daemon.assembly;

import static io.ringdaemon.daemon.assembly.ReleasedDataTest.assertContains;
import static io.ringdaemon.daemon.assembly.ReleasedDataTest.eventually;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.cli.Outcome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.MessageDigest;
import java.util.HexFormat;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/**
 * Hosts that a released {@code init} has set up. Release 0.3.0 wrote {@code released/setup} with
 * its clock set to November 2023: the directories of the host "one" and the witness "two", and the
 * join token of a cluster whose third host hasn't joined yet. Both daemons stopped for a restart
 * while a service had a lease. {@code answers.json} has what "one" answered before that.
 */
@Tag("slow")
final class ReleasedSetupTest {
  @TempDir Path folder;
  private ReleasedHosts hosts;

  @BeforeEach
  void copy() throws Exception {
    hosts = new ReleasedHosts("setup", folder);
  }

  @AfterEach
  void stop() {
    hosts.close();
  }

  @Test
  void daemonsStartFromTheFilesAndAThirdHostJoinsWithTheToken() throws Exception {
    hosts.start("one");
    hosts.start("two");

    assertThat(hosts.awaitLeader()).isGreaterThan(hosts.epoch);
    String ring = "/api/v1/rings/default?tokens=true&keyHashes=mixed";
    JsonNode tokens = hosts.read("one/data/default.tokens.json").path("tokens");
    eventually(
        () -> assertContains(ring, hosts.ask("GET", ring, 200).at("/instances/0/tokens"), tokens));
    hosts.awaitSavedAnswers();

    // The service "web" has a lease of 10 minutes. Without one, a renewal would grant 3 s.
    hosts.ask("POST", "/api/v1/jobs/web/begin?holder=new&wait=1s", 409);
    JsonNode grant = hosts.ask("POST", "/api/v1/jobs/web/renew?holder=e", 200);
    assertThat(grant.path("leaseMillis").asLong(0)).isGreaterThan(300_000);

    hosts.init(2, "three", "--join");
    hosts.start("three");
    eventually(() ->
        assertThat(hosts.ask("GET", "/api/v1/rings/default", 200).findValuesAsString("id"))
            .contains("one", "three"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "operator token ci 0123456789abcdef\n"})
  void aRepeatedInitAddsTheReadersTokenAndKeepsOwnAccounts(String own) throws Exception {
    Path accounts = folder.resolve("one/http.auth");
    Files.writeString(accounts, own, StandardOpenOption.APPEND);
    String dir = "--dir=" + folder.resolve("one");

    assertThat(Outcome.of("init", "--keep", dir).code()).isZero();

    assertThat(Outcome.of("init", "--keep", dir).out()).contains("Nothing has changed");
    String token = Files.readString(folder.resolve("one/reader.token")).strip();
    byte[] digest = MessageDigest.getInstance("SHA-256").digest(token.getBytes(UTF_8));
    assertThat(accounts)
        .content()
        .contains(own)
        .containsOnlyOnce("reader token reader sha256:" + HexFormat.of().formatHex(digest));
  }

  @Test
  void initCanBeRepeatedAndKeepsClusterSecretsAndData() throws IOException {
    hosts.init(
        0, "one", hosts.relocated("--hosts=127.0.0.1:27946,127.0.0.1:27947,127.0.0.1:27948"));

    String token = Outcome.of("init", "--print-token", "--dir=" + folder.resolve("one")).out();
    assertThat(ReleasedHosts.fields(token).split(" ", -1))
        .contains(hosts.tokenFields().split(" ", -1));
    assertThat(folder.resolve("one/data/default.jobs"))
        .hasSameBinaryContentAs(hosts.saved.resolve("one/data/default.jobs"));
  }
}
