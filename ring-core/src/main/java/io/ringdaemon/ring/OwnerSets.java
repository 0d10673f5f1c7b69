package io.ringdaemon.ring;

/**
 * The first three owners of each token's keys, computed in advance. A set is a {@code long} with
 * three ordinals of 16 bits. The lowest is the token's own instance; missing ones are {@link
 * #NOBODY}. No two members are in the same group ({@link Roster#group}).
 *
 * <p>A set follows from its token's instance and the set of the next token. So a single backward
 * pass computes all sets, and a changed token affects only a few sets before it
 * (docs/dev/decisions.md, "Owners come from a table").
 */
final class OwnerSets {
  static final int NOBODY = 0xFFFF;
  static final long EMPTY = 0xFFFF_FFFF_FFFFL;

  /** Stands for a removed instance until its sets are mended. No instance has this ordinal. */
  private static final int REMOVED = NOBODY - 1;

  private static final long LOW = 0xFFFFL;
  private static final long ABOVE_LOW = EMPTY & ~LOW;
  private static final long THIRD = LOW << 32;

  private OwnerSets() {}

  /**
   * Completes all sets, which so far have only their lowest ordinal. The last element is a copy of
   * the first, so that a search past the end needs no special case.
   */
  static void fill(long[] sets, Roster roster) {
    int last = sets.length - 1;
    long set = first(sets, roster);
    sets[last] = set;
    long groups = groups(set, roster);
    for (int i = last - 1; i >= 0; i--) {
      long owner = sets[i] & LOW;
      long group = roster.group((int) owner);
      long keep = kept(groups, group);
      set = joined(set, owner, keep);
      groups = joined(groups, group, keep);
      sets[i] = set;
    }
  }

  /** A mask of the members that keep their position when {@code group} is inserted before them. */
  private static long kept(long groups, long group) {
    // All bits are 1 where the groups are equal. A branch would be slow, because neighbouring
    // tokens have unpredictable groups.
    long first = (((groups & LOW) ^ group) - 1) >> 63;
    long second = ((((groups >>> 16) & LOW) ^ group) - 1) >> 63;
    return (first & ABOVE_LOW) | (second & THIRD);
  }

  private static long joined(long members, long member, long keep) {
    return member | (members & keep) | ((members << 16) & ~keep & ABOVE_LOW);
  }

  /** Finds the set of the first token by a forward search. */
  private static long first(long[] sets, Roster roster) {
    int[] found = {NOBODY, NOBODY, NOBODY};
    int count = 0;
    int possible = roster.groupCount(3);
    for (int i = 0; i < sets.length - 1 && count < possible; i++) {
      int owner = (int) (sets[i] & LOW);
      boolean held = false;
      for (int j = 0; j < count; j++) {
        held |= roster.group(found[j]) == roster.group(owner);
      }
      if (!held) {
        found[count++] = owner;
      }
    }
    return found[0] | (long) found[1] << 16 | (long) found[2] << 32;
  }

  private static long groups(long set, Roster roster) {
    long groups = 0;
    for (int shift = 0; shift < 48; shift += 16) {
      int owner = (int) (set >>> shift & LOW);
      groups |= (long) (owner == NOBODY ? NOBODY : roster.group(owner)) << shift;
    }
    return groups;
  }

  private static long before(long next, long set, Roster roster) {
    long owner = set & LOW;
    return joined(next, owner, kept(groups(next, roster), roster.group((int) owner)));
  }

  /** Copies sets from one index to the next, with the ordinals that their members have there. */
  static final class Copier {
    private final char[] table; // by old ordinal + 1, which is 0 for NOBODY
    private final boolean shifts;

    Copier(TokenChange change) {
      shifts = change.shiftsOrdinals();
      table = new char[change.instancesBefore() + 1];
      table[0] = NOBODY;
      for (int i = 1; i < table.length; i++) {
        int ordinal = change.newOrdinal(i - 1);
        table[i] = (char) (ordinal == TokenChange.GONE ? REMOVED : ordinal);
      }
    }

    void copy(long[] source, int from, long[] target, int to, int length) {
      if (!shifts) {
        System.arraycopy(source, from, target, to, length);
        return;
      }
      char[] ordinals = table;
      for (int i = 0; i < length; i++) {
        long set = source[from + i];
        target[to + i] =
            ordinals[(char) (set + 1)]
                | (long) ordinals[(char) ((set >>> 16) + 1)] << 16
                | (long) ordinals[(char) ((set >>> 32) + 1)] << 32;
      }
    }
  }

  /**
   * Corrects the sets that are wrong after tokens were added or removed.
   *
   * @param places for each token of the change: its index if it was added, and then its set has
   *     only its own instance; otherwise the index of the token that followed it
   */
  static void mend(long[] sets, int[] places, TokenChange change, Roster roster) {
    int last = sets.length - 1;
    long first = first(sets, roster);
    sets[last] = first;
    settle(sets, last - 1, roster);
    for (int i = places.length - 1; i >= 0; i--) {
      int place = places[i];
      if (change.added(i)) {
        sets[place] = before(sets[place + 1], sets[place], roster);
      }
      settle(sets, place - 1, roster);
    }
    sets[last] = sets[0];
  }

  /** Corrects sets backward from {@code index} until one is already correct. */
  private static void settle(long[] sets, int index, Roster roster) {
    for (int i = index; i >= 0; i--) {
      long set = before(sets[i + 1], sets[i], roster);
      if (set == sets[i]) {
        return;
      }
      sets[i] = set;
    }
  }

  /** How many members a set has. */
  static int count(long set) {
    int count = 0;
    for (int shift = 0; shift < 48; shift += 16) {
      count += (set >>> shift & LOW) == NOBODY ? 0 : 1;
    }
    return count;
  }
}
