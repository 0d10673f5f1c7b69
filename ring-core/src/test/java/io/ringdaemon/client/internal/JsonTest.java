package io.ringdaemon.client.internal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** The JSON reader of the client library. */
class JsonTest {
  private static final String TEXT =
      """
      {"text": "a\\"b\\\\ \\u00e9\\n", "none": null, "list": [1, -2, 4294967295, 0.5, []],
       "flags": [true, false], "object": {"x": {}}}
      """;

  @Test
  void whatIsWrittenIsReadAgain() throws IOException {
    String text = "\"a\\b\"\n\u0001 Straße 😀";
    Json.Fields read = Json.object(Json.write(Map.of("port", 9000, "labels", Map.of(text, text))));
    assertThat(read.number("port")).isEqualTo(9000);
    assertThat(read.object("labels").texts()).isEqualTo(Map.of(text, text));
  }

  @Test
  void valuesAreRead() throws IOException {
    Json.Fields fields = Json.object(TEXT);

    assertThat(fields.text("text")).isEqualTo("a\"b\\ \u00e9\n");
    assertThat(fields.has("none")).isFalse();
    assertThat(fields.list("list").toString()).isEqualTo("[1, -2, 4294967295, 0.5, []]");
    assertThat(fields.list("flags").toString()).isEqualTo("[true, false]");
    assertThatThrownBy(() -> fields.number("text")).isInstanceOf(IOException.class);
  }

  @Test
  void malformedTextThrowsNothingButAnIoException() {
    String text = TEXT.strip();
    for (int end = 0; end < text.length(); end++) {
      String part = text.substring(0, end);
      assertThatThrownBy(() -> Json.object(part)).isInstanceOf(IOException.class);
    }
    assertThatThrownBy(() -> Json.object("[".repeat(100_000))).isInstanceOf(IOException.class);
    SplittableRandom random = new SplittableRandom(1);
    for (int i = 0; i < 5_000; i++) {
      StringBuilder damaged = new StringBuilder(text);
      for (int j = random.nextInt(1, 4); j > 0; j--) {
        damaged.setCharAt(
            random.nextInt(text.length()), text.charAt(random.nextInt(text.length())));
      }
      try {
        Json.object(damaged.toString());
      } catch (IOException expected) {
        assertThat(expected).isNotNull();
      }
    }
  }
}
