package io.ringdaemon.member;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.change.Change;
import io.ringdaemon.change.Effect;
import io.ringdaemon.command.Result;
import io.ringdaemon.election.EpochStore;
import io.ringdaemon.election.LeaderLock;
import io.ringdaemon.election.LeaderRecordCodec;
import io.ringdaemon.election.Leadership;
import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.SharedStore;
import io.ringdaemon.kv.StoreTrouble;
import io.ringdaemon.lifecycle.LifecyclerConfig;
import io.ringdaemon.lifecycle.TokenStore;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.node.Liveness;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.ring.RingOptions;
import io.ringdaemon.time.VirtualTime;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Leading in a store that has locks: whoever the policy chose must hold it too. */
class StrongLeadTest {
  private static final Duration TTL = Duration.ofSeconds(5);
  private static final Duration MARGIN = Duration.ofSeconds(1);

  private final VirtualTime time = new VirtualTime(3);
  private final SharedStore store = new SharedStore(time);
  private final Locks locks = new Locks();
  private final Map<String, Node> nodes = new TreeMap<>();
  private boolean mesh = true;
  private boolean forgets;
  private final Set<VirtualTime.Node> refused = new HashSet<>();

  /** The store's side of a lock: first come, first served, given up on a holder after its TTL. */
  private final class Locks {
    private final Deque<Lock> line = new ArrayDeque<>();
    private long renewed;

    private Locks() {
      watch();
    }

    private void watch() {
      if (!line.isEmpty() && time.nanoTime() - renewed > TTL.toNanos()) {
        line.remove();
        grant();
      }
      time.after(Duration.ofMillis(50), this::watch);
    }

    private void grant() {
      renewed = time.nanoTime();
      if (!line.isEmpty()) {
        Lock next = line.peek();
        next.node.execute(next::granted);
      }
    }

    private boolean renew(Lock lock) {
      if (line.peek() == lock) {
        renewed = time.nanoTime();
        return true;
      }
      return false;
    }

    private void leave(Lock lock) {
      boolean held = line.peek() == lock;
      line.remove(lock);
      if (held) {
        grant();
      }
    }
  }

  private final class Lock implements LeaderLock {
    private final VirtualTime.Node node;
    private @Nullable CompletableFuture<Void> waiting;
    private Runnable lost = () -> {};
    private boolean held;
    private long until;

    private Lock(VirtualTime.Node node) {
      this.node = node;
    }

    @Override
    public CompletionStage<Void> acquire(Runnable whenLost) {
      if (waiting != null) {
        return CompletableFuture.failedFuture(new IllegalStateException("held already"));
      }
      if (refused.contains(node)) {
        return CompletableFuture.failedFuture(new IllegalStateException("permission denied"));
      }
      lost = whenLost;
      waiting = new CompletableFuture<>();
      locks.line.add(this);
      if (locks.line.peek() == this) {
        locks.grant();
      }
      return waiting;
    }

    private void granted() {
      if (waiting != null) {
        held = true;
        until = time.nanoTime() + TTL.minus(MARGIN).toNanos();
        waiting.complete(null);
        node.after(Duration.ofSeconds(1), this::renew);
      }
    }

    private void renew() {
      if (held && locks.renew(this)) {
        until = time.nanoTime() + TTL.minus(MARGIN).toNanos();
        node.after(Duration.ofSeconds(1), this::renew);
      } else if (held) {
        held = false;
        waiting = null;
        lost.run();
      }
    }

    @Override
    public CompletionStage<Boolean> vacant() {
      return CompletableFuture.completedFuture(locks.line.isEmpty());
    }

    @Override
    public long heldUntil() {
      return until;
    }

    @Override
    public CompletionStage<Void> release() {
      held = false;
      locks.leave(this);
      if (waiting != null) {
        waiting.completeExceptionally(new CancellationException("released"));
        waiting = null;
      }
      return CompletableFuture.completedFuture(null);
    }
  }

  private final class Node {
    private final String name;
    private final boolean registers;
    private final VirtualTime.Node loop = time.node();
    private RingMember member;

    private Node(String name, boolean registers) {
      this.name = name;
      this.registers = registers;
      loop.execute(this::begin);
      time.runUntil(Duration.ofSeconds(1), () -> member != null);
    }

