package io.ringdaemon.daemon.setup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringdaemon.FreePorts;
import io.ringdaemon.daemon.cli.Outcome;
import io.ringdaemon.daemon.config.ConfigSources;
import io.ringdaemon.daemon.config.DaemonConfig;
import io.ringdaemon.daemon.config.RingConfig;
import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.gossip.mesh.security.PemFile;
import io.ringdaemon.gossip.mesh.wire.Address;
import io.ringdaemon.token.HashFunction;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** {@code init} on the first host, whose other hosts don't run. InitIT has the hosts that join. */
@Tag("slow")
class InitCommandTest {
  @TempDir Path dir;

  private final int port = FreePorts.run(4);
  private final List<String> hosts =
      Stream.of(0, 1, 2, 3).map(i -> "127.0.0.1:" + (port + i)).toList();

  private Outcome init(int count, int own, String... more) {
    List<String> args = new ArrayList<>(List.of("init", "--dir=" + dir, "--node-name=a"));
    args.add("--hosts=" + String.join(",", hosts.subList(0, count)));
    args.add("--address=" + hosts.get(own));
    args.addAll(List.of(more));
    return Outcome.of(args.toArray(String[]::new));
  }

  private Outcome initWith(List<String> listed, String... more) {
    Stream<String> usual =
        Stream.of(
            "init",
            "--dir=" + dir,
            "--node-name=a",
            "--hosts=" + String.join(",", listed),
            "--address=" + hosts.get(0));
    return Outcome.of(Stream.concat(usual, Stream.of(more)).toArray(String[]::new));
  }

  private String token() {
    return Outcome.of("init", "--print-token", "--dir=" + dir).out();
  }

  private DaemonConfig config() {
    Path file = dir.resolve("ring-daemon.yaml");
    assertThat(Outcome.of("config", "check", file.toString()))
        .isEqualTo(new Outcome(0, file + ": OK\n", ""));
    return ConfigSources.of(file).resolve(Map.of());
  }

  private RingConfig ring() {
    return Objects.requireNonNull(config().rings().get("default"));
  }

  /** Mode and text of everything below the directory. */
  private Map<Path, String> state() throws IOException {
    Map<Path, String> state = new TreeMap<>();
    try (Stream<Path> files = Files.walk(dir)) {
      for (Path file : files.toList()) {
        state.put(
            dir.relativize(file),
            PosixFilePermissions.toString(Files.getPosixFilePermissions(file))
                + (Files.isDirectory(file) ? "" : Files.readString(file)));
      }
    }
    return state;
  }

  @Test
  void aNewClusterIsProtectedAndItsFirstThreeHostsVote() throws IOException {
    Outcome outcome = init(4, 0);

    assertThat(outcome.out())
        .contains("\n" + token(), "ring-daemon run --config.file=" + dir, "operator.token");
    assertThat(config().restartGrace()).isEqualTo(Duration.ofSeconds(30));
    assertThat(config().server().credentials()).isTrue();
    assertThat(config().server().httpListenAddress()).isEqualTo("127.0.0.1");
    assertThat(config().memberlist().joinMembers()).isEqualTo(hosts);
    assertThat(ring().keyHash().function()).isEqualTo(HashFunction.MIXED);
    assertThat(ring().numTokens()).isEqualTo(2048);
    assertThat(ring().replicationFactor()).as("it is left out").isZero();
    assertThat(ring().leaderElection().voters()).isEqualTo(hosts.subList(0, 3));
    assertThat(state().values()).allMatch(file -> file.startsWith("------", 3));
  }

  @Test
  void twoHostsHaveNoVotersAndAreToldSo() {
    assertThat(init(2, 0).out()).contains("no voters");
    assertThat(ring().leaderElection().voters()).isEmpty();
  }

  @Test
  void aWitnessMustBeAVoterAndPassesOnTheRingsOptions() {
    assertThat(init(4, 3, "--witness").err()).contains("first three");
    assertThat(init(4, 2, "--witness").code()).isZero();
    assertThat(ring().register()).isFalse();
    assertThat(JoinToken.parse(token().strip()).ring().numTokens()).isEqualTo(2048);
  }

  private Outcome repeat(String... options) {
    return Outcome.of(
        Stream.concat(Stream.of("init", "--dir=" + dir), Stream.of(options))
            .toArray(String[]::new));
  }

