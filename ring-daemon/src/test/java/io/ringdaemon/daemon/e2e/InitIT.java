package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.FreePorts;
import io.ringdaemon.daemon.cli.EmbeddedDaemon;
import io.ringdaemon.daemon.cli.Outcome;
import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import io.ringdaemon.daemon.setup.JoinToken;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * From three empty directories to a protected cluster, with the commands that {@code init} prints.
 * ring-daemon/src/package-tests/test-init does the same with the package.
 */
@Tag("slow")
@Tag("alone")
class InitIT {

  @TempDir Path folder;

  private final int ports = FreePorts.run(6);
  private final String hosts = "--hosts=" + String.join(",", gossip(0), gossip(1), gossip(2));
  private Cluster cluster;

  @BeforeEach
  void makeCluster() {
    cluster = EmbeddedDaemon.cluster(folder);
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  private String gossip(int host) {
    return "127.0.0.1:" + (ports + host);
  }

  private Path dir(int host) {
    return folder.resolve("host-" + host);
  }

  private Outcome init(int host, String name, String input, String... options) throws Exception {
    List<String> command = new ArrayList<>(List.of("init", "--dir=" + dir(host)));
    command.addAll(List.of("--address=" + gossip(host), "--http-port=" + (ports + 3 + host)));
    command.add("--node-name=" + name);
    command.addAll(List.of(options));
    return Outcome.withInput(input, command.toArray(String[]::new));
  }

  private void start(int host, Outcome init) throws IOException {
    assertThat(init.code()).as(init.err()).isZero();
    String printed =
        init.out()
            .lines()
            .filter(line -> line.startsWith("  ring-daemon run "))
            .findFirst()
            .orElseThrow();
    assertThat(printed).endsWith(" run --config.file=" + config(host));
    start(host);
  }

  private Path config(int host) {
    return dir(host).resolve("ring-daemon.yaml");
  }

  private void start(int host) throws IOException {
    cluster.addConfigured("host-" + host, ports + 3 + host, ports + host, List.of());
  }

  private void refused(String name, String token, String reason) throws Exception {
    Outcome outcome = init(1, name, token, "--join");
    assertThat(outcome.err()).contains(reason);
    assertThat(outcome.code()).isEqualTo(1);
    assertThat(dir(1)).doesNotExist();
  }

  /** {@code account}: empty for none. */
  private Outcome ask(int host, String account, String... command) {
    List<String> args = new ArrayList<>(List.of(command));
    args.add(1, "--url=http://127.0.0.1:" + (ports + 3 + host));
    if (!account.isEmpty()) {
      args.add(1, "--token-file=" + dir(host).resolve(account + ".token"));
    }
    return Outcome.inRealTime(args.toArray(String[]::new));
  }

  private void await(Callable<Boolean> condition) {
    cluster.until(Duration.ofMinutes(3), "the hosts show it", condition);
  }

  private String token(int host) {
    return Outcome.of("init", "--print-token", "--dir=" + dir(host)).out();
  }

  private static String fields(String token) {
    String encoded = token.substring("ring1-".length(), token.strip().length() - 8);
    return new String(Base64.getUrlDecoder().decode(encoded), StandardCharsets.US_ASCII);
  }

  /** A token from before the voters were named. */
  private static String withoutVoters(String token) {
    return JoinToken.wrap(fields(token).replaceFirst("voters=\\S+", "voters="));
  }

  @Test
  void twoHostsAndAWitness() throws Exception {
    String foreign =
        Outcome.of("init", hosts, "--address=" + gossip(0), "--dir=" + folder.resolve("other"))
            .out();
    Outcome first = init(0, "host-0", "", hosts);
    String token = Outcome.of("init", "--print-token", "--dir=" + dir(0)).out();
    refused("host-1", token, "no host answers");
    start(0, first);
    refused("host-1", foreign, "of another cluster");
    refused("host-0", token, "already has the name host-0");

    Outcome rebuilt = init(1, "host-1", "", hosts, "--force");
    assertThat(rebuilt.err()).contains("already runs at " + gossip(0), "--join");
    assertThat(dir(1)).doesNotExist();

    start(1, init(1, "host-1", token, "--join"));
    await(() -> ask(1, "worker", "members").out().contains("host-0"));
    assertThat(init(1, "host-0", token, "--join").err()).contains("already has the name host-0");
    start(2, init(2, "host-2", withoutVoters(token), "--join", "--witness"));

    await(() -> ask(1, "", "leader", "-o", "json").out().contains("\"strong\""));
    await(() -> ask(1, "", "ring").out().matches("(?s).*host-0.*ACTIVE.*host-1.*ACTIVE.*"));
    assertThat(ask(1, "", "ring").out()).doesNotContain("host-2");
    assertThat(ask(1, "", "job", "backup", "--every=1h", "--", "true").err()).contains("Sign in");
    await(() -> ask(1, "", "status").out().contains("no token that may run them: backup"));
    assertThat(folder.resolve("host-1.log")).content().contains("A job is refused", "job=backup");
    assertThat(ask(1, "worker", "read-only", "on").err()).contains("operator role");
    assertThat(ask(1, "operator", "read-only", "on").code()).isZero();
  }

  private void shutDown(int host) {
    DaemonProcess daemon = cluster.node("host-" + host);
    daemon.terminate();
    daemon.end();
  }

  private Outcome rotate(int host, String step) {
    return Outcome.of("rotate", step, "--dir=" + dir(host));
  }

  private void accept(int host, String token) {
    Outcome outcome = Outcome.withInput(token, "rotate", "--accept", "--dir=" + dir(host));
    assertThat(outcome.code()).as(outcome.err()).isZero();
  }

  private void awaitStatus(int host, String text) {
    await(() -> ask(host, "", "status").out().contains(text));
  }

  @Test
  void aHostJoinsWithAFreshTokenAfterTheFirstOneIsRetired() throws Exception {
    start(0, init(0, "host-0", "", "--hosts=" + gossip(0)));
    start(1, init(1, "host-1", token(0), "--join"));
    await(() -> ask(1, "", "ring").out().matches("(?s).*host-0.*ACTIVE.*host-1.*ACTIVE.*"));

    assertThat(ask(0, "operator", "leave", "--for-good").code()).isZero();
    assertThat(ask(0, "", "members", "--request-timeout=1s").code())
        .as("it has stopped")
        .isEqualTo(3);

    start(2, init(2, "host-2", token(1), "--join"));
    await(() -> ask(1, "", "ring").out().contains("host-2"));
    assertThat(init(1, "host-1", token(2), "--join").out())
        .as("a repetition with other seeds")
        .contains("Nothing has changed");
  }

  @Test
  void tokenAndRotationCountTheVotersInUseAlsoIfOneIsShutDown() throws Exception {
    start(0, init(0, "host-0", "", hosts));
    start(1, init(1, "host-1", token(0), "--join"));
    start(2, init(2, "host-2", token(0), "--join"));
    await(() -> ask(0, "", "status").code() == 0);
    assertThat(ask(2, "operator", "leave", "--for-good").err()).contains("\"ring-daemon voters");
    shutDown(2);

    // A file that has neither today's seeds nor today's voters.
    String file = Files.readString(config(0));
    Files.writeString(config(0), file.replace(", \"" + gossip(2) + "\"", ""));
    String all = String.join(",", gossip(0), gossip(1), gossip(2));
    assertThat(fields(token(0))).contains(" seeds=" + all + " voters=" + all + " ");

    assertThat(rotate(0, "--begin").code()).isZero();
    assertThat(rotate(1, "--begin").code()).isZero();
    awaitStatus(0, "two sets of new secrets");
    accept(1, token(0));
    awaitStatus(0, "missing on host-2.");
    assertThat(rotate(0, "--finish").err()).contains("are down: host-2 (" + gossip(2) + ").");

    Files.writeString(config(0), file);
    shutDown(0);
    shutDown(1);
    start(0);
    start(1);
    await(() ->
        ask(1, "", "status").out().matches("(?s).*missing on (host-2|" + gossip(2) + ")\\..*"));
    Outcome refused = rotate(1, "--finish");
    assertThat(refused.code()).isEqualTo(1);
    assertThat(refused.err()).contains(gossip(2)).doesNotContain(gossip(0), gossip(1));

    accept(2, token(0));
    start(2);
    awaitStatus(1, "still work on host-0, host-1, host-2.");
    assertThat(rotate(1, "--finish").code()).isZero();
  }
}
