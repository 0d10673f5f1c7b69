package io.ringdaemon.spring;

import io.ringdaemon.client.LeaderTask;
import io.ringdaemon.client.Registration;
import io.ringdaemon.client.Term;
import io.ringdaemon.client.internal.LeaderTaskLabel;
import io.ringdaemon.text.Failures;
import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.scope.ScopedProxyUtils;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.event.GenericApplicationListenerAdapter;
import org.springframework.context.support.AbstractApplicationContext;
import org.springframework.core.ResolvableType;

/**
 * Makes the application a candidate for the leader of its ring, if it has a {@link LeaderTask},
 * listens for {@link LeadershipChangedEvent} or uses {@link RingLeadership}.
 *
 * <p>Any other application stays out of the election. It could otherwise take the lead from an
 * instance that has the work, and could not call {@link Registration#lead} itself.
 *
 * <p><b>Threading:</b> any thread.
 */
final class Candidacy implements DisposableBean {
  /** How long a step may take after {@link RingLeadership#held}. Shorter than the stop time. */
  private static final Duration STEP_TIME = Duration.ofSeconds(1);

  private final ApplicationContext context;
  private final boolean quickFailover;

  /** The registration, from joining until it becomes a candidate or leaves. */
  private final AtomicReference<@Nullable Registration> waiting = new AtomicReference<>();

  private final AtomicBoolean keepsJvmAlive = new AtomicBoolean();
  private final Semaphore closed = new Semaphore(0);
  private volatile Map<String, LeaderTask> tasks = Map.of();
  private volatile boolean leadershipInUse;
  private volatile boolean candidate;
  private volatile Optional<TermWork> latest = Optional.empty();

  Candidacy(ApplicationContext context, boolean quickFailover) {
    this.context = context;
    this.quickFailover = quickFailover;
  }

  /** A lazy bean can ask for this after the application has joined. */
  RingLeadership leadership() {
    leadershipInUse = true;
    stand();
    return this::epoch;
  }

  /** 0 unless this instance leads. */
  long epoch() {
    return latest.map(TermWork::epoch).orElse(0L);
  }

  boolean isCandidate() {
    return candidate;
  }

  Optional<String> problem() {
    return latest.flatMap(TermWork::problem);
  }

  /** Looks the tasks up only now, so that they can themselves depend on the starter's beans. */
  void beforeJoining() {
    Map<String, LeaderTask> found = new LinkedHashMap<>();
    BeanFactoryUtils.beansOfTypeIncludingAncestors(context, LeaderTask.class)
        .forEach((name, task) -> {
          // A task can be known by two names, and a scoped one also has a proxy.
          if (!ScopedProxyUtils.isScopedTarget(name) && !found.containsValue(task)) {
            found.put(name, task);
          }
        });
    tasks = found;
  }

  /**
   * The value of {@link LeaderTaskLabel}, by which the daemons notice a leader that lacks a task.
   * Empty for an application that stays out of the election. A lazy one may join it later.
   */
  Optional<String> taskLabel() {
    boolean isLazy =
        context
            .getEnvironment()
            .getProperty("spring.main.lazy-initialization", Boolean.class, false);
    return !tasks.isEmpty() || hasListener() || leadershipInUse || isLazy
        ? Optional.of(LeaderTaskLabel.write(tasks.keySet()))
        : Optional.empty();
  }

  void onJoined(Registration registration) {
    waiting.set(registration);
    boolean hasWork = !tasks.isEmpty() || hasListener();
    if (hasWork || leadershipInUse) {
      stand();
    }
    if (hasWork && !keepsJvmAlive.getAndSet(true)) {
      // All threads of the library are daemon threads, and there may be no web server.
      Thread thread = new Thread(closed::acquireUninterruptibly, "ring-keep-alive");
      thread.setDaemon(false);
      thread.start();
    }
  }

  /** Leaving the ring ends the term. */
  void beforeLeaving() {
    waiting.set(null);
    latest.ifPresent(TermWork::forgetCurrentThread);
  }

  @Override
  public void destroy() {
    closed.release();
  }

  /** Listeners for all events don't count. Only its bean's definition has the type of a lambda. */
  private boolean hasListener() {
    ResolvableType type =
        ResolvableType.forClassWithGenerics(
            ApplicationListener.class, LeadershipChangedEvent.class);
    return context.getBeanNamesForType(type).length > 0
        || (context instanceof AbstractApplicationContext known
            && known.getApplicationListeners().stream()
                .map(GenericApplicationListenerAdapter::new)
                .anyMatch(listener ->
                    listener.supportsEventType(LeadershipChangedEvent.class)
                        && !listener.supportsEventType(ApplicationEvent.class)));
  }

  private void stand() {
    Registration registration = waiting.getAndSet(null);
    if (registration == null) {
      return;
    }
    try {
      registration.lead(this::lead, quickFailover);
      candidate = true;
    } catch (IOException | IllegalStateException e) {
      throw new SetupException(
          "The application can't become a candidate: " + Failures.message(e),
          "If it calls Registration.lead itself, make that task a bean of LeaderTask instead.",
          e);
    }
  }

  private void lead(Term term) throws ExecutionException {
    TermWork work = new TermWork(term);
    latest = Optional.of(work);
    Optional<String> failure = work.run(tasks, held -> publish(term, held));
    if (failure.isPresent()) {
      throw new ExecutionException(failure.get(), null);
    }
  }

  private void publish(Term term, boolean held) {
    long lastStepEnds = System.nanoTime() + STEP_TIME.toNanos();
    try {
      context.publishEvent(new LeadershipChangedEvent(context, held, term.epoch()));
    } finally {
      if (!held && leadershipInUse) {
        sleepUntil(lastStepEnds);
      }
    }
  }

  private static void sleepUntil(long nanoTime) {
    try {
      TimeUnit.NANOSECONDS.sleep(nanoTime - System.nanoTime());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
