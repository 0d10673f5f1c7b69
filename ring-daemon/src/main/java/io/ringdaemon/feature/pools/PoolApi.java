package io.ringdaemon.feature.pools;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.ringdaemon.daemon.config.DaemonConfig;
import io.ringdaemon.feature.workers.ChangeReport;
import io.ringdaemon.feature.workers.PlacementView;
import io.ringdaemon.feature.workers.PoolRing;
import io.ringdaemon.feature.workers.PoolView;
import io.ringdaemon.feature.workers.PoolView.ItemView;
import io.ringdaemon.feature.workers.PoolView.Status;
import io.ringdaemon.feature.workers.TermJson;
import io.ringdaemon.feature.workers.WorkerApi;
import io.ringdaemon.proto.PoolEdit;
import io.ringdaemon.proto.PoolRequest;
import io.ringdaemon.proto.PoolResult;
import io.ringdaemon.proto.PoolSettings;
import io.ringdaemon.proto.PoolWorker;
import io.ringdaemon.text.Passwords;
import io.ringdaemon.text.Printable;
import io.ringdaemon.web.api.Json;
import io.ringdaemon.web.http.HeapBudget;
import io.ringdaemon.web.http.HttpProblem;
import io.ringdaemon.web.http.IfMatch;
import io.ringdaemon.web.http.Request;
import io.ringdaemon.web.http.Response;
import java.math.BigDecimal;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

/** The JSON routes that show pools and change their lists (docs/api.md). Any thread. */
final class PoolApi {
  private static final int MAX_SHORT_BODY = 64 << 10;

  private record ListJson(
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable String outdated,
      List<SummaryJson> pools) {}

  private record SummaryJson(
      String pool,
      String status,
      String strength,
      int items,
      int workers,
      int unassigned,
      int failing,
      int stuck,
      int restarting,
      long version,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable Integer stopping,
      SettingsJson settings) {}

  private record PoolJson(
      String pool,
      String status,
      String ring,
      String strength,
      long version,
      @Nullable String etag,
      SettingsJson settings,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable String pausedAt,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable String pausedBy,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable Integer outsideZone,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable String outdated,
      List<WorkerJson> workers,
      List<ItemJson> items) {}

  private record PauseJson(String pool, boolean paused, long version) {}

  private record UploadJson(String pool, @Nullable Integer percentStored) {}

  private record WorkerJson(
      String id,
      String status,
      String host,
      @Nullable String address,
      int items,
      @Nullable Integer max,
      List<String> stuck,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable BigDecimal load,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable BigDecimal share,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable String zone,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable Boolean waiting) {}

  private record ItemJson(
      String pool,
      String item,
      String status,
      @Nullable String worker,
      @Nullable String host,
      @Nullable String address,
      @Nullable Long epoch,
      @Nullable String since,
      List<TermJson> formerWorkers,
      @Nullable String reason,
      int restarts,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable BigDecimal weight,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable String zone,
      @JsonInclude(JsonInclude.Include.NON_EMPTY) String data) {}

  private final Supplier<PoolRing> ring;
  private final WorkerApi requests;
  private final LongSupplier editIds;
  private final String self;
  private final boolean workersMayCreate;
  private final boolean refusesNewPools;

  /** {@code ring} throws a problem if this node has no pools. */
  PoolApi(
      Supplier<PoolRing> ring,
      WorkerApi requests,
      String self,
      boolean workersMayCreate,
      boolean refusesNewPools,
      LongSupplier editIds) {
    this.editIds = editIds;
    this.ring = ring;
    this.requests = requests;
    this.self = self;
    this.workersMayCreate = workersMayCreate;
    this.refusesNewPools = refusesNewPools;
  }

