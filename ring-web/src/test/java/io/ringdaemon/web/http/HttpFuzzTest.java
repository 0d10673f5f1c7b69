package io.ringdaemon.web.http;

import io.ringdaemon.fuzz.FuzzSeeds;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** {@code -Dfuzz.seconds=60} tries longer; the seed of a failure is in its message. */
@Tag("fuzz")
final class HttpFuzzTest {
  private static final int INPUTS = 2_000;

  @Test
  void whateverComesIsAnsweredOrClosed() {
    new HttpFuzz().run(FuzzSeeds.of(INPUTS));
  }
}
