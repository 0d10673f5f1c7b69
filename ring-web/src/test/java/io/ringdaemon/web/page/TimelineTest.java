package io.ringdaemon.web.page;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.web.Finding.Level;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

class TimelineTest {
  private static final Instant NOW = Instant.ofEpochSecond(1_000);

  private static Timeline.Span span(String lane, long from, long to, Level level) {
    return new Timeline.Span(
        lane, Instant.ofEpochSecond(from), Instant.ofEpochSecond(to), level, "");
  }

  private static List<String> bars(Timeline.Span... spans) {
    return Timeline.of(List.of(spans), NOW).lanes().stream()
        .flatMap(lane ->
            lane.bars().stream().map(it -> lane.name() + " " + it.left() + "+" + it.width()))
        .toList();
  }

  @Test
  void barsAreToScaleAndTheWorstIsOnTop() {
    assertThat(
            bars(
                span("b", 500, 750, Level.ALARM),
                span("b", 0, 100, Level.WELL),
                span("a", 900, 1_000, Level.WELL)))
        .containsExactly("a 90.0%+10.0%", "b 0.0%+10.0%", "b 50.0%+25.0%");
  }

  @Test
  void shortSpansAndWrongClocksStayVisibleInsideTheLane() {
    assertThat(bars(span("a", 1_000, 1_000, Level.WELL))).containsExactly("a 99.0%+1.0%");
    assertThat(bars(span("a", 5_000, 6_000, Level.WELL))).containsExactly("a 99.0%+1.0%");
    assertThat(bars(span("a", 500, 400, Level.WELL))).containsExactly("a 0.0%+1.0%");
  }
}
