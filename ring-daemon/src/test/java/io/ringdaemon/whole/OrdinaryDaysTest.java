package io.ringdaemon.whole;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.Sample;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Holds each cell of the tables in docs/ordinary-days.md. */
class OrdinaryDaysTest {
  /** The limits were measured with these seeds. */
  private static final List<Long> SEEDS = LongStream.range(0, 5).boxed().toList();

  private static final Pattern ROW =
      Pattern.compile("(?m)^\\| (.+) \\| (\\d+) \\| ([\\d.]+) s \\| ([\\d.]+) s \\| (\\d+) \\|$");

  /** By the titles of the days, in the order of the rows. */
  private static Map<String, Day.Cost> limits(Layout layout) throws IOException {
    String page =
        Files.readString(Path.of(System.getProperty("project.root"), "docs/ordinary-days.md"));
    String section =
        page.split(Pattern.quote("\n## " + layout.name() + "\n"), -1)[1].split("\n## ", -1)[0];
    Map<String, Day.Cost> limits = new LinkedHashMap<>();
    ROW.matcher(section)
        .results()
        .forEach(
            row ->
                limits.put(
                    row.group(1),
                    new Day.Cost(
                        Integer.parseInt(row.group(2)),
                        seconds(row.group(3)),
                        seconds(row.group(4)),
                        Integer.parseInt(row.group(5)))));
    return limits;
  }

  private static Duration seconds(String number) {
    return Duration.parse("PT" + number + "S");
  }

  static Stream<Arguments> cells() {
    return Layout.USUAL.stream()
        .flatMap(layout -> Day.ALL.stream().map(day -> Arguments.of(layout, day)));
  }

  @Test
  void eachTableHasARowForEachDayAndNoOther() throws IOException {
    for (Layout layout : Layout.USUAL) {
      assertThat(limits(layout).keySet())
          .as("%s", layout)
          .containsExactlyElementsOf(Day.ALL.stream().map(Day::title).toList());
    }
  }

  @ParameterizedTest
  @MethodSource("cells")
  @Tag("slow")
  void aDayCostsNoMoreThanTheManualSays(Layout layout, Day day) throws IOException {
    Day.Cost limit = limits(layout).get(day.title());
    long seed = Sample.of(SEEDS, SEEDS.size(), 0).get(0);

    Day.Cost cost = day.play(layout, seed);

    assertThat(cost.max(limit))
        .as("%s, %s, seed %d: it has cost %s", layout, day, seed, cost)
        .isEqualTo(limit);
  }
}
