package io.ringdaemon.table.internal.log;

import com.google.protobuf.ByteString;
import io.ringdaemon.proto.LogRecord;
import java.util.List;
import java.util.function.Function;

/** The format of a value without deltas, for which a log gains nothing. Stateless; any thread. */
public record WholeFormat<V>(Function<V, byte[]> encoder, Function<byte[], V> decoder)
    implements TableLog.Format<V> {
  @Override
  public List<byte[]> encode(V value) {
    return List.of(encoder.apply(value));
  }

  @Override
  public V decode(byte[] file) {
    return decoder.apply(file);
  }

  @Override
  public LogRecord.Builder record(V before, V next) {
    return LogRecord.newBuilder().setDelta(ByteString.copyFrom(encoder.apply(next)));
  }

  @Override
  public V replay(V before, LogRecord record) {
    return decode(record.getDelta().toByteArray());
  }
}
