package io.ringdaemon.snapshot.internal;

import io.ringdaemon.election.Election;
import io.ringdaemon.election.LeaderRecord;
import io.ringdaemon.member.RingMember;
import io.ringdaemon.proto.SnapshotEntry;
import io.ringdaemon.proto.SnapshotPart;
import io.ringdaemon.proto.SnapshotResult.Effect;
import io.ringdaemon.time.World;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * The epochs of the daemons' leaders in a snapshot. It has one number for all rings, because the
 * new cluster may name them otherwise. A leader whose epoch isn't above that number steps down, and
 * is elected anew.
 *
 * @param rings those in whose election this node takes part
 */
public record LeaderEpochs(World world, List<RingMember> rings) implements SnapshotTable<Long> {
  @Override
  public CompletionStage<Long> committed() {
    return CompletableFuture.completedFuture(
        rings.stream().map(LeaderEpochs::epoch).reduce(0L, Math::max));
  }

  @Override
  public TimeUnit unit() {
    return TimeUnit.SECONDS;
  }

  /**
   * At least the time, so that a leader of a cluster that has stood by gets an epoch from after the
   * disaster.
   */
  @Override
  public long highest(Long epoch) {
    return Math.max(epoch, world.now().getEpochSecond());
  }

  /** Raising the epoch again undoes nothing. */
  @Override
  public long version(Long table, String name) {
    return 0;
  }

  @Override
  public Stream<SnapshotEntry> entries(Long epoch) {
    return Stream.empty();
  }

  @Override
  public Trial<Long> check(Long epoch, SnapshotPart part, boolean replace) {
    Map<String, Effect> effects = new HashMap<>();
    rings.forEach(ring ->
        effects.put(
            ring.ring().name(), epoch(ring) > part.getHighest() ? Effect.SAME : Effect.NEW));
    return new Trial<>(epoch, effects);
  }

  /**
   * Fails while a leader still has a lower epoch, so the client asks again. A ring whose health
   * checks wait for the applications needs no leader yet.
   */
  @Override
  public CompletionStage<Map<String, Effect>> restore(
      SnapshotPart part, boolean replace, String actor) {
    Map<String, Effect> effects = check(0L, part, replace).effects();
    LeaderRecord floor =
        new LeaderRecord(
            Optional.empty(), new TreeMap<>(), part.getHighest() + 1, LeaderRecord.Ended.NOTHING);
    return CompletableFuture.allOf(
            rings.stream()
                .map(ring ->
                    election(ring)
                        .merge(floor)
                        .thenAccept(record -> {
                          if (record
                                  .claim()
                                  .filter(claim -> claim.epoch() <= part.getHighest())
                                  .isPresent()
                              && !ring.ring().liveOwners(0).isEmpty()) {
                            throw new IllegalStateException(
                                "the ring %s has no leader with a higher epoch yet"
                                    .formatted(ring.ring().name()));
                          }
                        })
                        .toCompletableFuture())
                .toArray(CompletableFuture<?>[]::new))
        .thenApply(done -> effects);
  }

  private static Election election(RingMember ring) {
    return ring.election().orElseThrow();
  }

  private static long epoch(RingMember ring) {
    return election(ring).leadership().epoch();
  }
}