    private void begin() {
      NodeLife node = new NodeLife(name, 1);
      member =
          new RingMember(
              new RingMember.Config(
                  new RingOptions("strong", 3, false, Duration.ofMinutes(1)),
                  "collectors/strong",
                  name,
                  Optional.of(
                          new LifecyclerConfig(
                              name,
                              name + ":80",
                              "",
                              node,
                              1,
                              Duration.ofSeconds(1),
                              Duration.ofSeconds(5),
                              Duration.ZERO,
                              true))
                      .filter(settings -> registers),
                  Optional.of(RingMember.ElectionRules.DEFAULTS),
                  new AutoForget(forgets, Duration.ofMinutes(1), false, false)),
              new RingMember.Context(
                  loop.world(),
                  store.from(loop),
                  this::liveness,
                  TokenStore.none(),
                  new Epochs(),
                  (other, timeout) -> CompletableFuture.completedFuture(false),
                  null,
                  new Lock(loop),
                  Metrics.noop(),
                  event -> {}));
      member.start();
    }

    private Liveness.Report liveness(NodeLife other) {
      if (!mesh) {
        return Liveness.Report.UNKNOWN;
      }
      boolean there = nodes.containsKey(other.name()) && !nodes.get(other.name()).loop.frozen();
      return new Liveness.Report(there ? Liveness.State.ALIVE : Liveness.State.SUSPECT, time.now());
    }

    private boolean leads() {
      return member.leadership().orElseThrow().selfLeads(time.nanoTime());
    }
  }

  private static final class Epochs implements EpochStore {
    private OptionalLong kept = OptionalLong.empty();

    @Override
    public CompletionStage<OptionalLong> load() {
      return CompletableFuture.completedFuture(kept);
    }

    @Override
    public CompletionStage<Void> save(long epoch) {
      kept = OptionalLong.of(epoch);
      return CompletableFuture.completedFuture(null);
    }
  }

  private List<String> leading() {
    return nodes.values().stream().filter(Node::leads).map(node -> node.name).toList();
  }

  private String start() {
    for (String name : List.of("a", "b", "c")) {
      nodes.put(name, new Node(name, true));
    }
    check();
    time.runUntil(Duration.ofSeconds(10), () -> leading().size() == 1);
    time.runFor(Duration.ofSeconds(10));
    return leading().get(0);
  }

  /** Never two, and whoever leads is first in line: also a frozen one, were it asked. */
  private void check() {
    assertThat(leading()).hasSizeLessThanOrEqualTo(1);
    for (Node node : nodes.values()) {
      if (node.leads() && !node.loop.frozen()) {
        assertThat(locks.line).isNotEmpty();
        assertThat(locks.line.peek().node).isSameAs(node.loop);
      }
    }
    time.after(Duration.ofMillis(10), this::check);
  }

  @Test
  void aStoppedMemberHasNoTimersAndWatchesNothing() {
    Node leader = nodes.get(start());
    leader.loop.execute(() -> leader.member.leave().thenRun(leader.member::stop));
    time.runFor(Duration.ofMinutes(1));
    assertThat(leader.loop.waiting()).isZero();
    assertThat(store.watches(leader.loop)).isZero();
    Ring last = leader.member.ring();
    Node next = nodes.get(leading().get(0));
    next.loop.execute(next.member::leave);
    time.runFor(Duration.ofMinutes(1));
    assertThat(leader.member.ring()).isSameAs(last);
  }

  @Test
  void theLeaderHoldsTheLockAndReleasesItWhenItLeaves() {
    String old = start();
    assertThat(nodes.get(old).member.leadership().orElseThrow().strength()).isEqualTo("strong");
    nodes.get(old).loop.execute(() -> nodes.get(old).member.leave());
    time.runUntil(
        Duration.ofSeconds(1), () -> leading().size() == 1 && !leading().get(0).equals(old));
  }

  /** It stepped down, its store is slow, and meanwhile it lost the lock and got it again. */
  @Test
  void aLockIsNotReleasedForAnEarlierLead() {
    Node only = new Node("a", true);
    nodes.put("a", only);
    check();
    time.runUntil(Duration.ofSeconds(10), only::leads);
    time.runFor(Duration.ofSeconds(10));
    store.way(Duration.ofSeconds(5));
    long epoch = only.member.leadership().orElseThrow().epoch();
    only.loop.execute(() -> only.member.election().orElseThrow().resign("a", epoch));
    time.runFor(Duration.ofSeconds(3));
    locks.line.clear();
    time.runFor(Duration.ofSeconds(12));
    store.way(Duration.ofMillis(2));
    time.runFor(Duration.ofMinutes(1));
    assertThat(leading()).containsExactly("a");
  }