  @Test
  void aRepetitionChangesOnlyWhatItIsTold() throws IOException {
    init(3, 2, "--witness", "--open-pages", "--http-port=" + (port + 3));
    Map<Path, String> before = state();

    assertThat(repeat("--hosts=" + String.join(",", hosts.subList(0, 3))).out())
        .contains("Nothing has changed");
    assertThat(repeat("--keep").out()).contains("Nothing has changed");
    assertThat(Outcome.withInput(token(), "init", "--dir=" + dir, "--join").out())
        .contains("Nothing has changed");
    assertThat(state()).isEqualTo(before);

    Outcome moved = repeat("--keep", "--http-port=1234");
    assertThat(moved.err()).isEmpty();
    assertThat(config().server().httpListenPort()).isEqualTo(1234);
    assertThat(config().server().tls()).isTrue();
    assertThat(config().nodeName()).isEqualTo("a");
    assertThat(ring().register()).isFalse();
  }

  @Test
  void aRepetitionLeavesAnOptionThatWasEditedByHand() throws IOException {
    init(3, 0);
    Path file = dir.resolve("ring-daemon.yaml");
    Files.writeString(
        file, Files.readString(file).replace("node_name: \"a\"", "node_name: edited"));

    assertThat(repeat("--hosts=" + String.join(",", hosts)).code()).isZero();
    assertThat(config().nodeName()).isEqualTo("edited");
    assertThat(config().memberlist().joinMembers()).hasSize(4);
  }

  @Test
  void aRepetitionTurnsOffWhatItIsToldTo() {
    init(3, 2, "--witness", "--open-pages");

    assertThat(repeat("--keep", "--no-open-pages").code()).isZero();
    assertThat(config().server().tls()).isFalse();
    assertThat(ring().register()).isFalse();
    assertThat(repeat("--keep", "--no-witness").code()).isZero();
    assertThat(ring().register()).isTrue();
  }

  @Test
  void aLaterFileThatOverridesWhatInitWroteIsNamed() throws IOException {
    Path later = Files.createDirectory(dir.resolve("conf.d")).resolve("name.yaml");
    Files.writeString(later, "node_name: other\non_problem: [{command: [cat]}]\n");

    Outcome outcome = init(3, 0);
    assertThat(outcome.err())
        .contains(later + ":1:", "overrides node_name.")
        .doesNotContain("on_problem");
    assertThat(outcome.out()).contains("--config.dir=" + later.getParent());
    assertThat(dir.resolve("ring-daemon.yaml")).content().contains("node_name: \"a\"");
  }

  @Test
  void openPagesHaveHttpsAndNoAnonymousReaders() throws Exception {
    init(3, 0);
    JoinToken before = JoinToken.parse(token().strip());

    Outcome outcome = init(3, 0, "--open-pages");

    assertThat(JoinToken.parse(token().strip())).isEqualTo(before.withOpenPages(true));
    assertThat(config().server().httpListenAddress()).isEqualTo("0.0.0.0");
    assertThat(config().server().tls()).isTrue();
    assertThat(config().server().httpBesideHttps()).isTrue();
    assertThat(Files.readAllLines(dir.resolve("http.auth"))).doesNotContain("reader anonymous");
    X509Certificate certificate = PemFile.certificates(dir.resolve("http.pem")).get(0);
    certificate.verify(certificate.getPublicKey());
    certificate.checkValidity();
    assertThat(certificate.getSubjectAlternativeNames())
        .contains(List.of(7, "127.0.0.1"), List.of(2, "a"));
    assertThat(outcome.out()).containsIgnoringCase(SetupFiles.sha256(certificate.getEncoded()));
    assertThat(init(3, 0, "--open-pages").out()).contains("Nothing has changed");
  }

  @Test
  void namesAreKeptAndMatchTheirAddressesInARepetition() {
    String names =
        "--hosts=" + String.join(",", hosts.subList(0, 3)).replace("127.0.0.1", "localhost");

    Outcome outcome =
        Outcome.of("init", "--dir=" + dir, "--node-name=a", names, "--address=" + hosts.get(0));

    assertThat(outcome.out()).contains("and votes");
    assertThat(ring().leaderElection().voters())
        .hasSize(3)
        .allMatch(it -> it.startsWith("localhost:"));
    assertThat(config().memberlist().joinMembers()).isEqualTo(ring().leaderElection().voters());
    assertThat(init(3, 0).out()).contains("Nothing has changed");
  }

  @Test
  void behindNatThePublicAddressIsAdvertised() throws IOException {
    Address outside = Address.canonical("203.0.113.1:7946").orElseThrow();
    var cluster = JoinToken.create(List.of(outside.toString()), false);
    var node = new NodeSetup(cluster, dir, dir.resolve("data"), "a", outside, true, 1, false);
    new SetupFiles(new Installation.Directory(dir)).write(node, node.files());

    assertThat(config().memberlist().bindAddr()).isEqualTo("0.0.0.0");
    assertThat(config().memberlist().advertiseAddr()).isEqualTo("203.0.113.1");
  }

