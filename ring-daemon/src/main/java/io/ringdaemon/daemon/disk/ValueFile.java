package io.ringdaemon.daemon.disk;

import com.google.protobuf.CodedInputStream;
import io.ringdaemon.kv.Codec;
import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.kv.Mergeable;
import io.ringdaemon.table.internal.FileHeader;
import io.ringdaemon.table.internal.log.TableLog;
import io.ringdaemon.table.internal.log.WholeFormat;
import io.ringdaemon.text.Failures;
import io.ringdaemon.time.GoDuration;
import io.ringdaemon.time.Loop;
import io.ringdaemon.time.PeriodicTask;
import io.ringdaemon.time.World;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a copy of a gossiped value in the data directory, so that it survives a restart of all
 * nodes. A {@link FileHeader} proves that the file is whole. Its modification time says until when
 * this node ran. A table's changes go into a {@link TableLog}, which a stop or the next start folds
 * in. Files that another program empties or removes are written anew, before the next write of any
 * table.
 *
 * <p><b>Threading:</b> created off the loop, then confined to it. <b>Bounds:</b> at most five
 * writes and 1 MB a second, apart from {@link #flush} and {@link #sync}.
 */
public final class ValueFile<V> {
  private static final System.Logger LOG = System.getLogger("io.ringdaemon");

  private static final Duration MIN_PAUSE = Duration.ofMillis(200);
  private static final long BYTES_PER_MILLI = 1_000;
  private static final Duration TOUCH_INTERVAL = Duration.ofSeconds(10);

  /** A value that doesn't change is written again after this time, to renew the header's date. */
  private static final Duration REWRITE_INTERVAL = Duration.ofDays(1);

  /**
   * The disk hangs if it ends nothing for twice this time. Other files count too, because a write
   * waits behind theirs. A pause of the process uses up only one of the two waits.
   */
  private static final Duration HALF_A_HANG = Duration.ofSeconds(10);

  /** What the file had, and until when the node that wrote it ran. */
  public record Saved<V>(V value, Instant until) {}

  private final World world;
  private final TableLog.Format<V> format;
  private final boolean hasLog;
  private final DataDir dir;
  private final Path file;
  private final DiskFiles files;
  private final TableLog<V> log; // confined to the disk's thread
  private final AtomicBoolean needsSnapshot = new AtomicBoolean(); // at the next write
  private @Nullable Supplier<V> value; // null until the first save
  private FileHeader header = new FileHeader(0, 0); // as last read or written
  private boolean unsaved;
  private boolean pausing;
  private boolean stopped;
  private CompletionStage<Void> lastWrite = CompletableFuture.completedFuture(null);
  private @Nullable PeriodicTask touches;
  private final List<CompletableFuture<Void>> waitingSyncs = new ArrayList<>();
  private int openWrites;
  private Loop.Timer hangTimer = () -> {}; // runs while there are open writes
  private final Runnable onProgress = this::watchForHang;
  private boolean hangs;
  private volatile Optional<Reserve> reserve = Optional.empty();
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
    this(world, dir, name, new WholeFormat<>(encoder, decoder), false);
  }

  /** For a table, which has a log. */
  public ValueFile(World world, DataDir dir, String name, TableLog.Format<V> format) {
    this(world, dir, name, format, true);
  }

  private ValueFile(
      World world, DataDir dir, String name, TableLog.Format<V> format, boolean hasLog) {
    this.world = world;
    this.dir = dir;
    this.format = format;
    this.hasLog = hasLog;
    this.file = dir.resolve(name);
    this.files = new DiskFiles(file);
    this.log = new TableLog<>(files, format, () -> dir.chance().nextLong(), TableLog.MIN_SIZE);
  }

  /**
   * Reads a value that nobody was promised; blocks. A file that is too old is set aside.
   *
   * @param maxAge how long peers remember deletions
   */
  public Optional<Saved<V>> load(Duration maxAge, long maxBytes) {
    if (isOlderThan(maxAge)) {
      setAsideAsOlderThan(maxAge);
      dir.kept().check();
      return Optional.empty();
    }
    return load(maxBytes);
  }

  /** Reads a value whose owner decides what its age means; blocks. */
  public Optional<Saved<V>> load(long maxBytes) {
    Instant until = Instant.ofEpochMilli(FileFacts.modified(file));
    return read(maxBytes).map(it -> new Saved<>(it, until));
  }

  /** Keeps what the file had for the operator, before it is written again. */
  public void setAsideAsOlderThan(Duration maxAge) {
    dir.kept()
        .setAsideUnused(
            file,
            "it is older than " + GoDuration.print(maxAge) + ", so it may have deleted entries");
  }

  /**
   * Reads the file, whatever its age; blocks. One that can't be used is reported, and set aside if
   * it is damaged. So is one that was deleted.
   */
  Optional<V> read(long maxBytes) {
    return dir.readBetweenWrites(() -> {
      if (Files.notExists(file) && dir.tables().has(file)) {
        dir.kept().noteDeleted(file);
        setAsideLog();
      }
      Optional<V> saved = readNow(maxBytes, this::setAsideDamaged);
      saved.ifPresent(any -> dir.tables().add(file));
      return saved;
    });
  }

  /**
   * Reads a file that may belong to somebody else, and so sets nothing aside; blocks. Empty if it
   * is missing, damaged or of another kind.
   */
  public Optional<V> peek(long maxBytes) {
    return dir.readBetweenWrites(() -> readNow(maxBytes, why -> {}));
  }

  /** Like {@link #peek(long)}, but also empty if {@link #load} would find the file too old. */
  public Optional<V> peek(Duration maxAge, long maxBytes) {
    return peek(maxBytes).filter(any -> !isOlderThan(maxAge));
  }

  private boolean isOlderThan(Duration maxAge) {
    Instant modified = Instant.ofEpochMilli(FileFacts.modified(file));
    return Files.isRegularFile(file) && modified.plus(maxAge).isBefore(world.now());
  }

  private Optional<V> readNow(long maxBytes, Consumer<String> onDamage) {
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
          dir.isLeftByOlderRelease(FileFacts.name(file))
              && (bytes.length == 0
                  || FileHeader.isOfOlderRelease(CodedInputStream.newInstance(bytes)));
      if (older) {
        header = new FileHeader(FileFacts.modified(file), 0);
        return Optional.of(format.decode(bytes));
      }
      TableLog.Saved<V> saved = log.read(bytes);
      header = saved.header();
      if (saved.hasLog() && !dir.hasWritten(file)) {
        foldIn(saved);
      }
      return Optional.of(saved.value());
    } catch (MalformedValueException damaged) {
      onDamage.accept(Failures.message(damaged));
    } catch (AccessDeniedException denied) {
      dir.kept().report(KeptFiles.Kind.UNREADABLE, DataDir.isDenied(file) ? file : files.log(), "");
    } catch (IOException unreadable) {
      onDamage.accept(DataDir.text(unreadable));
    }
    return Optional.empty();
  }

  private void setAsideDamaged(String why) {
    dir.kept().setAsideDamaged(file, why);
    setAsideLog();
  }

  private void setAsideLog() {
    if (Files.exists(files.log())) {
      dir.kept().setAsideDamaged(files.log(), "it belongs to " + file.getFileName());
    }
  }

  /** For the log that a crash has left. The file keeps its dates. */
  private void foldIn(TableLog.Saved<V> saved) {
    if (saved.isTorn()) {
      LOG.log(
          Level.WARNING,
          "The last record of {0} can''t be read, and is dropped. That is normal after a power loss; otherwise check the disk.",
          files.log());
    }
    try {
      FileTime modified = Files.getLastModifiedTime(file);
      log.snapshot(saved.value(), saved.header());
      Files.setLastModifiedTime(file, modified);
    } catch (IOException unwritable) {
      LOG.log(
          Level.WARNING, "{0} isn''t folded in yet: {1}", files.log(), DataDir.text(unwritable));
    }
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
    dir.kept().keep(KeptFiles.Kind.REPLACED, file, () -> itsHeader.before(format.encode(earlier)));
  }

  /** Takes the space that {@link #flush} and {@link #sync} use if the disk is full. Blocks. */
  public void takeReserve() {
    reserve = Optional.of(new Reserve(dir, FileFacts.name(file)));
  }

  /** Whether a write has needed the reserve. Any thread. */
  public boolean usesReserve() {
    return reserve.filter(Reserve::released).isPresent();
  }

  /**
   * Completes when the latest value is on the disk. Fails if it can't be written, or the disk
   * hangs.
   */
  public CompletionStage<Void> sync() {
    CompletableFuture<Void> sync = attemptSync().toCompletableFuture();
    waitingSyncs.add(sync);
    return sync.whenComplete((done, failed) -> {
      waitingSyncs.removeIf(CompletableFuture::isDone);
      if (failed != null) {
        dir.onFailedSync();
      }
    });
  }

  private CompletionStage<Void> attemptSync() {
    if (hangs) {
      return CompletableFuture.failedFuture(new IOException(failure));
    }
    boolean isWritten = value == null || (!unsaved && failure.isEmpty());
    return (isWritten ? lastWrite : writeLatest())
        .exceptionallyCompose(failed -> {
          reserve.ifPresent(Reserve::release);
          return writeLatest();
        });
  }

  private CompletionStage<Void> writeLatest() {
    return write(Objects.requireNonNull(value));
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

  /**
   * Writes the value without a pause. Completes when it, or a later one, is on the disk. After a
   * failure, the reserve's space is free for the next attempt.
   */
  public CompletionStage<Void> flush(Supplier<V> latest) {
    replace(latest);
    return write(latest)
        .whenComplete((done, failed) -> {
          if (failed != null) {
            reserve.ifPresent(Reserve::release);
          }
        });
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
      var _ =
          write(latest)
              .whenComplete((done, failed) ->
                  world
                      .loop()
                      .after(MIN_PAUSE.plusMillis(lastSize / BYTES_PER_MILLI), this::write));
    }
  }

  private CompletionStage<Void> write(Supplier<V> latest) {
    unsaved = false;
    FileHeader next = new FileHeader(world.now().toEpochMilli(), header.founded());
    header = next;
    boolean isLast = stopped;
    if (openWrites++ == 0) {
      dir.listenToProgress(onProgress);
      watchForHang();
    }
    lastWrite =
        dir.writeBy(file, () -> writeNow(latest.get(), next, isLast))
            .whenComplete((done, failed) -> {
              hangs = false;
              if (--openWrites == 0) {
                dir.stopListeningToProgress(onProgress);
                hangTimer.cancel();
              }
              failure = failed == null ? "" : Failures.message(failed);
            });
    return lastWrite;
  }

  private void watchForHang() {
    Loop loop = world.loop();
    hangTimer.cancel();
    hangTimer = loop.after(HALF_A_HANG, () -> hangTimer = loop.after(HALF_A_HANG, this::onHang));
  }

  private void onHang() {
    hangs = true;
    failure = "the disk hasn't answered for 20 s";
    List.copyOf(waitingSyncs).forEach(it -> it.completeExceptionally(new IOException(failure)));
  }

  private void writeNow(V content, FileHeader itsHeader, boolean isLast) throws IOException {
    dir.removeRepair(file);
    dir.repairTables();
    boolean isSnapshot = needsSnapshot.getAndSet(false) || reportAltered() || !hasLog || isLast;
    lastSize = isSnapshot ? log.snapshot(content, itsHeader) : log.append(content, itsHeader);
    dir.tables().add(file);
    if (!isLast) {
      dir.setRepair(file, () -> repair(content, itsHeader));
    }
  }

  /** Returns whether another program has altered the files. */
  private boolean reportAltered() {
    Optional<Path> altered = files.altered();
    if (altered.isPresent() && failure.isEmpty()) {
      LOG.log(
          Level.WARNING,
          "Another program has emptied, removed or replaced {0}, so it is written anew. Keep cleanups out of data_dir.",
          altered.get());
    }
    return altered.isPresent();
  }

  /**
   * After a failure only {@link #touch} tries again, so that other tables don't wait for each
   * attempt.
   */
  private void repair(V content, FileHeader itsHeader) {
    try {
      if (reportAltered()) {
        log.snapshot(content, itsHeader);
      }
    } catch (IOException unwritable) {
      dir.removeRepair(file);
      failure = DataDir.text(unwritable);
    }
  }

  private void touch() {
    if (hangs) {
      return;
    }
    long age = world.now().toEpochMilli() - header.written();
    if (failure.isEmpty() && Math.abs(age) < REWRITE_INTERVAL.toMillis()) {
      reserve.ifPresent(Reserve::renew);
      FileTime now = FileTime.from(world.now());
      dir.run(
              () -> {
                dir.repairTables();
                log.seal();
                Files.setLastModifiedTime(file, now);
              })
          .exceptionally(failed -> {
            failure = Failures.message(failed);
            return null;
          });
    } else if (value != null) {
      needsSnapshot.set(true);
      save(value);
    }
  }

  /** Why the last write failed; empty if it didn't. Any thread. */
  public Optional<String> failure() {
    return Optional.of(failure).filter(text -> !text.isEmpty());
  }

  /** Writes the value a last time, which folds the log in. The data directory waits for that. */
  public void stop() {
    stopped = true;
    if (touches != null) {
      touches.stop();
      unsaved = true;
      write();
    }
  }
}
