package io.ringdaemon.daemon.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.FreePorts;
import io.ringdaemon.daemon.config.ConfigSources;
import io.ringdaemon.daemon.config.DaemonConfig;
import io.ringdaemon.daemon.config.ShorthandFlags;
import io.ringdaemon.daemon.local.NettyLoop;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.store.RealClient;
import io.ringdaemon.store.RealServer;
import io.ringdaemon.store.TestCertificate;
import io.ringdaemon.store.consul.ConsulServer;
import io.ringdaemon.store.etcd.EtcdServer;
import io.ringdaemon.table.TableStore;
import io.ringdaemon.time.World;
import io.ringdaemon.web.Finding;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The stores as the daemon opens them from its configuration. */
class StoresTest {
  @TempDir Path folder;
  private final NettyLoop loop = new NettyLoop(Metrics.noop());
  private final World world = new World(Clock.systemUTC(), loop, new SplittableRandom(1));
  private final Stores stores = new Stores(world, Optional.empty(), Metrics.noop());

  @AfterEach
  void stop() {
    stores.stop();
    loop.stop();
  }

  private RingStore open(String kind, String address, String... options) {
    String path = "rings.default.kvstore.";
    List<String> all =
        new ArrayList<>(
            List.of(
                path + "store=" + kind,
                path
                    + (kind.equals("etcd") ? "etcd.endpoints=[%s]" : "consul.host=%s")
                        .formatted(address)));
    Stream.of(options).forEach(it -> all.add(path + kind + "." + it));
    DaemonConfig config =
        new ConfigSources(Optional.empty(), false, all, ShorthandFlags.NONE).resolve(Map.of());
    return stores.open("default", "ring", config.rings().get("default").kvstore());
  }

  private static boolean canRead(RingStore ring) {
    return ring.locking()
        .orElseThrow()
        .read("ring")
        .handle((read, failure) -> failure == null)
        .toCompletableFuture()
        .join();
  }

  private List<String> warnings() {
    stores.credentials().check();
    return stores.credentials().findings().stream().map(Finding::what).toList();
  }

  /** A wrapper around the store would compile, and lose its limits. */
  @Test
  void tablesKnowTheLimitsOfTheirStore() {
    RingStore ring = open("consul", "127.0.0.1:" + FreePorts.one());

    assertThat(((TableStore.Values) ring.tables()).limits()).isSameAs(ring.store());
  }

  @Tag("slow")
  @Test
  void aReplacedTokenIsUsedAndAnEmptyFileIsAWarning() throws Exception {
    String root = UUID.randomUUID().toString();
    try (ConsulServer consul =
        ConsulServer.start(
            folder,
            false,
            root,
            "acl { enabled = true default_policy = \"deny\" tokens { initial_management = \"%s\" } }"
                .formatted(root))) {
      Path file = Files.writeString(folder.resolve("token"), "revoked");
      RingStore ring =
          open("consul", consul.endpoint(), "acl_token_file=" + file, "request_timeout=1m");
      assertThat(canRead(ring)).isFalse();

      Files.writeString(file, root + "\n");
      RealClient.until("the new token is used", () -> canRead(ring));
      Files.writeString(file, "");
      RealClient.until("a warning", () -> warnings().toString().contains(file + " is empty"));
      assertThat(canRead(ring)).isTrue();

      Files.writeString(file, root);
      RealClient.until("the warning ends", () -> warnings().isEmpty());
    }
  }

  @Tag("slow")
  @ParameterizedTest
  @ValueSource(strings = {"etcd", "consul"})
  void aReplacedCertificateIsUsedOnceItsKeyIsThere(String kind) throws Exception {
    TestCertificate right = TestCertificate.make(folder, "store.test");
    TestCertificate own = TestCertificate.make(folder, "unknown.test");
    try (RealServer server =
        kind.equals("etcd")
            ? EtcdServer.startAs(
                "https",
                folder,
                "--cert-file=" + right.cert(),
                "--key-file=" + right.key(),
                "--client-cert-auth",
                "--trusted-ca-file=" + right.cert())
            : ConsulServer.start(
                folder,
                true,
                "",
                "tls { https { cert_file = \"%s\" key_file = \"%s\" ca_file = \"%1$s\" verify_incoming = true } }"
                    .formatted(right.cert(), right.key()))) {
      RingStore ring =
          open(
              kind,
              server.endpoint(),
              "tls_enabled=true",
              "tls_cert_path=" + own.cert(),
              "tls_key_path=" + own.key(),
              "tls_ca_path=" + own.cert());
      assertThat(canRead(ring)).isFalse();

      Files.write(own.cert(), Files.readAllBytes(right.cert()));
      RealClient.until("a warning", () -> warnings().toString().contains("not the key of"));
      Files.write(own.key(), Files.readAllBytes(right.key()));

      RealClient.until("the new certificate is used", () -> canRead(ring) && warnings().isEmpty());
    }
  }
}
