package io.ringdaemon.gossip.mesh.scalecube;

import java.util.LinkedHashSet;
import java.util.NavigableSet;
import java.util.Set;
import java.util.function.Predicate;

/**
 * The members that a node of a large cluster pings: the two before it and the two after it in the
 * order of ids. They choose this node too, so the connections stay open, and one ping serves both.
 * Ids are random, so neighbours seldom share a rack.
 *
 * <p>A member that may have failed stays a neighbour, but the next one is added. So the nodes on
 * both sides of a gap find all members in it, however many have failed together. Pure.
 */
final class Neighbours {
  private static final int ON_EACH_SIDE = 2;

  private Neighbours() {}

  /** {@code others}: the ids of all members but {@code self}. */
  static Set<String> of(String self, NavigableSet<String> others, Predicate<String> doubted) {
    Set<String> chosen = new LinkedHashSet<>();
    addNext(self, others, doubted, chosen);
    addNext(self, others.descendingSet(), doubted, chosen);
    return chosen;
  }

  private static void addNext(
      String self, NavigableSet<String> others, Predicate<String> doubted, Set<String> chosen) {
    String id = self;
    int sound = 0;
    for (int i = 0; i < others.size() && sound < ON_EACH_SIDE; i++) {
      String next = others.higher(id);
      id = next == null ? others.first() : next;
      chosen.add(id);
      sound += doubted.test(id) ? 0 : 1;
    }
  }
}
