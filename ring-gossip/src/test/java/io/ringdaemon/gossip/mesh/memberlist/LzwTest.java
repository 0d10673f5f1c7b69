package io.ringdaemon.gossip.mesh.memberlist;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringdaemon.kv.MalformedValueException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Map;
import java.util.zip.CRC32;
import org.junit.jupiter.api.Test;

class LzwTest {
  private static final int MAX = 1 << 20;
  private final Map<String, byte[]> vectors = Vectors.read("lzw.txt");

  @Test
  void textsThatGoCompressed() {
    assertThat(Lzw.decompress(vectors.get("empty input"), MAX)).isEmpty();
    for (String text :
        new String[] {"a", "aaaaaaaaaa", "abababababababab", "TOBEORNOTTOBEORTOBEORNOT"}) {
      byte[] compressed = vectors.get("'" + text + "'");
      assertThat(new String(Lzw.decompress(compressed, MAX), StandardCharsets.US_ASCII))
          .isEqualTo(text);
      assertThat(LzwEncoder.compress(text.getBytes(StandardCharsets.US_ASCII)))
          .isEqualTo(compressed);
    }
  }

  @Test
  void aTableThatOverflowsStartsAnew() {
    byte[] input = new byte[20_000];
    int x = 1;
    for (int i = 0; i < input.length; i++) {
      x = x * 1_664_525 + 1_013_904_223;
      input[i] = (byte) (x >>> 24);
    }
    byte[] compressed = LzwEncoder.compress(input);
    assertThat(crc(input)).isEqualTo(0xc714dd18L);
    assertThat(crc(compressed)).as("the same bytes as Go's").isEqualTo(0x855d1260L);
    assertThat(Arrays.copyOf(compressed, 64)).isEqualTo(vectors.get("its first 64 bytes"));
    assertThat(Lzw.decompress(compressed, MAX)).isEqualTo(input);
  }

  @Test
  void dataWithoutAnEndOrBeyondTheLimitIsMalformed() {
    assertThatThrownBy(() -> Lzw.decompress(new byte[0], MAX))
        .isInstanceOf(MalformedValueException.class);
    assertThatThrownBy(() -> Lzw.decompress(HexFormat.of().parseHex("00c304"), MAX))
        .isInstanceOf(MalformedValueException.class);
    assertThat(Lzw.decompress(HexFormat.of().parseHex("00c30404ffff"), MAX)).containsExactly('a');
    byte[] bomb = LzwEncoder.compress(new byte[100_000]);
    assertThat(Lzw.decompress(bomb, 100_000)).hasSize(100_000);
    assertThatThrownBy(() -> Lzw.decompress(bomb, 99_999))
        .isInstanceOf(MalformedValueException.class)
        .hasMessageContaining("99999");
  }

  private static long crc(byte[] bytes) {
    CRC32 crc = new CRC32();
    crc.update(bytes);
    return crc.getValue();
  }
}
