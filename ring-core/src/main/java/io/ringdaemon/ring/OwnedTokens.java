package io.ringdaemon.ring;

import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.SortedTokens;
import io.ringdaemon.model.TokenConflicts;
import io.ringdaemon.token.Tokens;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * The tokens that each instance owns after a change of entries, found without sorting the ring
 * again. The result is that of {@link TokenConflicts}, but only the <i>open</i> tokens are decided
 * anew: those that a changed entry shares with another one, before or after the change.
 *
 * @param byOrdinal in the order of the new entries
 * @param disputed all tokens that several of them claim
 */
record OwnedTokens(List<Tokens> byOrdinal, Tokens disputed) {
  /**
   * Empty if sorting all tokens is cheaper.
   *
   * @param disputed the tokens that several instances of {@code before} claim
   * @param entries sorted by id, without tombstones
   */
  static Optional<OwnedTokens> after(Ring before, Tokens disputed, List<InstanceDesc> entries) {
    int[] earlier = before.roster().ordinals(entries, InstanceDesc::id);
    BitSet unchanged = new BitSet(); // by ordinal in the view before
    List<Tokens> owned = new ArrayList<>();
    IntStream.Builder newClaims = IntStream.builder();
    int changedClaims = 0;
    for (int i = 0; i < earlier.length; i++) {
      InstanceDesc is = entries.get(i);
      Instance was = earlier[i] < 0 ? null : before.instances().get(earlier[i]);
      if (was != null && TokenConflicts.claimsAlike(was.desc(), is)) {
        unchanged.set(earlier[i]);
        owned.add(was.owned());
      } else {
        changedClaims += is.tokens().size();
        if (!TokenChange.isSmall(changedClaims, before.tokenCount())) {
          return Optional.empty();
        }
        Tokens old = was == null ? Tokens.NONE : was.desc().tokens();
        is.tokens().ints().filter(token -> !old.contains(token)).forEach(newClaims);
        owned.add(is.tokens());
      }
    }
    Tokens open = claimedTwice(newClaims.build().sorted().toArray(), before.index());
    for (int i = 0; i < before.instanceCount(); i++) {
      if (!unchanged.get(i)) {
        open = open.plus(disputed.filter(before.instances().get(i).desc().tokens()::contains));
      }
    }
    // Each open token is searched in each entry, which costs about as much as sorting a token.
    boolean cheap = (long) open.size() * entries.size() <= Math.max(4_096, before.tokenCount());
    return cheap ? Optional.of(decided(open, entries, owned, disputed)) : Optional.empty();
  }

  private static Tokens claimedTwice(int[] sortedClaims, TokenIndex taken) {
    return Tokens.ofInts(
        IntStream.range(0, sortedClaims.length)
            .filter(i ->
                taken.contains(sortedClaims[i])
                    || (i > 0 && sortedClaims[i - 1] == sortedClaims[i]))
            .map(i -> sortedClaims[i]));
  }

  /** {@code owned} is right except for the open tokens. */
  private static OwnedTokens decided(
      Tokens open, List<InstanceDesc> entries, List<Tokens> owned, Tokens disputed) {
    if (open.isEmpty()) {
      return new OwnedTokens(owned, disputed);
    }
    SortedTokens winners =
        TokenConflicts.resolve(entries, entry -> open.filter(entry.tokens()::contains));
    List<Tokens> corrected = new ArrayList<>();
    for (int i = 0; i < owned.size(); i++) {
      Tokens all = owned.get(i);
      Tokens won = winners.ownedBy(i);
      boolean right = open.filter(all::contains).equals(won);
      corrected.add(right ? all : all.filter(token -> !open.contains(token)).plus(won));
    }
    return new OwnedTokens(
        corrected, disputed.filter(token -> !open.contains(token)).plus(winners.disputed()));
  }
}
