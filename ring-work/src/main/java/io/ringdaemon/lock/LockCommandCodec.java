package io.ringdaemon.lock;

import io.ringdaemon.command.CommandCodec;
import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.proto.ChangeRequest;
import io.ringdaemon.proto.ChangeResult;
import io.ringdaemon.proto.LockEntry.ContentCase;
import io.ringdaemon.proto.LockFailure;
import io.ringdaemon.proto.LockOperation;
import io.ringdaemon.proto.LockTransaction;
import java.util.ArrayList;
import java.util.List;

/** Converts commands about locks to protobuf and back (docs/dev/formats.md, "Locks"). */
public final class LockCommandCodec extends CommandCodec<LockCommand, LockResult> {
  public static final LockCommandCodec INSTANCE = new LockCommandCodec();

  private LockCommandCodec() {}

  @Override
  protected void encode(LockCommand command, ChangeRequest.Builder into) {
    io.ringdaemon.proto.LockCommand.Builder proto = into.getLockBuilder();
    switch (command) {
      case LockCommand.CreateSession create -> {
        LockEntry entry = new LockEntry(LockEntry.session(create.id()), 0, create.session());
        proto.setCreate(LockTableCodec.toProto(entry));
      }
      case LockCommand.RenewSession renew -> proto.setRenew(renew.id());
      case LockCommand.ReadSessions read -> proto.setReadSessions(read.prefix());
      case LockCommand.DestroySession destroy -> proto.setDestroy(destroy.id());
      case LockCommand.Transaction transaction -> {
        LockTransaction.Builder operations = proto.getTransactionBuilder().setId(transaction.id());
        transaction.operations().forEach(item -> operations.addOperations(toProto(item)));
      }
    }
  }

  private static LockOperation toProto(Operation operation) {
    return LockOperation.newBuilder()
        .setVerb(operation.verb().word())
        .setKey(operation.key())
        .setValue(operation.value())
        .setFlags(operation.flags())
        .setIndex(operation.index())
        .setSession(operation.session())
        .build();
  }

  @Override
  protected LockCommand command(ChangeRequest from) {
    io.ringdaemon.proto.LockCommand proto = from.getLock();
    return switch (proto.getCommandCase()) {
      case CREATE -> {
        LockEntry entry = LockTableCodec.fromProto(proto.getCreate());
        if (entry.content() instanceof Session session) {
          yield new LockCommand.CreateSession(entry.name(), session);
        }
        throw new MalformedValueException("no session");
      }
      case RENEW -> new LockCommand.RenewSession(proto.getRenew());
      case READ_SESSIONS -> new LockCommand.ReadSessions(proto.getReadSessions());
      case DESTROY -> new LockCommand.DestroySession(proto.getDestroy());
      case TRANSACTION -> transaction(proto.getTransaction());
      case COMMAND_NOT_SET ->
          throw new MalformedValueException("a command of a kind this version does not know");
    };
  }

  private static LockCommand transaction(LockTransaction proto) {
    List<Operation> operations = new ArrayList<>();
    for (LockOperation item : proto.getOperationsList()) {
      operations.add(
          new Operation(
              Operation.Verb.named(item.getVerb())
                  .orElseThrow(() -> new MalformedValueException("an unknown operation")),
              item.getKey(),
              item.getValue(),
              item.getFlags(),
              item.getIndex(),
              item.getSession()));
    }
    return new LockCommand.Transaction(proto.getId(), operations);
  }

  @Override
  protected void encode(LockResult result, ChangeResult.Builder into) {
    io.ringdaemon.proto.LockResult.Builder proto = into.getLockBuilder();
    result
        .failures()
        .forEach(failure ->
            proto.addFailures(
                LockFailure.newBuilder()
                    .setOperation(failure.operation())
                    .setInvalid(failure.invalid())
                    .setText(failure.text())));
    for (LockEntry entry : result.results()) {
      proto.addResults(
          result.isEntry(entry)
              ? io.ringdaemon.proto.LockEntry.newBuilder().setId(entry.id()).build()
              : LockTableCodec.toProto(entry));
    }
    proto.setEntries(LockTableCodec.toProto(result.entries())).setRepeated(result.repeated());
  }

  @Override
  protected LockResult effect(ChangeResult from) {
    io.ringdaemon.proto.LockResult proto = from.getLock();
    LockTable entries = LockTableCodec.fromProto(proto.getEntries());
    return new LockResult(
        proto.getFailuresList().stream()
            .map(item ->
                new LockResult.Failure(item.getOperation(), item.getInvalid(), item.getText()))
            .toList(),
        proto.getResultsList().stream()
            .map(result ->
                result.getContentCase() == ContentCase.CONTENT_NOT_SET
                    ? entries
                        .entry(result.getId())
                        .orElseThrow(() -> new MalformedValueException("no such result"))
                    : LockTableCodec.fromProto(result))
            .toList(),
        entries,
        proto.getRepeated());
  }
}
