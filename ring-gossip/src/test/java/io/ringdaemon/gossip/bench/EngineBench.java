package io.ringdaemon.gossip.bench;

import com.sun.management.OperatingSystemMXBean;
import io.ringdaemon.gossip.mesh.Peer;
import io.ringdaemon.gossip.mesh.PeerState;
import io.ringdaemon.gossip.mesh.RealNode;
import io.ringdaemon.gossip.mesh.memberlist.MemberlistEngine;
import io.ringdaemon.gossip.mesh.memberlist.MemberlistEngine.Packets;
import io.ringdaemon.gossip.mesh.scalecube.ScalecubeEngine;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.logging.Level;
import java.util.logging.Logger;

/**
 * What the membership of real nodes in one JVM costs, and how soon it notices failures. Arguments:
 * the engine, the number of nodes, the seconds until they count as being at rest, and the seconds
 * of rest. Prints when all agree, and then one line of figures, in the same form as the Go program
 * in scripts/dev/interop/checker/nodes. Must run in a network namespace of its own, because it
 * counts all bytes on loopback and makes packets get lost there.
 */
public final class EngineBench {
  private static final Logger LOG = Logger.getLogger("io.ringdaemon");
  private static final Duration LIMIT = Duration.ofMinutes(3);

  private static final int LOSS_SECONDS = 15;

  private final RealNode.Engine engine;
  private final List<RealNode> nodes = new ArrayList<>();
  private int started;

  private EngineBench(RealNode.Engine engine) {
    this.engine = engine;
  }

  public static void main(String[] args) throws Exception {
    LOG.setLevel(Level.OFF);
    RealNode.Engine engine =
        switch (args[0]) {
          case "scalecube" -> ScalecubeEngine::mesh;
          case "memberlist-tcp" ->
              (config, world, metrics, memory) ->
                  MemberlistEngine.mesh(config, world, metrics, memory, Packets.TCP);
          case "memberlist-udp" ->
              (config, world, metrics, memory) ->
                  MemberlistEngine.mesh(config, world, metrics, memory, Packets.UDP);
          default -> throw new IllegalArgumentException(args[0]);
        };
    EngineBench warmUp = new EngineBench(engine); // classes are loaded
    warmUp.start(3);
    warmUp.nodes.forEach(RealNode::close);
    new EngineBench(engine)
        .run(
            args[0],
            Integer.parseInt(args[1]),
            Integer.parseInt(args[2]),
            Integer.parseInt(args[3]));
    System.exit(0); // threads of libraries may still run
  }

  private void run(String name, int count, int settleSeconds, int restSeconds) throws Exception {
    long connections = connectionsOpened();
    long start = start(count).toMillis();
    connections = connectionsOpened() - connections;
    System.out.println("started after " + start + " ms, with " + connections + " connections");
    TimeUnit.SECONDS.sleep(settleSeconds);
    long bytes = loopbackBytes();
    long cpu = processorNanos();
    TimeUnit.SECONDS.sleep(restSeconds);
    bytes = loopbackBytes() - bytes;
    cpu = processorNanos() - cpu;
    long crash = fail(false).toMillis();
    long silence = fail(true).toMillis();
    System.out.printf(
        "%-15s %6d %10d %10d %10d %12d %12d %10.2f%n",
        name,
        count,
        start,
        crash,
        silence,
        deathsWithLoss(),
        bytes / restSeconds / count,
        cpu / 1e7 / restSeconds / count);
  }

  private Duration start(int count) {
    long began = System.nanoTime();
    for (int i = 0; i < count; i++) {
      add();
    }
    awaitAll();
    return Duration.ofNanos(System.nanoTime() - began);
  }

  private void add() {
    String[] seeds = nodes.isEmpty() ? new String[0] : new String[] {nodes.get(0).address()};
    nodes.add(RealNode.named(engine, "n-" + started++, seeds));
  }

  private void awaitAll() {
    RealNode.await(
        "all see all",
        LIMIT,
        () -> nodes.stream().allMatch(node -> node.in(PeerState.ALIVE).size() == nodes.size() - 1));
  }

  /**
   * Stops a node without a goodbye, and replaces it. Returns how long it took until all others knew
   * that it is dead.
   *
   * @param silently whether its port first disappears, like that of a host without power
   */
  private Duration fail(boolean silently) throws Exception {
    RealNode victim = nodes.remove(nodes.size() / 2);
    if (silently) {
      nft(
          "add table inet silence; add chain inet silence in { type filter hook input priority 0; }; add rule inet silence in th dport %1$d drop; add rule inet silence in th sport %1$d drop"
              .formatted(victim.port()));
    }
    long began = System.nanoTime();
    var _ = victim.mesh.stop();
    RealNode.await(
        "it is dead",
        LIMIT,
        () -> nodes.stream().allMatch(node -> node.seen.ever(victim.name(), PeerState.DEAD)));
    Duration took = Duration.ofNanos(System.nanoTime() - began);
    victim.close();
    add();
    awaitAll();
    return took;
  }

  /** How often a node takes another one for dead while a tenth of all packets is lost. */
  private long deathsWithLoss() throws Exception {
    long before = deaths();
    nft(
        "add table inet loss; add chain inet loss in { type filter hook input priority 0; };"
            + " add rule inet loss in numgen random mod 100 < 10 drop");
    TimeUnit.SECONDS.sleep(LOSS_SECONDS);
    nft("delete table inet loss");
    return deaths() - before;
  }

  private long deaths() {
    return nodes.stream()
        .flatMap(node -> node.seen.changes.stream())
        .map(Peer::state)
        .filter(PeerState.DEAD::equals)
        .count();
  }

  private static void nft(String command) throws Exception {
    Process process = new ProcessBuilder("nft", command).inheritIO().start();
    if (process.waitFor() != 0) {
      throw new IOException("nft " + command);
    }
  }

  private static long loopbackBytes() throws IOException {
    for (String line : Files.readAllLines(Path.of("/proc/self/net/dev"))) {
      if (line.strip().startsWith("lo:")) {
        return Long.parseLong(line.strip().split("\\s+", -1)[1]);
      }
    }
    return 0;
  }

  /** The kernel's count of TCP connections that were dialed in this network namespace. */
  private static long connectionsOpened() throws IOException {
    List<List<String>> tcp =
        Files.readAllLines(Path.of("/proc/self/net/snmp")).stream()
            .filter(line -> line.startsWith("Tcp:"))
            .map(line -> List.of(line.split(" ", -1)))
            .toList();
    return Long.parseLong(tcp.get(1).get(tcp.get(0).indexOf("ActiveOpens")));
  }

  private static long processorNanos() {
    return ((OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean())
        .getProcessCpuTime();
  }
}
