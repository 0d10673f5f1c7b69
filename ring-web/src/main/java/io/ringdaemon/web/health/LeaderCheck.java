package io.ringdaemon.web.health;

import io.ringdaemon.election.Leadership;
import io.ringdaemon.election.Majority.VoterStatus;
import io.ringdaemon.election.Obstacle;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.Finding.Level;
import io.ringdaemon.web.ProblemCode;
import io.ringdaemon.web.RingStatus;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/** Reports that a ring has no leader, and why. */
final class LeaderCheck extends RingCheck {
  /** How long an election takes at most, as a rule. */
  private static final Duration ELECTION = Duration.ofSeconds(10);

  /** A suspicion is refuted within this time, unless it is right. */
  private static final Duration REFUTATION = Duration.ofSeconds(2);

  static final String STOPPED_UNLESS_CUT_OFF =
      "Work has stopped on this host. It can't tell whether it is only cut off; if not, all work has stopped.";

  /** With these obstacles, this host may not hear of a leader. */
  private static final Set<Obstacle.Kind> OUT_OF_TOUCH =
      EnumSet.of(
          Obstacle.Kind.CLUSTER_NOT_FOUND,
          Obstacle.Kind.CUT_OFF,
          Obstacle.Kind.HEARTBEAT_REFUSED,
          Obstacle.Kind.TOO_FEW_VISIBLE);

  LeaderCheck(Facts facts) {
    super(facts);
  }

  @Override
  void check() {
    // The elections of applications report their own problems.
    if (ofApplications
        || status.leadership().isEmpty()
        || status.leaderId().isPresent()
        || status.awaitsSetup()) {
      return;
    }
    Leadership leadership = status.leadership().get();
    boolean candidates = with(Status.HEALTHY).stream().anyMatch(one -> one.desc().ofRingDaemon());
    if (!candidates && starting()) {
      return; // the first leader follows once an instance is active
    }
    if (leadership.isClaimedBySelf()) { // "since" is the start of its lead, not of the lapse
      findings.add(
          new Finding(
              ProblemCode.NO_LEADER,
              Level.WARNING,
              "no leader",
              "This daemon is late in confirming its lead.",
              "New work waits, and running work goes on until its lease ends.",
              "If that lasts, check the load of its host, and the ring's events."));
      return;
    }
    Duration age = Duration.between(leadership.since(), now);
    boolean electing = age.compareTo(ELECTION) < 0;
    if (age.compareTo(REFUTATION) < 0 && !with(Status.SUSPECT).isEmpty()) {
      return; // the leader may only have stalled, and the suspect has a finding of its own
    }
    String obstacle =
        leadership
            .obstacle()
            .map(it -> " This node can't lead: " + Wording.sentence(it.text()) + ".")
            .orElse("");
    findings.add(
        new Finding(
                ProblemCode.NO_LEADER,
                electing ? Level.WARNING : Level.ALARM,
                "no leader",
                "No leader for " + Wording.age(age) + ".",
                electing
                    ? "New work waits, and running work goes on until its lease ends."
                    : mayBeLedElsewhere(status)
                        ? STOPPED_UNLESS_CUT_OFF
                        : "Jobs, pools, elections and the leader's own work have stopped.",
                action(candidates, electing) + obstacle)
            .about(hostsThatCostTheLeader(leadership))
            .stoppingWorkIf(!electing));
  }

  private String action(boolean candidates, boolean electing) {
    if (!electing && lacksVoters(status)) {
      return "Start the missing voters, or repair the network. If most are gone for good, see docs/voters-reference.md.";
    }
    if (!electing && status.own().store()) {
      return "Repair the store, or this host's path to it.";
    }
    if (!candidates) {
      return "No instance is ready to lead yet."
          + (with(Status.FAILING).isEmpty()
              ? ""
              : " If the health check tests a program that only the leader runs, use \"ring-daemon job --check\" instead.");
    }
    return electing
        ? "A new leader usually takes over within seconds."
        : "Check the ring's events.";
  }

  /** For a ring in which this host sees no leader: whether one may lead out of its reach. */
  static boolean mayBeLedElsewhere(RingStatus status) {
    return 2 * countDown(status) >= status.ring().instances().size()
        || lacksVoters(status)
        || status.own().store()
        || status
            .leadership()
            .flatMap(Leadership::obstacle)
            .filter(it -> OUT_OF_TOUCH.contains(it.kind()))
            .isPresent();
  }

  static long countDown(RingStatus status) {
    return status.ring().instances().stream().filter(it -> Status.of(it) == Status.DOWN).count();
  }

  /** Whether the ring has voters, and no majority of them answers this host. */
  static boolean lacksVoters(RingStatus status) {
    long missing = status.voters().stream().filter(it -> !it.problem().isEmpty()).count();
    return missing > 0 && 2 * missing >= status.voters().size();
  }

  private List<String> hostsThatCostTheLeader(Leadership leadership) {
    if (leadership.obstacle().filter(it -> it.kind() == Obstacle.Kind.NO_MAJORITY).isPresent()) {
      return status.voters().stream()
          .filter(voter -> !voter.problem().isEmpty())
          .map(VoterStatus::node)
          .toList();
    }
    return status.predecessor().flatMap(before -> down(before.leaderId())).stream()
        .map(Instance::host)
        .toList();
  }
}
