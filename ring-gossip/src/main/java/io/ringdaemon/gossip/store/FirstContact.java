package io.ringdaemon.gossip.store;

import io.ringdaemon.gossip.mesh.Mesh;
import io.ringdaemon.gossip.replica.Message;
import io.ringdaemon.gossip.replica.Replica;
import io.ringdaemon.kv.Key;
import io.ringdaemon.node.NodeLife;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;

/**
 * The time until a node has the values of its cluster (docs/dev/decisions.md, "A newcomer yields").
 * Of two nodes, the one that started later waits for the other. So a newcomer doesn't disturb a
 * node that works alone, unless exchanges with several peers fail: these may share values.
 *
 * <p>A node that waits withdraws its provisional entries, and keeps other newcomers from taking its
 * empty values for those of the cluster.
 *
 * <p><b>Threading:</b> confined to the loop. <b>Bounds:</b> one entry for each ring.
 */
final class FirstContact {
  private record Provisional(Key<?> key, String id, BooleanSupplier withdraw) {
    boolean isIn(Message.Updates updates) {
      return updates.updates().stream()
          .anyMatch(update -> update.key().equals(key) && update.value().content().contains(id));
    }
  }

  private final Mesh mesh;
  private final Routing routing;
  private final ExchangeMonitor monitor;
  private final Replica replica;
  private final BiConsumer<String, String> drop;
  private final CompletableFuture<Void> done = new CompletableFuture<>();
  private final List<Provisional> provisional = new ArrayList<>();

  /** {@code drop} removes an entry, given by key and id, without a tombstone. */
  FirstContact(
      Mesh mesh,
      Routing routing,
      ExchangeMonitor monitor,
      Replica replica,
      BiConsumer<String, String> drop) {
    this.mesh = mesh;
    this.routing = routing;
    this.monitor = monitor;
    this.replica = replica;
    this.drop = drop;
  }

  CompletionStage<Void> stage() {
    return done;
  }

  boolean isDone() {
    return done.isDone();
  }

  void complete() {
    provisional.clear();
    done.complete(null);
  }

  /** See {@code KvStore.awaitedValues}. */
  Optional<String> awaited() {
    if (isDone()) {
      return Optional.empty();
    }
    return monitor.failingPeers() > 1
        ? Optional.of("waiting for its peers' ring")
        : olderPeer().map(peer -> "waiting for the ring from " + peer.name());
  }

  /** See {@code KvStore.provisional}. */
  void provisional(Key<?> key, String id, BooleanSupplier withdraw) {
    if (!isDone()) {
      provisional.add(new Provisional(key, id, withdraw));
    }
  }

  /** Must be called before anything is sent to a new peer, and before an exchange is repeated. */
  void beforeSending() {
    if (awaited().isPresent()) {
      provisional.forEach(this::withdraw);
    }
  }

  /** Must be called before a message is handled. Returns whether to handle it. */
  boolean onMessage(NodeLife from, Message message) {
    if (isDone()) {
      return true;
    }
    if (isOlder(from)) {
      provisional.forEach(this::withdraw); // the mesh may not have reported that peer yet
      return true;
    }
    boolean asksForValues = message instanceof Message.Summary request && !request.answer();
    return !asksForValues || awaited().isEmpty();
  }

  /** Must be called before the state of another program is merged. */
  void onState(Message.Updates state) {
    provisional.stream().filter(entry -> entry.isIn(state)).forEach(this::withdraw);
  }

  /**
   * Whether a complete exchange with this peer is the first contact. A younger one without a ring
   * probably waits for the same node as this one.
   */
  boolean counts(NodeLife peer) {
    return isDone()
        || isOlder(peer)
        || olderPeer().isEmpty()
        || provisional.stream().anyMatch(entry -> !replica.get(entry.key()).content().isEmpty());
  }

  private void withdraw(Provisional entry) {
    if (entry.withdraw().getAsBoolean()) {
      drop.accept(entry.key().name(), entry.id());
    }
  }

  private Optional<NodeLife> olderPeer() {
    return routing.reachable().stream()
        .filter(peer -> !Mesh.isOtherProgram(peer) && isOlder(peer))
        .findFirst();
  }

  private boolean isOlder(NodeLife peer) {
    NodeLife self = mesh.self().id();
    return peer.life() == self.life() ? peer.compareTo(self) < 0 : peer.life() < self.life();
  }
}
