package io.ringdaemon.election;

import io.ringdaemon.election.LeaderRecord.Claim;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.ring.Instance;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The instances that must wait before they lead, by what this node has seen of them. Other nodes
 * may have seen something else. Pure, confined to the loop. <b>Bounds:</b> three entries per
 * instance.
 */
final class Probations {
  /** When a probation ends, in elapsed time, and the process whose bad health began it. */
  private record Recovery(long until, NodeLife process) {
    Recovery extended(Recovery later) {
      return new Recovery(later.until, process);
    }
  }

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
        add(id, Eligibility.PROBATION, view.nanoTime());
      }
      boolean mustRecover = holder.equals(Optional.of(id)) || has(id, view.nanoTime());
      NodeLife process = instance.desc().origin().node();
      if (mustRecover && !instance.health().well()) {
        var recovery = new Recovery(view.nanoTime() + Eligibility.PROBATION.toNanos(), process);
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

  /** Has no effect if the instance is already on probation for longer. */
  void add(String id, Duration duration, long nanoTime) {
    probation.merge(id, nanoTime + duration.toNanos(), Math::max);
  }

  /** Not positive if the instance has no probation. */
  Duration left(String id, long nanoTime) {
    return Duration.ofNanos(probation.getOrDefault(id, nanoTime) - nanoTime);
  }

  /** The instance leads although it was on probation, because nobody else can. */
  void end(String id) {
    probation.remove(id);
    recovering.remove(id);
  }

  /** Whether the current claim is that of a caretaker. */
  boolean heldByCaretaker() {
    return heldByCaretaker;
  }

  /** Skips an instance until its next heartbeat, and then puts it on probation. */
  void skip(Instance instance) {
    skipped.put(instance.id(), instance.desc());
  }

  void endSkips() {
    skipped.clear();
  }

  boolean skips(String id) {
    return skipped.containsKey(id);
  }

  /** Whether an instance must wait, for whatever reason. */
  boolean has(String id, long nanoTime) {
    return standing(id, nanoTime) != Standing.READY;
  }

  /** The standing of an instance against which nothing else is known. */
  Standing standing(String id, long nanoTime) {
    if (skips(id)) {
      return Standing.SKIPPED;
    }
    if (probation.getOrDefault(id, nanoTime) - nanoTime > 0) {
      return Standing.ON_PROBATION;
    }
    return isRecovering(id, nanoTime) ? Standing.RECOVERING : Standing.READY;
  }

  boolean isRecovering(String id, long nanoTime) {
    Recovery recovery = recovering.get(id);
    return recovery != null && recovery.until - nanoTime > 0;
  }
}
