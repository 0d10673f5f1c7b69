package io.ringdaemon.table.internal.log;

import io.ringdaemon.internal.ComputedList;
import io.ringdaemon.kv.Codec;
import io.ringdaemon.kv.EntryMap;
import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.proto.LogRecord;
import io.ringdaemon.table.TableDisk.Copy;
import io.ringdaemon.table.internal.Deltas;
import io.ringdaemon.table.internal.FileParts;
import io.ringdaemon.table.internal.TableHead;
import java.util.List;
import java.util.function.Function;

/**
 * How a table is encoded in its snapshot and its log. Stateless; any thread.
 *
 * @param splits whether encoded entries that follow each other are decoded as one table
 */
public record TableFormat<V extends EntryMap<?, V>>(
    Codec<V> codec,
    Function<Copy<V>, byte[]> encoder,
    Function<byte[], Copy<V>> decoder,
    boolean splits)
    implements TableLog.Format<TableFormat.Content<V>> {
  /**
   * A larger table is encoded entry by entry if it can be. That is slower, but takes no second copy
   * of it.
   */
  private static final int MAX_WHOLE = 4 << 20;

  public TableFormat(
      Codec<V> codec, Function<Copy<V>, byte[]> encoder, Function<byte[], Copy<V>> decoder) {
    this(codec, encoder, decoder, false);
  }

  /** {@code head} is {@link TableHead#NONE} unless the table is in etcd or Consul. */
  public record Content<V>(Copy<V> copy, TableHead head) {
    public static <V> Content<V> of(V table) {
      return new Content<>(new Copy<>(table, true), TableHead.NONE);
    }
  }

  /** For a table that no voter vouches for, so that its file never says that it is blank. */
  public static <V extends EntryMap<?, V>> TableFormat<V> of(Codec<V> codec) {
    return new TableFormat<>(
        codec, copy -> codec.encode(copy.table()), file -> new Copy<>(codec.decode(file), true));
  }

  @Override
  public List<byte[]> encode(Content<V> content) {
    return FileParts.join(content.head.forFile(), parts(content.copy));
  }

  private List<byte[]> parts(Copy<V> copy) {
    V table = copy.table();
    if (!splits || table.entries().stream().mapToLong(entry -> entry.size()).sum() <= MAX_WHOLE) {
      return List.of(encoder.apply(copy));
    }
    List<String> ids = table.content();
    return new ComputedList<>(
        ids.size(),
        index -> encoder.apply(new Copy<>(table.only(List.of(ids.get(index))), copy.complete())));
  }

  @Override
  public Content<V> decode(byte[] file) {
    return new Content<>(decoder.apply(file), TableHead.inFile(file));
  }

  @Override
  public LogRecord.Builder record(Content<V> before, Content<V> next) {
    LogRecord.Builder record =
        LogRecord.newBuilder()
            .setDelta(Deltas.of(codec).between(before.copy.table(), next.copy.table()))
            .setComplete(next.copy.complete());
    return next.head.equals(before.head) ? record : record.setHead(next.head.record());
  }

  @Override
  public Content<V> replay(Content<V> before, LogRecord record) {
    V table = before.copy.table();
    V next =
        Deltas.of(codec)
            .read(table, record.getDelta())
            .map(table::after)
            .orElseThrow(() -> new MalformedValueException("its log doesn't fit its snapshot"));
    return new Content<>(
        new Copy<>(next, record.getComplete()),
        record.hasHead() ? new TableHead(record.getHead()) : before.head);
  }
}
