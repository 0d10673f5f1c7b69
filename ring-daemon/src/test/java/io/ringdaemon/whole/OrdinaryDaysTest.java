package io.ringdaemon.whole;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.Sample;
import java.io.IOException;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Holds each cell of the tables in docs/ordinary-days.md, with one seed. {@code scripts/thorough
 * days} plays twenty new ones.
 */
class OrdinaryDaysTest {
  static Stream<Arguments> cells() {
    return Layout.USUAL.stream()
        .flatMap(layout -> Day.ALL.stream().map(day -> Arguments.of(layout, day)));
  }

  @Test
  void eachTableHasARowForEachDayAndNoOther() throws IOException {
    for (Layout layout : Layout.USUAL) {
      assertThat(DayLimits.of(layout).keySet())
          .as("%s", layout)
          .containsExactlyElementsOf(Day.ALL.stream().map(Day::title).toList());
    }
  }

  @ParameterizedTest
  @MethodSource("cells")
  @Tag("slow")
  void aDayCostsNoMoreThanTheManualSays(Layout layout, Day day) throws IOException {
    Day.Cost limit = DayLimits.of(layout).get(day.title());

    Day.Cost cost = day.play(layout, Sample.SEED);

    assertThat(cost.exceeds(limit))
        .as(
            "%s, %s, seed %d: it has cost %s, and may cost %s",
            layout, day, Sample.SEED, cost, limit)
        .isFalse();
  }
}
