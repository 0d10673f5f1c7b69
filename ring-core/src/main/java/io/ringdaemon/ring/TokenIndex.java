package io.ringdaemon.ring;

import io.ringdaemon.model.SortedTokens;
import io.ringdaemon.token.Tokens;
import java.util.Arrays;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * All tokens of a ring in unsigned order, with their owners and a table that tells where the search
 * for a key begins. For at most three replicas and 65,534 instances it has the first three owners
 * of each token's keys ({@link OwnerSets}), otherwise only the first.
 *
 * <p><b>Threading:</b> immutable; shared by all views between two changes of tokens. <b>Bounds:</b>
 * 14 bytes a token at 512,000, 16 at 128,000.
 */
final class TokenIndex {
  private static final int MAX_PACKED = OwnerSets.NOBODY - 1;
  private static final int AT_ONCE = 4; // tokens compared without a branch
  private static final int MAX_SCAN = 8;

  private final Roster roster;
  private final boolean packing;
  private final int size;
  private final int[] flipped; // sign bit flipped: signed order is the unsigned one; padded
  private final int shift;
  private final int[] starts; // of each value of a key's top bits: index of the first such token
  private final long @Nullable [] sets; // one more than tokens
  private final int[] owners; // where there are no sets; one more than tokens

  private TokenIndex(
      Roster roster,
      boolean packing,
      int size,
      int[] flipped,
      int[] starts,
      long @Nullable [] sets,
      int[] owners) {
    this.roster = roster;
    this.packing = packing;
    this.size = size;
    this.flipped = flipped;
    this.shift = Integer.SIZE - bits(size);
    this.starts = starts;
    this.sets = sets;
    this.owners = owners;
  }

  /**
   * @param packing whether three owners are all that will be asked for
   */
  static TokenIndex of(SortedTokens tokens, Roster roster, boolean packing) {
    int size = tokens.size();
    int[] flipped = padded(size);
    for (int i = 0; i < size; i++) {
      flipped[i] = tokens.token32(i) ^ Integer.MIN_VALUE;
    }
    int[] starts = starts(flipped, size);
    if (!hasSets(packing, roster) || size == 0) {
      int[] owners = new int[size + 1];
      for (int i = 0; i < size; i++) {
        owners[i] = tokens.owner(i);
      }
      owners[size] = owners[0];
      return new TokenIndex(roster, packing, size, flipped, starts, null, owners);
    }
    long[] sets = new long[size + 1];
    for (int i = 0; i < size; i++) {
      sets[i] = tokens.owner(i);
    }
    OwnerSets.fill(sets, roster);
    return new TokenIndex(roster, packing, size, flipped, starts, sets, new int[0]);
  }

  private static boolean hasSets(boolean packing, Roster roster) {
    return packing && roster.size() <= MAX_PACKED;
  }

  /** About one token a bucket, in a table of at most 1 MiB: a larger one leaves the L2 cache. */
  private static int bits(int size) {
    int last = Math.max(0, size - 1);
    return Math.clamp(Integer.SIZE - Integer.numberOfLeadingZeros(last), 8, 18);
  }

  private static int[] padded(int size) {
    int[] flipped = new int[size + AT_ONCE];
    Arrays.fill(flipped, size, flipped.length, Integer.MAX_VALUE);
    return flipped;
  }

  private static int[] starts(int[] flipped, int size) {
    int bits = bits(size);
    int[] starts = new int[(1 << bits) + 1];
    int filled = 0;
    for (int i = 0; i < size; i++) {
      int bucket = (flipped[i] ^ Integer.MIN_VALUE) >>> (Integer.SIZE - bits);
      while (filled <= bucket) {
        starts[filled++] = i;
      }
    }
    Arrays.fill(starts, filled, starts.length, size);
    return starts;
  }

  int size() {
    return size;
  }

  /**
   * Ordinal of the instance that owns the token at {@code index}. An index of {@link #size} wraps
   * to the first token.
   */
  int ordinal(int index) {
    return sets == null ? owners[index] : (int) sets[index] & OwnerSets.NOBODY;
  }

  /** The owner set for each index from 0 to {@link #size}, inclusive; null if there are no sets. */
  long @Nullable [] sets() {
    return sets;
  }

  /**
   * Index of the first token strictly greater than {@code key}: the one that owns it. If there is
   * none, returns {@link #size}, which wraps to the first token.
   */
  int above(int key) {
    int bucket = key >>> shift;
    int at = starts[bucket];
    long flip = key ^ Integer.MIN_VALUE;
    // Minus one for each token above the key. Branches would be unpredictable.
    int passed =
        AT_ONCE
            + (int) ((flip - flipped[at]) >> 63)
            + (int) ((flip - flipped[at + 1]) >> 63)
            + (int) ((flip - flipped[at + 2]) >> 63)
            + (int) ((flip - flipped[at + 3]) >> 63);
    return passed < AT_ONCE ? at + passed : further((int) flip, at, starts[bucket + 1]);
  }

