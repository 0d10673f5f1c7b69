package io.ringdaemon.daemon.assembly;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.cli.EmbeddedDaemon;
import io.ringdaemon.daemon.cli.Outcome;
import io.ringdaemon.daemon.config.ConfigSources;
import io.ringdaemon.daemon.config.DaemonConfig;
import io.ringdaemon.daemon.config.ServerConfig;
import io.ringdaemon.daemon.config.ShorthandFlags;
import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * What a daemon can only know from its peers: their copies of a table, their accounts, and their
 * rings.
 */
@Tag("slow")
class OtherHostsTest {
  private static final Duration LIMIT = Duration.ofMinutes(1);

  @TempDir Path folder;

  private static Outcome command(DaemonProcess node, String... words) {
    return Outcome.of(
        Stream.concat(
                Stream.of(words),
                Stream.of("--url=http://127.0.0.1:" + node.httpPort, "--request-timeout=1m"))
            .toArray(String[]::new));
  }

  private static void stop(DaemonProcess node) {
    node.terminate();
    assertThat(node.end()).isZero();
  }

  @Test
  void aSaveReplacesNoFileAfterALossUnlessAPeerHasRepairedIt() throws Exception {
    try (Cluster cluster = EmbeddedDaemon.cluster(2, folder)) {
      cluster.settled(cluster.nodes, LIMIT);
      DaemonProcess first = cluster.nodes.get(0);
      DaemonProcess second = cluster.nodes.get(1);
      Path file = folder.resolve("daily.snap");
      first.change("PUT", "/api/v1/pools/cameras", "{\"count\": 1}");
      cluster.until(
          LIMIT, "both have the pool", () -> second.status("/api/v1/pools/cameras") == 200);

      damage(cluster, List.of(first));
      cluster.until(
          LIMIT,
          "the repair is saved",
          () -> Files.exists(first.dataDir.resolve("repaired-tables")));
      assertThat(command(first, "snapshot", "save", file.toString()).out()).contains("1 pool");
      byte[] good = Files.readAllBytes(file);

      damage(cluster, cluster.nodes);
      Path kept = first.dataDir.resolve("default.pools.damaged.2");
      Outcome refused = command(first, "snapshot", "save", file.toString());
      assertThat(refused.code()).isEqualTo(1);
      assertThat(refused.err()).endsWith("move: " + kept + "\n");
      assertThat(file).hasBinaryContent(good);
      assertThat(command(second, "snapshot", "save", file + ".new").code()).isEqualTo(1);
      assertThat(Path.of(file + ".new")).isNotEmptyFile();

      Files.delete(kept);
      assertThat(command(first, "snapshot", "save", file.toString()).out()).contains("0 pools");
    }
  }

  private static void damage(Cluster cluster, List<DaemonProcess> nodes) throws IOException {
    nodes.forEach(OtherHostsTest::stop);
    for (DaemonProcess node : nodes) {
      Files.write(node.dataDir.resolve("default.pools"), new byte[0]);
      node.start();
    }
    cluster.settled(cluster.nodes, LIMIT);
  }

  @Test
  void keysOfAnyAgeAreUsedIfNoOtherHostHasThem() throws Exception {
    try (Cluster cluster = EmbeddedDaemon.cluster(1, folder, "--set=locks.enabled=true")) {
      DaemonProcess node = cluster.nodes.get(0);
      node.change("PUT", "/v1/kv/setting", "1");
      stop(node);
      Files.setLastModifiedTime(node.dataDir.resolve("default.locks"), FileTime.fromMillis(0));
      node.start();

      cluster.until(LIMIT, "the key is back", () -> node.status("/v1/kv/setting") == 200);
      assertThat(node.dataDir.resolve("default.locks.unused")).doesNotExist();
    }
  }

  @Test
  void forgettingInAllRingsNamesTheRingsOfOtherHosts() throws Exception {
    try (Cluster cluster = EmbeddedDaemon.cluster(1, folder)) {
      DaemonProcess plain = cluster.nodes.get(0);
      DaemonProcess web =
          cluster.add(
              "web",
              DaemonProcess.freePort(),
              List.of(
                  "--join=127.0.0.1:" + plain.gossipPort,
                  "--set=rings.default.register=true",
                  "--set=rings.backends.register=true"));
      cluster.settled(cluster.nodes, LIMIT);
      cluster.until(
          LIMIT,
          "gossip has the ring",
          () -> !plain.json("/api/v1/instances/web/other-rings").path("rings").isEmpty());

      Outcome outcome = command(plain, "forget", "--all-rings", "--yes", "web");

      assertThat(outcome.code()).isEqualTo(1);
      assertThat(outcome.err()).contains("backends", "Repeat this on web.");
      assertThat(web.json("/api/v1/instances/web/other-rings").path("rings")).isEmpty();
    }
  }

  @Test
  void aNewHostKeepsTeamsApartAndStatusNamesOneThatDoesNot() throws Exception {
    List<Daemon> daemons = new ArrayList<>();
    String address = "127.0.0.1:" + DaemonProcess.freePort();
    try {
      init(
          "first",
          "",
          "--hosts=" + address,
          "--address=" + address,
          "--http-port=" + DaemonProcess.freePort());
      Path accounts = folder.resolve("first/http.auth");
      Files.writeString(
          accounts,
          Files.readString(accounts)
              .replace(
                  "reader anonymous", "worker token shop the-long-token-of-shop prefixes=shop-"));
      daemons.add(Startup.start(config("first"), true));
      String token = Outcome.of("init", "--print-token", "--dir=" + folder.resolve("first")).out();
      String[] join = {
        "--join",
        "--open-pages",
        "--address=127.0.0.1:" + DaemonProcess.freePort(),
        "--http-port=" + DaemonProcess.freePort()
      };

      for (int repetition = 0; repetition < 2; repetition++) {
        assertThat(init("second", token, join)).contains("Copy the further lines");
        ServerConfig server = config("second").server();
        assertThat(AccountWatch.Report.of(server.files().readAccounts(), server).open()).isFalse();
      }

      Path own =
          Files.writeString(
              folder.resolve("second/http.auth"), "reader anonymous\n", StandardOpenOption.APPEND);
      daemons.add(Startup.start(config("second"), false));
      awaitOnAll(daemons, text -> text.contains("anonymous readers are allowed on second."));
      Files.writeString(own, Files.readString(accounts));
      daemons.get(1).reloads().reload(config("second"));
      awaitOnAll(daemons, text -> !text.contains("on second"));
    } finally {
      daemons.forEach(Daemon::leave);
      daemons.forEach(Daemon::awaitStop);
    }
  }

  private static void awaitOnAll(List<Daemon> daemons, Predicate<String> problems) {
    daemons.forEach(it ->
        Awaitility.await()
            .atMost(LIMIT)
            .until(() -> it.snapshot().featureProblems().toString(), problems));
  }

  private DaemonConfig config(String name) {
    return new ConfigSources(
            Optional.of(folder.resolve(name + "/ring-daemon.yaml")),
            false,
            List.of("server.http_listen_address=127.0.0.1"),
            ShorthandFlags.NONE)
        .resolve(Map.of());
  }

  private String init(String name, String token, String... options) {
    Outcome outcome =
        Outcome.withInput(
            token,
            Stream.concat(
                    Stream.of("init", "--node-name=" + name, "--dir=" + folder.resolve(name)),
                    Stream.of(options))
                .toArray(String[]::new));
    assertThat(outcome.code()).as(outcome.err()).isZero();
    return outcome.out();
  }
}
