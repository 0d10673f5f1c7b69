package io.ringdaemon.web.health;

import io.ringdaemon.partition.OwnerDesc;
import io.ringdaemon.partition.PartitionDesc;
import io.ringdaemon.partition.PartitionRing;
import io.ringdaemon.partition.PartitionState;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.Finding.Level;
import io.ringdaemon.web.Pairing;
import io.ringdaemon.web.PartitionRingStatus;
import io.ringdaemon.web.ProblemCode;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;

/** What is wrong with a partition ring, worst first, with effect and remedy. */
public final class PartitionFindings {
  /** A new partition should have its owners by then. */
  private static final long LONG_PENDING_SECONDS = 120;

  private final PartitionRingStatus status;
  private final PartitionRing ring;
  private final List<Finding> findings = new ArrayList<>();

  private PartitionFindings(PartitionRingStatus status) {
    this.status = status;
    this.ring = status.ring();
  }

  /** Never empty. */
  public static List<Finding> of(PartitionRingStatus status) {
    return new PartitionFindings(status).all();
  }

  private List<Finding> all() {
    if (ring.partitions().isEmpty()) {
      add(
          ProblemCode.INFO,
          Level.NOTICE,
          "",
          "This partition ring has no partitions yet.",
          "Producers have nothing to write to.",
          "Partitions appear when their owners start.");
    } else {
      active();
      pairing();
      unowned();
      pending();
      ownersOfNothing();
    }
    findings.addAll(status.problems());
    status
        .keyHashDiffers()
        .ifPresent(text ->
            add(
                ProblemCode.SETTINGS_DIFFER,
                Level.ALARM,
                "settings differ",
                Wording.sentence(text),
                "",
                ""));
    if (findings.isEmpty()) {
      long active = in(PartitionState.ACTIVE).size();
      add(
          ProblemCode.INFO,
          Level.WELL,
          "",
          "Healthy.",
          active == 1
              ? "The active partition has a healthy owner."
              : "All %,d active partitions have a healthy owner.".formatted(active),
          "");
    }
    findings.sort(Comparator.comparing(Finding::level).reversed());
    return List.copyOf(findings);
  }

  private void add(
      ProblemCode code, Level level, String tag, String what, String effect, String action) {
    findings.add(new Finding(code, level, tag, what, effect, action));
  }

  private List<Integer> in(PartitionState state) {
    return ring.partitions().stream()
        .filter(partition -> partition.state() == state)
        .map(PartitionDesc::number)
        .toList();
  }

  public static String names(List<Integer> partitions) {
    return (partitions.size() == 1 ? "Partition " : "Partitions ")
        + Wording.names(partitions.stream().map(String::valueOf).toList());
  }

  private void active() {
    if (!in(PartitionState.ACTIVE).isEmpty()) {
      return;
    }
    if (!in(PartitionState.PENDING).isEmpty() && longPending().isEmpty()) {
      add(
          ProblemCode.INFO,
          Level.NOTICE,
          "",
          "No partition is active yet.",
          "New partitions become active when their owners have been there for a while.",
          "");
    } else {
      add(
          ProblemCode.PARTITION_UNSERVED,
          Level.ALARM,
          "nothing active",
          "No partition is active.",
          "Producers can't write.",
          "Activate a partition that has owners.");
    }
  }

  private void pairing() {
    String option = Wording.setDiscovered(status.name(), "ring=NAME");
    if (status.pairing() == Pairing.UNKNOWN) {
      add(
          ProblemCode.RINGS_MISSING,
          status.unowned().isEmpty() ? Level.NOTICE : Level.ALARM,
          status.unowned().isEmpty() ? "" : "owners unknown",
          "The ring of the partitions' owners wasn't found.",
          "This node can't tell whether anybody reads the partitions.",
          "Start the owners, or check that this node can see their ring. To name it, start with "
              + option);
    } else if (status.pairing() == Pairing.GUESSED) {
      add(
          ProblemCode.INFO,
          Level.NOTICE,
          "",
          "The owners are assumed to be in the ring %s.".formatted(status.instances().name()),
          "Other rings have instances with their names too.",
          "To name the right one, start with " + option);
    }
  }

  private void unowned() {
    List<Integer> unowned = status.unowned();
    if (!unowned.isEmpty() && status.pairing() != Pairing.UNKNOWN) {
      Map<Integer, Double> shares = ring.shares();
      double share = unowned.stream().mapToDouble(one -> shares.getOrDefault(one, 0.0)).sum();
      add(
          ProblemCode.PARTITION_UNSERVED,
          Level.ALARM,
          unowned.size() + " unowned",
          names(unowned) + (unowned.size() == 1 ? " has" : " have") + " no healthy owner.",
          "%s of all keys are written there, and nobody reads them."
              .formatted(Wording.percent(share)),
          "Start an owner again. If that takes longer, make "
              + (unowned.size() == 1 ? "the partition" : "them")
              + " inactive, so that producers write elsewhere.");
    }
  }

  private List<Integer> longPending() {
    return ring.partitions().stream()
        .filter(partition -> partition.state() == PartitionState.PENDING)
        .filter(partition ->
            status.now().getEpochSecond() - partition.stateSince() > LONG_PENDING_SECONDS)
        .map(PartitionDesc::number)
        .toList();
  }

  private void pending() {
    List<Integer> waiting = longPending();
    if (!waiting.isEmpty()) {
      add(
          ProblemCode.PARTITION_UNSERVED,
          Level.WARNING,
          waiting.size() + " pending",
          names(waiting) + (waiting.size() == 1 ? " isn't" : " aren't") + " active yet.",
          "Too few owners are there, or the partition is locked.",
          "Start its owners, or activate it by hand.");
    }
  }

  private void ownersOfNothing() {
    List<OwnerDesc> owners = ring.ownersOfNothing();
    if (!owners.isEmpty()) {
      add(
          ProblemCode.PARTITION_UNSERVED,
          Level.WARNING,
          "",
          "%s %s a partition that doesn't exist."
              .formatted(
                  Wording.names(owners.stream().map(OwnerDesc::owner).toList()),
                  owners.size() == 1 ? "owns" : "own"),
          "",
          "Add the partition, or remove the owner.");
    }
  }
}
