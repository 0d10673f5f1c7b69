package io.ringdaemon.gossip.mesh.scalecube;

import io.ringdaemon.gossip.mesh.wire.Address;
import io.ringdaemon.gossip.mesh.wire.TextCheck;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.proto.Swim;
import io.ringdaemon.proto.SwimGossip;
import io.ringdaemon.proto.SwimMember;
import io.ringdaemon.proto.SwimRecord;
import io.ringdaemon.proto.SwimRumor;
import io.ringdaemon.proto.SwimSync;
import java.util.Optional;

/**
 * Checks membership messages before they reach scalecube, because a single message with a missing
 * field can end a subscription there for good. Each field must be present, printable, short and in
 * range, and each address must be in canonical form and usable. Pure.
 */
final class SwimCheck {
  static final String NAMESPACE = "ring";
  static final int MAX_RECORDS = 5_000;
  static final int MAX_RUMORS = 64;

  private SwimCheck() {}

  /** A peer's message is invalid; the exception's message says why. */
  static final class MalformedMessageException extends Exception {
    private static final long serialVersionUID = 1;

    MalformedMessageException(String message) {
      super(message);
    }
  }

  static void check(Swim swim) throws MalformedMessageException {
    require(Address.canonical(swim.getSender()).isPresent(), "sender");
    require(
        swim.getCorrelationId().isEmpty() || TextCheck.valid(swim.getCorrelationId()),
        "correlation_id");
    switch (swim.getPayloadCase()) {
      case SYNC -> checkSync(swim.getSync());
      case SYNC_ACK -> checkSync(swim.getSyncAck());
      case GOSSIP -> checkGossip(swim.getGossip());
      case METADATA_REQUEST -> checkFetch(swim, swim.getMetadataRequest());
      case METADATA_RESPONSE -> checkFetch(swim, swim.getMetadataResponse().getMember());
      case PAYLOAD_NOT_SET -> throw new MalformedMessageException("no payload");
    }
  }

  /**
   * The node's name and start time in an alias: the text up to the last {@code @}, then a decimal
   * number.
   */
  static Optional<NodeLife> alias(String alias) {
    int at = alias.lastIndexOf('@');
    String digits = alias.substring(at + 1);
    if (at < 1 || digits.isEmpty() || digits.length() > 18) {
      return Optional.empty();
    }
    return digits.chars().allMatch(c -> c >= '0' && c <= '9')
        ? Optional.of(new NodeLife(alias.substring(0, at), Long.parseLong(digits)))
        : Optional.empty();
  }

  private static void checkSync(SwimSync sync) throws MalformedMessageException {
    require(sync.getRecordsCount() > 0, "sync without records");
    require(sync.getRecordsCount() <= MAX_RECORDS, "too many records");
    for (SwimRecord record : sync.getRecordsList()) {
      checkRecord(record);
    }
  }

  private static void checkGossip(SwimGossip gossip) throws MalformedMessageException {
    require(TextCheck.valid(gossip.getFrom()), "gossip from");
    require(gossip.getRumorsCount() > 0, "gossip without rumors");
    require(gossip.getRumorsCount() <= MAX_RUMORS, "too many rumors");
    for (SwimRumor rumor : gossip.getRumorsList()) {
      require(TextCheck.valid(rumor.getGossiper()), "gossiper");
      require(rumor.getSequence() >= 0, "sequence");
      require(rumor.hasRecord(), "rumor without record");
      checkRecord(rumor.getRecord());
    }
  }

  private static void checkFetch(Swim swim, SwimMember member) throws MalformedMessageException {
    require(!swim.getCorrelationId().isEmpty(), "metadata without correlation_id");
    checkMember(member);
  }

  private static void checkRecord(SwimRecord record) throws MalformedMessageException {
    require(record.hasMember(), "record without member");
    checkMember(record.getMember());
    require(record.getStatus() != SwimRecord.Status.UNRECOGNIZED, "status");
    require(record.getIncarnation() >= 0, "incarnation");
    require(optional(record.getDetails().getZone()), "zone");
    require(optional(record.getDetails().getHttpAddress()), "http_address");
    require(optional(record.getDetails().getRelease()), "release");
  }

  private static boolean optional(String text) {
    return text.isEmpty() || TextCheck.valid(text);
  }

  private static void checkMember(SwimMember member) throws MalformedMessageException {
    require(TextCheck.valid(member.getId()), "member id");
    require(
        TextCheck.valid(member.getAlias()) && alias(member.getAlias()).isPresent(), "member alias");
    require(Address.canonical(member.getAddress()).isPresent(), "member address");
    require(member.getNamespace().equals(NAMESPACE), "member namespace");
  }

  private static void require(boolean condition, String what) throws MalformedMessageException {
    if (!condition) {
      throw new MalformedMessageException(what);
    }
  }
}
