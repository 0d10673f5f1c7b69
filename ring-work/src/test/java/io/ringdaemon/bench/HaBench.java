package io.ringdaemon.bench;

import io.ringdaemon.hatracker.Arrival;
import io.ringdaemon.hatracker.HaTracker;
import io.ringdaemon.hatracker.HaTracker.Verdict;
import io.ringdaemon.hatracker.ReplicaElections;
import io.ringdaemon.kv.InMemoryKvStore;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.node.Courier;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.time.VirtualTime;
import java.time.Duration;
import java.util.List;

/** What does a decision cost among 100,000 Prometheus pairs, and how much memory do they take? */
public final class HaBench {
  private static final int CLUSTERS = 100_000;
  private static final int PER_TENANT = 100;

  private static final Courier NOBODY =
      new Courier() {
        @Override
        public void send(NodeLife to, String topic, byte[] message) {}

        @Override
        public void receive(String topic, Receiver receiver) {}

        @Override
        public void stopReceiving(String topic) {}
      };

  private HaBench() {}

  public static void main(String[] args) {
    long before = usedMemory();
    HaTracker tracker =
        new HaTracker(
            new HaTracker.Settings(Duration.ofSeconds(30), false, PER_TENANT, Long.MAX_VALUE));
    VirtualTime time = new VirtualTime(1);
    VirtualTime.Node loop = time.node();
    InMemoryKvStore store = new InMemoryKvStore(loop.world());
    loop.enter(() -> {
      ReplicaElections elections =
          new ReplicaElections(
              loop.world(),
              store,
              "ha-tracker/",
              tracker,
              new ReplicaElections.Peers(NOBODY, List::of, Duration.ofSeconds(2)),
              changes -> {},
              Metrics.noop());
      for (int i = 0; i < CLUSTERS; i++) {
        int cluster = i;
        loop.after(
            Duration.ofMillis(i / 100),
            () -> elections.settle(tenant(cluster), name(cluster), "prometheus-0", arrival(loop)));
      }
    });
    long began = System.nanoTime();
    time.runFor(Duration.ofSeconds(10));
    System.out.printf(
        "  %,d clusters elected in %.1f s%n",
        tracker.clusters(0).size(), (System.nanoTime() - began) / 1e9);
    System.out.printf("  %d bytes a cluster%n", (usedMemory() - before) / CLUSTERS);
    String[] tenants = new String[CLUSTERS];
    String[] names = new String[CLUSTERS];
    for (int i = 0; i < CLUSTERS; i++) {
      int any = (int) (i * 7_919L % CLUSTERS);
      tenants[i] = tenant(any);
      names[i] = name(any);
    }
    Arrival now = arrival(loop);
    for (int active : new int[] {1_000, CLUSTERS}) {
      for (String replica : List.of("prometheus-0", "prometheus-1")) {
        Measure.nanos(
            "%,d of 100,000 clusters send, decision about %s".formatted(active, replica),
            2_000,
            1_000,
            i ->
                tracker.check(tenants[i % active], names[i % active], replica, now)
                        == Verdict.ACCEPT
                    ? 1
                    : 0);
      }
    }
  }

  private static String tenant(int cluster) {
    return "team-" + cluster / PER_TENANT;
  }

  private static String name(int cluster) {
    return "europe-west-" + cluster;
  }

  private static Arrival arrival(VirtualTime.Node loop) {
    return new Arrival(loop.nanoTime(), 0, 0);
  }

  private static long usedMemory() {
    for (int i = 0; i < 3; i++) {
      System.gc();
    }
    return Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
  }
}
