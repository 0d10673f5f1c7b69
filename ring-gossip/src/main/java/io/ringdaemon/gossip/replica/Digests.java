package io.ringdaemon.gossip.replica;

import io.ringdaemon.kv.Hashes;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * Digests that replicas compare (docs/dev/formats.md). They are sums, so the order doesn't matter;
 * each term is mixed, so that similar differences don't cancel out.
 */
final class Digests {
  private static final int ENTRIES_PER_BUCKET = 8;
  static final int MAX_BITS = 10;

  private Digests() {}

  static long ofContent(long hash) {
    return Hashes.mixed(hash);
  }

  /** What a key adds to the digest of the whole replica. */
  static long ofKey(Message.KeySum sum) {
    long name = Hashes.fnv64(sum.key().getBytes(StandardCharsets.UTF_8));
    return Hashes.mixed(name ^ Hashes.mixed(sum.content() ^ Hashes.mixed(sum.generation())));
  }

  /** A digest of dead and departed processes, without their age. */
  static long ofGone(List<Message.Gone> gone) {
    long sum = 0;
    for (Message.Gone life : gone) {
      long name = Hashes.fnv64(life.name().getBytes(StandardCharsets.UTF_8));
      sum += Hashes.mixed(name ^ Hashes.mixed(life.life() * 2 + (life.left() ? 1 : 0)));
    }
    return sum;
  }

  /** The number of buckets for this many entries, as a power of two. */
  static int bits(int entries) {
    int buckets = Math.max(1, entries / ENTRIES_PER_BUCKET);
    return Math.min(MAX_BITS, 32 - Integer.numberOfLeadingZeros(buckets - 1));
  }

  /** Which of 2^bits buckets an id is in: the upper bits of its mixed Java hash. */
  static int bucket(String id, int bits) {
    return bits == 0 ? 0 : (int) (Hashes.mixed(id.hashCode()) >>> (64 - bits));
  }
}
