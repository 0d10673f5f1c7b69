package io.ringdaemon.internal;

import java.util.Map;

/**
 * What an instance of a ring in etcd or Consul says about its daemon's gossip, in its {@code
 * versions}. Only a daemon with {@code memberlist.join_through_store} announces it. The numbers are
 * part of a format (docs/dev/formats.md).
 */
public final class MeshState {
  /** The component of {@code versions}: "mesh" in ASCII. */
  public static final long COMPONENT = 0x6d657368L;

  /** The daemon hasn't yet met those that ran before it, so it serves no application. */
  public static final long JOINING = 1;

  /** It reaches most of the ring's running daemons. */
  public static final long CONNECTED = 2;

  /** It has joined, but doesn't reach most of them now. */
  public static final long CUT_OFF = 3;

  /** A bit beside the state. A daemon flips it to show at once that it still runs. */
  public static final long SIGN_OF_LIFE = 4;

  private MeshState() {}

  /** Whether the daemon that announces {@code versions} finds its peers through the store. */
  public static boolean gossips(Map<Long, Long> versions) {
    return versions.getOrDefault(COMPONENT, 0L) > 0;
  }

  /** {@link #JOINING}, {@link #CONNECTED} or {@link #CUT_OFF}; 0 without the option. */
  public static long of(Map<Long, Long> versions) {
    return versions.getOrDefault(COMPONENT, 0L) & (SIGN_OF_LIFE - 1);
  }
}
