package io.ringdaemon.gossip.replica;

import io.ringdaemon.node.NodeLife;
import java.util.List;
import java.util.stream.Stream;

/** Gossip messages (docs/dev/formats.md). Arrays in messages are never modified. */
public sealed interface Message {
  /** The value of the metric label {@code kind}. */
  String kind();

  /**
   * Changed entries, beacons, and the ages of the restarts that the entries announce.
   *
   * @param abridged further entries, which the receiver must complete ({@link AbridgedEntries})
   */
  record Updates(
      List<Update<?>> updates,
      List<Beacon> beacons,
      List<RestartAge> restarts,
      List<Update<?>> abridged)
      implements Message {
    public Updates(List<Update<?>> updates, List<Beacon> beacons, List<RestartAge> restarts) {
      this(updates, beacons, restarts, List.of());
    }

    public Updates(List<Update<?>> updates, List<Beacon> beacons) {
      this(updates, beacons, List.of());
    }

    public Updates(List<Update<?>> updates) {
      this(updates, List.of());
    }

    /** The whole and the abridged ones. */
    public Stream<Update<?>> all() {
      return Stream.concat(updates.stream(), abridged.stream());
    }

    @Override
    public String kind() {
      return "updates";
    }
  }

  /** How long ago a process announced its restart. */
  record RestartAge(NodeLife process, long millis) {}

  /** Requests the named entries. */
  record EntryRequest(String key, List<String> ids) implements Message {
    @Override
    public String kind() {
      return "entry_request";
    }
  }

  /** A digest of everything the sender has. */
  record Root(long hash) implements Message {
    @Override
    public String kind() {
      return "root";
    }
  }

  /**
   * Digests of the sender's keys. A request lists all keys, an answer only those that differ.
   *
   * @param exchange id chosen by the requester and repeated in the answer
   * @param codecs codecs that the requester supports; empty in an answer
   * @param recent in a request: entries that changed recently
   * @param goneKnown in a request: the last {@code goneHash} received from this peer, or else the
   *     hash of those that the sender knows itself
   * @param goneHash in an answer: the hash of all that {@code gone} can hold
   * @param gone in an answer: dead and departed processes, if the two hashes differ
   */
  record Summary(
      long exchange,
      boolean answer,
      List<KeySum> keys,
      List<String> codecs,
      List<Stamps> recent,
      long goneKnown,
      long goneHash,
      List<Gone> gone)
      implements Message {
    @Override
    public String kind() {
      return "summary";
    }
  }

  /**
   * The digest of a key.
   *
   * @param generation Unix milliseconds of its last deletion, 0 if never
   * @param content sum of the entries' hashes
   */
  record KeySum(String key, String codec, long generation, int entries, long content) {}

  /** Digests of a key's entries, by bucket of their ids. */
  @SuppressWarnings("ArrayRecordComponent")
  record Buckets(long exchange, String key, long generation, long[] hashes) implements Message {
    @Override
    public String kind() {
      return "buckets";
    }
  }

  /**
   * Versions of entries: all entries in the buckets {@code covered}, or, if that is empty, some
   * entries that are newer than the receiver's.
   *
   * @param bits there are 2^bits buckets
   * @param piece index of this message among the {@code messages} about this key, from 0
   */
  record Stamps(
      long exchange,
      String key,
      String codec,
      long generation,
      int bits,
      List<Integer> covered,
      boolean replyWanted,
      int piece,
      int messages,
      List<Stamp> stamps)
      implements Message {
    @Override
    public String kind() {
      return "stamps";
    }
  }

  /** A message of another component, sent from node to node. Replicas ignore it. */
  @SuppressWarnings("ArrayRecordComponent")
  record Direct(String topic, byte[] body) implements Message {
    public static final int MAX_TOPIC = 64;
    public static final int MAX_BODY = 768 << 10;

    /** Refuses topics and bodies that peers would not accept. */
    public Direct {
      if (topic.isEmpty() || topic.length() > MAX_TOPIC || body.length > MAX_BODY) {
        throw new IllegalArgumentException(
            "a direct message has a topic of 1 to %d characters and at most %d bytes, not %d and %d"
                .formatted(MAX_TOPIC, MAX_BODY, topic.length(), body.length));
      }
    }

    @Override
    public String kind() {
      return "direct";
    }
  }

  /** A process that has left the mesh ({@code left}) or died, as the sender knows it. */
  record Gone(String name, long life, boolean left, long agoMillis) {}
}
