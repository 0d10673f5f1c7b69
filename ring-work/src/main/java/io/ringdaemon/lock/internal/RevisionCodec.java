package io.ringdaemon.lock.internal;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.ringdaemon.kv.Codec;
import io.ringdaemon.kv.Difference;
import io.ringdaemon.kv.EntryMap;
import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.kv.ProtobufLimit;
import io.ringdaemon.proto.LockRevision;
import io.ringdaemon.proto.LockRevisionDelta;
import io.ringdaemon.table.TableDisk;
import io.ringdaemon.table.internal.Deltas;
import java.util.List;
import java.util.Optional;

/**
 * Converts a {@link Revision}, or a delta of two, to protobuf and back (docs/dev/formats.md,
 * "Locks").
 */
public record RevisionCodec<V extends EntryMap<?, V>>(Codec<V> tables)
    implements Codec<Revisions<V>>, Deltas<Revisions<V>> {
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
    Revision<V> revision = latest(copy.table());
    ByteString table = UnsafeByteOperations.unsafeWrap(tables.encode(revision.table()));
    return toProto(revision, table, revision.executed().after(0))
        .setComplete(copy.complete())
        .build()
        .toByteArray();
  }

  public TableDisk.Copy<Revisions<V>> decodeCopy(byte[] bytes) {
    LockRevision proto = ProtobufLimit.parse(bytes, LockRevision.getDefaultInstance());
    V table = tables.decode(proto.getTable().toByteArray());
    ExecutedIds executed = ExecutedIds.NONE.with(proto.getExecutedList());
    return new TableDisk.Copy<>(fromProto(proto, table, executed), proto.getComplete());
  }

  /** Epoch 0 stands for no revision. */
  private Revision<V> latest(Revisions<V> value) {
    return value
        .latest()
        .orElseGet(() -> new Revision<>(0, 0, false, tables.empty(), ExecutedIds.NONE));
  }

  private LockRevision.Builder toProto(Revision<V> revision, ByteString table, List<Long> ids) {
    return LockRevision.newBuilder()
        .setEpoch(revision.epoch())
        .setNumber(revision.number())
        .setStrong(revision.strong())
        .setTable(table)
        .addAllExecuted(ids);
  }

  private Revisions<V> fromProto(LockRevision proto, V table, ExecutedIds executed) {
    Revision<V> revision =
        new Revision<>(proto.getEpoch(), proto.getNumber(), proto.getStrong(), table, executed);

    return revision.epoch() == 0 ? empty() : empty().with(revision);
  }

  @Override
  public ByteString between(Revisions<V> base, Revisions<V> next) {
    Revision<V> from = latest(base);
    Revision<V> to = latest(next);
    int kept = from.executed().overlap(to.executed());
    return LockRevisionDelta.newBuilder()
        .setBaseEpoch(from.epoch())
        .setBaseNumber(from.number())
        .setKept(kept)
        .setNext(
            toProto(
                to, Deltas.of(tables).between(from.table(), to.table()), to.executed().after(kept)))
        .build()
        .toByteString();
  }

  @Override
  public Optional<Difference<Revisions<V>>> read(Revisions<V> base, ByteString bytes) {
    var delta = ProtobufLimit.parse(bytes.toByteArray(), LockRevisionDelta.getDefaultInstance());
    Revision<V> from = latest(base);
    if (from.epoch() != delta.getBaseEpoch() || from.number() != delta.getBaseNumber()) {
      return Optional.empty();
    }
    if (delta.getKept() < 0 || delta.getKept() > from.executed().size()) {
      throw new MalformedValueException("a delta that keeps more transactions than there are");
    }
    ExecutedIds executed =
        from.executed().keeping(delta.getKept(), delta.getNext().getExecutedList());
    return Deltas.of(tables)
        .read(from.table(), delta.getNext().getTable())
        .map(changes -> fromProto(delta.getNext(), from.table().after(changes), executed))
        .map(next -> new Difference<>(next, base.differenceTo(next).dropped()));
  }
}
