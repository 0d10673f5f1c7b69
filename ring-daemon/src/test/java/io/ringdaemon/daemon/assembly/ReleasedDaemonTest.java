package io.ringdaemon.daemon.assembly;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.FreePorts;
import io.ringdaemon.Generated;
import io.ringdaemon.LoopbackConfig;
import io.ringdaemon.Released;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.web.MemberStatus;
import io.ringdaemon.web.RingStatus;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A daemon that starts on a data directory of version 1, and finds another one by the address that
 * is saved there.
 */
@Tag("slow") // real daemons keep real time
final class ReleasedDaemonTest {
  private static final Pattern TYPE = Pattern.compile("# TYPE (\\w+) (\\w+)");
  private static final Pattern LABEL = Pattern.compile("[{,](\\w+)=\"");

  @TempDir static Path folder;
  private static Daemon peer;
  private static Daemon upgraded;

  /** Later than the one that a node would begin with, so it must come from the file. */
  private static long epoch;

  @BeforeAll
  static void start() throws IOException {
    epoch = Instant.now().plus(Duration.ofHours(1)).getEpochSecond();
    peer = start("peer", "rings.default.register=false");
    Path data = Files.createDirectory(folder.resolve("one"));
    copy("default.tokens.json", data, "", "");
    copy("default.epoch", data, "1700000000", Long.toString(epoch));
    copy("peers", data, "127.0.0.1:7946", peer.gossipAddress());
    Files.copy( // only for the metrics of jobs
        Path.of("src/test/resources/released/data-with-jobs/default.jobs"),
        data.resolve("default.jobs"));
    String http = peer.httpAddress(); // not an etcd, so requests fail at once
    int ha = FreePorts.one();
    upgraded =
        start(
            "one",
            "rings.default.num_tokens=16",
            "rings.default.instance_zone=a",
            "rings.default.checks=[{tcp: '%s'}]".formatted(http),
            "rings.default.leader_election.on_leader_start=[{command: ['true']}]",
            "rings.stored={register: false, kvstore: {store: multi, etcd: {endpoints: ['%s']},"
                    .formatted(http)
                + " multi: {primary: etcd, secondary: memberlist, mirror_enabled: true}}}",
            "rings.voted={register: false, leader_election: {voters: ['%s', '%s']}}"
                .formatted(peer.gossipAddress(), http),
            "dns.listen_port=" + FreePorts.one(),
            "targets.nodes.files=['%s']".formatted(folder.resolve("*.json")),
            "partition_rings.parts.partitions=[1]",
            "locks.enabled=true",
            "ha={enabled: true, listen_address: '127.0.0.1:%d', forward_to: ['http://%s']}"
                .formatted(ha, http));
    var request = (HttpURLConnection) URI.create("http://127.0.0.1:" + ha).toURL().openConnection();
    assertThat(request.getResponseCode()).as("a request without samples").isEqualTo(405);
  }

  private static void copy(String name, Path folder, String old, String present)
      throws IOException {
    String text = Files.readString(Path.of("src/test/resources/released/data", name));
    Files.writeString(folder.resolve(name), text.replace(old, present));
  }

  private static Daemon start(String name, String... settings) {
    return Startup.start(LoopbackConfig.of(folder, name, settings), false);
  }

  @AfterAll
  static void stop() {
    for (Daemon daemon : List.of(upgraded, peer)) {
      daemon.leave();
      daemon.awaitStop();
    }
  }

  @Test
  void itKeepsItsTokensFlagEpochAndPeers() {
    Awaitility.await()
        .atMost(Duration.ofMinutes(1))
        .ignoreException(NoSuchElementException.class) // not in the ring yet
        .untilAsserted(() -> {
          RingStatus ring = upgraded.ring("default").orElseThrow();
          InstanceDesc instance = ring.ring().instance("one").orElseThrow().desc();
          assertThat(instance.tokens().longs()).hasSize(16).contains(67374858L);
          assertThat(instance.readOnly()).isEqualTo(new InstanceDesc.ReadOnly(true, 1_700_000_000));
          assertThat(ring.leadership().orElseThrow().epoch()).isGreaterThan(epoch);
          assertThat(upgraded.snapshot().members()).extracting(MemberStatus::name).contains("peer");
        });
  }

  /** Some are there only once something has happened. */
  @Test
  void everyReleasedMetricIsStillThere() {
    awaitReleasedMetrics();
  }

  private static void awaitReleasedMetrics() {
    Awaitility.await()
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(() -> Released.assertKept("metrics.txt", metrics()));
  }

  /** The type of each, and its labels. */
  private static SortedSet<String> metrics() throws IOException {
    SortedSet<String> metrics = new TreeSet<>();
    for (String line : scrape().lines().toList()) {
      Matcher type = TYPE.matcher(line);
      if (type.matches()) {
        metrics.add(type.group(1) + ": " + type.group(2));
      }
      Matcher label = LABEL.matcher(line);
      while (label.find()) {
        metrics.add(line.substring(0, line.indexOf('{')) + " " + label.group(1));
      }
    }
    return metrics;
  }

  private static String scrape() throws IOException {
    try (InputStream answer =
        URI.create("http://" + upgraded.httpAddress() + "/metrics").toURL().openStream()) {
      return new String(answer.readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  /** Some metrics appear only after an event, so the sources are read, too. */
  @Test
  void theManualListsTheMetrics() throws IOException {
    awaitReleasedMetrics();
    Map<String, String> help = new TreeMap<>();
    Pattern registered =
        Pattern.compile("\"(ring_daemon_\\w+)\"(?:,|\\)\\s*\\.help\\()\\s*\"([^\"]* [^\"]*)\"[,)]");
    for (String module : List.of("core", "work", "gossip", "web", "daemon")) {
      try (Stream<Path> files = Files.walk(Path.of("../ring-" + module, "src/main/java"))) {
        for (Path file : files.filter(Files::isRegularFile).sorted().toList()) {
          registered
              .matcher(Files.readString(file).replaceAll("\"\\s*\\+ \"", ""))
              .results()
              .forEach(found -> help.put(found.group(1), found.group(2)));
        }
      }
    }
    String released = Files.readString(Path.of("src/test/resources/released/metrics.txt"));
    Pattern.compile("# HELP (ring_daemon_\\w+) (.*)")
        .matcher(scrape())
        .results()
        .filter(found -> released.contains(found.group(1) + ":"))
        .forEach(found -> help.putIfAbsent(found.group(1), found.group(2)));
    Released.assertKept("documented-metrics.txt", new TreeSet<>(help.keySet()));
    Generated.assertTable(
        "docs/monitoring/metrics.md",
        help.entrySet().stream()
            .map(it -> "`" + it.getKey() + "` | " + it.getValue().replaceFirst("\\.$", "")));
  }
}
