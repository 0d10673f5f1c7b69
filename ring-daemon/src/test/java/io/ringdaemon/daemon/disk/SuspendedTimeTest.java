package io.ringdaemon.daemon.disk;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SuspendedTimeTest {
  private static final long DAY = 86_400;

  @TempDir Path folder;
  private long secondsAhead;

  @Test
  void onlyAJumpThatTheUptimeHasTooIsASleep() throws IOException {
    Path uptime = Files.writeString(folder.resolve("uptime"), "100.25 7.00\n");
    var suspended =
        new SuspendedTime(() -> System.currentTimeMillis() + 1_000 * secondsAhead, uptime);

    secondsAhead += DAY;
    assertThat(suspended.getAsLong()).isZero();

    secondsAhead += 3 * DAY;
    Files.writeString(uptime, (100 + 2 * DAY + 1_800) + ".25 7.00\n");
    assertThat(TimeUnit.NANOSECONDS.toHours(suspended.getAsLong())).isEqualTo(48);

    secondsAhead += DAY;
    Files.delete(uptime);
    assertThat(TimeUnit.NANOSECONDS.toHours(suspended.getAsLong())).isEqualTo(48);
  }
}
