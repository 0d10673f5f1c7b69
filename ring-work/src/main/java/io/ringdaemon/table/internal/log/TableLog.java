package io.ringdaemon.table.internal.log;

import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.InvalidProtocolBufferException;
import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.kv.ProtobufLimit;
import io.ringdaemon.proto.LogRecord;
import io.ringdaemon.proto.SavedLog;
import io.ringdaemon.table.internal.FileHeader;
import io.ringdaemon.table.internal.FileParts;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Writes a value to its {@link TableFiles}: whole as a snapshot, or as a record in a log that the
 * snapshot names. Each arrow is one write of the value:
 *
 * <pre>
 *   unknown ──snapshot──▶ plain ──a new log, then a snapshot that names it──▶ logging ─┐ record
 *                           ▲                                                  │  ▲────┘
 *                           └─snapshot: the log is full, or has failed─────────┘
 * </pre>
 *
 * <p>The state is unknown at the start, and after a failure that leaves open whether the snapshot
 * names a log.
 *
 * <p><b>Guarantees:</b> after a power loss, {@link #read} returns the last write that has returned,
 * or a later one. A log is only replaced or deleted while no snapshot can name it, and nothing is
 * appended after a failure. <b>Not guaranteed:</b> damage to the last record looks like a power
 * loss, until it is {@linkplain #seal sealed}.
 *
 * <p><b>Threading:</b> confined to the thread that may block on the files.
 */
public final class TableLog<V> {
  public static final int MIN_SIZE = 1 << 20;
  public static final int MAX_SIZE = 8 << 20;

  /** A log has so many times the size of its snapshot, which bounds the cost of folding it in. */
  private static final int GROWTH = 4;

  /** How a value is encoded. */
  public interface Format<V> {
    /** The parts follow each other in the file. They may be {@link FileParts}. */
    List<byte[]> encode(V value);

    /** Gets a whole file, with the fields in front of the value. */
    V decode(byte[] file);

    LogRecord.Builder record(V before, V next);

    V replay(V before, LogRecord record);
  }

  /**
   * What the files had.
   *
   * @param hasLog whether a log had a part of it
   * @param isTorn whether an unreadable last record was dropped
   */
  public record Saved<V>(V value, FileHeader header, boolean hasLog, boolean isTorn) {}

  private final class Open {
    private final LogFile file;
    private V value;
    private int end;
    private boolean isSealed;

    private Open(LogFile file, V value, int end) {
      this.file = file;
      this.value = value;
      this.end = end;
    }
  }

  private final TableFiles files;
  private final Format<V> format;
  private final LongSupplier ids;
  private final int minSize;
  private boolean isPlain; // the snapshot on the disk surely names no log
  private @Nullable Open log;

  /** {@code ids} gives random numbers; {@code minSize} is that of the shortest log. */
  public TableLog(TableFiles files, Format<V> format, LongSupplier ids, int minSize) {
    this.files = files;
    this.format = format;
    this.ids = ids;
    this.minSize = minSize;
  }

  /** Reads a snapshot and its log. Throws {@link MalformedValueException} if one is damaged. */
  public Saved<V> read(byte[] snapshot) throws IOException {
    FileHeader header = FileHeader.verify(snapshot);
    V value = format.decode(snapshot);
    LogFile named = logOf(snapshot).orElse(null);
    if (named == null) {
      return new Saved<>(value, header, false, false);
    }
    LogFile.Records records =
        named.read(
            files.readLog().orElseThrow(() -> new MalformedValueException("its log is missing")));
    for (byte[] content : records.contents()) {
      if (content.length > 0) {
        LogRecord record = ProtobufLimit.parse(content, LogRecord.getDefaultInstance());
        value = format.replay(value, record);
        header = new FileHeader(record.getWritten(), record.getFounded());
      }
    }
    return new Saved<>(value, header, true, records.isTorn());
  }

  private static Optional<LogFile> logOf(byte[] snapshot) {
    try {
      SavedLog log = DiscardUnknownFieldsParser.wrap(SavedLog.parser()).parseFrom(snapshot);
      return Optional.of(new LogFile(log.getId(), log.getSize())).filter(it -> it.size() > 0);
    } catch (InvalidProtocolBufferException damaged) {
      throw new MalformedValueException("the name of its log can't be read", damaged);
    }
  }

  /** Saves the value, in the log if that is possible. Returns the number of bytes for the value. */
  public int append(V value, FileHeader header) throws IOException {
    try {
      Open open = log;
      if (open != null) {
        byte[] content = record(open.value, value, header);
        if (append(open, content)) {
          open.value = value;
          return content.length;
        }
      } else if (isPlain) {
        return begin(value, header);
      }
    } catch (IOException logFailed) {
      log = null; // a snapshot may still succeed, and otherwise fails with the cause
    }
    return snapshot(value, header);
  }

  private byte[] record(V before, V next, FileHeader header) {
    LogRecord.Builder record = format.record(before, next);
    return record.setWritten(header.written()).setFounded(header.founded()).build().toByteArray();
  }

  /** Returns false if there is no room. There is always room for a seal. */
  private boolean append(Open open, byte[] content) throws IOException {
    byte[] record = open.file.record(open.end, content);
    int seal = content.length == 0 ? 0 : LogFile.RECORD_HEAD;
    if (record.length + seal > open.file.size() - open.end) {
      return false;
    }
    log = null;
    files.writeLog(open.end, record);
    open.end += record.length;
    open.isSealed = content.length == 0;
    log = open;
    return true;
  }

  private int begin(V value, FileHeader header) throws IOException {
    List<byte[]> content = format.encode(value);
    int length = FileParts.length(content);
    int size = (int) Math.max(minSize, Math.min(MAX_SIZE, (long) GROWTH * length));
    LogFile file = new LogFile(ids.getAsLong(), size);
    byte[] first = file.record(0, record(value, value, header));
    byte[] name = SavedLog.newBuilder().setId(file.id()).setSize(size).build().toByteArray();
    try {
      files.createLog(first, size);
      isPlain = false;
      files.replaceSnapshot(header.before(FileParts.join(name, content)));
    } catch (IOException failed) {
      // The log may have taken the room that a snapshot needs.
      if (isPlain || files.readSnapshot().flatMap(TableLog::logOf).isEmpty()) {
        files.deleteLog();
      }
      throw failed;
    }
    log = new Open(file, value, first.length);
    return length;
  }

  /** Saves the value in one file, without a log. Returns its number of bytes. */
  public int snapshot(V value, FileHeader header) throws IOException {
    boolean mayHaveLog = !isPlain;
    log = null;
    List<byte[]> file = header.before(format.encode(value));
    files.replaceSnapshot(file);
    isPlain = true;
    if (mayHaveLog) {
      files.deleteLog();
    }
    return FileHeader.contentLength(file.getFirst());
  }

  /** Adds an empty record, so that later damage to the last change isn't taken for a power loss. */
  public void seal() throws IOException {
    Open open = log;
    if (open != null && !open.isSealed) {
      var _ = append(open, new byte[0]);
    }
  }
}
