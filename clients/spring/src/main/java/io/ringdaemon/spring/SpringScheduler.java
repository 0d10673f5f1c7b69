package io.ringdaemon.spring;

import java.lang.StackWalker.StackFrame;
import java.lang.reflect.Method;
import java.time.Clock;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.scheduling.SchedulingAwareRunnable;
import org.springframework.scheduling.TaskScheduler;
import org.springframework.scheduling.annotation.SchedulingConfigurer;
import org.springframework.scheduling.config.CronTask;
import org.springframework.scheduling.config.ScheduledTask;
import org.springframework.scheduling.config.ScheduledTaskHolder;
import org.springframework.scheduling.config.ScheduledTaskRegistrar;
import org.springframework.scheduling.config.TaskSchedulerRouter;
import org.springframework.scheduling.support.ScheduledMethodRunnable;

/** What the starter needs from the scheduler of {@code @Scheduled} methods. Any thread. */
final class SpringScheduler implements SchedulingConfigurer {
  private static final StackWalker STACK =
      StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE);

  private final BeanFactory beans;

  /** Null until the context is refreshed, and without {@code @EnableScheduling}. */
  private volatile @Nullable ScheduledTaskRegistrar registrar;

  SpringScheduler(BeanFactory beans) {
    this.beans = beans;
  }

  @Override
  public void configureTasks(ScheduledTaskRegistrar registrar) {
    this.registrar = registrar;
  }

  private Optional<TaskScheduler> scheduler() {
    return Optional.ofNullable(registrar).map(ScheduledTaskRegistrar::getScheduler);
  }

  /**
   * Asks the trigger that Spring has made of the cron expression. Reading the annotation again
   * could give another schedule, for example with a random placeholder.
   *
   * @param called the method as the proxy declares it, which may be that of an interface
   */
  Optional<DueTimes> dueTimes(ScheduledJob job, Method called) {
    if (!job.followsCron()) {
      return Optional.empty();
    }
    // A task hides its method, but is named after it.
    List<String> names =
        Stream.of(job.method(), called)
            .map(it -> it.getDeclaringClass().getName() + "." + it.getName())
            .toList();
    return beans.getBeanProvider(ScheduledTaskHolder.class).stream()
        .flatMap(holder -> holder.getScheduledTasks().stream())
        .map(ScheduledTask::getTask)
        .filter(task -> task instanceof CronTask && names.contains(task.toString()))
        .findFirst()
        .flatMap(task -> DueTimes.of(((CronTask) task).getTrigger(), job.every(), clock()));
  }

  /** Spring's router doesn't pass on the clock of the bean that it routes to. */
  private Clock clock() {
    return scheduler()
        .filter(it -> !(it instanceof TaskSchedulerRouter))
        .or(() -> Optional.ofNullable(beans.getBeanProvider(TaskScheduler.class).getIfUnique()))
        .map(TaskScheduler::getClock)
        .orElseGet(Clock::systemDefaultZone);
  }

  /** Whether the scheduler itself has called the method, so that no other code waits for it. */
  boolean isCaller(Method called) {
    return scheduler().isPresent() && STACK.walk(frames -> isCaller(frames.toList(), called));
  }

  private static boolean isCaller(List<StackFrame> frames, Method called) {
    for (int i = 1; i < frames.size(); i++) {
      if (frames.get(i).getDeclaringClass() == ScheduledMethodRunnable.class) {
        StackFrame callee = frames.get(i - 1);
        return callee.getMethodName().equals(called.getName())
            && callee.getMethodType().parameterCount() == called.getParameterCount()
            && called.getDeclaringClass().isAssignableFrom(callee.getDeclaringClass());
      }
    }
    return false;
  }

  /** Runs the task as soon as the job's scheduler has a thread. Only after {@link #isCaller}. */
  void execute(ScheduledJob job, Runnable task) {
    TaskScheduler scheduler = scheduler().orElseThrow();
    var _ =
        scheduler.schedule(
            new SchedulingAwareRunnable() {
              @Override
              public void run() {
                task.run();
              }

              @Override
              public String getQualifier() {
                return job.scheduler();
              }
            },
            clock().instant());
  }
}
