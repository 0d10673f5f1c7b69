package io.ringdaemon.election;

import io.ringdaemon.election.LeaderRecord.Abstention;
import io.ringdaemon.election.LeaderRecord.Claim;
import io.ringdaemon.model.InstanceState;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Ring;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Predicate;

/**
 * Whether this node should lead, why it may not, and what it must tell the others of that. {@link
 * Standings} makes the choice.
 *
 * <p>A node may have reasons not to lead that others can't see, for example a full disk. It then
 * writes an abstention into the leader record. Otherwise the others would keep choosing it.
 *
 * <p>If no instance may lead, one whose health check fails claims the lead as the <i>caretaker</i>.
 * It decides on jobs, which don't depend on the application that the check tests, but it isn't
 * reported as the leader. It gives way as soon as another instance may lead, and becomes the leader
 * if its own check passes.
 *
 * <p>Pure: time is passed in. Confined to the loop.
 */
final class Eligibility {
  /** A leader that was unhealthy must be healthy for this long before it can lead again. */
  static final Duration PROBATION = Duration.ofSeconds(5);

  /** For a node that didn't lead and was paused only briefly: it can't have missed much. */
  static final Duration SHORT_PROBATION = Duration.ofSeconds(1);

  /** How long an abstention lasts unless it is repeated or withdrawn. */
  static final Duration ABSTENTION = Duration.ofSeconds(30);

  private static final Duration REPEAT = Duration.ofSeconds(10);
  private static final Duration REPEAT_WITHDRAWAL = Duration.ofSeconds(1);

  private final String selfId;
  private final NodeLife node;
  private final int minVisible;
  private final Electorate electorate; // use electorate(view), which is up to date

  private final Probations probations;
  private final Abstentions abstentions;
  private Predicate<Instance> barred = any -> false;
  private boolean heartbeatRefused;
  private boolean stallsEndLead; // see StallBudget#endsLead
  private boolean abstains; // for a reason that others can't see
  private long lastAbstention; // written by this node, or its withdrawal

  Eligibility(Election.Config config, Ring ring, Probations probations, Abstentions abstentions) {
    this.probations = probations;
    this.abstentions = abstentions;
    this.selfId = config.instanceId();
    this.node = config.node();
    this.minVisible = config.minVisible();
    this.electorate = new Electorate(config.policy(), ring);
  }

  Standings standings(ElectionView view) {
    return new Standings(view, electorate(view), probations, abstentions, barred);
  }

  private Electorate electorate(ElectionView view) {
    electorate.update(view.ring());
    return electorate;
  }

  /** The store accepted or refused this node's heartbeat. */
  void onHeartbeat(boolean accepted) {
    heartbeatRefused = !accepted;
  }

  void onStalls(boolean endLead) {
    stallsEndLead = endLead;
  }

  /** See {@link Election#bar}. */
  void bar(Predicate<Instance> unfit) {
    barred = unfit;
  }

  boolean isBarred(Instance instance) {
    return barred.test(instance);
  }

  /** Whether this node leaves the lead to another, because it stalls. */
  private boolean isStalling(ElectionView view) {
    Instance own = view.ring().instance(selfId).orElse(null);
    if (own == null || StallLevel.of(own) == StallLevel.STEADY) {
      return false;
    }
    Standings standings = standings(view);
    return standings.givesWay(own)
        || (stallsEndLead && standings.hasSteadierThan(StallLevel.UNSTEADY));
  }

  /** Why this node may not lead, whether or not the policy chooses it. */
  Optional<Obstacle> obstacle(ElectionView view) {
    Optional<Obstacle> hidden = hiddenObstacle(view);
    if (hidden.isPresent()) {
      return hidden;
    }
    if (isStalling(view)) {
      return obstacle(Obstacle.Kind.STALLING, Standing.STALLING.reason());
    }
    Optional<Abstention> own = abstentions.of(selfId, view);
    if (own.filter(it -> it.epoch() > 0).isPresent()) {
      return obstacle(Obstacle.Kind.RESIGNED, Standing.RESIGNED.reason());
    }
    boolean waits = own.isPresent() || probations.has(selfId, view.nanoTime());
    return waits && !mayLead(view)
        ? obstacle(Obstacle.Kind.ON_PROBATION, Standing.ON_PROBATION.reason())
        : Optional.empty();
  }

