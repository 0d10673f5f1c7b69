package io.ringdaemon.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.LoneMember;
import io.ringdaemon.change.Change;
import io.ringdaemon.internal.MeshState;
import io.ringdaemon.internal.StoreOption;
import io.ringdaemon.lifecycle.LifecyclerConfig;
import io.ringdaemon.lifecycle.TokenStore;
import io.ringdaemon.member.AutoForget;
import io.ringdaemon.member.RingMember;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.node.Liveness;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.RingOptions;
import io.ringdaemon.table.SimStore;
import io.ringdaemon.time.VirtualTime;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Real members and their clients of a store in virtual time, with the periods of {@code init}. The
 * test says what gossip knows.
 */
class HealthFromMeshTest {
  private static final int PERIOD = 20;

  private VirtualTime time;
  private MemoryBackend backend;
  private SimStore locks;
  private final List<Host> hosts = new ArrayList<>();
  private final Set<String> lostByGossip = new HashSet<>();
  private int tokens = 1;

  private final class Host {
    private final String name = "host-" + hosts.size();
    private final VirtualTime.Node loop = time.node();
    private RingMember member;

    Host(boolean option) {
      hosts.add(this);
      loop.enter(() -> start(option));
    }

    private void start(boolean option) {
      Map<Long, Long> versions =
          new HashMap<>(
              StoreOption.announcement(option ? Set.of(StoreOption.HEALTH_FROM_MESH) : Set.of()));
      versions.put(MeshState.COMPONENT, MeshState.CONNECTED);
      var lifecycle =
          new LifecyclerConfig(
              name,
              name + ":80",
              "",
              new NodeLife(name, 1),
              tokens,
              Duration.ofSeconds(1),
              Duration.ofSeconds(PERIOD),
              Duration.ofSeconds(2),
              true,
              versions);
      Liveness inStore =
          new Liveness() {
            @Override
            public Report of(NodeLife node) {
              return Report.UNKNOWN;
            }

            @Override
            public Optional<Liveness> healthMesh() {
              return option ? Optional.of(new Mesh()) : Optional.empty();
            }
          };
      member =
          new RingMember(
              new RingMember.Config(
                  new RingOptions("ring", 1, false, Duration.ofSeconds(3 * PERIOD)),
                  "ring",
                  name,
                  Optional.of(lifecycle),
                  Optional.of(RingMember.ElectionRules.DEFAULTS),
                  new AutoForget(true, Duration.ofMinutes(2), false, false)),
              new RingMember.Context(
                  loop.world(),
                  new RemoteKvStore(
                      loop.world(), connection(), RemoteKvStore.Settings.DEFAULTS, Metrics.noop()),
                  inStore,
                  TokenStore.none(),
                  new LoneMember.Epochs(),
                  (other, timeout) -> CompletableFuture.completedFuture(false),
                  null,
                  locks.connect(name, loop),
                  Metrics.noop(),
                  event -> {}));
      member.start();
    }

    /** Its requests fail while it is cut off from the lock. */
    private Backend connection() {
      return (Backend)
          Proxy.newProxyInstance(
              Backend.class.getClassLoader(),
              new Class<?>[] {Backend.class},
              (proxy, method, arguments) ->
                  locks.cut.contains(name) && method.getReturnType() == CompletionStage.class
                      ? CompletableFuture.failedFuture(
                          new StoreException(StoreException.Reason.UNREACHABLE, "cut off"))
                      : method.invoke(backend, arguments));
    }

    private final class Mesh implements Liveness {
      @Override
      public boolean reachesMost() {
        return !lostByGossip.contains(name);
      }

      @Override
      public Report of(NodeLife node) {
        return new Report(
            lostByGossip.contains(node.name()) == lostByGossip.contains(name)
                ? State.ALIVE
                : State.DEAD,
            Instant.EPOCH);
      }

      @Override
      public OptionalLong timeAhead(String node) {
        return hosts.stream()
            .filter(it -> it.name.equals(node))
            .mapToLong(it -> it.loop.skew().minus(loop.skew()).toSeconds())
            .findAny();
      }
    }

    InstanceDesc entry() {
      return member.ring().instance(name).orElseThrow().desc();
    }

    List<String> down() {
      return member.ring().instances().stream()
          .filter(it -> it.health().down())
          .map(Instance::id)
          .toList();
    }
  }

  private void start(long seed, int count) {
    time = new VirtualTime(seed);
    backend = new MemoryBackend(time);
    locks = new SimStore(time);
    for (int i = 0; i < count; i++) {
      add(true);
      time.runFor(Duration.ofSeconds(PERIOD).dividedBy(count));
    }
    runFor(4 * PERIOD);
  }

  private Host add(boolean option) {
    return new Host(option);
  }

  private void runFor(int seconds) {
    time.runFor(Duration.ofSeconds(seconds));
  }

  private List<Host> running() {
    return hosts.stream().filter(it -> !it.loop.dead()).toList();
  }

  private Host leader() {
    List<Host> leading = running().stream().filter(it -> it.member.decides()).toList();
    assertThat(leading).hasSize(1);
    return leading.get(0);
  }

  private Host follower() {
    return running().stream().filter(it -> !it.member.decides()).findFirst().orElseThrow();
  }

  private long epoch() {
    return leader().member.leadership().orElseThrow().epoch();
  }

  /** The names of the hosts that write their own entries within two periods. */
  private List<String> writers() {
    Map<Host, InstanceDesc> before =
        running().stream().collect(Collectors.toMap(it -> it, Host::entry));
    runFor(2 * PERIOD);
    return running().stream()
        .filter(it -> it.entry().isOwnWriteAfter(before.get(it)))
        .map(it -> it.name)
        .toList();
  }

