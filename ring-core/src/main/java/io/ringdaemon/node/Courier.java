package io.ringdaemon.node;

import java.nio.charset.StandardCharsets;
import java.util.UUID;

/**
 * Sends messages from node to node, for what shared values can't do: handing over the lead, or
 * asking another node to change something. Messages may be lost, and may arrive twice.
 *
 * <p><b>Threading:</b> confined to the loop.
 */
public interface Courier {
  /** Receives the messages of one topic. */
  interface Receiver {
    /**
     * {@code message} belongs to the receiver. One that throws {@code MalformedValueException} is
     * counted.
     */
    void received(NodeLife from, byte[] message);
  }

  /** Sends a message. It is dropped and counted if the node is unknown or unreachable. */
  void send(NodeLife to, String topic, byte[] message);

  /** Sends a request. If no message of this topic comes back soon, the path may be tested. */
  default void request(NodeLife to, String topic, byte[] message) {
    send(to, topic, message);
  }

  /**
   * Whether a very large message is on its way to this node, so that another one would be dropped.
   */
  default boolean isBusy(NodeLife to, String topic) {
    return false;
  }

  /** Registers the receiver of a topic. Each topic has at most one. */
  void receive(String topic, Receiver receiver);

  /** Removes the receiver of a topic. */
  void stopReceiving(String topic);

  /** The topic for messages of one kind about a key. Keys may be longer than topics. */
  static String topic(String kind, String key) {
    return kind + "/" + UUID.nameUUIDFromBytes(key.getBytes(StandardCharsets.UTF_8));
  }
}
