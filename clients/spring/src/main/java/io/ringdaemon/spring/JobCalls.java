package io.ringdaemon.spring;

import io.ringdaemon.spring.TurnListener.Outcome;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.aopalliance.intercept.MethodInvocation;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationListener;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.concurrent.ExecutorConfigurationSupport;

/**
 * Decides whether a call of a method with {@link RunOnce} asks for the turn, and how long its
 * caller waits. The scheduler waits only briefly, and any other caller until the end.
 *
 * <p><b>Threading:</b> any thread. <b>Bounds:</b> a thread for each caller that waits, for each
 * deferred call, and for each end that isn't reported yet. A job with a deferred call gets no more.
 */
final class JobCalls implements SmartLifecycle, ApplicationListener<ContextClosedEvent>, Ordered {
  private static final Log LOG = LogFactory.getLog(RunOnce.class);

  private static final Duration SCHEDULER_PATIENCE = Duration.ofSeconds(1);

  /** The client library's own time limit ends the wait. */
  private static final Duration UNLIMITED = Duration.ofMillis(Long.MAX_VALUE);

  private final ApplicationContext context;
  private final ObjectProvider<TurnListener> turns;
  private final Daemon daemon;
  private final SpringScheduler scheduler;
  private final Set<JobCall> calls = ConcurrentHashMap.newKeySet();
  private boolean stopping; // guarded by this, so that no call is added after it is set
  private volatile boolean running;

  JobCalls(ApplicationContext context, Daemon daemon, SpringScheduler scheduler) {
    this.context = context;
    this.turns = context.getBeanProvider(TurnListener.class);
    this.daemon = daemon;
    this.scheduler = scheduler;
  }

  void call(ScheduledJob job, MethodInvocation invocation) throws Exception {
    Optional<DueTimes> times = scheduler.dueTimes(job, invocation.getMethod());
    boolean scheduled = scheduler.isCaller(invocation.getMethod());
    Consumer<Outcome> listener = outcome -> turns.ifAvailable(it -> it.onTurn(job.name(), outcome));
    String turn = job.name() + times.map(it -> " at " + it.due()).orElse("");
    JobCall call = new JobCall(daemon, job, times, invocation, listener);
    Optional<String> obstacle = start(call, job, scheduled);
    if (obstacle.isPresent()) {
      LOG.warn(
          "This instance doesn't ask for the turn of %s, because %s"
              .formatted(turn, obstacle.get()));
      listener.accept(Outcome.REFUSED);
      return;
    }
    Duration patience = scheduled ? SCHEDULER_PATIENCE : UNLIMITED;
    // Otherwise each of many jobs would hold the scheduler for a second.
    boolean daemonIsAway = scheduled && calls.stream().anyMatch(JobCall::isOverdue);
    if (!call.awaitDecision(daemonIsAway ? Duration.ZERO : patience)) {
      call.defer(task -> scheduler.execute(job, task), patience);
    } else if (!call.conclude(patience) && !scheduled && !isAsync(job)) {
      LOG.warn(
          "A call from the application didn't get the turn of %s, so it did nothing"
              .formatted(turn));
    }
  }

  /** Returns why the call hasn't started, if so. */
  private synchronized Optional<String> start(JobCall call, ScheduledJob job, boolean scheduled) {
    if (stopping) {
      return Optional.of("it is stopping");
    }
    if (scheduled && calls.stream().anyMatch(it -> it.isDeferredCallOf(job))) {
      return Optional.of("its last call had to wait for the daemon, and hasn't ended");
    }
    call.start();
    calls.add(call);
    var _ = call.finished().thenRun(() -> calls.remove(call));
    return Optional.empty();
  }

  /** The executor of such a method hides who has called it. */
  private static boolean isAsync(ScheduledJob job) {
    return AnnotatedElementUtils.hasAnnotation(job.method(), Async.class)
        || AnnotatedElementUtils.hasAnnotation(job.method().getDeclaringClass(), Async.class);
  }

  /** From now on the instance takes no turn. */
  void beforeLeaving() {
    synchronized (this) {
      stopping = true;
    }
    List.copyOf(calls).forEach(JobCall::onStop);
  }

  @Override
  public void onApplicationEvent(ContextClosedEvent event) {
    if (event.getApplicationContext().equals(context)) {
      beforeLeaving();
    }
  }

  /** Before the scheduler hears of the event, and before a listener that delays the stop. */
  @Override
  public int getOrder() {
    return HIGHEST_PRECEDENCE;
  }

  @Override
  public synchronized void start() {
    stopping = false;
    running = true;
  }

  @Override
  public void stop() {
    stop(() -> {});
  }

  /** Spring waits for the callback, up to its time limit. So runs end, and the daemon hears it. */
  @Override
  public void stop(Runnable callback) {
    running = false;
    beforeLeaving();
    var _ =
        CompletableFuture.allOf(
                calls.stream().map(JobCall::finished).toArray(CompletableFuture<?>[]::new))
            .thenRun(callback);
  }

  @Override
  public boolean isRunning() {
    return running;
  }

  @Override
  public boolean isPauseable() {
    return false;
  }

  /** That of Spring's schedulers, after the instance has left its ring and closed its port. */
  @Override
  public int getPhase() {
    return ExecutorConfigurationSupport.DEFAULT_PHASE;
  }
}
