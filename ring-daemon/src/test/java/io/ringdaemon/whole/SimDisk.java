package io.ringdaemon.whole;

import com.google.common.jimfs.Configuration;
import com.google.common.jimfs.Jimfs;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import java.util.zip.CRC32;

/**
 * A host's disk, which knows what has been synced. A power loss keeps that. Any other change of a
 * file is lost, kept or cut off, and so are the changes of a folder's names.
 */
public final class SimDisk {
  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Content(byte[] bytes, FileTime modified) {
    static Content of(Path file) throws IOException {
      return new Content(Files.readAllBytes(file), Files.getLastModifiedTime(file));
    }
  }

  private record Entry(Object inode, boolean isFolder) {}

  private final InstantSource clock;
  private final RandomGenerator chance;
  private final SortedSet<String> writtenNames = new TreeSet<>();
  private Mount mount;
  private int steps;
  private int faultAt = -1;
  private Runnable fault = () -> {};
  private boolean isFull;
  private boolean isBroken;
  private Runnable onSync = () -> {};

  public SimDisk(InstantSource clock, RandomGenerator chance) {
    this.clock = clock;
    this.chance = chance;
    this.mount = new Mount();
  }

  /** Until the next power loss. A task that outlives that still writes here, without any effect. */
  public FileSystem files() {
    return mount.watched;
  }

  /** How many writes, syncs, renames and deletions there have been. */
  public int steps() {
    return steps;
  }

  /** Runs {@code action} in the middle of a task, after {@code count} further steps. */
  public void afterSteps(int count, Runnable action) {
    faultAt = steps + count;
    fault = action;
  }

  void cancelFault() {
    faultAt = -1;
  }

  boolean isFull() {
    return isFull;
  }

  public void setFull(boolean full) {
    isFull = full;
  }

  /** Unlike a full disk, it also fails writes into the space that a log has taken in advance. */
  void setBroken(boolean broken) {
    isBroken = broken;
  }

  /** Runs {@code action} in each sync from now on. */
  void onSync(Runnable action) {
    onSync = action;
  }

  /** The names of all files that were ever written. */
  SortedSet<String> writtenNames() {
    return writtenNames;
  }

  public void losePower() {
    cancelFault();
    copyFrom(this);
  }

  /** Replaces its files by those that a power loss would leave on that disk now. */
  void copyFrom(SimDisk source) {
    Mount next = new Mount();
    try {
      source.mount.copySurvivors(source.mount.root, next.root, next);
    } catch (IOException never) {
      throw new UncheckedIOException(never);
    }
    mount = next;
  }

  /** Replaces it by an empty one. */
  void wipe() {
    mount = new Mount();
  }

  void addTo(CRC32 checksum) throws IOException {
    try (Stream<Path> all = Files.walk(mount.root)) {
      for (Path file : all.filter(Files::isRegularFile).sorted().toList()) {
        checksum.update(Files.readAllBytes(file));
      }
    }
  }

  private static Object inode(Path path) throws IOException {
    return Files.readAttributes(path, BasicFileAttributes.class).fileKey();
  }

  private static SortedMap<String, Entry> entries(Path folder) throws IOException {
    SortedMap<String, Entry> entries = new TreeMap<>();
    try (Stream<Path> all = Files.list(folder)) {
      for (Path path : all.toList()) {
        entries.put(path.getFileName().toString(), new Entry(inode(path), Files.isDirectory(path)));
      }
    }
    return entries;
  }

  /** The files between two power losses. */
  private final class Mount implements WatchedFileSystem.Watcher {
    private final FileSystem memory =
        Jimfs.newFileSystem(
            Configuration.unix().toBuilder()
                .setWorkingDirectory("/")
                .setAttributeViews("basic", "posix")
                .setFileTimeSource(() -> FileTime.from(clock.instant()))
                .build());
    private final Path root = memory.getPath("/");
    private final FileSystem watched = new WatchedFileSystem(memory, this);

    // By inode.
    private final Map<Object, Content> syncedFiles = new HashMap<>();
    private final Map<Object, SortedMap<String, Entry>> syncedFolders = new HashMap<>();

    @Override
    public void beforeStep(Path path, boolean needsRoom) throws IOException {
      if (mount == this && steps++ == faultAt) {
        fault.run();
      }
      if (isBroken) {
        throw new IOException("Input/output error");
      }
      if (isFull && needsRoom) {
        throw new IOException("No space left on device");
      }
      writtenNames.add(String.valueOf(path.getFileName()));
    }

    @Override
    public void sync(Path path) throws IOException {
      if (mount == this) {
        onSync.run();
      }
      if (!Files.isDirectory(path)) {
        syncedFiles.put(inode(path), Content.of(path));
        return;
      }
      SortedMap<String, Entry> entries = entries(path);
      var before = syncedFolders.put(inode(path), entries);
      if (before != null) {
        before.values().stream()
            .filter(it -> !entries.containsValue(it))
            .forEach(it -> syncedFiles.remove(it.inode));
      }
    }

    void copySurvivors(Path folder, Path copy, Mount next) throws IOException {
      SortedMap<String, Entry> present = entries(folder);
      var names =
          chance.nextBoolean()
              ? present
              : syncedFolders.getOrDefault(inode(folder), new TreeMap<>());
      for (var name : names.entrySet()) {
        Path path = folder.resolve(name.getKey());
        Path target = copy.resolve(name.getKey());
        boolean isPresent = name.getValue().equals(present.get(name.getKey()));
        if (!name.getValue().isFolder) {
          Content synced =
              syncedFiles.getOrDefault(
                  name.getValue().inode, new Content(new byte[0], FileTime.from(clock.instant())));
          Content content = isPresent ? between(synced, Content.of(path)) : synced;
          Files.setLastModifiedTime(Files.write(target, content.bytes), content.modified);
          next.sync(target);
        } else if (isPresent) {
          copySurvivors(path, Files.createDirectory(target), next);
        }
      }
      next.sync(copy);
    }

    /** Either of the two, or the first with a beginning of the second written over it. */
    private Content between(Content synced, Content latest) {
      int first = Arrays.mismatch(synced.bytes, latest.bytes);
      if (first < 0 || chance.nextInt(4) == 0) {
        return latest;
      }
      int end =
          Math.min(latest.bytes.length, chance.nextBoolean() ? 0 : first + chance.nextInt(64));
      byte[] torn = Arrays.copyOf(synced.bytes, Math.max(end, synced.bytes.length));
      System.arraycopy(latest.bytes, 0, torn, 0, end);
      return new Content(torn, latest.modified);
    }
  }
}
