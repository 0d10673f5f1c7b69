package io.ringdaemon.web.page;

import io.ringdaemon.change.Change;
import io.ringdaemon.command.Result;
import io.ringdaemon.text.PercentEncoding;
import io.ringdaemon.web.Changes;
import io.ringdaemon.web.KeyStatus;
import io.ringdaemon.web.ProblemCode;
import io.ringdaemon.web.RingStatus;
import io.ringdaemon.web.Service;
import io.ringdaemon.web.Snapshot;
import io.ringdaemon.web.health.Wording;
import io.ringdaemon.web.http.Gate;
import io.ringdaemon.web.http.HttpProblem;
import io.ringdaemon.web.http.Params;
import io.ringdaemon.web.http.Request;
import io.ringdaemon.web.http.Response;
import io.ringdaemon.web.http.StreamedBody;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/** The pages, and the forms on them. A form leads back to its own page. */
public final class PageRoutes {
  private static final String NO_RINGS =
      "This node has no rings. If it should find them, check memberlist.join_members, or /health for a store.";

  private static final String INGESTERS = "ring";

  private final Service service;
  private final Outcomes outcomes = new Outcomes();
  private final Map<String, PageStream> streams = new ConcurrentHashMap<>();

  public PageRoutes(Service service) {
    this.service = service;
  }

  private PageData data(Request request) {
    return PageData.of(service.snapshot(), service.gossip(), request);
  }

  /**
   * The ring a path names; {@code /ring} is the first configured one, or else that of the
   * ingesters.
   */
  public RingStatus ring(Request request) {
    return ring(service.snapshot(), request);
  }

  private static RingStatus ring(Snapshot snapshot, Request request) {
    if (!request.pathParams().containsKey("name")) {
      RingStatus first = firstRing(snapshot);
      return first.isDiscovered() ? snapshot.ring(INGESTERS).orElse(first) : first;
    }
    String name = request.pathParam("name");
    return snapshot.ring(name).orElseThrow(() -> unknownRing(snapshot, name));
  }

  /** The ring of requests that name none. */
  public static RingStatus firstRing(Snapshot snapshot) {
    return snapshot.rings().stream().findFirst().orElseThrow(() -> HttpProblem.notFound(NO_RINGS));
  }

  /** 404 with the names of the rings. */
  public static HttpProblem unknownRing(Snapshot snapshot, String name) {
    List<String> rings = snapshot.rings().stream().map(RingStatus::name).toList();
    return HttpProblem.notFound(
            rings.isEmpty() ? NO_RINGS : "there is no ring " + name + " on this node")
        .ofType("unknown-ring")
        .with("rings", rings);
  }

  /** {@code page}, which a browser loads again each {@code ?refresh=} seconds (1 to 3600). */
  public static Response renewed(Request request, Response page) {
    String seconds = request.query().text("refresh");
    return seconds.matches("[1-9][0-9]{0,2}|[12][0-9]{3}|3[0-5][0-9]{2}|3600")
        ? page.with("Refresh", seconds)
        : page;
  }

  public Response overview(Request request) {
    return Response.html(200, OverviewPage.render(data(request), service.gossip()));
  }

