package io.ringdaemon.replication;

import io.ringdaemon.ring.ReplicationSet;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.random.RandomGenerator;

/**
 * Counts answers, and decides whether a quorum is reached or can no longer be reached. It counts
 * groups: zones, or single instances. A group succeeds when all its instances do, and fails with
 * the first that doesn't. Instances are given by their position in the replication set. Pure.
 */
final class Tracker {
  private static final class Group {
    private final List<Integer> members = new ArrayList<>();
    private int successes;
    private boolean failed;
  }

  private final boolean byZone;
  private final int allowed;
  private final Map<String, Group> groups = new LinkedHashMap<>();
  private final List<Group> groupOf = new ArrayList<>();
  private int successes; // of groups
  private int failures;

  /** Instances without a zone share the empty one. */
  Tracker(ReplicationSet set, boolean byZone) {
    this.byZone = byZone;
    this.allowed = byZone ? set.maxUnavailableZones() : set.maxErrors();
    for (int at = 0; at < set.instances().size(); at++) {
      String name = byZone ? set.instances().get(at).zone() : Integer.toString(at);
      Group group = groups.computeIfAbsent(name, any -> new Group());
      group.members.add(at);
      groupOf.add(group);
    }
  }

  QuorumFailedException.Unit unit() {
    return byZone ? QuorumFailedException.Unit.ZONES : QuorumFailedException.Unit.INSTANCES;
  }

  /** How many groups must succeed. */
  int needed() {
    return Math.max(0, groups.size() - allowed);
  }

  /** How many groups may fail. */
  int allowed() {
    return allowed;
  }

  /** The groups that are asked together, in the order in which they are asked. */
  List<List<Integer>> groups(ZoneSorter sorter, RandomGenerator chance) {
    List<String> order =
        (byZone ? sorter : ZoneSorter.RANDOM).sort(List.copyOf(groups.keySet()), chance);
    if (order.size() != groups.size() || !new HashSet<>(order).equals(groups.keySet())) {
      throw new IllegalArgumentException(
          "a zone sorter must return every zone once; of %s it made %s"
              .formatted(groups.keySet(), order));
    }
    return order.stream().map(name -> Objects.requireNonNull(groups.get(name)).members).toList();
  }

  void onSuccess(int at) {
    groupOf.get(at).successes++;
    successes += returns(at) ? 1 : 0;
  }

  /** Returns whether this makes its group fail, so that another group should be asked. */
  boolean onFailure(int at) {
    boolean first = !groupOf.get(at).failed;
    groupOf.get(at).failed = true;
    failures += first ? 1 : 0;
    return first;
  }

  boolean succeeded() {
    return successes >= needed();
  }

  boolean failed() {
    return failures > allowed;
  }

  /** Whether the result of the instance would be returned if the call ended now. */
  boolean returns(int at) {
    return groupOf.get(at).successes == groupOf.get(at).members.size();
  }

  /** The instances whose answers no longer matter after {@code at} has failed. */
  List<Integer> uselessAfter(int at) {
    return byZone ? groupOf.get(at).members : List.of();
  }
}
