package io.ringdaemon.daemon.assembly;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.assembly.RotationWatch.Report;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RotationWatchTest {
  private static final Map<String, Report> STEPS =
      Map.of(
          "old", new Report(Optional.empty(), List.of("k1")),
          "both", new Report(Optional.of("k2"), List.of("k1", "k2")),
          "rival", new Report(Optional.of("k3"), List.of("k1", "k3")),
          "new", new Report(Optional.empty(), List.of("k2")),
          "manual", new Report(Optional.empty(), List.of("k2", "k1")));

  private static List<String> alerts(String a, String b, String c) {
    return RotationWatch.alerts("a", step(a), Map.of("b", step(b), "c", step(c)));
  }

  private static Report step(String name) {
    return java.util.Objects.requireNonNull(STEPS.get(name));
  }

  @ParameterizedTest
  @CsvSource({
    "both, both, old, missing on c., --accept",
    "old, both, both, missing on a., --accept",
    "both, rival, both, 'two sets of new secrets, because the rotation was begun more than once: one on a, c; one on b.', --accept",
    "both, both, both, 'still work on a, b, c.', --finish",
    "new, both, new, still work on b., --finish"
  })
  void namesTheHostsOfTheNextStep(String a, String b, String c, String hosts, String step) {
    assertThat(alerts(a, b, c)).singleElement().asString().contains(hosts).endsWith(step);
  }

  @Test
  void saysNothingOfKeysThatAreChangedByHand() {
    assertThat(alerts("manual", "old", "new")).isEmpty();
  }
}
