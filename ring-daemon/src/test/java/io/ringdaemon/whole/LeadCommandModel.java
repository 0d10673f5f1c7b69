package io.ringdaemon.whole;

import io.ringdaemon.time.LeaseTimes;
import java.time.Duration;
import tools.jackson.databind.JsonNode;

/** What {@code ring-daemon lead} does: see {@code LeadLoop}. */
final class LeadCommandModel extends LeasedModel {
  static final String WORK = "lead";

  private final String lease = "/api/v1/rings/default/leader/lease?holder=" + newId();
  private long epoch;

  LeadCommandModel(Workload work, SimHost host) {
    super(work, host, WORK);
  }

  @Override
  void begin() {
    long askedAt = loop.nanoTime();
    boolean wasRunning = isRunning();
    if (wasRunning && !needsRenewal()) {
      loop.after(LeaseTimes.POLL, this::begin);
      return;
    }
    send(
        "POST",
        lease,
        "",
        LeaseTimes.REQUEST_TIMEOUT,
        answer -> {
          JsonNode body = WholeCluster.json(answer);
          long granted = body.path("granted").asBoolean(false) ? body.path("epoch").asLong() : 0;
          if (granted > 0 && (!wasRunning || (needsRenewal() && granted == epoch))) {
            epoch = granted;
            onLease(askedAt, LeaseTimes.LOCAL, epoch);
          } else if (answer.status() == 200) {
            terminate(false);
          }
          loop.after(isRunning() ? LeaseTimes.POLL : Duration.ofSeconds(1), this::begin);
        });
  }

  @Override
  void onEnded(boolean hasLapsed) {
    send("DELETE", lease, "", Duration.ofSeconds(1), answer -> {});
  }

  /** It follows the lead, whose vacancies are measured by themselves. */
  @Override
  boolean mustGoOn(String work) {
    return false;
  }

  @Override
  void onStop() {
    kill();
  }
}
