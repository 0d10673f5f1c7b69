package io.ringdaemon.daemon.warnings;

import io.ringdaemon.daemon.disk.CheckedLines;
import io.ringdaemon.daemon.runtime.RingValue;
import io.ringdaemon.kv.DateLimit;
import io.ringdaemon.kv.Mergeable;
import io.ringdaemon.store.Checkpoint;
import io.ringdaemon.store.RemoteKvStore;
import io.ringdaemon.store.StoreNote;
import io.ringdaemon.text.Failures;
import io.ringdaemon.time.Loop;
import io.ringdaemon.time.World;
import java.lang.System.Logger.Level;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Notices that a ring, its jobs or its locks went back in etcd or Consul, and adds that to the
 * ring's {@link StoreNote}. It compares each state with a {@link Checkpoint} of the one before. The
 * checkpoints are saved, so that it also notices a restore that happened while the daemon was
 * stopped (docs/dev/formats.md, "The note of a restore"). It also keeps the jobs and locks from
 * before a restore, for their keepers to write back.
 *
 * <p><b>Threading:</b> confined to the loop.
 */
final class RestoreWatch {
  private static final System.Logger LOG = System.getLogger("io.ringdaemon.store");
  private static final String RING = "ring";

  /** Each heartbeat changes the ring, and isn't worth a write to the disk. */
  private static final Duration SAVE_RING = Duration.ofSeconds(30);

  private static final Duration SAVE_TABLE = Duration.ofSeconds(1);

  private final World world;
  private final CheckedLines file;
  private final String key;
  private final String address;
  private final String ownId;
  private final StoreNote note;

  /** By the names that the note uses. */
  private final Map<String, Checkpoint> checkpoints = new TreeMap<>();

  /** By the same names: the {@linkplain Checkpoint#end end} of what restores have lost. */
  private final Map<String, Long> lostUntil = new TreeMap<>();

  /** For the jobs and the locks: the last state that this process has seen. */
  private final Map<String, Mergeable<?>> seen = new HashMap<>();

  /** The jobs and locks from before a restore, kept until they are taken to be written back. */
  private final Map<String, Mergeable<?>> lost = new HashMap<>();

  private Loop.@Nullable Timer nextSave;
  private long nextSaveAt;
  private boolean saveFailed;
  private boolean stopped;

  /**
   * Starts. It must see the first state of each key, so it comes before the ring.
   *
   * @param saved the lines of {@code file}
   */
  RestoreWatch(
      World world,
      RemoteKvStore store,
      String key,
      String ownId,
      CheckedLines file,
      List<String> saved) {
    this.world = world;
    this.file = file;
    this.key = key;
    this.address = store.name();
    this.ownId = ownId;
    this.note = store.restoreNote(key);
    load(saved);
    note.onUnwrittenChanged(() -> saveWithin(Duration.ZERO));
    store.observe(key, observer(RING));
    for (RingValue<?> table : RingValue.TABLES) {
      store.observe(table.key(key).name(), observer(table.name()));
    }
  }

  private RemoteKvStore.Observer observer(String what) {
    return new RemoteKvStore.Observer() {
      @Override
      public boolean onState(Mergeable<?> stored, long revision) {
        return judge(what, stored, revision) && !what.equals(RING);
      }

      @Override
      public void onUnchanged() {
        checkpoints.computeIfPresent(what, (name, last) -> last.seenAgain(world.now()));
      }

      @Override
      public Instant lostUntil() {
        return Instant.ofEpochSecond(lostUntil.getOrDefault(what, 0L));
      }

      @Override
      public Optional<Mergeable<?>> takeLost() {
        return Optional.ofNullable(lost.remove(what));
      }
    };
  }

