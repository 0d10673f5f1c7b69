package io.ringdaemon.ring;

import io.ringdaemon.model.InstanceState;
import io.ringdaemon.token.TokenRanges;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.function.Predicate;

/**
 * Finds who stores a key, and which keys an instance stores. The walk goes clockwise from the key
 * and takes one <i>owner</i> from each zone until it has enough. <i>Newcomers</i> that it passes
 * are taken too, but don't count: they will be owners soon, so they must get the writes already.
 *
 * <p><b>Threading:</b> immutable; any thread. <b>Bounds:</b> 5 bytes for each instance.
 */
final class Holders {
  private final Ring ring;
  private final BitSet owners = new BitSet();
  private final BitSet candidates = new BitSet(); // owners and newcomers
  private final int[] candidatesInGroup;

  private Holders(Ring ring, Predicate<Instance> isOwner, Predicate<Instance> isNewcomer) {
    this.ring = ring;
    this.candidatesInGroup = new int[ring.zones().size() + ring.instanceCount()];
    for (int i = 0; i < ring.instanceCount(); i++) {
      Instance instance = ring.instances().get(i);
      if (!instance.owned().isEmpty() && isOwner.or(isNewcomer).test(instance)) {
        owners.set(i, isOwner.test(instance));
        candidates.set(i);
        candidatesInGroup[ring.roster().group(i)]++;
      }
    }
  }

  /** Healthy ACTIVE instances are owners, and healthy JOINING ones are newcomers. */
  static Holders now(Ring ring) {
    return new Holders(
        ring,
        one -> one.serves(Operation.LIVE),
        one -> one.state() == InstanceState.JOINING && one.health().healthy());
  }

  /** As if all instances were ACTIVE and healthy. */
  static Holders atRest(Ring ring) {
    return new Holders(ring, any -> true, any -> false);
  }

  /** Owners and newcomers, in ring order. */
  List<Instance> of(int key) {
    return walk(key, ring.options().replicationFactor(), new BitSet());
  }

  /** Up to {@code count} owners. If there are too few zones, those that were skipped follow. */
  List<Instance> owners(int key, int count) {
    BitSet taken = new BitSet();
    List<Instance> found = walk(key, count, taken);
    found.removeIf(one -> !one.serves(Operation.LIVE));
    int wanted = Math.min(count, owners.cardinality());
    TokenIndex index = ring.index();
    for (int step = 0; step < index.size() && found.size() < wanted; step++) {
      int ordinal = index.ordinal((index.above(key) + step) % index.size());
      if (owners.get(ordinal) && !taken.get(ordinal)) {
        taken.set(ordinal);
        found.add(ring.instances().get(ordinal));
      }
    }
    return found;
  }

  private List<Instance> walk(int key, int replicas, BitSet taken) {
    TokenIndex index = ring.index();
    List<Instance> found = new ArrayList<>();
    BitSet fullGroups = new BitSet();
    int left = candidates.cardinality(); // that can still be taken; ends the walk if groups run out
    int first = left == 0 ? 0 : index.above(key);
    for (int step = 0, counted = 0; step < index.size() && counted < replicas && left > 0; step++) {
      int ordinal = index.ordinal((first + step) % index.size());
      int group = ring.roster().group(ordinal);
      if (!candidates.get(ordinal) || taken.get(ordinal) || fullGroups.get(group)) {
        continue;
      }
      if (owners.get(ordinal)) {
        counted++;
        fullGroups.set(group);
        left -= candidatesInGroup[group] - countInGroup(taken, group);
      } else {
        left--;
      }
      taken.set(ordinal);
      found.add(ring.instances().get(ordinal));
    }
    return found;
  }

  private int countInGroup(BitSet ordinals, int group) {
    int count = 0;
    for (int i = ordinals.nextSetBit(0); i >= 0; i = ordinals.nextSetBit(i + 1)) {
      count += ring.roster().group(i) == group ? 1 : 0;
    }
    return count;
  }

  /** The keys for which the walk takes the instance. */
  TokenRanges ranges(int ordinal) {
    TokenIndex index = ring.index();
    int size = candidates.get(ordinal) ? index.size() : 0;
    BitSet held = new BitSet(size);
    for (int at = 0; at < size; at++) {
      if (index.ordinal(at) == ordinal) {
        markWalksTo(at, held);
      }
    }
    return TokenRanges.of(size, index::token, held::get);
  }

  /**
   * Marks the tokens from which a walk takes the instance at {@code target}. Goes backward until
   * the owners in between fill all replicas or the instance's group, or until its previous token.
   */
  private void markWalksTo(int target, BitSet held) {
    TokenIndex index = ring.index();
    int wanted = index.ordinal(target);
    BitSet fullGroups = new BitSet();
    int at = target;
    int ordinal;
    do {
      held.set(at);
      at = (at == 0 ? index.size() : at) - 1;
      ordinal = index.ordinal(at);
      if (owners.get(ordinal)) {
        fullGroups.set(ring.roster().group(ordinal));
      }
    } while (ordinal != wanted
        && !fullGroups.get(ring.roster().group(wanted))
        && fullGroups.cardinality() < ring.options().replicationFactor());
  }
}