  /**
   * The members of the mesh; with {@code ?viewKey=} the value of a key, with {@code ?downloadKey=}
   * its bytes, with {@code ?viewMsg=} one of the last messages, with {@code ?deleteKey=} the
   * question whether that key shall go.
   */
  public Response members(Request request) {
    Params query = request.query();
    if (query.has("downloadKey")) {
      return download(key(query.text("downloadKey")));
    }
    if (query.has("viewKey")) {
      KeyStatus key = anyKey(query.text("viewKey"));
      return request.accepts("text/html") && !query.text("format").equals("text")
          ? Response.html(200, KeyPage.render(data(request), key, service.gossip()))
          : Response.ofAnySize(
              "text/plain; charset=utf-8",
              StreamedBody.of(
                  key.text().size(), i -> key.text().get(i).getBytes(StandardCharsets.UTF_8)));
    }
    if (query.has("viewMsg")) {
      long id = messageId(query.text("viewMsg"));
      return service.gossip().stream()
          .flatMap(gossip -> gossip.messages().stream())
          .filter(message -> message.id() == id)
          .findFirst()
          .map(message -> Response.text(200, message.text().get()))
          .orElseThrow(() -> HttpProblem.notFound("this message is no longer stored"));
    }
    PageData data = data(request);
    if (query.has("forget")) {
      HostForgetting plan = HostForgetting.of(data.snapshot(), query.text("forget"));
      return Response.html(200, ForgetHostPage.render(data, plan));
    }
    return Response.html(
        200,
        query.has("deleteKey")
            ? DeleteKeyPage.render(data, key(query.text("deleteKey")), "")
            : MembersPage.render(
                data, service.keys(), service.gossip(), outcomes.shown(request, data.snapshot())));
  }

  private static Response download(KeyStatus key) {
    byte[] value =
        key.download()
            .get()
            .orElseThrow(() ->
                HttpProblem.badRequest(
                    "only rings and partition rings of up to 4 MiB can be downloaded: use viewKey"));
    return Response.streamed(200, "application/octet-stream", StreamedBody.of(1, part -> value))
        .with(
            "Content-Disposition",
            "attachment; filename=%d-%s"
                .formatted(key.version(), key.key().replaceAll("[^\\w.-]", "-")));
  }

  private static long messageId(String text) {
    try {
      return Long.parseLong(text);
    } catch (NumberFormatException wrong) {
      throw HttpProblem.badRequest("invalid viewMsg " + text + ": use the number of a message");
    }
  }

  private KeyStatus key(String name) {
    KeyStatus key = anyKey(name);
    if (key.deleted()) {
      throw noKey(name);
    }
    return key;
  }

  private KeyStatus anyKey(String name) {
    return service.keys().stream()
        .filter(known -> known.key().equals(name))
        .findFirst()
        .orElseThrow(() -> noKey(name));
  }

  private static HttpProblem noKey(String key) {
    return HttpProblem.notFound("there is no key " + key + " on this node");
  }

  /** The forms of {@code /memberlist}. */
  public CompletionStage<Response> changeMembers(Request request) {
    return request.form().has("forget") ? forgetHost(request) : deleteKey(request);
  }

  private CompletionStage<Response> forgetHost(Request request) {
    Snapshot before = service.snapshot();
    HostForgetting plan = HostForgetting.of(before, request.form().text("forget"));
    Outcome outcome = ForgetHostPage.outcome(plan, service.otherRings(plan.host()));
    return plan.run(service, Changes.Terms.of(request.actor() + " on the members page"))
        .thenApply(done -> outcomes.answer(request, before.node().now(), any -> outcome));
  }

  /** Deletes a key of the gossip store; {@code typed} must be its name once more. */
  private CompletionStage<Response> deleteKey(Request request) {
    KeyStatus key = key(request.form().text("deleteKey"));
    if (!Wording.confirms(request.form().text("typed"), key.key())) {
      String wrong = "That doesn't match. Nothing was changed.";
      return Response.html(400, DeleteKeyPage.render(data(request), key, wrong)).now();
    }
    Outcome deleted = Outcome.done("The key " + Wording.shown(key.key()) + " was deleted.");
    return service
        .deleteKey(key.key(), request.actor() + " on the members page")
        .thenApply(
            done -> outcomes.answer(request, service.snapshot().node().now(), any -> deleted));
  }

