package io.ringdaemon.table.internal;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * What replaces a table's one value in etcd or Consul when its entries get a key each. No protobuf
 * begins with 0, so every release takes it for a value of another program, and neither uses nor
 * overwrites it.
 */
public final class Seal {
  private static final String TEXT = "\0ring-daemon: moved to entries\n";

  private Seal() {}

  public static byte[] bytes() {
    return TEXT.getBytes(StandardCharsets.UTF_8);
  }

  public static boolean matches(byte[] value) {
    return Arrays.equals(value, bytes());
  }

  /** Why the value at {@code key} can't be used. */
  public static String refusal(String key) {
    return key
        + " is sealed, because its entries have a key each. Only daemons with memberlist.join_through_store can use them, until \"ring-daemon jobs --fold\" undoes that: see docs/stores.md";
  }
}