  private void crash(Host host) {
    host.loop.kill();
    lostByGossip.add(host.name);
  }

  private void assertDownFor(int seconds, String... names) {
    for (int i = 0; i < seconds; i++) {
      runFor(1);
      assertThat(running()).map(Host::down).containsOnly(List.of(names));
    }
  }

  @Test
  void atRestOnlyTheLeaderWritesAndNobodyReadsALargeRing() {
    tokens = 1_024;
    start(1, 5);
    backend.writes = 0;
    backend.largestRead = 0;

    assertDownFor(10 * PERIOD);
    assertThat(backend.writes).isBetween(9, 11);
    assertThat(backend.largestRead).isLessThan(1_000);
    assertThat(writers()).containsExactly(leader().name);
  }

  @Test
  void aCrashedHostIsDownAtOnceAndForgottenLater() {
    start(1, 3);
    Host crashed = follower();
    crash(crashed);

    assertDownFor(150, crashed.name);
    runFor(60);
    assertThat(leader().member.ring().instances()).hasSize(2);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Tag("slow")
  void aHostWithoutPeersWritesForItselfSoTheElectionAndTheRingKeepIt(boolean leads) {
    start(1, 5);
    Host apart = leads ? leader() : follower();
    long epoch = epoch();
    long registered = apart.entry().registered();
    lostByGossip.add(apart.name);
    runFor(300);

    assertThat(epoch()).isEqualTo(epoch);
    assertThat(apart.entry().registered()).isEqualTo(registered);
    assertThat(apart.down()).hasSize(4);
    assertThat(hosts)
        .flatMap(it -> it.member.storedRing().instances())
        .allMatch(it -> it.health().well());
    assertThat(writers()).contains(apart.name).hasSize(leads ? 5 : 2);
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  @Tag("slow")
  void aHostThatReachesOnlyTheMeshIsNotAwaitedAsTheLeader(long seed) {
    start(seed, 4);
    Host first = leader();
    locks.cut.add(first.name);
    runFor(10);
    long epoch = epoch();
    runFor(300);
    assertThat(epoch()).isEqualTo(epoch);
    assertThat(leader().member.ring().instance(first.name).orElseThrow().health().healthy())
        .as("it keeps its keys")
        .isTrue();
    locks.cut.clear();
    runFor(90);
    assertThat(leader()).isSameAs(first);
  }

  @Test
  void besideADaemonWithoutTheOptionOnlyOwnHeartbeatsCount() {
    start(1, 3);
    Host crashed = follower();
    Host older = add(false);
    runFor(PERIOD);
    assertThat(writers()).hasSize(4);

    crash(crashed);
    assertDownFor(PERIOD);
    crash(older);
    runFor(4 * PERIOD);
    assertThat(writers()).containsExactly(leader().name);
  }

  @Test
  void aLeadersWrongClockShowsOnlyInItsOwnEntry() {
    start(1, 3);
    Host wrong = leader();
    wrong.loop.skew(Duration.ofMinutes(10));

    runFor(120);

    assertThat(leader()).isSameAs(wrong);
    assertThat(follower().member.ring().instances())
        .filteredOn(Instance::clockOff)
        .map(Instance::id)
        .containsExactly(wrong.name);
    assertThat(writers()).containsExactly(wrong.name);
  }

  @Test
  @Tag("slow")
  void aFullRingRefusesANewHostAndHasRoomForTheOthers() {
    tokens = 128;
    start(1, 3);
    backend.largestValue = 16_000;
    for (int i = 0; i < 22; i++) {
      add(true);
      runFor(2);
    }
    Host failing = follower();
    failing.loop.enter(() -> failing.member.failingCheck("the application doesn't answer"));
    assertDownFor(4 * PERIOD);

    assertThat(hosts.get(24).member.lifecycler().orElseThrow().pendingReason().orElseThrow().text())
        .contains("takes 15200 with a new instance", "num_tokens");
    assertThat(failing.entry().origin().failingCheck()).isNotEmpty();
  }

  /** If each wrote for itself, there would be 240 writes in six periods. */
  @Test
  @Tag("slow")
  void fortyHostsWriteLittleWhenTheLeaderDiesOrNobodyCanLead() {
    start(1, 40);
    Host first = leader();
    backend.attempts = 0;
    crash(first);
    assertDownFor(6 * PERIOD, first.name);
    assertThat(backend.attempts).isLessThan(20);

    long before = ownWrites();
    locks.down = true;
    assertDownFor(6 * PERIOD, first.name);
    assertThat(ownWrites() - before).isLessThan(100);
  }

  private long ownWrites() {
    return running().stream().mapToLong(it -> it.entry().sequence()).sum();
  }

  @Test
  void aHostWithoutPeersForgetsOnlyThoseThatAreNamed() {
    start(1, 3);
    Host alone = follower();
    lostByGossip.add(alone.name);
    runFor(2);
    List<String> others = alone.down();
    List<String> refusals = new ArrayList<>();

    for (Change change :
        List.of(new Change.ForgetUnhealthy(true), new Change.Forget(others, true))) {
      alone.loop.enter(() ->
          alone
              .member
              .change(change, "", List.of(), "test")
              .thenAccept(it -> refusals.add(it.why())));
      runFor(1);
    }

    assertThat(refusals.get(0)).contains(others).contains("fresh heartbeats");
    assertThat(refusals.get(1)).isEmpty();
  }
}
