package io.ringdaemon.gossip.mesh.memberlist;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.ringdaemon.gossip.mesh.memberlist.StreamMessage.Failure;
import io.ringdaemon.gossip.mesh.memberlist.StreamMessage.KnownNode;
import io.ringdaemon.gossip.mesh.memberlist.StreamMessage.NodeState;
import io.ringdaemon.gossip.mesh.memberlist.StreamMessage.OtherCluster;
import io.ringdaemon.gossip.mesh.memberlist.StreamMessage.PushPull;
import io.ringdaemon.gossip.mesh.memberlist.StreamMessage.Single;
import io.ringdaemon.gossip.mesh.security.Side;
import io.ringdaemon.kv.MalformedValueException;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Streams, compared with the bytes of memberlist and dskit, and arriving byte by byte. */
class StreamCodecTest {
  private static final int MAX = 1 << 20;
  private static final Envelope PLAIN = Samples.plain("");
  private static final Single PING = new Single(new Message.Ping(9, "node-b", Samples.NODE_A));
  private static final PushPull STATE =
      new PushPull(
          true,
          List.of(
              node(1, 1, "", NodeState.ALIVE),
              node(2, 200, "\u0001\u0001\u0006zone-a", NodeState.SUSPECT),
              node(3, 3, "", NodeState.DEAD),
              node(4, 4, "", NodeState.LEFT)),
          ByteString.copyFromUtf8("user-state"));

  private final Map<String, byte[]> vectors = Vectors.read("stream.txt");

  private static KnownNode node(int number, long incarnation, String meta, NodeState state) {
    Endpoint endpoint = new Endpoint(Samples.bytes(10, 0, 0, number), 7946);
    String name = "node-" + (char) ('a' + number - 1);
    ByteString about = ByteString.copyFromUtf8(meta);
    return new KnownNode(
        new Message.Alive(incarnation, name, endpoint, about, Samples.VERSIONS), state);
  }

  @Test
  void pushPull() {
    byte[] plain = vector("the whole push/pull, plain");
    assertThat(StreamCodec.encode(PLAIN, STATE, true)).isEqualTo(plain);
    assertThat(read(PLAIN, plain)).isEqualTo(STATE);
    assertThat(read(PLAIN, vector("the same, LZW compressed"))).isEqualTo(STATE);
    assertThat(read(Samples.plain("lab"), vector("label 'lab' and the compressed")))
        .isEqualTo(STATE);
  }

  @Test
  void largeHeadersHaveSignedNumbers() {
    byte[] large = vector("header with Nodes=200");
    StreamCodec.Header header = new StreamCodec.Header(new MsgPackReader(large, 1, large.length));
    assertThat(List.of(header.nodes, header.rawBytes)).containsExactly(200, 70_000);
    PushPull state =
        new PushPull(
            false, java.util.Collections.nCopies(200, STATE.nodes().get(0)), zeros(70_000));
    assertThat(Arrays.copyOf(StreamCodec.encode(PLAIN, state, true), large.length))
        .isEqualTo(large);
  }

  @Test
  void encryptedInBothDirections() {
    assertThat(read(Samples.encrypted(""), vector("encrypted v1"))).isEqualTo(STATE);
    assertThat(read(Samples.encrypted("lab"), vector("the same with label 'lab'")))
        .isEqualTo(STATE);
    for (boolean caller : new boolean[] {true, false}) {
      byte[] bytes = StreamCodec.encode(Samples.encrypted("lab"), STATE, caller);
      StreamReader reader = new StreamReader(Samples.encrypted("lab"), caller, MAX);
      assertThat(reader.add(bytes)).contains(STATE);
    }
  }

  @Test
  void singleMessages() {
    both(PING, vector("stream ping"));
    both(new Single(new Message.Ack(9, ByteString.EMPTY)), vector("stream ack"));
    both(new Single(Samples.HELLO), vector("stream user message"));
    both(
        new Failure("remote state is encrypted and encryption is not configured"),
        vector("stream error"));
  }

  @Test
  void otherLabelsAndPlaintextAreRefused() {
    byte[] labelled = StreamCodec.encode(Samples.plain("lab"), PING, true);
    assertThat(new StreamReader(PLAIN, true, MAX).add(labelled)).contains(new OtherCluster("lab"));
    assertThat(
            new StreamReader(new Envelope("new", true, Optional.empty()), true, MAX).add(labelled))
        .contains(PING);
    StreamReader secured = new StreamReader(Samples.encrypted("lab"), true, MAX);
    assertThatThrownBy(() -> secured.add(labelled)).isInstanceOf(MalformedValueException.class);
    StreamReader limited = new StreamReader(PLAIN, true, 100);
    assertThatThrownBy(() -> limited.add(vector("the whole push/pull, plain")))
        .isInstanceOf(MalformedValueException.class)
        .hasMessageContaining("100");
    assertThat(limited.failure(Side.DIALER).description()).contains("JAVA_OPTS");
  }

  @Test
  void packetsAndStreamsOfDskit() {
    Map<String, byte[]> connections = Vectors.read("tcp-transport.txt");
    Message.Source source =
        new Message.Source(new Endpoint(Samples.bytes(127, 0, 0, 1), 7946), "node-a");
    byte[] ping = MessageCodec.encode(new Message.Ping(7, "node-b", source));
    for (Map.Entry<String, byte[]> connection : connections.entrySet()) {
      byte[] bytes = connection.getValue();
      byte[] rest = Arrays.copyOfRange(bytes, 1, bytes.length);
      if (connection.getKey().startsWith("stream")) {
        assertThat(bytes[0]).isEqualTo(DskitFrame.STREAM);
        assertThat(read(PLAIN, rest)).isInstanceOf(PushPull.class);
        continue;
      }
      boolean labelled = connection.getKey().contains("lab");
      Envelope envelope = Samples.plain(labelled ? "lab" : "");
      byte[] packet = PacketCodec.encode(envelope, List.of(ping), labelled);
      assertThat(DskitFrame.encode(labelled ? "[fd00::1]:7946" : "127.0.0.1:7946", packet))
          .isEqualTo(bytes);
      assertThat(DskitFrame.decode(rest, rest.length)).isEqualTo(packet);
    }
    assertThat(connections).hasSize(3);
  }

  private static void both(StreamMessage message, byte[] bytes) {
    assertThat(read(PLAIN, bytes)).isEqualTo(message);
    assertThat(StreamCodec.encode(PLAIN, message, true)).isEqualTo(bytes);
  }

  /** Reads byte by byte; the message is complete with the last one and not before. */
  private static StreamMessage read(Envelope envelope, byte[] bytes) {
    StreamReader reader = new StreamReader(envelope, true, MAX);
    for (int i = 0; i < bytes.length - 1; i++) {
      assertThat(reader.add(new byte[] {bytes[i]})).isEmpty();
    }
    return reader.add(new byte[] {bytes[bytes.length - 1]}).orElseThrow();
  }

  private static ByteString zeros(int length) {
    return ByteString.copyFrom(new byte[length]);
  }

  private byte[] vector(String title) {
    return vectors.entrySet().stream()
        .filter(entry -> entry.getKey().startsWith(title))
        .findFirst()
        .orElseThrow(() -> new AssertionError(title + " is not in " + vectors.keySet()))
        .getValue();
  }
}
