package io.ringdaemon.daemon.work;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class ErrorTailTest {
  private static String tail(byte[] written) {
    return new ErrorTail(new ByteArrayInputStream(written)).text(Duration.ofMinutes(1));
  }

  @Test
  void theLast4KibAreKept() {
    assertThat(tail(("x".repeat(200_000) + "end").getBytes(UTF_8))).hasSize(4096).endsWith("xend");
    assertThat(tail(new byte[0])).isEmpty();
  }

  @Test
  void theLastLineHasNoRestOfAWordThatWasCut() {
    assertThat(ErrorTail.lastLine("one\n10 %\r two \n\n")).isEqualTo("two");
    assertThat(ErrorTail.lastLine("")).isEmpty();
    String line = "rtsp://admin:" + "x".repeat(5000) + "@door is down\n";
    assertThat(ErrorTail.lastLine(tail(line.getBytes(UTF_8)))).isEqualTo("is down");
  }

  @Test
  void aCharacterIsNotCut() {
    assertThat(tail("€".repeat(50_000).getBytes(UTF_8))).isEqualTo("€".repeat(1365));
  }

  @Test
  void invalidBytesDoNotMakeItLonger() {
    assertThat(tail("ö".repeat(5000).getBytes(ISO_8859_1))).isEqualTo("\uFFFD".repeat(1365));
  }
}
