package io.ringdaemon.daemon.console;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.json.JsonMapper;

final class JsonTreeTest {
  @ParameterizedTest
  @ValueSource(
      strings = {
        " ",
        "{\"b\": [1, 4294967295, 18446744073709551615, -0.25, 1e3], \"a\": {\"c\": null}}",
        "[true, false, \"m\\u00fcller\", [], {}, [[{}]]]"
      })
  void readsTheSameTreeAsTheMapper(String json) {
    assertThat(JsonTree.read(json.getBytes(UTF_8)))
        .isEqualTo(JsonMapper.shared().readTree(json))
        .hasToString(JsonMapper.shared().readTree(json).toString());
  }

  @ParameterizedTest
  @ValueSource(strings = {"<html>", "{", "{\"a\"", "{\"a\":", "[1,", "[}", "]", "{} {}"})
  void refusesWhatIsNotJson(String text) {
    assertThatThrownBy(() -> JsonTree.read(text.getBytes(UTF_8)))
        .isInstanceOf(JacksonException.class);
  }

  @Test
  void refusesWhatIsNestedTooDeeply() {
    assertThatThrownBy(() -> JsonTree.read("[".repeat(100_000).getBytes(UTF_8)))
        .isInstanceOf(JacksonException.class);
  }
}
