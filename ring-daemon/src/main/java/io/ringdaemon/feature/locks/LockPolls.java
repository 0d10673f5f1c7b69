package io.ringdaemon.feature.locks;

import io.ringdaemon.lock.LockView;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;

/**
 * Requests that wait for a change of a key, of all keys with a prefix, or of sessions. A change
 * wakes only those that wait for it.
 *
 * <p><b>Threading:</b> any thread; the state belongs to the executor, which has one thread, and
 * answers complete there. <b>Bounds:</b> each request has a connection, and the server limits
 * those.
 */
final class LockPolls {
  /** Waits are longer by up to this share, so that clients don't come back together. */
  private static final int JITTER = 16;

  private final ScheduledExecutorService answers;
  private final SplittableRandom chance;
  private final Map<LockView.Scope, Set<CompletableFuture<LockView>>> byScope =
      new ConcurrentHashMap<>();

  private volatile LockView view = LockView.EMPTY;

  LockPolls(ScheduledExecutorService answers, long seed) {
    this.answers = answers;
    this.chance = new SplittableRandom(seed);
  }

  /** What this node knows. Any thread. */
  LockView view() {
    return view;
  }

  /** Answers at once if the scope's index is larger than {@code known}, else when it changes. */
  CompletableFuture<LockView> ask(LockView.Scope scope, long known, Duration wait) {
    LockView now = view;
    CompletableFuture<LockView> answer = new CompletableFuture<>();
    if (now.index(scope) > known) {
      answer.complete(now);
    } else {
      answers.execute(() -> begin(scope, known, wait, answer));
    }
    return answer;
  }

  private void begin(
      LockView.Scope scope, long known, Duration wait, CompletableFuture<LockView> answer) {
    LockView now = view;
    if (now.index(scope) > known) {
      answer.complete(now);
      return;
    }
    byScope.computeIfAbsent(scope, any -> ConcurrentHashMap.newKeySet(2)).add(answer);
    ScheduledFuture<?> timer =
        answers.schedule(
            () -> answer.complete(view),
            wait.toNanos() + chance.nextLong(wait.toNanos() / JITTER + 1),
            TimeUnit.NANOSECONDS);
    var unused =
        answer.whenComplete( // also when the client has gone and cancels
            (done, failure) -> {
              timer.cancel(false);
              answers.execute(() -> remove(scope, answer));
            });
  }

  @SuppressWarnings("CollectionUndefinedEquality") // each answer belongs to one request
  private void remove(LockView.Scope scope, CompletableFuture<LockView> answer) {
    Set<CompletableFuture<LockView>> waiting = byScope.get(scope);
    if (waiting != null) {
      waiting.remove(answer);
      if (waiting.isEmpty()) {
        byScope.remove(scope);
      }
    }
  }

  /** There is a new view: answers all who wait for one of the changes. On the loop. */
  void changed(LockView.Step step) {
    view = step.view();
    answers.execute(() -> answerAll(step.changed()));
  }

  private void answerAll(Set<String> changed) {
    if (byScope.isEmpty()) {
      return;
    }
    LockView now = view;
    List<CompletableFuture<LockView>> woken = new ArrayList<>();
    for (Map.Entry<LockView.Scope, Set<CompletableFuture<LockView>>> waiting : byScope.entrySet()) {
      LockView.Scope scope = waiting.getKey();
      boolean touched =
          scope.prefix()
              ? changed.stream().anyMatch(id -> id.startsWith(scope.id()))
              : changed.contains(scope.id());
      if (touched) {
        woken.addAll(waiting.getValue());
      }
    }
    woken.forEach(answer -> answer.complete(now));
  }

  /** How many requests wait for exactly this scope. Any thread. */
  int waiting(LockView.Scope scope) {
    Set<CompletableFuture<LockView>> waiting = byScope.get(scope);
    return waiting == null ? 0 : waiting.size();
  }

  /** How many requests wait. Any thread. */
  int waiting() {
    return byScope.values().stream().mapToInt(Set::size).sum();
  }
}
