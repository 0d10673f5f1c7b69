package io.ringdaemon;

import java.util.List;

/** Ends the processes that a test has started. */
public final class Processes {
  private Processes() {}

  /**
   * Kills it and its descendants, and waits until it has ended.
   *
   * <p>Java's {@code onExit} and {@code descendants} go by the process ID. Long after a process has
   * ended, they would wait for the next owner of that ID, and return its children.
   */
  public static void kill(Process process) {
    if (process.isAlive()) {
      List<ProcessHandle> descendants = process.descendants().toList();
      process.destroyForcibly().onExit().join();
      descendants.forEach(ProcessHandle::destroyForcibly);
    }
  }
}
