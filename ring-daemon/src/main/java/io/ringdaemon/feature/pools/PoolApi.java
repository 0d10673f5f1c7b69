package io.ringdaemon.feature.pools;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.ringdaemon.feature.workers.PoolRing;
import io.ringdaemon.feature.workers.PoolView;
import io.ringdaemon.feature.workers.PoolView.ItemView;
import io.ringdaemon.feature.workers.PoolView.Status;
import io.ringdaemon.feature.workers.WorkerApi;
import io.ringdaemon.proto.PoolEdit;
import io.ringdaemon.proto.PoolResult;
import io.ringdaemon.proto.PoolWorker;
import io.ringdaemon.text.Passwords;
import io.ringdaemon.text.Printable;
import io.ringdaemon.web.api.Json;
import io.ringdaemon.web.http.HttpProblem;
import io.ringdaemon.web.http.Request;
import io.ringdaemon.web.http.Response;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The JSON routes that show pools and change their lists (docs/api.md). Any thread. */
final class PoolApi {
  private record ListJson(List<SummaryJson> pools) {}

  private record SummaryJson(
      String pool,
      String status,
      String strength,
      int items,
      int workers,
      int unassigned,
      int failing,
      int stuck,
      int restarting) {}

  private record PoolJson(
      String pool,
      String status,
      String ring,
      String strength,
      long version,
      List<WorkerJson> workers,
      List<ItemJson> items) {}

  private record WorkerJson(
      String id,
      String status,
      String host,
      @Nullable String address,
      int items,
      @Nullable Integer max,
      List<String> stuck) {}

  private record ItemJson(
      String pool,
      String item,
      String status,
      @Nullable String worker,
      @Nullable String host,
      @Nullable String address,
      @Nullable Long epoch,
      @Nullable String reason,
      int restarts,
      @JsonInclude(JsonInclude.Include.NON_EMPTY) String data) {}

  private record ChangedJson(
      String pool, String strength, int items, int workers, int added, int removed) {}

  private final Supplier<PoolRing> ring;
  private final WorkerApi requests;
  private final boolean workersMayCreate;

  /** {@code ring} throws a problem if this node has no pools. */
  PoolApi(Supplier<PoolRing> ring, WorkerApi requests, boolean workersMayCreate) {
    this.ring = ring;
    this.requests = requests;
    this.workersMayCreate = workersMayCreate;
  }

  Response list(List<PoolView> pools) {
    return Json.response(200, new ListJson(pools.stream().map(this::summary).toList()));
  }

  private SummaryJson summary(PoolView pool) {
    return new SummaryJson(
        pool.name(),
        pool.status(),
        ring.get().strength(),
        pool.pool().items().size(),
        pool.pool().workers().size(),
        pool.with(Status.UNASSIGNED).size(),
        pool.with(Status.FAILING).size(),
        pool.stuckCount(),
        pool.with(Status.RESTARTING).size());
  }

  Response one(Request request) {
    PoolView pool = ring.get().named(request.pathParam("pool"));
    return Json.response(
        200,
        new PoolJson(
            pool.name(),
            pool.status(),
            ring.get().name(),
            ring.get().strength(),
            pool.pool().version(),
            pool.pool().workers().stream().map(worker -> json(pool, worker, request)).toList(),
            pool.items().stream().map(item -> json(pool, item, request)).toList()));
  }

  Response item(Request request) {
    PoolView pool = ring.get().named(request.pathParam("pool"));
    String name = request.pathParam("item");
    return pool.item(name)
        .map(item -> Json.response(200, json(pool, item, request)))
        .orElseThrow(
            () ->
                HttpProblem.notFound(
                        "The pool %s has no item %s."
                            .formatted(
                                pool.name(), Printable.text(Passwords.masked(name), 200, '?')))
                    .ofType("unknown-item"));
  }

  private static WorkerJson json(PoolView pool, PoolWorker worker, Request request) {
    return new WorkerJson(
        worker.getId(),
        PoolView.status(worker),
        worker.getNode(),
        Json.orNull(worker.getAddress()),
        pool.count(worker),
        worker.hasMax() ? worker.getMax() : null,
        pool.stuck(worker).stream().map(item -> shown(item, request)).toList());
  }

  /** Workers get the names of their items anyway, and need them whole to look them up. */
  private static String shown(String item, Request request) {
    return request.mayWork() ? item : Passwords.masked(item);
  }

  private static ItemJson json(PoolView pool, ItemView item, Request request) {
    PoolWorker worker = item.worker().orElse(PoolWorker.getDefaultInstance());
    return new ItemJson(
        pool.name(),
        shown(item.name(), request),
        item.status().word(),
        Json.orNull(worker.getId()),
        Json.orNull(worker.getNode()),
        Json.orNull(worker.getAddress()),
        item.worker().isPresent() ? item.epoch() : null,
        Json.orNull(item.reason()),
        item.restarts(),
        request.mayChange() ? pool.pool().data(item.name()) : "");
  }

  CompletionStage<Response> put(Request request) {
    return edit(request, ListBody.list(request.body().text()));
  }

  CompletionStage<Response> patch(Request request) {
    return edit(request, ListBody.change(request.body().text()));
  }

  /** Creates a pool unless there is one. Workers may do that only by option. */
  CompletionStage<Response> create(Request request) {
    PoolEdit.Builder edit =
        ListBody.list(request.body().text()).toBuilder().setVerb(PoolEdit.Verb.CREATE);
    // An edit that adds nothing asks the leader whether the pool exists. Older leaders know it,
    // too.
    PoolEdit.Builder nothing = PoolEdit.newBuilder().setVerb(PoolEdit.Verb.ADD).setForce(true);
    return requests
        .decide(requests.about(request).setEdit(nothing))
        .thenCompose(
            found -> {
              if (found.getDecision() != PoolResult.Decision.NO_POOL) {
                return changed(requests.done(found)).now();
              }
              if (!workersMayCreate && !request.mayChange()) {
                throw new HttpProblem(
                    403,
                    "There is no pool %1$s, and a worker's token may not create it. Run \"ring-daemon pool %1$s --items=FILE\", or set pools.workers_may_create: true on this daemon."
                        .formatted(request.pathParam("pool")));
              }
              return edit(request, edit.build());
            });
  }

  private CompletionStage<Response> edit(Request request, PoolEdit edit) {
    boolean force =
        request
            .query()
            .first("force")
            .filter(value -> !value.matches("(?i)false|no|0"))
            .isPresent();
    return requests.submit(
        requests.about(request).setEdit(edit.toBuilder().setForce(force)), this::changed);
  }

  private Response changed(PoolResult result) {
    return Json.response(
        200,
        new ChangedJson(
            result.getPool().getName(),
            ring.get().strength(),
            result.getPool().getListed(),
            result.getPool().getWorkersCount(),
            result.getAdded(),
            result.getRemoved()));
  }

  CompletionStage<Response> remove(Request request) {
    return requests.submit(requests.about(request).setRemove(true), result -> Response.empty(204));
  }
}
