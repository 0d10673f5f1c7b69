package io.ringdaemon.election;

import io.ringdaemon.election.LeaderRecord.Abstention;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * The abstentions of the leader record. Each lasts from its arrival, so that clocks aren't
 * compared. Pure, confined to the loop. <b>Bounds:</b> those of the record.
 */
final class Abstentions {
  /**
   * {@code waitsSince}: when the first of the abstentions arrived that have followed each other.
   */
  private record Received(Abstention abstention, long arrived, long waitsSince) {
    boolean lasts(long nanoTime) {
      return nanoTime - arrived
          < Duration.ofMillis(abstention.until() - abstention.since()).toNanos();
    }
  }

  private final Map<String, Received> received = new HashMap<>();

  /** Must be called when the leader record has changed. */
  void onRecord(LeaderRecord record, long nanoTime) {
    record
        .abstentions()
        .forEach((id, abstention) -> {
          Received known = received.get(id);
          if (known == null || !known.abstention.equals(abstention)) {
            long since = known != null && known.lasts(nanoTime) ? known.waitsSince : nanoTime;
            received.put(id, new Received(abstention, nanoTime, since));
          }
        });
    received.keySet().retainAll(record.abstentions().keySet());
  }

  /** The abstention that keeps an instance from leading now. */
  Optional<Abstention> of(String id, ElectionView view) {
    Received known = received.get(id);
    if (known == null) {
      return Optional.empty();
    }
    Abstention abstention = known.abstention;
    long age = view.nanoTime() - known.arrived;
    // Only the holder of the latest claim can have been asked to resign. Others wait only for a
    // moment, because the owner of the lowest token would otherwise take the lead back at once.
    boolean resigned =
        view.record()
            .claim()
            .filter(it -> it.epoch() == abstention.epoch() && it.instanceId().equals(id))
            .isPresent();
    boolean replaced =
        abstention.epoch() > 0 && !resigned && age >= Eligibility.PROBATION.toNanos();
    return replaced || !known.lasts(view.nanoTime()) ? Optional.empty() : Optional.of(abstention);
  }

  /**
   * Whether an instance has offered to lead if nobody else can, and others have had a moment. After
   * each further stall it needs only a tick, in which it hears of any new claim.
   */
  boolean isLastResort(String id, ElectionView view) {
    Received known = received.get(id);
    return known != null
        && of(id, view).filter(Abstention::lastResort).isPresent()
        && view.nanoTime() - known.waitsSince >= Eligibility.SHORT_PROBATION.toNanos()
        && view.nanoTime() - known.arrived >= Election.TICK.toNanos();
  }
}
