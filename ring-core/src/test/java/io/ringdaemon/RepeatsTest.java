package io.ringdaemon;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class RepeatsTest {
  @Test
  void onlyTheNamedRefusalIsRepeated() throws Exception {
    var statuses = List.of(503, 500, 200).iterator();

    assertThat(Repeats.whileRefused(statuses::next, status -> status == 503)).isEqualTo(500);
  }
}
