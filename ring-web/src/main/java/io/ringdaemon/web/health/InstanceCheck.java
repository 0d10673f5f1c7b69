package io.ringdaemon.web.health;

import io.ringdaemon.model.InstanceState;
import io.ringdaemon.ring.Health;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.Finding.Level;
import io.ringdaemon.web.ProblemCode;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Reports the instances that are neither healthy nor down. */
final class InstanceCheck extends RingCheck {
  InstanceCheck(Facts facts) {
    super(facts);
  }

  @Override
  void check() {
    failing();
    waiting();
    suspects();
    unheard();
    clocks();
    moving();
  }

  private void failing() {
    List<Instance> failing =
        with(Status.FAILING).stream().filter(one -> !waitsForCheck(one)).toList();
    List<Instance> drained = with(Status.DRAINED);
    if (!drained.isEmpty()) {
      findings.add(
          new Finding(
                  ProblemCode.HOST_DRAINED,
                  Level.WARNING,
                  drained.size() + " drained",
                  "Drained for maintenance: " + names(drained) + ".",
                  "Drained instances take no work.",
                  "Afterwards, run \"ring-daemon drain --undo\" there.")
              .about(hosts(drained)));
    }
    if (!failing.isEmpty()) {
      boolean single = failing.size() == 1;
      findings.add(
          new Finding(
                  ProblemCode.INSTANCE_FAILING,
                  Level.WARNING,
                  failing.size() + " failing",
                  names(failing)
                      + (ofApplications
                          ? (single ? " is failing." : " are failing.")
                          : single
                              ? " is failing its health check."
                              : " are failing their health checks."),
                  (single
                          ? Wording.capital(Wording.sentence(failing.getFirst().health().detail()))
                              + ". "
                          : "")
                      + (onlyElects
                          ? "A failing instance can't lead."
                          : (replicas.lookups()
                                  ? "Other instances handle "
                                  : "No instance handles ")
                              + (single ? "its" : "their")
                              + " keys."),
                  "Check the application behind " + (single ? "it." : "them."))
              .about(hosts(failing)));
    }
  }

  private void waiting() {
    List<Instance> waiting =
        with(Status.FAILING).stream().filter(InstanceCheck::waitsForCheck).toList();
    if (!waiting.isEmpty()) {
      boolean single = waiting.size() == 1;
      findings.add(
          new Finding(
                  ProblemCode.INSTANCE_FAILING,
                  Level.WARNING,
                  waiting.size() + " waiting",
                  names(waiting)
                      + (single
                          ? " stays JOINING until its health check passes."
                          : " stay JOINING until their health checks pass."),
                  single
                      ? Wording.capital(Wording.sentence(waiting.getFirst().health().detail()))
                          + ". It handles no keys until then."
                      : "They handle no keys until then.",
                  "Start or repair the application behind " + (single ? "it." : "them."))
              .about(hosts(waiting)));
    }
  }

  /** A process that has registered itself has no checks, and says when it is ready. */
  private static boolean waitsForCheck(Instance failing) {
    return failing.state() == InstanceState.JOINING && failing.desc().registrant().isEmpty();
  }

  private void suspects() {
    List<Instance> suspects = with(Status.SUSPECT).stream().filter(one -> !isUnheard(one)).toList();
    if (!suspects.isEmpty()) {
      boolean single = suspects.size() == 1;
      findings.add(
          new Finding(
                  ProblemCode.HOST_SUSPECT,
                  Level.WARNING,
                  suspects.size() + " suspect",
                  names(suspects) + (single ? " isn't answering." : " aren't answering."),
                  onlyElects
                      ? "A suspect can't lead."
                      : (single ? "It still owns its" : "They still own their")
                          + " keys, but can't lead.",
                  "Wait a few seconds. %s will recover or be marked as down."
                      .formatted(single ? "It" : "They"))
              .about(hosts(suspects)));
    }
  }

