package io.ringdaemon.daemon.hooks;

import io.ringdaemon.daemon.config.HookConfig;
import io.ringdaemon.daemon.local.Threads;
import io.ringdaemon.daemon.process.HttpCall;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import tools.jackson.databind.node.ObjectNode;

/**
 * Sends the events of all webhooks of a daemon, through one {@link Outbox} for each URL. It makes
 * one attempt, and the caller decides on retries.
 *
 * <p><b>Not guaranteed:</b> a chat's rate if several daemons post to it at once.
 *
 * <p><b>Threading:</b> any thread; nothing blocks. <b>Bounds:</b> callers limit how many of their
 * events wait. A URL is forgotten when its last pause is over.
 */
final class Sender {
  /** An event waits for its turn for its hook's timeout, but at least for this time. */
  private static final Duration MIN_WAIT = Duration.ofSeconds(3);

  private static final Duration MAX_WAIT_IN_BURST = Duration.ofMinutes(1);

  private final Threads threads;
  private final Poster poster;
  private final InstantSource clock;
  private final long began;
  private final Map<String, Outbox> outboxes = new HashMap<>(); // by URL
  private final Map<Outbox, Future<?>> timers = new HashMap<>(); // while events wait there

  /** {@code clock}: for a Retry-After that names a date. */
  Sender(Threads threads, Poster poster, InstantSource clock) {
    this.threads = threads;
    this.poster = poster;
    this.clock = clock;
    this.began = threads.nanoTime();
  }

  /** Sends the event as soon as the receiver takes it. Cancelling the result withdraws it. */
  CompletableFuture<Result> send(HookConfig hook, ObjectNode event) {
    Duration wait = Collections.max(List.of(hook.timeout(), MIN_WAIT));
    return add(hook, event, /* awaitsBurst= */ false, wait);
  }

  /** Like {@link #send}, but for a chat the event first waits for others to join it. */
  CompletableFuture<Result> sendWithBurst(HookConfig hook, ObjectNode event) {
    return Chat.of(hook).isPresent()
        ? add(hook, event, /* awaitsBurst= */ true, MAX_WAIT_IN_BURST)
        : send(hook, event);
  }

  private CompletableFuture<Result> add(
      HookConfig hook, ObjectNode event, boolean awaitsBurst, Duration wait) {
    CompletableFuture<Result> result = new CompletableFuture<>();
    Outbox outbox;
    synchronized (this) {
      long now = now();
      outboxes.values().removeIf(it -> it.isIdle(now));
      outbox = outboxes.computeIfAbsent(hook.webhook(), any -> new Outbox(now));
      outbox.add(new Outbox.Entry(hook, event, awaitsBurst, now, now + wait.toNanos(), result));
    }
    advance(outbox);
    return result;
  }

  private void advance(Outbox outbox) {
    List<Outbox.Entry> expired;
    Result notSent;
    List<Outbox.Entry> request;
    synchronized (this) {
      long now = now();
      expired = outbox.takeExpired(now);
      notSent = outbox.notSent(now);
      request = outbox.takeRequest(now);
      Optional.ofNullable(timers.remove(outbox)).ifPresent(it -> it.cancel(false));
      outbox
          .nextChange()
          .ifPresent(at -> {
            Duration delay = Duration.ofNanos(Math.max(0, at - now));
            timers.put(outbox, threads.after(delay, () -> advance(outbox)));
          });
    }
    expired.forEach(it -> it.result().complete(notSent));
    if (!request.isEmpty()) {
      post(outbox, request);
    }
  }

  private void post(Outbox outbox, List<Outbox.Entry> entries) {
    HookConfig hook = entries.getFirst().hook();
    Webhook request = Webhook.of(hook, Outbox.events(entries));
    CompletableFuture<HttpCall.Ended> call = start(request, hook.timeout());
    var _ =
        CompletableFuture.allOf(
                entries.stream().map(Outbox.Entry::result).toArray(CompletableFuture<?>[]::new))
            .whenComplete((done, withdrawn) -> call.cancel(true));
    var _ =
        call.thenApply(answer -> request.result(answer, clock.instant()))
            .exceptionally(cancelled -> new Result(Result.Kind.CUT_SHORT, ""))
            .thenAccept(result -> {
              synchronized (this) {
                outbox.onAnswer(hook, result, now());
              }
              entries.forEach(it -> it.result().complete(result));
              advance(outbox);
            });
  }

  /** An exception becomes the answer, because the outbox would otherwise wait for ever. */
  private CompletableFuture<HttpCall.Ended> start(Webhook request, Duration limit) {
    try {
      return poster.post(request.url(), request.headers(), request.body(), limit);
    } catch (IllegalArgumentException unusable) {
      return CompletableFuture.completedFuture(
          HttpCall.Ended.withoutResponse("its URL can't be used", false));
    }
  }

  private long now() {
    return threads.nanoTime() - began;
  }
}
