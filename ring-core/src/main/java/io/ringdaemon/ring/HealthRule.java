package io.ringdaemon.ring;

import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.InstanceState;
import io.ringdaemon.model.Registrant;
import io.ringdaemon.node.Liveness;
import io.ringdaemon.ring.Health.Cause;
import io.ringdaemon.token.Tokens;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Decides which instances are healthy: the instance's node isn't dead, its own health check doesn't
 * fail, and it is alive.
 *
 * <ul>
 *   <li>If the mesh knows who is alive ({@link Liveness#replacesHeartbeats}), an instance is alive
 *       as long as its node is. A node that isn't known yet has the timeout to appear, from the
 *       arrival of the entry, because a node that has just started knows few others.
 *   <li>Otherwise, and for instances of other programs, the heartbeat must be <i>fresh</i>: by this
 *       node's clock it is younger than the timeout, or a newer one than before has arrived within
 *       the timeout. A heartbeat from the future counts from its arrival only. So a wrong clock
 *       alone makes no instance unhealthy, and keeps none healthy for ever.
 *   <li>During a {@link StoreOutage} no heartbeat becomes too old, unless gossip has lost the
 *       instance's node too. The ring can't show a restart then, so the node's latest process
 *       counts.
 *   <li>In a ring that {@linkplain RingOptions#learnsTimeouts learns} them, the timeout for an
 *       instance of another program follows from its {@link HeartbeatPeriod}. If this node may have
 *       missed its heartbeats, the instance is only suspected ({@link Contact}).
 *   <li>An entry that announces a restart is suspected during its grace and down afterwards,
 *       whatever is known of its node. In gossip the announcement travels with its age, and without
 *       one the grace is over. In a store its age is that of the entry.
 * </ul>
 *
 * <p><b>Threading:</b> confined to the loop. <b>Time:</b> passed in.
 */
final class HealthRule {
  private static final long CLOCK_AHEAD = 5;

  /** A message that seems older than this many seconds was held up, or comes from a slow clock. */
  private static final long CLOCK_BEHIND = 30;

  /**
   * Messages that were held up can make a clock look slow for so long. They arrive when their node
   * returns, or when a firewall opens, even if another connection has worked all the time.
   */
  private static final Duration LATE_MESSAGES = Duration.ofMinutes(1);

  /** The grace of a node that leaves the mesh while the ring can't show whether it restarts. */
  private static final Duration UNSEEN_RESTART = Duration.ofSeconds(30);

  private static final long NANOS = 1_000_000_000;
  private static final int MANY_STEPS = 10;

  /** What this node remembers of an instance beside its entry. */
  static final class Note {
    private long timestamp;
    private long arrived; // when its last timestamp did
    private boolean hasArrived; // that timestamp was a sign of life
    private boolean wasFresh; // ever, as this node has seen it
    private final HeartbeatPeriod period = new HeartbeatPeriod();
    private boolean learns; // its timeout follows from the period
    private long timeout;
    private boolean clockBehind;
    private boolean clockInTime; // its last reading wasn't behind; false before the first
    private OptionalLong lateSince = OptionalLong.empty(); // it returned, or its clock fell behind
    private long clockAhead; // seconds; 0 within tolerance
    private long steps; // timestamps in a row that are one second after the one before
    private long stepsSince; // when the one before them arrived
    private boolean onlyCounts; // its timestamps only count up, so they don't show its clock
    private InstanceState state = InstanceState.LEFT;
    private Instant stateSince = Instant.EPOCH;
    private boolean expires;
    private Health health = new Health(true, Optional.empty(), Instant.EPOCH, "");
  }

  /** How many seconds the clock of its writer is ahead; 0 within tolerance. */
  static long clockAhead(Note note) {
    return note.clockAhead;
  }

  /** Whether its health or the view of its clock can change by the mere passing of time. */
  static boolean expires(Note note) {
    return note.expires;
  }

  private final long shortestTimeout;
  private final boolean learnsTimeouts;
  private final Liveness liveness;
  private final Contact contact;
  private final StoreOutage outage;
  private long newestAtFirstSight; // the latest timestamp that another program had then

  HealthRule(RingOptions options, Liveness liveness, StoreOutage outage, long nanos) {
    this.outage = outage;
    this.shortestTimeout = options.heartbeatTimeout().toNanos();
    this.learnsTimeouts = options.learnsTimeouts();
    this.liveness = liveness;
    this.contact = new Contact(shortestTimeout, nanos);
  }

  /**
   * Must be called before the first of several instances is judged. {@code lost}: heartbeats that
   * were sent until now may not have arrived.
   */
  void updateContact(boolean lost, long nanos) {
    contact.heard(liveness.heardOtherProgramsAt(nanos));
    if (lost) {
      contact.lost(nanos);
    }
  }

  /** The instance of an entry at this moment; {@code before} itself if nothing is different. */
  Instance judge(
      @Nullable Instance before,
      InstanceDesc entry,
      Tokens owned,
      Note note,
      Instant now,
      long nanos) {
    Liveness.Report node =
        entry.origin().known() ? liveness.of(entry.origin().node()) : Liveness.Report.UNKNOWN;
    boolean byNode = entry.origin().known() && liveness.replacesHeartbeats();
    boolean firstSight = note.timestamp == 0;
    note.learns = learnsTimeouts && !byNode;
    if (entry.timestamp() != note.timestamp) { // an earlier one follows a date that was wrong
      boolean step = !firstSight && entry.timestamp() == note.timestamp + 1;
      note.steps = step ? note.steps + 1 : 0;
      note.stepsSince = step ? note.stepsSince : nanos;
      note.onlyCounts = onlyCounts(note.steps, nanos - note.stepsSince);
      note.timestamp = entry.timestamp();
      // The first sight of an old heartbeat proves nothing, unless its node is there to see.
      if (byNode
          || !firstSight
          || node.state() == Liveness.State.ALIVE
          || fromTheFuture(entry, now)) {
        note.hasArrived = true;
      }
      note.arrived = nanos;
      if (firstSight && note.learns && !aheadOfTolerance(entry, now)) {
        newestAtFirstSight = Math.max(newestAtFirstSight, entry.timestamp());
      }
      if (before != null && before.desc().sameButForHeartbeat(entry)) {
        note.period.heartbeat(nanos, contact.missedUntil());
      } else {
        note.period.startAgain(); // other changes don't arrive at the pace of heartbeats
      }
      if (!byNode) {
        noteClock(note, entry.timestamp() - now.getEpochSecond(), nanos);
        note.clockBehind &= !firstSight;
      }
    }
    if (byNode) { // of a node that has gone, what was last known of its clock
      liveness
          .clockAhead(entry.origin().node().name())
          .ifPresent(ahead -> noteClock(note, ahead, nanos));
    }
    if (entry.state() != note.state) {
      note.state = entry.state();
      note.stateSince = now;
    }
    note.timeout = note.learns ? note.period.timeout(shortestTimeout) : shortestTimeout;
    boolean wasHealthy = note.health.healthy();
    judgeHealth(entry, note, node, now, nanos);
    if (!wasHealthy && note.health.healthy()) {
      note.lateSince = OptionalLong.of(nanos);
    }
    boolean mayBeLate =
        note.clockBehind
            && note.lateSince.stream().anyMatch(at -> nanos - at < LATE_MESSAGES.toNanos());
    note.expires |= mayBeLate;
    boolean clockOff =
        (byNode ? note.clockAhead > 0 : !note.onlyCounts && aheadOfTolerance(entry, now))
            || (note.clockBehind && note.health.healthy() && !mayBeLate);
    note.expires |= clockOff && !byNode; // until its date has passed
    if (before != null
        && before.desc().equals(entry)
        && before.owned().equals(owned)
        && before.health().equals(note.health)
        && before.stateSince().equals(note.stateSince)
        && before.clockOff() == clockOff) {
      return before;
    }
    return new Instance(entry, owned, note.health, note.stateSince, clockOff);
  }

  /**
   * Timestamps never decrease. So a writer whose clock was set back adds one second to each, until
   * its clock has caught up. That is slower than a clock runs, unless it writes every second.
   */
  private static boolean onlyCounts(long steps, long nanos) {
    return steps >= MANY_STEPS || (steps > 0 && nanos > (steps + 2) * NANOS);
  }

  private static void noteClock(Note note, long ahead, long nanos) {
    note.clockAhead = ahead > CLOCK_AHEAD ? ahead : 0;
    note.clockBehind = ahead < -CLOCK_BEHIND;
    if (note.clockInTime && note.clockBehind) {
      note.lateSince = OptionalLong.of(nanos);
    }
    note.clockInTime = !note.clockBehind;
  }

  private void judgeHealth(
      InstanceDesc entry, Note note, Liveness.Report node, Instant now, long nanos) {
    note.expires = false;
    Health.@Nullable Reason reason = reason(entry, note, node, now, nanos);
    if (reason != note.health.reason().orElse(null)) {
      note.health = health(reason, entry, node, note.timeout, now);
    } else if (reason == Health.Reason.CHECK) { // perhaps another one
      note.health = failing(entry, note.health.since());
    } else if (reason == null && note.health.since().equals(Instant.EPOCH)) {
      note.health = new Health(true, Optional.empty(), now, "");
    }
  }

  private Health.@Nullable Reason reason(
      InstanceDesc entry, Note note, Liveness.Report node, Instant now, long nanos) {
    if (outage.freezesRing() && liveness.isLostByGossip(entry.origin().node())) {
      note.expires = true;
      Liveness.Report latest = liveness.ofLatestProcess(entry.origin().node().name());
      boolean mayBeRestarting =
          latest.state() == Liveness.State.LEFT
              && now.isBefore(latest.since().plus(UNSEEN_RESTART));
      if (mayBeRestarting
          || latest.state() == Liveness.State.ALIVE
          || latest.state() == Liveness.State.SUSPECT) {
        Health.Reason doubt = mayBeRestarting ? Health.Reason.RESTARTING : null;
        return entry.origin().failingCheck().isEmpty() ? doubt : Health.Reason.CHECK;
      }
    }
    if (entry.origin().restart().isPresent()) {
      note.expires |= inGrace(entry, note, now, nanos);
      if (!inGrace(entry, note, now, nanos)) {
        return Health.Reason.DEAD;
      }
      return entry.origin().failingCheck().isEmpty()
          ? Health.Reason.RESTARTING
          : Health.Reason.CHECK;
    }
    if (node.state() == Liveness.State.DEAD || node.state() == Liveness.State.LEFT) {
      return Health.Reason.DEAD;
    }
    boolean met = node.state() != Liveness.State.UNKNOWN;
    Health.Reason doubt = node.state() == Liveness.State.SUSPECT ? Health.Reason.SUSPECTED : null;
    if (!(met && liveness.replacesHeartbeats())) {
      boolean fresh = fresh(entry, note, now, nanos);
      note.wasFresh |= fresh;
      fresh =
          fresh
              || isExcused(entry, note, nanos)
              || (node.state() == Liveness.State.ALIVE && liveness.healthMesh().isPresent());
      boolean wasDown = note.health.reason().equals(Optional.of(Health.Reason.HEARTBEAT));
      if (!fresh && (!note.learns || wasDown || hasStopped(entry, note))) {
        return Health.Reason.HEARTBEAT;
      }
      note.expires = true;
      doubt = fresh ? doubt : Health.Reason.UNHEARD;
    }
    return entry.origin().failingCheck().isEmpty() ? doubt : Health.Reason.CHECK;
  }

  private boolean isExcused(InstanceDesc entry, Note note, long nanos) {
    return note.wasFresh
        && outage.excuses(note.health, nanos)
        && !liveness.isLostByGossip(entry.origin().node());
  }

  private boolean inGrace(InstanceDesc entry, Note note, Instant now, long nanos) {
    Duration grace = entry.origin().restart().orElseThrow().grace();
    if (liveness.replacesHeartbeats()) {
      return entry
          .origin()
          .restarting()
          .flatMap(liveness::restartAge)
          .filter(age -> age.compareTo(grace) < 0)
          .isPresent();
    }
    return nanos - note.arrived < grace.toNanos()
        && (fromTheFuture(entry, now) || !olderThan(grace.toNanos(), entry, now));
  }

  /** Whether an overdue heartbeat would have arrived here. */
  private boolean hasStopped(InstanceDesc entry, Note note) {
    boolean isInStore = !liveness.replacesHeartbeats(); // which has the latest heartbeat
    boolean beforeFirstSight =
        !note.hasArrived
            && note.arrived - contact.missedUntil() >= 0
            && (isInStore || newestAtFirstSight - entry.timestamp() > note.timeout / NANOS);
    return beforeFirstSight || contact.provesDown(note.arrived, note.timeout);
  }

  private Health health(
      Health.@Nullable Reason reason,
      InstanceDesc entry,
      Liveness.Report node,
      long timeout,
      Instant now) {
    if (reason == null) {
      return new Health(true, Optional.empty(), now, "");
    }
    String name = entry.origin().node().name();
    String its = name.equals(entry.id()) ? "its node" : "its node " + name;
    return switch (reason) {
      case DEAD -> {
        if (entry.origin().restart().isPresent()) {
          yield unhealthy(reason, now, "its daemon didn't return from a restart", Cause.OTHER);
        }
        yield node.state() == Liveness.State.DEAD
            ? unhealthy(reason, node.since(), its + " stopped answering", Cause.OTHER)
            : unhealthy(reason, node.since(), its + Health.HAS_LEFT, Cause.LEFT);
      }
      case RESTARTING -> suspected(reason, now, "its daemon is restarting");
      case CHECK -> failing(entry, now);
      case HEARTBEAT ->
          unhealthy(
              reason,
              now,
              liveness.replacesHeartbeats() && entry.origin().known()
                  ? "%s has not been seen for %d s".formatted(its, timeout / NANOS)
                  : "no heartbeat for longer than %d s".formatted(timeout / NANOS),
              Cause.OTHER);
      case UNHEARD ->
          suspected(reason, now, "waiting for heartbeats, because this node may have missed some");
      case SUSPECTED -> suspected(reason, node.since(), its + " isn't answering");
    };
  }

  private static Health failing(InstanceDesc entry, Instant since) {
    String check = entry.origin().failingCheck();
    if (entry.origin().drained()) {
      return unhealthy(Health.Reason.CHECK, since, check, Cause.DRAINED);
    }
    boolean isCheck = entry.registrant().filter(Registrant::expired).isEmpty();
    String detail = isCheck ? "its check fails: " + check : check;
    return unhealthy(Health.Reason.CHECK, since, detail, Cause.OTHER);
  }

  private static Health unhealthy(Health.Reason reason, Instant since, String detail, Cause cause) {
    return new Health(false, Optional.of(reason), since, detail, cause);
  }

  /** A suspected instance still counts as healthy, and keeps its keys. */
  private static Health suspected(Health.Reason reason, Instant since, String detail) {
    return new Health(true, Optional.of(reason), since, detail, Cause.OTHER);
  }

  private static boolean fresh(InstanceDesc entry, Note note, Instant now, long nanos) {
    return (note.hasArrived && nanos - note.arrived <= note.timeout)
        || (!fromTheFuture(entry, now) && !olderThan(note.timeout, entry, now));
  }

  private static boolean fromTheFuture(InstanceDesc entry, Instant now) {
    return entry.timestamp() > now.getEpochSecond();
  }

  private static boolean aheadOfTolerance(InstanceDesc entry, Instant now) {
    return entry.timestamp() > now.getEpochSecond() + CLOCK_AHEAD;
  }

  /** Of a heartbeat not from the future, be its timestamp any number. */
  private static boolean olderThan(long timeout, InstanceDesc entry, Instant now) {
    return entry.timestamp() < now.getEpochSecond() - timeout / NANOS - 1
        || (now.getEpochSecond() - entry.timestamp()) * NANOS + now.getNano() > timeout;
  }
}
