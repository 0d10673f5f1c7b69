package io.ringdaemon.change;

import com.google.protobuf.ByteString;
import io.ringdaemon.command.CommandCodec;
import io.ringdaemon.election.LeaderRecordCodec;
import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.model.RingCodec;
import io.ringdaemon.proto.ChangeRequest;
import io.ringdaemon.proto.ChangeResult;

/** Converts changes of a ring and their effects to protobuf and back (docs/dev/formats.md). */
public final class ChangeCodec extends CommandCodec<Change, Effect> {
  public static final ChangeCodec INSTANCE = new ChangeCodec();

  private ChangeCodec() {}

  @Override
  protected void encode(Change change, ChangeRequest.Builder into) {
    switch (change) {
      case Change.Forget forget ->
          into.getForgetBuilder().addAllIds(forget.ids()).setAllOrNothing(forget.allOrNothing());
      case Change.ForgetUnhealthy all -> into.getForgetUnhealthyBuilder().setForce(all.force());
      case Change.SetReadOnly set ->
          into.getReadOnlyBuilder().setInstanceId(set.instanceId()).setOn(set.on());
      case Change.Resign resign ->
          into.getResignBuilder().setLeaderId(resign.leaderId()).setEpoch(resign.epoch());
    }
  }

  @Override
  protected Change command(ChangeRequest from) {
    return switch (from.getChangeCase()) {
      case FORGET ->
          new Change.Forget(from.getForget().getIdsList(), from.getForget().getAllOrNothing());
      case FORGET_UNHEALTHY -> new Change.ForgetUnhealthy(from.getForgetUnhealthy().getForce());
      case READ_ONLY ->
          new Change.SetReadOnly(from.getReadOnly().getInstanceId(), from.getReadOnly().getOn());
      case RESIGN -> new Change.Resign(from.getResign().getLeaderId(), from.getResign().getEpoch());
      case EDIT_PARTITION,
          ADD_PARTITION,
          REMOVE_PARTITION,
          ADD_OWNER,
          REMOVE_OWNER,
          LOCK,
          JOB,
          POOL,
          SNAPSHOT,
          CHANGE_NOT_SET ->
          throw new MalformedValueException("a change of a kind this version does not know");
    };
  }

  @Override
  protected void encode(Effect effect, ChangeResult.Builder into) {
    into.addAllForgotten(effect.forgotten())
        .addAllAbsent(effect.absent())
        .addAllUnknown(effect.unknown())
        .addAllLiving(effect.living())
        .setRing(ByteString.copyFrom(RingCodec.INSTANCE.encode(effect.entries())))
        .setLeader(ByteString.copyFrom(LeaderRecordCodec.INSTANCE.encode(effect.leader())));
  }

  @Override
  protected Effect effect(ChangeResult from) {
    return new Effect(
        from.getForgottenList(),
        from.getAbsentList(),
        from.getUnknownList(),
        from.getLivingList(),
        RingCodec.INSTANCE.decode(from.getRing().toByteArray()),
        LeaderRecordCodec.INSTANCE.decode(from.getLeader().toByteArray()));
  }
}
