package io.ringdaemon.election;

import io.ringdaemon.election.LeaderRecord.Abstention;
import io.ringdaemon.election.LeaderRecord.Claim;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.InstanceState;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Ring;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Who may lead a ring, who should, and why this node may not.
 *
 * <p>An instance may lead if the ring shows it as a candidate ({@link Electorate#isCandidate}), it
 * doesn't abstain, and it isn't on probation. A leader that was unhealthy is on probation for
 * {@link #PROBATION}; so is this node after it couldn't trust its own view. The policy chooses
 * among these instances.
 *
 * <p>A node may have reasons not to lead that others can't see, for example a full disk. It then
 * writes an abstention into the leader record. Otherwise the others would keep choosing it.
 *
 * <p>A daemon that keeps stalling ({@link StallBudget}) gives way to steadier ones. Older daemons
 * don't know that rule, so it also abstains if they would choose it.
 *
 * <p>If no instance may lead, one whose health check fails claims the lead as the <i>caretaker</i>.
 * It decides on jobs, which don't depend on the application that the check tests, but it isn't
 * reported as the leader. It gives way as soon as another instance may lead, and becomes the leader
 * if its own check passes.
 *
 * <p>Pure: time is passed in. Confined to the loop. <b>Bounds:</b> a few entries per instance.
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
  private static final int MAX_PLACE = 6;

  /** An instance that has been JOINING for this long waits for its check, not for its peers. */
  private static final Duration WAITS_FOR_CHECK = Duration.ofSeconds(10);

  /** An abstention and its arrival time. It lasts from then on, so that clocks aren't compared. */
  private record Received(Abstention abstention, long arrived) {}

  /** When a probation ends, in elapsed time, and the process whose bad health began it. */
  private record Recovery(long until, NodeLife process) {
    Recovery extended(Recovery later) {
      return new Recovery(later.until, process);
    }
  }

  private final String selfId;
  private final NodeLife node;
  private final int minVisible;
  private final Electorate electorate; // use electorate(view), which is up to date

  /** When an instance's probation ends, in elapsed time. */
  private final Map<String, Long> probation = new HashMap<>();

  /**
   * The same for a probation that follows bad health. It doesn't keep an instance from becoming the
   * caretaker.
   */
  private final Map<String, Recovery> recovering = new HashMap<>();

  private Optional<Claim> held = Optional.empty(); // in the last view

  /** Whether the holder of that claim has failed its health check ever since it was first seen. */
  private boolean heldByCaretaker;

  /**
   * Instances that should hold the lock but don't, and their last heartbeat. They are skipped until
   * they write a newer one themselves.
   */
  private final Map<String, InstanceDesc> skipped = new HashMap<>();

  /** Exactly the abstentions of the leader record. */
  private final Map<String, Received> abstentions = new HashMap<>();

  private Predicate<Instance> barred = any -> false;
  private boolean heartbeatRefused;
  private boolean stallsEndLead; // see StallBudget#endsLead
  private boolean abstains; // for a reason that others can't see
  private long lastAbstention; // written by this node, or its withdrawal

  Eligibility(Election.Config config, Ring ring) {
    this.selfId = config.instanceId();
    this.node = config.node();
    this.minVisible = config.minVisible();
    this.electorate = new Electorate(config.policy(), ring);
  }

  /** Must be called when the view has changed: probation starts when an instance has recovered. */
  void onView(ElectionView view) {
    Set<String> watched = new HashSet<>(probation.keySet());
    watched.addAll(recovering.keySet());
    watched.addAll(skipped.keySet());
    heldByCaretaker =
        (heldByCaretaker || !view.held().equals(held))
            && view.held()
                .flatMap(claim -> view.ring().instance(claim.instanceId()))
                .filter(Electorate::mayTakeCare)
                .isPresent();
    held = view.held();
    Optional<String> holder = held.filter(any -> !heldByCaretaker).map(Claim::instanceId);
    holder.ifPresent(watched::add);
    for (String id : watched) {
      Instance instance = view.ring().instance(id).orElse(null);
      if (instance == null) {
        skipped.remove(id);
        continue;
      }
      InstanceDesc lastHeartbeat = skipped.get(id);
      if (lastHeartbeat != null && instance.desc().isOwnWriteAfter(lastHeartbeat)) {
        skipped.remove(id);
        putOnProbation(id, PROBATION, view.nanoTime());
      }
      boolean mustRecover = holder.equals(Optional.of(id)) || onProbation(id, view.nanoTime());
      NodeLife process = instance.desc().origin().node();
      if (mustRecover && !instance.health().well()) {
        var recovery = new Recovery(view.nanoTime() + PROBATION.toNanos(), process);
        recovering.merge(id, recovery, Recovery::extended);
      } else if (held.isEmpty()) {
        // A new process doesn't know of its probation, and claims a lead that is vacant. If this
        // node passed it over, both would claim.
        recovering.computeIfPresent(id, (any, it) -> it.process.equals(process) ? it : null);
      }
    }
    // A caretaker whose check passes again may lead at once, or jobs would be left without anybody.
    held.filter(any -> heldByCaretaker).map(Claim::instanceId).ifPresent(recovering::remove);
    probation.values().removeIf(until -> until - view.nanoTime() <= 0);
    recovering.values().removeIf(it -> it.until - view.nanoTime() <= 0);
  }

  /** Must be called when the leader record has changed. */
  void onRecord(LeaderRecord record, long nanoTime) {
    record
        .abstentions()
        .forEach(
            (id, abstention) -> {
              Received known = abstentions.get(id);
              if (known == null || !known.abstention.equals(abstention)) {
                abstentions.put(id, new Received(abstention, nanoTime));
              }
            });
    abstentions.keySet().retainAll(record.abstentions().keySet());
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

  /** Has no effect if the instance is already on probation for longer. */
  void putOnProbation(String id, Duration duration, long nanoTime) {
    probation.merge(id, nanoTime + duration.toNanos(), Math::max);
  }

  /** Of this node; not positive if it has none. */
  Duration probationLeft(long nanoTime) {
    return Duration.ofNanos(probation.getOrDefault(selfId, nanoTime) - nanoTime);
  }

  /** This node leads although it was on probation, because nobody else can. */
  void endProbation() {
    probation.remove(selfId);
    recovering.remove(selfId);
  }

  /** Whether the current claim is that of a caretaker. */
  boolean heldByCaretaker() {
    return heldByCaretaker;
  }

  /** Skips an instance until its next heartbeat, and then puts it on probation. */
  void skip(Instance instance) {
    skipped.put(instance.id(), instance.desc());
  }

  boolean skips(String id) {
    return skipped.containsKey(id);
  }

  /** See {@link Election#bar}. */
  void bar(Predicate<Instance> unfit) {
    barred = unfit;
  }

  boolean isBarred(Instance instance) {
    return barred.test(instance);
  }

  boolean onProbation(String id, long nanoTime) {
    Recovery recovery = recovering.get(id);
    return isDistrusted(id, nanoTime) || (recovery != null && recovery.until - nanoTime > 0);
  }

  /** On probation for another reason than its health. */
  private boolean isDistrusted(String id, long nanoTime) {
    return skipped.containsKey(id) || probation.getOrDefault(id, nanoTime) - nanoTime > 0;
  }

  /** The abstention that keeps an instance from leading now. */
  Optional<Abstention> abstention(String id, ElectionView view) {
    Received known = abstentions.get(id);
    if (known == null) {
      return Optional.empty();
    }
    Abstention abstention = known.abstention;
    long age = view.nanoTime() - known.arrived;
    long lasts = Duration.ofMillis(abstention.until() - abstention.since()).toNanos();
    // Only the holder of the latest claim can have been asked to resign. Others wait only for a
    // moment, because the owner of the lowest token would otherwise take the lead back at once.
    boolean resigned =
        view.record()
            .claim()
            .filter(it -> it.epoch() == abstention.epoch() && it.instanceId().equals(id))
            .isPresent();
    boolean replaced = abstention.epoch() > 0 && !resigned && age >= PROBATION.toNanos();
    return replaced || age >= lasts ? Optional.empty() : Optional.of(abstention);
  }

  /** Decides which candidates may lead. */
  private Predicate<Instance> eligible(ElectionView view) {
    Predicate<Instance> available = available(view);
    return available.and(instance -> !givesWay(instance, available, view));
  }

  /**
   * While any daemon is over its budget for stalls, one that isn't steady doesn't replace the
   * leader, and leaves a vacant lead to a steadier one. The steadiest never gives way, so the lead
   * doesn't stay vacant. The leader decides for itself, in {@link #stalling}.
   */
  private boolean givesWay(Instance instance, Predicate<Instance> available, ElectionView view) {
    StallLevel level = StallLevel.of(instance);
    if (level == StallLevel.STEADY || !electorate(view).hasAnyOverBudget()) {
      return false;
    }
    return view.held()
        .flatMap(view::holder)
        .filter(available.and(Electorate::isCandidate))
        .map(leader -> !leader.id().equals(instance.id()))
        .orElseGet(
            () -> electorate.hasAny(available.and(it -> StallLevel.of(it).compareTo(level) < 0)));
  }

  /** Present if this node leaves the lead to another, because it stalls. */
  private Optional<Obstacle> stalling(ElectionView view) {
    Instance own = view.ring().instance(selfId).orElse(null);
    if (own == null || StallLevel.of(own) == StallLevel.STEADY) {
      return Optional.empty();
    }
    Predicate<Instance> available = available(view);
    Predicate<Instance> steady = available.and(it -> StallLevel.of(it) == StallLevel.STEADY);
    return givesWay(own, available, view) || (stallsEndLead && electorate(view).hasAny(steady))
        ? obstacle(Obstacle.Kind.STALLING, "keeps stalling, and another node can lead")
        : Optional.empty();
  }

  /**
   * Decides which candidates may lead, whatever their {@link StallLevel}. If all candidates were
   * paused, they all abstain and would wait for each other. So any of them may lead after a moment,
   * unless an instance is suspected, because that one may be the leader.
   */
  private Predicate<Instance> available(ElectionView view) {
    Predicate<Instance> eligible =
        instance ->
            (!view.voted() || ElectionView.asksVoters(instance))
                && !isBarred(instance)
                && abstention(instance.id(), view).isEmpty()
                && !onProbation(instance.id(), view.nanoTime());
    return electorate(view).hasSuspects() || electorate.hasAny(eligible)
        ? eligible
        : instance -> !isBarred(instance) && isLastResort(instance.id(), view);
  }

  private boolean isLastResort(String id, ElectionView view) {
    Received known = abstentions.get(id);
    return known != null
        && !skipped.containsKey(id)
        && abstention(id, view).filter(Abstention::lastResort).isPresent()
        && view.nanoTime() - known.arrived >= SHORT_PROBATION.toNanos();
  }

  /** Why this node may not lead, whether or not the policy chooses it. */
  Optional<Obstacle> obstacle(ElectionView view) {
    Optional<Obstacle> hidden = hiddenObstacle(view).or(() -> stalling(view));
    if (hidden.isPresent()) {
      return hidden;
    }
    Optional<Abstention> own = abstention(selfId, view);
    if (own.filter(it -> it.epoch() > 0).isPresent()) {
      return obstacle(
          Obstacle.Kind.RESIGNED, "was asked to resign; waits for another to lead, at most 30 s");
    }
    boolean waits = own.isPresent() || onProbation(selfId, view.nanoTime());
    return waits && !isEligible(selfId, view)
        ? obstacle(
            Obstacle.Kind.ON_PROBATION, "stepped down or stood still lately, so it waits a while")
        : Optional.empty();
  }

  private boolean isEligible(String id, ElectionView view) {
    return view.ring()
        .instance(id)
        .filter(Electorate::isCandidate)
        .filter(eligible(view))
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
    int visible = failing ? electorate(view).reachable() : electorate(view).visible();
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
        .or(() -> caretaker(view, it -> !it.id().equals(selfId) || hiddenObstacle(view).isEmpty()));
  }

  private Optional<Instance> chosenLeader(ElectionView view) {
    return obstacle(view).isEmpty() ? choose(view, eligible(view)) : successor(view);
  }

  /** Who should be the caretaker if nobody may lead, among the instances that are {@code able}. */
  private Optional<Instance> caretaker(ElectionView view, Predicate<Instance> able) {
    Predicate<Instance> ready =
        able.and(barred.negate())
            .and(it -> !view.voted() || ElectionView.asksVoters(it))
            .and(it -> it.state() == InstanceState.ACTIVE || waitsForCheck(it, view));
    Predicate<Instance> trusted =
        it -> abstention(it.id(), view).isEmpty() && !isDistrusted(it.id(), view.nanoTime());
    return electorate(view)
        .chooseCaretaker(view, ready.and(trusted))
        .or(() -> electorate.chooseCaretaker(view, ready.and(it -> isLastResort(it.id(), view))));
  }

  private static boolean waitsForCheck(Instance joining, ElectionView view) {
    return Duration.between(joining.stateSince(), view.wall()).abs().compareTo(WAITS_FOR_CHECK) > 0;
  }

  /** The instance that should lead if this node can't. */
  Optional<Instance> successor(ElectionView view) {
    return choose(view, eligible(view).and(instance -> !instance.id().equals(selfId)));
  }

  private Optional<Instance> choose(ElectionView view, Predicate<Instance> eligible) {
    return electorate(view).choose(view, eligible);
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

  /**
   * How many others would lead before this node if {@code holder} were gone; empty if it can't
   * lead, or if there are too many. Those that could only lead as the last resort come last.
   */
  OptionalInt placeBehind(String holder, ElectionView view) {
    if (hiddenObstacle(view).isPresent()) {
      return OptionalInt.empty();
    }
    Predicate<Instance> eligible = eligible(view);
    Predicate<Instance> lastResort = available(view).or(it -> isLastResort(it.id(), view));
    int ahead = 0;
    for (Predicate<Instance> rank : List.of(eligible, eligible.negate().and(lastResort))) {
      for (Instance candidate : electorate(view).candidates()) {
        if (rank.test(candidate) && !candidate.id().equals(holder)) {
          if (candidate.id().equals(selfId)) {
            return OptionalInt.of(ahead);
          }
          if (++ahead == MAX_PLACE) {
            return OptionalInt.empty();
          }
        }
      }
    }
    return OptionalInt.empty();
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
    if (heldByCaretaker) {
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
        .or(
            () ->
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
    if (isUnable || stalling(view).isPresent()) {
      if (abstains ? elapsed > REPEAT.toNanos() : active && isAwaited(view)) {
        abstains = true;
        // It replaces the abstention of a probation, so it must last as long.
        Duration lasts = Collections.max(List.of(ABSTENTION, probationLeft(view.nanoTime())));
        return write(lasts, view).map(it -> isUnable ? it : it.asLastResort());
      }
      return Optional.empty();
    }
    abstains = false;
    return elapsed > REPEAT_WITHDRAWAL.toNanos() && mustWithdraw(view)
        ? write(Duration.ZERO, view)
        : Optional.empty();
  }

  /** Whether the others, who can't see this node's obstacle, expect it to claim the lead. */
  private boolean isAwaited(ElectionView view) {
    return isSelf(choose(view, available(view)).or(() -> caretaker(view, any -> true)));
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
    return abstention(selfId, view)
        .map(running -> running.epoch() == 0 && !onProbation(selfId, view.nanoTime()))
        .orElseGet(() -> !onProbation(selfId, view.nanoTime() + SHORT_PROBATION.toNanos()));
  }

  private Optional<Abstention> write(Duration lasts, ElectionView view) {
    lastAbstention = view.nanoTime();
    return Optional.of(Abstention.from(view.wall(), lasts, 0));
  }
}