  @Test
  void anObserverSeesTheLeaderAndNeverLeads() {
    String old = start();
    Node looker = new Node("looker", false);
    nodes.put("looker", looker);
    time.runUntil(Duration.ofSeconds(1), () -> seen(looker).equals(Optional.of(old)));
    long before = looker.member.index();
    nodes.get(old).loop.execute(() -> nodes.get(old).member.leave());
    time.runUntil(
        Duration.ofSeconds(1),
        () -> seen(looker).isPresent() && !seen(looker).equals(Optional.of(old)));
    assertThat(looker.member.index()).isGreaterThan(before);
    assertThat(looker.member.leadership().orElseThrow().strength()).isEqualTo("strong");
    assertThat(looker.member.election()).isEmpty();
    assertThat(looker.member.ring().instance("looker")).isEmpty();
    time.runFor(Duration.ofMinutes(1));
    assertThat(leading()).containsExactly(seen(looker).orElseThrow());
    looker.loop.execute(looker.member::stop);
    time.runFor(Duration.ofSeconds(20));
    assertThat(store.watches(looker.loop)).isZero();
  }

  private Optional<String> seen(Node node) {
    return node.member
        .leadership()
        .orElseThrow()
        .leaderAt(time.nanoTime())
        .map(Leadership.Leader::instanceId);
  }

  @Test
  void aFrozenLeaderIsReplacedWhenItsLockExpires() {
    String old = start();
    long epoch = nodes.get(old).member.leadership().orElseThrow().epoch();
    nodes.get(old).loop.freeze(Duration.ofSeconds(30));
    time.runFor(TTL.minus(Duration.ofSeconds(2)));
    assertThat(leading()).isEmpty();
    time.runUntil(TTL, () -> leading().size() == 1);
    String next = leading().get(0);
    assertThat(next).isNotEqualTo(old);
    assertThat(nodes.get(next).member.leadership().orElseThrow().epoch()).isGreaterThan(epoch);
    time.runFor(Duration.ofMinutes(1));
    assertThat(leading()).hasSize(1);
  }

  @Test
  void withoutAMeshADeadLeaderIsReplacedWhenItsLockExpires() {
    mesh = false;
    String old = start();
    long epoch = nodes.get(old).member.leadership().orElseThrow().epoch();
    nodes.get(old).loop.freeze(Duration.ofSeconds(40)); // a heartbeat is old after a minute
    time.runFor(TTL.minus(Duration.ofSeconds(2)));
    assertThat(leading()).isEmpty();
    time.runUntil(Duration.ofSeconds(4), () -> leading().size() == 1);
    String next = leading().get(0);
    long its = nodes.get(next).member.leadership().orElseThrow().epoch();
    assertThat(its).isGreaterThan(epoch);
    for (int second = 0; second < 30; second++) {
      time.runFor(Duration.ofSeconds(1));
      assertThat(leading()).as("who follows leads on").containsExactly(next);
    }
    assertThat(nodes.get(next).member.leadership().orElseThrow().epoch()).isEqualTo(its);
    time.runFor(Duration.ofSeconds(20));
    assertThat(leading()).as("back, and long enough").containsExactly(old);
  }

  @Test
  void ifTheSuccessorDiesWithTheLeaderTheNextCandidateLeadsSoon() {
    mesh = false;
    String old = start();
    String heir = heirOf(old);
    nodes.get(old).loop.kill();
    nodes.get(heir).loop.kill();
    time.runUntil(TTL.plusSeconds(7), () -> leading().size() == 1 && !leading().get(0).equals(old));
    assertThat(leading()).doesNotContain(heir);
    time.runFor(Duration.ofMinutes(2));
    assertThat(leading()).hasSize(1);
  }

