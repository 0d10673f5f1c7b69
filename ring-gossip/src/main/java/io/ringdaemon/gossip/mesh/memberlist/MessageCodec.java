package io.ringdaemon.gossip.mesh.memberlist;

import com.google.protobuf.ByteString;
import io.ringdaemon.gossip.mesh.memberlist.Message.Ack;
import io.ringdaemon.gossip.mesh.memberlist.Message.Alive;
import io.ringdaemon.gossip.mesh.memberlist.Message.Dead;
import io.ringdaemon.gossip.mesh.memberlist.Message.IndirectPing;
import io.ringdaemon.gossip.mesh.memberlist.Message.Nack;
import io.ringdaemon.gossip.mesh.memberlist.Message.Ping;
import io.ringdaemon.gossip.mesh.memberlist.Message.Source;
import io.ringdaemon.gossip.mesh.memberlist.Message.Suspect;
import io.ringdaemon.gossip.mesh.memberlist.Message.User;
import io.ringdaemon.kv.MalformedValueException;
import java.util.List;

/**
 * The bytes of single messages: a type, then its fields. Reading fails only with {@link
 * MalformedValueException}.
 */
final class MessageCodec {
  /** The highest sequence number and incarnation. */
  static final long MAX_UNSIGNED = 0xFFFF_FFFFL;

  static final int MAX_PORT = 0xFFFF;

  private static final List<String> PING =
      List.of("SeqNo", "Node", "SourceAddr", "SourcePort", "SourceNode");
  private static final List<String> INDIRECT_PING =
      List.of("SeqNo", "Target", "Port", "Node", "Nack", "SourceAddr", "SourcePort", "SourceNode");
  private static final List<String> ACK = List.of("SeqNo", "Payload");
  private static final List<String> ACCUSATION = List.of("Incarnation", "Node", "From");
  private static final List<String> ALIVE =
      List.of("Incarnation", "Node", "Addr", "Port", "Meta", "Vsn");

  private MessageCodec() {}

  static byte[] encode(Message message) {
    return switch (message) {
      case Ping ping -> encode(ping);
      case IndirectPing ping -> encode(ping);
      case Ack ack ->
          new MsgPackWriter(MessageType.ACK)
              .map(2)
              .field("Payload", ack.payload())
              .unsigned("SeqNo", ack.sequence())
              .bytes();
      case Nack nack ->
          new MsgPackWriter(MessageType.NACK).map(1).unsigned("SeqNo", nack.sequence()).bytes();
      case Suspect suspect ->
          accusation(MessageType.SUSPECT, suspect.incarnation(), suspect.node(), suspect.from());
      case Dead dead -> accusation(MessageType.DEAD, dead.incarnation(), dead.node(), dead.from());
      case Alive alive ->
          new MsgPackWriter(MessageType.ALIVE)
              .map(6)
              .field("Addr", alive.endpoint().ip())
              .unsigned("Incarnation", alive.incarnation())
              .field("Meta", alive.meta())
              .field("Node", alive.node())
              .unsigned("Port", alive.endpoint().port())
              .field("Vsn", alive.versions())
              .bytes();
      case User user -> {
        byte[] bytes = new byte[1 + user.content().size()];
        bytes[0] = MessageType.USER.code();
        user.content().copyTo(bytes, 1);
        yield bytes;
      }
    };
  }

  private static byte[] encode(Ping ping) {
    Source source = ping.source();
    MsgPackWriter out =
        new MsgPackWriter(MessageType.PING)
            .map(2 + fields(source))
            .field("Node", ping.node())
            .unsigned("SeqNo", ping.sequence());
    return write(out, source).bytes();
  }

  private static byte[] encode(IndirectPing ping) {
    Source source = ping.source();
    MsgPackWriter out =
        new MsgPackWriter(MessageType.INDIRECT_PING)
            .map(5 + fields(source))
            .field("Nack", ping.nack())
            .field("Node", ping.node())
            .unsigned("Port", ping.target().port())
            .unsigned("SeqNo", ping.sequence());
    return write(out, source).field("Target", ping.target().ip()).bytes();
  }

  private static int fields(Source source) {
    return (source.endpoint().ip().isEmpty() ? 0 : 1)
        + (source.node().isEmpty() ? 0 : 1)
        + (source.endpoint().port() == 0 ? 0 : 1);
  }

