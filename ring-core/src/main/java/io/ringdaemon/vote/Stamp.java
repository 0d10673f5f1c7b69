package io.ringdaemon.vote;

import java.util.Comparator;
import java.util.random.RandomGenerator;

/**
 * Orders the lists of voters of a ring.
 *
 * @param epoch of the leader that made the list
 * @param step how many lists that leader had made before
 */
public record Stamp(long epoch, long step) implements Comparable<Stamp> {
  /** Of a list that a node has taken from its configuration. */
  public static final Stamp CONFIGURED = new Stamp(0, 0);

  /** Below the epoch of any leader, so that first voters never replace elected ones. */
  private static final long FIRST_EPOCH = 1;

  private static final Comparator<Stamp> ORDER =
      Comparator.comparingLong(Stamp::epoch).thenComparingLong(Stamp::step);

  /** For the {@linkplain FirstVoters first voters}. Chance decides between two operators. */
  static Stamp first(RandomGenerator chance) {
    return new Stamp(FIRST_EPOCH, chance.nextLong(1L << 50));
  }

  /** Whether these are first voters whose leader hasn't yet stored the tables of all hosts. */
  boolean isFirst() {
    return epoch == FIRST_EPOCH;
  }

  boolean isAfter(Stamp other) {
    return compareTo(other) > 0;
  }

  @Override
  public int compareTo(Stamp other) {
    return ORDER.compare(this, other);
  }

  @Override
  public String toString() {
    return epoch + "." + step;
  }
}
