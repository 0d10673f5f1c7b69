package io.ringdaemon.daemon.checks;

import java.time.Duration;
import java.util.concurrent.CompletionStage;

/** Checks the application once. */
@FunctionalInterface
public interface Probe {
  /**
   * Completes with the reason of a failure, or an empty text. Stops after {@code limit}, but a DNS
   * lookup can't be cancelled and completes late. Completes on any thread.
   */
  CompletionStage<String> ask(Duration limit);
}
