import io.ringdaemon.pool.ModelPool;
import io.ringdaemon.proto.PoolSettings;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.GroupSubscription;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Subscription;
import org.apache.kafka.clients.consumer.CooperativeStickyAssignor;
import org.apache.kafka.common.Cluster;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.PartitionInfo;
import org.apache.kafka.common.TopicPartition;

/** The leader's rules beside Kafka's assignor, both called as libraries. */
final class Placement {
  private static final int ITEMS = 200;
  private static final int WORKERS = 10;
  private static final int SEEDS = 20;

  private interface Group {
    void join(String id);

    void leave(String id);

    /** Returns the number of all starts so far. */
    int settle(int seconds);

    String holder(int item);
  }

  private record Ours(ModelPool model) implements Group {
    Ours(double[] weights, PoolSettings.Builder settings) {
      this(new ModelPool(1, ModelPool.items(ITEMS, i -> weights[i]), settings));
    }

    @Override
    public void join(String id) {
      model.join(id);
    }

    @Override
    public void leave(String id) {
      model.leave(id);
    }

    @Override
    public int settle(int seconds) {
      model.settle(seconds);
      return model.totalStarts();
    }

    @Override
    public String holder(int item) {
      return model.pool().grants().get("item-" + item).worker();
    }
  }

  /** A topic with one partition for each item, and members that aren't static. */
  private static final class Kafka implements Group {
    private static final Cluster TOPIC =
        new Cluster(
            "",
            List.of(),
            IntStream.range(0, ITEMS)
                .mapToObj(i -> new PartitionInfo("t", i, null, new Node[0], new Node[0]))
                .toList(),
            Set.of(),
            Set.of());

    private final Map<String, List<TopicPartition>> owned = new TreeMap<>();
    private int generation;
    private int starts;

    @Override
    public void join(String id) {
      owned.put(id, List.of());
    }

    @Override
    public void leave(String id) {
      owned.remove(id);
    }

    @Override
    public int settle(int seconds) {
      do {
        generation++;
        Map<String, Subscription> members = new TreeMap<>();
        owned.forEach(
            (id, own) ->
                members.put(
                    id, new Subscription(List.of("t"), null, own, generation, Optional.empty())));
        new CooperativeStickyAssignor()
            .assign(TOPIC, new GroupSubscription(members))
            .groupAssignment()
            .forEach((id, next) -> take(id, next.partitions()));
      } while (owned.values().stream().mapToInt(List::size).sum() < ITEMS);
      return starts;
    }

    private void take(String id, List<TopicPartition> partitions) {
      List<TopicPartition> before = owned.put(id, partitions);
      starts += (int) partitions.stream().filter(it -> !before.contains(it)).count();
    }

    @Override
    public String holder(int item) {
      return owned.keySet().stream()
          .filter(id -> owned.get(id).contains(new TopicPartition("t", item)))
          .findAny()
          .orElseThrow();
    }
  }

  private Placement() {}

  public static void main(String[] none) {
    System.out.println(
        "10,000 weighted items, 100 workers: the longest plan, and whole version, in ms");
    for (String state : List.of("cold", "warm")) {
      time(state, weighted());
      time(state + ", zones, sizes", weighted().setZoneColumn("zone").setShareByMax(true));
    }
    System.out.printf(
        "%n%d items, %d workers; mean and worst of %d seeds%n", ITEMS, WORKERS, SEEDS);
    System.out.printf(
        "%-32s%18s%18s%18s%18s%n",
        "", "busiest / bound", "after a deploy", "starts, surge", "stop first");
    for (String kind : List.of("equal", "log-normal", "Zipf")) {
      compare(kind, "weights, delay", it -> new Ours(it, weighted().setJoinDelay(30_000)));
      compare(kind, "no settings", it -> new Ours(it, PoolSettings.newBuilder()));
      compare(kind, "Kafka", it -> new Kafka());
    }
  }