  /** This node can't tell whether they are down. */
  private void unheard() {
    List<Instance> unheard = ring.instances().stream().filter(InstanceCheck::isUnheard).toList();
    if (!unheard.isEmpty()) {
      add(
          ProblemCode.HOST_SUSPECT,
          Level.WARNING,
          unheard.size() + " suspect",
          "Waiting for heartbeats of " + names(unheard) + ".",
          "This node may have missed some, so it can't tell yet whether %s up."
              .formatted(unheard.size() == 1 ? "it is" : "they are"),
          "If this takes longer than 10 minutes, check that "
              + (status.gossipKey().isPresent()
                  ? "the other members can connect to this node's gossip address."
                  : "the store takes writes."));
    }
  }

  private static boolean isUnheard(Instance instance) {
    return instance.health().reason().equals(Optional.of(Health.Reason.UNHEARD));
  }

  private void clocks() {
    List<Instance> off = ring.instances().stream().filter(Instance::clockOff).toList();
    long others = ring.instances().stream().filter(one -> !status.isLocal(one)).count();
    if (off.size() > 1 && off.size() > others / 2) {
      add(
          ProblemCode.CLOCK_WRONG,
          Level.WARNING,
          "clock skew",
          "The clock of this node is probably wrong.",
          "It differs from the clocks of " + names(off) + ". Health checks aren't affected.",
          "Check time synchronization on this host first (chronyc tracking, timedatectl).");
    } else if (!off.isEmpty()) {
      findings.add(
          new Finding(
                  ProblemCode.CLOCK_WRONG,
                  Level.WARNING,
                  "clock skew",
                  "The clock of " + names(off) + " differs from this node's.",
                  "Its timestamps are wrong. Health checks aren't affected.",
                  "Check time synchronization on both hosts (chronyc tracking, timedatectl).")
              .about(hosts(off)));
    }
  }

  private void moving() {
    for (Status moving :
        List.of(
            Status.RESTARTING, Status.LEAVING, Status.READONLY, Status.JOINING, Status.PENDING)) {
      List<Instance> found = with(moving);
      if (!found.isEmpty()) {
        boolean single = found.size() == 1;
        add(
            ProblemCode.INFO,
            Level.NOTICE,
            "",
            names(found) + (single ? " is " : " are ") + moving.word() + ".",
            ofApplications ? effectOnApplications(moving) : effect(moving, found),
            "");
      }
    }
    if (status.phase().filter(InstanceState.PENDING.name()::equals).isPresent()
        && ring.instance(status.selfId()).isEmpty()) {
      add(
          ProblemCode.INFO,
          Level.NOTICE,
          "",
          "This node hasn't joined the ring yet.",
          "It owns no keys.",
          "/ready says why.");
    }
  }

  private long secondsToObserve(Instance own) {
    Duration observed = Duration.between(own.stateSince(), status.now());
    return Math.max(1, status.observePeriod().minus(observed).toSeconds());
  }

  private static String effectOnApplications(Status moving) {
    return switch (moving) {
      case RESTARTING -> "Only the daemon restarts. No key moves.";
      case LEAVING -> "A process that leaves hands its keys over first.";
      default -> "A new process fetches its keys, and serves once it says that it is ready.";
    };
  }

  private String effect(Status moving, List<Instance> found) {
    String who = found.size() == 1 ? "It" : "They";
    String ending = found.size() == 1 ? "s" : "";
    if (onlyElects && moving != Status.JOINING) {
      return who + " can't lead meanwhile.";
    }
    // Each daemon knows only its own observe period.
    if (moving == Status.JOINING && !found.stream().allMatch(status::speaksFor)) {
      return "%s start%s serving once ACTIVE, after checking that no other instance claims the same tokens."
          .formatted(who, ending);
    }
    return switch (moving) {
      case RESTARTING ->
          "%s keep%s %s keys meanwhile, but can't lead."
              .formatted(who, ending, ending.isEmpty() ? "their" : "its");
      case LEAVING, READONLY ->
          "%s still serve%s reads. Writes go to other instances.".formatted(who, ending);
      case JOINING ->
          "It starts serving in about %d s, after checking that no other instance claims the same tokens."
              .formatted(secondsToObserve(found.getFirst()));
      default -> who + (ending.isEmpty() ? " have" : " has") + " no tokens yet.";
    };
  }
}
