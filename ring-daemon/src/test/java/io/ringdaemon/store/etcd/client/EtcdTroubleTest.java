package io.ringdaemon.store.etcd.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.kv.Key;
import io.ringdaemon.store.Backend;
import io.ringdaemon.store.RealClient;
import io.ringdaemon.store.StoreTroubleContract;
import io.ringdaemon.store.TcpProxy;
import io.ringdaemon.store.etcd.ClusterTrust;
import io.ringdaemon.store.etcd.EtcdConfig;
import io.ringdaemon.store.etcd.EtcdServer;
import io.ringdaemon.time.World;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What becomes of a ring in etcd when etcd, the way to it, or its content is not as wished. */
@Tag("slow")
class EtcdTroubleTest extends StoreTroubleContract {
  private volatile ClusterTrust latestTrust = new ClusterTrust();

  @Override
  protected EtcdServer start() throws IOException {
    return EtcdServer.start(folder);
  }

  @Override
  protected Backend backend(World world, int port, Duration requestTimeout) {
    latestTrust = new ClusterTrust();
    return new EtcdBackend(
        new EtcdConfig(
            List.of("127.0.0.1:" + port), requestTimeout, requestTimeout, "", "", Optional.empty()),
        latestTrust);
  }

  @Override
  protected void acceptAnotherHistory(RealClient client) {
    untilTrouble(client, "older revision");
    assertThat(sees(client, "a")).as("until the daemon has asked its peers").isTrue();
    RealClient.until("it is accepted", () -> latestTrust.acceptSuccessor(/* isMove= */ false));
  }

  private EtcdServer etcd() throws Exception {
    return (EtcdServer) server();
  }

  private RealClient client(EtcdConfig config) throws Exception {
    return client(world -> new EtcdBackend(config, new ClusterTrust()));
  }

  private static EtcdConfig config(List<String> endpoints, String user, String password) {
    return new EtcdConfig(endpoints, LONG, LONG, user, password, Optional.empty());
  }

  @Test
  void aWatchWhoseRevisionWasCompactedAwayReadsAndGoesOn() throws Exception {
    EtcdServer etcd = etcd();
    RealClient writer = client(etcd.port());
    TcpProxy line = new TcpProxy(etcd.port());
    RealClient watcher = client(config(List.of("127.0.0.1:" + line.port()), "", ""));
    open.add(line);
    put(writer, "a").join();
    RealClient.until("it is seen", () -> sees(watcher, "a"));
    line.cut();
    for (int i = 0; i < 20; i++) {
      put(writer, "b" + i).join();
    }
    etcd.compact();
    line.mend();
    RealClient.until("the last is seen", () -> sees(watcher, "b19"));
    put(writer, "c").join();
    RealClient.until("it is followed again", () -> sees(watcher, "c"));
  }

  @Test
  void ofSeveralEndpointsThoseThatAnswerAreUsed() throws Exception {
    EtcdServer etcd = etcd();
    RealClient one = client(config(List.of("127.0.0.1:1", etcd.endpoint()), "", ""));
    untilWell(one);
    put(one, "a").join();
    assertThat(sees(one, "a")).isTrue();
  }

  @Test
  void anEtcdThatFillsUpIsNoticedInTimeAndNamedUntilItTakesWritesAgain() throws Exception {
    EtcdServer etcd = EtcdServer.start(folder, "--quota-backend-bytes=4000000");
    open.add(etcd);
    EtcdConfig config = config(List.of(etcd.endpoint()), "", "");
    assertThat(EtcdMetrics.read(config, EtcdAddress.of(etcd.endpoint())).isFillingUp()).isFalse();
    Awaitility.await("it fills up")
        .atMost(Duration.ofMinutes(2))
        .pollInterval(Duration.ofMillis(10))
        .until(() -> {
          etcd.put("other", new byte[100_000]);
          return EtcdMetrics.read(config, EtcdAddress.of(etcd.endpoint())).isFillingUp();
        });
    RealClient one = client(config);
    Awaitility.await("it is full")
        .atMost(Duration.ofMinutes(2))
        .pollInterval(Duration.ofMillis(10))
        .until(() -> {
          etcd.put("other", new byte[100_000]);
          return etcd.post("maintenance/alarm", "{}").contains("NOSPACE");
        });

    var write = put(one, "a");
    untilTrouble(one, "etcdctl alarm disarm");
    one.on(() -> write.cancel(true));
    one.on(() -> one.store().latest(KEY)).toCompletableFuture().join();
    assertThat(trouble(one)).as("although reads work").isPresent();

    etcd.compact();
    assertThat(EtcdMetrics.read(config, EtcdAddress.of(etcd.endpoint())).isFillingUp()).isFalse();
    etcd.etcdctl("defrag");
    etcd.etcdctl("alarm", "disarm");
    untilWell(one);
    assertThat(etcd.get(KEY.name())).as("trial writes change nothing").isEmpty();
  }

