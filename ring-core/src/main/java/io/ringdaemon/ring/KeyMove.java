package io.ringdaemon.ring;

import io.ringdaemon.token.Tokens;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * A range of keys that another instance handles now: the first owner for {@link Operation#LIVE} has
 * changed between two views of a ring.
 *
 * @param start the first key, 0..2^32-1
 * @param end the first key after the range. It may be smaller than {@code start}, because the range
 *     can contain the end of the circle
 * @param from who handled the keys before; empty if nobody did
 * @param to who handles them now; empty if nobody does
 */
public record KeyMove(long start, long end, Optional<Instance> from, Optional<Instance> to) {

  /**
   * The keys that moved, in ascending order of {@code start}. Takes milliseconds in a ring with
   * 100,000 tokens. If the hash of keys has changed, every range has other keys now, so all of them
   * come from nobody.
   */
  public static List<KeyMove> between(Ring before, Ring after) {
    if (before.options().keyHash() != after.options().keyHash()) {
      return between(Ring.of(after.options(), "", before.asOf(), List.of()), after);
    }
    long[] bounds = bounds(before, after);
    List<KeyMove> moves = new ArrayList<>();
    Owners owners = new Owners();
    for (int i = 0; i < bounds.length; i++) {
      long end = bounds[(i + 1) % bounds.length];
      Optional<Instance> from = owner(before, (int) bounds[i], owners);
      Optional<Instance> to = owner(after, (int) bounds[i], owners);
      if (!from.map(Instance::id).equals(to.map(Instance::id))) {
        add(moves, new KeyMove(bounds[i], end, from, to));
      }
    }
    return moves;
  }

  /** All tokens of both rings. The keys between two neighbours have the same owners. */
  private static long[] bounds(Ring before, Ring after) {
    long[] all = new long[before.tokenCount() + after.tokenCount()];
    for (int i = 0; i < all.length; i++) {
      int inAfter = i - before.tokenCount();
      all[i] = inAfter < 0 ? before.index().token(i) : after.index().token(inAfter);
    }
    Arrays.sort(all);
    int kept = 0;
    for (int i = 0; i < all.length; i++) {
      if (i == 0 || all[i] != all[i - 1]) {
        all[kept++] = all[i];
      }
    }
    return Arrays.copyOf(all, kept);
  }

  private static Optional<Instance> owner(Ring ring, int key, Owners owners) {
    return ring.tokenCount() == 0 || ring.owners(key, Operation.LIVE, owners) == 0
        ? Optional.empty()
        : Optional.of(ring.instances().get(owners.ordinal(0)));
  }

  private static void add(List<KeyMove> moves, KeyMove move) {
    int last = moves.size() - 1;
    if (last >= 0
        && moves.get(last).end == move.start
        && moves.get(last).from.equals(move.from)
        && moves.get(last).to.equals(move.to)) {
      moves.set(last, new KeyMove(moves.get(last).start, move.end, move.from, move.to));
    } else {
      moves.add(move);
    }
  }

  /** Whether {@code key}, a raw 32-bit pattern, is in the range. */
  public boolean contains(int key) {
    return start < end
        ? Integer.toUnsignedLong(key) >= start && Integer.toUnsignedLong(key) < end
        : Integer.toUnsignedLong(key) >= start || Integer.toUnsignedLong(key) < end;
  }

  /** Its part of all keys, 0..1. */
  public double share() {
    return (double) (end > start ? end - start : end - start + Tokens.CIRCLE) / Tokens.CIRCLE;
  }
}
