package io.ringdaemon.gossip.mesh.scalecube;

import io.ringdaemon.collect.BoundedMap;
import io.ringdaemon.proto.Swim;
import io.ringdaemon.proto.SwimRecord;
import io.ringdaemon.proto.SwimRumor;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Another node's suspicion counts here, and is passed on, only after this node's own probe has
 * failed. If the suspect answers, only the suspect is told, so that it refutes. Otherwise a node
 * that was cut off would return with suspicions of healthy hosts, and these would doubt each other.
 *
 * <p>In a large cluster, that rule would make all nodes call a host that has only paused. So there
 * a node doesn't probe if the sender only relays the suspicion of a third node: the sender has
 * confirmed it already. But while another member has been suspected within two minutes, the node
 * probes anyway, because the sender may have been on the other side of a cut.
 *
 * <p>Confined to the loop. <b>Bounds:</b> one suspicion for each reachable member, and 128 probes
 * at once.
 */
final class SuspicionCheck {
  private static final int MAX_PROBES = 128;

  /** How long after a cut TCP may still deliver the suspicions that were sent during it. */
  private static final long AFTER_A_CUT = Duration.ofMinutes(2).toNanos();

  /** A suspicion, and a message that has no other record. */
  private record Held(SwimRecord record, Swim message) {
    Held newer(Held other) {
      return other.record.getIncarnation() > record.getIncarnation() ? other : this;
    }
  }

  private final EngineSupervisor.Parts parts;
  private final World world;
  private final RecordWatch records;
  private final MeshTiming timing;
  private final Consumer<Swim> accept;
  private final Consumer<SwimRecord> tellSuspect;

  // All by member id. The values of the last two are times.
  private final Map<String, Held> waiting = new LinkedHashMap<>();
  private final Map<String, Held> probing = new HashMap<>();
  private final Map<String, Long> failedProbes = BoundedMap.lru(MAX_PROBES);
  private final Map<String, Long> lastSuspects = BoundedMap.lru(2);

  /**
   * @param accept gets a suspicion that was held back and counts now
   * @param tellSuspect gets a suspicion of a member that has answered
   */
  SuspicionCheck(
      EngineSupervisor.Parts parts, Consumer<Swim> accept, Consumer<SwimRecord> tellSuspect) {
    this.parts = parts;
    this.world = parts.world();
    this.records = parts.records();
    this.timing = new MeshTiming(parts.config().pingInterval());
    this.accept = accept;
    this.tellSuspect = tellSuspect;
  }

  /** Returns a peer's valid message without the suspicions that don't count yet. */
  Swim screen(Swim swim) {
    return SwimRecords.keep(
        swim, record -> record.getStatus() != SwimRecord.Status.SUSPECT || counts(swim, record));
  }

  /** This node or another one suspects the member. */
  void onSuspected(String memberId) {
    lastSuspects.put(memberId, world.nanoTime());
  }

  /**
   * The member didn't answer a probe that this node sent for a peer. That peer's suspicion is about
   * to arrive, and needs no second probe.
   */
  void onProbeFailed(String memberId) {
    failedProbes.put(memberId, world.nanoTime());
    finish(memberId, false);
  }

  private boolean counts(Swim swim, SwimRecord record) {
    String id = record.getMember().getId();
    if (!records.accepts(record) || records.suspects(id)) {
      return true; // the transport refuses it, or it changes nothing
    }
    if (id.equals(parts.memberId())) {
      accept.accept(SwimRecords.alone(swim.getSender(), record)); // to be refuted, not passed on
      return false;
    }
    if (!records.wouldSuspect(record)) {
      // Scalecube ignores the suspicion of an unknown member, but would relay it as gossip. It may
      // accept a refuted one: two refutations that arrive together are applied in any order.
      return !swim.hasGossip() && !records.reaches(record.getMember());
    }
    onSuspected(id);
    if (failedLately(id) || (parts.fanout().large() && relayed(swim, record) && !afterACut(id))) {
      return true;
    }
    Swim message =
        swim.hasGossip()
            ? SwimRecords.keep(swim, record::equals)
            : SwimRecords.alone(swim.getSender(), record);
    (probing.containsKey(id) ? probing : waiting).merge(id, new Held(record, message), Held::newer);
    world.loop().execute(this::startProbes);
    return false;
  }

  private boolean failedLately(String id) {
    Long at = failedProbes.get(id);
    return at != null && world.nanoTime() - at < timing.pingInterval().toNanos();
  }

  private static boolean relayed(Swim swim, SwimRecord record) {
    return swim.getGossip().getRumorsList().stream()
        .filter(rumor -> rumor.getRecord().equals(record))
        .map(SwimRumor::getGossiper)
        .anyMatch(gossiper -> !gossiper.equals(swim.getGossip().getFrom()));
  }

  private boolean afterACut(String suspect) {
    long now = world.nanoTime();
    return lastSuspects.entrySet().stream()
        .anyMatch(last -> !last.getKey().equals(suspect) && now - last.getValue() < AFTER_A_CUT);
  }

  private void startProbes() {
    while (probing.size() < MAX_PROBES && !waiting.isEmpty()) {
      Held next = waiting.values().iterator().next();
      String id = next.record.getMember().getId();
      waiting.remove(id);
      if (!records.wouldSuspect(next.record)) {
        continue; // refuted while it waited
      }
      probing.put(id, next);
      parts
          .probes()
          .confirm(
              next.record.getMember(),
              parts.probeTimeout().get(),
              parts.wire(),
              answered -> finish(id, answered));
    }
  }

  private void finish(String id, boolean answered) {
    Held held = probing.remove(id);
    if (held == null) {
      return;
    }
    if (answered) {
      tellSuspect.accept(held.record);
    } else if (records.wouldSuspect(held.record)) {
      accept.accept(held.message);
    }
    world.loop().execute(this::startProbes);
  }
}
