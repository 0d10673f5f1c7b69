package io.ringdaemon;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class SampleTest {
  @Test
  void seedsThatFollowEachOtherChooseEachCaseOnce() {
    List<Integer> cases = IntStream.range(0, 100).boxed().toList();
    for (int step : List.of(1, 4, 7, 100)) {
      assertThat(
              IntStream.range(9, 9 + step)
                  .boxed()
                  .flatMap(seed -> Sample.chosenBy(seed, cases, step, 0).stream()))
          .as("every %dth case", step)
          .containsExactlyInAnyOrderElementsOf(cases);
    }
  }

  @Test
  void theShiftsOfOneSeedChooseEachCaseOnce() {
    List<String> cases = List.of("a", "b", "c");

    assertThat(
            IntStream.range(0, 3).boxed().flatMap(it -> Sample.chosenBy(7, cases, 20, it).stream()))
        .containsExactlyInAnyOrderElementsOf(cases);
  }
}
