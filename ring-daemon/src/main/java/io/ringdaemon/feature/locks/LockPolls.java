package io.ringdaemon.feature.locks;

import io.ringdaemon.daemon.runtime.LongPolls;
import io.ringdaemon.lock.LockView;
import io.ringdaemon.time.Loop;
import java.time.Duration;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;

/**
 * Requests that wait for a change of a key, of all keys with a prefix, or of sessions. A change
 * wakes only those that wait for it. Any thread.
 */
final class LockPolls {
  /** Waits are longer by up to this share, so that clients don't come back together. */
  private static final int JITTER = 16;

  private final LongPolls<String, LockView> ids;
  private final LongPolls<String, LockView> prefixes;
  private final SplittableRandom chance;
  private volatile LockView view = LockView.EMPTY;

  LockPolls(Loop loop, ScheduledExecutorService answers, long seed) {
    this.chance = new SplittableRandom(seed);
    this.ids = new LongPolls<>(loop, answers, this::view);
    this.prefixes = new LongPolls<>(loop, answers, this::view);
  }

  /** What this node knows. */
  LockView view() {
    return view;
  }

  /** Answers at once if the scope's index is larger than {@code known}, else when it changes. */
  CompletableFuture<LockView> ask(LockView.Scope scope, long known, Duration wait) {
    return polls(scope).ask(scope.id(), () -> view.index(scope) > known, withJitter(wait));
  }

  private synchronized Duration withJitter(Duration wait) {
    return wait.plusNanos(chance.nextLong(wait.toNanos() / JITTER + 1));
  }

  /** There is a new view: answers all who wait for one of the changes. On the loop. */
  void changed(LockView.Step step) {
    view = step.view();
    ids.wake(step.changed());
    prefixes.wakeIf(prefix -> step.changed().stream().anyMatch(id -> id.startsWith(prefix)));
  }

  /** Ends all waits. */
  void wakeAll() {
    ids.wakeIf(any -> true);
    prefixes.wakeIf(any -> true);
  }

  /** How many requests wait for exactly this scope. */
  int waiting(LockView.Scope scope) {
    return polls(scope).waiting(scope.id());
  }

  int waiting() {
    return ids.waiting() + prefixes.waiting();
  }

  private LongPolls<String, LockView> polls(LockView.Scope scope) {
    return scope.prefix() ? prefixes : ids;
  }
}
