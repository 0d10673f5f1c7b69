package io.ringdaemon.replication;

import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.ReplicationSet;
import io.ringdaemon.time.World;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Sends many keys to the instances that own them, with one call per instance and a quorum for each
 * key, as dskit's {@code DoBatch} does.
 *
 * <p>A key succeeds when all but {@code maxErrors} of its instances have accepted it. It fails when
 * more than {@code maxErrors} of them return client errors, or more than {@code maxErrors} return
 * server errors, or when no instance is left to answer. The batch succeeds when all keys have, and
 * fails with the first key that does. Calls that are still running then continue, and the cleanup
 * waits for them.
 *
 * <p><b>Differs</b> from dskit: a batch without keys completes at once, even if the ring is empty.
 */
public final class Batch {
  private static final int CHECK_EVERY = 10_000;

  /** Finds the owners of a key (a raw 32-bit pattern), as {@code Ring.owners} does. */
  @FunctionalInterface
  public interface Lookup {
    ReplicationSet owners(int key);
  }

  /** Sends keys to one instance. The stage may complete on any thread. */
  @FunctionalInterface
  public interface Callback {
    /**
     * Sends the keys at {@code indexes} of the batch, in ascending order. The callback may keep the
     * array.
     */
    CompletionStage<?> send(Instance instance, int[] indexes, Cancellation batch);
  }

  /** The keys for one address. */
  private static final class Share {
    private final Instance instance;
    private int[] indexes = new int[8];
    private int size;

    private Share(Instance instance) {
      this.instance = instance;
    }

    private void add(int index) {
      if (size == indexes.length) {
        indexes = Arrays.copyOf(indexes, size * 2);
      }
      indexes[size++] = index;
    }

    private int[] indexes() {
      return Arrays.copyOf(indexes, size);
    }
  }

  private Batch() {}

  /**
   * Finds the owners of all keys and sends the keys to them. May be called from any thread: lookups
   * run on that thread, answers are counted on the loop.
   *
   * @param cancellation ends the batch early; checked every 10,000 keys and before sending, and
   *     passed to the callbacks
   */
  public static BatchTracker start(
      World world,
      Lookup lookup,
      int[] keys,
      Callback callback,
      Cancellation cancellation,
      BatchOptions options) {
    BatchTracker tracker = new BatchTracker(world, keys.length, options);
    Map<String, Share> shares = new LinkedHashMap<>();
    try {
      for (int i = 0; i < keys.length; i++) {
        if (i % CHECK_EVERY == 0 && cancellation.cancelled()) {
          break;
        }
        ReplicationSet owners = lookup.owners(keys[i]);
        tracker.expect(i, owners);
        for (Instance instance : owners.instances()) {
          shares.computeIfAbsent(instance.desc().addr(), addr -> new Share(instance)).add(i);
        }
      }
    } catch (RuntimeException refused) {
      tracker.refuse(refused);
      return tracker;
    }
    if (cancellation.cancelled()) {
      tracker.refuse(BatchTracker.cancelled());
      return tracker;
    }
    send(tracker, List.copyOf(shares.values()), callback, cancellation, options);
    return tracker;
  }

  private static void send(
      BatchTracker tracker,
      List<Share> shares,
      Callback callback,
      Cancellation cancellation,
      BatchOptions options) {
    tracker.begin(shares.size(), cancellation);
    for (Share share : shares) {
      int[] indexes = share.indexes();
      int[] own = indexes.clone();
      try {
        options
            .executor()
            .execute(() -> {
              CompletionStage<?> sent;
              try {
                sent = callback.send(share.instance, indexes, cancellation);
              } catch (RuntimeException refused) {
                sent = CompletableFuture.failedFuture(refused);
              }
              var _ = sent.whenComplete((done, error) -> tracker.onAnswer(own, error));
            });
      } catch (RuntimeException rejected) {
        tracker.onAnswer(own, rejected);
      }
    }
  }
}