  /** Whether this node, whose stalls have this level, could take over from a host in trouble. */
  boolean canStandIn(StallLevel level, ElectionView view) {
    return hiddenObstacle(view).isEmpty()
        && view.ring()
            .instance(selfId)
            .filter(it -> standings(view).canStandIn(it, level))
            .isPresent();
  }

  /** Whether this node could decide on jobs, although its health check keeps it from leading. */
  boolean canTakeCare(ElectionView view) {
    return hiddenObstacle(view).isEmpty()
        && isSelf(standings(view).caretaker(it -> it.id().equals(selfId)));
  }

  /** Whether a leader that has stalled would be replaced by a better one. */
  boolean hasStandIn(ElectionView view) {
    Standings standings = standings(view);
    return electorate(view)
        .hasAny(it -> !it.id().equals(selfId) && standings.canStandIn(it, StallLevel.of(it)));
  }

  /**
   * Whether this node waits until a suspected leader that keeps stalling is declared dead. Unless
   * it would be a better leader, the two would replace each other in turn.
   */
  boolean waitsFor(Instance leader, ElectionView view) {
    StallLevel own = view.ring().instance(selfId).map(StallLevel::of).orElse(StallLevel.STEADY);
    return StallLevel.of(leader) != StallLevel.STEADY && !canStandIn(own, view);
  }

  private boolean mayLead(ElectionView view) {
    return view.ring()
        .instance(selfId)
        .filter(Electorate::isCandidate)
        .filter(standings(view)::mayLead)
        .isPresent();
  }

  private Optional<Obstacle> hiddenObstacle(ElectionView view) {
    if (view.ownTrouble().isPresent()) {
      return view.ownTrouble();
    }
    if (heartbeatRefused) {
      return obstacle(Obstacle.Kind.HEARTBEAT_REFUSED, "the store did not take its last heartbeat");
    }
    boolean failing = view.ring().instance(selfId).filter(Electorate::mayTakeCare).isPresent();
    // An instance that has given way is on this side too, and doesn't lead.
    int visible =
        failing ? electorate(view).reachable() : electorate(view).visible() + electorate.givenWay();
    return minVisible > 0 && visible < minVisible
        ? obstacle(
            Obstacle.Kind.TOO_FEW_VISIBLE,
            "sees %d instance%s, min_visible is %d"
                .formatted(visible, visible == 1 ? "" : "s", minVisible))
        : Optional.empty();
  }

  private static Optional<Obstacle> obstacle(Obstacle.Kind kind, String text) {
    return Optional.of(new Obstacle(kind, text));
  }

  /** The instance that should claim the lead, as the leader or else as the caretaker. */
  Optional<Instance> chosen(ElectionView view) {
    return chosenLeader(view)
        .or(() ->
            standings(view)
                .caretaker(it -> !it.id().equals(selfId) || hiddenObstacle(view).isEmpty()));
  }

  private Optional<Instance> chosenLeader(ElectionView view) {
    return obstacle(view).isEmpty() ? standings(view).leader(any -> true) : successor(view);
  }

  /** The instance that should lead if this node can't. */
  Optional<Instance> successor(ElectionView view) {
    return standings(view).leader(instance -> !instance.id().equals(selfId));
  }

  /** Whether this node should lead. */
  boolean isChosen(ElectionView view) {
    return isSelf(chosen(view));
  }

  /** Another node can have registered an instance with the same id. */
  private boolean isSelf(Optional<Instance> instance) {
    return instance
        .filter(found -> found.id().equals(selfId))
        .map(found -> found.desc().origin().node())
        .filter(owner -> !owner.known() || owner.equals(node))
        .isPresent();
  }

  /** See {@link Standings#placeBehind}. */
  OptionalInt placeBehind(String holder, ElectionView view) {
    return hiddenObstacle(view).isPresent()
        ? OptionalInt.empty()
        : standings(view).placeBehind(holder, selfId);
  }

