package io.ringdaemon.snapshot.internal;

import io.ringdaemon.command.Result;
import io.ringdaemon.proto.SnapshotEntry;
import io.ringdaemon.proto.SnapshotPart;
import io.ringdaemon.proto.SnapshotResult.Effect;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * What a snapshot has of one table, and how that is restored. Only the node that may change the
 * table is asked.
 *
 * <p>Methods and their stages fail with a {@link SnapshotRefusedException} if a part doesn't fit.
 * After other failures the client begins again, if the {@link #version}s show that this undoes
 * nothing. Confined to the loop.
 *
 * @param <V> an immutable version of the table
 */
public interface SnapshotTable<V> {
  /**
   * A copy of the table with a part restored, and how the part's entries compare with what it had.
   */
  record Trial<V>(V table, Map<String, Effect> effects) {}

  /** One version that has all confirmed changes. Completes once all that it has is stored. */
  CompletionStage<V> committed();

  /**
   * Whether each node may change the table for now, although it could send its steps to the leader.
   */
  default boolean hasManyWriters() {
    return false;
  }

  /** Epochs and indexes follow Unix time in this unit. */
  TimeUnit unit();

  /** No epoch or index has been higher. */
  long highest(V table);

  /** Changes whenever the entry is written or removed. */
  long version(V table, String name);

  /** They are encoded only as they are read, and restored in this order. */
  Stream<SnapshotEntry> entries(V table);

  /** What {@link #restore} would make of {@code table}. Changes nothing. */
  Trial<V> check(V table, SnapshotPart part, boolean replace);

  /** Stores the part's entries, and makes later epochs or indexes exceed its highest. */
  CompletionStage<Map<String, Effect>> restore(SnapshotPart part, boolean replace, String actor);

  /** Whether an entry with this effect is written. */
  static boolean writes(Effect effect, boolean replace) {
    return effect == Effect.NEW || (effect == Effect.DIFFERENT && replace);
  }

  /** Throws if the table has refused a rule. */
  static <T> T done(Result<T> result) {
    return result.effect().orElseThrow(() -> new IllegalStateException(result.why()));
  }

  /** Refuses a restore that leads to a value that is {@code tooLarge} for etcd or Consul. */
  static void requireFit(Optional<String> tooLarge) {
    if (tooLarge.isPresent()) {
      throw new SnapshotRefusedException(
          "The snapshot doesn't fit into the store: %s. Use a cluster with voters."
              .formatted(tooLarge.get()));
    }
  }
}
