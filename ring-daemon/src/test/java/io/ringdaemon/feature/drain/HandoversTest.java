package io.ringdaemon.feature.drain;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.registration.HandoverProgress;
import io.ringdaemon.registration.UnfinishedHandover;
import io.ringdaemon.web.Views;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HandoversTest {
  private static Handovers of(
      String instances, HandoverProgress progress, boolean expired, int seconds) {
    return Handovers.of(
        List.of(Views.ring("cache", 1, instances), Views.ring("other", 1, "a:ACTIVE:1")),
        List.of(new UnfinishedHandover("cache", "a", progress, expired)),
        false,
        Duration.ofSeconds(seconds));
  }

  @ParameterizedTest
  @CsvSource({"PENDING", "FAILING"})
  void aHandoverIsAwaitedAlsoIfItFailsAtFirst(HandoverProgress progress) {
    assertThat(of("a:LEAVING:1 b:ACTIVE:2", progress, false, 59))
        .isEqualTo(
            new Handovers(
                List.of("The process a of the ring cache still hands over its data."), List.of()));
  }

  @ParameterizedTest
  @CsvSource({
    "PENDING, false, 60, within 60 s",
    "FAILING, false, 60, fails to hand over",
    "PENDING, true,   0, has died or hangs",
    "UNKNOWN, false,  0, upgrade its client library"
  })
  void otherwiseTheProcessIsNamed(
      HandoverProgress progress, boolean expired, int seconds, String why) {
    Handovers found = of("a:LEAVING:1 b:ACTIVE:2", progress, expired, seconds);

    assertThat(found.remaining()).isEmpty();
    assertThat(found.warnings())
        .singleElement()
        .asString()
        .contains("process a of the ring cache", why);
  }

  @Test
  void nobodyWaitsIfNoInstanceCanTakeTheData() {
    assertThat(of("a:LEAVING:1", HandoverProgress.PENDING, false, 0))
        .isEqualTo(
            new Handovers(
                List.of(), List.of("No other instance of the ring cache can take over.")));
  }

  @Test
  void afterAStartTheProcessesGetTimeToRegisterAgain() {
    assertThat(Handovers.of(List.of(), List.of(), true, Duration.ZERO).remaining()).hasSize(1);
    assertThat(Handovers.of(List.of(), List.of(), true, Handovers.MAX_WAIT).warnings()).hasSize(1);
  }
}
