package io.ringdaemon.feature.locks;

import io.ringdaemon.daemon.local.DataDir;
import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.lock.LockTable;
import io.ringdaemon.lock.LockTableCodec;
import io.ringdaemon.lock.SavedLocks;
import io.ringdaemon.text.Failures;
import io.ringdaemon.time.PeriodicTask;
import io.ringdaemon.time.World;
import java.io.File;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a copy of all sessions and keys in the data directory. No client waits for the disk. The
 * file's modification time says until when this node ran.
 *
 * <p><b>Threading:</b> created off the loop, then confined to it. <b>Bounds:</b> at most five
 * writes and 1 MB a second.
 */
final class LockFile {
  private static final System.Logger LOG = System.getLogger("io.ringdaemon");
  private static final Duration MIN_PAUSE = Duration.ofMillis(200);
  private static final long BYTES_PER_MILLI = 1_000;
  private static final Duration TOUCH_INTERVAL = Duration.ofSeconds(10);

  private final World world;
  private final DataDir dir;
  private final Path file;
  private @Nullable LockTable table; // null until the first save
  private boolean unsaved;
  private boolean pausing;
  private @Nullable PeriodicTask touches;
  private volatile String failure = "";

  LockFile(World world, DataDir dir, String ring) {
    this.world = world;
    this.dir = dir;
    this.file = dir.resolve(ring + ".locks");
  }

  /**
   * Reads the file; blocks. One that can't be used is renamed, and the log says why.
   *
   * @param maxAge how long peers remember deletions
   */
  SavedLocks load(Duration maxAge, long maxBytes) {
    if (!Files.isRegularFile(file)) {
      return SavedLocks.NONE;
    }
    try {
      Instant until = Files.getLastModifiedTime(file).toInstant();
      if (until.plus(maxAge).isBefore(world.now())) {
        return setAside(
            "it is older than memberlist.tombstone_retention, so it may have deleted keys");
      }
      return Files.size(file) > maxBytes
          ? setAside("it is too large for this Java heap")
          : new SavedLocks(LockTableCodec.INSTANCE.decode(Files.readAllBytes(file)), until);
    } catch (IOException | MalformedValueException unreadable) {
      return setAside(DataDir.text(unreadable));
    }
  }

  private SavedLocks setAside(String why) {
    boolean kept = file.toFile().renameTo(new File(file + ".unused"));
    LOG.log(
        Level.WARNING,
        "The locks in {0} aren''t restored: {1}.{2} See docs/locks.md#restarts",
        file,
        why,
        kept ? " The file now ends in .unused." : "");
    return SavedLocks.NONE;
  }

  /** Writes the table now, or after the pause that follows the last write. */
  void save(LockTable latest) {
    table = latest;
    unsaved = true;
    if (touches == null) {
      touches = PeriodicTask.start(world, TOUCH_INTERVAL, 0, this::touch);
    }
    if (!pausing) {
      write();
    }
  }

  private void write() {
    LockTable latest = table;
    pausing = unsaved;
    if (latest != null && unsaved) {
      unsaved = false;
      dir.writeBytes(file, () -> LockTableCodec.INSTANCE.encode(latest))
          .whenComplete((done, failed) -> failure = failed == null ? "" : Failures.message(failed));
      world.loop().after(MIN_PAUSE.plusMillis(latest.memory() / BYTES_PER_MILLI), this::write);
    }
  }

  private void touch() {
    if (failure.isEmpty()) {
      dir.touch(file, world.now())
          .exceptionally(
              failed -> {
                failure = Failures.message(failed);
                return null;
              });
    } else if (table != null) {
      save(table);
    }
  }

  /** Why the last write failed; empty if it didn't. Any thread. */
  Optional<String> failure() {
    return Optional.of(failure).filter(text -> !text.isEmpty());
  }

  /** Writes what is unsaved; the data directory waits for that when it closes. */
  void stop() {
    if (touches != null) {
      touches.stop();
      write();
    }
  }
}
