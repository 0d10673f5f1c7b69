package io.ringdaemon.table;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.election.Leadership;
import io.ringdaemon.internal.MeshState;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.RingDesc;
import io.ringdaemon.node.Courier;
import io.ringdaemon.node.Liveness;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.ring.Health;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.ring.RingOptions;
import io.ringdaemon.table.internal.FencedStore;
import io.ringdaemon.time.PeriodicTask;
import io.ringdaemon.time.VirtualTime;
import io.ringdaemon.token.Tokens;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Three nodes on a {@link SimStore}. The test decides who leads. */
class FencedTableTest extends SharedTableContract {
  private static final int LEASE = 10;

  /** The lease, the time of the lock, and a second for requests. */
  private static final int RESTORE = LEASE + 5 + 1;

  private final SimStore store = new SimStore(time);
  private final List<Node> nodes = new ArrayList<>();
  private int leader = -1;
  private long epoch;

  FencedTableTest() {
    IntStream.range(0, 3).forEach(i -> nodes.add(new Node(i, 1, new Disk())));
  }

  private static final class Disk extends NoDisk<RingDesc> {
    private final List<RingDesc> replaced = new ArrayList<>();
    private Optional<Copy<RingDesc>> copy = Optional.empty();

    Disk() {
      super(RingDesc.EMPTY);
    }

    @Override
    public Optional<Copy<RingDesc>> atStart() {
      return copy;
    }

    /** Such a write may wait, so a crash loses it. */
    @Override
    public void save(Copy<RingDesc> next) {}

    @Override
    public CompletionStage<Void> flush(Copy<RingDesc> next) {
      copy = Optional.of(next);
      return new CompletableFuture<>(); // no change may wait for a node's disk
    }

    @Override
    public void keepReplaced(RingDesc table) {
      replaced.add(table);
    }
  }

  private final class Node implements Courier, SharedTable.Owner<RingDesc> {
    private final VirtualTime.Node loop = time.node();
    private final NodeLife self;
    private final Disk disk;
    private final SimStore.Client client;
    private final FencedStore copies;
    private final Set<NodeLife> contacted = new HashSet<>();
    private SharedTable<RingDesc> table;
    private Receiver receiver;
    private boolean thinksItLeads;

    private Node(int number, long life, Disk disk) {
      this.self = new NodeLife("" + number, life);
      this.disk = disk;
      this.client = store.connect(self.name(), loop);
      this.copies = new FencedStore(loop, client, FencedTableTest.this::liveness, client.values());
      loop.enter(this::start);
    }

    private void start() {
      var context =
          new SharedTable.Context(
              loop.world(),
              new TableStore.Fenced(copies, this),
              self,
              () -> ring(),
              this::leadership,
              Optional.empty());
      table = SharedTable.open(context, "test", KEY, disk, this);
      PeriodicTask.start(loop.world(), Duration.ofMillis(100), 0, table::tick);
    }

    private Optional<Leadership> leadership() {
      long known = thinksItLeads ? epoch - 1 : epoch;
      return Optional.of(
          new Leadership(
              Optional.of(
                  new Leadership.Leader(thinksItLeads ? self.name() : "" + leader, "", known)),
              known,
              Instant.EPOCH,
              Leadership.Rules.DEFAULTS,
              Optional.empty(),
              self.name(),
              nanos -> true,
              Optional.empty()));
    }

    private int entries() {
      return copies.get(KEY).entries().size();
    }

    @Override
    public void onLeading() {}

    @Override
    public Duration longestLease(RingDesc any) {
      return Duration.ofSeconds(LEASE);
    }

    @Override
    public void send(NodeLife to, String topic, byte[] message) {
      contacted.add(to);
      Node other = nodes.get(Integer.parseInt(to.name()));
      assertThat(message.length).as("what a connection takes").isLessThan(256 << 10);
      other.loop.after(Duration.ofMillis(2), () -> other.receiver.received(self, message));
    }

    @Override
    public void receive(String topic, Receiver next) {
      receiver = next;
    }

    @Override
    public void stopReceiving(String topic) {}
  }

