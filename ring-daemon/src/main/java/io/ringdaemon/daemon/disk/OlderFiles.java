package io.ringdaemon.daemon.disk;

import com.google.protobuf.CodedInputStream;
import io.ringdaemon.table.internal.FileHeader;
import java.io.IOException;
import java.io.InputStream;
import java.lang.System.Logger.Level;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Gives checksums to the files that an older release has written.
 *
 * <p>Such a release writes an empty table as zero bytes, which otherwise mean damage. It has run
 * here if the file {@value #MARKER} is missing, or if any file is whole but has no checksum: soon
 * after its start, every release rewrites its votes, its peers and the tables that have entries.
 *
 * <p><b>Threading:</b> blocks, before the directory is used; then any thread.
 */
final class OlderFiles {
  private static final System.Logger LOG = System.getLogger("io.ringdaemon");
  private static final String MARKER = "checksums";
  private static final String STRONG_LOCKS = ".strong-locks";
  private static final String VOTE = ".vote";
  private static final String PEERS = "peers";
  private static final Pattern TABLE =
      Pattern.compile(
          "job-errors|.+\\.(jobs|pools|elections|large-pools|pool-pieces|locks|strong-locks)");

  private final Path directory;
  private final List<String> names;
  private final List<String> unchecked;
  private final boolean olderHasRun;

  OlderFiles(Path directory) {
    this.directory = directory;
    // The daemon couldn't load a larger file either, and says so when it tries.
    long maxBytes = Runtime.getRuntime().maxMemory() / 3;
    this.names = FileFacts.files(directory).stream().map(FileFacts::name).toList();
    this.unchecked =
        names.stream().filter(name -> size(name) <= maxBytes && lacksChecksum(name)).toList();
    this.olderHasRun = !names.contains(MARKER) || !unchecked.isEmpty();
  }

  private long size(String name) {
    return FileFacts.size(directory.resolve(name));
  }

  private boolean lacksChecksum(String name) {
    Path file = directory.resolve(name);
    try {
      if (TABLE.matcher(name).matches()) {
        try (InputStream in = Files.newInputStream(file)) {
          return FileHeader.isOfOlderRelease(CodedInputStream.newInstance(in));
        }
      }
      return (name.endsWith(VOTE) && VoteFile.isOfOlderRelease(Files.readString(file)))
          || (name.equals(PEERS) && PeersFile.isOfOlderRelease(Files.readString(file)));
    } catch (IOException unreadable) {
      return false; // its reader reports that
    }
  }

  boolean hasFound(String name) {
    return names.contains(name);
  }

  boolean hasLeft(String name) {
    return olderHasRun && names.contains(name);
  }

  /** If this fails or is interrupted, the next start continues it. */
  void convert(KeptFiles kept) {
    if (!olderHasRun) {
      return;
    }
    try {
      for (String name : names.stream().filter(this::isOutdatedStrongLocks).toList()) {
        kept.setAsideUnused(
            directory.resolve(name), "a release without strong locks has run here since");
        kept.finish(directory.resolve(name));
      }
      Files.deleteIfExists(directory.resolve(MARKER));
      for (String name : names) {
        if (unchecked.contains(name) || isEmptyTable(name)) {
          addChecksum(name);
        }
      }
      DataDir.replace(directory.resolve(MARKER), List.of());
    } catch (IOException unwritable) {
      LOG.log(
          Level.WARNING,
          "The files in {0} get their checksums at the next start: {1}",
          directory,
          DataDir.text(unwritable));
    }
  }

  private boolean isEmptyTable(String name) {
    return TABLE.matcher(name).matches()
        && Files.exists(directory.resolve(name))
        && size(name) == 0;
  }

  /**
   * Whether an older release has run the ring, but left this file as it was. Then it didn't know
   * strong locks, and its advisory locks are the later ones.
   */
  private boolean isOutdatedStrongLocks(String name) {
    if (!name.endsWith(STRONG_LOCKS)
        || !names.contains(MARKER)
        || unchecked.contains(name)
        || size(name) == 0) {
      return false;
    }
    String ring = name.substring(0, name.length() - STRONG_LOCKS.length());
    return unchecked.contains(ring + VOTE) || unchecked.contains(ring + ".locks");
  }

  /** Keeps the modification time, which says until when the daemon ran. */
  private void addChecksum(String name) throws IOException {
    Path file = directory.resolve(name);
    FileTime modified = Files.getLastModifiedTime(file);
    if (TABLE.matcher(name).matches()) {
      byte[] content = Files.readAllBytes(file);
      DataDir.replace(
          file, List.of(new FileHeader(modified.toMillis(), 0).encode(content), content));
    } else {
      String text = Files.readString(file);
      String checked =
          name.equals(PEERS) ? PeersFile.withChecksum(text) : VoteFile.withChecksum(text.strip());
      DataDir.replace(file, List.of(checked.getBytes(StandardCharsets.UTF_8)));
    }
    Files.setLastModifiedTime(file, modified);
  }
}
