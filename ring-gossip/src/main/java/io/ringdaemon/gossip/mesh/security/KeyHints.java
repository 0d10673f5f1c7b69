package io.ringdaemon.gossip.mesh.security;

import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.random.RandomGenerator;

/**
 * The 32 bytes of a greeting: 16 random ones, then a hint at each of the sender's first four keys
 * (docs/dev/formats.md). Only a holder of a key recognizes its hint, and a hint reveals nothing of
 * the key. Immutable.
 */
public final class KeyHints {
  static final int LENGTH = 32;
  private static final int RANDOM = 16;
  private static final int HINT = 4;
  private static final byte[] PURPOSE = "ring-daemon key hint".getBytes(Hmac.ASCII);

  private final byte[] bytes;

  KeyHints(byte[] bytes) {
    this.bytes = bytes;
  }

  /** The bytes that a node with these keys sends. */
  static byte[] create(KeyRing keys, RandomGenerator chance) {
    byte[] random = new byte[RANDOM];
    chance.nextBytes(random);
    byte[] bytes = Arrays.copyOf(random, LENGTH);
    List<KeyRing.Key> all = keys.all();
    for (int i = 0; i < Math.min(all.size(), (LENGTH - RANDOM) / HINT); i++) {
      System.arraycopy(hint(all.get(i).bytes(), bytes), 0, bytes, RANDOM + i * HINT, HINT);
    }
    return bytes;
  }

  private static byte[] hint(byte[] key, byte[] greeting) {
    return Hmac.of(key, PURPOSE, Arrays.copyOf(greeting, RANDOM));
  }

  boolean has(byte[] key) {
    byte[] hint = hint(key, bytes);
    for (int at = RANDOM; at < LENGTH; at += HINT) {
      if (Arrays.equals(bytes, at, at + HINT, hint, 0, HINT)) {
        return true;
      }
    }
    return false;
  }

  /** Whether the sender has this key, which is in base64. */
  public boolean has(String key) {
    return has(Base64.getDecoder().decode(key));
  }

  /** Whether the sender is known not to have this key: it hints at all its keys, and at others. */
  public boolean lacks(String key) {
    return Arrays.equals(bytes, LENGTH - HINT, LENGTH, new byte[HINT], 0, HINT) && !has(key);
  }
}