  private Liveness.Report liveness(NodeLife node) {
    boolean dead = nodes.get(Integer.parseInt(node.name())).loop.dead();
    return new Liveness.Report(dead ? Liveness.State.DEAD : Liveness.State.ALIVE, time.now());
  }

  private Ring ring() {
    var health = new Health(true, Optional.empty(), time.now(), "");
    List<Instance> instances =
        nodes.stream()
            .map(node ->
                InstanceDesc.of(node.self.name(), "host:80", "")
                    .withOrigin(new InstanceDesc.Origin(node.self, ""))
                    .withVersions(Map.of(MeshState.COMPONENT, 1L)))
            .map(desc -> new Instance(desc, desc.tokens(), health, Instant.EPOCH, false))
            .toList();
    var options = new RingOptions("test", 3, false, Duration.ofMinutes(1));
    return Ring.of(options, "0", time.now(), instances);
  }

  @Override
  Writer writer(int node) {
    leader = node;
    epoch++;
    nodes.get(node).loop.enter(nodes.get(node).client::takeLock);
    return new Writer(nodes.get(node).loop, nodes.get(node).table);
  }

  @Override
  void delayStoring(Duration duration) {
    store.delay = node -> duration.dividedBy(2).minusMillis(10);
  }

  @Override
  void failStore(int node, boolean fails) {
    store.refused.clear();
    if (fails) {
      store.refused.add("" + node);
    }
  }

  private void restart(int node, Disk disk) {
    nodes.get(node).loop.kill();
    nodes.set(node, new Node(node, nodes.get(node).self.life() + 1, disk));
  }

  /** Adds 100 entries with about 1.5 MiB. */
  private SharedTable.Rule<RingDesc, Integer> fill() {
    Tokens tokens = Tokens.ofInts(IntStream.range(0, 3_000).map(i -> (1 << 30) + i));
    RingDesc added =
        RingDesc.of(
            IntStream.range(0, 100)
                .mapToObj(i -> InstanceDesc.of("large-" + i, "host:80", "").withTokens(tokens))
                .map(it -> it.withTimestamp(time.now().getEpochSecond(), 1))
                .toList());
    return state -> {
      RingDesc table = state.table().merge(added).value();
      return new SharedTable.Outcome<>(table.entries().size(), table, added, Map.of());
    };
  }

  private String refusal(Writer writer) {
    var answer = writer.apply(READ);
    time.runUntil(Duration.ofMillis(300), answer::isDone);
    return answer.join().why();
  }

  private void assertAllHave(int entries) {
    runFor(1);
    assertThat(nodes).map(Node::entries).containsOnly(entries);
    restart(1, new Disk());
    runFor(1);
    assertThat(nodes.get(1).entries()).as("in the store").isEqualTo(entries);
  }

  @Test
  void aLeaderThatHasLostTheLockChangesNothing() {
    Writer deposed = writer(0);
    done(deposed.apply(add(1)));
    nodes.get(0).thinksItLeads = true;
    assertThat(done(writer(1).apply(READ))).isEqualTo(1);
    var late = deposed.apply(add(1));
    runFor(1);
    assertThat(late.join().why()).contains("the lock is lost");
    assertAllHave(1);
  }

  @Test
  void aChangeWithoutAnAnswerIsReadBeforeTheNextOne() {
    Writer writer = writer(0);
    done(writer.apply(add(1)));
    store.delay = node -> Duration.ofMillis(1_500);
    var unanswered = writer.apply(add(1));
    runFor(1.6);
    store.delay = node -> Duration.ofMillis(2);
    runFor(1);
    assertThat(unanswered.join().effect()).isEmpty();
    assertThat(done(writer.apply(add(1)))).isEqualTo(3);
    assertThat(store.restores).isEmpty();
  }

  @Test
  void aLargeBatchTakesSeveralTransactionsThatFitTheStore() {
    Writer writer = writer(0);
    assertThat(done(writer.apply(fill()))).isEqualTo(100);
    assertThat(done(writer.apply(add(200)))).isEqualTo(300);
    assertAllHave(300);
  }