  private static void authenticate(EtcdServer etcd) throws Exception {
    etcd.post("auth/user/add", "{\"name\":\"root\",\"password\":\"secret\"}");
    etcd.post("auth/user/grant", "{\"user\":\"root\",\"role\":\"root\"}");
    etcd.post("auth/user/add", "{\"name\":\"nobody\",\"password\":\"known\"}");
    etcd.post("auth/enable", "{}");
  }

  @Test
  void nobodyNoticesThatATokenHasExpired() throws Exception {
    EtcdServer etcd = EtcdServer.start(folder, "--auth-token-ttl=1");
    open.add(etcd);
    authenticate(etcd);
    EtcdConfig config = config(List.of(etcd.endpoint()), "root", "secret");
    try (EtcdBackend backend = new EtcdBackend(config, new ClusterTrust())) {
      backend.read("a").toCompletableFuture().join();
      Awaitility.await("the token expires").pollDelay(Duration.ofSeconds(3)).until(() -> true);
      assertThat(backend.write("a", new byte[1], 0)).succeedsWithin(LONG);
    }
  }

  @Test
  void credentialsAreUsedAndWrongOnesNamed() throws Exception {
    EtcdServer etcd = etcd();
    authenticate(etcd);
    RealClient right = client(config(List.of(etcd.endpoint()), "root", "secret"));
    put(right, "a").join();
    RealClient wrong = client(config(List.of(etcd.endpoint()), "root", "guess"));
    untilTrouble(wrong, "check etcd.username and etcd.password");
    RealClient none = client(etcd.port());
    untilTrouble(none, "set etcd.username and etcd.password");
    RealClient unentitled = client(config(List.of(etcd.endpoint()), "nobody", "known"));
    untilTrouble(unentitled, "user \"nobody\" may not use this key");
    assertThat(sees(right, "a")).isTrue();
    assertThat(
            EtcdMetrics.read(
                    config(List.of(etcd.endpoint()), "", ""), EtcdAddress.of(etcd.endpoint()))
                .quota())
        .as("the quota needs no rights")
        .isEqualTo(2L << 30);
  }

  @Test
  void allKeysShareOneLoginThatOutlastsTheirRequests() throws Exception {
    EtcdServer etcd = EtcdServer.start(folder, "--bcrypt-cost=13");
    open.add(etcd);
    authenticate(etcd);
    RealClient one =
        client(
            new EtcdConfig(
                List.of(etcd.endpoint()),
                LONG,
                Duration.ofMillis(200),
                "root",
                "secret",
                Optional.empty()));
    for (int i = 0; i < 9; i++) {
      var key = new Key<>("key-" + i, KEY.codec());
      one.on(() -> one.store().get(key));
    }

    untilWell(one);
    assertThat(etcd.logins()).isEqualTo(1);
  }

  @Test
  void aWrongPasswordIsTriedWithGrowingPausesAndANewOneAtOnce() throws Exception {
    EtcdServer etcd = etcd();
    authenticate(etcd);
    try (EtcdBackend backend =
        new EtcdBackend(config(List.of(etcd.endpoint()), "root", "guess"), new ClusterTrust())) {
      long began = System.nanoTime();
      Awaitility.await("four logins")
          .atMost(Duration.ofMinutes(2))
          .until(() -> {
            assertThat(backend.read("a"))
                .failsWithin(LONG)
                .withThrowableThat()
                .withMessageContaining("check etcd.username");
            return etcd.logins() == 4;
          });
      assertThat(Duration.ofNanos(System.nanoTime() - began))
          .isGreaterThan(Duration.ofMillis(250 + 500 + 1_000)); // chance may halve each pause

      backend.renewCredentials("secret");
      assertThat(backend.read("a")).succeedsWithin(LONG);
    }
  }

  @Test
  void noRequestFailsWhenAuthenticationIsTurnedOnAndOff() throws Exception {
    EtcdServer etcd = etcd();
    try (EtcdBackend backend =
        new EtcdBackend(config(List.of(etcd.endpoint()), "root", "secret"), new ClusterTrust())) {
      assertThat(backend.write("before", new byte[1], 0)).succeedsWithin(LONG);

      authenticate(etcd);
      assertThat(backend.write("with", new byte[1], 0)).succeedsWithin(LONG);

      var disable =
          new ProcessBuilder(
              "etcdctl",
              "--endpoints=" + etcd.endpoint(),
              "--command-timeout=1m",
              "--dial-timeout=1m",
              "--user=root:secret",
              "auth",
              "disable");
      assertThat(disable.start().waitFor()).isZero();
      assertThat(backend.write("after", new byte[1], 0)).succeedsWithin(LONG);
    }
  }
}
