package io.ringdaemon.daemon.hooks;

import io.ringdaemon.daemon.config.HookConfig;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import tools.jackson.databind.node.ObjectNode;

/**
 * Runs the hooks of a feature's events. The caller decides on retries. Attempts at a {@link Chat}
 * that overlap are joined into one message.
 */
public interface EventHooks {
  /**
   * What has happened.
   *
   * @param option the option that has its hooks
   * @param text for the log
   * @param environment of a command
   * @param body the fields for a webhook, with {@code text}. Nobody changes it
   */
  record Event(
      String ring, String option, String text, Map<String, String> environment, ObjectNode body) {}

  /**
   * An attempt has failed.
   *
   * @param text the option, the hook and the cause, in one line
   * @param retryAfter the pause that the receiver has asked for; zero if it hasn't
   */
  record Failure(String text, Duration retryAfter) {}

  /** Completes off the loop; empty if the hook has succeeded. */
  CompletionStage<Optional<Failure>> attempt(Event event, HookConfig hook);

  /** Ends the attempts that run. */
  void stop();
}
