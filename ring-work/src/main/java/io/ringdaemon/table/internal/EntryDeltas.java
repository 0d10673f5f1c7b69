package io.ringdaemon.table.internal;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.ringdaemon.kv.Codec;
import io.ringdaemon.kv.Difference;
import io.ringdaemon.kv.EntryMap;
import io.ringdaemon.kv.ProtobufLimit;
import io.ringdaemon.proto.EntryPatch;
import io.ringdaemon.proto.TableDelta;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Deltas of any table: its changed entries, and {@link Patches} in place of the large ones. */
record EntryDeltas<V extends EntryMap<?, V>>(Codec<V> codec) implements Deltas<V> {
  @Override
  public ByteString between(V base, V next) {
    Difference<V> difference = base.differenceTo(next);
    TableDelta.Builder delta = TableDelta.newBuilder().addAllDropped(difference.dropped());
    List<String> whole = new ArrayList<>();
    for (EntryMap.Entry<?> entry : difference.entries().entries()) {
      String id = entry.id();
      if (entry.size() > MAX_WHOLE_ENTRY && base.entry(id).isPresent()) {
        delta.addPatches(Patches.between(encode(base, id), encode(next, id)).setId(id));
      } else {
        whole.add(id);
      }
    }
    delta.setEntries(UnsafeByteOperations.unsafeWrap(codec.encode(next.only(whole))));
    return delta.build().toByteString();
  }

  private byte[] encode(V table, String id) {
    return codec.encode(table.only(List.of(id)));
  }

  @Override
  public Optional<Difference<V>> read(V base, ByteString bytes) {
    TableDelta delta = ProtobufLimit.parse(bytes.toByteArray(), TableDelta.getDefaultInstance());
    V entries = codec.decode(delta.getEntries().toByteArray());
    for (EntryPatch patch : delta.getPatchesList()) {
      Optional<byte[]> patched = Patches.apply(encode(base, patch.getId()), patch);
      if (patched.isEmpty()) {
        return Optional.empty();
      }
      entries = entries.merge(codec.decode(patched.get())).value();
    }
    return Optional.of(new Difference<>(entries, delta.getDroppedList()));
  }
}
