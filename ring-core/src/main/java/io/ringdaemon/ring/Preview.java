package io.ringdaemon.ring;

import io.ringdaemon.token.Tokens;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * What would move if some instances left a ring and others joined it. It compares the lookups of
 * {@link Operation#LIVE}, so an instance that is down has no keys left to move. Shares are parts of
 * all keys, 0..1. This is no stable API.
 *
 * <p>A removal is exact. New instances draw random tokens, so with them all shares are expected
 * values.
 *
 * @param moved the keys that get another first owner, or lose their only one
 * @param replicas empty if they depend on the zones of new instances
 * @param instances all that the ring has now, in its order
 * @param shareOfNew of each new instance; 0 without any
 * @param tokensOfNew how many tokens a new instance is taken to have: the median of the ring
 */
public record Preview(
    double moved,
    Optional<Replicas> replicas,
    List<Share> instances,
    double shareOfNew,
    int tokensOfNew) {

  /** The keys of which an instance is the first owner, before and after the change. */
  public record Share(String id, double now, double after) {
    public double gain() {
      return after - now;
    }
  }

  /**
   * What becomes of the replicas of keys.
   *
   * @param changed the keys that gain or lose any owner
   * @param now how many owners each key has
   */
  public record Replicas(double changed, int now, int after) {}

  /**
   * Reads each token of the ring three times.
   *
   * @param without the IDs of the instances that leave
   * @param added how many instances join
   * @throws UnknownInstanceException the ring has no such instance
   */
  public static Preview of(Ring ring, Collection<String> without, int added) {
    boolean[] serves = ServedShares.serving(ring);
    boolean[] stays = serves.clone();
    without.forEach(id -> stays[ring.ordinal(id)] = false);
    int tokensOfNew = medianTokens(ring);
    Sweep sweep = new Sweep(ring, serves, stays, (double) added * tokensOfNew);
    sweep.run();

    RingOptions options = ring.options();
    int wanted = options.replicationFactor();
    var replicas =
        new Replicas(
            Math.min(1, sweep.replicasChanged),
            Math.min(wanted, groups(ring, serves)),
            Math.min(wanted, groups(ring, stays) + added));
    double[] now = ServedShares.of(ring);
    return new Preview(
        Math.min(1, sweep.moved),
        Optional.of(replicas).filter(any -> added == 0 || wanted == 1 || !options.zoneAware()),
        IntStream.range(0, now.length)
            .mapToObj(i -> new Share(ring.instances().get(i).id(), now[i], sweep.after[i]))
            .toList(),
        added == 0 ? 0 : Math.min(1, sweep.takenByNew) / added,
        tokensOfNew);
  }

  /** The instances that would get more keys, the one that gets most first. */
  public List<Share> heirs() {
    return instances.stream()
        .filter(it -> it.gain() > 0)
        .sorted(Comparator.comparingDouble(Share::gain).reversed())
        .toList();
  }

  private static int medianTokens(Ring ring) {
    int[] counts =
        ring.instances().stream()
            .mapToInt(it -> it.owned().size())
            .filter(count -> count > 0)
            .sorted()
            .toArray();
    return counts.length == 0 ? 1 : counts[(counts.length - 1) / 2];
  }

  /** How many replicas of a key the {@code counted} instances can hold. */
  private static int groups(Ring ring, boolean[] counted) {
    return (int)
        IntStream.range(0, counted.length)
            .filter(i -> counted[i] && !ring.instances().get(i).owned().isEmpty())
            .map(ring.roster()::group)
            .distinct()
            .count();
  }

  /**
   * Goes around the circle backward, so that it always knows the owners of the keys before the
   * present token. A position is a token, plus the length of the circle once the walk of a key to
   * it passes 0.
   */
  private static final class Sweep {
    private final TokenIndex index;
    private final Roster roster;
    private final boolean[] serves;
    private final boolean[] stays;
    private final double newTokens;

    // The present owners, nearest first, with at most one of each zone.
    private final int[] owners;
    private final long[] positions;
    private int ownerCount;

    // The nearest instance that serves and stays; -1 if there is none.
    private int heir = -1;
    private long heirPosition;

    private final double[] after;
    private double moved;
    private double replicasChanged;
    private double takenByNew;

    Sweep(Ring ring, boolean[] serves, boolean[] stays, double newTokens) {
      this.index = ring.index();
      this.roster = ring.roster();
      this.serves = serves;
      this.stays = stays;
      this.newTokens = newTokens;
      this.owners = new int[ring.options().replicationFactor()];
      this.positions = new long[owners.length];
      this.after = new double[serves.length];
    }

    void run() {
      int last = index.size() - 1;
      if (last < 0) {
        count(0, Tokens.CIRCLE);
      }
      for (int at = last; at >= 0; at--) { // finds the owners of the keys after the last token
        pass(index.ordinal(at), index.token(at) + Tokens.CIRCLE);
      }
      for (int at = last; at >= 0; at--) {
        pass(index.ordinal(at), index.token(at));
        count(at == 0 ? index.token(last) - Tokens.CIRCLE : index.token(at - 1), index.token(at));
      }
    }

    /** The instance becomes the first owner, and displaces that of its zone, or else the last. */
    private void pass(int ordinal, long position) {
      if (!serves[ordinal]) {
        return;
      }
      int displaced = 0;
      while (displaced < ownerCount && roster.group(owners[displaced]) != roster.group(ordinal)) {
        displaced++;
      }
      ownerCount = Math.min(owners.length, Math.max(ownerCount, displaced + 1));
      for (int i = Math.min(displaced, ownerCount - 1); i > 0; i--) {
        owners[i] = owners[i - 1];
        positions[i] = positions[i - 1];
      }
      owners[0] = ordinal;
      positions[0] = position;
      if (stays[ordinal]) {
        heir = ordinal;
        heirPosition = position;
      }
    }

    /** Adds the keys from {@code start} to just before {@code end}. */
    private void count(long start, long end) {
      double keys = (double) (end - start) / Tokens.CIRCLE;
      if (ownerCount == 0 && newTokens == 0) {
        return; // they have no owner, and get none
      }
      double withHeir = heir < 0 ? 0 : undisturbed(start, end, heirPosition);
      if (heir >= 0) {
        after[heir] += withHeir;
      }
      takenByNew += keys - withHeir;
      moved += heir == owners[0] ? keys - withHeir : keys;

      boolean keepsOwners = ownerCount == owners.length || newTokens == 0;
      for (int i = 0; i < ownerCount; i++) {
        keepsOwners &= stays[owners[i]];
      }
      replicasChanged +=
          keepsOwners ? keys - undisturbed(start, end, positions[ownerCount - 1]) : keys;
    }

    /**
     * The expected share of those keys from {@code start} to {@code end} that meet no new token on
     * their way to {@code position}. At the distance d, the chance of that is (1 - d)^newTokens,
     * and this is its integral.
     */
    private double undisturbed(long start, long end, long position) {
      if (newTokens == 0) {
        return (double) (end - start) / Tokens.CIRCLE;
      }
      return (power(position - end) - power(position - start)) / (newTokens + 1);
    }

    /** For the short distances of a large ring, the series of ln(1 - d) is as exact, and faster. */
    private double power(long distance) {
      double d = (double) distance / Tokens.CIRCLE;
      if (d > 1e-5) {
        return Math.pow(1 - d, newTokens + 1);
      }
      return distance == 0 ? 1 : Math.exp(-(newTokens + 1) * d * (1 + d / 2 + d * d / 3));
    }
  }
}
