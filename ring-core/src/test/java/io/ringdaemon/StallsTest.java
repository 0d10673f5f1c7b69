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
    assertThatThrownBy(() -> Stalls.repeatIfStalled(attempt)).hasMessageEndingWith("lost");
    assertThat(attempts).isEqualTo(Stalls.MAX_ATTEMPTS);
  }

  /** A shared machine may have short stalls at any time, so only one of an hour counts here. */
  @Test
  void withoutAStallTheFirstFailureCounts() {
    assertThatThrownBy(
            () -> Stalls.callAgainAfter(Duration.ofHours(1), () -> fail("lost " + ++attempts)))
        .isInstanceOf(AssertionError.class)
        .hasMessageEndingWith("lost 1");
  }
}
