package io.ringdaemon.daemon.local;

/**
 * Real threads, for commands and for code that no simulation runs. A daemon's other code uses
 * {@link Threads}.
 */
public final class Background {
  private Background() {}

  /** A thread that isn't started yet, and doesn't keep the process alive. */
  public static Thread thread(String name, Runnable task) {
    Thread thread = new Thread(task, name);
    thread.setDaemon(true);
    return thread;
  }
}