  private int further(int flip, int from, int end) {
    int at = Math.min(from + AT_ONCE, end);
    if (end - at > MAX_SCAN) {
      return aboveWithin(flip, at, end);
    }
    while (at < end && flipped[at] <= flip) {
      at++;
    }
    return at;
  }

  /** A binary search, where many tokens are close together. */
  private int aboveWithin(int flip, int from, int to) {
    int low = from;
    int high = to;
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (flipped[middle] <= flip) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  /** {@link #above}, but 0 past the end. */
  int successor(int key) {
    int above = above(key);
    return above == size ? 0 : above;
  }

  /** Whether {@code token}, a raw 32-bit pattern, is one of the ring's. */
  boolean contains(int token) {
    int above = above(token);
    return above > 0 && flipped[above - 1] == (token ^ Integer.MIN_VALUE);
  }

  /** The token at {@code index}, 0..2^32-1. */
  long token(int index) {
    return (flipped[index] ^ Integer.MIN_VALUE) & 0xFFFF_FFFFL;
  }

  /**
   * A copy with a change, for the instances of {@code next}. Copies the tokens between the changed
   * ones, and computes owner sets again only where they change. Empty if the index has to be built
   * anew: a token would have two owners, or the kind of table changes.
   */
  Optional<TokenIndex> with(TokenChange change, Roster next) {
    if (change.count() == 0 && next.equals(roster)) {
      return Optional.of(this);
    }
    int length = size + change.growth();
    if (size == 0 || length == 0 || hasSets(packing, next) != (sets != null)) {
      return Optional.empty();
    }
    int[] merged = padded(length);
    long[] mergedSets = sets == null ? null : new long[length + 1];
    int[] mergedOwners = sets == null ? new int[length + 1] : owners;
    OwnerSets.Copier copier = new OwnerSets.Copier(change);
    int[] places = new int[change.count()];
    int from = 0;
    int to = 0;
    for (int i = 0; ; i++) {
      // First the unchanged tokens: those before the next change, or all that are left.
      boolean last = i == change.count();
      int until = last ? size : above(change.token(i)) - (change.added(i) ? 0 : 1);
      System.arraycopy(flipped, from, merged, to, until - from);
      if (sets != null && mergedSets != null) {
        copier.copy(sets, from, mergedSets, to, until - from);
      } else {
        for (int at = from; at < until; at++) {
          mergedOwners[to + at - from] = change.newOrdinal(owners[at]);
        }
      }
      to += until - from;
      if (last) {
        break;
      }
      places[i] = to;
      from = change.added(i) ? until : until + 1;
      if (change.added(i)) {
        merged[to] = change.token(i) ^ Integer.MIN_VALUE;
        if (to > 0 && merged[to - 1] == merged[to]) {
          return Optional.empty();
        }
        if (mergedSets == null) {
          mergedOwners[to++] = change.owner(i);
        } else {
          mergedSets[to++] = change.owner(i);
        }
      }
    }
    if (mergedSets == null) {
      mergedOwners[length] = mergedOwners[0];
    } else {
      OwnerSets.mend(mergedSets, places, change, next);
    }
    int[] moved = bits(length) == Integer.SIZE - shift ? moved(change) : starts(merged, length);
    return Optional.of(
        new TokenIndex(next, packing, length, merged, moved, mergedSets, mergedOwners));
  }

  private int[] moved(TokenChange change) {
    int[] moved = new int[starts.length];
    int filled = 0;
    int by = 0;
    for (int i = 0; i < change.count(); i++) {
      int bucket = change.token(i) >>> shift;
      for (; filled <= bucket; filled++) {
        moved[filled] = starts[filled] + by;
      }
      by += change.added(i) ? 1 : -1;
    }
    for (; filled < moved.length; filled++) {
      moved[filled] = starts[filled] + by;
    }
    return moved;
  }

  /** How many of the 2^32 keys each instance owns; the whole circle if it has the only token. */
  long[] owned() {
    long[] owned = new long[roster.size()];
    int before = size == 0 ? 0 : flipped[size - 1];
    for (int i = 0; i < size; i++) {
      owned[ordinal(i)] += (flipped[i] - before) & 0xFFFF_FFFFL;
      before = flipped[i];
    }
    if (size == 1) {
      owned[ordinal(0)] = Tokens.CIRCLE;
    }
    return owned;
  }
}
