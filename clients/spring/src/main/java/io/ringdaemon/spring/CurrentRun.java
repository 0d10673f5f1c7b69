package io.ringdaemon.spring;

import org.aopalliance.intercept.MethodInvocation;

/** Tells a method with {@link RunOnce} about its own run. */
public final class CurrentRun {
  private static final ThreadLocal<Long> EPOCH = new ThreadLocal<>();

  private CurrentRun() {}

  /**
   * Higher with each run of the job. Storage that refuses lower epochs is safe from an earlier run
   * that hasn't ended.
   *
   * @throws IllegalStateException this thread runs no method that has got a turn
   */
  public static long epoch() {
    Long epoch = EPOCH.get();
    if (epoch == null) {
      throw new IllegalStateException(
          "This thread has no turn of a job. Ask for the epoch in a method with @RunOnce, on its own thread. Calls from the same bean take no turn, nor do any with ring-daemon.enabled=false.");
    }
    return epoch;
  }

  static void proceed(MethodInvocation invocation, long epoch) throws Throwable {
    Long outer = EPOCH.get();
    EPOCH.set(epoch);
    try {
      invocation.proceed();
    } finally {
      if (outer == null) {
        EPOCH.remove();
      } else {
        EPOCH.set(outer);
      }
    }
  }
}
