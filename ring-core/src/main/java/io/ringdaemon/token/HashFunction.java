package io.ringdaemon.token;

import io.ringdaemon.kv.Hashes;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;

/** How a ring maps text keys to the circle: the option {@code key_hash}. */
public enum HashFunction {
  /** FNV-1a, 32 bits. Keys that differ only at the end are close to each other. */
  FNV1A(0) {
    @Override
    public int tokenOf(String key) {
      int hash = 0x811c9dc5;
      for (byte b : key.getBytes(StandardCharsets.UTF_8)) {
        hash = (hash ^ (b & 0xFF)) * 0x01000193;
      }
      return hash;
    }
  },

  /** {@link Hashes#scattered}. Similar keys spread like random ones. */
  MIXED(1) {
    @Override
    public int tokenOf(String key) {
      return Hashes.scattered(key);
    }
  };

  private final long number;

  HashFunction(long number) {
    this.number = number;
  }

  /** The point of the key's UTF-8 bytes, as a raw 32-bit pattern. */
  public abstract int tokenOf(String key);

  /** As in the entries of a ring. */
  public long number() {
    return number;
  }

  /** Empty for a function of a later release. */
  public static Optional<HashFunction> numbered(long number) {
    return Arrays.stream(values()).filter(one -> one.number == number).findFirst();
  }

  /** Empty for a function of a later release. */
  public static Optional<HashFunction> named(String name) {
    return Arrays.stream(values()).filter(one -> one.toString().equals(name)).findFirst();
  }

  /** As in the configuration and the API. */
  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