  @Test
  void followersAndNewLeadersReadOnlyWhatHasChanged() {
    done(writer(0).apply(fill()));
    runFor(1);
    store.bytesRead = 0;
    restart(1, nodes.get(1).disk);
    done(writer(1).apply(add(1)));
    runFor(1);
    assertThat(nodes).map(Node::entries).containsOnly(101);
    assertThat(store.bytesRead).isLessThan(20_000);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aFollowerFindsHundredsOfChangesInTheHistoryOrElseReadsAll(boolean historyIsDamaged) {
    Writer writer = writer(0);
    done(writer.apply(fill()));
    runFor(1);
    store.cut.add("1");
    List.of(1, 200, 7, 59, 133).forEach(count -> done(writer.apply(add(count))));
    runFor(1);
    if (historyIsDamaged) {
      store.put("table/history/003", Optional.of(new byte[] {0}));
    }
    store.lists = 0;
    store.cut.clear();
    runFor(1);

    assertThat(nodes).map(Node::entries).containsOnly(500);
    assertThat(store.lists).isEqualTo(historyIsDamaged ? 1 : 0);
  }

  @Test
  void inALargeRingTheLeaderAsksFiftyDaemonsAndFollowersReadInPauses() {
    IntStream.range(3, 80).forEach(i -> nodes.add(new Node(i, 1, new Disk())));

    Writer writer = writer(0);
    done(writer.apply(add(1)));
    Set<Integer> seen = new HashSet<>();
    for (int i = 0; i < 20; i++) {
      var _ = writer.apply(add(1));
      runFor(0.02);
      seen.add(nodes.get(1).entries());
    }

    assertThat(nodes.get(0).contacted).hasSize(50);
    assertThat(seen).hasSizeLessThan(8);
    assertAllHave(21);
  }

  @Test
  void nothingIsWrittenAtRestButOldTombstonesAreDeleted() {
    done(writer(0).apply(add(3)));
    runFor(120);
    assertThat(store.transactions).isEqualTo(1);
    nodes.get(0).loop.skew(Duration.ofDays(2));
    runFor(61);
    assertThat(store.snapshot()).containsOnlyKeys("table/head");
    assertAllHave(0);
  }

  @Test
  void aLeaderThatCannotWriteSaysWhy() {
    Writer writer = writer(0);
    failStore(0, true);
    for (int i = 0; i < 15; i++) {
      var _ = writer.apply(add(1));
      runFor(1);
    }
    assertThat(writer.table().obstacle())
        .contains("the leader can't store changes: the store is full");
    failStore(0, false);
    runFor(6);
    done(writer.apply(add(1)));
    runFor(1);
    assertThat(writer.table().obstacle()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void afterARestoreTheLeaderWaitsAndWritesItsCopyBack(boolean raised) {
    Writer writer = writer(0);
    done(writer.apply(add(1)));
    var snapshot = store.snapshot();
    done(writer.apply(add(2)));
    runFor(1);
    store.restore(snapshot, raised);
    runFor(RESTORE - 2);
    assertThat(store.restores).containsExactly("test");
    assertThat(refusal(writer)).contains("restored", "15 s");
    assertThat(nodes).map(Node::entries).containsOnly(3);
    runFor(2);
    assertThat(done(writer.apply(add(1)))).isEqualTo(4);
    assertAllHave(4);
    assertThat(nodes).flatMap(node -> node.disk.replaced).isEmpty();
  }

  @Test
  void aLeaderThatKeepsSteppingDownStillWritesItsCopyBack() {
    done(writer(0).apply(add(1)));
    store.restore(Map.of(), false);
    for (int second = 0; second < RESTORE; second += 2) {
      assertThat(store.snapshot()).isEmpty();
      writer(0);
      runFor(2);
    }
    assertAllHave(1);
  }

  @Test
  void aLeaderWithoutACopyFetchesTheLatestOne() {
    Writer writer = writer(0);
    done(writer.apply(add(1)));
    runFor(1);
    store.cut.add("1");
    done(writer.apply(fill()));
    runFor(1);
    store.restore(Map.of(), false);
    store.cut.clear();
    restart(0, new Disk());
    writer(0);
    runFor(RESTORE);
    assertAllHave(101);
    assertThat(nodes).flatMap(node -> node.disk.replaced).isEmpty();
  }

  @Test
  void theNextLeaderFinishesAnInterruptedWriteBack() {
    done(writer(0).apply(fill()));
    runFor(1);
    store.restore(Map.of(), false);
    time.runUntil(
        Duration.ofSeconds(RESTORE), Duration.ofMillis(1), () -> !store.snapshot().isEmpty());
    restart(0, new Disk());
    writer(2);
    runFor(1);
    assertThat(store.snapshot().size()).isBetween(1, 99);
    runFor(RESTORE);
    assertAllHave(100);
  }

  /** Only node 2 has the last entry when the store is restored, and it returns to a new leader. */
  private void restoreWithoutTheLatestCopy(int entriesInSnapshot) {
    runFor(1);
    var snapshot = store.snapshot();
    store.cut.addAll(List.of("0", "1"));
    done(writer(2).apply(add(1)));
    nodes.get(2).loop.kill();
    store.restore(snapshot, false);
    store.cut.clear();
    assertThat(done(writer(0).apply(READ))).isEqualTo(entriesInSnapshot);
    restart(2, nodes.get(2).disk);
    runFor(RESTORE + 1);
  }

  @Test
  void aLateCopyIsWrittenBackIntoAStoreThatIsStillEmpty() {
    restoreWithoutTheLatestCopy(0);
    assertAllHave(1);
    assertThat(store.restores).containsExactly("test");
  }

  @Test
  void aLateCopyIsOnlyKeptOnceALeaderHasUsedTheRestoredTable() {
    done(writer(0).apply(add(1)));
    restoreWithoutTheLatestCopy(1);
    assertAllHave(1);
    assertThat(nodes.get(2).disk.replaced).map(it -> it.entries().size()).containsExactly(2);
    assertThat(store.losses).containsExactly("table");
  }

  @Test
  void aCopyOfAnotherClusterNeverReplacesTheStoredTable() {
    done(writer(0).apply(add(1)));
    var production = store.snapshot();
    nodes.forEach(node -> node.loop.kill());
    store.restore(Map.of(), false);
    runFor(2);
    restart(2, new Disk());
    done(writer(2).apply(add(3)));
    store.restore(production, false);
    assertThat(nodes.get(2).disk.replaced).isEmpty();
    runFor(1);
    assertThat(done(writer(2).apply(READ))).isEqualTo(1);
    assertThat(nodes.get(2).disk.replaced).hasSize(1);
  }

  @Test
  void aNodeThatWasOffForManyTermsKeepsNothing() {
    done(writer(0).apply(add(1)));
    runFor(1);
    nodes.get(2).loop.kill();
    for (int i = 0; i < 80; i++) {
      done(writer(i % 2).apply(add(1)));
    }
    restart(2, nodes.get(2).disk);
    assertAllHave(81);
    assertThat(nodes.get(2).disk.replaced).isEmpty();
  }

  @Test
  void aTableFromTheTimeInGossipIsKept() {
    Disk disk = new Disk();
    InstanceDesc entry = InstanceDesc.of("old", "host:80", "").withTimestamp(1, 1);
    disk.copy = Optional.of(new TableDisk.Copy<>(RingDesc.of(List.of(entry)), true));
    restart(0, disk);
    restart(0, disk);
    assertThat(done(writer(0).apply(READ))).isZero();
    assertThat(disk.replaced).hasSize(1);
  }

  @ParameterizedTest
  @EnumSource
  void theLeaderUndoesAChangeByHandWhileItServes(Damage damage) {
    Writer writer = writer(0);
    done(writer.apply(add(2)));
    runFor(45);
    damage(damage);
    for (int i = 0; i < 100; i++) {
      done(writer.apply(add(1)));
      runFor(0.2);
    }

    assertThat(store.damages)
        .containsExactly("the table test: the leader writes back " + damage.id);
    assertThat(store.snapshot().keySet()).filteredOn(key -> key.contains("/entries/")).hasSize(102);
    assertThat(store.restores).isEmpty();
    assertAllHave(102);
  }

  enum Damage {
    DELETED("entry-1"),
    GARBLED("entry-1"),
    EDITED("entry-1"),
    ADDED("other");

    private final String id;

    Damage(String id) {
      this.id = id;
    }
  }

  private void damage(Damage damage) {
    byte[] value =
        damage == Damage.GARBLED
            ? new byte[] {1, 2, 3}
            : KEY.codec()
                .encode(
                    RingDesc.of(
                        List.of(
                            InstanceDesc.tombstone(damage.id, time.now().getEpochSecond() - 99))));
    store.put(
        "table/entries/" + damage.id, Optional.of(value).filter(any -> damage != Damage.DELETED));
  }

  @ParameterizedTest
  @EnumSource
  void aNewLeaderWithoutACopyRepairsFromThatOfAPeerAtOnce(Damage damage) {
    done(writer(0).apply(add(2)));
    runFor(1);
    nodes.get(0).loop.kill();
    damage(damage);
    restart(2, new Disk());

    var answer = writer(2).apply(READ);
    runFor(1);

    assertThat(answer).isCompletedWithValueMatching(it -> it.effect().equals(Optional.of(2)));
    assertThat(store.damages).hasSize(1);
    assertAllHave(2);
    assertThat(nodes).flatMap(node -> node.disk.replaced).isEmpty();
  }

  @Test
  void aNewFollowerHasTheLeaderRepairAtOnce() {
    done(writer(0).apply(add(2)));
    damage(Damage.DELETED);
    restart(2, new Disk());

    assertAllHave(2);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void withoutACopyTheOtherEntriesGoOnWhenAllLeasesHaveEnded(boolean copyReturnsInTime) {
    done(writer(0).apply(add(2)));
    runFor(1);
    nodes.get(0).loop.kill();
    damage(Damage.DELETED);
    restart(1, new Disk());
    restart(2, new Disk());
    Writer writer = writer(2);
    runFor(RESTORE - 2);
    assertThat(refusal(writer)).contains("changed or deleted", "15 s");

    runFor(copyReturnsInTime ? 0 : 2);
    restart(0, nodes.get(0).disk);
    runFor(8);

    assertThat(done(writer.apply(READ))).isEqualTo(copyReturnsInTime ? 2 : 1);
    assertAllHave(copyReturnsInTime ? 2 : 1);
    assertThat(store.damages)
        .singleElement()
        .asString()
        .contains(copyReturnsInTime ? "entry-1" : "is lost");
    assertThat(nodes.get(0).disk.replaced).hasSize(copyReturnsInTime ? 0 : 1);
  }

  @Test
  void noValuesAreReadAtRestAndASuccessorsChangesAreNoDamage() {
    done(writer(0).apply(fill()));
    runFor(25);
    store.bytesRead = 0;
    runFor(100);
    assertThat(store.bytesRead).isZero();

    nodes.get(0).thinksItLeads = true;
    done(writer(1).apply(add(1)));
    runFor(60);
    assertThat(store.damages).isEmpty();
  }

  @Test
  void anUnreadableHeadIsReportedAndLeftAlone() {
    Writer writer = writer(0);
    done(writer.apply(add(2)));
    runFor(1);
    store.put("table/head", Optional.of(new byte[] {0}));
    runFor(21);
    assertThat(store.damages).singleElement().asString().contains("table/head", "Delete that key");
    assertThat(done(writer.apply(READ))).isEqualTo(2);

    store.put("table/head", Optional.empty());
    runFor(RESTORE);
    assertAllHave(2);
  }

  @Test
  void aSuspectedRestoreEndsWhenTheStoreIsCurrentAgain() {
    Writer writer = writer(0);
    done(writer.apply(add(1)));
    runFor(1);
    var current = store.snapshot();
    store.restore(Map.of(), true);
    runFor(2);
    assertThat(nodes).allMatch(node -> node.table.obstacle().orElse("").contains("until about"));

    store.restore(current, true);
    runFor(2);

    assertThat(done(writer.apply(add(1)))).isEqualTo(2);
    runFor(RESTORE);
    assertThat(store.restores).isEmpty();
    assertThat(nodes).allMatch(node -> node.table.obstacle().isEmpty());
  }
}
