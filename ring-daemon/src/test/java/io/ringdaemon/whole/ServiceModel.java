package io.ringdaemon.whole;

import io.ringdaemon.feature.jobs.FailurePause;
import io.ringdaemon.time.LeaseTimes;
import io.ringdaemon.web.TextResponse;
import java.time.Duration;
import java.util.function.Consumer;
import tools.jackson.databind.JsonNode;

/** What {@code ring-daemon job} does for a service: see {@code ServiceLoop}. */
final class ServiceModel extends LeasedModel {
  static final String WORK = "scheduler";

  private static final String TERMS = "&lease=15s";
  private static final Duration TIMEOUT = Duration.ofSeconds(10);
  private static final Duration PAUSE = Duration.ofMillis(500);

  /** The default of {@code --start-time}, and three failed checks. */
  private static final Duration GIVES_UP = Duration.ofSeconds(63);

  private static final Duration PAUSE_AFTER_FAILURE = Duration.ofSeconds(10);

  private String holder = "";
  private long beganAt;
  private boolean hasFailed;
  private long epoch;
  private boolean isLeaving;

  ServiceModel(Workload work, SimHost host) {
    super(work, host, WORK);
  }

  @Override
  void begin() {
    holder = newId();
    hasFailed = false;
    askToBegin();
  }

  private void post(String verb, String query, Duration limit, Consumer<TextResponse> then) {
    String asking = holder;
    send(
        "POST",
        "/api/v1/jobs/%s/%s?holder=%s%s".formatted(WORK, verb, holder, query),
        "",
        limit,
        answer -> {
          if (asking.equals(holder)) {
            then.accept(answer);
          }
        });
  }

  private void askToBegin() {
    post(
        "begin",
        TERMS + "&wait=5s&waited=0ms",
        TIMEOUT,
        answer -> {
          if (answer.status() == 200) {
            epoch = WholeCluster.json(answer).path("epoch").asLong();
            beganAt = loop.nanoTime();
            renew();
          } else {
            loop.after(answer.status() == 409 ? Duration.ofMillis(10) : PAUSE, this::askToBegin);
          }
        });
  }

  private void renew() {
    long askedAt = loop.nanoTime();
    boolean isFirst = !isRunning();
    boolean isStarting = askedAt - beganAt < host.serviceNeeds.toNanos();
    if (isStarting && askedAt - beganAt > GIVES_UP.toNanos()) {
      hasFailed = true;
      terminate(false);
      return;
    }
    post(
        "renew",
        TERMS + "&starting=" + isStarting,
        LeaseTimes.REQUEST_TIMEOUT,
        answer -> {
          JsonNode body = WholeCluster.json(answer);
          Duration lease = Duration.ofMillis(body.path("leaseMillis").asLong(0));
          boolean isRefused =
              answer.status() == 404
                  || answer.status() == 409
                  || !body.path("stop").asString("").isEmpty();
          if (isRefused) {
            terminate(false);
          } else if (answer.status() == 200 && (isFirst || needsRenewal())) {
            onLease(askedAt, lease, epoch);
          }
          if (needsRenewal()) {
            loop.after(
                LeaseTimes.poll(lease),
                () -> {
                  if (needsRenewal()) {
                    renew();
                  }
                });
          } else if (isFirst && (isRefused || answer.status() == 200)) {
            onEnded(!isRefused);
          } else if (isFirst) {
            loop.after(PAUSE, this::askToBegin);
          }
        });
  }

  @Override
  void onEnded(boolean hasLapsed) {
    report(hasLapsed, loop.nanoTime());
  }

  private void report(boolean hasLapsed, long endedAt) {
    post(
        "end",
        "&stopped=%s&exit_code=143&lost=%s".formatted(!hasFailed, hasLapsed),
        TIMEOUT,
        answer -> {
          boolean isHeard = answer.status() > 0 && answer.status() < 500;
          if (isLeaving) {
            kill();
          } else if (hasFailed) {
            pause(new FailurePause(PAUSE_AFTER_FAILURE, GIVES_UP, loop.nanoTime()));
          } else if (isHeard || loop.nanoTime() - endedAt > Duration.ofMinutes(1).toNanos()) {
            begin();
          } else {
            loop.after(PAUSE, () -> report(hasLapsed, endedAt));
          }
        });
  }

  private void pause(FailurePause pause) {
    send(
        "GET",
        "/api/v1/jobs/" + WORK,
        "",
        TIMEOUT,
        answer -> {
          JsonNode last = WholeCluster.json(answer).path("runs").path(0);
          boolean runs = last.path("state").asString("").equals("running");
          if (pause.isOver(runs ? last.path("epoch").asLong() : 0, loop.nanoTime())) {
            begin();
          } else {
            loop.after(PAUSE, () -> pause(pause));
          }
        });
  }

  @Override
  void onStop() {
    isLeaving = true;
    if (isRunning()) {
      terminate(false);
    } else {
      kill();
    }
  }
}
