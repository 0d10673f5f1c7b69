package io.ringdaemon.gossip.mesh.memberlist;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringdaemon.kv.MalformedValueException;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Packets and their messages, compared with the bytes of memberlist itself. */
class PacketCodecTest {
  private static final int MAX = 1 << 20;
  private static final byte[] PING = MessageCodec.encode(Samples.FULL_PING);
  private final Map<String, byte[]> vectors = Vectors.read("messages.txt");

  @Test
  void everyMessage() {
    Samples.messages()
        .forEach((title, message) -> {
          byte[] bytes = vector(title);
          assertThat(MessageCodec.encode(message)).as(title).isEqualTo(bytes);
          assertThat(MessageCodec.decode(bytes, 0, bytes.length)).isEqualTo(message);
        });
    byte[] emptyPayload = vector("ack SeqNo=65536");
    assertThat(MessageCodec.decode(emptyPayload, 0, emptyPayload.length))
        .isEqualTo(new Message.Ack(65_536, Samples.bytes()));
  }

  @Test
  void compound() {
    List<Message> messages = List.of(Samples.FULL_PING, Samples.SUSPECT, Samples.HELLO);
    byte[] bytes = vector("compound");
    assertThat(decoded(Samples.plain(""), bytes)).isEqualTo(messages);
    List<byte[]> parts = messages.stream().map(MessageCodec::encode).toList();
    assertThat(PacketCodec.encode(Samples.plain(""), parts, false)).isEqualTo(bytes);
  }

  @Test
  void aCompoundThatIsCutOffKeepsItsCompleteParts() {
    byte[] bytes = vector("compound");
    PacketCodec.Packet packet =
        PacketCodec.decode(Samples.plain(""), Arrays.copyOf(bytes, bytes.length - 10), 0, MAX);
    assertThat(packet.messages()).containsExactly(Samples.FULL_PING);
    assertThat(packet.unreadable()).isEqualTo(2);
  }

  @Test
  void compressed() {
    assertThat(decoded(Samples.plain(""), vector("the same, compressed, Algo=0")))
        .containsExactly(Samples.RING_30_TIMES);
    assertThat(decoded(Samples.plain(""), vector("the same, compressed, Algo=1")))
        .containsExactly(Samples.RING_30_TIMES);
    assertThat(decoded(Samples.plain("lab"), vector("label 'lab' around CRC around the LZW")))
        .containsExactly(Samples.RING_30_TIMES);
  }

  @Test
  void checksumAndLabel() {
    both(Samples.plain(""), vector("CRC around the full ping"));
    both(Samples.plain("lab"), vector("label 'lab' around CRC around the full ping"));
    byte[] damaged = vector("CRC around the full ping").clone();
    damaged[20]++;
    assertThatThrownBy(() -> decoded(Samples.plain(""), damaged))
        .isInstanceOf(MalformedValueException.class)
        .hasMessageContaining("checksum");
  }

  @Test
  void encrypted() {
    both(Samples.encrypted(""), vector("encrypted v1 packet, key"));
    both(Samples.encrypted("lab"), vector("encrypted v1 packet with label 'lab'"));
    assertThat(decoded(Samples.encrypted(""), vector("encrypted v0 packet")))
        .containsExactly(Samples.FULL_PING);
    byte[] otherLabel = vector("encrypted v1 packet with label 'lab'");
    assertThatThrownBy(() -> decoded(Samples.encrypted("bal"), otherLabel))
        .isInstanceOf(MalformedValueException.class);
    assertThatThrownBy(() -> decoded(Samples.encrypted(""), PING))
        .isInstanceOf(MalformedValueException.class);
  }

  @Test
  void whatTheLibraryAcceptsAndRefuses() {
    List<String> lines = Vectors.lines("decode.txt");
    int cases = 0;
    for (int i = 0; i + 1 < lines.size(); i++) {
      String result = lines.get(i + 1);
      if (!result.startsWith("    -> ")) {
        continue;
      }
      String name = lines.get(i).length() > 65 ? lines.get(i).substring(0, 65) : lines.get(i);
      String hex = lines.get(i).length() > 65 ? lines.get(i).substring(65).strip() : "";
      cases++;
      if (result.contains("ERROR")) {
        assertThatThrownBy(() -> GoStruct.print(result, hex))
            .as(name)
            .isInstanceOf(MalformedValueException.class);
      } else {
        assertThat("    -> &{" + GoStruct.print(result, hex) + "}").as(name).isEqualTo(result);
      }
    }
    assertThat(cases).isEqualTo(37);
  }

  private static void both(Envelope envelope, byte[] bytes) {
    assertThat(decoded(envelope, bytes)).containsExactly(Samples.FULL_PING);
    assertThat(PacketCodec.encode(envelope, List.of(PING), true)).isEqualTo(bytes);
  }

  private static List<Message> decoded(Envelope envelope, byte[] bytes) {
    int from = Envelope.read(bytes, 0, bytes.length).orElseThrow().end();
    PacketCodec.Packet packet = PacketCodec.decode(envelope, bytes, from, MAX);
    assertThat(packet.unreadable()).isZero();
    return packet.messages();
  }

  private byte[] vector(String title) {
    return vectors.entrySet().stream()
        .filter(entry -> entry.getKey().startsWith(title))
        .findFirst()
        .orElseThrow(() -> new AssertionError(title + " is not in " + vectors.keySet()))
        .getValue();
  }
}
