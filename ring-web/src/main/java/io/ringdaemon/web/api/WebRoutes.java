package io.ringdaemon.web.api;

import static io.ringdaemon.web.http.HttpHandler.now;

import io.ringdaemon.web.RingStatus;
import io.ringdaemon.web.Service;
import io.ringdaemon.web.http.Access;
import io.ringdaemon.web.http.ConsulDialect;
import io.ringdaemon.web.http.CsrfGuard;
import io.ringdaemon.web.http.ErrorPage;
import io.ringdaemon.web.http.Gate;
import io.ringdaemon.web.http.HttpHandler;
import io.ringdaemon.web.http.Request;
import io.ringdaemon.web.http.Response;
import io.ringdaemon.web.http.Router;
import io.ringdaemon.web.http.Timers;
import io.ringdaemon.web.page.DocsPage;
import io.ringdaemon.web.page.PageRoutes;
import io.ringdaemon.web.page.PartitionRoutes;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Every path and its handler.
 *
 * <pre>{@code
 * var metrics = new PrometheusMetrics();            // first: the rules count there
 * var gate = new Gate(accounts, localRights, metrics, timers);
 * var routes = WebRoutes.of(service, metrics, CsrfGuard.onlyHosts(names), gate, timers);
 * new HttpServer(routes, metrics, HttpLimits.DEFAULTS, tls).start(host, port);
 * }</pre>
 */
public final class WebRoutes {
  private WebRoutes() {}

  /** All routes; also registers the gauges of the rings, so only once per {@code metrics}. */
  public static Router of(
      Service service, PrometheusMetrics metrics, CsrfGuard guard, Gate gate, Timers timers) {
    metrics.watch(service);
    ErrorPage errors = new ConsulDialect(new Problems(service));
    Router router = new Router(guard, gate, errors, metrics, timers);
    PageRoutes pages = new PageRoutes(service);
    PartitionRoutes partitions = new PartitionRoutes(service);
    pages(router, service, pages, partitions);
    rings(router, service);
    partitionRings(router, service);
    node(router, service, metrics, pages);
    service.features().forEach(feature -> feature.routes(router, service));
    new ClusterGuard(service).protect(router);
    LimitedRoutes.admit(router, service);
    router.answerReadersAlike(
        "/api/v1/(?!pools/|elections).*|/v1/(?!kv/).*|/metrics|/version|/assets/.*");
    return router;
  }

  private static void pages(
      Router router, Service service, PageRoutes pages, PartitionRoutes partitions) {
    HttpHandler ring =
        request ->
            (request.accepts("application/json")
                    ? dskit(pages.ring(request), request)
                    : PageRoutes.renewed(request, pages.ringPage(request)))
                .now();
    HttpHandler members =
        request ->
            (request.accepts("application/json")
                        && Stream.of("viewKey", "downloadKey", "viewMsg")
                            .noneMatch(request.query()::has)
                    ? Response.of(
                        200,
                        "application/json",
                        DskitMembers.of(service.snapshot(), service.keys()) + "\n")
                    : PageRoutes.renewed(request, pages.members(request)))
                .now();
    HttpHandler partitionRing =
        request ->
            (request.accepts("application/json")
                    ? PartitionApi.dskit(partitions.ring(request))
                    : PageRoutes.renewed(request, partitions.page(request)))
                .now();
    router
        .get("/", page(pages::overview))
        .get("/ring", ring)
        .post("/ring", pages::change)
        .get("/{name}/ring", partitions.atTemposPath(partitionRing, ring))
        .post("/{name}/ring", partitions.atTemposPath(partitions::change, pages::change))
        .get("/partition-ring", partitionRing)
        .post("/partition-ring", partitions::change)
        .get("/{name}/partition-ring", partitionRing)
        .post("/{name}/partition-ring", partitions::change)
        .get("/memberlist", members)
        .post("/memberlist", pages::changeMembers)
        .get("/health", page(pages::health))
        .get("/sign-in", now(PageRoutes::signIn))
        .get("/README.md", page(pages::docs))
        .get("/CHANGELOG.md", page(pages::docs))
        .get("/LICENSE", page(pages::docs))
        .get("/clients/README.md", page(pages::docs))
        .get(
            "/docs/{path...}",
            page(request ->
                request.path().equals("/docs/search.json") ? searchedPages() : pages.docs(request)))
        .get("/watch", now(pages::watch))
        .get("/assets/{file}", now(pages::asset));
  }