  Response list(List<PoolView> pools, Optional<String> outdated, Request request) {
    return Json.response(
        200,
        new ListJson(
            outdated.orElse(null),
            pools.stream()
                .filter(pool -> request.mayUse(pool.name()))
                .map(this::summary)
                .toList()));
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
        pool.with(Status.RESTARTING).size(),
        pool.pool().version(),
        pool.isPaused() ? pool.pool().grants().size() : null,
        SettingsJson.of(pool.pool().settings()));
  }

  Response one(Request request) {
    PoolView pool = ring.get().named(request.pathParam("pool"));
    String tag = request.mayChange() ? pool.pool().tag() : "";
    PoolSettings settings = pool.pool().settings();
    PoolJson json =
        new PoolJson(
            pool.name(),
            pool.status(),
            ring.get().name(),
            ring.get().strength(),
            pool.pool().version(),
            Json.orNull(tag),
            SettingsJson.of(settings),
            pool.isPaused() ? Json.time(Instant.ofEpochMilli(settings.getPausedAt())) : null,
            Json.orNull(settings.getPausedBy()),
            pool.placement().hasZones() ? pool.placement().outsideZone() : null,
            ring.get().whyOutdated().orElse(null),
            pool.pool().workers().stream().map(worker -> json(pool, worker, request)).toList(),
            List.of());
    return tagged(Json.withList(json, pool.items(), item -> json(pool, item, request)), tag);
  }

  /** The tag is that of the list alone, so it can't tell a client that its copy is current. */
  private static Response tagged(Response response, String tag) {
    return tag.isEmpty()
        ? response
        : response.with("ETag", '"' + tag + '"').with("Cache-Control", "no-store");
  }

  Response item(Request request) {
    PoolView pool = ring.get().named(request.pathParam("pool"));
    String name = request.pathParam("item");
    return pool.item(name)
        .map(item -> Json.response(200, json(pool, item, request)))
        .orElseThrow(() ->
            HttpProblem.notFound(
                    "The pool %s has no item %s."
                        .formatted(pool.name(), Printable.text(Passwords.masked(name), 200, '?')))
                .ofType("unknown-item"));
  }

  private static WorkerJson json(PoolView pool, PoolWorker worker, Request request) {
    PlacementView placement = pool.placement();
    return new WorkerJson(
        worker.getId(),
        PoolView.status(worker),
        worker.getNode(),
        Json.orNull(worker.getAddress()),
        pool.count(worker),
        worker.hasMax() ? worker.getMax() : null,
        pool.stuck(worker).stream().map(item -> shown(item, request)).toList(),
        placement.showsLoads() ? placement.load(worker) : null,
        placement.showsLoads() ? placement.share(worker) : null,
        Json.orNull(worker.getZone()),
        pool.pool().settings().getJoinDelay() > 0 ? worker.getWaiting() : null);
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
        item.since().map(Json::time).orElse(null),
        TermJson.of(pool.formerTerms(item.name())),
        Json.orNull(item.reason(request.mayChange())),
        item.restarts(),
        pool.placement().weight(item.name()).orElse(null),
        Json.orNull(pool.placement().zone(item.name())),
        request.mayChange() ? pool.pool().data(item.name()) : "");
  }

  Response upload(Request request) {
    String pool = requests.about(request).getPool();
    return Json.response(
        200,
        new UploadJson(
            pool,
            ring.get()
                .member()
                .uploadProgress(pool)
                .map(share -> (int) (100 * share))
                .orElse(null)));
  }

  CompletionStage<Response> put(Request request) {
    requireMemory(request);
    ListBody body = ListBody.list(request.body());
    return refusesNewPools
        ? findBeforeCreation(request, body)
            .thenApply(this::done)
            .thenCompose(found -> edit(request, body))
        : edit(request, body);
  }

  /** Asks the leader whether the pool exists. Fails if it doesn't, and this daemon creates none. */
  private CompletionStage<PoolResult> findBeforeCreation(Request request, ListBody body) {
    PoolEdit.Builder nothing = PoolEdit.newBuilder().setVerb(PoolEdit.Verb.ADD).setForce(true);
    return requests
        .decide(conditional(request, body.ifMatch()).setEdit(nothing))
        .thenApply(found -> {
          if (refusesNewPools && found.getDecision() == PoolResult.Decision.NO_POOL) {
            throw new HttpProblem(422, DaemonConfig.KEEPS_NOTHING);
          }
          return found;
        });
  }

  CompletionStage<Response> patch(Request request) {
    ListBody change = ListBody.change(request.body());
    if (change.edit().getVerb() == PoolEdit.Verb.ADD) {
      requireMemory(request);
    }
    return edit(request, change);
  }

  /**
   * Lack of memory refuses no short list, because it may replace a long one, or come from a worker
   * that starts.
   */
  private static void requireMemory(Request request) {
    int bytes = request.body().array().length;
    if (bytes > MAX_SHORT_BODY) {
      HeapBudget.require(2L * bytes);
    }
  }

  /** Creates a pool unless there is one. Workers may do that only by option. */
  CompletionStage<Response> create(Request request) {
    requireMemory(request);
    ListBody body = ListBody.creation(request.body());
    PoolEdit edit = body.edit().toBuilder().setVerb(PoolEdit.Verb.CREATE).build();
    return findBeforeCreation(request, body)
        .thenCompose(found -> {
          if (found.getDecision() != PoolResult.Decision.NO_POOL) {
            return changed(request, done(found), 0).now();
          }
          if (!workersMayCreate && !request.mayChange()) {
            throw new HttpProblem(
                403,
                "There is no pool %1$s, and a worker's token may not create it. Run \"ring-daemon pool %1$s --items=FILE\", or set pools.workers_may_create: true on this daemon."
                    .formatted(request.pathParam("pool")));
          }
          return edit(request, new ListBody(edit, body.ifMatch()));
        })
        .thenCompose(
            response -> noteOtherList(request, edit.getItemsList()).thenApply(any -> response));
  }

  /** The worker starts whatever the leader answers, because this is only for a notice. */
  private CompletionStage<?> noteOtherList(Request request, List<String> items) {
    return ring.get()
        .find(request.pathParam("pool"))
        .flatMap(pool -> OtherLists.note(pool, self, request.accountName(), items))
        .map(note -> PoolEdit.newBuilder().setVerb(PoolEdit.Verb.CREATE).setOtherList(note))
        .<CompletionStage<?>>map(edit -> requests.decide(requests.about(request).setEdit(edit)))
        .orElseGet(() -> CompletableFuture.completedFuture(""));
  }

  private CompletionStage<Response> edit(Request request, ListBody body) {
    boolean force =
        request
            .query()
            .first("force")
            .filter(value -> !value.matches("(?i)false|no|0"))
            .isPresent();
    PoolEdit edit = body.edit().toBuilder().setForce(force).build();
    int restarted = edit.getVerb() == PoolEdit.Verb.RESTART ? edit.getItemsCount() : 0;
    PoolRequest.Builder change =
        conditional(request, body.ifMatch()).setEditId(editIds.getAsLong());
    return submit(
        body.hasOnlySettings() ? change.setConfigure(edit.getSettings()) : change.setEdit(edit),
        result -> changed(request, result, restarted));
  }

  /** Answers once the pause is stored. The work stops after that. */
  CompletionStage<Response> pause(Request request, boolean paused) {
    return submit(
        conditional(request, Optional.empty())
            .setEditId(editIds.getAsLong())
            .setConfigure(PoolSettings.newBuilder().setPaused(paused)),
        result ->
            Json.response(
                200,
                new PauseJson(
                    result.getPool().getName(),
                    result.getPool().getSettings().getPaused(),
                    result.getPool().getIndex())));
  }

  private PoolRequest.Builder conditional(Request request, Optional<String> inBody) {
    List<String> inHeader = IfMatch.tags(request);
    if (inBody.isPresent() && !inHeader.isEmpty()) {
      throw HttpProblem.invalidParameter("ifMatch", "Give either If-Match or \"ifMatch\".");
    }
    return requests
        .about(request)
        .setActor(request.actor())
        .addAllIfMatch(inBody.map(List::of).orElse(inHeader));
  }

  private CompletionStage<Response> submit(
      PoolRequest.Builder request, Function<PoolResult, Response> onDone) {
    CompletableFuture<PoolResult> decision = requests.decide(request).toCompletableFuture();
    CompletableFuture<Response> response = decision.thenApply(this::done).thenApply(onDone);
    // If the client disconnects, the request isn't repeated.
    var _ = response.whenComplete((sent, failure) -> decision.cancel(false));
    return response;
  }

  private PoolResult done(PoolResult result) {
    if (result.getStale()) {
      throw new HttpProblem(412, result.getReason()).ofType("list-changed");
    }
    return requests.done(result);
  }

  private Response changed(Request request, PoolResult result, int restarted) {
    String tag = request.mayChange() ? result.getChange().getTag() : "";
    ObjectNode json =
        JsonNodeFactory.instance
            .objectNode()
            .put("pool", result.getPool().getName())
            .put("strength", ring.get().strength())
            .put("items", result.getPool().getListed())
            .put("workers", result.getPool().getWorkersCount());
    json.setAll(ChangeReport.json(result, restarted));
    PoolSettings settings = result.getPool().getSettings();
    json.putPOJO("settings", SettingsJson.of(settings)).put("paused", settings.getPaused());
    return tagged(Json.response(200, json.put("etag", Json.orNull(tag))), tag);
  }

  CompletionStage<Response> remove(Request request) {
    return submit(
        conditional(request, Optional.empty()).setRemove(true), result -> Response.empty(204));
  }
}
