package io.ringdaemon.whole;

import io.ringdaemon.daemon.local.Background;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;

/**
 * A task that may block. It has a real thread, but runs only while the simulation's thread waits
 * for it, so the order of all steps follows from the seed.
 */
final class Coroutine {
  private static final ExecutorService CARRIERS =
      Executors.newCachedThreadPool(task -> Background.thread("coroutine", task));
  private static final ThreadLocal<Coroutine> CURRENT = new ThreadLocal<>();

  /** Unwinds a task whose process has ended. */
  static final class Killed extends Error {
    private static final long serialVersionUID = 1;
  }

  private final Semaphore mayRun = new Semaphore(0);
  private final Semaphore hasPaused = new Semaphore(0);
  private boolean isDone;
  private boolean isKilled;
  private Throwable failure;

  /** Empty in the simulation's own thread. */
  static Optional<Coroutine> current() {
    return Optional.ofNullable(CURRENT.get());
  }

  /** The task begins with the first {@link #resume}. */
  Coroutine(Runnable task) {
    CARRIERS.execute(() -> carry(task));
  }

  private void carry(Runnable task) {
    CURRENT.set(this);
    try {
      mayRun.acquireUninterruptibly();
      task.run();
    } catch (Killed expected) {
      // its process has ended
    } catch (Throwable bug) {
      failure = bug;
    } finally {
      CURRENT.remove();
      isDone = true;
      hasPaused.release();
    }
  }

  /** Runs the task until it waits or ends, and throws what it has failed with. */
  void resume() {
    if (!isDone) {
      mayRun.release();
      hasPaused.acquireUninterruptibly();
      if (failure != null && !isKilled) {
        throw new AssertionError("a thread of a daemon has failed: " + failure, failure);
      }
    }
  }

  /** Called by the task. Returns at the next {@link #resume}. */
  void pause() {
    if (!isKilled) {
      hasPaused.release();
      mayRun.acquireUninterruptibly();
    }
    if (isKilled) {
      throw new Killed();
    }
  }

  void kill() {
    isKilled = true;
    resume();
  }
}