  @Test
  void aRepetitionKeepsVotersThatHaveChangedSince() throws IOException {
    init(3, 0);
    Path file = dir.resolve("ring-daemon.yaml");
    Files.writeString(file, Files.readString(file).replace(hosts.get(2), hosts.get(3)));

    assertThat(init(3, 0).out()).contains("Nothing has changed");
    assertThat(init(3, 0, "--open-pages", "--force").code()).isZero();

    assertThat(ring().leaderElection().voters())
        .contains(hosts.get(3))
        .doesNotContain(hosts.get(2));
    assertThat(init(3, 0, "--open-pages").out()).contains("Nothing has changed");
  }

  private X509Certificate certificate() {
    return PemFile.certificates(dir.resolve("http.pem")).get(0);
  }

  @Test
  void aCertificateIsShortLivedEnoughForAppleAndIsRenewedOnRequest() {
    init(3, 0, "--open-pages");
    X509Certificate first = certificate();
    assertThat(Duration.between(first.getNotBefore().toInstant(), first.getNotAfter().toInstant()))
        .isLessThanOrEqualTo(Duration.ofDays(825));

    assertThat(Outcome.of("init", "--renew-certificate", "--dir=" + dir).code()).isZero();

    assertThat(certificate()).isNotEqualTo(first);
    assertThat(init(3, 0, "--open-pages").out()).contains("Nothing has changed");
  }

  @ParameterizedTest
  @CsvSource({"a, -20000", "a, -800", "a, 5", "b, 0"})
  void aRepetitionRenewsACertificateThatDoesNotFit(String name, int days) throws Exception {
    init(3, 0, "--open-pages");
    var unfit =
        new HostCertificate(dir, List.of(name), InetAddress.getLoopbackAddress())
            .create(InstantSource.system().instant().plus(Duration.ofDays(days)));
    var files = new SetupFiles(new Installation.Directory(dir));
    files.write(unfit);
    files.record(unfit);
    files.commit();

    assertThat(init(3, 0, "--open-pages").out()).contains(": http.pem, http-key.pem.");

    certificate().checkValidity();
    var moved = new HostCertificate(dir, List.of("a"), InetAddress.getByName("127.0.0.2"));
    assertThat(moved.needed(InstantSource.system().instant())).hasSize(2);
  }

  @Test
  void anEditSurvivesARepetitionAndIsReplacedOnlyByForce() throws IOException {
    init(3, 0);
    String token = token();
    Path file = dir.resolve("ring-daemon.yaml");
    Files.writeString(file, Files.readString(file) + "locks: {enabled: true}\n");
    Files.writeString(file, Files.readString(file).replace("2048", "512"));
    Map<Path, String> edited = state();

    assertThat(config().locks().enabled() && config().locks().strong()).isTrue();
    assertThat(init(3, 0).code()).isZero();
    assertThat(init(3, 0, "--witness").err()).contains("edited " + file, "--force");
    assertThat(state()).isEqualTo(edited);

    Files.writeString(file, "broken: [");
    assertThat(init(3, 0, "--force").code()).isZero();
    assertThat(config().locks().enabled()).isFalse();
    assertThat(token()).isEqualTo(token);
    assertThat(state()).hasSize(edited.size() + 1);
    assertThat(dir.resolve("ring-daemon.yaml.before-init-1")).hasContent("broken: [");
  }

  @Test
  void otherHostsAreAnotherClusterWhichGetsNoneOfTheOldData() throws IOException {
    init(3, 0);
    String token = token();
    Path jobs = Files.createDirectories(dir.resolve("data")).resolve("default.jobs");
    Files.writeString(jobs, "old");

    assertThat(initWith(List.of(hosts.get(0), hosts.get(3))).err())
        .contains("other --hosts", "--force");
    assertThat(token()).isEqualTo(token);

    assertThat(initWith(List.of(hosts.get(0), hosts.get(3)), "--force").code()).isZero();
    assertThat(JoinToken.parse(token().strip()).secrets().key())
        .isNotEqualTo(JoinToken.parse(token.strip()).secrets().key());
    assertThat(jobs).doesNotExist();
    assertThat(state().keySet().stream().map(Path::toString))
        .anyMatch(path -> path.matches("data/before-init-.*/default.jobs"));
  }

