package io.ringdaemon.member;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringdaemon.change.Change;
import io.ringdaemon.command.Result;
import io.ringdaemon.election.LeaderObserver;
import io.ringdaemon.election.LeaderRecord;
import io.ringdaemon.election.LeaderRecordCodec;
import io.ringdaemon.election.Leadership;
import io.ringdaemon.election.WorkLease;
import io.ringdaemon.hatracker.ClusterId;
import io.ringdaemon.hatracker.ReplicaDesc;
import io.ringdaemon.hatracker.ReplicaDescCodec;
import io.ringdaemon.hatracker.ReplicaElections;
import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.StoredMap;
import io.ringdaemon.kv.Watchers;
import io.ringdaemon.lock.LockCommand;
import io.ringdaemon.lock.LockCommandCodec;
import io.ringdaemon.lock.LockKeeper;
import io.ringdaemon.lock.LockResult;
import io.ringdaemon.lock.LockTable;
import io.ringdaemon.lock.LockTableCodec;
import io.ringdaemon.lock.LockView;
import io.ringdaemon.lock.Session;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.RingCodec;
import io.ringdaemon.node.Liveness;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.pool.Pool;
import io.ringdaemon.pool.PoolKind;
import io.ringdaemon.pool.PoolLimits;
import io.ringdaemon.pool.PoolMember;
import io.ringdaemon.pool.PoolTable;
import io.ringdaemon.proto.PoolEdit;
import io.ringdaemon.proto.PoolRequest;
import io.ringdaemon.proto.PoolResult;
import io.ringdaemon.proto.PoolResult.Decision;
import io.ringdaemon.ring.RingWatcher;
import io.ringdaemon.table.TableDisk;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/** What only programs for earlier releases use still does its work. */
@SuppressWarnings("deprecation")
class DeprecatedMembersTest {
  private static final NodeLife SELF = new NodeLife("a", 1);
  private static final Key<LeaderRecord> LEADER =
      new Key<>("ring/leader", LeaderRecordCodec.INSTANCE);
  private static final LockCommand CREATE =
      new LockCommand.CreateSession(
          "s", new Session("", "", Duration.ZERO, false, Duration.ofMinutes(5), false, 0, 0));

  private final TestMembers all = new TestMembers("a");
  private final TestMembers.Node node = all.leader();

  @Test
  void limitsKeepTheirValues() {
    assertThat(List.of(Change.MOST_IDS, Change.MOST_ID_BYTES)).containsExactly(1_000, 60_000);
    assertThat(List.of(ClusterId.LONGEST_TENANT, ClusterId.LONGEST_NAME)).containsExactly(150, 256);
    assertThat(List.of(InstanceDesc.LONGEST_ID, InstanceDesc.MOST_TOKENS))
        .containsExactly(1_024, 16_384);
    assertThat(PoolLimits.tooLong(List.of("door", "gate"))).isEmpty();
    assertThat(PoolLimits.tooLong(Collections.nCopies(PoolLimits.MAX_ITEMS + 1, "a"))).isPresent();
  }

  @Test
  void recordsGetDefaultsForTheirNewFields() {
    assertThat(new Change.ForgetUnhealthy().force()).isFalse();
    assertThat(new AutoForget(true, Duration.ofHours(1), false))
        .isEqualTo(new AutoForget(true, Duration.ofHours(1), false, /* dryRun= */ false));
    assertThat(new ReplicaElections.Peers(node, List::of).aloneAfter()).hasSeconds(2);
  }

  @Test
  void aFormEncodesAndDecodes() {
    StoredMap.Form<ReplicaDesc> form = ReplicaDescCodec.INSTANCE;
    ReplicaDesc replica = new ReplicaDesc("prometheus-0", 2, 0, 1, 3);
    assertThat(form.decode(form.encode(replica))).isEqualTo(replica);
  }

  @Test
  void watchersWithoutALoopThrowToTheCaller() {
    Watchers<String> watchers = new Watchers<>();
    List<String> seen = new ArrayList<>();
    watchers.add(seen::add);
    watchers.add(Integer::parseInt);
    watchers.tell("1");
    assertThatThrownBy(() -> watchers.tell("x")).isInstanceOf(NumberFormatException.class);
    assertThat(seen).containsExactly("1", "x");
  }

  @Test
  void anObserverReportsTheLeaderWithTheGivenRules() {
    var rules = new Leadership.Rules("oldest", "strong");
    Liveness alive = life -> new Liveness.Report(Liveness.State.ALIVE, Instant.EPOCH);
    RingWatcher ring =
        onLoop(
            () ->
                new RingWatcher(
                    node.loop.world(),
                    node.member.config().options(),
                    node.store,
                    new Key<>("ring", RingCodec.INSTANCE),
                    alive));
    Leadership seen =
        onLoop(
            () ->
                new LeaderObserver(node.loop.world(), node.store, LEADER, ring, rules)
                    .leadership());
    assertThat(seen.leaderAt(node.loop.nanoTime()).orElseThrow().instanceId()).isEqualTo("a");
    assertThat(new Leadership.Rules(seen.policy(), seen.strength())).isEqualTo(rules);
  }