  /**
   * A ring. With {@code ?instance=} one of its instances; with {@code ?events=all} its history;
   * with {@code ?confirm=} (repeatable) or {@code ?ask=down} the confirmation page to forget
   * instances.
   */
  public Response ringPage(Request request) {
    PageData data = data(request);
    Params query = request.query();
    if (query.has(Outcomes.FIELD)
        && request.pathParams().containsKey("name")
        && data.snapshot().ring(request.pathParam("name")).isEmpty()) {
      // The last instance of a ring of applications was forgotten, so the ring is gone.
      return Response.empty(302).with("Location", request.root());
    }
    RingStatus status = ring(data.snapshot(), request);
    Forgetting forgetting = new Forgetting(service, outcomes, data, status);
    if (query.has("confirm")) {
      return forgetting.ask(query.all("confirm").stream().distinct().toList(), 200, "");
    }
    if (query.text("ask").equals("down")) {
      return forgetting.askDown();
    }
    if (query.has("events")) {
      return Response.html(200, EventsPage.render(data, status, RingQuery.of(query).text()));
    }
    if (query.has("instance")) {
      String id = query.text("instance");
      return status
          .ring()
          .instance(id)
          .map(one ->
              Response.html(
                  200,
                  InstancePage.render(data, status, one, outcomes.shown(request, data.snapshot()))))
          .orElseThrow(() -> Forgetting.notThere(status.name(), List.of(id)));
    }
    return Response.html(
        200,
        RingPage.render(
            data, status, RingQuery.of(query), outcomes.shown(request, data.snapshot())));
  }

  /**
   * Changes a ring by form. {@code resign=ID} asks the leader to step down. {@code readOnly=ID}
   * with {@code on=true} or {@code false} turns read-only on or off. Everything else: {@link
   * Forgetting}.
   */
  public CompletionStage<Response> change(Request request) {
    PageData data = data(request);
    RingStatus status = ringToChange(data.snapshot(), request);
    Params form = request.form();
    if (form.has("resign")) {
      String id = form.text("resign");
      long epoch =
          status
              .leader()
              .filter(leader -> leader.instanceId().equals(id))
              .orElseThrow(() -> new HttpProblem(409, Wording.shown(id) + " isn't the leader now"))
              .epoch();
      String ring = status.name();
      return change(
          request,
          status,
          new Change.Resign(id, epoch),
          id,
          now -> resigned(id, epoch, now.ring(ring)));
    }
    if (form.has("readOnly")) {
      String id = form.text("readOnly");
      boolean on = form.text("on").equals("true");
      Outcome outcome =
          Outcome.done(
              Wording.shown(id) + (on ? " is read-only now." : " is no longer read-only."));
      return change(request, status, new Change.SetReadOnly(id, on), id, any -> outcome);
    }
    return new Forgetting(service, outcomes, data, status).submit(request);
  }

  /**
   * Nobody has chosen the order of discovered rings, so there the instance decides which one {@code
   * /ring} means.
   */
  private static RingStatus ringToChange(Snapshot snapshot, Request request) {
    RingStatus shown = ring(snapshot, request);
    if (request.pathParams().containsKey("name") || !shown.isDiscovered()) {
      return shown;
    }
    List<String> ids = new ArrayList<>(request.query().all("forget"));
    List.of("forget", "resign", "readOnly").forEach(field -> ids.addAll(request.form().all(field)));
    List<RingStatus> containing =
        snapshot.rings().stream()
            .filter(one -> one.isDiscovered() && ids.stream().anyMatch(one.ring()::hasInstance))
            .toList();
    if (containing.size() > 1) {
      throw ambiguous(
          Wording.names(ids), containing.stream().map(one -> "/" + one.name() + "/ring").toList());
    }
    return containing.isEmpty() ? shown : containing.getFirst();
  }

  static HttpProblem ambiguous(String what, List<String> paths) {
    return new HttpProblem(
            409,
            "several rings contain %s, so nothing was changed. Send the form to one of these: %s"
                .formatted(what, String.join(", ", paths)))
        .ofType("refused");
  }

