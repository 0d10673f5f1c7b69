package io.ringdaemon.daemon.setup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.FreePorts;
import io.ringdaemon.daemon.cli.Outcome;
import io.ringdaemon.daemon.config.DaemonConfig;
import io.ringdaemon.daemon.config.RingConfig;
import io.ringdaemon.gossip.wire.SnappyBlock;
import io.ringdaemon.internal.StoreOption;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.InstanceState;
import io.ringdaemon.model.RingCodec;
import io.ringdaemon.model.RingDesc;
import io.ringdaemon.store.consul.ConsulServer;
import io.ringdaemon.store.etcd.EtcdServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * {@code init --store} on the first host, with real stores. InitStoreIT has TLS and further hosts.
 */
class InitStoreTest {
  private static final String CONSUL_ROOT = "8f6c9d1e-0000-4000-8000-00000000000a";

  @TempDir Path folder;

  private final int port = FreePorts.one();

  private Path dir() {
    return folder.resolve("host");
  }

  private Outcome init(String... options) {
    List<String> args = new ArrayList<>(List.of("init", "--dir=" + dir(), "--node-name=a"));
    args.add("--address=127.0.0.1:" + port);
    args.addAll(List.of(options));
    return Outcome.of(args.toArray(String[]::new));
  }

  private void refused(Outcome outcome, String... cause) {
    assertThat(outcome.err()).contains(cause);
    assertThat(outcome.code()).isEqualTo(1);
    assertThat(dir()).doesNotExist();
  }

  private JoinToken token() {
    return JoinToken.parse(Outcome.of("init", "--print-token", "--dir=" + dir()).out());
  }

  private DaemonConfig checkedConfig() {
    Path file = dir().resolve(NodeSetup.CONFIG);
    assertThat(Outcome.of("config", "check", file.toString()))
        .isEqualTo(new Outcome(0, file + ": OK\n", ""));
    return NodeSetup.readConfig(dir());
  }

