package io.ringdaemon.pool;

import io.ringdaemon.proto.PoolEdit;
import io.ringdaemon.proto.PoolRenewal;
import io.ringdaemon.proto.PoolRequest;
import io.ringdaemon.proto.PoolResult;
import io.ringdaemon.proto.PoolSettings;
import io.ringdaemon.proto.PoolWorker;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.IntToDoubleFunction;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The leader's real rules and timers for one pool, with workers that release their items late and
 * in any order. Tests and the benchmark of placement use it. The columns are "weight" and "zone".
 */
public final class ModelPool {
  static final int NO_MAX = Integer.MAX_VALUE;

  final Map<String, Integer> starts = new HashMap<>();
  final Set<String> stuck = new HashSet<>();
  final Set<String> silent = new HashSet<>();

  /** Whether the work of a worker on an item fails. */
  BiPredicate<String, String> fails = (worker, item) -> false;

  long lease = 600_000;

  private final Random random;
  private final List<PoolRequest> requests = new ArrayList<>();
  private Pool pool = PoolTable.EMPTY.pool("p");
  private PoolTimers timers = new PoolTimers(new PoolPolicy(), now -> now, now -> now);
  private long now = 1_800_000_000_000L;
  private boolean hasMovesLeft;
  private Consumer<Runnable> aroundPlans = Runnable::run;
  private Consumer<Runnable> aroundVersions = Runnable::run;

  public ModelPool(long seed, Map<String, String> items, PoolSettings.Builder settings) {
    this.random = new Random(seed);
    submit(PoolRequest.newBuilder().setEdit(edit(items).setSettings(settings)));
    step();
  }

  /** From names to data. A negative weight is left out. The zones are a, b and c in turn. */
  public static Map<String, String> items(int count, IntToDoubleFunction weights) {
    Map<String, String> items = new LinkedHashMap<>();
    for (int i = 0; i < count; i++) {
      items.put("item-" + i, data(weights.applyAsDouble(i), zone(i)));
    }
    return items;
  }

  static String data(double weight, String zone) {
    return "{\"weight\":\"%s\",\"zone\":\"%s\"}".formatted(weight < 0 ? "" : weight, zone);
  }

  public static String zone(int number) {
    return List.of("a", "b", "c").get(number % 3);
  }

  private static PoolEdit.Builder edit(Map<String, String> items) {
    return PoolEdit.newBuilder().addAllItems(items.keySet()).addAllData(items.values());
  }

  public Pool pool() {
    return pool;
  }

  /** Lets a benchmark time each plan, and the making of each whole version. */
  public void measure(Consumer<Runnable> plans, Consumer<Runnable> versions) {
    aroundPlans = plans;
    aroundVersions = versions;
  }

  private void submit(PoolRequest.Builder request) {
    requests.add(request.build());
  }

  public void setList(Map<String, String> items) {
    submit(PoolRequest.newBuilder().setEdit(edit(items)));
  }

  void configure(PoolSettings.Builder change) {
    submit(PoolRequest.newBuilder().setConfigure(change));
  }

  public void join(String id) {
    join(id, "", NO_MAX);
  }

  public void join(String id, String zone, int max) {
    join(id, id, zone, max);
  }

  void join(String id, String host, String zone, int max) {
    PoolWorker.Builder worker =
        PoolWorker.newBuilder()
            .setId(id)
            .setIncarnation("i" + now)
            .setNode(host)
            .setLease(lease)
            .setZone(pool.settings().getZoneColumn().isEmpty() ? "" : zone);
    PoolRenewal.Builder renewal =
        PoolRenewal.newBuilder().setWorker(max == NO_MAX ? worker : worker.setMax(max));
    submit(PoolRequest.newBuilder().setRenewal(renewal));
    submit(PoolRequest.newBuilder().setRenewal(renewal.setSeen(1)));
  }

  void setMax(String id, int max) {
    submit(
        PoolRequest.newBuilder()
            .setRenewal(
                PoolRenewal.newBuilder()
                    .setSeen(1)
                    .setWorker(pool.worker(id).orElseThrow().toBuilder().setMax(max))));
  }

  public void leave(String id) {
    setMax(id, 0);
    settle();
    vanish(id);
    step();
  }

  /** Their items are free at once. */
  void vanish(String... ids) {
    Stream.of(ids)
        .forEach(id -> submit(PoolRequest.newBuilder().setLeave(pool.worker(id).orElseThrow())));
  }

