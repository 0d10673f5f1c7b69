package io.ringdaemon.daemon.assembly;

import io.ringdaemon.daemon.config.DaemonConfig;
import io.ringdaemon.daemon.config.PartitionRingConfig;
import io.ringdaemon.daemon.node.NodeContext;
import io.ringdaemon.daemon.runtime.PartitionRuntime;
import io.ringdaemon.daemon.runtime.PartitionsFile;
import io.ringdaemon.daemon.runtime.RingHistories;
import io.ringdaemon.daemon.runtime.RingRuntime;
import io.ringdaemon.daemon.runtime.RingStore;
import io.ringdaemon.daemon.runtime.Stores;
import io.ringdaemon.daemon.runtime.Voters;
import io.ringdaemon.gossip.mesh.Peer;
import io.ringdaemon.member.RingMember;
import io.ringdaemon.vote.VoteStore;
import java.lang.System.Logger.Level;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/** Opens the stores of the rings that the configuration names, and later creates these rings. */
final class ConfiguredRings {
  private static final System.Logger LOG = System.getLogger("io.ringdaemon");

  private final Map<String, RingStore> places = new LinkedHashMap<>();
  private final Map<String, RingStore> partitionPlaces = new LinkedHashMap<>();

  ConfiguredRings(DaemonConfig config, Stores stores) {
    config
        .rings()
        .forEach((name, ring) ->
            places.put(name, stores.open(name, ring.storeKey(name), ring.kvstore())));
    config
        .partitionRings()
        .forEach((name, ring) ->
            partitionPlaces.put(name, stores.open(name, ring.storeKey(name), ring.kvstore())));
  }

  /** Without those of partition rings. */
  Collection<RingStore> stores() {
    return places.values();
  }

  /** Reads the saved votes, so it blocks. The rings aren't started yet. */
  Map<String, RingRuntime> createRings(NodeContext node) {
    Map<String, VoteStore.Saved> votes = new HashMap<>();
    places.keySet().forEach(name -> Voters.saved(node, name).ifPresent(it -> votes.put(name, it)));
    return node.create(() -> rings(node, votes));
  }

  /** On the loop. */
  private Map<String, RingRuntime> rings(NodeContext node, Map<String, VoteStore.Saved> votes) {
    Map<String, RingRuntime> rings = new LinkedHashMap<>();
    places.forEach((name, place) ->
        rings.put(
            name,
            new RingRuntime(
                node,
                place,
                Objects.requireNonNull(node.config().rings().get(name)),
                false,
                Optional.ofNullable(votes.get(name)))));
    List<RingMember> members = rings.values().stream().map(RingRuntime::member).toList();
    node.gossip()
        .ifPresent(it -> {
          it.store().listenToPeers(peer -> log(peer, members));
          it.store().listenToLiveness(peer -> members.forEach(ring -> ring.refresh(peer)));
          it.store()
              .listenToReturns(back ->
                  members.forEach(ring -> ring.removedAgain(back.key(), back.id(), back.peer())));
          ForgottenPeers forgotten = new ForgottenPeers(node.world().loop(), it.mesh(), members);
          members.forEach(ring -> ring.listen(forgotten::forgetSoon));
        });

    return rings;
  }

  /** Reads the saved partitions, so it blocks. */
  Map<String, PartitionRuntime> startPartitionRings(
      NodeContext node, Map<String, RingRuntime> rings, RingHistories histories) {
    Map<String, PartitionsFile> files = new LinkedHashMap<>();
    partitionPlaces.forEach((name, place) -> {
      if (Objects.requireNonNull(node.config().partitionRings().get(name)).register()) {
        files.put(name, new PartitionsFile(node, place));
      }
    });
    return node.create(() -> partitionRings(node, rings, files, histories));
  }

  /** On the loop. */
  private Map<String, PartitionRuntime> partitionRings(
      NodeContext node,
      Map<String, RingRuntime> rings,
      Map<String, PartitionsFile> files,
      RingHistories histories) {
    Map<String, PartitionRuntime> partitionRings = new LinkedHashMap<>();
    partitionPlaces.forEach((name, place) -> {
      PartitionRingConfig options =
          Objects.requireNonNull(node.config().partitionRings().get(name));
      RingMember instances = Objects.requireNonNull(rings.get(options.ring())).member();
      var partitions = new PartitionRuntime(node, place, options, instances);
      histories.follow(place, partitions.member().history());
      partitionRings.put(name, partitions);
    });
    files.forEach((name, file) -> Objects.requireNonNull(partitionRings.get(name)).start(file));
    return partitionRings;
  }

  /** The rings tell of a peer that has instances. */
  private static void log(Peer peer, List<RingMember> rings) {
    boolean isInRing =
        rings.stream()
            .flatMap(it -> it.ring().instances().stream())
            .anyMatch(it -> it.desc().origin().node().equals(peer.id()));
    String change =
        switch (peer.state()) {
          case ALIVE -> "answers";
          case SUSPECT -> "isn't answering";
          case DEAD -> "is down";
          case LEFT -> "has left";
        };
    LOG.log(
        isInRing ? Level.DEBUG : Level.INFO,
        "The daemon {1} {0}. peer={1} address={2} state={3}",
        change,
        peer.id().name(),
        peer.address(),
        peer.state().name().toLowerCase(Locale.ROOT));
  }
}
