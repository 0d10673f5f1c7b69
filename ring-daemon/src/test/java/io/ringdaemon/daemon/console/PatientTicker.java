package io.ringdaemon.daemon.console;

import java.time.Duration;
import java.util.Collections;
import java.util.List;

/** Real time, but a request has at least a minute, so that no stall of the machine fails it. */
public class PatientTicker implements Ticker {
  @Override
  public long nanoTime() {
    return SYSTEM.nanoTime();
  }

  @Override
  public void pause(Duration time) {
    SYSTEM.pause(time);
  }

  @Override
  public Duration requestLimit(Duration limit) {
    return Collections.max(List.of(limit, Duration.ofMinutes(1)));
  }
}
