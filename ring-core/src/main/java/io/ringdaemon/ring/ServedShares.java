package io.ringdaemon.ring;

import io.ringdaemon.token.Tokens;

/**
 * The share of all keys, 0..1, that an instance handles now: those of which it is the first owner
 * for {@link Operation#LIVE}. Unlike {@link Ring#shares}, it is 0 for an instance that can't serve,
 * and includes the keys taken over from such instances. This is no stable API.
 */
public final class ServedShares {
  private ServedShares() {}

  /** In the order of {@link Ring#instances()}. Reads each token of the ring once. */
  public static double[] of(Ring ring) {
    TokenIndex index = ring.index();
    boolean[] serves = serving(ring);
    double[] shares = new double[serves.length];
    int last = index.size() - 1;
    while (last >= 0 && !serves[index.ordinal(last)]) {
      last--;
    }
    long before = last < 0 ? 0 : index.token(last) - Tokens.CIRCLE;
    for (int at = 0; at <= last; at++) {
      int owner = index.ordinal(at);
      if (serves[owner]) {
        shares[owner] += (double) (index.token(at) - before) / Tokens.CIRCLE;
        before = index.token(at);
      }
    }
    return shares;
  }

  /**
   * Of one instance of {@code ring}. Reads only its own tokens, and those that it stands in for.
   */
  public static double of(Ring ring, Instance instance) {
    if (!instance.serves(Operation.LIVE)) {
      return 0;
    }
    TokenIndex index = ring.index();
    int ordinal = ring.ordinal(instance.id());
    long keys =
        instance
            .owned()
            .ints()
            .map(token -> index.above(token) - 1)
            .filter(at -> index.ordinal(at) == ordinal)
            .mapToLong(at -> keysBefore(ring, at))
            .sum();
    return (double) keys / Tokens.CIRCLE;
  }

  /** The distance from a token that serves back to the previous such token, which may be itself. */
  private static long keysBefore(Ring ring, int at) {
    TokenIndex index = ring.index();
    int before = at;
    do {
      before = (before == 0 ? index.size() : before) - 1;
    } while (!ring.instances().get(index.ordinal(before)).serves(Operation.LIVE));
    return index.token(at) - index.token(before) + (before < at ? 0 : Tokens.CIRCLE);
  }

  /** By ordinal. */
  static boolean[] serving(Ring ring) {
    boolean[] serves = new boolean[ring.instanceCount()];
    for (int i = 0; i < serves.length; i++) {
      serves[i] = ring.instances().get(i).serves(Operation.LIVE);
    }
    return serves;
  }
}