  private Path file(String text) throws IOException {
    return Files.writeString(Files.createTempFile(folder, "secret", ""), text + "\n");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "--store=etcd | Invalid --store",
        "--store=memberlist://127.0.0.1:1 | Invalid --store",
        "--store=consul://127.0.0.1:1,127.0.0.1:2 | one agent",
        "--store=etcd://ring:hunter2@127.0.0.1:1 | options of their own",
        "--store=etcd://127.0.0.1:1 --hosts=127.0.0.1 | Use one of",
        "--hosts=127.0.0.1 --store-user=ring | need --store or --join",
        "--store=etcd://127.0.0.1:1 --witness | no voters",
        "--store=etcd://127.0.0.1:1 --store-cert=a.pem | both --store-cert and --store-key",
        "--store=etcd://127.0.0.1:1 --store-ca=missing.pem | missing.pem: no such file",
        "--store=etcd://127.0.0.1:1 --store-user=ring | no terminal",
        "--store=etcd://127.0.0.1:1 --store-password-file=a | needs --store-user",
        "--store=etcd://127.0.0.1:1 --store-token-file=a | is for Consul",
        "--store=consul://127.0.0.1:1 --store-user=ring | Consul has no users",
        "--store=consul://127.0.0.1:1 --store-prefix=/a | begin with a slash",
        "--store=etcd://127.0.0.1:1 --store-prefix=a/../b | Invalid --store-prefix",
      })
  void wrongOptionsAreNamed(String options, String cause) {
    Outcome outcome = init(options.split(" ", -1));

    assertThat(outcome.err()).contains(cause).doesNotContain("hunter2");
    assertThat(outcome.code()).isNotZero();
    assertThat(dir()).doesNotExist();
  }

  @Test
  @Tag("slow")
  void everyAddressMustBeOfOneEtcdWhoseKeyIsFree() throws Exception {
    try (EtcdServer etcd = EtcdServer.start(folder);
        EtcdServer other = EtcdServer.start(Files.createDirectory(folder.resolve("other")))) {
      String store = "--store=etcd://" + etcd.endpoint();
      String closed = "127.0.0.1:" + FreePorts.one();
      refused(init(store + "," + closed), "etcd at " + closed, "Connection refused");
      refused(init(store + "," + other.endpoint()), "members of one cluster");
      refused(init("--store=consul://" + etcd.endpoint()), "isn't from Consul");
      assertThat(etcd.post("kv/range", "{\"key\":\"AA==\",\"range_end\":\"AA==\"}"))
          .contains("header")
          .doesNotContain("kvs");
      assertThat(etcd.post("lease/leases", "{}")).contains("header").doesNotContain("ID");

      etcd.put("collectors/default", "of another program".getBytes(UTF_8));
      refused(init(store, "--force"), "not overwritten", "--store-prefix");
      etcd.put(
          "collectors/default",
          ringWithHeartbeatAt(InstantSource.system().instant().plusSeconds(3600)));
      refused(init(store, "--force"), "already has a cluster", "in which b runs");
      etcd.put("collectors/default", ringWithHeartbeatAt(Instant.EPOCH.plusSeconds(1)));
      refused(init(store), "already has a cluster", "--force");
      etcd.clear();
      etcd.put("collectors/default/jobs", new byte[1]);
      refused(init(store), "already has a cluster");

      assertThat(init(store, "--store-prefix=blue").out())
          .contains("under the key blue/default", "--auto-compaction-retention=10m");
      JoinToken blue = token();
      assertThat(init(store, "--store-prefix=blue/").out()).contains("Nothing has changed");
      assertThat(init(store).out()).contains("Nothing has changed");
      assertThat(init(store, "--store-prefix=collectors").err())
          .contains("another --store or prefix");
      assertThat(init("--store=etcd://" + other.endpoint(), "--store-prefix=blue").err())
          .contains("another --store or prefix");
      assertThat(token()).isEqualTo(blue);
      assertThat(init(store, "--store-prefix=collectors", "--force").code()).isZero();
      assertThat(token().label()).isNotEqualTo(blue.label());
      assertThat(etcd.get("collectors/default/jobs")).isPresent();
    }
  }

  @Test
  @Tag("slow")
  void theStoresAccountStaysInARepetition() throws Exception {
    try (EtcdServer etcd = EtcdServer.start(folder, "--bcrypt-cost=4")) {
      String store = "--store=etcd://" + etcd.endpoint();
      assertThat(initAs(etcd, "ring", "ring").code()).isZero();

      assertThat(init(store).out()).contains("Nothing has changed");
    }
  }

  private static byte[] ringWithHeartbeatAt(Instant time) {
    InstanceDesc instance =
        InstanceDesc.of("b", "127.0.0.1:1", "")
            .withState(InstanceState.ACTIVE)
            .withTimestamp(time.getEpochSecond(), 1);
    return SnappyBlock.compress(RingCodec.INSTANCE.encode(RingDesc.of(List.of(instance))));
  }

  /** The user's password is its name, after a space. */
  private static void addUser(EtcdServer etcd, String name, String... prefixes) throws Exception {
    etcd.post("auth/user/add", "{\"name\":\"%s\",\"password\":\"é %1$s\"}".formatted(name));
    etcd.post("auth/role/add", "{\"name\":\"%s\"}".formatted(name));
    etcd.post("auth/user/grant", "{\"user\":\"%s\",\"role\":\"%1$s\"}".formatted(name));
    for (String prefix : prefixes) {
      etcd.post(
          "auth/role/grant",
          "{\"name\":\"%s\",\"perm\":{\"permType\":\"%s\",\"key\":\"%s\",\"range_end\":\"%s\"}}"
              .formatted(
                  name,
                  name.equals("reader") ? "READ" : "READWRITE",
                  Base64.getEncoder().encodeToString((prefix + "/").getBytes(UTF_8)),
                  Base64.getEncoder().encodeToString((prefix + "0").getBytes(UTF_8))));
    }
  }

  private Outcome initAs(EtcdServer etcd, String user, String password) throws IOException {
    return init(
        "--store=etcd://" + etcd.endpoint(),
        "--store-user=" + user,
        "--store-password-file=" + file("é " + password));
  }

  @Test
  @Tag("slow")
  void eachRightInEtcdIsTriedAndThePasswordStaysThroughARotation() throws Exception {
    try (EtcdServer etcd = EtcdServer.start(folder, "--bcrypt-cost=4")) {
      addUser(etcd, "root");
      addUser(etcd, "reader", "collectors", "ring-daemon/leader");
      addUser(etcd, "no-locks", "collectors");
      addUser(etcd, "ring", "collectors", "ring-daemon/leader");
      etcd.post("auth/enable", "{}");

      refused(init("--store=etcd://" + etcd.endpoint()), "--store-user");
      refused(initAs(etcd, "ring", "guess"), "refuses user", "--store-password-file");
      refused(initAs(etcd, "reader", "reader"), "Can't write collectors/default in", "denied");
      refused(initAs(etcd, "no-locks", "no-locks"), "Can't write ring-daemon/leader/", "denied");
      assertThat(initAs(etcd, "ring", "ring").code()).isZero();

      DaemonConfig config = checkedConfig();
      RingConfig ring = Objects.requireNonNull(config.rings().get("default"));
      assertThat(config.quickFailover() && config.memberlist().joinThroughStore()).isTrue();
      assertThat(config.memberlist().joinMembers()).isEmpty();
      assertThat(config.locks().strong()).isTrue();
      assertThat(ring.leaderElection().voters()).isEmpty();
      assertThat(ring.numTokens()).isEqualTo(ClusterStore.NUM_TOKENS);
      assertThat(ring.heartbeatPeriod()).isEqualTo(ClusterStore.HEARTBEAT_PERIOD);
      assertThat(ring.kvstore().etcd().secret()).isEqualTo("é ring");
      assertThat(dir().resolve(NodeSetup.CONFIG)).content(UTF_8).doesNotContain("é");

      JoinToken first = token();
      assertThat(initAs(etcd, "root", "root").out()).contains("store.password");
      JoinToken changed = token();
      assertThat(changed.secrets()).isEqualTo(first.secrets());
      assertThat(changed.store()).isNotEqualTo(first.store());
      assertThat(Outcome.of("rotate", "--begin", "--dir=" + dir()).code()).isZero();
      assertThat(token().secrets()).isNotEqualTo(first.secrets());
      assertThat(token().store()).isEqualTo(changed.store());

      assertThat(token().store().orElseThrow().options()).containsOnly(StoreOption.values());
      Path file = dir().resolve(NodeSetup.CONFIG);
      Files.writeString(file, Files.readString(file).replace("    jobs_as_entries: true\n", ""));
      assertThat(first.store().orElseThrow().withOptionsOf(file).options())
          .as("a repetition turns no option on")
          .containsOnly(StoreOption.HEALTH_FROM_MESH);
    }
  }

  private Outcome initWithPolicy(ConsulServer consul, String rules) throws Exception {
    String id = UUID.randomUUID().toString();
    String policy = "{\"Name\":\"%s\",\"Rules\":\"%s\"}".formatted(id, rules.replace("\"", "\\\""));
    String token = "{\"SecretID\":\"%s\",\"Policies\":[{\"Name\":\"%1$s\"}]}".formatted(id);
    assertThat(consul.call("PUT", "acl/policy", policy.getBytes(UTF_8)).statusCode())
        .isEqualTo(200);
    assertThat(consul.call("PUT", "acl/token", token.getBytes(UTF_8)).statusCode()).isEqualTo(200);
    return init("--store=consul://" + consul.endpoint(), "--store-token-file=" + file(id));
  }

  @Test
  @Tag("slow")
  void eachRightInConsulIsTriedAndNothingStaysThere() throws Exception {
    String acl =
        "acl { enabled = true default_policy = \"deny\" tokens { initial_management = \"%s\" } }";
    try (ConsulServer consul =
        ConsulServer.start(folder, false, CONSUL_ROOT, acl.formatted(CONSUL_ROOT))) {
      String store = "--store=consul://" + consul.endpoint();
      String ring = "key_prefix \"collectors/\" { policy = \"write\" } ";
      String locks = "key_prefix \"ring-daemon/leader/\" { policy = \"write\" } ";
      String sessions = "session_prefix \"\" { policy = \"write\" } ";

      refused(init(store), "--store-token-file");
      refused(init(store, "--store-token-file=" + file("guess")), "does not know this token");
      refused(initWithPolicy(consul, locks + sessions), "collectors/default", "denied");
      refused(initWithPolicy(consul, ring + sessions), "Can't write ring-daemon/leader/");
      refused(initWithPolicy(consul, ring + locks), "Can't hold a lock with a session");
      Outcome outcome = initWithPolicy(consul, ring + locks + sessions);

      assertThat(outcome.out()).contains("store.token").doesNotContain("compaction");
      assertThat(checkedConfig().secretFiles()).contains(dir().resolve("store.token"));
      for (String list : List.of("kv/?keys", "session/list")) {
        assertThat(new String(consul.call("GET", list, new byte[0]).body(), UTF_8).strip())
            .isEqualTo("[]");
      }
    }
  }
}
