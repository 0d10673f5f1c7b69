package io.ringdaemon.spring;

import io.ringdaemon.spring.TurnListener.Outcome;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.aopalliance.intercept.MethodInvocation;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ReflectionUtils;

/**
 * One call of a method with {@link RunOnce}. A thread of its own talks to the daemon, so that the
 * caller can stop waiting. The method never runs on that thread.
 *
 * <p>The caller waits for the decision and then calls {@link #conclude}. Or it {@link #defer
 * defers} the call and returns, and the scheduler concludes it when the decision is there.
 */
final class JobCall {
  private static final Log LOG = LogFactory.getLog(RunOnce.class);

  /** A deferred call keeps its turn for a busy scheduler this long, or for its period. */
  private static final Duration MIN_QUEUE_TIME = Duration.ofMinutes(1);

  private sealed interface Decision {}

  private record Granted(long epoch) implements Decision {}

  private record Refused() implements Decision {}

  private record Undecided(Throwable cause) implements Decision {}

  private final ScheduledJob job;
  private final MethodInvocation invocation;
  private final Consumer<Outcome> listener;
  private final Thread asking;
  private final CompletableFuture<Decision> decision = new CompletableFuture<>();

  /** Set by the thread that concludes the call or gives it up, so that only one does. */
  private final AtomicBoolean claimed = new AtomicBoolean();

  /** Completes when the method has ended or will never run, with the cause of a failure. */
  private final CompletableFuture<Optional<Throwable>> ended = new CompletableFuture<>();

  /** Completes when there is nothing left to tell the daemon. */
  private final CompletableFuture<@Nullable Void> reported = new CompletableFuture<>();

  private volatile boolean deferred;

  JobCall(
      Daemon daemon,
      ScheduledJob job,
      Optional<DueTimes> times,
      MethodInvocation invocation,
      Consumer<Outcome> listener) {
    this.job = job;
    this.invocation = invocation;
    this.listener = listener;
    asking = new Thread(() -> ask(daemon, times), "ring-turn-" + job.name());
    asking.setDaemon(true);
  }

  void start() {
    asking.start();
  }

  private void ask(Daemon daemon, Optional<DueTimes> times) {
    try {
      daemon.once(job, times, this::holdTurn);
      decision.complete(new Refused());
    } catch (Throwable failure) { // that of the method has reached its caller
      decision.complete(new Undecided(failure));
    } finally {
      reported.complete(null);
    }
  }

  /** Lasts as long as the method, and throws what it has thrown, for the job's history. */
  private void holdTurn(long epoch) throws Exception {
    if (!decision.complete(new Granted(epoch))) {
      throw new IllegalStateException("the call was cancelled just as it got the turn");
    }
    Duration limit = job.every().compareTo(MIN_QUEUE_TIME) > 0 ? job.every() : MIN_QUEUE_TIME;
    if (!await(ended, limit)) {
      giveUp("the scheduler had no free thread for %d s".formatted(limit.toSeconds()));
    }
    Optional<Throwable> failure = ended.join();
    if (failure.isPresent()) {
      ReflectionUtils.rethrowException(failure.get());
    }
  }

  /** Returns whether there is a decision. After an interrupt, that may be to throw it. */
  boolean awaitDecision(Duration limit) {
    try {
      return await(decision, limit);
    } catch (InterruptedException interrupt) {
      if (!cancel(new Undecided(interrupt))) {
        Thread.currentThread().interrupt();
      }
      return true;
    }
  }

  /** The client library gives back a turn that is granted after the interrupt. */
  private boolean cancel(Decision instead) {
    boolean cancelled = decision.complete(instead);
    if (cancelled) {
      asking.interrupt();
    }
    return cancelled;
  }

  /**
   * Runs the method on this thread if the turn was granted, and returns whether it has. Then it
   * waits up to {@code patience} until the daemon knows of the end.
   */
  boolean conclude(Duration patience) throws Exception {
    if (!claimed.compareAndSet(false, true)) {
      return false;
    }
    Decision decided = decision.join();
    Optional<Throwable> failure = Optional.empty();
    Outcome outcome = Outcome.REFUSED;
    switch (decided) {
      case Granted granted -> {
        failure = run(granted.epoch());
        outcome = failure.isEmpty() ? Outcome.SUCCEEDED : Outcome.FAILED;
      }
      case Undecided undecided -> {
        failure = Optional.of(undecided.cause());
        outcome = Outcome.UNDECIDED;
      }
      case Refused _ -> {}
    }
    ended.complete(failure);
    if (decided instanceof Granted) {
      awaitReport(patience);
    }
    listener.accept(outcome);
    if (failure.isPresent()) {
      ReflectionUtils.rethrowException(failure.get());
    }
    return decided instanceof Granted;
  }

  private Optional<Throwable> run(long epoch) {
    try {
      CurrentRun.proceed(invocation, epoch);
      return Optional.empty();
    } catch (Throwable thrown) {
      return Optional.of(thrown);
    }
  }

  private void awaitReport(Duration limit) {
    try {
      var _ = await(reported, limit);
    } catch (InterruptedException e) { // the report goes on
      Thread.currentThread().interrupt();
    }
  }

  /** The scheduler also gets a failure to decide, because it has the application's ErrorHandler. */
  void defer(Executor scheduler, Duration patience) {
    deferred = true;
    Runnable conclusion =
        () -> {
          try {
            conclude(patience);
          } catch (Exception failure) {
            ReflectionUtils.rethrowRuntimeException(failure);
          }
        };
    var _ =
        decision
            .thenAccept(decided -> {
              if (decided instanceof Refused) {
                conclusion.run();
              } else {
                scheduler.execute(conclusion);
              }
            })
            .exceptionally(rejected -> {
              giveUp("the scheduler has rejected it: " + rejected.getMessage());
              return null;
            });
  }

  /** Ends a deferred call whose method hasn't begun. A turn that it has becomes a failed run. */
  private void giveUp(String cause) {
    if (deferred && claimed.compareAndSet(false, true)) {
      String message = "%s doesn't run, because %s".formatted(job.name(), cause);
      LOG.warn(message);
      ended.complete(Optional.of(new IllegalStateException(message)));
      listener.accept(decision.join() instanceof Granted ? Outcome.FAILED : Outcome.UNDECIDED);
    }
  }

  /** The instance stops. A method that has begun goes on. */
  void onStop() {
    if (cancel(new Refused())) {
      LOG.warn("This instance stops, so it no longer asks for the turn of " + job.name());
    } else if (!(decision.join() instanceof Refused)) {
      giveUp("the instance stopped before its scheduler had a free thread");
    }
  }

  /** Whether the caller has stopped waiting, and the daemon still hasn't decided. */
  boolean isOverdue() {
    return deferred && !decision.isDone();
  }

  /** Whether the scheduler takes this call of the job for ended, although it isn't. */
  boolean isDeferredCallOf(ScheduledJob other) {
    return deferred && !ended.isDone() && job.name().equals(other.name());
  }

  CompletableFuture<?> finished() {
    return CompletableFuture.allOf(ended, reported);
  }

  private static boolean await(CompletableFuture<?> future, Duration limit)
      throws InterruptedException {
    try {
      future.get(limit.toMillis(), TimeUnit.MILLISECONDS);
      return true;
    } catch (TimeoutException | ExecutionException e) {
      return future.isDone();
    }
  }
}