  private static Response searchedPages() {
    return Json.withList(
        Map.of("pages", List.of()),
        DocsPage.searchedPaths(),
        path -> Map.of("path", path, "html", DocsPage.bareHtml(path)));
  }

  private static Response dskit(RingStatus status, Request request) {
    boolean tokens = !request.query().text("tokens").equals("false");
    return Response.streamed(
        200,
        "application/json",
        new DskitJson(status.ring(), status.lastContact(), status.now(), tokens));
  }

  private static void rings(Router router, Service service) {
    RingPoll poll = new RingPoll(service);
    RingApi rings = new RingApi(service, poll);
    ChangeApi changes = new ChangeApi(service, poll);
    OwnersApi owners = new OwnersApi(poll);
    ShardApi shards = new ShardApi(poll);
    LeaderApi leaders = new LeaderApi(service, poll);
    String ring = "/api/v1/rings/{name}";
    router
        .get("/api/v1/rings", now(rings::rings))
        .get(ring, rings::ring)
        .get(ring + "/instances", now(rings::instances))
        .on("DELETE", ring + "/instances", changes::forgetUnhealthy)
        .get(ring + "/instances/{id}", now(rings::instance))
        .on("DELETE", ring + "/instances/{id}", changes::forget)
        .on("PUT", ring + "/instances/{id}/read-only", changes::readOnly)
        .get(ring + "/owners", now(owners::one))
        .on("POST", ring + "/owners", Access.READ, now(owners::many))
        .get(ring + "/shuffle-shard", now(shards::shuffleShard))
        .get(ring + "/instances/{id}/token-ranges", now(shards::tokenRanges))
        .get(ring + "/token-ranges/{id}", now(shards::tokenRanges)) // its old path
        .get(ring + "/ownership", now(rings::ownership))
        .get(ring + "/preview", now(rings::preview))
        .get(ring + "/events", rings::events)
        .get(ring + "/leader", leaders::leader)
        .post(ring + "/leader/resign", changes::resign)
        .on("POST", ring + "/leader/lease", Access.WORK, leaders::lease)
        .on("DELETE", ring + "/leader/lease", Access.WORK, leaders::release)
        .on("GET", "/owner", Access.OPEN, now(owners::owning))
        .on("GET", "/leader", Access.OPEN, leaders::leading);
  }

  private static void partitionRings(Router router, Service service) {
    PartitionApi api = new PartitionApi(service);
    String ring = "/api/v1/partition-rings/{name}";
    router
        .get("/api/v1/partition-rings", now(api::rings))
        .get(ring, now(api::ring))
        .get(ring + "/partition", now(api::lookup))
        .on("POST", ring + "/partition", Access.READ, now(api::lookupMany))
        .get(ring + "/shuffle-shard", now(api::shuffleShard))
        .get(ring + "/partitions/{partition}/token-ranges", now(api::tokenRanges))
        .on("PUT", ring + "/partitions/{partition}", api::edit)
        .on("DELETE", ring + "/partitions/{partition}", api::remove)
        .on("PUT", ring + "/owners/{id}", api::addOwner)
        .on("DELETE", ring + "/owners/{id}", api::removeOwner);
  }

  private static void node(
      Router router, Service service, PrometheusMetrics metrics, PageRoutes pages) {
    NodeApi node = new NodeApi(service);
    OpenApi document = new OpenApi(service);
    router
        .get("/api", now(document::page))
        .get("/api/v1/openapi.json", now(document::json))
        .get("/problems/{type}", now(OpenApi::problem))
        .get("/api/v1/health", now(new HealthApi(service)::health))
        .get("/api/v1/instances/{id}/other-rings", now(node::otherRings))
        .get("/api/v1/members", now(node::members))
        .on("DELETE", "/api/v1/members/{name}", node::forget)
        .post("/api/v1/members/join", node::join)
        .post("/api/v1/leave", now(node::leave))
        .on("GET", "/live", Access.OPEN, now(node::live))
        .on("GET", "/ready", Access.OPEN, now(node::ready))
        .get(
            "/config",
            request ->
                (request.accepts("text/html")
                        ? pages.configuration(request)
                        : node.configuration(request))
                    .now())
        .get("/version", now(node::version))
        .on("GET", "/debug/threads", Access.CHANGE, node::threads)
        .get("/metrics", request -> metrics.scrape().now());
  }

  private static HttpHandler page(Function<Request, Response> answer) {
    return now(request -> PageRoutes.renewed(request, answer.apply(request)));
  }
}