  @Test
  void anotherInventoryChangesOnlyTheSeeds() throws IOException {
    init(3, 0);
    JoinToken first = NodeSetup.readToken(dir);
    Path file = dir.resolve("ring-daemon.yaml");
    Files.writeString(file, Files.readString(file) + "locks: {enabled: true}\n");
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r-----"));
    List<String> many =
        Stream.concat(
                hosts.stream(), IntStream.range(2, 20).mapToObj(i -> "127.0.0." + i + ":" + port))
            .toList();

    for (List<String> listed : List.of(hosts, many, hosts.subList(0, 2), hosts.subList(0, 1))) {
      assertThat(initWith(listed).out()).containsOnlyOnce("  Set ").contains("Set join_members: [");
      assertThat(initWith(listed).out()).contains("Nothing has changed");
      assertThat(NodeSetup.readToken(dir)).isEqualTo(first.withSeeds(listed));
      assertThat(config().locks().enabled()).isTrue();
    }

    assertThat(init(2, 0, "--force").out())
        .contains("Removed enabled", hosts.get(2) + " isn't among --hosts, but stays a voter");
    assertThat(NodeSetup.readToken(dir)).isEqualTo(first.withSeeds(hosts.subList(0, 2)));
    assertThat(state().get(Path.of("ring-daemon.yaml.before-init-5")))
        .startsWith("rw-r-----")
        .contains("enabled: true");
  }

  @Test
  void preparedSecretsAreAdopted() throws IOException {
    String key = Outcome.of("keygen").out().strip();
    Files.writeString(dir.resolve("gossip.keys"), key);
    Files.writeString(dir.resolve("operator.token"), "short");
    assertThat(init(3, 0).err())
        .contains("invalid operator's token", "keygen")
        .doesNotContain("short");

    Files.writeString(dir.resolve("operator.token"), "a-token-from-the-vault\r\n");
    assertThat(init(3, 0).code()).isZero();
    assertThat(NodeSetup.readToken(dir).secrets().key()).isEqualTo(key);
    assertThat(state())
        .containsEntry(Path.of("operator.token"), "rw-------a-token-from-the-vault\n");
    assertThat(init(3, 0).out()).contains("Nothing has changed");
  }

  @Test
  void theTokenFollowsARotatedKey() throws IOException {
    init(3, 0);
    String key = Outcome.of("keygen").out().strip();
    Path keys = dir.resolve("gossip.keys");
    Files.writeString(keys, "# new\n" + key + "\n" + Files.readString(keys));

    assertThat(JoinToken.parse(token().strip()).secrets().key()).isEqualTo(key);
  }

  @Test
  void aPortThatIsTakenChangesNothing() throws IOException {
    try (var taken = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
      assertThat(init(3, 0).err()).contains("Can't listen on 127.0.0.1:" + taken.getLocalPort());
    }
    assertThat(dir).isEmptyDirectory();
  }

  @Test
  void aTokenAsAnArgumentIsRefusedAndNotShown() {
    Outcome outcome = Outcome.of("init", "--join", "ring1-secret");

    assertThat(outcome.code()).isEqualTo(2);
    assertThat(outcome.err()).contains("standard input").doesNotContain("secret");
  }

  /** Starts only while it has the configuration "old", and stores tokens at each attempt. */
  private final class BrokenService implements Installation {
    private boolean running = true;

    @Override
    public Path dir() {
      return dir;
    }

    @Override
    public Path dataDir() {
      return dir.resolve("data");
    }

    @Override
    public boolean isRunning() {
      return running;
    }

    @Override
    public void control(String verb) {
      running = false;
      try {
        if (!verb.equals("stop")
            && !Files.readString(dir.resolve("ring-daemon.yaml")).equals("old")) {
          Files.writeString(Files.createDirectory(dataDir().resolve("new")).resolve("tokens"), "");
          throw new CommandFailure(ExitCode.NO, "no start");
        }
      } catch (IOException failed) {
        throw new AssertionError(failed);
      }
      running = !verb.equals("stop");
    }
  }

  @Test
  void aServiceThatDoesNotStartGetsItsFilesAndDataBack() throws IOException {
    var service = new BrokenService();
    Files.writeString(dir.resolve("ring-daemon.yaml"), "old");
    Files.writeString(Files.createDirectory(service.dataDir()).resolve("default.jobs"), "old");
    Map<Path, String> before = state();
    Address address = Address.canonical(hosts.get(0)).orElseThrow();
    var node =
        new NodeSetup(
            JoinToken.create(hosts, true), dir, service.dataDir(), "a", address, false, 1, false);
    var files = new SetupFiles(service);

    assertThatThrownBy(
            () -> new HostChange(service, files, node, true, new Interruption()).enter(false))
        .hasMessage("no start");

    assertThat(state()).isEqualTo(before);
    assertThat(service.isRunning()).isTrue();
  }
}
