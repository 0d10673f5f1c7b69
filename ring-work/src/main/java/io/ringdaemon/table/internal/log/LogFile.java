package io.ringdaemon.table.internal.log;

import io.ringdaemon.kv.MalformedValueException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * The bytes of a table's log (docs/dev/formats.md, "The log of a table"): records, and then zeros.
 * Each record begins with a mark that follows from the log's ID and the record's position. So it
 * can't pass for one of another log or place, and it can be found behind a damaged one. Pure.
 *
 * @param id random, so that no value in a table can imitate a mark
 * @param size in bytes; it never changes
 */
record LogFile(long id, int size) {
  static final int RECORD_HEAD = Long.BYTES + 2 * Integer.BYTES;

  /** {@code isTorn}: the records are followed by one that can't be read. */
  record Records(List<byte[]> contents, boolean isTorn) {}

  byte[] record(int position, byte[] content) {
    return ByteBuffer.allocate(RECORD_HEAD + content.length)
        .putLong(mark(position))
        .putInt(content.length)
        .putInt(checksum(position, content))
        .put(content)
        .array();
  }

  private long mark(int position) {
    return id + position;
  }

  private int checksum(int position, byte[] content) {
    CRC32C checksum = new CRC32C();
    checksum.update(
        ByteBuffer.allocate(RECORD_HEAD).putLong(mark(position)).putInt(content.length).flip());
    checksum.update(content);
    return (int) checksum.getValue();
  }

  /**
   * A record is only begun when the one before it is on the disk. So a power loss can tear only the
   * last, and never the first, which is written before any snapshot names the log. Anything else
   * throws {@link MalformedValueException}.
   */
  Records read(byte[] log) {
    if (log.length != size) {
      throw new MalformedValueException("its log has the wrong length");
    }
    ByteBuffer bytes = ByteBuffer.wrap(log);
    List<byte[]> contents = new ArrayList<>();
    int end = 0;
    while (end <= size - RECORD_HEAD && bytes.getLong(end) == mark(end)) {
      int start = end + RECORD_HEAD;
      int length = bytes.getInt(end + Long.BYTES);
      if (length < 0 || length > size - start) {
        break;
      }
      byte[] content = Arrays.copyOfRange(log, start, start + length);
      if (bytes.getInt(start - Integer.BYTES) != checksum(end, content)) {
        break;
      }
      contents.add(content);
      end = start + length;
    }
    boolean isTorn = false;
    for (int at = end; at < size; at++) {
      isTorn |= log[at] != 0;
      if (at > end && at <= size - Long.BYTES && bytes.getLong(at) == mark(at)) {
        throw new MalformedValueException("a record in the middle of its log is damaged");
      }
    }
    if (contents.isEmpty()) {
      throw new MalformedValueException("its log is damaged, or belongs to another snapshot");
    }
    return new Records(contents, isTorn);
  }
}