  private CompletionStage<Response> change(
      Request request,
      RingStatus status,
      Change change,
      String id,
      Function<Snapshot, Outcome> outcome) {
    if (!status.ring().hasInstance(id)) {
      throw Forgetting.notThere(status.name(), List.of(id));
    }
    return service
        .change(status.name(), change, Changes.Terms.of(request.actor() + " on the ring page"))
        .thenApply(PageRoutes::done)
        .thenApply(done ->
            Outcomes.isFromPage(request)
                ? outcomes.answer(request, status.now(), outcome)
                : Response.empty(302)
                    .with("Location", "ring?instance=" + PercentEncoding.encode(id)));
  }

  /**
   * It is worded anew for each update of the page, so it names the next leader once there is one.
   */
  private static Outcome resigned(String id, long epoch, Optional<RingStatus> ring) {
    String next =
        ring.flatMap(RingStatus::leader)
            .filter(leader -> leader.epoch() != epoch || !leader.instanceId().equals(id))
            .map(leader ->
                leader.instanceId().equals(id)
                    ? "It was elected again."
                    : Wording.shown(leader.instanceId()) + " is the leader now.")
            .orElse("The next leader isn't known yet.");
    return Outcome.done(Wording.shown(id) + " was asked to step down. " + next);
  }

  /** What a change did. Fails if it wasn't made, with 504 if it may have been. */
  public static <T> T done(Result<T> result) {
    return switch (result.outcome()) {
      case DONE -> result.effect().orElseThrow();
      case STALE ->
          throw new HttpProblem(412, result.why())
              .ofType("ring-changed")
              .with("hash", result.version())
              .withHeader("ETag", "\"" + result.version() + "\"");
      case REFUSED -> throw new HttpProblem(409, result.why()).ofType("refused");
      case UNANSWERED -> throw new HttpProblem(504, result.why()).ofType("unanswered");
    };
  }

  public Response health(Request request) {
    PageData data = data(request);
    return Response.html(
        200,
        ProblemCode.named(request.query().text("silence"))
            .map(code -> SilenceForm.render(data, code, request.query().text("subject")))
            .orElseGet(() -> HealthPage.render(data, service.gossip())));
  }

  /**
   * Makes a browser ask for a token until it is an operator's, and then leads back. A browser sends
   * a password unasked to the folder in which it was asked for it, so this path must stay at the
   * top.
   */
  public static Response signIn(Request request) {
    if (!request.mayChange()) {
      throw Gate.signInRequired(request);
    }
    String back =
        request.previousPage().filter(page -> !page.contains("/sign-in")).orElse(request.root());
    return Response.empty(302).with("Location", back);
  }

  /** The documentation: the request's path is the name of a file. */
  public Response docs(Request request) {
    return DocsPage.of(data(request), request.path());
  }

  /** The configuration as a page. */
  public Response configuration(Request request) {
    return Response.html(200, ConfigPage.render(data(request), service.configuration()));
  }

  /** Server-sent events of an open page: of {@code ?ring=}, or of all. */
  public Response watch(Request request) {
    String name = request.query().text("ring");
    if (!name.isEmpty() && service.ring(name).isEmpty()) {
      throw unknownRing(service.snapshot(), name);
    }
    if (!streams.containsKey(name)) { // rings of applications come and go
      streams.keySet().removeIf(other -> !other.isEmpty() && service.view(other).isEmpty());
    }
    return Response.events(streams.computeIfAbsent(name, ring -> new PageStream(service, ring)));
  }

  public Response asset(Request request) {
    Assets.Asset asset =
        Assets.INSTANCE
            .named(request.pathParam("file"))
            .orElseThrow(() -> HttpProblem.notFound("nothing found at " + request.path()));
    String caching =
        request.query().has("v") ? "public, max-age=31536000, immutable" : "public, max-age=300";
    return Response.of(200, asset.type(), asset.text()).with("Cache-Control", caching);
  }
}
