package io.ringdaemon;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class RepeatsTest {
  @Test
  void onlyTheNamedRefusalIsRepeated() throws Exception {
    var answers = List.of("500 No cluster leader", "500 Something went wrong", "200").iterator();

    assertThat(Repeats.whileRefused("No cluster leader", answers::next)).contains("went wrong");
  }
}
