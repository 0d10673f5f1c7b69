package io.ringdaemon.feature.pools;

import io.ringdaemon.daemon.work.GuardWatch;
import io.ringdaemon.proto.PoolRenewal;
import io.ringdaemon.proto.PoolRequest;
import io.ringdaemon.proto.PoolResult.Decision;
import io.ringdaemon.proto.PoolWorker;
import io.ringdaemon.web.http.Request;
import io.ringdaemon.web.http.Response;
import java.util.concurrent.CompletionStage;

/** Leaves a pool in the name of a {@code ring-daemon work} that has died, once there is proof. */
record GuardedWorkers(WorkerApi workers, GuardWatch guards) {
  /** Passes a renewal on, and watches the guard that it names. */
  CompletionStage<Response> renew(Request request) {
    PoolRenewal renewal = workers.renewal(request);
    PoolWorker worker = renewal.getWorker();
    PoolRequest.Builder leave =
        workers
            .about(request)
            .setLeave(PoolBodies.worker(worker.getId(), worker.getIncarnation()))
            .setCrashed(true);
    guards.watch(
        request.query(),
        "the worker " + worker.getId() + " in the pool " + leave.getPool(),
        () -> workers.decide(leave).thenApply(result -> result.getDecision() != Decision.WAIT));
    return workers.renew(request, renewal);
  }
}
