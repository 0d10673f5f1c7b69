package io.ringdaemon.web.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.web.TextResponse;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.json.JsonMapper;

class ResponseTest {
  @Test
  void aProblemKeepsQuotesAndBackslashesButNoControlCharacters() {
    String json = TextResponse.of(Response.problem(409, "Use \"a\\\"\n.")).body();

    assertThat(JsonMapper.shared().readTree(json).path("detail").asString())
        .isEqualTo("Use \"a\\\"?.");
  }
}