  @Test
  void ifTheSuccessorOfALeaderThatLeavesIsDeadTheNextCandidateLeadsSoon() {
    mesh = false;
    Node old = nodes.get(start());
    nodes.get(heirOf(old.name)).loop.kill();
    old.loop.execute(old.member::leave);
    time.runUntil(
        Duration.ofSeconds(10), () -> leading().size() == 1 && !leading().contains(old.name));
  }

  @Test
  @Tag("slow")
  void ifTheStoreRefusesTheLockToOneNodeAnotherLeads() {
    Node denied = nodes.get(start());
    refused.add(denied.loop);
    long epoch = denied.member.leadership().orElseThrow().epoch();
    denied.loop.execute(() -> denied.member.election().orElseThrow().resign(denied.name, epoch));
    int led = 0;
    for (int second = 0; second < 600; second++) {
      time.runFor(Duration.ofSeconds(1));
      assertThat(leading()).doesNotContain(denied.name);
      led += leading().size();
    }
    var key = new Key<>("collectors/strong/leader", LeaderRecordCodec.INSTANCE);
    assertThat(store.from(denied.loop).get(key).abstentions().values())
        .as("peers shorten a longer abstention")
        .allMatch(it -> it.until() - it.since() <= 120_000);
    assertThat(led).isGreaterThan(560);
    refused.clear();
    time.runFor(Duration.ofMinutes(10));
    assertThat(leading()).containsExactly(denied.name);
  }

  @Test
  void afterAnOutageOfTheStoreItsRefusalsKeepNobodyFromLeading() {
    Node first = nodes.get(start());
    store.trouble = Optional.of(new StoreTrouble("down", time.now(), Optional.empty()));
    nodes.values().forEach(node -> refused.add(node.loop));
    first.loop.execute(() -> first.member.election().orElseThrow().resign());
    time.runFor(Duration.ofMinutes(2));
    assertThat(leading()).isEmpty();
    var key = new Key<>("collectors/strong/leader", LeaderRecordCodec.INSTANCE);
    assertThat(store.from(first.loop).get(key).abstentions().values())
        .allMatch(it -> it.until() - it.since() <= 30_000);
    store.trouble = Optional.empty();
    refused.clear();
    time.runUntil(Duration.ofSeconds(10), () -> leading().size() == 1);
  }

  private String heirOf(String leader) {
    return nodes.get(leader).member.ring().instances().stream()
        .filter(one -> !one.id().equals(leader))
        .min(Comparator.comparingLong(one -> one.owned().at(0)))
        .orElseThrow()
        .id();
  }

  @Test
  void aNewLeaderKnowsForHowLongOthersHaveBeenUnhealthy() {
    forgets = true;
    mesh = false;
    String old = start();
    String dead = old.equals("c") ? "b" : "c";
    nodes.get(dead).loop.kill();
    time.runFor(Duration.ofSeconds(100)); // unhealthy for 40 s, to be forgotten after 60
    nodes.get(old).loop.kill();
    String left =
        nodes.keySet().stream().filter(name -> !Set.of(old, dead).contains(name)).findFirst().get();
    time.runUntil(
        Duration.ofSeconds(40), () -> nodes.get(left).member.ring().instance(dead).isEmpty());
    assertThat(leading()).containsExactly(left);
  }

  @Test
  void withoutACourierEachNodeExecutesItsChangesAndNoneIsLost() {
    start();
    List<Result<Effect>> results = new ArrayList<>();
    for (Node node : nodes.values()) {
      for (String id : nodes.keySet()) {
        node.loop.execute(() ->
            node.member
                .change(new Change.SetReadOnly(id, true), "", List.of(), "test")
                .thenAccept(results::add));
      }
    }
    time.runUntil(Duration.ofSeconds(1), () -> results.size() == 9);
    assertThat(results).allMatch(result -> result.outcome() == Result.Outcome.DONE);
    String stale = "0000000000000000";
    nodes
        .get("a")
        .loop
        .execute(() ->
            nodes
                .get("a")
                .member
                .change(new Change.SetReadOnly("b", false), "", List.of(stale), "test")
                .thenAccept(results::add));
    time.runUntil(Duration.ofSeconds(1), () -> results.size() == 10);
    assertThat(results.get(9).outcome()).isEqualTo(Result.Outcome.STALE);
    assertThat(nodes.get("c").member.ring().instances())
        .allMatch(one -> one.desc().readOnly().on());
  }
}
