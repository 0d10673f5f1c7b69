package io.ringdaemon.gossip.mesh.memberlist;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.fuzz.Fuzz;
import io.ringdaemon.kv.MalformedValueException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Whatever arrives, decoders fail with one kind of exception and stay within their limits. */
@Tag("fuzz")
class MemberlistFuzzTest {
  private static final int MAX = 1 << 18;

  /** For ten thousand messages, for decompression, and for classes that a failure loads. */
  private static final int SPARE = 8 << 20;

  @Test
  void packets() {
    List<byte[]> samples = new ArrayList<>(Vectors.read("messages.txt").values());
    samples.removeIf(bytes -> bytes[0] == MessageType.ERROR.code() || bytes[0] == -12);
    samples.removeIf(bytes -> bytes[0] <= 1 && bytes[1] <= 1 && bytes[1] >= 0); // encrypted
    new Fuzz(samples, 200, SPARE)
        .run(
            bytes -> PacketCodec.decode(Samples.plain(""), bytes, 0, MAX),
            packet ->
                packet
                    .messages()
                    .forEach(message -> {
                      byte[] bytes = MessageCodec.encode(message);
                      assertThat(MessageCodec.decode(bytes, 0, bytes.length)).isEqualTo(message);
                    }));
  }

  @Test
  void encryptedPackets() {
    List<byte[]> samples =
        Vectors.read("messages.txt").entrySet().stream()
            .filter(entry -> entry.getKey().matches("encrypted v. packet, .*no label.*"))
            .map(java.util.Map.Entry::getValue)
            .toList();
    new Fuzz(samples, 200, SPARE)
        .run(
            bytes -> PacketCodec.decode(Samples.encrypted(""), bytes, 0, MAX),
            packet -> assertThat(packet.messages()).containsExactly(Samples.FULL_PING));
  }

  @Test
  void streams() {
    List<byte[]> samples =
        Vectors.read("stream.txt").entrySet().stream()
            .filter(entry -> entry.getKey().matches("(the whole|the same, LZW|stream) .*"))
            .map(java.util.Map.Entry::getValue)
            .toList();
    new Fuzz(samples, 200, SPARE)
        .run(
            bytes ->
                new StreamReader(Samples.plain(""), true, MAX)
                    .add(bytes)
                    .orElseThrow(() -> new MalformedValueException("incomplete")),
            message -> assertThat(message).isNotNull());
  }
}
