package io.ringdaemon.store.etcd.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.etcd.jetcd.Lease;
import io.ringdaemon.daemon.TwoAddresses;
import io.ringdaemon.store.RealClient;
import io.ringdaemon.store.Stored;
import io.ringdaemon.store.TestCertificate;
import io.ringdaemon.store.Tls;
import io.ringdaemon.store.etcd.ClusterTrust;
import io.ringdaemon.store.etcd.EtcdConfig;
import io.ringdaemon.store.etcd.EtcdServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Real members behind endpoints that have several addresses, or belong to another cluster. */
@Tag("slow")
class EtcdEndpointsTest {
  private static final Duration LIMIT = Duration.ofSeconds(30);

  @TempDir Path folder;

  private static EtcdConfig config(String user, Optional<Tls> tls, String... endpoints) {
    return new EtcdConfig(List.of(endpoints), LIMIT, LIMIT, user, user, tls);
  }

  /** Empty if the write has succeeded. */
  private static String failureOfWrite(EtcdBackend backend) {
    return backend
        .write("key", new byte[1], 0)
        .handle((done, failure) -> failure == null ? "" : failure.getMessage())
        .toCompletableFuture()
        .join();
  }

  private EtcdServer etcd(String name, String user) throws Exception {
    EtcdServer etcd = EtcdServer.start(Files.createDirectory(folder.resolve(name)));
    if (!user.isEmpty()) {
      etcd.etcdctl("user", "add", "root:root");
      etcd.etcdctl("auth", "enable");
    }
    return etcd;
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "root"})
  void aMemberOfAnotherClusterIsNamedAndGetsNoWrite(String user) throws Exception {
    try (EtcdServer store = etcd("store", user);
        EtcdServer stranger = etcd("stranger", user)) {
      var trust = new ClusterTrust();
      var both = config(user, Optional.empty(), store.endpoint(), stranger.endpoint());
      stranger.stop();
      try (var backend = new EtcdBackend(both, trust)) {
        assertThat(failureOfWrite(backend)).isEmpty();

        stranger.start();
        store.stop();
        RealClient.until(
            "the stranger is known",
            () -> !failureOfWrite(backend).isEmpty() && trust.successor().isPresent());
        assertThat(trust.strangers()).containsOnlyKeys(stranger.endpoint());
        var direct = config(user, Optional.empty(), stranger.endpoint());
        try (var reader = new EtcdBackend(direct, new ClusterTrust())) {
          assertThat(reader.list("").toCompletableFuture().join()).isEmpty();
        }

        store.start();
        RealClient.until("it is back", () -> failureOfWrite(backend).isEmpty());
        assertThat(backend.address().endpoint()).isEqualTo(store.endpoint());
      }
    }
  }

  @Test
  void theOnlyEndpointIsRefusedUntilItsIdIsAccepted() throws Exception {
    var trust = new ClusterTrust(new ClusterTrust.Ids(0xa, 0), 0, System::nanoTime);
    try (EtcdServer stranger = etcd("stranger", "");
        var backend = new EtcdBackend(config("", Optional.empty(), stranger.endpoint()), trust)) {
      assertThat(failureOfWrite(backend))
          .contains(stranger.endpoint() + " is refused", "the store is the cluster a");
      assertThat(stranger.get("key")).isEmpty();

      assertThat(trust.accept(trust.successor().orElseThrow())).isTrue();
      assertThat(failureOfWrite(backend)).isEmpty();
    }
  }

  @Test
  void anEndpointThatReturnsAsAnotherClusterIsRefused() throws Exception {
    var trust = new ClusterTrust();
    try (EtcdServer etcd = etcd("store", "");
        var backend = new EtcdBackend(config("", Optional.empty(), etcd.endpoint()), trust)) {
      assertThat(failureOfWrite(backend)).isEmpty();
      etcd.snapshot(folder.resolve("snapshot"));
      etcd.restore(folder.resolve("snapshot"), "--initial-cluster-token=another");

      RealClient.until(
          "its ID is known",
          () -> {
            assertThat(backend.read("key")).failsWithin(LIMIT);
            return trust.successor().isPresent();
          });
    }
  }

  /** No connection breaks, so no probe comes first, and only the answer itself can show it. */
  @Test
  void anAnswerBehindWhatAPeerHasReadIsRefused() throws Exception {
    var trust = new ClusterTrust();
    try (EtcdServer etcd = etcd("store", "");
        var backend = new EtcdBackend(config("", Optional.empty(), etcd.endpoint()), trust)) {
      assertThat(failureOfWrite(backend)).isEmpty();
      trust.onReadAtPeer(new ClusterTrust.Header(trust.ids().own(), trust.revision() + 100));

      assertThat(backend.read("key"))
          .failsWithin(LIMIT)
          .withThrowableThat()
          .withMessageContaining("older revision");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "root"})
  void aMemberThatReturnsEmptyWithTheSameIdGetsNoWrite(String user) throws Exception {
    var trust = new ClusterTrust();
    try (EtcdServer etcd = etcd("store", user);
        var backend = new EtcdBackend(config(user, Optional.empty(), etcd.endpoint()), trust)) {
      etcd.snapshot(folder.resolve("snapshot"), user);
      assertThat(failureOfWrite(backend)).isEmpty();
      etcd.restore(folder.resolve("snapshot"));

      RealClient.until("it is refused", () -> failureOfWrite(backend).contains("older revision"));
      assertThat(trust.successor()).hasValue(trust.ids().own());
      assertThat(trust.acceptSuccessor(false)).isTrue();
      assertThat(backend.list("").toCompletableFuture().join()).isEmpty();
    }
  }

  @Test
  void aLeaseIsRenewedThroughTheProxyOfEtcd() throws Exception {
    try (EtcdServer etcd = etcd("store", "");
        EtcdServer proxy = etcd.startProxy(Files.createDirectory(folder.resolve("proxy")));
        var backend =
            new EtcdBackend(config("", Optional.empty(), proxy.endpoint()), new ClusterTrust())) {
      Lease leases = backend.client().getLeaseClient();
      // The proxy shares one subscription among a lease's streams. If the last stream's is still
      // open, it answers only at its own next renewal, after a third of the TTL.
      long lease = leases.grant(LIMIT.toSeconds()).join().getID();
      for (int renewal = 0; renewal < 3; renewal++) {
        assertThat(leases.keepAliveOnce(lease).join().getTTL()).isPositive();
      }

      for (byte value = 0; value < 3; value++) {
        etcd.put("key", new byte[] {value});
        Stored read = backend.read("key").toCompletableFuture().join();
        assertThat(read.revision()).as("no read comes from the proxy's cache").isEqualTo(value + 2);
      }
    }
  }

  @Test
  void aNameStandsForAllItsAddressesAndTlsChecksTheName() throws Exception {
    String names = "dns:%s,ip:127.0.0.1".formatted(TwoAddresses.HOST);
    TestCertificate made = TestCertificate.make(folder, "etcd", names);
    try (EtcdServer etcd =
        EtcdServer.startAs(
            "https", folder, "--cert-file=" + made.cert(), "--key-file=" + made.key())) {
      assertThat(TwoAddresses.run(EtcdEndpointsTest.class, folder, etcd.port() + " " + made.cert()))
          .contains("the second address works", "another name fails: No ", "it has moved");
    }
  }

  /** Only 127.0.0.1 answers. The argument has its port and its certificate. */
  public static void main(String[] args) throws IOException {
    String[] words = args[0].split(" ", 2);
    var tls = Optional.of(new Tls("", "", words[1], "", false, List.of(), "TLSv1.2"));
    EtcdConfig named = config("", tls, TwoAddresses.HOST + ":" + words[0]);
    String failure = failureOfWrite(new EtcdBackend(named, new ClusterTrust()));
    System.out.println(failure.isEmpty() ? "the second address works" : failure);

    var other = new EtcdBackend(config("", tls, "localhost:" + words[0]), new ClusterTrust());
    System.out.println(failureOfWrite(other).replaceFirst(".*Exception", "another name fails"));

    TwoAddresses.moveTo("127.0.0.2");
    var moving = new EtcdBackend(named, new ClusterTrust());
    boolean hasFailed = !failureOfWrite(moving).isEmpty();
    TwoAddresses.moveTo("127.0.0.1");
    RealClient.until("it is found", () -> failureOfWrite(moving).isEmpty());
    System.out.println(hasFailed ? "it has moved" : "it was never away");
    Runtime.getRuntime().halt(0);
  }
}
