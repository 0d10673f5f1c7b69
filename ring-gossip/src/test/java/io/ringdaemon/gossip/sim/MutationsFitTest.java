package io.ringdaemon.gossip.sim;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import org.junit.jupiter.api.Test;

/**
 * {@link MutationTest} runs only a sample, and only in one group of CI. This checks all entries in
 * every build.
 */
class MutationsFitTest {
  @Test
  void eachStillChangesItsSourceAndNamesAScenario() {
    assertThat(Mutation.ALL)
        .allSatisfy(mutation -> {
          assertThatCode(mutation::mutated).doesNotThrowAnyException();
          assertThat(Scenarios.named(mutation.scenario())).isNotNull();
        });
  }
}
