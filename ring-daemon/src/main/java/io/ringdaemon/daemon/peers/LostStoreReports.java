package io.ringdaemon.daemon.peers;

import io.ringdaemon.gossip.mesh.Mesh;
import io.ringdaemon.gossip.mesh.Peer;
import io.ringdaemon.node.Courier;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.ProblemCode;
import io.ringdaemon.web.health.Wording;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Lets all daemons name one that has lost the store. It tells a few peers by gossip, and those that
 * have the store note it in its {@link StoredAddresses address}. So an outage of the whole store
 * causes few messages.
 *
 * <p>Confined to the loop.
 */
final class LostStoreReports {
  /**
   * Outlasts an election in the store, and the time that daemons take to return after an outage.
   */
  private static final long STEADY = Duration.ofSeconds(10).toNanos();

  private static final long INTERVAL = Duration.ofSeconds(5).toNanos();
  private static final int RECEIVERS = 3;

  private final StorePeers.Node node;
  private final List<StoredAddresses> addresses;
  private final String topic;
  private boolean hasStore;
  private long since;
  private long sentAt;

  LostStoreReports(StorePeers.Node node, List<StoredAddresses> addresses, String ringKey) {
    this.node = node;
    this.addresses = addresses;
    this.topic = Courier.topic("no-store", ringKey);
    this.since = node.world().nanoTime();
    this.sentAt = since;
  }

  /** For a daemon that may write addresses. */
  void listen() {
    node.gossip()
        .courier()
        .receive(
            topic,
            (from, empty) -> {
              if (hasStore && isSteady()) {
                peers()
                    .filter(it -> it.id().equals(from))
                    .forEach(peer -> addresses.forEach(it -> it.markWithoutStore(peer)));
              }
            });
  }

  /** Must be called regularly. */
  void update(boolean hasStoreNow, long now) {
    since = hasStore == hasStoreNow ? since : now;
    hasStore = hasStoreNow;
    if (hasLostStore() && now - sentAt >= INTERVAL) {
      sentAt = now;
      List<Peer> peers = new ArrayList<>(peers().toList());
      for (int i = 0; i < RECEIVERS && !peers.isEmpty(); i++) {
        node.gossip()
            .courier()
            .send(
                peers.remove(node.world().chance().nextInt(peers.size())).id(), topic, new byte[0]);
      }
    }
  }

  boolean hasLostStore() {
    return !hasStore && isSteady();
  }

  private boolean isSteady() {
    return node.world().nanoTime() - since >= STEADY;
  }

  private Stream<Peer> peers() {
    return node.mesh().peers().stream()
        .filter(it -> it.state().reachable() && !Mesh.isOtherProgram(it.id()));
  }

  /** {@code entries}: by node name. */
  Optional<Finding> warning(String ring, Map<String, StoredAddresses.Entry> entries) {
    List<String> names =
        peers()
            .map(Peer::id)
            .filter(it ->
                Optional.ofNullable(entries.get(it.name()))
                    .filter(entry -> entry.withoutStore() == it.life())
                    .isPresent())
            .map(NodeLife::name)
            .toList();
    return names.isEmpty()
        ? Optional.empty()
        : Optional.of(
            new Finding(
                ProblemCode.HOST_WITHOUT_STORE,
                Finding.Level.WARNING,
                "no store",
                "These daemons can't use the store of the ring %s: %s."
                    .formatted(ring, Wording.names(names)),
                "They see no change of the ring, can't lead or be drained, and lose their work when the leader changes.",
                "\"ring-daemon status\" on such a host names the cause."));
  }

  void stop() {
    node.gossip().courier().stopReceiving(topic);
  }
}
