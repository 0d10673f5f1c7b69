package io.ringdaemon.daemon.hooks;

import io.ringdaemon.daemon.config.HookConfig;
import io.ringdaemon.daemon.config.Redaction;
import io.ringdaemon.daemon.local.Threads;
import io.ringdaemon.daemon.process.BoundedRun;
import io.ringdaemon.daemon.process.HttpCall;
import io.ringdaemon.daemon.process.RetryAfter;
import io.ringdaemon.text.Printable;
import io.ringdaemon.time.internal.Backoff;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import tools.jackson.databind.node.ObjectNode;

/**
 * Runs one hook at a time in each thread. Blocks; interrupting the thread ends the hook.
 *
 * @param clock for a Retry-After that names a date
 */
public record HookRun(Threads threads, Poster poster, InstantSource clock) {
  private static final System.Logger LOG = System.getLogger("io.ringdaemon");
  private static final Duration FIRST_PAUSE = Duration.ofSeconds(1);
  private static final Duration MAX_PAUSE = Duration.ofMinutes(5);
  private static final int MAX_DETAIL = 300;

  /**
   * Runs {@code hook}, and repeats a webhook that fails as often as its {@code retries} say.
   *
   * @param environment of a command
   * @param event for a webhook; see {@link Webhook#of}
   */
  Result run(HookConfig hook, Map<String, String> environment, ObjectNode event) {
    return hook.webhook().isEmpty() ? command(hook, environment) : webhook(hook, event);
  }

  /** The same without repeating. */
  Result once(HookConfig hook, Map<String, String> environment, ObjectNode event) {
    return hook.webhook().isEmpty() ? command(hook, environment) : post(hook, event);
  }

  /** Readers see a result, so what the command prints goes only to the log. */
  private static Result command(HookConfig hook, Map<String, String> environment) {
    BoundedRun.Ended outcome = BoundedRun.run(hook.command(), environment, hook.timeout());
    if (!outcome.output().isEmpty()) {
      LOG.log(
          System.Logger.Level.INFO,
          "The hook {0} has printed: {1}",
          hook.label(),
          firstLine(Redaction.echoes(hook.command(), outcome.firstLine())));
    }
    if (outcome.interrupted() || outcome.code() == 0) {
      return new Result(outcome.interrupted() ? Result.Kind.CUT_SHORT : Result.Kind.OK, "");
    }
    return new Result(
        outcome.timedOut() ? Result.Kind.TIMEOUT : Result.Kind.FAILED,
        firstLine(outcome.publicFailure(hook.timeout())));
  }

  private static String firstLine(String output) {
    return Printable.text(output.lines().findFirst().orElse(""), MAX_DETAIL, '?');
  }

  private Result webhook(HookConfig hook, ObjectNode event) {
    Backoff pauses = new Backoff(threads.chance(), FIRST_PAUSE, MAX_PAUSE);
    for (int attempt = 0; ; attempt++) {
      Result result = post(hook, event);
      if (result.ok() || result.kind() == Result.Kind.CUT_SHORT || attempt >= hook.retries()) {
        return result;
      }
      try {
        // The next hooks wait for this one, so its receiver can't ask for more than its timeout.
        Duration asked = Collections.min(List.of(result.retryAfter(), hook.timeout()));
        threads.sleep(Collections.max(List.of(pauses.next(), asked)));
      } catch (InterruptedException stopped) {
        return new Result(Result.Kind.CUT_SHORT, result.detail());
      }
    }
  }

  private Result post(HookConfig hook, ObjectNode event) {
    Webhook request = Webhook.of(hook, event);
    CompletableFuture<HttpCall.Ended> call =
        poster.post(request.url(), request.body(), hook.timeout());
    try {
      threads.awaitEnd(call);
      HttpCall.Ended outcome = threads.await(call);
      String failure = request.failure(outcome);
      if (failure.isEmpty()) {
        return new Result(Result.Kind.OK, "");
      }
      return new Result(
          outcome.timedOut() ? Result.Kind.TIMEOUT : Result.Kind.FAILED,
          firstLine(failure),
          RetryAfter.parse(outcome.retryAfter(), clock.instant()));
    } catch (InterruptedException stopped) {
      call.cancel(true);
      return new Result(Result.Kind.CUT_SHORT, "");
    }
  }
}
