package io.ringdaemon.daemon.etcd;

import io.ringdaemon.collect.BoundedMap;
import io.ringdaemon.daemon.node.OtherDaemons;
import io.ringdaemon.gossip.mesh.Mesh;
import io.ringdaemon.gossip.mesh.Peer;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.store.etcd.ClusterTrust;
import io.ringdaemon.time.World;
import io.ringdaemon.web.Finding;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * After a planned move to another etcd, tells each peer of it (docs/dev/formats.md, "The cluster of
 * etcd"). A peer that still keeps the rings in the old etcd then stops using it, and says so.
 *
 * <p><b>Threading:</b> confined to the loop. <b>Bounds:</b> one entry for each peer and etcd.
 */
final class MoveNotices {
  private static final String NOTICE = "etcd-moved";
  private static final String ANSWER = "etcd-moved-answer";
  private static final int MAX_TOLD = 8;
  private static final Duration PAUSE = Duration.ofSeconds(5);

  /** Whose turn it is, and whether each process that has answered still uses the old etcd. */
  private record Told(OtherDaemons.Turns turns, Map<NodeLife, Boolean> isBehind) {}

  private final World world;
  private final OtherDaemons others;
  private final Collection<EtcdGuard> guards;
  private final Map<Long, Told> byMove = BoundedMap.lru(64); // by the time of the move

  MoveNotices(World world, OtherDaemons others, Collection<EtcdGuard> guards) {
    this.world = world;
    this.others = others;
    this.guards = guards;
    others.receive(NOTICE, this::onNotice);
    others.receive(ANSWER, this::onAnswer);
  }

  /** Must be called regularly. Returns the warning about the peers that were left behind. */
  Optional<Finding> tell(EtcdGuard guard) {
    EtcdGuard.Move move = guard.move();
    if (move.from() == ClusterTrust.NONE || guard.hasLostHistory()) {
      return Optional.empty();
    }
    Told told =
        byMove.computeIfAbsent(
            move.at(), any -> new Told(new OtherDaemons.Turns(), BoundedMap.lru(Mesh.MAX_MEMBERS)));
    List<Peer> open =
        others.running().stream().filter(it -> told.isBehind.getOrDefault(it.id(), true)).toList();
    long to = guard.trust().ids().own();
    for (Peer peer : told.turns.next(open, world.nanoTime(), MAX_TOLD, PAUSE)) {
      others.send(peer.id(), NOTICE, move.at(), move.from(), move.endpoints(), to, guard.keys());
    }
    List<String> behind =
        open.stream().map(Peer::id).filter(told.isBehind::containsKey).map(NodeLife::name).toList();
    return behind.isEmpty() ? Optional.empty() : Optional.of(EtcdFindings.leftBehind(behind));
  }

  private void onNotice(NodeLife from, List<String> words) {
    var move =
        new EtcdGuard.Move(
            Long.parseLong(words.get(0)),
            Long.parseLong(words.get(1)),
            OtherDaemons.split(words.get(2)));
    boolean hasSameId = Long.parseLong(words.get(3)) == move.from();
    List<String> keys = OtherDaemons.split(words.get(4));
    boolean isBehind = false;
    for (EtcdGuard guard : guards) {
      ClusterTrust trust = guard.trust();
      if (Collections.disjoint(guard.keys(), keys)) {
        continue;
      }
      if (trust.ids().own() == ClusterTrust.NONE || guard.needsPeers()) {
        return; // it hasn't decided yet, and is told again
      }
      boolean usesOld =
          trust.ids().own() == move.from() && (!hasSameId || guard.usesAny(move.endpoints()));
      if (usesOld && !guard.hasNewEndpoints() && guard.move().at() < move.at()) {
        isBehind = true;
        if (trust.outdated().isEmpty()) {
          trust.refuseAll("the rings have moved to another one, as %s says".formatted(from.name()));
        }
      }
    }
    others.send(from, ANSWER, move.at(), isBehind);
  }

  private void onAnswer(NodeLife from, List<String> words) {
    Told told = byMove.get(Long.parseLong(words.get(0)));
    if (told != null) {
      told.isBehind.put(from, Boolean.parseBoolean(words.get(1)));
    }
  }
}
