package io.ringdaemon.feature.targets;

import io.ringdaemon.ring.Operation;
import io.ringdaemon.ring.Owners;
import io.ringdaemon.ring.Ring;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * Targets by the id of their owner: the first healthy ACTIVE instance after their key that isn't
 * {@code skipped}, or {@link #NOBODY}. Immutable.
 */
record Shares(
    Ring ring, List<String> skipped, List<Target> targets, Map<String, List<Target>> byOwner) {
  static final String NOBODY = "";

  /** So many targets have changed their owner. */
  record Move(Instant at, String from, String to, int count) {}

  static Shares of(Ring ring, List<String> skipped, List<Target> targets) {
    Ring servers =
        skipped.isEmpty()
            ? ring
            : ring.subring(
                IntStream.range(0, ring.instances().size())
                    .filter(at -> !skipped.contains(ring.instances().get(at).id()))
                    .toArray());
    Owners found = new Owners();
    Map<String, List<Target>> byOwner = new TreeMap<>();
    targets.forEach(target ->
        byOwner
            .computeIfAbsent(owner(servers, target, found), any -> new ArrayList<>())
            .add(target));
    return new Shares(ring, skipped, targets, byOwner);
  }

  private static String owner(Ring ring, Target target, Owners found) {
    return ring.tokenCount() == 0 || ring.owners(target.point(), Operation.LIVE, found) == 0
        ? NOBODY
        : ring.instances().get(found.ordinal(0)).id();
  }

  @SuppressWarnings("ReferenceEquality") // a ring is the same object until it changes
  boolean hasServers(Ring other, List<String> otherSkipped) {
    return ring == other && skipped.equals(otherSkipped);
  }

  List<Target> ownedBy(String id) {
    return byOwner.getOrDefault(id, List.of());
  }

  List<Move> movesSince(Shares before, Instant now) {
    List<Move> moves = new ArrayList<>();
    byOwner.forEach((to, share) ->
        of(before.ring, before.skipped, share)
            .byOwner
            .forEach((from, moved) -> {
              if (!from.equals(to)) {
                moves.add(new Move(now, from, to, moved.size()));
              }
            }));
    return moves;
  }
}
