package io.ringdaemon.election;

import io.ringdaemon.election.LeaderRecord.Abstention;
import io.ringdaemon.model.InstanceState;
import io.ringdaemon.ring.Instance;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Who should lead, in one view of the ring. Each candidate ({@link Electorate#isCandidate}) has one
 * {@link Standing}, and the policy chooses among those that are ready. If all were paused, they all
 * abstain and would wait for each other. So it then chooses among the last resorts.
 *
 * <p>Pure. Valid until the view, a probation or an abstention changes.
 */
final class Standings {
  /** An instance that has been JOINING for this long waits for its check, not for its peers. */
  private static final Duration WAITS_FOR_CHECK = Duration.ofSeconds(10);

  private static final int MAX_PLACE = 6;

  private final ElectionView view;
  private final Electorate electorate;
  private final Probations probations;
  private final Abstentions abstentions;
  private final Predicate<Instance> barred;

  /** The standing that an instance needs to lead. */
  private final Standing needed;

  Standings(
      ElectionView view,
      Electorate electorate,
      Probations probations,
      Abstentions abstentions,
      Predicate<Instance> barred) {
    this.view = view;
    this.electorate = electorate;
    this.probations = probations;
    this.abstentions = abstentions;
    this.barred = barred;
    // A suspected instance may be the leader, so no last resort is needed yet.
    this.needed =
        electorate.hasSuspects() || electorate.hasAny(it -> byItself(it) == Standing.READY)
            ? Standing.READY
            : Standing.LAST_RESORT;
  }

  Standing of(Instance instance) {
    Standing own = byItself(instance);
    return own == needed && givesWay(instance) ? Standing.STALLING : own;
  }

  /** The standing of an instance before its stalls are compared with those of others. */
  private Standing byItself(Instance instance) {
    String id = instance.id();
    if (barred.test(instance)) {
      return Standing.BARRED;
    }
    if (view.voted() && !ElectionView.asksVoters(instance)) {
      return Standing.WITHOUT_VOTERS;
    }
    Optional<Abstention> abstention = abstentions.of(id, view);
    if (abstention.isEmpty() || probations.skips(id)) {
      return probations.standing(id, view.nanoTime());
    }
    if (abstentions.isLastResort(id, view)) {
      return Standing.LAST_RESORT;
    }
    if (abstention.get().epoch() > 0) {
      return Standing.RESIGNED;
    }
    return abstention.get().lastResort() ? Standing.ON_PROBATION : Standing.ABSTAINING;
  }

  /** Why the policy's first choice may not lead, by its ID; empty if it may. */
  Map<String, String> passedOver() {
    return electorate
        .first()
        .filter(first -> !mayLead(first))
        .map(
            first -> Map.of(first.id(), (givesWay(first) ? Standing.STALLING : of(first)).reason()))
        .orElse(Map.of());
  }

  boolean mayLead(Instance instance) {
    return of(instance) == needed;
  }

  /** Whether an instance may lead, or only its stalls keep it from that. */
  boolean isAvailable(Instance instance) {
    return byItself(instance) == needed;
  }

  /** The policy's choice among the instances that may lead, and are {@code able}. */
  Optional<Instance> leader(Predicate<Instance> able) {
    return electorate.choose(view, able.and(this::mayLead));
  }

  /**
   * While any daemon is over its budget for stalls, one that isn't steady doesn't replace the
   * leader, and leaves a vacant lead to a steadier one. The steadiest never gives way, so the lead
   * doesn't stay vacant. The leader decides for itself.
   */
  boolean givesWay(Instance instance) {
    StallLevel level = StallLevel.of(instance);
    if (level == StallLevel.STEADY || !electorate.hasAnyOverBudget()) {
      return false;
    }
    return view.held()
        .flatMap(view::holder)
        .filter(leader -> Electorate.isCandidate(leader) && isAvailable(leader))
        .map(leader -> !leader.id().equals(instance.id()))
        .orElseGet(() -> hasSteadierThan(level));
  }

  /**
   * Whether an instance can take over from a host in trouble: it is a steady candidate that may
   * lead, or will after a short wait.
   */
  boolean canStandIn(Instance instance, StallLevel level) {
    return Electorate.isCandidate(instance)
        && level == StallLevel.STEADY
        && switch (byItself(instance)) {
          case READY, LAST_RESORT, ON_PROBATION, RECOVERING -> true;
          case STALLING, SKIPPED, RESIGNED, ABSTAINING, WITHOUT_VOTERS, BARRED -> false;
        };
  }

  boolean hasSteadierThan(StallLevel level) {
    return electorate.hasAny(it -> isAvailable(it) && StallLevel.of(it).compareTo(level) < 0);
  }

  /** Who should be the caretaker if nobody may lead, among the instances that are {@code able}. */
  Optional<Instance> caretaker(Predicate<Instance> able) {
    Predicate<Instance> joined =
        able.and(it -> it.state() == InstanceState.ACTIVE || waitsForCheck(it));
    Set<Standing> trusted = Set.of(Standing.READY, Standing.RECOVERING);
    return electorate
        .chooseCaretaker(view, joined.and(it -> trusted.contains(byItself(it))))
        .or(() ->
            electorate.chooseCaretaker(
                view, joined.and(it -> byItself(it) == Standing.LAST_RESORT)));
  }

  private boolean waitsForCheck(Instance joining) {
    return Duration.between(joining.stateSince(), view.wall()).abs().compareTo(WAITS_FOR_CHECK) > 0;
  }

  /**
   * How many others would lead before an instance if {@code holder} were gone; empty if it can't
   * lead, or if there are too many. Those that would lead only if no other can come last.
   */
  OptionalInt placeBehind(String holder, String id) {
    Set<Standing> reserve = Set.of(Standing.STALLING, Standing.LAST_RESORT);
    List<Predicate<Instance>> ranks =
        List.of(this::mayLead, it -> !mayLead(it) && reserve.contains(of(it)));
    int ahead = 0;
    for (Predicate<Instance> rank : ranks) {
      for (Instance candidate : electorate.candidates()) {
        if (rank.test(candidate) && !candidate.id().equals(holder)) {
          if (candidate.id().equals(id)) {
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
}
