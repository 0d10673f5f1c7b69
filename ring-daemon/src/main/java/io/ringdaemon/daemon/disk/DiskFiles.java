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
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/** A table's snapshot in the data directory, and the log beside it. All methods block. */
record DiskFiles(Path snapshot) implements TableFiles {
  private static final int BLOCK = 64 << 10;

  Path log() {
    return Path.of(snapshot + ".log");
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
    DataDir.replace(snapshot, content);
  }

  @Override
  public Optional<byte[]> readLog() throws IOException {
    if (log().toFile().length() > TableLog.MAX_SIZE) {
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
    DataDir.replace(log(), content);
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
    Files.deleteIfExists(log());
  }
}
