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
                List.of("The process a of the ring cache still hands over its data."),
                List.of(),
                List.of()));
  }

  @ParameterizedTest
  @CsvSource({
    "PENDING, false, 60, within 60 s",
    "FAILING, false, 60, fails to hand over",
    "PENDING, true,   0, has died or hangs"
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

  /** Released clients report nothing, and scripts rely on the exit code 0. */
  @ParameterizedTest
  @CsvSource({"false, 59, 1, 0", "false, 60, 0, 1", "true, 0, 0, 1"})
  void aProcessThatReportsNothingGetsTimeAndDoesNotFailTheDrain(
      boolean expired, int seconds, int remaining, int unconfirmed) {
    Handovers found = of("a:LEAVING:1 b:ACTIVE:2", HandoverProgress.UNKNOWN, expired, seconds);

    assertThat(found.remaining()).hasSize(remaining);
    assertThat(found.unconfirmed()).hasSize(unconfirmed);
    assertThat(found.warnings()).isEmpty();
  }

  @Test
  void nobodyWaitsIfNoInstanceCanTakeTheData() {
    assertThat(of("a:LEAVING:1", HandoverProgress.PENDING, false, 0))
        .isEqualTo(
            new Handovers(
                List.of(),
                List.of("No other instance of the ring cache can take over."),
                List.of()));
  }

  @Test
  void afterAStartTheProcessesGetTimeToRegisterAgain() {
    assertThat(Handovers.of(List.of(), List.of(), true, Duration.ZERO).remaining()).hasSize(1);
    assertThat(Handovers.of(List.of(), List.of(), true, Handovers.MAX_WAIT).warnings()).hasSize(1);
  }
}
