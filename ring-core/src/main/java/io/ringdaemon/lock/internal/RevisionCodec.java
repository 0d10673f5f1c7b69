package io.ringdaemon.lock.internal;

import com.google.protobuf.UnsafeByteOperations;
import io.ringdaemon.kv.Codec;
import io.ringdaemon.kv.EntryMap;
import io.ringdaemon.kv.ProtobufLimit;
import io.ringdaemon.proto.LockRevision;
import io.ringdaemon.table.TableDisk;
import java.util.List;

/** Converts a {@link Revision} to protobuf and back (docs/dev/formats.md, "Locks"). */
public record RevisionCodec<V extends EntryMap<?, V>>(Codec<V> tables)
    implements Codec<Revisions<V>> {
  @Override
  public String id() {
    return "lockRevision";
  }

  @Override
  public Revisions<V> empty() {
    return Revisions.none();
  }

  @Override
  public byte[] encode(Revisions<V> value) {
    return encodeCopy(new TableDisk.Copy<>(value, false));
  }

  @Override
  public Revisions<V> decode(byte[] bytes) {
    return decodeCopy(bytes).table();
  }

  /** The content of a file. */
  public byte[] encodeCopy(TableDisk.Copy<Revisions<V>> copy) {
    LockRevision.Builder proto = LockRevision.newBuilder().setComplete(copy.complete());
    for (Revision<V> revision : copy.table().entries()) {
      proto
          .setEpoch(revision.epoch())
          .setNumber(revision.number())
          .setStrong(revision.strong())
          .setTable(UnsafeByteOperations.unsafeWrap(tables.encode(revision.table())))
          .addAllExecuted(revision.executed());
    }
    return proto.build().toByteArray();
  }

  public TableDisk.Copy<Revisions<V>> decodeCopy(byte[] bytes) {
    LockRevision proto = ProtobufLimit.parse(bytes, LockRevision.getDefaultInstance());
    Revision<V> revision =
        new Revision<>(
            proto.getEpoch(),
            proto.getNumber(),
            proto.getStrong(),
            tables.decode(proto.getTable().toByteArray()),
            List.copyOf(proto.getExecutedList()));
    return new TableDisk.Copy<>(
        revision.epoch() == 0 ? empty() : empty().with(revision), proto.getComplete());
  }
}
