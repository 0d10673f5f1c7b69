package io.ringdaemon.store;

import io.ringdaemon.kv.DateLimit;
import io.ringdaemon.kv.Mergeable;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * How far a key in a store had come when this daemon last saw it. A later state that is behind it
 * shows that the store was restored or emptied. There are two signs:
 *
 * <ul>
 *   <li>The key is gone, or its own revision is lower. A restore may raise the revision of the
 *       store, but it leaves each key the revision that it had in the backup.
 *   <li>An entry is older than it was. This sign remains if others have written the key since.
 * </ul>
 *
 * <p>Pure. <b>Bounds:</b> the {@value #MAX_ENTRIES} latest entries, and one more.
 *
 * @param revision of the key; 0 if it didn't exist, or was in another store
 * @param seenAt Unix seconds
 * @param timestamps of entries, by id
 */
public record Checkpoint(long revision, long seenAt, Map<String, Long> timestamps) {
  public static final Checkpoint NONE = new Checkpoint(0, 0, Map.of());

  private static final int MAX_ENTRIES = 32;

  /** In seconds. A daemon whose clock is behind by this much causes no alarm. */
  private static final long CLOCK_TOLERANCE = 5;

  public Checkpoint {
    timestamps = Map.copyOf(timestamps);
  }

  /**
   * The checkpoint after {@code value} was seen.
   *
   * @param ownId an entry that is remembered even when it is removed. Only this daemon writes it,
   *     so it still shows a restore when the others have rewritten theirs
   */
  public Checkpoint next(Mergeable<?> value, long keyRevision, String ownId, Instant now) {
    List<Map.Entry<String, Long>> all = new ArrayList<>(timestampsOf(value).entrySet());
    all.sort(Map.Entry.<String, Long>comparingByValue().reversed());
    Map<String, Long> kept = new HashMap<>();
    Long own = timestamps.get(ownId);
    if (own != null) {
      kept.put(ownId, own);
    }
    for (int i = 0; i < all.size(); i++) {
      if (i < MAX_ENTRIES || all.get(i).getKey().equals(ownId)) {
        kept.put(all.get(i).getKey(), all.get(i).getValue());
      }
    }
    return new Checkpoint(keyRevision, now.getEpochSecond(), kept);
  }

  /** The checkpoint after the same state was seen again. */
  public Checkpoint seenAgain(Instant now) {
    return new Checkpoint(revision, now.getEpochSecond(), timestamps);
  }

  /**
   * A Unix second after all changes up to this checkpoint. It leaves a second for changes that this
   * daemon has missed: while a date is ahead of the clock, each of them adds a millisecond at most.
   */
  public long end() {
    return timestamps.values().stream().reduce(0L, Math::max) + 2;
  }

  /** Whether a state that was read after this checkpoint is behind it. */
  public boolean isAheadOf(Mergeable<?> value, long keyRevision, Instant now) {
    return keyRevision < revision
        || timestampsOf(value.only(List.copyOf(timestamps.keySet()))).entrySet().stream()
            .anyMatch(entry -> wentBack(entry.getKey(), entry.getValue(), now));
  }

  /**
   * A timestamp also falls when a wrong date is corrected, or when an entry that was ahead of the
   * clock is removed and created again. But then it isn't older than this checkpoint.
   */
  private boolean wentBack(String id, long timestamp, Instant now) {
    Long known = timestamps.get(id);
    return known != null
        && known <= DateLimit.seconds(now)
        && timestamp < known
        && timestamp < Math.min(seenAt, now.getEpochSecond()) - CLOCK_TOLERANCE;
  }

  /** Without entries of other programs, whose timestamps fall when their clocks are set back. */
  private static Map<String, Long> timestampsOf(Mergeable<?> value) {
    Set<String> foreign = Set.copyOf(value.writtenByOthers());
    Map<String, Long> found = new HashMap<>();
    value.eachEntry((id, timestamp, hash) -> {
      if (!foreign.contains(id)) {
        found.put(id, timestamp);
      }
    });
    return found;
  }

  /** The same for a store at another address, whose revisions may have nothing to do with these. */
  public Checkpoint withoutRevision() {
    return new Checkpoint(0, seenAt, timestamps);
  }
}