  /** The same, and the items become suspects. */
  void crash(String id) {
    submit(PoolRequest.newBuilder().setLeave(pool.worker(id).orElseThrow()).setCrashed(true));
  }

  /** It has only the entry. With another name, it chooses among equal workers in another order. */
  void newLeader() {
    timers = new PoolTimers(new PoolPolicy(), any -> any, any -> any);
    pool = new Pool(pool.record().toBuilder().setName("p" + now).build(), pool.known());
  }

  void pass(int seconds) {
    now += seconds * 1_000L;
  }

  /** One version. Returns whether anything is going on. */
  boolean step() {
    Pool before = pool;
    now++;
    requests.addAll(
        0,
        pool.workers().stream()
            .filter(it -> !silent.contains(it.getId()))
            .map(this::renewal)
            .toList());
    aroundVersions.accept(this::write);
    pool.grants()
        .forEach((item, grant) -> {
          if (grant.epoch() == now) {
            starts.merge(item, 1, Integer::sum);
          }
        });
    return hasMovesLeft
        || !pool.grants().equals(before.grants())
        || pool.recalled().stream()
            .anyMatch(it -> !stuck.contains(it) && !silent.contains(holder(it)));
  }

  private PoolRequest renewal(PoolWorker worker) {
    timers.renewed(worker, now);
    PoolRenewal.Builder renewal = PoolRenewal.newBuilder().setWorker(worker).setSeen(1);
    pool.grantsOf(worker.getId())
        .forEach((item, grant) -> {
          if (fails.test(worker.getId(), item)) {
            renewal.putReleased(item, grant.epoch()).putFailed(item, "broken");
          } else if (grant.recalled() && !stuck.contains(item) && random.nextDouble() < 0.7) {
            renewal.putReleased(item, grant.epoch());
          }
        });
    return PoolRequest.newBuilder().setRenewal(renewal).build();
  }

  private void write() {
    var draft =
        new PoolDraft(
            new PoolPolicy(), new Room(PoolTable.of(List.of(pool)), pool.name(), true), 1, now);
    for (PoolRequest request : requests) {
      PoolResult result = draft.apply(request);
      if (result.getDecision() != PoolResult.Decision.DONE) {
        throw new IllegalStateException(result.getReason());
      }
    }
    requests.clear();
    timers.expire(pool, draft, now);
    aroundPlans.accept(() -> hasMovesLeft = !draft.assign(hasMovesLeft));
    pool = draft.build(now / 1_000);
  }

  /** Comes to rest. Returns the number of starts until then. */
  public int settle() {
    int before = totalStarts();
    for (int versions = 0; step(); versions++) {
      if (versions > 200) {
        throw new IllegalStateException("never comes to rest");
      }
    }
    return totalStarts() - before;
  }

  /** Then lets time pass, and comes to rest again. */
  public int settle(int seconds) {
    int first = settle();
    pass(seconds);
    return first + settle();
  }

  public int totalStarts() {
    return starts.values().stream().mapToInt(it -> it).sum();
  }

  String holder(String item) {
    return pool.grants().get(item).worker();
  }

  Map<String, Double> loads() {
    Map<String, Double> loads = new TreeMap<>();
    pool.workers().forEach(it -> loads.put(it.getId(), 0.0));
    held().forEach(i -> loads.merge(holder(pool.items().get(i)), pool.weightAt(i), Double::sum));
    return loads;
  }

  /** The positions of the items that have a worker, and aren't failing. */
  IntStream held() {
    return IntStream.range(0, pool.items().size())
        .filter(i -> !pool.failing().contains(pool.items().get(i)))
        .filter(i -> pool.grants().containsKey(pool.items().get(i)));
  }

  PoolWorker workerAt(int position) {
    return pool.worker(holder(pool.items().get(position))).orElseThrow();
  }

  long outsideZone() {
    return held().filter(i -> !pool.zoneAt(i).equals(workerAt(i).getZone())).count();
  }

  /** The highest load, divided by the lower bound for workers of one size. */
  double busiest() {
    return Collections.max(loads().values())
        / lowerBound(held().mapToDouble(pool::weightAt).toArray(), pool.workers().size());
  }

  /**
   * Some worker has the mean, one has the heaviest item, and one has two of the workers + 1
   * heaviest.
   */
  public static double lowerBound(double[] weights, int workers) {
    double[] rising = DoubleStream.of(weights).sorted().toArray();
    int count = rising.length;
    return Math.max(
        DoubleStream.of(rising).sum() / workers,
        Math.max(rising[count - 1], rising[count - workers] + rising[count - workers - 1]));
  }
}
