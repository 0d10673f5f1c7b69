package io.ringdaemon.daemon.tables;

import io.ringdaemon.daemon.config.KvStoreConfig.Store;
import io.ringdaemon.daemon.node.NodeContext;
import io.ringdaemon.daemon.runtime.RingRuntime;
import io.ringdaemon.gossip.mesh.Mesh;
import io.ringdaemon.internal.MeshState;
import io.ringdaemon.member.RingMember;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.web.DaemonState;
import io.ringdaemon.web.Feature;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.ProblemCode;
import io.ringdaemon.web.health.Wording;
import io.ringdaemon.web.http.Router;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

/**
 * Keeps a gossip ring without voters, seeds or peers from granting anything while etcd or Consul
 * shows other daemons. Each of them would lead such a ring alone. With {@code
 * memberlist.join_through_store} it grants nothing until this daemon has joined them. Any thread.
 */
public record LoneGossip(NodeContext node, Collection<RingRuntime> rings) implements Feature {
  private static final String ACTION =
      "Give all hosts memberlist.join_through_store: true, or memberlist.join_members: see docs/peers.md. If the other daemons are gone for good, forget them.";

  /** Also refuses the leader's hooks of such rings. On the loop, before the rings start. */
  public static LoneGossip start(NodeContext node, Collection<RingRuntime> rings) {
    LoneGossip lone = new LoneGossip(node, rings);
    List<RingMember> stored = lone.in(Store.ETCD, Store.CONSUL, Store.MULTI).toList();
    for (RingRuntime ring : rings) {
      if (!stored.isEmpty() && !stored.contains(ring.member())) {
        ring.refuseHooksWhile(() -> lone.refusal(ring.member()).isPresent(), stored);
      }
    }
    return lone;
  }

  /** Why {@code ring} grants nothing, and what to do; empty if it may. */
  public Optional<String> refusal(RingMember ring) {
    if (ring.majority().isPresent()) {
      return Optional.empty();
    }
    return cause(ring)
        .map(cause -> cause + " " + ACTION)
        .or(() ->
            unreadStore(ring)
                .map(store ->
                    "The ring %s has no voters, seeds or peers, and grants nothing until the store of the ring %s shows whether there are other daemons."
                        .formatted(ring.ring().name(), store)))
        .or(() ->
            joining(ring)
                .map(why ->
                    "The ring %s has no voters, and grants nothing while this daemon is %s."
                        .formatted(ring.ring().name(), why)));
  }

  /** Whether {@link #refusal} is expected to end by itself, once a store or a peer answers. */
  public boolean waits(RingMember ring) {
    return cause(ring).isEmpty() && (unreadStore(ring).isPresent() || joining(ring).isPresent());
  }

  private Optional<String> joining(RingMember ring) {
    return ring.majority().isEmpty() && in(Store.MEMBERLIST).anyMatch(ring::equals)
        ? rings.stream().flatMap(it -> it.joiningMesh().stream()).findFirst()
        : Optional.empty();
  }

  private Optional<String> cause(RingMember ring) {
    boolean findsPeers = node.config().memberlist().joinThroughStore();
    for (RingMember stored : storesBeside(ring).toList()) {
      List<String> others =
          stored.ring().instances().stream()
              .filter(it -> it.desc().protocol() > 0 && !it.id().equals(stored.config().selfId()))
              .filter(it -> !(findsPeers && MeshState.gossips(it.desc().versions())))
              .map(Instance::id)
              .toList();
      if (!others.isEmpty()) {
        return Optional.of(
            "The ring %s grants nothing, because it has no voters, seeds or peers, but the ring %s shows other daemons: %s."
                .formatted(ring.ring().name(), stored.ring().name(), Wording.names(others)));
      }
    }
    return Optional.empty();
  }

  private Optional<String> unreadStore(RingMember ring) {
    return storesBeside(ring).filter(it -> !it.loaded()).map(it -> it.ring().name()).findFirst();
  }

  /** The rings in etcd and Consul, if {@code ring} is alone in gossip. */
  private Stream<RingMember> storesBeside(RingMember ring) {
    List<RingMember> stored = in(Store.ETCD, Store.CONSUL, Store.MULTI).toList();
    return !stored.isEmpty() && in(Store.MEMBERLIST).anyMatch(ring::equals) && isAlone(ring)
        ? stored.stream()
        : Stream.empty();
  }

  private Stream<RingMember> in(Store... stores) {
    return rings.stream()
        .filter(it -> List.of(stores).contains(it.store().kvstore().store()))
        .map(RingRuntime::member);
  }

  /** Seeds count once they have led to a peer, because they may be this node's own address. */
  private boolean isAlone(RingMember ring) {
    Mesh mesh = node.gossip().orElseThrow().mesh();
    boolean seeded = !node.config().memberlist().joinMembers().isEmpty() && mesh.hasHadPeers();
    return ring.majority().isEmpty()
        && !seeded
        && mesh.savedPeers().isEmpty()
        && mesh.peers().stream().allMatch(peer -> Mesh.isOtherProgram(peer.id()));
  }

  @Override
  public Optional<Summary> summary() {
    List<Finding> problems =
        in(Store.MEMBERLIST)
            .filter(ring -> ring.election().isPresent())
            .flatMap(ring -> cause(ring).stream())
            .map(cause ->
                new Finding(
                    ProblemCode.WORK_REFUSED,
                    Finding.Level.WARNING,
                    "no seeds",
                    cause,
                    "Each host would lead it alone, so its pools, elections, jobs, locks, leader's hooks and \"lead\" are refused.",
                    ACTION))
            .toList();
    return problems.isEmpty()
        ? Optional.empty()
        : Optional.of(new Summary("Gossip", "/docs/stores.md", problems));
  }

  @Override
  public void routes(Router router, DaemonState state) {}

  @Override
  public CompletionStage<Void> stop() {
    return CompletableFuture.completedFuture(null);
  }
}