  @Test
  void aWorkLeaseHasOneHolder() {
    WorkLease lease = new WorkLease("a", SELF.life());
    lease.onRecord(onLoop(() -> node.store.get(LEADER)), node.loop.nanoTime());
    all.time.runFor(WorkLease.LEASE);
    Leadership leadership = node.member.leadership().orElseThrow();
    assertThat(lease.request("first", leadership, node.loop.nanoTime()).granted()).isTrue();
    assertThat(lease.request("second", leadership, node.loop.nanoTime()).granted()).isFalse();
  }

  @Test
  void aLockMemberKeepsSessionsUntilItIsStopped() {
    List<LockView.Step> seen = new ArrayList<>();
    LockMember locks =
        onLoop(
            () ->
                new LockMember(
                    node.loop.world(),
                    node.store,
                    "old",
                    SELF,
                    node.member,
                    node,
                    1 << 20,
                    Metrics.noop(),
                    seen::add));
    assertDone(onLoop(() -> locks.submit(CREATE, "test")));
    assertThat(seen.get(0).changed()).containsExactly("s/s");
    all.time.runFor(Duration.ofSeconds(1));
    assertThat(onLoop(() -> locks.millisLeft("s"))).isPositive();

    node.loop.enter(locks::stop);
    assertThat(node.receivers.keySet()).noneMatch(topic -> topic.contains("old"));
  }

  @Test
  void aLockKeeperExecutesACommandWithANewId() {
    Key<LockTable> key = new Key<>("old", LockTableCodec.INSTANCE);
    LockKeeper keeper =
        onLoop(
            () ->
                new LockKeeper(
                    node.loop.world(),
                    node.store,
                    key,
                    SELF,
                    node.member::ring,
                    node.member::leadership,
                    null,
                    1 << 20));
    var commands =
        onLoop(
            () ->
                node.member.commands(
                    "old",
                    null,
                    keeper,
                    LockCommandCodec.INSTANCE,
                    LockResult::memory,
                    Metrics.noop()));
    String id = commands.newId();
    assertThat(id).isNotEmpty().isNotEqualTo(commands.newId());
    assertDone(onLoop(() -> commands.submit(CREATE, id, List.of(), "test")));
    assertThat(onLoop(() -> node.store.get(key)).sessions()).hasSize(1);
  }

  @Test
  void aPoolMemberWithOneDiskSavesSmallPoolsAndRefusesLargeOnes() {
    PoolEdit.Builder withData = PoolEdit.newBuilder().addItems("door").addData("554");
    PoolEdit.Builder small = PoolEdit.newBuilder().addItems("door");
    PoolMember earlier =
        onLoop(
            () ->
                new PoolMember(
                    PoolKind.POOL,
                    node.loop.world(),
                    node.store,
                    SELF,
                    node.member,
                    node,
                    table -> TableDisk.none(PoolTable.EMPTY)));
    assertThat(edit(earlier, "large", withData).getDecision()).isEqualTo(Decision.DONE);
    node.loop.enter(earlier::stop);

    PoolDisk disk = new PoolDisk();
    PoolMember pools =
        onLoop(() -> new PoolMember(node.loop.world(), node.store, SELF, node.member, node, disk));
    assertThat(edit(pools, "small", small).getDecision()).isEqualTo(Decision.DONE);
    List<String> many = Pool.numbers(5_000).stream().map("x".repeat(100)::concat).toList();
    for (PoolResult refused :
        List.of(
            edit(pools, "small", withData),
            edit(pools, "small", PoolEdit.newBuilder().addAllItems(many)),
            edit(pools, "large", small))) {
      assertThat(refused.getDecision()).isEqualTo(Decision.REFUSED);
      assertThat(refused.getReason()).contains("single disk");
    }
    assertThat(disk.saved.pool("small").items()).containsExactly("door");
  }

  private PoolResult edit(PoolMember pools, String name, PoolEdit.Builder edit) {
    CompletableFuture<PoolResult> answer = new CompletableFuture<>();
    node.loop.enter(
        () -> pools.submit(PoolRequest.newBuilder().setPool(name).setEdit(edit).build(), answer));
    all.time.runUntil(Duration.ofSeconds(10), answer::isDone);
    return answer.join();
  }

  private static final class PoolDisk implements TableDisk<PoolTable> {
    private PoolTable saved = PoolTable.EMPTY;

    @Override
    public Optional<Copy<PoolTable>> atStart() {
      return Optional.empty();
    }

    @Override
    public void save(Copy<PoolTable> copy) {
      saved = copy.table();
    }

    @Override
    public CompletionStage<Void> flush(Copy<PoolTable> copy) {
      save(copy);
      return CompletableFuture.completedFuture(null);
    }
  }

  private void assertDone(CompletionStage<Result<LockResult>> stage) {
    CompletableFuture<Result<LockResult>> answer = stage.toCompletableFuture();
    all.time.runUntil(Duration.ofSeconds(10), answer::isDone);
    assertThat(answer.join().effect().orElseThrow().done()).isTrue();
  }

  private <T> T onLoop(Supplier<T> task) {
    CompletableFuture<T> result = new CompletableFuture<>();
    node.loop.enter(() -> result.complete(task.get()));
    return result.join();
  }
}
