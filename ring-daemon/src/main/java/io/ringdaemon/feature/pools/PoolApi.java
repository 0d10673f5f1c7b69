package io.ringdaemon.feature.pools;

import io.ringdaemon.daemon.config.HostPort;
import io.ringdaemon.feature.pools.PoolView.ItemView;
import io.ringdaemon.feature.pools.PoolView.Status;
import io.ringdaemon.pool.PoolLimits;
import io.ringdaemon.pool.PoolMember;
import io.ringdaemon.proto.PoolEdit;
import io.ringdaemon.proto.PoolRequest;
import io.ringdaemon.proto.PoolResult;
import io.ringdaemon.proto.PoolWorker;
import io.ringdaemon.text.Printable;
import io.ringdaemon.web.api.Json;
import io.ringdaemon.web.api.Numbers;
import io.ringdaemon.web.http.HttpProblem;
import io.ringdaemon.web.http.Request;
import io.ringdaemon.web.http.Response;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The JSON routes of pools (docs/api.md, docs/pool-protocol.md). Any thread. */
@SuppressWarnings("FutureReturnValueIgnored") // the response carries every failure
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
      int stuck) {}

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
      @Nullable String reason) {}

  private record ChangedJson(
      String pool, String strength, int items, int workers, int added, int removed) {}

  private record LeaseJson(
      long version, long leaseMillis, Map<String, Long> hold, Map<String, Long> release) {}

  private final Supplier<PoolRing> ring;
  private final Supplier<String> host;
  private final Executor answers;

  /** {@code ring} throws a problem if this node has no pools. */
  PoolApi(Supplier<PoolRing> ring, Supplier<String> host, Executor answers) {
    this.ring = ring;
    this.host = host;
    this.answers = answers;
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
        pool.stuckCount());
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
            pool.pool().workers().stream().map(worker -> json(pool, worker)).toList(),
            pool.items().stream().map(item -> json(pool, item)).toList()));
  }

  Response item(Request request) {
    PoolView pool = ring.get().named(request.pathParam("pool"));
    String name = request.pathParam("item");
    return pool.item(name)
        .map(item -> Json.response(200, json(pool, item)))
        .orElseThrow(
            () ->
                HttpProblem.notFound(
                        "The pool %s has no item %s."
                            .formatted(pool.name(), Printable.text(name, 200, '?')))
                    .ofType("unknown-item"));
  }

  private static WorkerJson json(PoolView pool, PoolWorker worker) {
    return new WorkerJson(
        worker.getId(),
        PoolView.status(worker),
        worker.getNode(),
        Json.orNull(worker.getAddress()),
        pool.count(worker),
        worker.hasMax() ? worker.getMax() : null,
        pool.stuck(worker));
  }

  private static ItemJson json(PoolView pool, ItemView item) {
    PoolWorker worker = item.worker().orElse(PoolWorker.getDefaultInstance());
    return new ItemJson(
        pool.name(),
        item.name(),
        item.status().word(),
        Json.orNull(worker.getId()),
        Json.orNull(worker.getNode()),
        Json.orNull(worker.getAddress()),
        item.worker().isPresent() ? item.epoch() : null,
        Json.orNull(item.reason()));
  }

  CompletionStage<Response> put(Request request) {
    return edit(request, PoolBodies.list(request.body().text()));
  }

  CompletionStage<Response> patch(Request request) {
    return edit(request, PoolBodies.change(request.body().text()));
  }

  private CompletionStage<Response> edit(Request request, PoolEdit edit) {
    boolean force =
        request
            .query()
            .first("force")
            .filter(value -> !value.matches("(?i)false|no|0"))
            .isPresent();
    return submit(
        about(request).setEdit(edit.toBuilder().setForce(force)),
        result ->
            Json.response(
                200,
                new ChangedJson(
                    result.getPool().getName(),
                    ring.get().strength(),
                    result.getPool().getListed(),
                    result.getPool().getWorkersCount(),
                    result.getAdded(),
                    result.getRemoved())));
  }

  CompletionStage<Response> remove(Request request) {
    return submit(about(request).setRemove(true), result -> Response.empty(204));
  }

  CompletionStage<Response> leave(Request request) {
    PoolWorker.Builder worker =
        PoolBodies.worker(request.pathParam("id"), request.query().text("incarnation"));
    return submit(about(request).setLeave(worker), result -> Response.empty(204));
  }

  /** Names the incarnation that this node shows as stuck, so that a restarted worker is spared. */
  CompletionStage<Response> evict(Request request) {
    PoolView pool = ring.get().named(request.pathParam("pool"));
    String id = request.pathParam("id");
    PoolWorker holder =
        pool.pool()
            .worker(id)
            .filter(it -> !pool.pool().stuckOf(id).isEmpty())
            .orElseThrow(
                () ->
                    new HttpProblem(
                            422,
                            "The pool %s has no worker %s with a stuck item."
                                .formatted(
                                    pool.name(), Printable.text(id, PoolLimits.MAX_ID_BYTES, '?')))
                        .ofType("pool-refused"));
    return submit(
        about(request).setEvict(PoolBodies.worker(id, holder.getIncarnation())),
        result -> Response.empty(204));
  }

  CompletionStage<Response> renew(Request request) {
    Duration wait = request.query().first("wait").map(Numbers::wait).orElse(Duration.ZERO);
    String caller = request.caller().address().replaceFirst("%.*", "");
    PoolRequest renewal =
        about(request)
            .setRenewal(
                PoolBodies.renewal(
                    request.pathParam("id"),
                    request.body().text(),
                    HostPort.isLoopback(caller) ? host : () -> caller))
            .build();
    return ask(
        (member, answer) -> member.renew(renewal, wait, answer),
        result ->
            Json.response(
                200,
                new LeaseJson(
                    result.getVersion(),
                    result.getLease(),
                    result.getHoldMap(),
                    result.getReleaseMap())));
  }

  private static PoolRequest.Builder about(Request request) {
    return PoolRequest.newBuilder().setPool(PoolBodies.poolName(request.pathParam("pool")));
  }

  private CompletionStage<Response> submit(
      PoolRequest.Builder request, Function<PoolResult, Response> onDone) {
    return ask((member, answer) -> member.submit(request.build(), answer), onDone);
  }

  private CompletionStage<Response> ask(
      BiConsumer<PoolMember, CompletableFuture<PoolResult>> question,
      Function<PoolResult, Response> onDone) {
    PoolRing pools = ring.get();
    CompletableFuture<PoolResult> answer = new CompletableFuture<>();
    pools.world().loop().execute(() -> question.accept(pools.member(), answer));
    CompletableFuture<Response> response =
        answer.thenApplyAsync(result -> onDone.apply(done(result)), answers);
    response.whenComplete(
        (sent, failure) -> answer.cancel(false)); // the client may have disconnected
    return response;
  }

  /** Throws a problem unless the request was executed. */
  private static PoolResult done(PoolResult result) {
    String why = result.getReason();
    return switch (result.getDecision()) {
      case DONE -> result;
      case WAIT, UNRECOGNIZED -> throw new HttpProblem(503, why).withHeader("Retry-After", "1");
      case NO_POOL -> throw HttpProblem.notFound(why).ofType("unknown-pool");
      case ENDED -> throw new HttpProblem(410, why).ofType("worker-ended");
      case ID_TAKEN -> throw new HttpProblem(409, why).ofType("worker-id-taken");
      case FULL -> throw new HttpProblem(422, why).ofType("pool-full");
      case REFUSED -> throw new HttpProblem(422, why).ofType("pool-refused");
    };
  }
}
