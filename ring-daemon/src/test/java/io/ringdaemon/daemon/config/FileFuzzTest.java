package io.ringdaemon.daemon.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.disk.DataDir;
import io.ringdaemon.daemon.disk.EpochFile;
import io.ringdaemon.daemon.disk.PeersFile;
import io.ringdaemon.daemon.disk.TokensFile;
import io.ringdaemon.daemon.local.NettyLoop;
import io.ringdaemon.daemon.setup.JoinToken;
import io.ringdaemon.fuzz.FuzzSeeds;
import io.ringdaemon.gossip.mesh.security.Protection;
import io.ringdaemon.gossip.mesh.security.SecretFileException;
import io.ringdaemon.gossip.mesh.security.SharedKeys;
import io.ringdaemon.gossip.mesh.security.TestCertificates;
import io.ringdaemon.gossip.mesh.security.Tls;
import io.ringdaemon.metrics.Metrics;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Files that somebody damaged: each is read, or refused with the expected kind of error that names
 * the file, and what was in it is kept.
 */
@Tag("fuzz")
class FileFuzzTest {
  private static final int MAX = 1 << 20;
  private static final int INPUTS = 300;
  private static final List<String> WORDS =
      List.of(
          "",
          "\n",
          "\0",
          "-1",
          "9223372036854775808",
          "1e999",
          "null",
          "[",
          "{",
          "\"",
          ": ",
          "&a ",
          "*a",
          "- ",
          "\ud83d\ude00",
          "\u2028",
          "!!int ",
          "${A}",
          "-----BEGIN ",
          "=",
          "#");

  @TempDir Path folder;

  /** Reads the file; anything but the expected exception is a fault. */
  private interface Reader {
    void read(Path file) throws Exception;
  }

  /** Damages {@code sample} again and again; {@code expected} is how a file is refused. */
  private void fuzz(String sample, Class<? extends Exception> expected, Reader reader)
      throws Exception {
    Path file = folder.resolve("damaged");
    List<Path> places =
        List.of(file, folder.resolve("damaged.corrupt"), folder.resolve("damaged.damaged"));
    byte[] whole = sample.getBytes(StandardCharsets.UTF_8);
    for (long seed : FuzzSeeds.of(INPUTS)) {
      byte[] input = damaged(whole, new SplittableRandom(seed));
      Files.write(file, input);
      try {
        try {
          reader.read(file);
        } catch (Exception refused) {
          if (!expected.isInstance(refused)) {
            throw refused;
          }
          assertThat(refused).hasMessageContaining("damaged");
        }
        Path kept = places.stream().filter(Files::exists).findFirst().orElseThrow();
        assertThat(Files.readAllBytes(kept)).isEqualTo(input);
        Files.delete(kept);
      } catch (Exception | Error fault) {
        String text = new String(input, 0, Math.min(input.length, 2000), StandardCharsets.UTF_8);
        throw new AssertionError("repeat with -Dfuzz.seed=" + seed + "; input:\n" + text, fault);
      }
    }
  }

  private static byte[] damaged(byte[] whole, SplittableRandom chance) {
    byte[] input = whole;
    for (int n = chance.nextInt(4); n >= 0; n--) {
      int from = chance.nextInt(input.length + 1);
      int to = Math.min(input.length, from + chance.nextInt(20));
      byte[] word = WORDS.get(chance.nextInt(WORDS.size())).getBytes(StandardCharsets.UTF_8);
      byte[] middle =
          switch (chance.nextInt(6)) {
            case 0 -> new byte[] {(byte) chance.nextInt()};
            case 1 -> Arrays.copyOfRange(input, from, to);
            case 2 -> repeated(word, chance.nextInt(50_000));
            default -> word;
          };
      byte[] next = Arrays.copyOf(input, from + middle.length + input.length - to);
      System.arraycopy(middle, 0, next, from, middle.length);
      System.arraycopy(input, to, next, from + middle.length, input.length - to);
      input = next.length > MAX ? Arrays.copyOf(next, MAX) : next;
    }
    return input;
  }

