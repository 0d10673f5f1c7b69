package io.ringdaemon.ring;

import io.ringdaemon.token.Tokens;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/**
 * How the tokens of one view differ from those of the view before: which were removed and added, in
 * unsigned order, and which ordinals the remaining instances have now. A token that passes to
 * another instance is first removed, then added. An instance that changes its zone counts as
 * another instance, because all owner sets with it may change.
 */
final class TokenChange {
  /** The new ordinal of an instance that is gone. */
  static final int GONE = -1;

  /** Up to this number of tokens, either way costs next to nothing. */
  private static final int FEW = 1_024;

  private final int[] ordinals; // by ordinal in the view before

  /** Ascending: the token with its sign bit flipped, then 0 if removed, or the new ordinal + 1. */
  private final long[] edits;

  private TokenChange(int[] ordinals, long[] edits) {
    this.ordinals = ordinals;
    this.edits = edits;
  }

  /** Whether merging {@code changed} tokens into {@code all} is cheaper than sorting them all. */
  static boolean isSmall(int changed, int all) {
    return changed <= Math.max(FEW, all / 8);
  }

  /** Empty if the change isn't small, or two instances of {@code before} own the same token. */
  static Optional<TokenChange> between(Ring before, List<Instance> after) {
    int[] ordinals = new int[before.instanceCount()];
    Arrays.fill(ordinals, GONE);
    Edits edits = new Edits(before.tokenCount());
    int[] earlier = before.roster().ordinals(after, Instance::id);
    for (int i = 0; i < earlier.length; i++) {
      Instance was = earlier[i] < 0 ? null : before.instances().get(earlier[i]);
      Instance is = after.get(i);
      if (was != null && was.zone().equals(is.zone())) {
        ordinals[earlier[i]] = i;
        edits.add(was.owned(), is.owned(), i);
      } else {
        edits.add(Tokens.NONE, is.owned(), i);
      }
    }
    int owned = 0;
    for (int i = 0; i < ordinals.length; i++) {
      Tokens tokens = before.instances().get(i).owned();
      owned += tokens.size();
      if (ordinals[i] == GONE) {
        edits.add(tokens, Tokens.NONE, GONE);
      }
    }
    return edits.areFew() && owned == before.tokenCount()
        ? Optional.of(new TokenChange(ordinals, edits.found.build().sorted().toArray()))
        : Optional.empty();
  }

  /** Collects edits until they are too many. */
  private static final class Edits {
    private final LongStream.Builder found = LongStream.builder();
    private final int all;
    private int count;

    Edits(int all) {
      this.all = all;
    }

    boolean areFew() {
      return isSmall(count, all);
    }

    void add(Tokens before, Tokens after, int ordinal) {
      if (!areFew() || before.equals(after)) {
        return;
      }
      int i = 0;
      int j = 0;
      while (i < before.size() || j < after.size()) {
        long gone = i < before.size() ? before.at(i) : Long.MAX_VALUE;
        long come = j < after.size() ? after.at(j) : Long.MAX_VALUE;
        if (gone != come) {
          long flipped = (Math.min(gone, come) << 32) ^ Long.MIN_VALUE;
          found.add(flipped | (come < gone ? ordinal + 1 : 0));
          count++;
        }
        i += gone <= come ? 1 : 0;
        j += come <= gone ? 1 : 0;
      }
    }
  }

  int instancesBefore() {
    return ordinals.length;
  }

  /** The ordinal that an instance of the view before has now, or {@link #GONE}. */
  int newOrdinal(int before) {
    return ordinals[before];
  }

  /** Whether a remaining instance has another ordinal, or one is gone. */
  boolean shiftsOrdinals() {
    return IntStream.range(0, ordinals.length).anyMatch(i -> ordinals[i] != i);
  }

  int count() {
    return edits.length;
  }

  /** How many more tokens there are afterwards; may be negative. */
  int growth() {
    return IntStream.range(0, edits.length).map(i -> added(i) ? 1 : -1).sum();
  }

  /** A raw 32-bit pattern. */
  int token(int index) {
    return (int) (edits[index] >>> 32) ^ Integer.MIN_VALUE;
  }

  boolean added(int index) {
    return (int) edits[index] != 0;
  }

  /** The ordinal of the instance that gets an added token. */
  int owner(int index) {
    return (int) edits[index] - 1;
  }
}
