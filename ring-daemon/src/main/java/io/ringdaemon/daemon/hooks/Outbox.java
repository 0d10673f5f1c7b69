package io.ringdaemon.daemon.hooks;

import io.ringdaemon.daemon.config.HookConfig;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import tools.jackson.databind.node.ObjectNode;

/**
 * The events that wait for one URL, and when the next request to it may begin. One request runs at
 * a time, and none during a pause that the receiver has asked for. A {@link Chat} gets no more
 * requests than its rate allows, and each has as many of the waiting events as fit.
 *
 * <p>Times are elapsed nanoseconds, which the caller passes in. <b>Threading:</b> one thread at a
 * time.
 */
final class Outbox {
  /** A burst counts as over when no event has come for this time. */
  private static final long BURST_GAP = Duration.ofSeconds(2).toNanos();

  private static final long MAX_BURST = Duration.ofSeconds(10).toNanos();

  /** No chat gets a request sooner after its last answer. */
  private static final long MIN_GAP = Duration.ofSeconds(1).toNanos();

  /**
   * An event that hasn't been sent.
   *
   * @param awaitsBurst it waits for a few seconds, so that further events can join it
   * @param deadline it fails unless its request can begin by then
   * @param result a caller withdraws the event by cancelling this
   */
  record Entry(
      HookConfig hook,
      ObjectNode event,
      boolean awaitsBurst,
      long added,
      long deadline,
      CompletableFuture<Result> result) {}

  private final List<Entry> waiting = new ArrayList<>(); // those that await a burst come last
  private boolean isSending;
  private long notBefore;
  private long
      paidAt; // each message adds its chat's interval; the whole burst is free from then on
  private String refusal = ""; // the last answer, if it has asked for a pause

  Outbox(long now) {
    notBefore = now;
    paidAt = now;
  }

  void add(Entry entry) {
    waiting.add(entry);
    waiting.sort(Comparator.comparing(Entry::awaitsBurst));
  }

  /** Removes the events that can't be sent in time. They fail with {@link #notSent}. */
  List<Entry> takeExpired(long now) {
    waiting.removeIf(it -> it.result.isDone());
    long earliest = Math.max(now, notBefore);
    List<Entry> expired =
        waiting.stream()
            .filter(it -> (isSending || notBefore > now) && it.deadline <= earliest)
            .toList();
    waiting.removeAll(expired);
    return expired;
  }

  Result notSent(long now) {
    return new Result(
        Result.Kind.FAILED,
        refusal.isEmpty()
            ? "not sent, because earlier messages to this URL take too long"
            : "not sent, because the receiver wants a pause after " + refusal,
        Duration.ofNanos(Math.max(0, notBefore - now)));
  }

  /** The events of the request to begin now, if any. Call {@link #onAnswer} when it has ended. */
  List<Entry> takeRequest(long now) {
    if (isSending || waiting.isEmpty() || now < dueAt()) {
      return List.of();
    }
    HookConfig hook = waiting.getFirst().hook;
    int count = 1;
    while (count < waiting.size()
        && waiting.get(count).hook.format() == hook.format()
        && Webhook.canJoin(hook, events(waiting.subList(0, count + 1)))) {
      count++;
    }
    List<Entry> request = List.copyOf(waiting.subList(0, count));
    waiting.subList(0, count).clear();
    isSending = true;
    return request;
  }

  static List<ObjectNode> events(List<Entry> entries) {
    return entries.stream().map(Entry::event).toList();
  }

  private long dueAt() {
    Entry first = waiting.getFirst();
    long newest = waiting.getLast().added;
    return first.awaitsBurst
        ? Math.max(notBefore, Math.min(newest + BURST_GAP, first.added + MAX_BURST))
        : notBefore;
  }

  /** The rate counts from answers, because a request can be slower on its way than the next. */
  void onAnswer(HookConfig hook, Result result, long now) {
    isSending = false;
    refusal = result.retryAfter().isZero() ? "" : result.detail();
    notBefore = now + result.retryAfter().toNanos();
    Optional<Chat> chat = Chat.of(hook);
    if (chat.isPresent()) {
      long interval = chat.get().interval.toNanos();
      paidAt = Math.max(paidAt, now) + interval;
      long byRate = Math.max(now + MIN_GAP, paidAt - (chat.get().burst - 1) * interval);
      notBefore = Math.max(notBefore, byRate);
    }
  }

  /** When an event is due or expires next; empty if none waits. */
  OptionalLong nextChange() {
    OptionalLong expiry = waiting.stream().mapToLong(Entry::deadline).min();
    return isSending || expiry.isEmpty()
        ? expiry
        : OptionalLong.of(Math.min(expiry.getAsLong(), dueAt()));
  }

  /** Whether a new outbox would behave like this one. */
  boolean isIdle(long now) {
    return !isSending && waiting.isEmpty() && now >= Math.max(notBefore, paidAt);
  }
}