  private static byte[] repeated(byte[] word, int times) {
    byte[] all = new byte[word.length * times];
    for (int i = 0; i < times; i++) {
      System.arraycopy(word, 0, all, i * word.length, word.length);
    }
    return all;
  }

  private static void get(CompletionStage<?> stage) throws Exception {
    try {
      stage.toCompletableFuture().get(60, TimeUnit.SECONDS);
    } catch (ExecutionException failed) {
      throw failed.getCause() instanceof Exception cause ? cause : failed;
    }
  }

  private interface InDirectory {
    void use(DataDir dir) throws Exception;
  }

  private void inDirectory(InDirectory test) throws Exception {
    NettyLoop loop = new NettyLoop(Metrics.noop());
    try (DataDir dir = DataDir.open(folder, loop)) {
      test.use(dir);
    } finally {
      loop.stop();
    }
  }

  @Test
  void tokens() throws Exception {
    inDirectory(dir ->
        fuzz(
            "{\"tokens\":[1,3,4294967295]}",
            IOException.class,
            file -> get(new TokensFile(dir, file).load())));
  }

  @Test
  void epochs() throws Exception {
    inDirectory(dir ->
        fuzz("1797499165\n", IOException.class, file -> get(new EpochFile(dir, file).load())));
  }

  @Test
  void peers() throws Exception {
    inDirectory(dir ->
        fuzz(
            "127.0.0.1:7946\n[::1]:7947\n",
            UncheckedIOException.class,
            file -> new PeersFile(dir, file).load()));
  }

  @Test
  void configurations() throws Exception {
    String sample =
        """
        node_name: a
        server: {http_listen_port: 7980, log_level: info}
        memberlist:
          join_members: ["10.0.0.1:7946", dns+ring.example:7946]
          gossip_interval: 200ms
        rings:
          default:
            kvstore: {store: etcd, etcd: {endpoints: ["a:1"], password: secret, username: u}}
            checks: [{http: "http://127.0.0.1:9000/ready"}, {exec: [/bin/true, x]}]
            leader_election:
              on_leader_start: [{webhook: "http://127.0.0.1:9000/", retries: 1}]
        """;
    fuzz(
        sample,
        ConfigException.class,
        file ->
            new ConfigSources(Optional.of(file), true, List.of(), ShorthandFlags.NONE)
                .resolve(java.util.Map.of()));
  }

  @Test
  void accounts() throws Exception {
    fuzz(
        "operator token ci 0123456789abcdef0123\nreader anonymous\n",
        IllegalArgumentException.class,
        file -> new HttpFiles(Optional.empty(), Optional.of(file)).load());
  }

  /** With a checksum that fits, so that the fields are read. */
  @Test
  void joinTokens() throws Exception {
    String fields =
        "label=a key=MDEyMzQ1Njc4OWFiY2RlZg== operator=0123456789abcdef worker=fedcba9876543210"
            + " seeds=10.0.0.5:7946,[::1]:1 voters=10.0.0.5 hash=mixed tokens=2048 replicas=3";
    fuzz(
        fields,
        CommandFailure.class,
        file -> {
          String text = Files.readString(file, StandardCharsets.ISO_8859_1);
          JoinToken.parse(JoinToken.wrap(text));
        });
  }

  @Test
  void sharedKeys() throws Exception {
    fuzz(
        "# first\nMDEyMzQ1Njc4OWFiY2RlZg==\n",
        SecretFileException.class,
        file -> load(new SharedKeys(file)));
  }

  @Test
  void certificates() throws Exception {
    Tls good = new TestCertificates(folder, "ca").tls("n1");
    fuzz(
        Files.readString(good.certificate()),
        SecretFileException.class,
        file -> load(new Tls(file, good.key(), List.of(), "", false, Tls.ClientAuth.REQUIRE)));
  }

  @Test
  void privateKeys() throws Exception {
    Tls good = new TestCertificates(folder, "ca").tls("n1");
    fuzz(
        Files.readString(good.key()),
        SecretFileException.class,
        file ->
            load(new Tls(good.certificate(), file, List.of(), "", false, Tls.ClientAuth.REQUIRE)));
  }

  private static void load(Protection protection) throws SecretFileException {
    var _ = protection.load();
  }
}
