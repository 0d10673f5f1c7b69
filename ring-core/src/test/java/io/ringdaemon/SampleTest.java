package io.ringdaemon;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class SampleTest {
  private static final int GROUPS = 5;

  /** A list can have any length and step, and its test can be in any group of .ci/recipes. */
  @Test
  void everyCaseIsChosenBySomeSeedOfEveryGroup() {
    List<Integer> cases = IntStream.range(0, 100).boxed().toList();
    for (int step = 1; step <= cases.size(); step++) {
      for (int group = 0; group < GROUPS; group++) {
        Set<Integer> unseen = new HashSet<>(cases);
        for (long seed = GROUPS + (long) group;
            seed < 10_000 && !unseen.isEmpty();
            seed += GROUPS) {
          Sample.chosenBy(seed, cases, step, 0).forEach(unseen::remove);
        }
        assertThat(unseen).as("every %dth case, in group %d", step, group).isEmpty();
      }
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
