package io.ringdaemon.daemon.disk;

import io.ringdaemon.daemon.local.RealThreads;
import io.ringdaemon.daemon.local.Threads;
import io.ringdaemon.time.Loop;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The directory where a daemon keeps what must survive it: tokens, epochs, peers. Held by a file
 * lock, so that two daemons never share one. A directory that can't be written is no reason not to
 * start: see {@link #trouble}.
 *
 * <p><b>Threading:</b> files are read and written on one thread of its own; stages complete on the
 * loop.
 */
public final class DataDir implements AutoCloseable {
  private static final String LOCK = "lock";
  private static final int MAX = 16 << 20;

  /** How long a stop waits for the logs to be folded in. */
  private static final int SECONDS_TO_FOLD = 10;

  private static final FileAttribute<?> DIRECTORY_MODE =
      PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------"));
  static final FileAttribute<?> FILE_MODE =
      PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"));
  private static final Set<OpenOption> CREATE =
      Set.of(StandardOpenOption.CREATE, StandardOpenOption.WRITE, LinkOption.NOFOLLOW_LINKS);

  private final Path directory;
  private final Loop loop;
  private final String trouble;
  private final KnownTables tables;
  private final KeptFiles kept;
  private final OlderFiles older;
  private final @Nullable FileChannel lockFile;
  private final Threads threads;
  private final ExecutorService disk;

  /** Writes that have not begun, one for each file. Guarded by itself. */
  private final Map<Path, Write> waiting = new HashMap<>();

  /** The files that this process has begun to write. Confined to the disk's thread. */
  private final Set<Path> written = new HashSet<>();

  /**
   * For each table in use: writes it anew if its files were altered. Confined to the disk's thread.
   */
  private final Map<Path, Runnable> repairs = new HashMap<>();

  private final List<Runnable> syncListeners = new CopyOnWriteArrayList<>();
  private final List<Runnable> progressListeners = new CopyOnWriteArrayList<>();

  /** Something that blocks on files. */
  interface Step {
    void run() throws IOException;
  }

  private static final class Write {
    private Step step = () -> {};
    private CompletionStage<Void> done = CompletableFuture.completedFuture(null);
  }

  private DataDir(
      Path directory, Loop loop, Threads threads, String trouble, @Nullable FileChannel lockFile) {
    this.threads = threads;
    this.disk = threads.start("ring-disk");
    this.directory = directory;
    this.loop = loop;
    this.trouble = trouble;
    this.lockFile = lockFile;
    this.tables = new KnownTables(directory);
    this.kept = new KeptFiles(directory, tables);
    this.older = new OlderFiles(directory);
  }

  /** Opens it with real threads. */
  public static DataDir open(Path path, Loop loop) {
    return open(path, loop, RealThreads.INSTANCE);
  }

  /**
   * Makes and locks the directory, and converts the files of an older release.
   *
   * @throws DataDirHeld another daemon has it
   */
  public static DataDir open(Path path, Loop loop, Threads threads) {
    Path directory = path.toAbsolutePath().normalize(); // as messages show it
    try {
      create(directory);
      FileChannel file = FileChannel.open(directory.resolve(LOCK), CREATE, FILE_MODE);
      if (!lock(file)) {
        file.close();
        throw new DataDirHeld(directory);
      }
      DataDir opened = new DataDir(directory, loop, threads, "", file);
      opened.older.convert(opened.kept);
      opened.kept.findEarlierOnes();
      return opened;
    } catch (IOException unwritable) {
      return new DataDir(
          directory,
          loop,
          threads,
          "data_dir %s can't be used: %s".formatted(directory, text(unwritable)),
          null);
    }
  }

  /** Also syncs the name of each new folder, or a power loss could take all files in it along. */
  private static void create(Path folder) throws IOException {
    Path parent = folder.getParent();
    if (parent != null && !Files.isDirectory(folder)) {
      create(parent);
      Files.createDirectories(folder, DIRECTORY_MODE);
      AtomicFile.syncFolder(parent);
    }
  }

  private static boolean lock(FileChannel file) throws IOException {
    try {
      FileLock lock = file.tryLock();
      return lock != null;
    } catch (OverlappingFileLockException heldByThisProcess) {
      return false;
    }
  }

  /** Why nothing can be kept here, in words; empty: it can. */
  public String trouble() {
    return trouble;
  }

  /** Any thread. */
  RandomGenerator chance() {
    return threads.chance();
  }

  /** Calls {@code listener} on the loop whenever a change isn't confirmed because of this disk. */
  public void listenToFailedSyncs(Runnable listener) {
    syncListeners.add(listener);
  }

  void onFailedSync() {
    syncListeners.forEach(Runnable::run);
  }

  /** Calls {@code listener} on the loop whenever the disk has ended a task, for whatever file. */
  void listenToProgress(Runnable listener) {
    progressListeners.add(listener);
  }

  void stopListeningToProgress(Runnable listener) {
    progressListeners.remove(listener);
  }

  KnownTables tables() {
    return tables;
  }

  public KeptFiles kept() {
    return kept;
  }

  /** Notices which kept files the operator has removed, and repeats writes of them that failed. */
  public CompletionStage<?> checkKeptFiles() {
    return run(kept::check);
  }

  /**
   * Whether an older release has run here last, and left this file. If it is empty, it is then an
   * empty table, and not a damaged one.
   */
  public boolean isLeftByOlderRelease(String name) {
    return older.hasLeft(name);
  }

  @Override
  public String toString() {
    return directory.toString();
  }

  public Path resolve(String name) {
    return directory.resolve(name);
  }

  /** Its regular files, sorted. Blocks. */
  public List<Path> files() {
    return FileFacts.files(directory);
  }

  /** The text of a file; empty if there is none. Fails if it can't be read. */
  public CompletionStage<Optional<String>> read(Path file) {
    return onDisk(() -> readNow(file));
  }

  /**
   * Replaces a file: written beside it, flushed to the disk, then renamed over it. Takes the place
   * of an earlier write that has not begun; both then complete together.
   */
  public CompletionStage<Void> write(Path file, Supplier<String> text) {
    return writeBy(file, () -> replace(file, List.of(text.get().getBytes(StandardCharsets.UTF_8))));
  }

  /** The same as {@link #write}, for a file that {@code step} writes. */
  CompletionStage<Void> writeBy(Path file, Step step) {
    synchronized (waiting) {
      Write write = waiting.get(file);
      if (write == null) {
        write = new Write();
        waiting.put(file, write);
        write.done = onDisk(() -> writeLatest(file)).thenAccept(done -> {});
      }
      write.step = step;
      return write.done;
    }
  }

  /** Runs after the writes that are waiting. */
  CompletionStage<?> run(Step step) {
    return onDisk(() -> {
      step.run();
      return Optional.empty();
    });
  }

  /** Reads between two writes, so that a snapshot and its log fit together. Blocks. */
  <T> T readBetweenWrites(Supplier<T> reading) {
    return threads.await(CompletableFuture.supplyAsync(reading, disk));
  }

  /** Whether this process has begun to write a file. On the disk's thread. */
  boolean hasWritten(Path file) {
    return written.contains(file);
  }

  /** On the disk's thread. */
  void setRepair(Path file, Runnable repair) {
    repairs.put(file, repair);
  }

  /** On the disk's thread. */
  void removeRepair(Path file) {
    repairs.remove(file);
  }

  /**
   * Checks all tables in use, because a change of one can depend on the others. On the disk's
   * thread.
   */
  void repairTables() {
    List.copyOf(repairs.values()).forEach(Runnable::run);
  }

  /** Whether the directory had this file when it was opened. */
  public boolean hadAtStart(String name) {
    return older.hasFound(name);
  }

  /**
   * Throws with the remedy if this user lacks the right to read any of these tables, or their logs.
   * Blocks.
   */
  public void requireReadable(List<String> tables) {
    List<String> denied =
        tables.stream()
            .flatMap(name -> Stream.of(name, name + ".log"))
            .filter(name -> isDenied(resolve(name)))
            .toList();
    if (!denied.isEmpty()) {
      throw new IllegalStateException(
          "this user may not read %s in data_dir, and would begin without that data. Run as root: %s"
              .formatted(String.join(", ", denied), commandForRights()));
    }
  }

  static boolean isDenied(Path file) {
    try {
      if (Files.isRegularFile(file)) {
        Files.newByteChannel(file).close();
      }
      return false;
    } catch (IOException failed) {
      return failed instanceof AccessDeniedException;
    }
  }

  /** The command that gives all files back to this daemon's user. */
  public String commandForRights() {
    String quoted = "'" + directory.toString().replace("'", "'\\''") + "'";
    return "chown -R %1$s %2$s && chmod -R u+rw %2$s"
        .formatted(System.getProperty("user.name"), quoted);
  }

  /** Deletes a file, after the writes that are waiting. */
  public CompletionStage<?> delete(Path file) {
    return run(() -> {
      tables.remove(file);
      Files.deleteIfExists(file);
    });
  }

  private Optional<String> writeLatest(Path file) throws IOException {
    Write write;
    synchronized (waiting) {
      write = waiting.remove(file);
    }
    if (write != null) {
      kept.finish(file);
      written.add(file);
      write.step.run();
    }
    return Optional.empty();
  }

  public Optional<String> readNow(Path file) throws IOException {
    if (!Files.exists(file)) {
      return Optional.empty();
    }
    byte[] bytes;
    try (InputStream in = Files.newInputStream(file)) {
      bytes = in.readNBytes(MAX + 1); // a device has no size, but no end either
    }
    if (bytes.length > MAX) {
      throw new IOException(file + " has more than " + (MAX >> 20) + " MiB");
    }
    // Bytes that are no text become characters that no reader accepts.
    return Optional.of(new String(bytes, StandardCharsets.UTF_8));
  }

  void writeNow(Path file, String text) throws IOException {
    kept.finish(file);
    replace(file, List.of(text.getBytes(StandardCharsets.UTF_8)));
  }

  /** Blocks. */
  static void replace(Path file, List<byte[]> content) throws IOException {
    Path beside = file.resolveSibling(file.getFileName() + ".tmp");
    Files.deleteIfExists(
        beside); // of a write that a crash cut off, or a link that somebody put there
    AtomicFile.replace(file, Files.createFile(beside, FILE_MODE), content, unchanged -> {});
  }

  private <T> CompletionStage<Optional<T>> onDisk(Callable<Optional<T>> work) {
    CompletableFuture<Optional<T>> done = new CompletableFuture<>();
    Runnable task =
        () -> {
          try {
            Optional<T> result = work.call();
            endOnLoop(() -> done.complete(result));
          } catch (Exception failed) {
            IOException told = new IOException(text(failed), failed);
            endOnLoop(() -> done.completeExceptionally(told));
          }
        };
    try {
      disk.execute(task);
    } catch (RejectedExecutionException closed) { // the loop's timers outlast the directory
      done.completeExceptionally(new IOException("the daemon is stopping", closed));
    }
    return done;
  }

  private void endOnLoop(Runnable completion) {
    loop.execute(() -> {
      progressListeners.forEach(Runnable::run);
      completion.run();
    });
  }

  /** Whether a text consists of whole lines, without the characters that damage leaves. */
  static boolean isLines(String text) {
    return text.endsWith("\n")
        && text.chars().allMatch(it -> it == '\n' || (it >= ' ' && it != 0xfffd));
  }

  /** The CRC-32C of a text, as 8 hexadecimal digits. */
  static String checksum(String text) {
    CRC32C checksum = new CRC32C();
    checksum.update(text.getBytes(StandardCharsets.UTF_8));
    return "%08x".formatted(checksum.getValue());
  }

  /** What went wrong with a file, in words: Java's own messages are often only the file's name. */
  public static String text(Exception failure) {
    String kind =
        failure
            .getClass()
            .getSimpleName()
            .replace("Exception", "")
            .replaceAll("(?<=[a-z])(?=[A-Z])", " ");
    return failure.getMessage() == null ? kind : failure.getMessage() + " (" + kind + ")";
  }

  /** Whether a daemon has used this directory before. */
  public static boolean hasFiles(Path directory) {
    try (Stream<Path> entries = Files.list(directory)) {
      return entries.anyMatch(Files::isRegularFile);
    } catch (IOException missing) {
      return false;
    }
  }

  @Override
  public void close() {
    if (!disk.isShutdown() && !kept.isIdle()) {
      disk.execute(kept::check);
    }
    disk.shutdown();
    try {
      if (!disk.awaitTermination(SECONDS_TO_FOLD, TimeUnit.SECONDS)) {
        disk.shutdownNow();
      }
      if (lockFile != null) {
        lockFile.close();
      }
    } catch (IOException | InterruptedException ignored) {
      Thread.currentThread().interrupt(); // the process ends here; the lock goes with it
    }
  }

  /** Another daemon holds the directory. */
  public static final class DataDirHeld extends RuntimeException {
    private static final long serialVersionUID = 1;

    DataDirHeld(Path directory) {
      super(
          "data_dir %s is held by another daemon: use that one, or stop it first. A second node needs its own --node-name and --data-dir, and --join with the address of the first"
              .formatted(directory));
    }
  }
}
