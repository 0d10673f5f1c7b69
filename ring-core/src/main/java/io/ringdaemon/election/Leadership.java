package io.ringdaemon.election;

import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongPredicate;

/**
 * The leader of a ring as this node sees it. Callers must pass the current time: a node's own lead
 * is confirmed for one second at a time (times {@link Majority#patience}), so that a process that
 * was frozen never answers "I lead" from an old view.
 *
 * <p><b>Threading:</b> immutable; any thread. Times are elapsed nanoseconds of this node ({@code
 * World.nanoTime}).
 */
public final class Leadership {
  /** The leader and its claim. */
  public record Leader(String instanceId, String addr, long epoch) {}

  /**
   * How a ring elects its leader.
   *
   * @param policy name of the policy that decides who should lead
   * @param strength {@code advisory}: one leader per connected part of the cluster; {@code strong}:
   *     the leader also holds the store's lock
   */
  public record Rules(String policy, String strength) {
    public static final Rules DEFAULTS = new Rules(Policy.LOWEST_TOKEN.word(), "advisory");
  }

  private final Optional<Leader> leader;
  private final long epoch;
  private final Instant since;
  private final Rules rules;
  private final Optional<String> lowestTokenOwner;
  private final String selfId;
  private final LongPredicate confirmed;
  private final Optional<Obstacle> obstacle;
  private final Map<String, String> passedOver;

  /**
   * Creates a leadership.
   *
   * @param confirmed if this node is the leader: whether it may still report at an elapsed time
   *     that it leads
   */
  public Leadership(
      Optional<Leader> leader,
      long epoch,
      Instant since,
      Rules rules,
      Optional<String> lowestTokenOwner,
      String selfId,
      LongPredicate confirmed,
      Optional<Obstacle> obstacle) {
    this(leader, epoch, since, rules, lowestTokenOwner, selfId, confirmed, obstacle, Map.of());
  }

  Leadership(
      Optional<Leader> leader,
      long epoch,
      Instant since,
      Rules rules,
      Optional<String> lowestTokenOwner,
      String selfId,
      LongPredicate confirmed,
      Optional<Obstacle> obstacle,
      Map<String, String> passedOver) {
    this.passedOver = passedOver;
    this.leader = leader;
    this.epoch = epoch;
    this.since = since;
    this.rules = rules;
    this.lowestTokenOwner = lowestTokenOwner;
    this.selfId = selfId;
    this.confirmed = confirmed;
    this.obstacle = obstacle;
  }

  /** No leader, before anything is known. */
  public static Leadership nobody(Rules rules, String selfId, Instant since) {
    return new Leadership(
        Optional.empty(),
        0,
        since,
        rules,
        Optional.empty(),
        selfId,
        time -> false,
        Optional.empty());
  }

  /** The leader at {@code nanoTime}: nobody once this node's own claim is no longer confirmed. */
  public Optional<Leader> leaderAt(long nanoTime) {
    return leader.filter(
        current -> !current.instanceId().equals(selfId) || confirmed.test(nanoTime));
  }

  /** Whether this node leads at {@code nanoTime}. */
  public boolean selfLeads(long nanoTime) {
    return leaderAt(nanoTime).filter(current -> current.instanceId().equals(selfId)).isPresent();
  }

  /** Whether this node's claim is the latest, even if it can't confirm now that it leads. */
  public boolean isClaimedBySelf() {
    return leader.filter(current -> current.instanceId().equals(selfId)).isPresent();
  }

  /**
   * Whether this node's lead is neither confirmed nor lost. That is decided within seconds, and
   * listeners hear of it.
   */
  public boolean isLapsed(long nanoTime) {
    return isClaimedBySelf() && !selfLeads(nanoTime);
  }

  /** The highest epoch seen, even if its leader is gone; 0 if there never was a leader. */
  public long epoch() {
    return epoch;
  }

  /** Since when the leader leads, or since when there is none. */
  public Instant since() {
    return since;
  }

  /** Name of the policy that decides who should lead. */
  public String policy() {
    return rules.policy();
  }

  /** {@code advisory} or {@code strong}. */
  public String strength() {
    return rules.strength();
  }

  /** The instance that dskit's rule would choose, even if it belongs to another program. */
  public Optional<String> lowestTokenOwner() {
    return lowestTokenOwner;
  }

  /** Instance id of this node in the ring. */
  public String selfId() {
    return selfId;
  }

  /** Why this node can't lead now; empty if it can. */
  public Optional<Obstacle> obstacle() {
    return obstacle;
  }

  /**
   * Why the healthy instance that the policy prefers may not lead, as the rest of a sentence that
   * begins with it. Empty if it may lead, and for all other instances.
   */
  public Optional<String> whyPassedOver(String instanceId) {
    return Optional.ofNullable(passedOver.get(instanceId));
  }

  /** Whether both have the same leader and the same epoch, regardless of the time. */
  boolean sameLeader(Leadership other) {
    return leader.equals(other.leader) && epoch == other.epoch;
  }

  /** Returns this, with another answer to whether this node may still report that it leads. */
  Leadership confirmed(LongPredicate longer) {
    return new Leadership(
        leader, epoch, since, rules, lowestTokenOwner, selfId, longer, obstacle, passedOver);
  }

  Leadership withLeader(Optional<Leader> other) {
    return new Leadership(
        other, epoch, since, rules, lowestTokenOwner, selfId, confirmed, obstacle, passedOver);
  }

  /** Returns this, with the {@link #since} of {@code before} if there was no leader then either. */
  Leadership nobodySince(Leadership before) {
    return before.leader.isPresent()
        ? this
        : new Leadership(
            leader,
            epoch,
            before.since,
            rules,
            lowestTokenOwner,
            selfId,
            confirmed,
            obstacle,
            passedOver);
  }

  @Override
  public String toString() {
    return "%s epoch %d%s"
        .formatted(
            leader.map(Leader::instanceId).orElse("nobody"),
            epoch,
            obstacle.map(it -> " (" + it.text() + ")").orElse(""));
  }
}
