package io.ringdaemon.daemon.runtime;

import io.ringdaemon.time.Loop;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Requests that are answered once their subject has changed, or after a while. However many wait,
 * the daemon's loop only starts one task for a change. All who wait for it get the same state, so
 * that whatever is made of it can be shared.
 *
 * <p><b>Threading:</b> any thread; answers complete on the executor, which has one thread.
 * <b>Bounds:</b> each request has a connection, and the server limits those.
 *
 * @param <S> what a request waits for, such as a ring or a key
 */
@SuppressWarnings("CollectionUndefinedEquality") // each answer belongs to one request
public final class LongPolls<S, T> {
  private final Loop loop;
  private final ScheduledExecutorService answers;
  private final Supplier<T> state;
  private final Map<S, Set<CompletableFuture<T>>> waiting = new ConcurrentHashMap<>();

  /** {@code state} is read on the executor. */
  public LongPolls(Loop loop, ScheduledExecutorService answers, Supplier<T> state) {
    this.loop = loop;
    this.answers = answers;
    this.state = state;
  }

  /** Answers at once if the subject has {@code changed} already. A client that goes must cancel. */
  public CompletableFuture<T> ask(S subject, BooleanSupplier changed, Duration wait) {
    CompletableFuture<T> answer = new CompletableFuture<>();
    answers.execute(() -> {
      if (wait.isZero() || changed.getAsBoolean()) {
        answer.complete(state.get());
      } else {
        begin(subject, wait, answer);
        if (changed.getAsBoolean()) { // meanwhile, and wake() may have seen nobody waiting
          remove(subject, answer);
          answer.complete(state.get());
        }
      }
    });
    return answer;
  }

  private void begin(S subject, Duration wait, CompletableFuture<T> answer) {
    waiting.computeIfAbsent(subject, any -> ConcurrentHashMap.newKeySet(2)).add(answer);
    ScheduledFuture<?> timer =
        answers.schedule(() -> expire(subject, answer), wait.toNanos(), TimeUnit.NANOSECONDS);
    var _ =
        answer.whenComplete((done, cancelled) -> {
          timer.cancel(false);
          if (cancelled != null) {
            answers.execute(() -> remove(subject, answer));
          }
        });
  }

  /** By way of the loop: a client must notice when its daemon stands still. */
  private void expire(S subject, CompletableFuture<T> answer) {
    remove(subject, answer);
    loop.execute(() -> answers.execute(() -> answer.complete(state.get())));
  }

  private void remove(S subject, CompletableFuture<T> answer) {
    waiting.computeIfPresent(
        subject, (any, all) -> all.remove(answer) && all.isEmpty() ? null : all);
  }

  /** Answers all who wait for one of these subjects. */
  public void wake(Collection<S> changed) {
    if (!Collections.disjoint(waiting.keySet(), changed)) {
      answers.execute(() -> answerAll(changed));
    }
  }

  /** The same, in a time that grows with the number of subjects that are waited for. */
  public void wakeIf(Predicate<S> changed) {
    if (!waiting.isEmpty()) {
      answers.execute(() -> answerAll(waiting.keySet().stream().filter(changed).toList()));
    }
  }

  private void answerAll(Collection<S> changed) {
    List<Set<CompletableFuture<T>>> woken =
        changed.stream().map(waiting::remove).filter(Objects::nonNull).toList();
    if (!woken.isEmpty()) {
      T now = state.get();
      woken.forEach(all -> all.forEach(answer -> answer.complete(now)));
    }
  }

  public int waiting(S subject) {
    return waiting.getOrDefault(subject, Set.of()).size();
  }

  public int waiting() {
    return waiting.values().stream().mapToInt(Set::size).sum();
  }
}
