package io.ringdaemon.spring;

import io.ringdaemon.client.LeaderTask;
import io.ringdaemon.client.Term;
import io.ringdaemon.client.internal.TaskInterrupt;
import io.ringdaemon.text.Failures;
import java.io.InterruptedIOException;
import java.nio.channels.ClosedByInterruptException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;

/**
 * The work of one term: each {@link LeaderTask} on a thread of its own, and the events on another.
 *
 * <p>The first part that returns or throws ends the term for all, because the next leader runs all
 * of them. The lead is released only when the last part has ended.
 *
 * <p><b>Threading:</b> the candidate's thread calls {@link #run}; the rest is for any thread.
 */
final class TermWork {
  private static final Log LOG = LogFactory.getLog(TermWork.class);
  private static final String LISTENER = "A listener of LeadershipChangedEvent";
  private static final Duration LONG_WAIT = Duration.ofHours(1);

  /** The library's default, which the leader of a ring has. */
  private static final Duration STOP_TIME = Duration.ofSeconds(2);

  private final Term term;
  private final Map<Thread, String> running = new ConcurrentHashMap<>(); // with the part's name
  private final Semaphore ended = new Semaphore(0); // a permit for each part that has ended
  private final AtomicReference<@Nullable String> firstFailure = new AtomicReference<>();
  private volatile boolean overdue;

  TermWork(Term term) {
    this.term = term;
  }

  /** 0 once the term is over. */
  long epoch() {
    return term.held() ? term.epoch() : 0;
  }

  /** Names the parts that ignore the end of the term; otherwise empty. */
  Optional<String> problem() {
    List<String> late = running.values().stream().sorted().toList();
    return overdue && !late.isEmpty()
        ? Optional.of(
            "%s still runs after the end of %s, and keeps other instances from leading. Make it return when the term ends, or restart this instance."
                .formatted(String.join(" and ", late), term))
        : Optional.empty();
  }

  /**
   * Returns when the term is over and all parts have ended.
   *
   * @param tasks by the names of their beans
   * @return the first failure of a part
   */
  Optional<String> run(Map<String, LeaderTask> tasks, Consumer<Boolean> publishHeld) {
    Map<Thread, TaskInterrupt> interrupts = new HashMap<>();
    try {
      start("ring-leader-events", LISTENER, it -> tell(publishHeld), new TaskInterrupt());
      tasks.forEach((bean, task) -> {
        TaskInterrupt interrupt = new TaskInterrupt();
        interrupts.put(
            start("ring-leader-" + bean, "The task " + bean, task, interrupt), interrupt);
      });
      awaitEndOfTerm();
    } finally {
      term.end();
      // Not the thread of the events, because its listeners must now stop their work.
      interrupts.keySet().retainAll(running.keySet());
      interrupts.forEach((thread, interrupt) -> interrupt.send(thread));
      awaitParts();
      interrupts.values().forEach(it -> it.awaitLeftWork(STOP_TIME));
    }
    return Optional.ofNullable(firstFailure.get());
  }

  /**
   * Stops waiting for the caller if it is a part, since one that closes the context waits for us.
   */
  void forgetCurrentThread() {
    running.remove(Thread.currentThread());
    ended.release();
  }

  private void tell(Consumer<Boolean> publishHeld) {
    try {
      publishHeld.accept(true);
      awaitEndOfTerm();
    } catch (RuntimeException failure) {
      onFailure(LISTENER, failure);
    } finally {
      term.end();
      publishHeld.accept(false);
    }
  }

  private Thread start(String threadName, String name, LeaderTask part, TaskInterrupt interrupt) {
    Thread thread = new Thread(() -> runPart(name, part, interrupt), threadName);
    thread.setDaemon(true);
    running.put(thread, name);
    try {
      thread.start();
    } catch (OutOfMemoryError noThread) {
      running.remove(thread);
      throw noThread;
    }
    return thread;
  }

  private void runPart(String name, LeaderTask part, TaskInterrupt interrupt) {
    try {
      part.run(term);
      if (term.held()) {
        LOG.info("%s has returned, which ends %s for all tasks".formatted(name, term));
      }
    } catch (Throwable failure) { // an Error too, or the failure would not reach the daemon
      interrupt.onFailure(failure);
      onFailure(name, failure);
    } finally {
      term.end();
      forgetCurrentThread();
    }
  }

  private void onFailure(String name, Throwable failure) {
    Thread.interrupted(); // it would close a log that writes to a channel
    if (term.held() || !isInterrupt(failure)) {
      LOG.error("%s has failed in %s".formatted(name, term), failure);
      firstFailure.compareAndSet(null, name + ": " + Failures.message(failure));
    }
  }

  private static boolean isInterrupt(Throwable failure) {
    return Stream.of(
            InterruptedException.class,
            InterruptedIOException.class,
            ClosedByInterruptException.class)
        .anyMatch(type -> Failures.hasCause(failure, type));
  }

  private void awaitEndOfTerm() {
    while (term.held()) {
      try {
        term.await(LONG_WAIT);
      } catch (InterruptedException e) {
        term.end();
      }
    }
  }

  private void awaitParts() {
    long deadline = System.nanoTime() + STOP_TIME.toNanos();
    while (!running.isEmpty() && deadline - System.nanoTime() > 0) {
      try {
        var _ = ended.tryAcquire(deadline - System.nanoTime(), TimeUnit.NANOSECONDS);
      } catch (InterruptedException e) {
        // The library says that the term is over, which the parts know already.
      }
    }
    overdue = true;
    problem().ifPresent(LOG::warn);
    while (!running.isEmpty()) {
      ended.acquireUninterruptibly();
    }
  }
}
