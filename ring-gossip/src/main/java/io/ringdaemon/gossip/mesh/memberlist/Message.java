package io.ringdaemon.gossip.mesh.memberlist;

import com.google.protobuf.ByteString;

/** A message of memberlist. Sequence numbers and incarnations are unsigned 32-bit numbers. */
sealed interface Message {
  /** The node that asks, and where it wants the answer. */
  record Source(Endpoint endpoint, String node) {
    /**
     * Old releases of memberlist don't name themselves; the answer goes to where the packet came
     * from.
     */
    static final Source UNKNOWN = new Source(Endpoint.NONE, "");
  }

  /** Asks for an {@link Ack}. If {@code node} isn't empty, only that node answers. */
  record Ping(long sequence, String node, Source source) implements Message {}

  /** Asks the receiver to ping {@code node}, and for a {@link Nack} if that doesn't answer. */
  record IndirectPing(long sequence, Endpoint target, String node, boolean nack, Source source)
      implements Message {}

  record Ack(long sequence, ByteString payload) implements Message {}

  /** The node to ping hasn't answered yet, but the sender works. */
  record Nack(long sequence) implements Message {}

  record Suspect(long incarnation, String node, String from) implements Message {}

  /**
   * A node as it describes itself.
   *
   * @param meta up to 512 bytes that only the application understands
   * @param versions six bytes, see {@link Versions}; may be empty
   */
  record Alive(
      long incarnation, String node, Endpoint endpoint, ByteString meta, ByteString versions)
      implements Message {}

  /** A node has failed, or, if {@code from} is that node, has left. */
  record Dead(long incarnation, String node, String from) implements Message {
    boolean left() {
      return node.equals(from);
    }
  }

  /** A message of the application. */
  record User(ByteString content) implements Message {}
}
