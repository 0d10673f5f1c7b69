package io.ringdaemon.command;

import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.kv.ProtobufLimit;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.proto.ChangeAccepted;
import io.ringdaemon.proto.ChangeMessage;
import io.ringdaemon.proto.ChangeRequest;
import io.ringdaemon.proto.ChangeResult;
import io.ringdaemon.proto.NotLeading;
import java.util.Optional;

/**
 * Encodes messages about commands as protobuf, and decodes them (docs/dev/formats.md). Subclasses
 * encode the commands themselves and their effects. Stateless, any thread.
 */
public abstract class CommandCodec<C, T> {
  protected abstract void encode(C command, ChangeRequest.Builder into);

  /** May fail with {@link IllegalArgumentException} or {@link MalformedValueException}. */
  protected abstract C command(ChangeRequest from);

  protected abstract void encode(T effect, ChangeResult.Builder into);

  /** May fail like {@link #command}. */
  protected abstract T effect(ChangeResult from);

  public byte[] encode(CommandMessage<C, T> message) {
    ChangeMessage.Builder proto = ChangeMessage.newBuilder();
    switch (message) {
      case CommandMessage.Ask<C, T> ask -> proto.setAsk(request(ask.request()));
      case CommandMessage.Apply<C, T> apply ->
          proto.getApplyBuilder().setRequest(request(apply.request())).setPermit(apply.permit());
      case CommandMessage.Permit<C, T> permit ->
          proto.getPermitBuilder().setId(permit.id()).setPermit(permit.permit());
      case CommandMessage.Accepted<C, T> accepted ->
          proto.setAccepted(ChangeAccepted.newBuilder().setId(accepted.id()));
      case CommandMessage.Completed<C, T> completed ->
          proto.setResult(result(completed.id(), completed.result()));
      case CommandMessage.Applied<C, T> applied ->
          proto.setApplied(result(applied.id(), applied.result()));
      case CommandMessage.NotLeading<C, T> not -> {
        proto.getNotLeadingBuilder().setId(not.id()).setEpoch(not.epoch());
        not.leader()
            .ifPresent(
                node -> proto.getNotLeadingBuilder().setNode(node.name()).setLife(node.life()));
      }
    }
    return proto.build().toByteArray();
  }

  private ChangeRequest request(Request<C> request) {
    ChangeRequest.Builder proto =
        ChangeRequest.newBuilder()
            .setId(request.id())
            .setEpoch(request.epoch())
            .addAllBaseVersions(request.baseVersions())
            .setActor(request.actor());
    encode(request.command(), proto);
    return proto.build();
  }

  private ChangeResult result(String id, Result<T> result) {
    ChangeResult.Builder proto =
        ChangeResult.newBuilder()
            .setId(id)
            .setOutcome(
                switch (result.outcome()) {
                  case DONE -> ChangeResult.Outcome.DONE;
                  case STALE -> ChangeResult.Outcome.STALE;
                  case REFUSED -> ChangeResult.Outcome.REFUSED;
                  case UNANSWERED -> ChangeResult.Outcome.UNANSWERED;
                })
            .setVersion(result.version())
            .setWhy(result.why());
    result.effect().ifPresent(effect -> encode(effect, proto));
    return proto.build();
  }

  /** Throws only {@link MalformedValueException}, for any input. */
  public CommandMessage<C, T> decode(byte[] bytes) {
    try {
      ChangeMessage proto = ProtobufLimit.parse(bytes, ChangeMessage.getDefaultInstance());
      return switch (proto.getKindCase()) {
        case ASK -> new CommandMessage.Ask<>(request(proto.getAsk()));
        case APPLY ->
            new CommandMessage.Apply<>(
                request(proto.getApply().getRequest()), proto.getApply().getPermit());
        case PERMIT ->
            new CommandMessage.Permit<>(proto.getPermit().getId(), proto.getPermit().getPermit());
        case ACCEPTED -> new CommandMessage.Accepted<>(proto.getAccepted().getId());
        case RESULT ->
            new CommandMessage.Completed<>(proto.getResult().getId(), result(proto.getResult()));
        case APPLIED ->
            new CommandMessage.Applied<>(proto.getApplied().getId(), result(proto.getApplied()));
        case NOT_LEADING -> notLeading(proto.getNotLeading());
        case KIND_NOT_SET ->
            throw new MalformedValueException("a message of a kind this version does not know");
      };
    } catch (IllegalArgumentException malformed) {
      throw new MalformedValueException(
          "not a message about a change: " + malformed.getMessage(), malformed);
    }
  }

  private CommandMessage<C, T> notLeading(NotLeading proto) {
    return new CommandMessage.NotLeading<>(
        proto.getId(),
        proto.getNode().isEmpty()
            ? Optional.empty()
            : Optional.of(new NodeLife(proto.getNode(), proto.getLife())),
        proto.getEpoch());
  }

  private Request<C> request(ChangeRequest proto) {
    return new Request<>(
        proto.getId(),
        command(proto),
        proto.getEpoch(),
        proto.getBaseVersionsList(),
        proto.getActor());
  }

  private Result<T> result(ChangeResult proto) {
    Result.Outcome outcome =
        switch (proto.getOutcome()) {
          case DONE -> Result.Outcome.DONE;
          case STALE -> Result.Outcome.STALE;
          case REFUSED -> Result.Outcome.REFUSED;
          case UNANSWERED -> Result.Outcome.UNANSWERED;
          case UNKNOWN, UNRECOGNIZED ->
              throw new MalformedValueException("an outcome this version does not know");
        };
    return new Result<>(
        outcome,
        proto.getVersion(),
        proto.getWhy(),
        outcome == Result.Outcome.DONE ? Optional.of(effect(proto)) : Optional.empty(),
        outcome == Result.Outcome.REFUSED
            ? Result.Cause.parse(proto.getWhy())
            : Result.Cause.OTHER);
  }
}
