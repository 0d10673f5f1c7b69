package io.ringdaemon.change;

import com.google.protobuf.ByteString;
import io.ringdaemon.command.CommandCodec;
import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.partition.PartitionRingCodec;
import io.ringdaemon.partition.PartitionRingDesc;
import io.ringdaemon.partition.PartitionState;
import io.ringdaemon.proto.ChangeRequest;
import io.ringdaemon.proto.ChangeResult;
import io.ringdaemon.proto.EditPartition;
import java.util.Optional;

/**
 * Converts changes of a partition ring, and the entries they changed, to protobuf and back
 * (docs/dev/formats.md).
 */
public final class PartitionChangeCodec extends CommandCodec<PartitionChange, PartitionRingDesc> {
  public static final PartitionChangeCodec INSTANCE = new PartitionChangeCodec();

  private PartitionChangeCodec() {}

  @Override
  protected void encode(PartitionChange change, ChangeRequest.Builder into) {
    switch (change) {
      case PartitionChange.Edit edit ->
          into.getEditPartitionBuilder()
              .setPartition(edit.partition())
              .setState(edit.state().map(PartitionState::word).orElse(""))
              .setLock(
                  edit.locked()
                      .map(on -> on ? EditPartition.Lock.LOCK : EditPartition.Lock.UNLOCK)
                      .orElse(EditPartition.Lock.KEEP));
      case PartitionChange.Add add -> into.setAddPartition(add.partition());
      case PartitionChange.Remove remove -> into.setRemovePartition(remove.partition());
      case PartitionChange.AddOwner add ->
          into.getAddOwnerBuilder().setOwner(add.owner()).setPartition(add.partition());
      case PartitionChange.RemoveOwner remove -> into.setRemoveOwner(remove.owner());
    }
  }

  @Override
  protected PartitionChange command(ChangeRequest from) {
    return switch (from.getChangeCase()) {
      case EDIT_PARTITION -> edit(from.getEditPartition());
      case ADD_PARTITION -> new PartitionChange.Add(from.getAddPartition());
      case REMOVE_PARTITION -> new PartitionChange.Remove(from.getRemovePartition());
      case ADD_OWNER ->
          new PartitionChange.AddOwner(
              from.getAddOwner().getOwner(), from.getAddOwner().getPartition());
      case REMOVE_OWNER -> new PartitionChange.RemoveOwner(from.getRemoveOwner());
      case FORGET, FORGET_UNHEALTHY, READ_ONLY, RESIGN, LOCK, JOB, POOL, SNAPSHOT, CHANGE_NOT_SET ->
          throw new MalformedValueException("no change of a partition ring");
    };
  }

  private static PartitionChange edit(EditPartition edit) {
    Optional<PartitionState> state = PartitionState.named(edit.getState());
    if (state.isEmpty() && !edit.getState().isEmpty()) {
      throw new MalformedValueException("a partition's state that this version doesn't know");
    }
    return new PartitionChange.Edit(
        edit.getPartition(),
        state,
        switch (edit.getLock()) {
          case LOCK -> Optional.of(true);
          case UNLOCK -> Optional.of(false);
          case KEEP, UNRECOGNIZED -> Optional.empty();
        });
  }

  @Override
  protected void encode(PartitionRingDesc changed, ChangeResult.Builder into) {
    into.setPartitionRing(ByteString.copyFrom(PartitionRingCodec.INSTANCE.encode(changed)));
  }

  @Override
  protected PartitionRingDesc effect(ChangeResult from) {
    return PartitionRingCodec.INSTANCE.decode(from.getPartitionRing().toByteArray());
  }
}
