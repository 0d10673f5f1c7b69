package io.ringdaemon.daemon.runtime;

import io.ringdaemon.election.LeaderRecord;
import io.ringdaemon.election.LeaderRecord.Claim;
import io.ringdaemon.election.Leadership;
import io.ringdaemon.election.WorkLease;
import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.member.RingMember;
import io.ringdaemon.time.World;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.Predecessor;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Grants leases for the work of one ring's leader on this node, by the rules of {@link WorkLease}.
 * Writes to the leader record when that work has ended.
 *
 * <p><b>Threading:</b> confined to the loop, except {@link #predecessor}.
 */
public final class LeaseService {
  private static final Duration LAPSE_CHECK = Duration.ofMillis(20);
  private static final Duration CHECK_INTERVAL = Duration.ofMillis(250);

  private final World world;
  private final KvStore store;
  private final RingMember member;
  private final Key<LeaderRecord> key;
  private final WorkLease lease;
  private final LeadPrograms programs;
  private final CompletableFuture<Void> idle = new CompletableFuture<>();
  private boolean writing;
  private boolean leaving;
  private boolean planned;
  private volatile Optional<Predecessor> predecessor = Optional.empty();

  /** For a member that takes part in the election. */
  public LeaseService(World world, KvStore store, RingMember member, long life) {
    this.world = world;
    this.store = store;
    this.member = member;
    this.key = RingValue.LEADER.key(member.config().key());
    this.lease =
        new WorkLease(
            member.config().selfId(),
            life,
            epoch -> member.majority().map(votes -> votes.follows(epoch)).orElse(true));
    this.programs = new LeadPrograms(world, member);
    store.watch(key, this::onRecord);
  }

  private void onRecord(LeaderRecord heard) {
    lease.onRecord(heard, world.nanoTime());
    predecessor = lease.predecessor().map(this::shown);
    check();
  }

  private Predecessor shown(WorkLease.Predecessor before) {
    Claim claim = before.claim();
    Instant until =
        predecessor
            .filter(known -> known.epoch() == claim.epoch())
            .map(Predecessor::until)
            .orElse(world.now());
    return new Predecessor(claim.instanceId(), claim.epoch(), until, before.ended());
  }

  /** Who led before the present leader. Any thread. */
  public Optional<Predecessor> predecessor() {
    return predecessor;
  }

  /**
   * Whether the start hooks of {@code epoch} may run. With voters they wait as long as a lease
   * does.
   */
  public boolean mayStartHooks(long epoch) {
    return member.majority().isEmpty() || lease.previousWorkEnded(epoch, world.nanoTime());
  }

  /** Empty unless the leader's work runs nowhere, although other hosts offer it. Any thread. */
  Optional<Finding> problem() {
    return programs.problem();
  }

  /** Whether a command has a lease. */
  public boolean busy() {
    return lease.busy(world.nanoTime());
  }

  /** Completes when the lead is confirmed or lost, so that a lapse refuses no renewal. */
  public CompletionStage<Void> afterLapse() {
    CompletableFuture<Void> over = new CompletableFuture<>();
    completeAfterLapse(over);
    return over;
  }

  private void completeAfterLapse(CompletableFuture<Void> over) {
    if (member.leadership().orElseThrow().isLapsed(world.nanoTime())) {
      world.loop().after(LAPSE_CHECK, () -> completeAfterLapse(over));
    } else {
      over.complete(null);
    }
  }

  /** Requests or renews a lease. */
  public WorkLease.Response ask(String holder) {
    assert world.loop().inside() : "outside the loop";
    Leadership leadership = member.leadership().orElseThrow();
    programs.onRequest(leadership);
    return lease.request(holder, leadership, world.nanoTime());
  }

  /** The work of {@code holder} has ended. Returns whether it had a lease. */
  public boolean release(String holder) {
    assert world.loop().inside() : "outside the loop";
    boolean held = lease.release(holder, world.nanoTime());
    check();
    return held;
  }

  private void check() {
    lease.endToReport(world.nanoTime()).filter(ended -> !writing).ifPresent(this::report);
    if (leaving && !writing && !lease.busy(world.nanoTime())) {
      idle.complete(null);
    }
    if (!planned && (lease.mustReportEnd() || (leaving && !idle.isDone()))) {
      planned = true;
      world.loop().after(CHECK_INTERVAL, this::runCheck);
    }
  }

  private void runCheck() {
    planned = false;
    check();
  }

  private void report(LeaderRecord.Ended ended) {
    writing = true;
    store
        .cas(key, held -> held.withEnded(ended))
        .whenComplete((held, failure) -> {
          writing = false;
          if (failure == null) {
            check(); // after a failure, the timer tries again
          }
        });
  }

  /** This node leaves. Completes when no lease is left; they expire by themselves. */
  public CompletionStage<Void> part() {
    leaving = true;
    world.loop().execute(this::check);
    return idle;
  }
}
