package io.ringdaemon.web.health;

import io.ringdaemon.web.Finding;
import io.ringdaemon.web.Finding.Level;
import io.ringdaemon.web.ProblemCode;
import java.util.List;

/** Reports too few replicas for another reason than instances that are down. */
final class ReplicaCheck extends RingCheck {
  /** Two hosts with this default are a usual cluster, which needs no advice. */
  private static final int DEFAULT_REPLICAS = 3;

  ReplicaCheck(Facts facts) {
    super(facts);
  }

  @Override
  void check() {
    if (!down.isEmpty() || starting() || onlyElects) {
      return;
    }
    String more = "Start another instance, or set a lower replication_factor.";
    if (ofApplications && ring.instances().stream().allMatch(Status::isGone)) {
      findings.add(
          new Finding(
                  ProblemCode.TOO_FEW_REPLICAS,
                  Level.ALARM,
                  "lookups failing",
                  "All processes of this ring have died.",
                  "Key lookups are failing.",
                  "Start the application. If it is no longer needed: ring-daemon forget %s --all-unhealthy"
                      .formatted(ring.name()))
              .stoppingWork());
    } else if (!replicas.lookups()) {
      findings.add(
          new Finding(
                  ProblemCode.TOO_FEW_REPLICAS,
                  Level.ALARM,
                  "lookups failing",
                  "Key lookups are failing.",
                  "No instance is healthy and active.",
                  "Start an instance.")
              .stoppingWork());
    } else if (ofApplications) {
      return; // they have no quorums, and ApplicationLayout counts their replicas
    } else if (status.awaitsSetup()) {
      return; // it is alone on purpose
    } else if (size == 1 && !node.secondDaemon().isEmpty() && !status.isDiscovered()) {
      findings.add(
          new Finding(
              ProblemCode.TOO_FEW_REPLICAS,
              Level.NOTICE,
              "",
              "Running with 1 instance.",
              "This node works"
                  + (status.selfLeads() ? " and is the leader" : "")
                  + ", but it has no others to share keys with yet. Start a second one.",
              replicas.wanted() == 1 || !status.usesReplicas()
                  ? ""
                  : "Replicated reads and writes need %d instances. To run a single node, set"
                          .formatted(replicas.needed())
                      + " replication_factor to 1.",
              List.of(),
              node.secondDaemon()));
    } else if (!status.usesReplicas()) {
      return;
    } else if (size < replicas.needed()) {
      findings.add(
          new Finding(
                  ProblemCode.TOO_FEW_REPLICAS,
                  Level.WARNING,
                  "too few instances",
                  "Only %s running.".formatted(Wording.count(size, "instance is", "instances are")),
                  "Key lookups work, but replicated reads and writes need "
                      + replicas.needed()
                      + ".",
                  more)
              .stoppingWork());
    } else if (replicas.lost() > 0 && replicas.wanted() > 1 && !layout.lacksZonesForQuorum()) {
      findings.add(
          new Finding(
                  ProblemCode.TOO_FEW_REPLICAS,
                  Level.WARNING,
                  "too few replicas",
                  "Too few healthy replicas.",
                  "Key lookups work, but " + tooFewReplicas(),
                  "Repair the instances that \"ring-daemon ring %s\" doesn't show as healthy."
                      .formatted(ring.name()))
              .stoppingWork());
    } else if (size < replicas.wanted() && replicas.wanted() > DEFAULT_REPLICAS) {
      add(
          ProblemCode.TOO_FEW_REPLICAS,
          Level.NOTICE,
          "",
          "Healthy, with " + size + " instances.",
          "Keys have %d replicas instead of %d.".formatted(size, replicas.wanted()),
          more);
    }
  }
}
