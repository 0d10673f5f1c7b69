package io.ringdaemon.web.health;

import io.ringdaemon.election.Leadership;
import io.ringdaemon.election.Obstacle;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.Finding.Level;
import io.ringdaemon.web.ProblemCode;
import io.ringdaemon.web.RingStatus;
import java.time.Duration;
import java.util.List;

/** Reports that a ring has no leader, and why. */
final class LeaderCheck extends RingCheck {
  /** How long an election takes at most, as a rule. */
  private static final Duration ELECTION = Duration.ofSeconds(10);

  /** A suspicion is refuted within this time, unless it is right. */
  private static final Duration REFUTATION = Duration.ofSeconds(2);

  LeaderCheck(Facts facts) {
    super(facts);
  }

  @Override
  void check() {
    // The elections of applications report their own problems.
    if (ofApplications || status.leadership().isEmpty() || status.leaderId().isPresent()) {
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
              "Work that only the leader does has stopped.",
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
                candidates && !electing ? Level.ALARM : Level.WARNING,
                "no leader",
                "No leader for " + Wording.age(age) + ".",
                2 * down.size() > size
                    ? "This host reaches few others, so they may have a leader and go on working. Here, jobs, pools and the leader's work have stopped."
                    : "Jobs, pools, elections and the leader's own work have stopped.",
                (!candidates
                        ? "No instance is ready to lead yet."
                            + (with(Status.FAILING).isEmpty()
                                ? ""
                                : " If the health check tests a program that only the leader runs, use \"ring-daemon job --check\" instead.")
                        : electing
                            ? "A new leader usually takes over within seconds."
                            : "Check the ring's events.")
                    + obstacle)
            .about(hostsThatCostTheLeader(leadership)));
  }

  private List<String> hostsThatCostTheLeader(Leadership leadership) {
    if (leadership.obstacle().filter(it -> it.kind() == Obstacle.Kind.NO_MAJORITY).isPresent()) {
      return status.voters().stream()
          .filter(voter -> !voter.problem().isEmpty())
          .map(voter -> RingStatus.hostOf(voter, ring))
          .toList();
    }
    return status.predecessor().flatMap(before -> down(before.leaderId())).stream()
        .map(Instance::host)
        .toList();
  }
}
