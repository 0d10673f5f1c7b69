package io.ringdaemon.vote;

import io.ringdaemon.kv.DateLimit;
import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.proto.StampedVoters;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** A list of voters with its stamp. Of two lists, every node takes the one with the later stamp. */
public record StampedList(VoterList voters, Stamp stamp) {
  /** The list that a node begins with. */
  public static StampedList configured(VoterList voters) {
    return new StampedList(voters, Stamp.CONFIGURED);
  }

  /**
   * The addresses are left out unless they would be news to a node with the stamp {@code known}.
   */
  StampedVoters toProto(Stamp known) {
    return StampedVoters.newBuilder()
        .setEpoch(stamp.epoch())
        .setStep(stamp.step())
        .addAllAddresses(stamp.isAfter(known) ? voters.addresses() : List.of())
        .build();
  }

  /** With the addresses in any case, for a node that may have no list. */
  StampedVoters toOffer() {
    return toProto(stamp).toBuilder().addAllAddresses(voters.addresses()).build();
  }

  static Stamp stampOf(StampedVoters proto) {
    return new Stamp(proto.getEpoch(), proto.getStep());
  }

  /**
   * The list in a message, if it is newer than {@code known}. One that is dated far ahead is
   * ignored, because no leader could ever replace it.
   */
  static Optional<StampedList> newer(StampedVoters proto, Stamp known, Instant now) {
    return stampOf(proto).isAfter(known) ? in(proto, now) : Optional.empty();
  }

  /** The list in a message, unless its addresses are left out or it is dated far ahead. */
  static Optional<StampedList> in(StampedVoters proto, Instant now) {
    Stamp stamp = stampOf(proto);
    if (proto.getAddressesCount() == 0 || stamp.epoch() > DateLimit.seconds(now)) {
      return Optional.empty();
    }
    if (stamp.step() < 0) {
      throw new MalformedValueException("a list of voters with the stamp " + stamp);
    }
    return Optional.of(new StampedList(VoterList.received(proto.getAddressesList()), stamp));
  }
}
