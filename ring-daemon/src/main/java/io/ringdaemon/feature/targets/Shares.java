package io.ringdaemon.feature.targets;

import io.ringdaemon.ring.Operation;
import io.ringdaemon.ring.Owners;
import io.ringdaemon.ring.Ring;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Targets by the id of their owner: the first healthy ACTIVE instance after their key, or {@link
 * #NOBODY}. Immutable.
 */
record Shares(Ring ring, List<Target> targets, Map<String, List<Target>> byOwner) {
  static final String NOBODY = "";

  /** So many targets have changed their owner. */
  record Move(Instant at, String from, String to, int count) {}

  static Shares of(Ring ring, List<Target> targets) {
    Owners found = new Owners();
    Map<String, List<Target>> byOwner = new TreeMap<>();
    targets.forEach(
        target ->
            byOwner
                .computeIfAbsent(owner(ring, target, found), any -> new ArrayList<>())
                .add(target));
    return new Shares(ring, targets, byOwner);
  }

  private static String owner(Ring ring, Target target, Owners found) {
    return ring.tokenCount() == 0 || ring.owners(target.point(), Operation.LIVE, found) == 0
        ? NOBODY
        : ring.instances().get(found.ordinal(0)).id();
  }

  List<Target> ownedBy(String id) {
    return byOwner.getOrDefault(id, List.of());
  }

  List<Move> movesSince(Ring before, Instant now) {
    List<Move> moves = new ArrayList<>();
    byOwner.forEach(
        (to, share) ->
            of(before, share)
                .byOwner
                .forEach(
                    (from, moved) -> {
                      if (!from.equals(to)) {
                        moves.add(new Move(now, from, to, moved.size()));
                      }
                    }));
    return moves;
  }
}
