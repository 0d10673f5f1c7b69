package io.ringdaemon.gossip.mesh.memberlist;

import com.google.protobuf.ByteString;
import io.ringdaemon.gossip.mesh.memberlist.StreamMessage.Failure;
import io.ringdaemon.gossip.mesh.memberlist.StreamMessage.KnownNode;
import io.ringdaemon.gossip.mesh.memberlist.StreamMessage.NodeState;
import io.ringdaemon.gossip.mesh.memberlist.StreamMessage.PushPull;
import io.ringdaemon.gossip.mesh.memberlist.StreamMessage.Single;
import io.ringdaemon.kv.MalformedValueException;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * The bytes of what a stream carries. From the outside: label (only from the caller), encryption,
 * compression, and the message. {@link StreamReader} finds out where it ends.
 */
final class StreamCodec {
  /** The type, and the length of what is encrypted. */
  static final int ENCRYPTED_HEADER = 5;

  private static final List<String> PUSH_PULL = List.of("Nodes", "UserStateLen", "Join");
  private static final List<String> USER = List.of("UserMsgLen");
  private static final List<String> ERROR = List.of("Error");
  private static final List<String> NODE =
      List.of("Name", "Addr", "Port", "Meta", "Incarnation", "State", "Vsn");

  /** More nodes than any cluster has. */
  private static final int MAX_NODES = 10_000;

  private StreamCodec() {}

  /** {@code caller}: whether this node opened the stream. */
  static byte[] encode(Envelope envelope, StreamMessage message, boolean caller) {
    byte[] content = encode(message);
    if (envelope.encryption().isPresent()) {
      byte[] header = encryptedHeader(content.length + Encryption.OVERHEAD);
      byte[] sealed =
          envelope.encryption().get().encrypt(content, joined(header, envelope.labelBytes()));
      content = joined(header, sealed);
    }
    return caller ? joined(envelope.header(), content) : content;
  }

  private static byte[] encryptedHeader(int length) {
    return ByteBuffer.allocate(ENCRYPTED_HEADER)
        .put(MessageType.ENCRYPTED.code())
        .putInt(length)
        .array();
  }

  private static byte[] joined(byte[] first, byte[] second) {
    return ByteBuffer.allocate(first.length + second.length).put(first).put(second).array();
  }

  private static byte[] encode(StreamMessage message) {
    return switch (message) {
      case PushPull state -> {
        ByteArrayOutputStream out = new ByteArrayOutputStream(64 + 128 * state.nodes().size());
        out.writeBytes(
            new MsgPackWriter(MessageType.PUSH_PULL)
                .map(3)
                .field("Join", state.join())
                .signed("Nodes", state.nodes().size())
                .signed("UserStateLen", state.userState().size())
                .bytes());
        state.nodes().forEach(node -> out.writeBytes(encode(node)));
        out.writeBytes(state.userState().toByteArray());
        yield out.toByteArray();
      }
      case Single(Message.User user) -> {
        byte[] header =
            new MsgPackWriter(MessageType.USER)
                .map(1)
                .signed("UserMsgLen", user.content().size())
                .bytes();
        yield joined(header, user.content().toByteArray());
      }
      case Single(var other) -> MessageCodec.encode(other);
      case Failure failure ->
          new MsgPackWriter(MessageType.ERROR).map(1).field("Error", failure.text()).bytes();
      case StreamMessage.OtherCluster _ ->
          throw new IllegalArgumentException("not sent on streams: " + message);
    };
  }

  private static byte[] encode(KnownNode known) {
    Message.Alive node = known.node();
    return new MsgPackWriter()
        .map(7)
        .field("Addr", node.endpoint().ip())
        .unsigned("Incarnation", node.incarnation())
        .field("Meta", node.meta())
        .field("Name", node.node())
        .unsigned("Port", node.endpoint().port())
        .signed("State", known.state().number())
        .field("Vsn", node.versions())
        .bytes();
  }

  /** Decrypts what follows {@link #ENCRYPTED_HEADER}. */
  static byte[] decrypt(Envelope envelope, byte[] bytes, int from, int to) {
    Encryption encryption =
        envelope
            .encryption()
            .orElseThrow(() -> new MalformedValueException("an encrypted stream, we have no key"));
    int content = from + ENCRYPTED_HEADER;
    byte[] about = joined(encryptedHeader(to - content), envelope.labelBytes());
    return encryption.decrypt(bytes, content, to, about);
  }

  /** Reads a complete message that is neither encrypted nor compressed. */
  static StreamMessage decode(byte[] bytes, int from, int to) {
    MessageType type = from < to ? MessageType.of(bytes[from]).orElse(null) : null;
    if (type == MessageType.PING || type == MessageType.ACK) {
      return new Single(MessageCodec.decode(bytes, from, to));
    }
    MsgPackReader in = new MsgPackReader(bytes, from + 1, to);
    return switch (type) {
      case USER -> {
        Header header = new Header(in, USER);
        yield new Single(new Message.User(rest(bytes, in.position(), to, header.rawBytes)));
      }
      case ERROR -> {
        String[] text = {""};
        in.struct(
            ERROR,
            field -> {
              if (field.equals("Error")) {
                text[0] = in.text();
              }
            });
        yield new Failure(text[0]);
      }
      case PUSH_PULL -> {
        Header header = new Header(in, PUSH_PULL);
        List<KnownNode> nodes = new ArrayList<>();
        for (int i = 0; i < header.nodes; i++) {
          nodes.add(node(in));
        }
        yield new PushPull(header.join, nodes, rest(bytes, in.position(), to, header.rawBytes));
      }
      case null, default ->
          throw new MalformedValueException(
              "a stream begins with " + (from < to ? bytes[from] : "nothing"));
    };
  }

  private static KnownNode node(MsgPackReader in) {
    MessageCodec.Fields fields = new MessageCodec.Fields(in, NODE);
    NodeState state =
        NodeState.of(fields.state())
            .orElseThrow(() -> new MalformedValueException("a node in state " + fields.state()));
    return new KnownNode(fields.alive(), state);
  }

  private static ByteString rest(byte[] bytes, int from, int to, int length) {
    if (length > to - from) {
      throw new MalformedValueException("a stream ends within its last part");
    }
    return ByteString.copyFrom(bytes, from, length);
  }

  /** What precedes nodes and raw bytes. */
  static final class Header {
    int nodes;
    int rawBytes;
    private boolean join;

    /** Reads the header of a push/pull or a user message. */
    Header(MsgPackReader in) {
      this(in, PUSH_PULL);
    }

    private Header(MsgPackReader in, List<String> declared) {
      in.struct(
          declared,
          field -> {
            switch (field) {
              case "Nodes" -> nodes = (int) in.number(MAX_NODES, field);
              case "UserStateLen", "UserMsgLen" ->
                  rawBytes = (int) in.number(Integer.MAX_VALUE, field);
              case "Join" -> join = in.flag();
              default -> {} // a later release may send more
            }
          });
    }
  }
}
