package io.ringdaemon.gossip.mesh.memberlist;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** What a node sends on a stream. Each stream carries one of them, and at most one answer. */
sealed interface StreamMessage {
  /** The state of a node, as the sender sees it. */
  enum NodeState {
    ALIVE(0),
    SUSPECT(1),
    DEAD(2),
    LEFT(3);

    private final int number;

    NodeState(int number) {
      this.number = number;
    }

    int number() {
      return number;
    }

    static Optional<NodeState> of(int number) {
      return Stream.of(values()).filter(state -> state.number == number).findFirst();
    }

    boolean gone() {
      return this == DEAD || this == LEFT;
    }
  }

  /** A node that the sender knows. */
  record KnownNode(Message.Alive node, NodeState state) {}

  /**
   * Everything that the sender knows. The receiver answers with the same, and both merge.
   *
   * @param join whether the sender joins the cluster
   * @param userState the values of the application
   */
  record PushPull(boolean join, List<KnownNode> nodes, ByteString userState)
      implements StreamMessage {}

  /** A ping, its answer, or a message of the application. */
  record Single(Message message) implements StreamMessage {}

  /** The answer to something that couldn't be read. */
  record Failure(String text) implements StreamMessage {
    /** Memberlist's format has no code for an error, so peers recognize this one by its text. */
    static final Failure NOT_RUNNING = new Failure("this node is starting or leaving");
  }

  /** The sender belongs to another cluster; nothing else was read. */
  record OtherCluster(String label) implements StreamMessage {}
}
