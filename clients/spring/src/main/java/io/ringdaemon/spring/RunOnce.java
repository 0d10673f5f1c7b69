package io.ringdaemon.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Runs a {@code @Scheduled} method on one instance only. Each call asks for the turn of a cron job,
 * so the runs and their exceptions appear on the daemons' page of jobs.
 *
 * <p>With a cron expression, the method runs once for each time of its schedule. A call returns
 * without running the method if another instance has the turn, or this one is stopping. If the
 * daemon can't decide within a minute, the call throws. The scheduler waits only a second for that,
 * and is given the rest of the call later. {@link CurrentRun} has the epoch of a run.
 *
 * <p>The method must return {@code void}, and must not be private, static or final. The start fails
 * if a proxy can't intercept it. A call from the same bean doesn't pass the proxy.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface RunOnce {
  /** The name of the job, which must be unique in the cluster. Can contain placeholders. */
  String value();

  /**
   * The period, such as {@code 24h}, from 1 s to 366 days. If it is given, calls have no due time,
   * and after a run has begun, no other begins for five sixths of it. By default the shortest pause
   * of the method's {@code @Scheduled}. Can contain placeholders.
   */
  String every() default "";
}
