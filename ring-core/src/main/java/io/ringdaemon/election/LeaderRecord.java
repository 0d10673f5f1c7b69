package io.ringdaemon.election;

import io.ringdaemon.kv.DateLimit;
import io.ringdaemon.kv.Hashes;
import io.ringdaemon.kv.SmallValue;
import io.ringdaemon.time.PeerClocks;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.Comparator;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The claim to lead a ring with the highest epoch, and the instances that abstain. It is stored
 * beside the ring, at its key + {@code /leader}, so that other programs in the ring neither see nor
 * remove it. Immutable.
 *
 * @param floor the lowest epoch that may still lead; 0 unless it is above the claim's
 */
public record LeaderRecord(
    Optional<Claim> claim, NavigableMap<String, Abstention> abstentions, long floor, Ended ended)
    implements SmallValue<LeaderRecord> {
  public static final LeaderRecord EMPTY =
      new LeaderRecord(Optional.empty(), new TreeMap<>(), 0, Ended.NOTHING);

  /**
   * The maximum number of abstentions. The latest are kept, so the result doesn't depend on the
   * order of merges.
   */
  static final int MAX_ABSTENTIONS = 1_000;

  /**
   * A claim to lead. The higher epoch wins, then the smaller instance id, then the released claim;
   * the other fields only break ties.
   *
   * @param life start time of the node, so that a restarted instance doesn't inherit its earlier
   *     claim
   * @param since Unix milliseconds, by the claimer's clock
   * @param released the holder stepped down by itself
   */
  public record Claim(
      long epoch,
      String instanceId,
      String addr,
      String node,
      long life,
      long since,
      boolean released) {
    static final Comparator<Claim> ORDER =
        Comparator.comparingLong(Claim::epoch)
            .thenComparing(Comparator.comparing(Claim::instanceId).reversed())
            .thenComparing(Claim::released)
            .thenComparingLong(Claim::since)
            .thenComparingLong(Claim::life)
            .thenComparing(Claim::addr)
            .thenComparing(Claim::node);

    /** Whether both were made by the same process of the same instance. */
    boolean sameHolder(Claim other) {
      return instanceId.equals(other.instanceId) && life == other.life;
    }

    Claim release() {
      return new Claim(epoch, instanceId, addr, node, life, since, true);
    }
  }

  /**
   * States that an instance must not lead for a while.
   *
   * @param since Unix milliseconds, by the instance's clock; the later abstention wins
   * @param until Unix milliseconds; only the duration since {@code since} is used, counted from
   *     arrival
   * @param epoch the abstention ends when a higher epoch is claimed, after 5 s at the earliest; 0
   *     if it ends only by time
   * @param lastResort whether the instance may still lead if no other can
   */
  public record Abstention(long since, long until, long epoch, boolean lastResort) {
    static final Comparator<Abstention> ORDER =
        Comparator.comparingLong(Abstention::since)
            .thenComparingLong(Abstention::until)
            .thenComparingLong(Abstention::epoch)
            .thenComparing(Abstention::lastResort);

    static Abstention from(Instant now, Duration lasts, long epoch) {
      long since = now.toEpochMilli();
      return new Abstention(since, since + lasts.toMillis(), epoch, false);
    }

    Abstention asLastResort() {
      return new Abstention(since, until, epoch, true);
    }

    /** The same abstention with a timestamp that wins over {@code before}. */
    Abstention after(Abstention before) {
      long late = Math.max(0, before.since + 1 - since);
      return new Abstention(since + late, until + late, epoch, lastResort);
    }
  }

  /**
   * All work done under the claim of {@code instanceId} with {@code epoch}, and under every one
   * before it, has ended ({@link WorkLease}). The higher epoch wins, then the greater id.
   */
  public record Ended(long epoch, String instanceId) {
    public static final Ended NOTHING = new Ended(0, "");

    static final Comparator<Ended> ORDER =
        Comparator.comparingLong(Ended::epoch).thenComparing(Ended::instanceId);

    boolean of(Claim claim) {
      return epoch == claim.epoch() && instanceId.equals(claim.instanceId());
    }
  }

  public LeaderRecord {
    floor = floor > claim.map(Claim::epoch).orElse(0L) ? floor : 0;
    abstentions = Collections.unmodifiableNavigableMap(latest(abstentions));
  }

  private static NavigableMap<String, Abstention> latest(Map<String, Abstention> all) {
    NavigableMap<String, Abstention> kept = new TreeMap<>(all);
    if (all.size() > MAX_ABSTENTIONS) {
      all.entrySet().stream()
          .sorted(
              Map.Entry.<String, Abstention>comparingByValue(Abstention.ORDER)
                  .thenComparing(Map.Entry.comparingByKey()))
          .limit(all.size() - MAX_ABSTENTIONS)
          .forEach(old -> kept.remove(old.getKey()));
    }
    return kept;
  }

  /** The highest epoch claimed or remembered; 0 if none. */
  public long epoch() {
    return Math.max(floor, claim.map(Claim::epoch).orElse(0L));
  }

  LeaderRecord withMinEpoch(long epoch) {
    return new LeaderRecord(claim, abstentions, Math.max(floor, epoch), ended);
  }

  LeaderRecord withClaim(Claim by) {
    return new LeaderRecord(Optional.of(by), abstentions, floor, ended);
  }

  LeaderRecord withAbstention(String id, Abstention abstention) {
    NavigableMap<String, Abstention> more = new TreeMap<>(abstentions);
    Abstention before = abstentions.get(id);
    more.put(id, before == null ? abstention : abstention.after(before));
    return new LeaderRecord(claim, more, floor, ended);
  }

  /** Returns a copy with {@code later}, unless the record already has a later one. */
  public LeaderRecord withEnded(Ended later) {
    return Ended.ORDER.compare(later, ended) > 0
        ? new LeaderRecord(claim, abstentions, floor, later)
        : this;
  }

  /**
   * The lowest epoch that may lead after two nodes claimed with the same epoch, for example during
   * a partition. A resource may have accepted either of them and refuse the other, so neither may
   * continue.
   */
  private static long epochAfterTie(Optional<Claim> one, Optional<Claim> other) {
    return one.isPresent()
            && other.isPresent()
            && one.get().epoch() == other.get().epoch()
            && !one.get().sameHolder(other.get())
        ? one.get().epoch() + 1
        : 0;
  }

  @Override
  public Merged<LeaderRecord> merge(LeaderRecord other) {
    Optional<Claim> winner =
        other.claim.filter(
            theirs -> claim.isEmpty() || Claim.ORDER.compare(theirs, claim.get()) > 0);
    NavigableMap<String, Abstention> newer = new TreeMap<>();
    other.abstentions.forEach((id, theirs) -> {
      Abstention ours = abstentions.get(id);
      if (ours == null || Abstention.ORDER.compare(theirs, ours) > 0) {
        newer.put(id, theirs);
      }
    });
    boolean later = Ended.ORDER.compare(other.ended, ended) > 0;
    NavigableMap<String, Abstention> all = new TreeMap<>(abstentions);
    all.putAll(newer);
    newer.keySet().retainAll(latest(all).keySet());
    long lowest = Math.max(Math.max(floor, other.floor), epochAfterTie(claim, other.claim));
    if (winner.isEmpty() && newer.isEmpty() && lowest <= epoch() && !later) {
      return new Merged<>(this, Optional.empty());
    }
    Ended last = later ? other.ended : ended;
    LeaderRecord merged = new LeaderRecord(winner.or(() -> claim), all, lowest, last);
    return new Merged<>(merged, Optional.of(new LeaderRecord(winner, newer, lowest, last)));
  }

  @Override
  public long memory() {
    long memory = 500;
    for (String id : abstentions.keySet()) {
      memory += 150 + 2L * id.length();
    }
    return memory;
  }

  @Override
  public LeaderRecord corrected(Instant now) {
    long latest = DateLimit.seconds(now);
    long latestMillis = DateLimit.millis(now);
    long highestFloor = latest + 1; // two claims may have used the latest epoch
    if (claim.map(Claim::epoch).orElse(0L) <= latest
        && floor <= highestFloor
        && ended.epoch() <= latest
        && abstentions.values().stream()
            .allMatch(abstention -> abstention.since() <= latestMillis)) {
      return this;
    }
    NavigableMap<String, Abstention> kept = new TreeMap<>(abstentions);
    kept.values().removeIf(abstention -> abstention.since() > latestMillis);
    return new LeaderRecord(
        claim.filter(held -> held.epoch() <= latest),
        kept,
        floor > highestFloor ? 0 : floor,
        ended.epoch() > latest ? Ended.NOTHING : ended);
  }

  /** Epochs only grow, even if the record is deleted. */
  @Override
  public LeaderRecord afterDeletion() {
    return EMPTY.withMinEpoch(epoch());
  }

  @Override
  public Purged<LeaderRecord> withoutTombstones(Instant before, int limit) {
    NavigableMap<String, Abstention> kept = new TreeMap<>(abstentions);
    Instant old = before.minus(PeerClocks.FAR); // the abstaining node's clock may be behind
    kept.values().removeIf(abstention -> abstention.until() < old.toEpochMilli());
    int expired = abstentions.size() - kept.size();
    return expired == 0
        ? new Purged<>(this, 0, 0)
        : new Purged<>(new LeaderRecord(claim, kept, floor, ended), expired, 0);
  }

  @Override
  public boolean isEmpty() {
    return equals(EMPTY);
  }

  @Override
  public long hash() {
    return Hashes.fnv64(LeaderRecordCodec.INSTANCE.encode(this));
  }
}