  /** How many instances of other ring-daemons this node can reach. */
  int othersReachable(ElectionView view) {
    return electorate(view).othersReachable(selfId);
  }

  /** Why this node must stop leading under {@code claim}; empty if it may continue. */
  Optional<String> reasonToStop(Claim claim, ElectionView view) {
    if (!view.held().equals(Optional.of(claim))) {
      return Optional.of("another claimed with epoch " + view.record().epoch());
    }
    if (probations.heldByCaretaker()) {
      return isChosen(view)
          ? Optional.empty()
          : Optional.of("it is no longer needed as the caretaker, or can't be it");
    }
    Optional<Instance> own = view.ring().instance(selfId);
    if (own.filter(instance -> instance.state() == InstanceState.ACTIVE).isEmpty()) {
      return Optional.of("its instance is no longer ACTIVE");
    }
    if (!own.get().health().well()) {
      return Optional.of("its instance isn't healthy: " + own.get().health().detail());
    }
    return obstacle(view)
        .map(reason -> reason.needsRepair() ? reason.text() : "it " + reason.text())
        .or(() ->
            chosenLeader(view)
                .filter(instance -> !instance.id().equals(selfId))
                .map(instance -> instance.id() + " should lead now"));
  }

  /**
   * What this node must write into the leader record: an abstention while it has a reason that
   * others can't see, repeated until that ends; then its withdrawal, repeated until the record
   * shows it. A node that hears of an old abstention late, after a partition, would count it from
   * its arrival.
   *
   * @param active whether this node takes part in the election
   */
  Optional<Abstention> toWrite(ElectionView view, boolean active) {
    long elapsed = view.nanoTime() - lastAbstention;
    boolean isUnable = hiddenObstacle(view).isPresent();
    boolean isRecovering = isRecovering(view);
    if (isUnable || isRecovering || isStalling(view)) {
      if (abstains ? elapsed > REPEAT.toNanos() : active && (isRecovering || isAwaited(view))) {
        abstains = true;
        // It replaces the abstention of a probation, so it must last as long.
        Duration lasts =
            Collections.max(List.of(ABSTENTION, probations.left(selfId, view.nanoTime())));
        return write(lasts, view).map(it -> isUnable ? it : it.asLastResort());
      }
      return Optional.empty();
    }
    abstains = false;
    return elapsed > REPEAT_WITHDRAWAL.toNanos() && mustWithdraw(view)
        ? write(Duration.ZERO, view)
        : Optional.empty();
  }

  /**
   * Whether this node must wait because it was unhealthy as the leader. Others know that only if
   * its bad health has reached them before the end of its claim. While no instance is a candidate,
   * it says nothing, so that it stays the first choice as the caretaker.
   */
  private boolean isRecovering(ElectionView view) {
    return probations.isRecovering(selfId, view.nanoTime()) && electorate(view).hasAny(any -> true);
  }

  /** Whether the others, who can't see this node's obstacle, expect it to claim the lead. */
  private boolean isAwaited(ElectionView view) {
    Standings standings = standings(view);
    return isSelf(standings.leader(any -> true).or(() -> standings.caretaker(any -> true)));
  }

  /**
   * Whether the record has an abstention of this node that no longer has a reason.
   *
   * <p>On a long probation it always has one: the record may still show an expired abstention while
   * the next is written. A short probation writes none, and is renewed while this node sees few
   * others. An expired abstention is withdrawn then, or a peer that heard of it late would pass
   * this node over when both probations end, and both would claim.
   */
  private boolean mustWithdraw(ElectionView view) {
    Abstention last = view.record().abstentions().get(selfId);
    if (last == null || last.until() <= last.since()) {
      return false;
    }
    return abstentions
        .of(selfId, view)
        .map(running -> running.epoch() == 0 && !probations.has(selfId, view.nanoTime()))
        .orElseGet(() -> !probations.has(selfId, view.nanoTime() + SHORT_PROBATION.toNanos()));
  }

  private Optional<Abstention> write(Duration lasts, ElectionView view) {
    lastAbstention = view.nanoTime();
    return Optional.of(Abstention.from(view.wall(), lasts, 0));
  }
}
