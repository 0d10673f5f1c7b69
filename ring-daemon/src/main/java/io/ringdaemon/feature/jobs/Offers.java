package io.ringdaemon.feature.jobs;

import io.ringdaemon.collect.BoundedMap;
import io.ringdaemon.web.Work.Offer;
import io.ringdaemon.web.http.Request;
import io.ringdaemon.web.http.Response;
import java.time.Duration;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletionStage;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The jobs that programs of this host ask for, and the services that they run well. A service is
 * asked for while its request waits, and a cron job until the daemon restarts. Each method that
 * takes a request notes it, and returns its response.
 *
 * <p><b>Threading:</b> any thread. <b>Bounds:</b> the {@value #MAX_JOBS} latest of each kind.
 */
final class Offers {
  private static final int MAX_JOBS = 1_000;

  /** A standby whose request has been answered asks again within this time. */
  private static final long PAUSE = Duration.ofSeconds(5).toNanos();

  /** Fits no job's period. */
  private static final long CANNOT_START = -1;

  private static final class Service {
    private int waiting;
    private OptionalLong answeredAt = OptionalLong.empty();
    private boolean hasPassedCheck; // in its latest run on this host
  }

  private final LongSupplier nanoTime;
  private final Map<String, Service> services = BoundedMap.lru(MAX_JOBS);

  /** The period in the latest request for each cron job, in milliseconds. */
  private final Map<String, Long> periods = BoundedMap.lru(MAX_JOBS);

  Offers(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
  }

  synchronized CompletionStage<Response> onBegin(
      Request request, CompletionStage<Response> response) {
    String job = request.pathParam("job");
    if (request.query().has("every")) {
      periods.put(job, JobApi.period(request.query()));
    } else {
      Service service = services.computeIfAbsent(job, any -> new Service());
      service.waiting++;
      var _ = response.whenComplete((answer, failure) -> onAnswer(service, failure));
    }
    return response;
  }

  private synchronized void onAnswer(Service service, @Nullable Throwable failure) {
    service.waiting--;
    service.hasPassedCheck &= failure != null; // a new run has begun otherwise
    service.answeredAt =
        failure instanceof CancellationException
            ? OptionalLong.empty()
            : OptionalLong.of(nanoTime.getAsLong());
  }

  CompletionStage<Response> onRenewal(Request request, CompletionStage<Response> response) {
    if (!request.query().has("every")) {
      boolean hasPassedCheck = !JobApi.flag(request.query(), "starting");
      var _ = response.thenRun(() -> onRenewed(request.pathParam("job"), hasPassedCheck));
    }
    return response;
  }

  private synchronized void onRenewed(String job, boolean hasPassedCheck) {
    services.computeIfAbsent(job, any -> new Service()).hasPassedCheck = hasPassedCheck;
  }

  synchronized CompletionStage<Response> onFailedStart(
      Request request, CompletionStage<Response> response) {
    if (request.query().has("every")) {
      periods.put(request.pathParam("job"), CANNOT_START);
    }
    return response;
  }

  /** A request for another period, or for the other kind of job, is refused by the leader. */
  synchronized Offer of(JobView job, boolean runsHere) {
    Service service = services.get(job.name());
    Long period = periods.get(job.name());
    boolean isStandby = service != null && isAsking(service);
    if (runsHere && job.isService() && service != null && service.hasPassedCheck) {
      return Offer.SERVES;
    }
    if (job.isService() ? isStandby : period != null && period == job.job().getEvery()) {
      return Offer.ASKS;
    }
    return isStandby || period != null ? Offer.REFUSED : Offer.NONE;
  }

  private boolean isAsking(Service service) {
    long now = nanoTime.getAsLong();
    return service.waiting > 0 || service.answeredAt.stream().anyMatch(at -> now - at < PAUSE);
  }
}