  /** Returns whether the value went back. */
  private boolean judge(String what, Mergeable<?> value, long revision) {
    Instant now = world.now();
    Checkpoint before = checkpoints.getOrDefault(what, Checkpoint.NONE);
    boolean wentBack = before.isAheadOf(value, revision, now);
    boolean isRing = what.equals(RING);
    Checkpoint next =
        (wentBack ? Checkpoint.NONE : before).next(value, revision, isRing ? ownId : "", now);
    checkpoints.put(what, next);
    if (wentBack) {
      // The end of an earlier restore still counts if nothing has been written since.
      long earlier = DateLimit.rank(lostUntil.getOrDefault(what, 0L), DateLimit.seconds(now));
      lostUntil.put(what, Math.max(earlier, before.end()));
      note.add(what, now);
    }
    if (!isRing) {
      if (wentBack) {
        lost.putIfAbsent(what, seen.getOrDefault(what, value.only(List.of())));
      }
      seen.put(what, value);
    }
    if (revision != before.revision()) {
      saveWithin(isRing && before.revision() > 0 ? SAVE_RING : SAVE_TABLE);
    }
    return wentBack;
  }

  private void saveWithin(Duration delay) {
    long at = world.nanoTime() + delay.toNanos();
    if (stopped || (nextSave != null && nextSaveAt - at <= 0)) {
      return;
    }
    cancelSave();
    nextSaveAt = at;
    nextSave = world.loop().after(delay, this::save);
  }

  private void cancelSave() {
    if (nextSave != null) {
      nextSave.cancel();
      nextSave = null;
    }
  }

  /** Saves the checkpoints a last time. */
  CompletionStage<Void> stop() {
    stopped = true;
    return save();
  }

  private CompletionStage<Void> save() {
    cancelSave();
    List<String> lines = new ArrayList<>();
    lines.add("store " + encode(key) + " " + encode(address));
    checkpoints.forEach((what, checkpoint) -> {
      StringBuilder line = new StringBuilder("seen ").append(what);
      line.append(' ').append(checkpoint.revision()).append(' ').append(checkpoint.seenAt());
      checkpoint
          .timestamps()
          .forEach((id, time) -> line.append(' ').append(encode(id)).append(' ').append(time));
      lines.add(line.toString());
    });
    lostUntil.forEach((what, until) -> lines.add("lost " + what + " " + until));
    note.unwritten()
        .forEach((what, at) -> lines.add("unwritten " + encode(what) + " " + at.getEpochSecond()));
    return file.write(lines).whenComplete((done, failure) -> saved(failure));
  }

  private void saved(@Nullable Throwable failure) {
    if (failure != null) {
      if (!saveFailed) {
        LOG.log(
            Level.WARNING,
            "{0} can''t be written, so a restore of the store while this daemon is stopped may go unnoticed: {1}",
            file.file(),
            Failures.message(failure));
      }
      saveWithin(SAVE_RING);
    }
    saveFailed = failure != null;
  }

  private void load(List<String> lines) {
    String[] place = lines.isEmpty() ? new String[0] : lines.getFirst().split(" ", -1);
    if (place.length < 3 || !place[1].equals(encode(key))) {
      return;
    }
    for (String line : lines) {
      String[] words = line.split(" ", -1);
      if (words[0].equals("seen")) {
        checkpoints.put(words[1], checkpoint(words));
      } else if (words[0].equals("lost")) {
        lostUntil.put(words[1], Long.parseLong(words[2]));
      } else if (words[0].equals("unwritten")) {
        note.add(decode(words[1]), Instant.ofEpochSecond(Long.parseLong(words[2])));
      }
    }
    if (!place[2].equals(encode(address))) {
      // The ring may have been migrated. That changes all revisions, and the copy lacks the last
      // heartbeats if it was made while the daemons ran. Jobs and locks must not be older, though.
      checkpoints.remove(RING);
      checkpoints.replaceAll((what, checkpoint) -> checkpoint.withoutRevision());
    }
  }

  private static Checkpoint checkpoint(String[] words) {
    Map<String, Long> timestamps = new HashMap<>();
    for (int i = 4; i + 1 < words.length; i += 2) {
      timestamps.put(decode(words[i]), Long.parseLong(words[i + 1]));
    }
    return new Checkpoint(Long.parseLong(words[2]), Long.parseLong(words[3]), timestamps);
  }

  private static String encode(String text) {
    return Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8));
  }

  private static String decode(String word) {
    return new String(Base64.getDecoder().decode(word), StandardCharsets.UTF_8);
  }
}
