package io.ringdaemon.feature.drain;

import io.ringdaemon.daemon.runtime.ApplicationRings;
import io.ringdaemon.daemon.runtime.RingRuntime;
import io.ringdaemon.election.Majority;
import io.ringdaemon.member.RingMember;
import io.ringdaemon.model.InstanceDesc.Origin;
import io.ringdaemon.registration.Registrar;
import io.ringdaemon.ring.Operation;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.web.Feature;
import io.ringdaemon.web.RingStatus;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * How far a drain has come, one sentence each.
 *
 * @param remaining what is worth waiting for
 * @param warnings why it isn't safe to turn the host off
 * @param unconfirmed see {@link Handovers}
 */
record DrainProgress(List<String> remaining, List<String> warnings, List<String> unconfirmed) {
  /** No work moves without a leader, so a drain gives up after this time without one. */
  private static final Duration MAX_WITHOUT_LEADER = Duration.ofSeconds(60);

  /** What a host does that isn't drained. */
  static DrainProgress ofWork(Collection<RingRuntime> rings, List<Feature> features) {
    List<String> work = new ArrayList<>();
    rings.forEach(ring -> work.addAll(ring.work()));
    features.forEach(feature -> work.addAll(feature.work()));
    List<String> stranded = new ArrayList<>();
    features.forEach(feature -> stranded.addAll(feature.strandedWork()));
    return new DrainProgress(work, stranded, new ArrayList<>());
  }

  /** On the loop. {@code waited}: since the drain was last asked for. */
  static DrainProgress ofDrain(
      Collection<RingRuntime> rings,
      List<Feature> features,
      ApplicationRings applications,
      Duration waited) {
    // What remains would be judged by an old copy, and waiting for it would never end.
    List<String> obstacles =
        rings.stream()
            .flatMap(
                ring ->
                    ring.obstacleToDrain().or(() -> withoutLeader(ring.status(), waited)).stream())
            .toList();
    if (!obstacles.isEmpty()) {
      return new DrainProgress(List.of(), obstacles, List.of());
    }
    DrainProgress progress = ofWork(rings, features);
    rings.forEach(progress::addRing);
    Handovers handovers =
        Handovers.of(
            applications.views(),
            applications.registrar().map(Registrar::unfinishedHandovers).orElse(List.of()),
            applications.loading(),
            waited);
    progress.remaining.addAll(handovers.remaining());
    progress.warnings.addAll(handovers.warnings());
    progress.unconfirmed.addAll(handovers.unconfirmed());
    return progress;
  }

  private static boolean lacksOtherLeader(RingStatus ring) {
    return ring.needsLeader() && (ring.leader().isEmpty() || ring.selfLeads());
  }

  private static Optional<String> withoutLeader(RingStatus ring, Duration waited) {
    return ring.leadership()
        .filter(it -> lacksOtherLeader(ring) && waited.compareTo(MAX_WITHOUT_LEADER) >= 0)
        .filter(it -> it.since().plus(MAX_WITHOUT_LEADER).isBefore(ring.now()))
        .map(
            it ->
                "No other host has led the ring %s for %d s, so no work can move."
                    .formatted(ring.name(), MAX_WITHOUT_LEADER.toSeconds()));
  }

  private void addRing(RingRuntime runtime) {
    RingMember member = runtime.member();
    Ring ring = member.ring();
    if (member.lifecycler().isPresent()
        && ring.instances().stream()
            .noneMatch(
                one -> one.serves(Operation.LIVE) && !one.id().equals(member.config().selfId()))) {
      warnings.add("No other instance of the ring " + ring.name() + " can take over.");
    } else if (member.election().isPresent() && lacksOtherLeader(runtime.status())) {
      remaining.add("No other host leads the ring " + ring.name() + " yet.");
    }
    if (member.majority().isPresent()) {
      Majority votes = member.majority().get();
      Majority.Departure departure = votes.departure(leaving(ring));
      if (departure.undecided()) {
        remaining.add("The other voters of the ring " + ring.name() + " aren't ready yet.");
      }
      for (String warning : departure.warnings()) {
        warnings.add(
            "The ring %s needs %d voters, and %s.".formatted(ring.name(), votes.needed(), warning));
      }
    }
  }

  /** The nodes that are restarting or drained. */
  private static Set<String> leaving(Ring ring) {
    return ring.instances().stream()
        .map(one -> one.desc().origin())
        .filter(it -> it.restart().isPresent() || it.failingCheck().equals(Origin.DRAINED))
        .map(it -> it.node().name())
        .collect(Collectors.toSet());
  }
}
