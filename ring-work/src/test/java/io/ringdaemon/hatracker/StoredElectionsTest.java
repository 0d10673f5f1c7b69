package io.ringdaemon.hatracker;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.hatracker.HaTracker.Verdict;
import io.ringdaemon.kv.KvStore.Watch;
import io.ringdaemon.kv.StoreTrouble;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.table.StoredMap;
import io.ringdaemon.time.VirtualTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Elections in a store that several nodes share, in virtual time. */
class StoredElectionsTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final Duration SCRAPE = Duration.ofSeconds(5);

  private final VirtualTime time = new VirtualTime(1);

  /** What the store holds, and how often each key was written. */
  private final TreeMap<String, ReplicaDesc> stored = new TreeMap<>();

  private final List<Node> nodes = new ArrayList<>();
  private int writes;
  private boolean down;

  private void put(String key, Optional<ReplicaDesc> desc) {
    writes++;
    desc.ifPresentOrElse(it -> stored.put(key, it), () -> stored.remove(key));
    nodes.forEach(node ->
        time.after(
            Duration.ofMillis(5),
            () -> node.loop.enter(() -> node.learn(key, Optional.ofNullable(stored.get(key))))));
  }

  private final class Node implements StoredMap<ReplicaDesc> {
    private final VirtualTime.Node loop = time.node();
    private final HaTracker tracker =
        new HaTracker(new HaTracker.Settings(TIMEOUT, false, 100, 1 << 20));
    private final Map<String, ReplicaDesc> known = new HashMap<>();
    private Consumer<Map<String, Optional<ReplicaDesc>>> watcher = changes -> {};
    private StoredElections elections;

    private Node() {
      nodes.add(this);
      loop.enter(() ->
          elections =
              new StoredElections(loop.world(), this, tracker, changes -> {}, Metrics.noop()));
    }

    private void learn(String key, Optional<ReplicaDesc> desc) {
      if (!down) {
        desc.ifPresentOrElse(it -> known.put(key, it), () -> known.remove(key));
        watcher.accept(Map.of(key, desc));
      }
    }

    @Override
    public void forEach(BiConsumer<String, ReplicaDesc> action) {
      new HashMap<>(known).forEach(action);
    }

    @Override
    public Watch watch(Consumer<Map<String, Optional<ReplicaDesc>>> told) {
      watcher = told;
      stored.forEach((key, desc) -> learn(key, Optional.of(desc)));
      return () -> watcher = changes -> {};
    }

    @Override
    public CompletionStage<Optional<ReplicaDesc>> change(
        String name, Function<Optional<ReplicaDesc>, Optional<ReplicaDesc>> update) {
      CompletableFuture<Optional<ReplicaDesc>> done = new CompletableFuture<>();
      Optional<ReplicaDesc> before = Optional.ofNullable(known.get(name));
      if (update.apply(before).isEmpty()) {
        return CompletableFuture.completedFuture(before);
      }
      time.after(
          Duration.ofMillis(3),
          () ->
              loop.enter(() -> {
                if (down) {
                  done.completeExceptionally(new IllegalStateException("it is down"));
                  return;
                }
                learn(name, Optional.ofNullable(stored.get(name)));
                Optional<ReplicaDesc> next = update.apply(Optional.ofNullable(stored.get(name)));
                next.ifPresent(desc -> put(name, next));
                next.ifPresent(desc -> learn(name, next));
                done.complete(Optional.ofNullable(stored.get(name)));
              }));
      return done;
    }

    @Override
    public CompletionStage<Void> remove(String name) {
      put(name, Optional.empty());
      return CompletableFuture.completedFuture(null);
    }

    @Override
    public Optional<StoreTrouble> trouble() {
      return Optional.empty();
    }

    private Verdict check(String cluster, String replica) {
      long now = time.now().toEpochMilli();
      return tracker.check("t", cluster, replica, new Arrival(loop.nanoTime(), now, now));
    }

    /** Samples arrive, as at the proxy: if undecided, they wait for the election. */
    private void samples(String cluster, String replica, Consumer<Verdict> verdict) {
      loop.enter(() -> {
        long now = time.now().toEpochMilli();
        Arrival arrival = new Arrival(loop.nanoTime(), now, now);
        Verdict first = tracker.check("t", cluster, replica, arrival);
        if (first == Verdict.UNDECIDED) {
          elections
              .settle("t", cluster, replica, arrival)
              .thenRun(() -> verdict.accept(check(cluster, replica)));
        } else {
          verdict.accept(first);
        }
      });
    }
  }

  private Verdict samples(Node node, String replica) {
    List<Verdict> verdicts = new ArrayList<>();
    node.samples("c", replica, verdicts::add);
    time.runFor(Duration.ofMillis(20));
    assertThat(verdicts).hasSize(1);
    return verdicts.get(0);
  }

  @Test
  void anotherNodeWaitsForThePauseOfTheElectedReplica() {
    Node here = new Node();
    Node there = new Node();
    samples(there, "a");
    there.tracker.failed(
        "t", "c", "a", Duration.ofMinutes(2), Duration.ZERO, there.loop.nanoTime());
    for (int second = 0; second < 120; second += 10) {
      time.runFor(Duration.ofSeconds(10));
      assertThat(samples(here, "b")).isEqualTo(Verdict.DROP);
    }
    time.runFor(TIMEOUT);
    assertThat(samples(here, "b")).isEqualTo(Verdict.ACCEPT);
  }

  static LongStream seeds() {
    return LongStream.range(0, 30);
  }

  /**
   * Two replicas send to any of three nodes, and one crashes. Never are two accepted within the
   * timeout less the time between two updates, and never is there a longer gap than the timeout and
   * a scrape.
   */
  @ParameterizedTest
  @MethodSource("seeds")
  void oneReplicaIsAcceptedAndTheOtherTakesOver(long seed) {
    SplittableRandom chance = new SplittableRandom(seed);
    for (int i = 0; i < 3; i++) {
      new Node();
    }
    List<String> accepted = new ArrayList<>();
    long[] last = {time.nanoTime()};
    String[] crashed = {""};
    for (int scrape = 0; scrape < 60; scrape++) {
      if (scrape == 30) {
        crashed[0] = accepted.get(accepted.size() - 1);
      }
      for (String replica : List.of("a", "b")) {
        if (!replica.equals(crashed[0])) {
          Node node = nodes.get(chance.nextInt(3));
          time.after(
              Duration.ofMillis(chance.nextInt(1_000)),
              () ->
                  node.samples(
                      "c",
                      replica,
                      verdict -> {
                        if (verdict == Verdict.ACCEPT) {
                          accepted.add(replica);
                          Duration gap = Duration.ofNanos(time.nanoTime() - last[0]);
                          assertThat(gap).isLessThan(TIMEOUT.plus(SCRAPE).plusSeconds(1));
                          last[0] = time.nanoTime();
                        } else {
                          assertThat(verdict).isEqualTo(Verdict.DROP);
                        }
                      }));
        }
      }
      time.runFor(SCRAPE);
    }
    String first = accepted.get(0);
    int until = accepted.lastIndexOf(first);
    assertThat(accepted.subList(0, until)).containsOnly(first);
    assertThat(accepted.subList(until + 1, accepted.size())).doesNotContain(first).isNotEmpty();
    assertThat(accepted).hasSizeBetween(53, 58);
    assertThat(stored.get("t/c").electedChanges()).isEqualTo(1);
    // Every 10 to 20 s, and not by each node.
    assertThat(writes).isBetween(12, 35);
  }

  @Test
  void knownElectionsStayInUseWhileTheStoreIsUnavailable() {
    Node one = new Node();
    Node two = new Node();
    assertThat(samples(one, "a")).isEqualTo(Verdict.ACCEPT);
    assertThat(samples(two, "b")).isEqualTo(Verdict.DROP);
    down = true;
    time.runFor(Duration.ofMinutes(1));
    assertThat(samples(one, "a")).isEqualTo(Verdict.ACCEPT);
    assertThat(samples(one, "b")).isEqualTo(Verdict.DROP);
    // This node can't know whether replica a is alive, so the samples are refused, not dropped.
    assertThat(samples(two, "b")).isEqualTo(Verdict.UNDECIDED);
    down = false;
    samples(one, "a");
    time.runFor(Duration.ofSeconds(5));
    assertThat(samples(two, "b")).isEqualTo(Verdict.DROP);
  }

  @Test
  void clustersWithoutSamplesAreMarkedAndThenRemoved() {
    Node one = new Node();
    Node two = new Node();
    samples(one, "a");
    time.runFor(Duration.ofMinutes(40));
    assertThat(stored.get("t/c").replica()).isEqualTo("a");
    assertThat(stored.get("t/c").deletedAt()).isPositive();
    assertThat(two.tracker.elected("t", "c")).isEmpty();
    time.runFor(Duration.ofMinutes(40));
    assertThat(stored).isEmpty();
    assertThat(samples(two, "b")).isEqualTo(Verdict.ACCEPT);
  }

  @Test
  void clustersThatComeTogetherAreLimited() {
    Node one = new Node();
    Map<Verdict, Integer> verdicts = new EnumMap<>(Verdict.class);
    for (int i = 0; i < 900; i++) {
      one.samples("c-" + i, "a", verdict -> verdicts.merge(verdict, 1, Integer::sum));
    }
    time.runFor(Duration.ofSeconds(1));
    assertThat(stored).hasSize(100);
    one.samples("c-900", "a", verdict -> verdicts.merge(verdict, 1, Integer::sum));
    assertThat(verdicts)
        .containsOnly(
            Map.entry(Verdict.ACCEPT, 100),
            Map.entry(Verdict.UNDECIDED, 800),
            Map.entry(Verdict.TOO_MANY_CLUSTERS, 1));
  }

  @Test
  void operatorsElectAndForget() {
    Node one = new Node();
    samples(one, "a");
    ClusterId cluster = new ClusterId("t", "c");
    one.loop.enter(() -> one.elections.elect(cluster, "b"));
    time.runFor(Duration.ofSeconds(1));
    assertThat(samples(one, "a")).isEqualTo(Verdict.DROP);
    assertThat(stored.get("t/c").electedChanges()).isEqualTo(1);
    one.loop.enter(() -> one.elections.forget(cluster));
    time.runFor(Duration.ofSeconds(1));
    assertThat(one.tracker.clusters(0)).isEmpty();
    assertThat(samples(one, "a")).isEqualTo(Verdict.ACCEPT);
  }

  @Test
  void keysAndValuesOfOthersAreUnderstood() {
    stored.put("no cluster", new ReplicaDesc("x", 1, 0, 1, 0));
    long now = time.now().toEpochMilli();
    stored.put("t/c", new ReplicaDesc("a", now - 5_000, 0, 0, 0)); // Cortex's
    Node one = new Node();
    assertThat(one.tracker.clusters(one.loop.nanoTime()))
        .singleElement()
        .satisfies(cluster -> {
          assertThat(cluster.lastSeen()).isEqualTo(Duration.ofSeconds(5));
          assertThat(cluster.electedAt().toEpochMilli()).isEqualTo(now - 5_000);
        });
  }

  /** From etcd, where Mimir wrote them after an election. */
  @Test
  void valuesHaveTheBytesOfMimir() {
    ReplicaDesc desc = new ReplicaDesc("r2", 1_797_868_920_271L, 0, 1_797_868_909_264L, 1);
    byte[] bytes = HexFormat.of().parseHex("0a02723210cfbbdacaa93420d0e5d9caa9342801");
    assertThat(ReplicaDescCodec.INSTANCE.encode(desc)).isEqualTo(bytes);
    assertThat(ReplicaDescCodec.INSTANCE.decode(bytes)).isEqualTo(desc);
  }

  @Test
  void clustersThatWereAddedDontCountTwice() {
    Node one = new Node();
    List<Verdict> verdicts = new ArrayList<>();
    for (int i = 0; i < 90; i++) {
      one.samples("c-" + i, "a", verdicts::add);
      if (i % 30 == 29) {
        time.runFor(Duration.ofSeconds(1));
      }
    }
    assertThat(verdicts).hasSize(90).containsOnly(Verdict.ACCEPT);
  }

  @Test
  void stoppedElectionsHaveNoTimersAndFollowNothing() {
    Node one = new Node();
    Node two = new Node();
    one.loop.enter(one.elections::stop);
    samples(two, "a");
    time.runFor(Duration.ofMinutes(10));
    assertThat(one.loop.waiting()).isZero();
    assertThat(one.tracker.clusters(0)).isEmpty();
  }

  @Test
  void electionsThatFailedLeaveRoomForTheirClusters() {
    Node one = new Node();
    down = true;
    for (int i = 0; i < 100; i++) { // as many as a tenant may have
      assertThat(samples(one, "a")).isEqualTo(Verdict.UNDECIDED);
    }
    down = false;
    assertThat(samples(one, "a")).isEqualTo(Verdict.ACCEPT);
  }

  @Test
  void theMemoryOfRemovedClustersCanBeUsedAgain() {
    Node one = new Node();
    samples(one, "a");
    one.tracker.memory(1 << 20);
    assertThat(one.check("other", "a")).isEqualTo(Verdict.TOO_MANY_CLUSTERS);
    time.runFor(Duration.ofMinutes(80));
    assertThat(one.check("other", "a")).isEqualTo(Verdict.UNDECIDED);
  }

  @Test
  void aClusterThatWasUpdatedElsewhereIsNotMarkedByANodeThatMissedIt() {
    samples(new Node(), "a");
    time.runFor(Duration.ofMinutes(29));
    long now = time.now().toEpochMilli();
    ReplicaDesc updated = new ReplicaDesc("a", now, 0, stored.get("t/c").electedAt(), 0);
    stored.put("t/c", updated);
    time.runFor(Duration.ofMinutes(15));
    assertThat(stored).containsEntry("t/c", updated);
  }

  @Test
  void anArrivalThatIsWrittenLateKeepsItsTime() {
    Node one = new Node();
    samples(one, "a");
    down = true;
    time.runFor(Duration.ofSeconds(25));
    long arrived = time.now().toEpochMilli();
    samples(one, "a");
    time.runFor(Duration.ofMinutes(1));
    down = false;
    time.runFor(SCRAPE);
    assertThat(stored.get("t/c").receivedAt()).isBetween(arrived - 1, arrived + 1);
  }
}
