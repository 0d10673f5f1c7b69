package io.ringdaemon.daemon.disk;

import com.google.protobuf.CodedInputStream;
import io.ringdaemon.kv.Codec;
import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.kv.Mergeable;
import io.ringdaemon.table.internal.FileHeader;
import io.ringdaemon.text.Failures;
import io.ringdaemon.time.GoDuration;
import io.ringdaemon.time.PeriodicTask;
import io.ringdaemon.time.World;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a copy of a gossiped value in the data directory, so that it survives a restart of all
 * nodes. A {@link FileHeader} proves that the file is whole. Its modification time says until when
 * this node ran.
 *
 * <p><b>Threading:</b> created off the loop, then confined to it. <b>Bounds:</b> at most five
 * writes and 1 MB a second, apart from {@link #flush}.
 */
public final class ValueFile<V> {

  private static final Duration MIN_PAUSE = Duration.ofMillis(200);
  private static final long BYTES_PER_MILLI = 1_000;
  private static final Duration TOUCH_INTERVAL = Duration.ofSeconds(10);

  /** A value that doesn't change is written again after this time, to renew the header's date. */
  private static final Duration REWRITE_INTERVAL = Duration.ofDays(1);

  /** What the file had, and until when the node that wrote it ran. */
  public record Saved<V>(V value, Instant until) {}

  private final World world;
  private final Function<V, byte[]> encoder;
  private final Function<byte[], V> decoder;
  private final DataDir dir;
  private final Path file;
  private @Nullable Supplier<V> value; // null until the first save
  private FileHeader header = new FileHeader(0, 0); // as last read or written
  private boolean unsaved;
  private boolean pausing;
  private CompletionStage<Void> lastWrite = CompletableFuture.completedFuture(null);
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
   * Reads a value that nobody was promised; blocks. A file that is too old is set aside.
   *
   * @param maxAge how long peers remember deletions
   */
  public Optional<Saved<V>> load(Duration maxAge, long maxBytes) {
    Instant until = Instant.ofEpochMilli(file.toFile().lastModified());
    if (Files.isRegularFile(file) && until.plus(maxAge).isBefore(world.now())) {
      dir.kept()
          .setAsideUnused(
              file,
              "it is older than " + GoDuration.print(maxAge) + ", so it may have deleted entries");
      dir.kept().check();
      return Optional.empty();
    }
    return read(maxBytes).map(value -> new Saved<>(value, until));
  }

  /** Reads the file, whatever its age; blocks. One that can't be used is set aside and reported. */
  Optional<V> read(long maxBytes) {
    if (!Files.isRegularFile(file)) {
      return Optional.empty();
    }
    try {
      if (Files.size(file) - FileHeader.BYTES > maxBytes) {
        throw new MalformedValueException("it is too large for this Java heap");
      }
      byte[] bytes = Files.readAllBytes(file);
      // Only a full or read-only disk still has files of an older release at this point.
      boolean older =
          dir.isLeftByOlderRelease(file.toFile().getName())
              && (bytes.length == 0
                  || FileHeader.isOfOlderRelease(CodedInputStream.newInstance(bytes)));
      header = older ? new FileHeader(file.toFile().lastModified(), 0) : FileHeader.verify(bytes);
      return Optional.of(decoder.apply(bytes));
    } catch (MalformedValueException damaged) {
      dir.kept().setAsideDamaged(file, Failures.message(damaged));
    } catch (IOException unreadable) {
      dir.kept().setAsideDamaged(file, DataDir.text(unreadable));
    }
    return Optional.empty();
  }

  FileHeader header() {
    return header;
  }

  void setFounded(long epoch) {
    header = new FileHeader(header.written(), epoch);
    if (value != null) {
      save(value);
    }
  }

  /** Writes an earlier value to another file, before this one is replaced. */
  void keepReplaced(V earlier) {
    FileHeader itsHeader = header;
    dir.kept().keep(KeptFiles.Kind.REPLACED, file, () -> encode(itsHeader, earlier));
  }

  /** Completes when the latest value is on the disk. */
  CompletionStage<Void> sync() {
    return unsaved && value != null ? write(value) : lastWrite;
  }

  /**
   * Writes the value now, or after the pause that follows the last write. It is made off the loop.
   */
  public void save(Supplier<V> latest) {
    replace(latest);
    unsaved = true;
    if (!pausing) {
      pausing = true;
      // Other watchers of this change may first want to keep something that it replaces.
      world.loop().execute(this::write);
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
    FileHeader next = new FileHeader(world.now().toEpochMilli(), header.founded());
    header = next;
    lastWrite =
        dir.writeBytes(file, () -> encode(next, latest.get()))
            .whenComplete(
                (done, failed) -> failure = failed == null ? "" : Failures.message(failed));
    return lastWrite;
  }

  private List<byte[]> encode(FileHeader itsHeader, V content) {
    byte[] bytes = encoder.apply(content);
    lastSize = bytes.length;
    return List.of(itsHeader.encode(bytes), bytes);
  }

  private void touch() {
    long age = world.now().toEpochMilli() - header.written();
    if (failure.isEmpty() && Math.abs(age) < REWRITE_INTERVAL.toMillis()) {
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
