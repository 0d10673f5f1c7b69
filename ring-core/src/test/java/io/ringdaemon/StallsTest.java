package io.ringdaemon;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.fail;

import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class StallsTest {
  private int attempts;

  /** Stops this JVM for 300 ms. */
  private static void stall() throws Exception {
    String line = "kill -STOP $PPID; sleep 0.3; kill -CONT $PPID";
    assertThat(new ProcessBuilder("sh", "-c", line).start().waitFor()).isZero();
  }

  @Test
  void anAttemptThatFailsDuringAStallIsRepeated() {
    Stalls.repeatIfStalled(
        Duration.ofMillis(200),
        () -> {
          if (++attempts == 1) {
            stall();
            fail("too late");
          }
        });
    assertThat(attempts).isEqualTo(2);
  }

  @Test
  void stallsExcuseOnlyAFewAttempts() {
    Stalls.Attempt attempt =
        () -> {
          attempts++;
          stall();
          fail("lost");
        };
    assertThatThrownBy(() -> Stalls.repeatIfStalled(Duration.ofMillis(200), attempt))
        .hasMessageEndingWith("lost");
    assertThat(attempts).isEqualTo(Stalls.MAX_ATTEMPTS);
  }

  @Test
  void noStallExcusesAViolationOfSafety() {
    Stalls.Attempt attempt = () -> Safety.check(() -> fail("two holders " + ++attempts));

    assertThatThrownBy(() -> Stalls.repeatIfStalled(Duration.ZERO, attempt))
        .isInstanceOf(Safety.Violation.class)
        .hasMessage("two holders 1");
  }

  @Test
  void shortStallsDoNotAddUpToALongOne() throws Exception {
    try (Stalls stalls = new Stalls()) {
      long began = System.nanoTime();
      stall();
      assertThat(stalls.longestSince(began)).isGreaterThan(Duration.ofMillis(200));
      stall();

      assertThat(stalls.longestSince(began).plusMillis(200)).isLessThan(stalls.lostSince(began));
    }
  }

  /** A shared machine may have short stalls at any time, so only one of an hour counts here. */
  @Test
  void withoutAStallTheFirstFailureCounts() {
    assertThatThrownBy(
            () -> Stalls.callAgainIfStalled(Duration.ofHours(1), () -> fail("lost " + ++attempts)))
        .isInstanceOf(AssertionError.class)
        .hasMessageEndingWith("lost 1");
  }
}
