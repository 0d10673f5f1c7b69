package io.ringdaemon.web.http;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class CpuShareTest {
  private static final long STEP = Duration.ofMillis(10).toNanos();

  @Test
  void workPausesOnlyAfterABurstAndThenGetsItsShare() {
    CpuShare share = new CpuShare(3);
    List<Long> pauses = new ArrayList<>();
    long now = 0;
    for (int i = 0; i < 400; i++) {
      pauses.add(share.pauseAfter(now, now + STEP));
      now += STEP + pauses.get(i);
    }

    assertThat(pauses.subList(0, 200)).containsOnly(0L);
    assertThat(pauses.subList(310, 400)).containsOnly(2 * STEP);
  }
}
