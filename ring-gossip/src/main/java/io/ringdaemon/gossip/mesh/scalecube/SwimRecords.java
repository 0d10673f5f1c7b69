package io.ringdaemon.gossip.mesh.scalecube;

import io.ringdaemon.gossip.mesh.peers.Member;
import io.ringdaemon.proto.Swim;
import io.ringdaemon.proto.SwimGossip;
import io.ringdaemon.proto.SwimMember;
import io.ringdaemon.proto.SwimRecord;
import io.ringdaemon.proto.SwimRumor;
import io.ringdaemon.proto.SwimSync;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * The membership records in a message: of a SYNC, its answer, or gossip; other kinds have none.
 * LEAVING and DEAD never go over the wire.
 */
final class SwimRecords {
  private SwimRecords() {}

  static Stream<SwimRecord> of(Swim swim) {
    return switch (swim.getPayloadCase()) {
      case SYNC -> swim.getSync().getRecordsList().stream();
      case SYNC_ACK -> swim.getSyncAck().getRecordsList().stream();
      case GOSSIP -> swim.getGossip().getRumorsList().stream().map(SwimRumor::getRecord);
      default -> Stream.empty();
    };
  }

  /** A member as records name it. */
  static SwimMember member(Member member) {
    return SwimMember.newBuilder()
        .setId(member.id())
        .setAlias(member.peer().toString())
        .setAddress(member.address())
        .setNamespace(SwimCheck.NAMESPACE)
        .build();
  }

  /** A message with one record. Its receiver merges it, and doesn't answer. */
  static Swim alone(String sender, SwimRecord record) {
    return Swim.newBuilder()
        .setSender(sender)
        .setSyncAck(SwimSync.newBuilder().addRecords(record))
        .build();
  }

  /** The number of records, if the message has all members that its sender knows. Otherwise 0. */
  static int tableSize(Swim swim) {
    return swim.getSync().getRecordsCount() + swim.getSyncAck().getRecordsCount();
  }

  /** The message with each record replaced. */
  static Swim map(Swim swim, UnaryOperator<SwimRecord> change) {
    return switch (swim.getPayloadCase()) {
      case SYNC -> swim.toBuilder().setSync(map(swim.getSync(), change)).build();
      case SYNC_ACK -> swim.toBuilder().setSyncAck(map(swim.getSyncAck(), change)).build();
      case GOSSIP -> {
        SwimGossip.Builder changed = swim.getGossip().toBuilder().clearRumors();
        for (SwimRumor rumor : swim.getGossip().getRumorsList()) {
          changed.addRumors(rumor.toBuilder().setRecord(change.apply(rumor.getRecord())));
        }
        yield swim.toBuilder().setGossip(changed).build();
      }
      default -> swim;
    };
  }

  private static SwimSync map(SwimSync sync, UnaryOperator<SwimRecord> change) {
    return SwimSync.newBuilder()
        .addAllRecords(sync.getRecordsList().stream().map(change).toList())
        .build();
  }

  static boolean hasSuspicion(Swim swim) {
    return of(swim).anyMatch(record -> record.getStatus() == SwimRecord.Status.SUSPECT);
  }

  static boolean hasOnlyJoins(Swim swim) {
    return of(swim).allMatch(SwimRecords::isJoin);
  }

  /** Whether the member is ALIVE, and has never had to refute a suspicion. */
  static boolean isJoin(SwimRecord record) {
    return record.getStatus() == SwimRecord.Status.ALIVE && record.getIncarnation() == 0;
  }

  static boolean carried(SwimRecord record) {
    return record.getStatus() != SwimRecord.Status.LEAVING
        && record.getStatus() != SwimRecord.Status.DEAD;
  }

  /** The message with no other records than those that are carried. */
  static Swim carried(Swim swim) {
    return keep(swim, SwimRecords::carried);
  }

  /** The message with no other records than {@code kept} wants. */
  static Swim keep(Swim swim, Predicate<SwimRecord> kept) {
    return switch (swim.getPayloadCase()) {
      case SYNC -> swim.toBuilder().setSync(keep(swim.getSync(), kept)).build();
      case SYNC_ACK -> swim.toBuilder().setSyncAck(keep(swim.getSyncAck(), kept)).build();
      case GOSSIP -> {
        SwimGossip.Builder left = swim.getGossip().toBuilder().clearRumors();
        swim.getGossip().getRumorsList().stream()
            .filter(rumor -> kept.test(rumor.getRecord()))
            .forEach(left::addRumors);
        yield swim.toBuilder().setGossip(left).build();
      }
      default -> swim;
    };
  }

  private static SwimSync keep(SwimSync sync, Predicate<SwimRecord> kept) {
    if (sync.getRecordsList().stream().allMatch(kept)) {
      return sync;
    }
    SwimSync.Builder left = SwimSync.newBuilder();
    sync.getRecordsList().stream().filter(kept).forEach(left::addRecords);
    return left.build();
  }
}
