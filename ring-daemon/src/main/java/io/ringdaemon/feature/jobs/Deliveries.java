package io.ringdaemon.feature.jobs;

import io.ringdaemon.collect.BoundedMap;
import io.ringdaemon.daemon.config.HookConfig;
import io.ringdaemon.daemon.config.JobsConfig;
import io.ringdaemon.daemon.hooks.Chat;
import io.ringdaemon.daemon.hooks.EventHooks;
import io.ringdaemon.proto.JobEvent;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Decides which hook hears of which stored event next. A command is run once. A webhook is repeated
 * for an hour, with growing pauses that all events for its URL share, and gets the events of each
 * job in their order. Attempts for different jobs may overlap at a chat, which then gets them in
 * one message.
 *
 * <p>Pure; times are elapsed milliseconds. <b>Bounds:</b> {@link #MAX_EVENTS} events. If more wait,
 * some may be delivered twice.
 */
final class Deliveries {
  static final Duration MAX_AGE = Duration.ofHours(1);

  private static final long FIRST_PAUSE = 500;
  private static final long MAX_PAUSE = 60_000;
  private static final int MAX_EVENTS = 10_000;
  private static final int MAX_OVERLAPPING = 100;

  /** What to do next about an event of a job. */
  sealed interface Step {
    /** Run the hook at {@code place} of its list, then call {@link #onAttempt}. */
    record Attempt(JobView job, JobEvent event, int place, HookConfig hook) implements Step {
      /** Whether the next step needn't wait for its end. */
      boolean mayOverlap() {
        return Chat.of(hook).isPresent();
      }
    }

    /** Store which hooks are done, so that the next leader leaves them out. */
    record Store(JobView job, JobEvent progress) implements Step {}
  }

  /** A webhook whose last attempt failed. */
  private record Backoff(long pause, long notBefore) {}

  private final JobsConfig config;
  private final Map<String, Backoff> failing = new HashMap<>(); // by URL
  private final Map<String, Set<Integer>> done = BoundedMap.lru(MAX_EVENTS); // by the event's id
  private final Map<String, Long> failedAt = BoundedMap.lru(MAX_EVENTS); // by job
  private final Map<String, Set<String>> running =
      new HashMap<>(); // by URL, the jobs with attempts

  Deliveries(JobsConfig config) {
    this.config = config;
  }

  /**
   * Jobs take turns, so an event that a receiver always refuses doesn't hold up those of others.
   */
  Optional<Step> next(List<JobView> jobs, long now) {
    return jobs.stream()
        .filter(job -> job.job().getUndeliveredCount() > 0)
        .sorted(Comparator.comparing(job -> failedAt.getOrDefault(job.name(), Long.MIN_VALUE)))
        .flatMap(job -> next(job, now).stream())
        .findFirst();
  }

  private Optional<Step> next(JobView job, long now) {
    for (JobEvent event : job.job().getUndeliveredList()) {
      List<HookConfig> hooks = config.hooks(JobEvents.Kind.of(event.getKind()).option());
      Set<Integer> finished = finished(job, event);
      // A leader without hooks leaves the event to one that has them.
      boolean open = hooks.isEmpty() && !isExpired(job, event);
      for (int place = 0; place < hooks.size(); place++) {
        HookConfig hook = hooks.get(place);
        Backoff backoff = failing.get(hook.webhook());
        if (finished.contains(key(place, hook))) {
          continue;
        }
        Set<String> jobs = runningAt(hook);
        boolean isBusy = jobs.contains(job.name()) || jobs.size() >= MAX_OVERLAPPING;
        if (!isBusy && (backoff == null || now >= backoff.notBefore)) {
          return Optional.of(new Step.Attempt(job, event, place, hook));
        }
        open |= isBusy || !isExpired(job, event);
      }
      if (!open || finished.size() > event.getDoneCount()) {
        JobEvent.Builder progress = JobEvent.newBuilder().setId(event.getId());
        return Optional.of(
            new Step.Store(job, (open ? progress.addAllDone(finished) : progress).build()));
      }
    }
    return Optional.empty();
  }

  /** An attempt that {@link Step.Attempt#mayOverlap} has begun. */
  void onOverlapping(Step.Attempt attempt) {
    runningAt(attempt.hook).add(attempt.job.name());
  }

  private Set<String> runningAt(HookConfig hook) {
    return running.computeIfAbsent(hook.webhook(), any -> new HashSet<>());
  }

  /**
   * Returns whether the hook has failed for good, because it isn't repeated or its hour is over.
   */
  boolean onAttempt(Step.Attempt attempt, Optional<EventHooks.Failure> failure, long now) {
    HookConfig hook = attempt.hook;
    runningAt(hook).remove(attempt.job.name());
    boolean repeats = !hook.webhook().isEmpty() && hook.retries() > 0;
    if (failure.isPresent() && repeats) {
      Backoff last = failing.get(hook.webhook());
      // The events of one message fail together, and count as one failure.
      long pause =
          last == null
              ? FIRST_PAUSE
              : now < last.notBefore ? last.pause : Math.min(2 * last.pause, MAX_PAUSE);
      long asked = failure.get().retryAfter().toMillis();
      failing.put(hook.webhook(), new Backoff(pause, now + Math.max(pause, asked)));
      failedAt.put(attempt.job.name(), now);
      long ageThen = age(attempt.job, attempt.event) + Math.max(pause, asked);
      if (ageThen <= MAX_AGE.toMillis()) {
        return false;
      }
    } else if (failure.isEmpty()) {
      failing.remove(hook.webhook());
    }
    finished(attempt.job, attempt.event).add(key(attempt.place, hook));
    return failure.isPresent();
  }

  /** The hooks that are done with an event, on this node or on an earlier leader. */
  private Set<Integer> finished(JobView job, JobEvent event) {
    Set<Integer> keys = done.computeIfAbsent(JobEvents.id(job, event), any -> new TreeSet<>());
    keys.addAll(event.getDoneList());
    return keys;
  }

  /** Includes the label, so that a leader with other hooks doesn't take its own for done. */
  private static int key(int place, HookConfig hook) {
    return (place + " " + hook.label()).hashCode();
  }

  private static boolean isExpired(JobView job, JobEvent event) {
    return age(job, event) > MAX_AGE.toMillis();
  }

  private static long age(JobView job, JobEvent event) {
    return Math.abs(job.now() - event.getTime());
  }
}
