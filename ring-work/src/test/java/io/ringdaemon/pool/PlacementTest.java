package io.ringdaemon.pool;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.kv.Hashes;
import io.ringdaemon.pool.internal.Settings;
import io.ringdaemon.pool.internal.WorkerState;
import io.ringdaemon.proto.PoolSettings;
import io.ringdaemon.proto.PoolWorker;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import java.util.function.ToDoubleFunction;
import java.util.function.ToIntFunction;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Properties of the placement of items, each for several seeds. {@code -Dseeds=N} tries more. */
@Tag("slow")
class PlacementTest {
  private enum Weights {
    EQUAL,
    TWO_SIZES,
    LOG_NORMAL,
    ZIPF,
    GAPS;

    double of(Random random, int i) {
      return switch (this) {
        case EQUAL -> 1;
        case TWO_SIZES -> i % 10 == 0 ? 20 : 1;
        case LOG_NORMAL -> Math.exp(1.5 * random.nextGaussian());
        case ZIPF -> 1_000.0 / (i + 1);
        case GAPS -> pick(random, List.of(-1, 0, 1, 5, 1_000));
      };
    }
  }

  static LongStream seeds() {
    return LongStream.range(0, Long.getLong("seeds", 20)).map(Hashes::mixed);
  }

  private static <T> T pick(Random random, List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  private static PoolSettings.Builder weighted() {
    return PoolSettings.newBuilder().setWeightColumn("weight");
  }

  private static ModelPool pool(
      long seed, Weights kind, int items, int workers, PoolSettings.Builder settings) {
    Random random = new Random(seed);
    ModelPool model =
        new ModelPool(seed, ModelPool.items(items, i -> kind.of(random, i)), settings);
    IntStream.range(0, workers)
        .forEach(i -> model.join("w" + i, ModelPool.zone(i), ModelPool.NO_MAX));
    model.settle(60);
    model.starts.clear();
    return model;
  }

  /** Events that don't wait for each other. */
  private static void disturb(ModelPool model, Random random) {
    for (int events = random.nextInt(1, 5); events > 0; events--) {
      List<String> ids = model.pool().workers().stream().map(PoolWorker::getId).toList();
      switch (ids.isEmpty() ? -1 : random.nextInt(8)) {
        case 0 -> model.vanish(pick(random, ids));
        case 1 -> model.setMax(pick(random, ids), pick(random, List.of(0, 0, 5, 50)));
        case 2 -> model.silent.add(pick(random, ids));
        case 3 -> model.setList(otherList(model.pool(), random));
        case 4 -> model.newLeader();
        case 5 -> model.fails = (worker, item) -> random.nextInt(10) == 0;
        default ->
            model.join(
                "n" + random.nextLong(),
                pick(random, List.of("a", "b", "c", "")),
                pick(random, List.of(ModelPool.NO_MAX, ModelPool.NO_MAX, 200, 30, 3)));
      }
      for (int steps = random.nextInt(1, 3); steps > 0; steps--) {
        model.pass(5);
        model.step();
        assertThat(model.pool().workers())
            .filteredOn(Pool::isResponsive)
            .allMatch(
                it ->
                    model.pool().grantsOf(it.getId()).values().stream()
                            .filter(grant -> !grant.recalled())
                            .count()
                        <= Pool.capacity(it),
                "within its max");
      }
    }
    model.silent.clear();
    model.fails = (worker, item) -> false;
  }

  private static Map<String, String> otherList(Pool pool, Random random) {
    Map<String, String> items = new LinkedHashMap<>();
    for (String item : pool.items()) {
      items.put(
          random.nextInt(10) == 0 ? "i" + random.nextLong() : item,
          random.nextInt(5) == 0
              ? ModelPool.data(random.nextDouble(30), pick(random, List.of("a", "b", "d")))
              : pool.data(item));
    }
    return items;
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void stormsEndInBalanceAndThenNothingMoves(long seed) {
    Random random = new Random(seed);
    PoolSettings.Builder settings =
        random.nextInt(5) == 0
            ? PoolSettings.newBuilder()
            : weighted()
                .setZoneColumn(pick(random, List.of("", "zone")))
                .setShareByMax(random.nextInt(3) == 0)
                .setJoinDelay(random.nextInt(2) * 30_000L);
    ModelPool model =
        pool(
            seed,
            pick(random, List.of(Weights.values())),
            pick(random, List.of(3, 12, 60, 120)),
            random.nextInt(1, 10),
            settings);
    for (int round = 0; round < 10; round++) {
      disturb(model, random);
      IntStream.range(0, 4).forEach(timer -> model.settle(4_000)); // pause, probation, last choice
      Pool pool = model.pool();
      assertThat((long) pool.grants().size())
          .isEqualTo(
              Math.min(
                  pool.items().size(), pool.workers().stream().mapToLong(Pool::capacity).sum()));
      assertNoMoveGains(model, settings.hasWeightColumn() ? 0.1001 : 0.0001);
      assertThat(model.settle(3_600)).as("starts at rest").isZero();
      model.newLeader();
      assertThat(model.settle(3_600)).as("starts under a new leader").isZero();
    }
  }

  private static void assertNoMoveGains(ModelPool model, double shares) {
    Pool pool = model.pool();
    Map<String, Double> loads = model.loads();
    ToIntFunction<PoolWorker> size = it -> Settings.size(pool.settings(), it);
    double share =
        IntStream.range(0, pool.items().size()).mapToDouble(pool::weightAt).sum()
            / pool.workers().stream().filter(Pool::canTakeItems).mapToInt(size).sum();
    for (int i : model.held().toArray()) {
      PoolWorker holder = model.workerAt(i);
      ToDoubleFunction<PoolWorker> cost =
          it ->
              (loads.get(it.getId()) + (it.equals(holder) ? -0.5 : 0.5) * pool.weightAt(i))
                      / size.applyAsInt(it)
                  + (pool.zoneAt(i).isEmpty() || pool.zoneAt(i).equals(it.getZone())
                      ? 0
                      : share / 2);
      assertThat(pool.workers())
          .filteredOn(it -> pool.grantsOf(it.getId()).size() < Pool.capacity(it))
          .allMatch(it -> cost.applyAsDouble(holder) - cost.applyAsDouble(it) <= shares * share);
    }
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void withoutSettingsAColumnOfWeightsIsOnlyData(long seed) {
    ModelPool model = pool(seed, Weights.ZIPF, 60, 5, PoolSettings.newBuilder());
    model.join("new");
    model.step();
    assertThat(model.pool().record().getNextWorkersList()).isEmpty();
    assertThat(model.settle()).isEqualTo(10);
    assertThat(model.loads().values()).containsOnly(10.0);
    model.setList(ModelPool.items(60, i -> 0));
    assertThat(model.settle()).isEqualTo(60);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void anEventRestartsAnItemOnceEvenIfTheLeaderChanges(long seed) {
    ModelPool model = pool(seed, Weights.LOG_NORMAL, 200, 8, weighted());
    for (Runnable event :
        List.<Runnable>of(
            () -> model.join("new"), () -> model.crash("w0"), () -> model.crash("w1"))) {
      Pool before = model.pool();
      model.starts.clear();
      event.run();
      model.step();
      model.newLeader();
      model.settle();
      assertThat(model.starts.values()).containsOnly(1);
      assertThat(model.starts.keySet())
          .noneMatch(it -> model.holder(it).equals(before.grants().get(it).worker()));
      assertThat(model.busiest()).isLessThan(1.35);
    }
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void smallChangesOfWeightsMoveLittle(long seed) {
    ModelPool model = pool(seed, Weights.LOG_NORMAL, 300, 10, weighted());
    Pool first = model.pool();
    Random random = new Random(seed);
    new TreeMap<>(Map.of(0.02, 0.002, 0.05, 0.01, 0.2, 0.06))
        .forEach((change, allowed) -> {
          model.starts.clear();
          for (int round = 0; round < 10; round++) {
            model.setList(
                ModelPool.items(
                    300, i -> first.weightAt(i) * (1 + random.nextDouble(-change, change))));
            model.settle();
          }
          assertThat(model.totalStarts() / 3_000.0)
              .as("moved at %s", change)
              .isLessThanOrEqualTo(allowed);
        });
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void maxLeavesNothingOut(long seed) {
    ModelPool model = pool(seed, Weights.LOG_NORMAL, 180, 0, weighted());
    IntStream.range(0, 10).forEach(i -> model.join("w" + i, "", 20));
    model.settle();
    model.leave("w0");
    assertThat(model.pool().workers())
        .hasSize(9)
        .allMatch(it -> model.pool().grantsOf(it.getId()).size() == 20);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void sharesFollowMax(long seed) {
    ModelPool model =
        pool(seed, Weights.EQUAL, 120, 1, PoolSettings.newBuilder().setShareByMax(true));
    model.join("small", "", 50);
    model.settle();
    model.join("large", "", 150);
    model.settle();
    assertThat(model.loads()).isEqualTo(Map.of("small", 20.0, "w0", 40.0, "large", 60.0));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void theItemsOfADeadZoneMoveAndReturn(long seed) {
    ModelPool model =
        pool(
            seed,
            seed % 2 == 0 ? Weights.EQUAL : Weights.TWO_SIZES,
            180,
            9,
            weighted().setZoneColumn("zone").setJoinDelay(30_000));
    assertThat(model.outsideZone()).isZero();
    model.vanish("w0", "w3", "w6");
    assertThat(model.settle()).isEqualTo(60);
    assertThat(model.outsideZone()).isEqualTo(60);
    List.of("w0", "w3", "w6").forEach(id -> model.join(id, "a", ModelPool.NO_MAX));
    model.settle(60);
    assertThat(model.outsideZone()).isZero();
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void theLastWorkerOfAZoneIsNotCrushed(long seed) {
    ModelPool model =
        pool(
            seed,
            seed % 2 == 0 ? Weights.EQUAL : Weights.TWO_SIZES,
            300,
            15,
            weighted().setZoneColumn("zone"));
    model.vanish("w0", "w3", "w6", "w9");
    model.settle();
    assertThat(model.busiest()).isLessThanOrEqualTo(1.65);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void aDeployStartsEachItemAboutOnce(long seed) {
    assertThat(deploy(seed, Weights.EQUAL, true)).isEqualTo(1);
    assertThat(deploy(seed, Weights.EQUAL, false)).isLessThanOrEqualTo(1.21);
    assertThat(deploy(seed, Weights.LOG_NORMAL, true)).isLessThanOrEqualTo(1.1);
    assertThat(deploy(seed, Weights.LOG_NORMAL, false)).isLessThanOrEqualTo(1.4);
  }

  private static double deploy(long seed, Weights kind, boolean surge) {
    ModelPool model = pool(seed, kind, 200, 10, weighted().setJoinDelay(30_000));
    for (int step = 0; step < 20; step++) {
      if (surge == (step % 2 == 0)) {
        model.join((surge ? "n" : "w") + step / 2);
      } else {
        model.leave("w" + step / 2);
      }
      model.settle();
      assertThat(model.pool().grants()).as("no item waits for the delay").hasSize(200);
      model.settle(10);
    }
    model.settle(60);
    return model.totalStarts() / 200.0;
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void theDelayDoesNoHarm(long seed) {
    ModelPool model =
        pool(seed, Weights.EQUAL, 120, 1, PoolSettings.newBuilder().setJoinDelay(30_000));
    for (int i = 1; i < 10; i++) {
      model.join("w" + i);
      model.settle(1);
      assertThat(model.busiest()).as("the first worker's load").isLessThanOrEqualTo(2.1);
    }
    model.settle(60);
    model.starts.clear();
    model.join("steady");
    for (int i = 0; i < 5; i++) {
      model.join("crashes");
      model.settle(10);
      model.crash("crashes");
    }
    assertThat(model.pool().grantsOf("steady")).hasSize(10).hasSize(model.totalStarts());
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void aStuckItemBlocksNoOtherAndAPauseStopsAll(long seed) {
    ModelPool model = pool(seed, Weights.TWO_SIZES, 100, 4, weighted());
    model.join("first");
    model.step();
    model.stuck.add(model.pool().recalled().iterator().next());
    model.settle();
    model.join("second");
    model.settle();
    assertThat(model.pool().grantsOf("second")).isNotEmpty();
    model.stuck.clear();
    model.configure(PoolSettings.newBuilder().setPaused(true));
    model.setList(ModelPool.items(110, i -> 1));
    assertThat(model.settle(3_600)).isZero();
    assertThat(model.pool().grants()).isEmpty();
    model.configure(PoolSettings.newBuilder().setPaused(false));
    assertThat(model.settle()).isEqualTo(110);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void aHeavyItemThatFailsMovesNoOtherAndKeepsNoNewWorkerWaiting(long seed) {
    ModelPool model = pool(seed, Weights.ZIPF, 100, 4, weighted().setJoinDelay(30_000));
    model.fails = (worker, item) -> item.equals("item-0");
    IntStream.range(0, 10).forEach(i -> model.settle(60));
    assertThat(model.starts).containsOnlyKeys("item-0");
    model.join("new");
    model.settle(60);
    assertThat(model.pool().grantsOf("new")).isNotEmpty();
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void aWorkerOnWhichAllFailsBecomesTheLastChoice(long seed) {
    ModelPool model = pool(seed, Weights.LOG_NORMAL, 100, 4, weighted());
    model.fails = (worker, item) -> worker.equals("broken");
    model.join("broken");
    model.settle(2);
    model.settle(61);
    assertThat(WorkerState.of(model.pool().worker("broken").orElseThrow()))
        .isEqualTo(WorkerState.PAUSED);
    model.leave("w0");
    assertThat(model.pool().failing()).isEmpty();
    assertThat(model.pool().grants()).hasSize(100);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void anItemThatCrashesItsWorkersIsFound(long seed) {
    ModelPool model = pool(seed, Weights.LOG_NORMAL, 100, 4, weighted().setJoinDelay(30_000));
    int crashes = 0;
    while (model.pool().history("item-7").stage() != Suspicion.BLAMED) {
      if (model.pool().grants().containsKey("item-7")) {
        assertThat(++crashes).isLessThan(12);
        model.crash(model.holder("item-7"));
        model.join("n" + crashes);
      }
      model.settle(1);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "zone"})
  @Tag("slow")
  void aLongListIsGrantedInSeveralPlansAndEachItemStartsOnce(String zoneColumn) {
    ModelPool model = pool(1, Weights.LOG_NORMAL, 10_000, 0, weighted().setZoneColumn(zoneColumn));
    IntStream.range(0, 100).forEach(i -> model.join("w" + i, ModelPool.zone(i), ModelPool.NO_MAX));
    model.step();
    assertThat(model.totalStarts()).isEqualTo(2_500);

    model.settle();
    assertThat(model.pool().grants()).hasSize(10_000);
    assertThat(model.totalStarts()).isEqualTo(10_000);
    assertNoMoveGains(model, 0.1001);
  }

  @Test
  void aMassMoveTakesSeveralPlansAndEndsInBalance() {
    ModelPool model = pool(1, Weights.LOG_NORMAL, 10_000, 1, weighted().setZoneColumn("zone"));
    IntStream.range(1, 100).forEach(i -> model.join("w" + i, ModelPool.zone(i), ModelPool.NO_MAX));
    model.step();
    assertThat(model.pool().recalled()).hasSizeBetween(500, 9_000);
    assertThat(model.settle()).isLessThan(10_500);
    assertNoMoveGains(model, 0.1001);
  }

  @Test
  @Tag("slow")
  void aMassMoveAlsoEndsSoonIfAllWorkersDifferInSize() {
    ModelPool model =
        pool(
            1, Weights.LOG_NORMAL, 10_000, 1, weighted().setZoneColumn("zone").setShareByMax(true));
    IntStream.range(1, 100).forEach(i -> model.join("w" + i, ModelPool.zone(i), 10_000 + 100 * i));

    assertThat(IntStream.range(0, 200).takeWhile(any -> model.step()).count())
        .as("versions")
        .isLessThan(80);
    assertNoMoveGains(model, 0.1001);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void afterAnyTroubleThePlacementIsTheBestAgainAlsoBesideADeadItem(long seed) {
    Random random = new Random(seed);
    Weights kind = pick(random, List.of(Weights.EQUAL, Weights.TWO_SIZES));
    ModelPool model =
        pool(
            seed,
            kind,
            60,
            6,
            weighted()
                .setZoneColumn(pick(random, List.of("", "zone")))
                .setShareByMax(random.nextBoolean())
                .setJoinDelay(random.nextInt(2) * 30_000L));
    IntStream.range(0, 6).forEach(i -> model.setMax("w" + i, pick(random, List.of(100, 400))));
    BiPredicate<String, String> dead = (worker, item) -> item.equals("item-1");

    for (int round = 0; round < 8; round++) {
      String victim = "w" + random.nextInt(6);
      model.fails =
          dead.or(
              pick(
                  random,
                  List.<BiPredicate<String, String>>of(
                      (worker, item) -> true,
                      (worker, item) -> worker.equals(victim),
                      (worker, item) -> item.endsWith("3"))));
      for (int steps = random.nextInt(1, 8); steps > 0; steps--) {
        model.pass(3);
        model.step();
        switch (random.nextInt(6)) {
          case 0 -> model.newLeader();
          case 1 -> {
            PoolWorker old = model.pool().worker(victim).orElseThrow();
            model.crash(victim);
            model.join(victim, old.getZone(), old.getMax());
          }
          default -> {}
        }
      }
      model.fails = dead;
      IntStream.range(0, 6).forEach(timer -> model.settle(4_000));

      assertThat(model.pool().failing()).containsExactly("item-1");
      assertThat(model.held()).hasSize(59);
      assertNoMoveGains(
          model, kind == Weights.EQUAL ? 0.01 : 0.11); // the dead item has a part in the share
    }
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void fullWorkersEndWithTheItemsOfTheirZones(long seed) {
    Random random = new Random(seed);
    int max = pick(random, List.of(1, 2, 10));
    int workers = pick(random, List.of(3, 6));
    ModelPool model =
        pool(
            seed,
            Weights.EQUAL,
            workers * max,
            0,
            weighted().setZoneColumn("zone").setJoinDelay(random.nextInt(2) * 30_000L));
    for (int i = workers - 1; i >= 0; i--) {
      model.join("w" + i, ModelPool.zone(i), max);
      model.settle(random.nextInt(60));
    }
    assertThat(model.outsideZone()).isZero();
    assertThat(model.starts.values()).containsOnly(1);

    for (int round = 0; round < 5; round++) {
      model.fails = (worker, item) -> random.nextInt(4) > 0;
      model.step();
      model.fails = (worker, item) -> false;
      IntStream.range(0, 4).forEach(timer -> model.settle(4_000));
      assertThat(model.held()).hasSize(workers * max);
      assertThat(model.outsideZone()).isZero();
    }
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void withZonesTheDelayMakesNoDeployWorse(long seed) {
    assertThat(deployInZones(seed, 30_000)).isLessThanOrEqualTo(deployInZones(seed, 0));
  }

  private static int deployInZones(long seed, long delay) {
    Random random = new Random(seed);
    int workers = pick(random, List.of(3, 4, 6, 9, 15));
    int seconds = pick(random, List.of(1, 5, 10, 20));
    boolean surge = random.nextBoolean();
    List<Integer> order = new ArrayList<>(IntStream.range(0, workers).boxed().toList());
    Collections.shuffle(order, random);
    ModelPool model =
        pool(
            seed,
            Weights.EQUAL,
            180,
            workers,
            weighted().setZoneColumn("zone").setJoinDelay(delay));
    for (int step = 0; step < 2 * workers; step++) {
      int number = order.get(step / 2);
      if (surge == (step % 2 == 0)) {
        model.join("n" + number, ModelPool.zone(number), ModelPool.NO_MAX);
      } else {
        model.leave("w" + number);
      }
      model.settle(seconds);
    }
    model.settle(60);
    return model.totalStarts();
  }
}
