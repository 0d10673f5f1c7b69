package io.ringdaemon.gossip.mesh.scalecube;

import io.ringdaemon.gossip.mesh.PeerState;
import io.ringdaemon.gossip.mesh.scalecube.VirtualCluster.Node;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.ToDoubleFunction;
import java.util.logging.Level;
import java.util.logging.Logger;

/**
 * How soon all nodes know of failures, in virtual time. Arguments: the number of nodes, at most
 * 254, and of seeds. scripts/dev/benchmarks/scale runs it.
 */
public final class DetectionBench {
  private static final Logger LOG = Logger.getLogger("io.ringdaemon");

  private DetectionBench() {}

  public static void main(String[] args) {
    LOG.setLevel(Level.OFF);
    int size = Integer.parseInt(args[0]);
    Map<String, List<Double>> figures = new LinkedHashMap<>();
    for (int seed = 1; seed <= Integer.parseInt(args[1]); seed++) {
      measure(size, seed)
          .forEach(
              (what, value) -> figures.computeIfAbsent(what, any -> new ArrayList<>()).add(value));
    }
    String line = "  %-48s%20s%n";
    System.out.printf(line, size + " nodes", "mean (maximum)");
    figures.forEach((what, values) -> System.out.printf(line, what, summary(values)));
  }

  private static String summary(List<Double> values) {
    var all = values.stream().mapToDouble(it -> it).summaryStatistics();
    return "%.1f (%.1f)".formatted(all.getAverage(), all.getMax());
  }

  /** One cluster goes through all faults, and gets its size back after each. */
  static Map<String, Double> measure(int size, long seed) {
    Map<String, Double> figures = new LinkedHashMap<>();
    try (VirtualCluster cluster = new VirtualCluster(seed)) {

      int[] hellos = {0};
      Map<String, String> ids = new HashMap<>(); // by address
      cluster.network.tap =
          frame -> {
            if (frame.hasHello()) {
              hellos[0]++;
              ids.put(frame.getHello().getAddress(), frame.getHello().getMemberId());
            }
          };
      for (int i = 1; i <= size; i++) {
        cluster.start("n" + i, VirtualCluster.address("n1"));
        cluster.time.runFor(Duration.ofMillis(10));
      }
      figures.put("all agree after the last start, s", untilAllAgree(cluster));
      figures.put("connections opened until then", hellos[0] / 2.0);
      cluster.time.runFor(Duration.ofSeconds(40));
      hellos[0] = 0;
      cluster.time.runFor(Duration.ofMinutes(1));
      figures.put("new connections of a node, a minute at rest", hellos[0] / 2.0 / size);

      Map<String, ToDoubleFunction<List<Node>>> faults = new LinkedHashMap<>();
      faults.put("a process crashes, s", all -> crash(cluster, all.get(7)));
      faults.put("a host falls silent, s", all -> silence(cluster, all.subList(7, 8)));
      faults.put(
          "the same while 10 % of the packets are lost, s",
          all -> silenceWithLoss(cluster, all.get(7), seed));
      faults.put("five neighbours fall silent, s", all -> silence(cluster, all.subList(5, 10)));
      faults.put(
          "a firewall forgets a busy connection, s",
          all -> forget(cluster, all.get(0), all.get(size / 2)));
      faults.put("half of the hosts are cut off, s", all -> cut(cluster, size / 2));
      faults.put("all agree again after that cut, s", all -> heal(cluster));
      faults.forEach((what, fault) -> {
        figures.put(what, fault.applyAsDouble(inOrderOfIds(cluster, ids)));
        restore(cluster);
      });
    }
    return figures;
  }

  private static List<Node> inOrderOfIds(VirtualCluster cluster, Map<String, String> ids) {
    return cluster.running().stream()
        .sorted(Comparator.comparing(node -> ids.get(node.mesh.self().address())))
        .toList();
  }

  private static double crash(VirtualCluster cluster, Node victim) {
    cluster.crash(victim.id().name());
    return untilAllAgree(cluster);
  }

  private static double silence(VirtualCluster cluster, Collection<Node> victims) {
    victims.forEach(victim -> cluster.vanish(victim.id().name()));
    return untilAllAgree(cluster);
  }

  private static double silenceWithLoss(VirtualCluster cluster, Node victim, long seed) {
    cluster.network.loss = new PacketLoss(0.1, new SplittableRandom(seed));
    cluster.time.runFor(Duration.ofSeconds(10));
    cluster.vanish(victim.id().name());
    Duration took =
        cluster.time.runUntil(
            Duration.ofMinutes(2),
            Duration.ofMillis(100),
            () -> cluster.running().stream().allMatch(it -> it.of(victim.id()) == PeerState.DEAD));
    cluster.network.loss = PacketLoss.NONE;
    return seconds(took);
  }

  private static double heal(VirtualCluster cluster) {
    cluster.network.cut((from, to) -> false);
    return untilAllAgree(cluster);
  }

  /** Until a message arrives again, such as one to the leader; at most a minute. */
  private static double forget(VirtualCluster cluster, Node sender, Node receiver) {
    int seconds = 0;
    for (int i = 0; i < 30; i++) {
      sendAndWait(cluster, sender, receiver);
    }
    cluster.network.forgetConnections();
    while (seconds < 60 && !sendAndWait(cluster, sender, receiver)) {
      seconds++;
    }
    return seconds;
  }

  private static boolean sendAndWait(VirtualCluster cluster, Node sender, Node receiver) {
    receiver.seen.messages.clear();
    sender.mesh.send(receiver.id(), new byte[1]);
    cluster.time.runFor(Duration.ofSeconds(1));
    return !receiver.seen.messages.isEmpty();
  }

  private static double cut(VirtualCluster cluster, int count) {
    Set<String> side = Set.copyOf(cluster.network.listening().subList(0, count));
    cluster.network.cut((from, to) -> side.contains(from) != side.contains(to));
    return seconds(
        cluster.time.runUntil(
            Duration.ofMinutes(2),
            Duration.ofMillis(250),
            () ->
                cluster.running().stream()
                    .allMatch(node ->
                        node.mesh.peers().stream()
                            .noneMatch(peer ->
                                peer.state().reachable()
                                    && side.contains(peer.address())
                                        != side.contains(node.mesh.self().address())))));
  }

  private static void restore(VirtualCluster cluster) {
    String seed = cluster.running().get(0).mesh.self().address();
    List.copyOf(cluster.nodes.values()).stream()
        .filter(node -> node.gone)
        .forEach(node -> cluster.start(node.id().name(), seed));
    cluster.time.runFor(Duration.ofSeconds(25));
  }

  private static double untilAllAgree(VirtualCluster cluster) {
    return seconds(
        cluster.time.runUntil(Duration.ofMinutes(2), Duration.ofMillis(100), cluster::converged));
  }

  private static double seconds(Duration time) {
    return time.toMillis() / 1_000.0;
  }
}
