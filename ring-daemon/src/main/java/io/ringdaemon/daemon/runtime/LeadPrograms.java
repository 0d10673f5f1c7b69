package io.ringdaemon.daemon.runtime;

import io.ringdaemon.election.Leadership;
import io.ringdaemon.election.WorkLease;
import io.ringdaemon.member.RingMember;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.time.World;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.ProblemCode;
import io.ringdaemon.web.health.Wording;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Reports a program under {@code ring-daemon lead} that runs nowhere, because it waits on other
 * hosts while the leader's host has none. Each daemon announces in its instance whether a program
 * asks it for the leader's lease, so all daemons see the problem.
 *
 * <p><b>Threading:</b> confined to the loop, except {@link #problem}. <b>Bounds:</b> two timers.
 */
final class LeadPrograms {
  /** Outlasts a deploy, and the restart of a program by its supervisor. */
  private static final Duration PATIENCE = Duration.ofSeconds(30);

  /** A program that waits for the lead asks every 10 s. On the leader it asks all the time. */
  private static final Duration MAX_SILENCE = Duration.ofSeconds(15);

  private static final Duration CHECK_DELAY = Duration.ofSeconds(1);

  /** {@code since}: from when on programs have waited elsewhere, while this leader had none. */
  private record Gap(Instance leader, long since) {}

  private final World world;
  private final RingMember member;
  private boolean isAnnounced;
  private long announcedUntil;
  private boolean checkPlanned;
  private Optional<Gap> gap = Optional.empty();
  private volatile Optional<Finding> problem = Optional.empty();

  LeadPrograms(World world, RingMember member) {
    this.world = world;
    this.member = member;
    member.listen(this::planCheck);
  }

  /** A program on this host has asked for the lease, whatever the answer. */
  void onRequest(Leadership leadership) {
    long now = world.nanoTime();
    announcedUntil = now + (leadership.selfLeads(now) ? WorkLease.LEASE : MAX_SILENCE).toNanos();
    if (!isAnnounced) {
      announceUntilSilent();
    }
  }

  private void announceUntilSilent() {
    long left = announcedUntil - world.nanoTime();
    isAnnounced = left > 0;
    member.lifecycler().ifPresent(it -> it.publish(InstanceDesc.LEAD_PROGRAM, isAnnounced ? 1 : 0));
    if (isAnnounced) {
      world.loop().after(Duration.ofNanos(left), this::announceUntilSilent);
    }
  }

  private void planCheck() {
    if (!checkPlanned) {
      checkPlanned = true;
      world.loop().after(CHECK_DELAY, this::check);
    }
  }

  private void check() {
    checkPlanned = false;
    long now = world.nanoTime();
    Ring ring = member.ring();
    List<String> waiting =
        ring.instances().stream()
            .filter(it -> hasProgram(it) && !it.health().down())
            .map(Instance::host)
            .toList();
    gap =
        member
            .leadership()
            .flatMap(it -> it.leaderAt(now))
            .flatMap(it -> ring.instance(it.instanceId()))
            .filter(leader -> !waiting.isEmpty() && !hasProgram(leader))
            .map(leader ->
                gap.filter(it -> it.leader.id().equals(leader.id()))
                    .orElseGet(() -> new Gap(leader, now)));
    problem =
        gap.filter(it -> now - it.since >= PATIENCE.toNanos())
            .map(it -> finding(it.leader.host(), waiting));
    if (gap.isPresent()) {
      planCheck();
    }
  }

  private static boolean hasProgram(Instance instance) {
    return instance.desc().versions().containsKey(InstanceDesc.LEAD_PROGRAM);
  }

  private static Finding finding(String leader, List<String> waiting) {
    return new Finding(
            ProblemCode.LEAD_MISSING,
            Finding.Level.ALARM,
            "lead missing",
            "The program under \"ring-daemon lead\" runs nowhere: %s leads, but doesn't have it."
                .formatted(Wording.shown(leader)),
            "It waits on %s, and starts only on the leader's host."
                .formatted(Wording.names(waiting)),
            "Start \"ring-daemon lead\" on %s, or run \"ring-daemon drain\" there."
                .formatted(Wording.shown(leader)))
        .stoppingWork();
  }

  /** Any thread. */
  Optional<Finding> problem() {
    return problem;
  }
}
