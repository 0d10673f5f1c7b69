package io.ringdaemon.daemon.disk;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.nio.file.StandardOpenOption.WRITE;

import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.table.internal.log.TableFiles;
import io.ringdaemon.table.internal.log.TableLog;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A table's snapshot in the data directory, and the log beside it. Confined to the disk's thread,
 * because its methods block.
 */
final class DiskFiles implements TableFiles {
  private static final int BLOCK = 64 << 10;

  private final Path snapshot;

  /** The files that this object has written, and not deleted since. */
  private final Map<Path, Identity> written = new HashMap<>();

  /** Changes when a file is emptied, cut off or replaced. */
  private record Identity(@Nullable Object inode, long size) {
    static Identity of(Path file) throws IOException {
      BasicFileAttributes found = Files.readAttributes(file, BasicFileAttributes.class);
      return new Identity(found.fileKey(), found.size());
    }
  }

  DiskFiles(Path snapshot) {
    this.snapshot = snapshot;
  }

  /** A file that another program has removed, emptied or replaced since it was written. */
  Optional<Path> altered() {
    for (Map.Entry<Path, Identity> file : written.entrySet()) {
      try {
        if (!Identity.of(file.getKey()).equals(file.getValue())) {
          return Optional.of(file.getKey());
        }
      } catch (IOException removed) {
        return Optional.of(file.getKey());
      }
    }
    return Optional.empty();
  }

  private void replace(Path file, List<byte[]> content) throws IOException {
    DataDir.replace(file, content);
    written.put(file, Identity.of(file));
  }

  Path log() {
    return FileFacts.withEnding(snapshot, ".log");
  }

  @Override
  public Optional<byte[]> readSnapshot() throws IOException {
    return read(snapshot);
  }

  private static Optional<byte[]> read(Path file) throws IOException {
    return Files.isRegularFile(file) ? Optional.of(Files.readAllBytes(file)) : Optional.empty();
  }

  @Override
  public void replaceSnapshot(List<byte[]> content) throws IOException {
    replace(snapshot, content);
  }

  @Override
  public Optional<byte[]> readLog() throws IOException {
    if (FileFacts.size(log()) > TableLog.MAX_SIZE) {
      throw new MalformedValueException("its log is too long");
    }
    return read(log());
  }

  /** It writes the zeros, so that a record needs neither new space nor a sync of metadata. */
  @Override
  public void createLog(byte[] start, int size) throws IOException {
    int zeros = size - start.length;
    List<byte[]> content = new ArrayList<>(List.of(start, new byte[zeros % BLOCK]));
    content.addAll(Collections.nCopies(zeros / BLOCK, new byte[BLOCK]));
    replace(log(), content);
  }

  /** It opens the file each time, so that nothing goes into one that has been deleted. */
  @Override
  public void writeLog(int position, byte[] bytes) throws IOException {
    try (FileChannel out = FileChannel.open(log(), WRITE, NOFOLLOW_LINKS)) {
      ByteBuffer rest = ByteBuffer.wrap(bytes);
      while (rest.hasRemaining()) {
        out.write(rest, (long) position + rest.position());
      }
      out.force(false);
    }
  }

  @Override
  public void deleteLog() throws IOException {
    written.remove(log());
    Files.deleteIfExists(log());
  }
}
