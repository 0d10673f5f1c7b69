package io.ringdaemon.client.internal;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ForkJoinTask;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Interrupts a leader's task, and keeps the term for the stop time if the task was waiting for
 * another thread or a process. The interrupt ends only the wait, so that work would otherwise run
 * beside the next leader.
 *
 * <p><b>Threading:</b> any thread.
 */
public final class TaskInterrupt {
  /** The JDK's methods in which a thread waits for a future, a thread, an executor or a process. */
  private static final Set<String> WAITS =
      Set.of("awaitDone", "waitingGet", "timedGet", "join", "awaitTermination", "waitFor");

  /** Their method {@code join} ignores an interrupt, so it leaves no work behind. */
  private static final Set<String> UNINTERRUPTIBLE =
      Set.of(CompletableFuture.class.getName(), ForkJoinTask.class.getName());

  /** Ends the wait just before the task would count as overdue. */
  private static final Duration MARGIN = Duration.ofMillis(50);

  private static final int MAX_CAUSES = 16;

  private volatile long sentAt;
  private volatile boolean sent;
  private volatile boolean hasLeftWork;

  /** Looks at the thread first, because a task may catch the interrupt and just return. */
  public void send(Thread thread) {
    hasLeftWork = waitsForWork(thread.getStackTrace());
    sentAt = System.nanoTime();
    sent = true;
    thread.interrupt();
  }

  /** The task has thrown this. It may have begun to wait only after the interrupt was sent. */
  public void onFailure(Throwable failure) {
    if (sent
        && Stream.iterate(failure, it -> it != null, Throwable::getCause)
            .limit(MAX_CAUSES)
            .anyMatch(
                it -> it instanceof InterruptedException && waitsForWork(it.getStackTrace()))) {
      hasLeftWork = true;
    }
  }

  /** For the task's thread, once the task has ended. Returns at once unless it has left work. */
  public void awaitLeftWork(Duration stopTime) {
    long end = sentAt + stopTime.minus(MARGIN).toNanos();
    while (hasLeftWork && end - System.nanoTime() > 0) {
      try {
        TimeUnit.NANOSECONDS.sleep(end - System.nanoTime());
      } catch (InterruptedException meantForTheTask) {
        // The task has ended already.
      }
    }
  }

  private static boolean waitsForWork(StackTraceElement[] stack) {
    List<StackTraceElement> inJdk =
        Stream.of(stack).takeWhile(it -> "java.base".equals(it.getModuleName())).toList();
    return inJdk.stream()
            .anyMatch(it ->
                WAITS.contains(it.getMethodName())
                    || it.getClassName().endsWith(".ExecutorCompletionService"))
        && inJdk.stream()
            .noneMatch(it ->
                it.getMethodName().equals("join") && UNINTERRUPTIBLE.contains(it.getClassName()));
  }
}
