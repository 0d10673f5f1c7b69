package io.ringdaemon.daemon.runtime;

import io.ringdaemon.gossip.mesh.Mesh;
import io.ringdaemon.gossip.mesh.Peer;
import io.ringdaemon.gossip.mesh.PeerState;
import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.node.Courier;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.store.etcd.ClusterTrust;
import io.ringdaemon.time.World;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;

/**
 * Asks peers when a cluster of etcd last answered them, and answers the same question
 * (docs/dev/formats.md, "The cluster of etcd"). Older daemons don't answer.
 *
 * <p>Confined to the loop. <b>Bounds:</b> one answer for each peer and each cluster asked about.
 */
final class ClusterQuestions {
  private static final String TOPIC = "etcd-cluster";
  private static final long NEVER = -1;

  /** A peer's word that a cluster is silent counts this long. A round of 1,000 peers takes less. */
  private static final Duration AGREEMENT = Duration.ofSeconds(60);

  /** {@code silence}: for how long the cluster hadn't answered there; empty if it never had. */
  private record Answer(long at, Optional<Duration> silence) {}

  private final World world;
  private final Courier courier;
  private final Supplier<List<Peer>> peers;
  private final Supplier<List<String>> savedPeers;
  private final Collection<ClusterTrust> stores;
  private final Map<Long, Map<String, Answer>> answers = new HashMap<>(); // by cluster and node

  ClusterQuestions(
      World world,
      Courier courier,
      Supplier<List<Peer>> peers,
      Supplier<List<String>> savedPeers,
      Collection<ClusterTrust> stores) {
    this.world = world;
    this.courier = courier;
    this.peers = peers;
    this.savedPeers = savedPeers;
    this.stores = stores;
    courier.receive(TOPIC, this::received);
  }

  /** Asks up to {@code count} peers: those whose last answer is oldest. */
  void ask(long cluster, int count) {
    Map<String, Answer> known = answers.computeIfAbsent(cluster, any -> new HashMap<>());
    long now = world.nanoTime();
    known.values().removeIf(it -> now - it.at > AGREEMENT.toNanos());
    List<NodeLife> reachable =
        peers.get().stream()
            .filter(it -> it.state().reachable() && !Mesh.isOtherProgram(it.id()))
            .map(Peer::id)
            .toList();
    // Among those that haven't answered, chance decides, because some of them never will.
    Map<NodeLife, Long> ages = new HashMap<>();
    for (NodeLife peer : reachable) {
      Answer last = known.get(peer.name());
      ages.put(
          peer,
          last == null ? AGREEMENT.toNanos() + world.chance().nextInt(1 << 20) : now - last.at);
    }
    reachable.stream()
        .sorted(Comparator.comparing(ages::get, Comparator.reverseOrder()))
        .limit(count)
        .forEach(it -> courier.send(it, TOPIC, ByteBuffer.allocate(8).putLong(cluster).array()));
  }

  private void received(NodeLife from, byte[] message) {
    ByteBuffer fields = ByteBuffer.wrap(message);
    if (message.length == Long.BYTES) {
      answer(from, fields.getLong());
    } else if (message.length >= 2 * Long.BYTES) {
      onAnswer(from, fields.getLong(), fields.getLong());
    } else {
      throw new MalformedValueException("a question about etcd of " + message.length + " bytes");
    }
  }

  private void answer(NodeLife to, long cluster) {
    long millis = silenceOf(cluster).map(Duration::toMillis).orElse(NEVER);
    courier.send(to, TOPIC, ByteBuffer.allocate(16).putLong(cluster).putLong(millis).array());
  }

  private Optional<Duration> silenceOf(long cluster) {
    return stores.stream().flatMap(it -> it.silenceOf(cluster).stream()).min(Duration::compareTo);
  }

  private void onAnswer(NodeLife from, long cluster, long millis) {
    Map<String, Answer> known = answers.get(cluster);
    if (known != null && known.size() <= Mesh.MAX_MEMBERS) {
      Optional<Duration> silence =
          Optional.of(Duration.ofMillis(Math.min(millis, Integer.MAX_VALUE)))
              .filter(it -> !it.isNegative());
      known.put(from.name(), new Answer(world.nanoTime(), silence));
      silence.ifPresent(age -> stores.forEach(it -> it.onAnswerAtPeer(cluster, age)));
    }
  }

  /** The peers that this cluster has answered within {@link ClusterTrust#SILENCE}. */
  List<String> users(long cluster) {
    return answers.getOrDefault(cluster, Map.of()).entrySet().stream()
        .filter(it -> it.getValue().silence.filter(ClusterQuestions::isRecent).isPresent())
        .map(Map.Entry::getKey)
        .sorted()
        .toList();
  }

  private static boolean isRecent(Duration silence) {
    return silence.compareTo(ClusterTrust.SILENCE) < 0;
  }

  /**
   * The peers that haven't answered about this cluster. If it hasn't answered since this daemon's
   * start, the peers from before count too, because the daemon may be cut off from all of them.
   */
  List<String> silentPeers(long cluster) {
    Set<String> names = new TreeSet<>(silenceOf(cluster).isEmpty() ? savedPeers.get() : List.of());
    List<Peer> all = peers.get();
    all.forEach(it -> names.remove(it.id().name()));
    all.stream()
        .filter(it -> it.state() != PeerState.LEFT && !Mesh.isOtherProgram(it.id()))
        .forEach(it -> names.add(it.id().name()));
    names.removeAll(answers.getOrDefault(cluster, Map.of()).keySet());
    return List.copyOf(names);
  }
}
