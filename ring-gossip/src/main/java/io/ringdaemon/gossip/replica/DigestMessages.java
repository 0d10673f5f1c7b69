package io.ringdaemon.gossip.replica;

import io.ringdaemon.gossip.replica.Message.Buckets;
import io.ringdaemon.gossip.replica.Message.KeySum;
import io.ringdaemon.gossip.replica.Message.Stamps;
import io.ringdaemon.gossip.replica.Message.Summary;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * Builds the messages that tell a peer which entries of a key this node has, without the entries.
 */
final class DigestMessages {
  private static final int MAX_ENTRIES_WITHOUT_BUCKETS = 48;
  private static final int STAMPS_PER_MESSAGE = 1_000;
  private static final int STAMP_BYTES = 40;

  private DigestMessages() {}

  /** The messages that let a peer find out how its copy of a key, {@code theirs}, differs. */
  static List<Message> differences(long exchange, Slot<?> slot, Optional<KeySum> theirs) {
    KeySum own = slot.sum();
    if (theirs.isEmpty() || theirs.get().entries() == 0) {
      return theirs.filter(own::equals).isPresent() ? List.of() : all(exchange, slot, false);
    }
    KeySum their = theirs.get();
    if (!their.codec().equals(own.codec())) {
      return List.of(); // values of different types can't be merged
    }
    if (their.generation() != own.generation()) {
      return all(exchange, slot, false);
    }
    if (their.content() != own.content()) {
      return own.entries() == 0
              || Math.max(their.entries(), own.entries()) <= MAX_ENTRIES_WITHOUT_BUCKETS
          ? all(exchange, slot, false)
          : List.of(
              new Buckets(
                  exchange,
                  own.key(),
                  own.generation(),
                  slot.buckets(Digests.bits(Math.max(their.entries(), own.entries())))));
    }
    return List.of();
  }

  static List<Message> all(long exchange, Slot<?> slot, boolean replyWanted) {
    int entries = slot.sum().entries();
    int bits = entries <= STAMPS_PER_MESSAGE ? 0 : Digests.bits(entries);
    return stamps(
        exchange, slot, bits, IntStream.range(0, 1 << bits).boxed().toList(), replyWanted);
  }

  static Stamps nothing(long exchange, String key, String codec, boolean replyWanted) {
    return new Stamps(
        exchange,
        key,
        codec,
        /* generation= */ 0,
        /* bits= */ 0,
        /* covered= */ List.of(0),
        replyWanted,
        /* piece= */ 0,
        /* messages= */ 1,
        List.of());
  }

  /** The entries of some buckets. A bucket is never split between messages. */
  static List<Message> stamps(
      long exchange, Slot<?> slot, int bits, List<Integer> buckets, boolean replyWanted) {
    Map<Integer, List<Stamp>> found = slot.stamps(bits, buckets);
    List<List<Integer>> covered = new ArrayList<>(List.of(new ArrayList<>()));
    List<List<Stamp>> stamps = new ArrayList<>(List.of(new ArrayList<>()));
    for (Integer bucket : buckets) {
      List<Stamp> inBucket = found.getOrDefault(bucket, List.of());
      int last = stamps.size() - 1;
      if (!stamps.get(last).isEmpty()
          && stamps.get(last).size() + inBucket.size() > STAMPS_PER_MESSAGE) {
        covered.add(new ArrayList<>());
        stamps.add(new ArrayList<>());
        last++;
      }
      covered.get(last).add(bucket);
      stamps.get(last).addAll(inBucket);
    }
    List<Message> messages = new ArrayList<>();
    for (int i = 0; i < stamps.size(); i++) {
      messages.add(
          new Stamps(
              exchange,
              slot.key.name(),
              slot.key.codec().id(),
              slot.generation(),
              bits,
              covered.get(i),
              replyWanted,
              i,
              stamps.size(),
              stamps.get(i)));
    }
    return messages;
  }

  /** Stamps of the named entries only. */
  static Stamps stampsOf(Slot<?> slot, List<String> ids) {
    List<Stamp> stamps = new ArrayList<>();
    slot.only(ids)
        .value()
        .eachEntry((id, timestamp, hash) -> stamps.add(new Stamp(id, timestamp, hash)));
    return new Stamps(
        0,
        slot.key.name(),
        slot.key.codec().id(),
        slot.generation(),
        0,
        List.of(),
        false,
        0,
        1,
        stamps);
  }

  /** The approximate size on the wire. */
  static long bytes(Message message) {
    return switch (message) {
      case Stamps stamps -> 60 + STAMP_BYTES * (long) stamps.stamps().size();
      case Buckets buckets -> 60 + 8L * buckets.hashes().length;
      case Summary summary ->
          60 + 60L * summary.keys().size() + STAMP_BYTES * (long) summary.gone().size();
      case Message.Root _, Message.Updates _, Message.EntryRequest _, Message.Direct _ -> 60;
    };
  }
}