  private static PoolSettings.Builder weighted() {
    return PoolSettings.newBuilder().setWeightColumn("weight");
  }

  private static double[] weights(String kind, int count, long seed) {
    Random random = new Random(seed);
    List<Integer> ranks = new ArrayList<>(IntStream.rangeClosed(1, count).boxed().toList());
    Collections.shuffle(ranks, random);
    return ranks.stream()
        .mapToDouble(
            rank ->
                switch (kind) {
                  case "log-normal" -> Math.exp(1.5 * random.nextGaussian());
                  case "Zipf" -> Math.pow(rank, -0.7);
                  default -> 1;
                })
        .toArray();
  }

  private static void compare(String kind, String name, Function<double[], Group> groups) {
    List<double[]> rows = new ArrayList<>();
    for (int seed = 0; seed < SEEDS; seed++) {
      double[] weights = weights(kind, ITEMS, seed);
      Group group = started(groups.apply(weights));
      double atFirst = busiest(group, weights);
      double stopFirst = deploy(group, false);
      rows.add(
          new double[] {
            atFirst,
            busiest(group, weights),
            deploy(started(groups.apply(weights)), true),
            stopFirst
          });
    }
    System.out.printf("%-32s", kind + ": " + name);
    IntStream.range(0, 4)
        .mapToObj(i -> rows.stream().mapToDouble(row -> row[i]).summaryStatistics())
        .forEach(column -> System.out.printf("%12.2f%6.2f", column.getAverage(), column.getMax()));
    System.out.println();
  }

  private static Group started(Group group) {
    IntStream.range(0, WORKERS).forEach(i -> group.join("w" + i));
    group.settle(60);
    return group;
  }

  private static double busiest(Group group, double[] weights) {
    Map<String, Double> loads = new HashMap<>();
    IntStream.range(0, ITEMS).forEach(i -> loads.merge(group.holder(i), weights[i], Double::sum));
    return Collections.max(loads.values()) / ModelPool.lowerBound(weights, WORKERS);
  }

  /** Returns the starts for each item. */
  private static double deploy(Group group, boolean surge) {
    for (int step = 0; step < 2 * WORKERS; step++) {
      if (surge == (step % 2 == 0)) {
        group.join((surge ? "n" : "w") + step / 2);
      } else {
        group.leave("w" + step / 2);
      }
      group.settle(10);
    }
    return (double) (group.settle(60) - ITEMS) / ITEMS;
  }

  private static Map<String, String> longList(long seed) {
    double[] weights = weights("log-normal", 10_000, seed);
    return ModelPool.items(weights.length, i -> weights[i]);
  }

  private static void time(String label, PoolSettings.Builder settings) {
    System.out.printf("%-20s", label);
    ModelPool model = new ModelPool(1, longList(1), settings);
    time("first", model, () -> join(model, 0, 100));
    time("one leaves", model, () -> model.leave("w99"));
    time("one joins", model, () -> join(model, 99, 100));
    time("new weights", model, () -> model.setList(longList(2)));
    ModelPool lone = new ModelPool(1, longList(1), settings);
    join(lone, 0, 1);
    lone.settle();
    time("99 join one", lone, () -> join(lone, 1, 100));
    System.out.println();
  }

  private static void time(String name, ModelPool model, Runnable event) {
    var plans = new LongSummaryStatistics();
    var versions = new LongSummaryStatistics();
    model.measure(timer(plans), timer(versions));
    event.run();
    model.settle();
    System.out.printf("  %s %3d %3d", name, plans.getMax(), versions.getMax());
  }

  private static void join(ModelPool model, int from, int to) {
    IntStream.range(from, to)
        .forEach(i -> model.join("w" + i, ModelPool.zone(i), 10_000 + 100 * i));
  }

  private static Consumer<Runnable> timer(LongSummaryStatistics millis) {
    return work -> {
      long began = System.nanoTime();
      work.run();
      millis.accept((System.nanoTime() - began) / 1_000_000);
    };
  }
}
