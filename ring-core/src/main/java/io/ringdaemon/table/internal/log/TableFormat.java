package io.ringdaemon.table.internal.log;

import io.ringdaemon.kv.Codec;
import io.ringdaemon.kv.EntryMap;
import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.proto.LogRecord;
import io.ringdaemon.table.TableDisk.Copy;
import io.ringdaemon.table.internal.Deltas;
import io.ringdaemon.table.internal.TableHead;
import java.util.function.Function;

/** How a table is encoded in its snapshot and its log. Stateless; any thread. */
public record TableFormat<V extends EntryMap<?, V>>(
    Codec<V> codec, Function<Copy<V>, byte[]> encoder, Function<byte[], Copy<V>> decoder)
    implements TableLog.Format<TableFormat.Content<V>> {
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
  public byte[] encode(Content<V> content) {
    return encoder.apply(content.copy);
  }

  @Override
  public byte[] prefix(Content<V> content) {
    return content.head.forFile();
  }

  @Override
  public Content<V> decode(byte[] file) {
    return new Content<>(decoder.apply(file), TableHead.inFile(file));
  }

  @Override
  public Content<V> asBlank(Content<V> content) {
    return new Content<>(new Copy<>(content.copy.table(), false), content.head);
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
