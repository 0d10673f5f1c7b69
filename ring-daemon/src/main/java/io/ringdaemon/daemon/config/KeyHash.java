package io.ringdaemon.daemon.config;

import io.ringdaemon.token.HashFunction;
import java.util.Locale;

/** The option {@code key_hash}. */
public enum KeyHash {
  /** A new host takes the hash of the others. */
  AUTO,
  FNV1A,
  MIXED;

  /** With {@link #AUTO}, the one that a host uses unless it has taken another. */
  public HashFunction function() {
    return this == MIXED ? HashFunction.MIXED : HashFunction.FNV1A;
  }

  /** As in the configuration. */
  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
