package io.ringdaemon.web.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.prometheus.metrics.config.EscapingScheme;
import io.prometheus.metrics.expositionformats.PrometheusTextFormatWriter;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import io.ringdaemon.web.TextResponse;
import io.ringdaemon.web.http.Body;
import io.ringdaemon.web.http.Response;
import io.ringdaemon.web.http.StreamedBody;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A streamed answer has the same text as one that is made as a whole. */
class LongAnswersTest {
  private record Answer(List<String> earlier, List<Map<String, String>> items, long later) {}

  @ParameterizedTest
  @CsvSource({"0, false", "3, false", "5000, true"})
  void json(int count, boolean isStreamed) {
    List<String> texts = Collections.nCopies(count, "Łódź \"[]\" € 😀");
    Response response =
        Json.withList(new Answer(List.of(), List.of(), 7), texts, it -> Map.of("a", it));

    assertThat(response.body() instanceof StreamedBody).isEqualTo(isStreamed);
    assertThat(TextResponse.text(response.body()))
        .isEqualTo(
            Json.write(new Answer(List.of(), texts.stream().map(it -> Map.of("a", it)).toList(), 7))
                + "\n");
  }

  @Test
  void halfACharacterBreaksNoAnswer() {
    List<String> texts = List.of("a\ud83d", "\ud83db", "\ude00");

    assertThat(Json.tree(TextResponse.text(Json.response(200, texts).body()))).hasSize(3);
  }

  @Test
  void metrics() throws IOException {
    MetricSnapshots all =
        new Gauges<>(IntStream.range(0, 2_550).boxed().toList(), it -> Labels.of("name", "€" + it))
            .add("one", "A gauge.", it -> it)
            .add("two", "Another.", it -> 2)
            .build();
    ByteArrayOutputStream whole = new ByteArrayOutputStream();
    PrometheusTextFormatWriter.create().write(whole, all, EscapingScheme.UNDERSCORE_ESCAPING);

    Body body = new Scrapes(() -> all).response().body();

    assertThat(body).isInstanceOf(StreamedBody.class);
    assertThat(TextResponse.text(body)).isEqualTo(whole.toString(StandardCharsets.UTF_8));
  }
}
