package io.ringdaemon.feature.jobs;

import io.ringdaemon.collect.BoundedMap;
import io.ringdaemon.web.Work;
import io.ringdaemon.web.http.Request;
import io.ringdaemon.web.http.Response;
import java.time.Duration;
import java.util.HashSet;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletionStage;
import java.util.function.LongSupplier;

/**
 * The jobs that programs of this host ask for. A service counts while its request waits, and a cron
 * job until the daemon restarts.
 *
 * <p><b>Threading:</b> any thread. <b>Bounds:</b> the {@value #MAX_JOBS} latest of each kind.
 */
final class Offers {
  private static final int MAX_JOBS = 1_000;

  /** A standby whose request has been answered asks again within this time. */
  private static final long PAUSE = Duration.ofSeconds(5).toNanos();

  private static final class Service {
    private int waiting;
    private OptionalLong answeredAt = OptionalLong.empty();
  }

  private final LongSupplier nanoTime;
  private final Map<Long, Service> services = BoundedMap.lru(MAX_JOBS);
  private final Map<Long, Boolean> cronJobs = BoundedMap.lru(MAX_JOBS);

  Offers(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
  }

  /** Notes a request to begin a job, and returns its response. */
  synchronized CompletionStage<Response> onBegin(
      Request request, CompletionStage<Response> response) {
    long id = Work.idOf(request.pathParam("job"));
    if (request.query().has("every")) {
      cronJobs.put(id, true);
    } else {
      Service service = services.computeIfAbsent(id, any -> new Service());
      service.waiting++;
      var unused =
          response.whenComplete(
              (done, failure) -> onAnswer(service, failure instanceof CancellationException));
    }
    return response;
  }

  private synchronized void onAnswer(Service service, boolean clientHasGone) {
    service.waiting--;
    service.answeredAt =
        clientHasGone ? OptionalLong.empty() : OptionalLong.of(nanoTime.getAsLong());
  }

  synchronized Set<Long> ids() {
    Set<Long> ids = new HashSet<>(cronJobs.keySet());
    long now = nanoTime.getAsLong();
    services.forEach(
        (id, service) -> {
          if (service.waiting > 0 || service.answeredAt.stream().anyMatch(at -> now - at < PAUSE)) {
            ids.add(id);
          }
        });
    return ids;
  }
}
