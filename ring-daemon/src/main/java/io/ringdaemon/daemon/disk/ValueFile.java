package io.ringdaemon.daemon.disk;

import io.ringdaemon.kv.Codec;
import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.kv.Mergeable;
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
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a copy of a gossiped value in the data directory, so that it survives a restart of all
 * nodes. The file's modification time says until when this node ran.
 *
 * <p><b>Threading:</b> created off the loop, then confined to it. <b>Bounds:</b> at most five
 * writes and 1 MB a second, apart from {@link #flush}.
 */
public final class ValueFile<V> {
  private static final System.Logger LOG = System.getLogger("io.ringdaemon");
  private static final Duration MIN_PAUSE = Duration.ofMillis(200);
  private static final long BYTES_PER_MILLI = 1_000;
  private static final Duration TOUCH_INTERVAL = Duration.ofSeconds(10);

  /** What the file had, and until when the node that wrote it ran. */
  public record Saved<V>(V value, Instant until) {}

  private final World world;
  private final Function<V, byte[]> encoder;
  private final Function<byte[], V> decoder;
  private final DataDir dir;
  private final Path file;
  private @Nullable Supplier<V> value; // null until the first save
  private boolean unsaved;
  private boolean pausing;
  private @Nullable PeriodicTask touches;
  private volatile int lastSize;
  private volatile String failure = "";

  public static <V extends Mergeable<V>> ValueFile<V> of(
      World world, DataDir dir, String name, Codec<V> codec) {
    return new ValueFile<>(world, dir, name, codec::encode, codec::decode);
  }

  public ValueFile(
      World world,
      DataDir dir,
      String name,
      Function<V, byte[]> encoder,
      Function<byte[], V> decoder) {
    this.encoder = encoder;
    this.decoder = decoder;
    this.world = world;
    this.dir = dir;
    this.file = dir.resolve(name);
  }

  /**
   * Reads the file; blocks. One that can't be used is renamed, and the log says why.
   *
   * @param maxAge how long peers remember deletions
   */
  public Optional<Saved<V>> load(Duration maxAge, long maxBytes) {
    if (!Files.isRegularFile(file)) {
      return Optional.empty();
    }
    try {
      Instant until = Files.getLastModifiedTime(file).toInstant();
      if (until.plus(maxAge).isBefore(world.now())) {
        return setAside(
            "it is older than memberlist.tombstone_retention, so it may have deleted entries");
      }
      return Files.size(file) > maxBytes
          ? setAside("it is too large for this Java heap")
          : Optional.of(new Saved<>(decoder.apply(Files.readAllBytes(file)), until));
    } catch (IOException | MalformedValueException unreadable) {
      return setAside(DataDir.text(unreadable));
    }
  }

  private Optional<Saved<V>> setAside(String why) {
    boolean kept = file.toFile().renameTo(new File(file + ".unused"));
    LOG.log(
        Level.WARNING,
        "{0} isn''t restored: {1}.{2}",
        file,
        why,
        kept ? " The file now ends in .unused." : "");
    return Optional.empty();
  }

  /**
   * Writes the value now, or after the pause that follows the last write. It is made off the loop.
   */
  public void save(Supplier<V> latest) {
    replace(latest);
    unsaved = true;
    if (!pausing) {
      write();
    }
  }

  /** Writes the value without a pause. Completes when it, or a later one, is on the disk. */
  public CompletionStage<Void> flush(Supplier<V> latest) {
    replace(latest);
    return write(latest);
  }

  private void replace(Supplier<V> latest) {
    value = latest;
    if (touches == null) {
      touches = PeriodicTask.start(world, TOUCH_INTERVAL, 0, this::touch);
    }
  }

  private void write() {
    Supplier<V> latest = value;
    pausing = unsaved;
    if (latest != null && unsaved) {
      var unused =
          write(latest)
              .whenComplete(
                  (done, failed) ->
                      world
                          .loop()
                          .after(MIN_PAUSE.plusMillis(lastSize / BYTES_PER_MILLI), this::write));
    }
  }

  private CompletionStage<Void> write(Supplier<V> latest) {
    unsaved = false;
    return dir.writeBytes(file, () -> encode(latest.get()))
        .whenComplete((done, failed) -> failure = failed == null ? "" : Failures.message(failed));
  }

  private byte[] encode(V latest) {
    byte[] bytes = encoder.apply(latest);
    lastSize = bytes.length;
    return bytes;
  }

  private void touch() {
    if (failure.isEmpty()) {
      dir.touch(file, world.now())
          .exceptionally(
              failed -> {
                failure = Failures.message(failed);
                return null;
              });
    } else if (value != null) {
      save(value);
    }
  }

  /** Why the last write failed; empty if it didn't. Any thread. */
  public Optional<String> failure() {
    return Optional.of(failure).filter(text -> !text.isEmpty());
  }

  /** Writes what is unsaved; the data directory waits for that when it closes. */
  public void stop() {
    if (touches != null) {
      touches.stop();
      write();
    }
  }
}
