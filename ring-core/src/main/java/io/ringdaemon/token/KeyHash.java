package io.ringdaemon.token;

/** Maps text keys to the circle of a ring with {@link HashFunction#FNV1A}. */
public final class KeyHash {
  private KeyHash() {}

  /**
   * The point as a raw 32-bit pattern.
   *
   * @deprecated wrong for a ring with another {@code key_hash}; use {@code Ring.tokenOf}
   */
  @Deprecated
  @SuppressWarnings("InlineMeSuggester") // inlining would keep the mistake
  public static int of(String key) {
    return HashFunction.FNV1A.tokenOf(key);
  }
}
