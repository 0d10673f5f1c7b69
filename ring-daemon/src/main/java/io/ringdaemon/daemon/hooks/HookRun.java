package io.ringdaemon.daemon.hooks;

import io.ringdaemon.daemon.config.HookConfig;
import io.ringdaemon.daemon.config.Redaction;
import io.ringdaemon.daemon.local.Threads;
import io.ringdaemon.daemon.process.BoundedRun;
import io.ringdaemon.time.internal.Backoff;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import tools.jackson.databind.node.ObjectNode;

/**
 * Runs the commands and webhooks of a daemon. All its webhooks share one {@link Sender}.
 *
 * <p><b>Threading:</b> any thread. Interrupting a thread that waits for a hook ends the hook.
 */
public final class HookRun {
  private static final System.Logger LOG = System.getLogger("io.ringdaemon");
  private static final Duration FIRST_PAUSE = Duration.ofSeconds(1);
  private static final Duration MAX_PAUSE = Duration.ofMinutes(5);

  private final Threads threads;
  private final Sender sender;

  /** {@code clock}: for a Retry-After that names a date. */
  public HookRun(Threads threads, Poster poster, InstantSource clock) {
    this.threads = threads;
    this.sender = new Sender(threads, poster, clock);
  }

  Threads threads() {
    return threads;
  }

  /**
   * Runs {@code hook}, and repeats a webhook that fails as often as its {@code retries} say.
   * Blocks.
   *
   * @param environment of a command
   * @param event for a webhook; see {@link Webhook#of}
   */
  Result run(HookConfig hook, Map<String, String> environment, ObjectNode event) {
    return hook.webhook().isEmpty() ? command(hook, environment) : webhook(hook, event);
  }

  /**
   * Makes one attempt. It blocks for a command, but not for a webhook: see {@link
   * Sender#sendWithBurst}.
   */
  CompletableFuture<Result> once(
      HookConfig hook, Map<String, String> environment, ObjectNode event) {
    return hook.webhook().isEmpty()
        ? CompletableFuture.completedFuture(command(hook, environment))
        : sender.sendWithBurst(hook, event);
  }

  /** Readers see a result, so what the command prints goes only to the log. */
  private static Result command(HookConfig hook, Map<String, String> environment) {
    BoundedRun.Ended outcome = BoundedRun.run(hook.command(), environment, hook.timeout());
    if (!outcome.output().isEmpty()) {
      LOG.log(
          System.Logger.Level.INFO,
          "The hook {0} has printed: {1}",
          hook.label(),
          Result.firstLine(Redaction.echoes(hook.command(), outcome.firstLine())));
    }
    if (outcome.interrupted() || outcome.code() == 0) {
      return new Result(outcome.interrupted() ? Result.Kind.CUT_SHORT : Result.Kind.OK, "");
    }
    return new Result(
        outcome.timedOut() ? Result.Kind.TIMEOUT : Result.Kind.FAILED,
        Result.firstLine(outcome.publicFailure(hook.timeout())));
  }

  private Result webhook(HookConfig hook, ObjectNode event) {
    Backoff pauses = new Backoff(threads.chance(), FIRST_PAUSE, MAX_PAUSE);
    for (int attempt = 0; ; attempt++) {
      Result result = post(hook, event);
      if (result.ok() || result.kind() == Result.Kind.CUT_SHORT || attempt >= hook.retries()) {
        return result;
      }
      try {
        // The next hooks wait for this one. If the receiver's pause is longer than its timeout, the
        // next attempt fails without a request.
        Duration asked = Collections.min(List.of(result.retryAfter(), hook.timeout()));
        threads.sleep(Collections.max(List.of(pauses.next(), asked)));
      } catch (InterruptedException stopped) {
        return new Result(Result.Kind.CUT_SHORT, result.detail());
      }
    }
  }

  private Result post(HookConfig hook, ObjectNode event) {
    CompletableFuture<Result> call = sender.send(hook, event);
    try {
      threads.awaitEnd(call);
      return threads.await(call);
    } catch (InterruptedException stopped) {
      call.cancel(true);
      return new Result(Result.Kind.CUT_SHORT, "");
    }
  }
}
