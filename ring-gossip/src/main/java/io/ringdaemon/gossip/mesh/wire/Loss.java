package io.ringdaemon.gossip.mesh.wire;

import java.util.Locale;

/** Why a frame or packet wasn't sent. */
public enum Loss {
  /** There is no connection to the peer, and none could be made. */
  UNREACHABLE,
  /** The peer reads too slowly, or the connection isn't ready. */
  NOT_WRITABLE,
  /** Too many bytes wait to be sent. */
  MEMORY,
  /** This node has too many connections, or is stopping. */
  LIMIT,
  OVERSIZED,
  /** This node no longer sends messages of the membership protocol. */
  MUTED;

  /** The value of the metric's label. */
  public String label() {
    return name().toLowerCase(Locale.ROOT);
  }
}