  private static MsgPackWriter write(MsgPackWriter out, Source source) {
    if (!source.endpoint().ip().isEmpty()) {
      out.field("SourceAddr", source.endpoint().ip());
    }
    if (!source.node().isEmpty()) {
      out.field("SourceNode", source.node());
    }
    if (source.endpoint().port() != 0) {
      out.unsigned("SourcePort", source.endpoint().port());
    }
    return out;
  }

  private static byte[] accusation(MessageType type, long incarnation, String node, String from) {
    return new MsgPackWriter(type)
        .map(3)
        .field("From", from)
        .unsigned("Incarnation", incarnation)
        .field("Node", node)
        .bytes();
  }

  /** Reads a message that isn't a layer around others. */
  static Message decode(byte[] bytes, int from, int to) {
    if (from >= to) {
      throw new MalformedValueException("a message of no bytes");
    }
    MessageType type =
        MessageType.of(bytes[from])
            .orElseThrow(
                () -> new MalformedValueException("unknown type of message: " + bytes[from]));
    if (type == MessageType.USER) {
      return new User(ByteString.copyFrom(bytes, from + 1, to - from - 1));
    }
    MsgPackReader in = new MsgPackReader(bytes, from + 1, to);
    return switch (type) {
      case PING -> {
        Fields fields = new Fields(in, PING);
        yield new Ping(fields.sequence, fields.node, fields.source());
      }
      case INDIRECT_PING -> {
        Fields fields = new Fields(in, INDIRECT_PING);
        yield new IndirectPing(
            fields.sequence,
            new Endpoint(fields.target, fields.port),
            fields.node,
            fields.nack,
            fields.source());
      }
      case ACK -> {
        Fields fields = new Fields(in, ACK);
        yield new Ack(fields.sequence, fields.payload);
      }
      case NACK -> new Nack(new Fields(in, ACK).sequence);
      case SUSPECT -> {
        Fields fields = new Fields(in, ACCUSATION);
        yield new Suspect(fields.incarnation, fields.node, fields.from);
      }
      case DEAD -> {
        Fields fields = new Fields(in, ACCUSATION);
        yield new Dead(fields.incarnation, fields.node, fields.from);
      }
      case ALIVE -> new Fields(in, ALIVE).alive();
      default -> throw new MalformedValueException(type + " in the wrong place");
    };
  }

  /** The fields of all messages, each with the value that it has if it is missing. */
  static final class Fields {
    private final MsgPackReader in;
    private long sequence;
    private long incarnation;
    private String node = "";
    private String from = "";
    private ByteString ip = ByteString.EMPTY;
    private ByteString target = ByteString.EMPTY;
    private int port;
    private boolean nack;
    private ByteString payload = ByteString.EMPTY;
    private ByteString meta = ByteString.EMPTY;
    private ByteString versions = ByteString.EMPTY;
    private ByteString sourceIp = ByteString.EMPTY;
    private int sourcePort;
    private String sourceNode = "";
    private int state;

    Fields(MsgPackReader in, List<String> declared) {
      this.in = in;
      in.struct(declared, this::read);
    }

    private void read(String field) {
      switch (field) {
        case "SeqNo" -> sequence = in.number(MAX_UNSIGNED, field);
        case "Incarnation" -> incarnation = in.number(MAX_UNSIGNED, field);
        case "Node", "Name" -> node = in.text();
        case "From" -> from = in.text();
        case "Addr" -> ip = in.raw();
        case "Target" -> target = in.raw();
        case "Port" -> port = (int) in.number(MAX_PORT, field);
        case "Nack" -> nack = in.flag();
        case "Payload" -> payload = in.raw();
        case "Meta" -> meta = in.raw();
        case "Vsn" -> versions = in.raw();
        case "SourceAddr" -> sourceIp = in.raw();
        case "SourcePort" -> sourcePort = (int) in.number(MAX_PORT, field);
        case "SourceNode" -> sourceNode = in.text();
        case "State" -> state = (int) in.number(Integer.MAX_VALUE, field);
        default -> {} // a later release may send more
      }
    }

    private Source source() {
      return new Source(new Endpoint(sourceIp, sourcePort), sourceNode);
    }

    Alive alive() {
      return new Alive(incarnation, node, new Endpoint(ip, port), meta, versions);
    }

    int state() {
      return state;
    }
  }
}
