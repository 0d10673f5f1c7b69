package io.ringdaemon.pool;

import io.ringdaemon.pool.internal.elections.Succession;
import io.ringdaemon.pool.internal.placement.Moves;
import io.ringdaemon.proto.PoolEventRecord.Kind;
import io.ringdaemon.proto.PoolRequest;
import io.ringdaemon.proto.PoolResult;
import io.ringdaemon.proto.PoolWorker;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * An election is a pool with the one item {@link PoolKind#LEAD}, whose workers are called
 * candidates. Its first candidate creates it, and it is removed some time after its last has left.
 * {@link Succession} chooses the leader, unless an operator has promoted a candidate.
 */
final class ElectionPolicy implements Policy {
  private static final long PAUSE = Duration.ofMinutes(1).toMillis();
  private static final long ABANDONED = Duration.ofMinutes(10).toMillis();

  @Override
  public boolean creates(PoolRequest request) {
    return request.hasRenewal() && request.getRenewal().getSeen() == 0;
  }

  @Override
  public Optional<PoolResult> refusalWhileMissing(String name) {
    return Optional.empty();
  }

  @Override
  public Items firstItems() {
    return new Items(ItemList.of(List.of(PoolKind.LEAD)), ItemList.EMPTY);
  }

  @Override
  public Optional<PoolResult> admit(
      Room room, Items items, Collection<PoolWorker> candidates, PoolWorker asking) {
    return room.forCandidate(items, candidates, asking);
  }

  /** A leader whose task has returned or failed is the last choice for a minute. */
  @Override
  public PoolWorker onReleasedByItself(PoolWorker candidate, long version) {
    return candidate.toBuilder().setPaused(version).setPause(PAUSE).build();
  }

  /** It has had its pause when its task failed. */
  @Override
  public PoolWorker onRecoveredElsewhere(PoolWorker candidate, long version) {
    return candidate;
  }

  @Override
  public void onCrash(
      Setbacks setbacks,
      String candidate,
      Map<String, Grant> held,
      long died,
      boolean hostMayBeCause) {
    held.values().forEach(lead -> setbacks.onLeaderCrash(candidate, lead, died));
  }

  @Override
  public Moves plan(Standing now) {
    Grant lead = now.grants().get(PoolKind.LEAD);
    if (lead == null) {
      Optional<PoolWorker> next =
          now.workers().stream()
              .filter(it ->
                  it.getId().equals(now.nextWorkers().get(PoolKind.LEAD)) && Pool.canTakeItems(it))
              .findFirst()
              .or(() -> Succession.next(now.room().before().name(), now.workers()));
      return new Moves(
          next.map(it -> Map.of(PoolKind.LEAD, it.getId())).orElse(Map.of()), List.of());
    }
    boolean stays =
        now.workers().stream()
            .anyMatch(it -> it.getId().equals(lead.worker()) && Succession.staysLeader(it));
    return new Moves(Map.of(), stays ? List.of() : List.of(PoolKind.LEAD), now.nextWorkers(), true);
  }

  @Override
  public boolean isAbandoned(long millis) {
    return millis > ABANDONED;
  }

  @Override
  public boolean isDownAfterCrash(Collection<PoolWorker> candidates) {
    return candidates.stream().noneMatch(Pool::canTakeItems);
  }

  @Override
  public Optional<PoolResult> refusalOfRemoval(String name, Collection<PoolWorker> candidates) {
    return candidates.stream()
        .findFirst()
        .map(it ->
            Decisions.of(
                PoolResult.Decision.REFUSED,
                "The election %s still has candidates, such as %s on %s. Stop them first. One that has crashed is gone when its lease ends."
                    .formatted(name, it.getId(), it.getNode())));
  }

  /** The candidate's daemon must see the lead in each answer, for its {@link LocalLeads}. */
  @Override
  public boolean watchesHosts() {
    return false;
  }

  @Override
  public boolean omitsKnownItems() {
    return false;
  }

  @Override
  public Set<Kind> eventKinds() {
    return Set.of(Kind.ELECTED, Kind.ENDED);
  }

  @Override
  public Optional<LocalLeads> newLocalLeads() {
    return Optional.of(new LocalLeads());
  }
}
