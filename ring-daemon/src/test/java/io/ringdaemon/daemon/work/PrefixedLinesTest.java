package io.ringdaemon.daemon.work;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import org.junit.jupiter.api.Test;

class PrefixedLinesTest {
  private final ByteArrayOutputStream out = new ByteArrayOutputStream();
  private final PrefixedLines lines =
      new PrefixedLines("tür: ", new PrintStream(out, false, UTF_8));

  @Test
  void onlyWholeLinesArePassedOnUntilTheEnd() throws IOException {
    lines.write("one\r".getBytes(UTF_8));
    lines.write("\n\n\r10 %\r20 %\rla".getBytes(UTF_8));
    assertThat(out.toString(UTF_8)).isEqualTo("tür: one\ntür: \ntür: 10 %\ntür: 20 %\n");

    lines.write("st".getBytes(UTF_8));
    lines.close();
    assertThat(out.toString(UTF_8)).endsWith("%\ntür: last\n");
  }

  @Test
  void anEndlessLineIsSplit() throws IOException {
    String longest = "x".repeat(PrefixedLines.MAX_LINE);
    lines.write((longest + "y\n").getBytes(UTF_8));
    assertThat(out.toString(UTF_8)).isEqualTo("tür: " + longest + "\ntür: y\n");
  }
}
