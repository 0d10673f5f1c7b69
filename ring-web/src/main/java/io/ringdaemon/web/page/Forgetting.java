package io.ringdaemon.web.page;

import io.ringdaemon.change.Change;
import io.ringdaemon.change.Effect;
import io.ringdaemon.command.Result;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.text.Failures;
import io.ringdaemon.web.Changes;
import io.ringdaemon.web.RingStatus;
import io.ringdaemon.web.Sighting;
import io.ringdaemon.web.health.Status;
import io.ringdaemon.web.health.Wording;
import io.ringdaemon.web.http.HttpProblem;
import io.ringdaemon.web.http.Params;
import io.ringdaemon.web.http.Request;
import io.ringdaemon.web.http.Response;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Forgets instances by form, all or none. dskit's page sends only {@code forget}. This daemon's
 * pages also send {@code expect=down}, to forget nothing that has recovered in the meantime; {@code
 * typed}, the id or the number of instances as confirmation; {@code everywhere=true}, for all rings
 * that list them; {@code from=page}, to see the result on each node. {@code ask=selected} with
 * {@code select} only shows the confirmation page.
 */
final class Forgetting {
  private static final String NOT_HEARD =
      "no instance has a fresh heartbeat, so all may be running: forget them one by one, or use"
          + " ring-daemon forget --all-unhealthy --force";

  private final Changes changes;
  private final Outcomes outcomes;
  private final PageData data;
  private final RingStatus status;

  /** {@code status}: the ring of the request, in {@code data}. */
  Forgetting(Changes changes, Outcomes outcomes, PageData data, RingStatus status) {
    this.changes = changes;
    this.outcomes = outcomes;
    this.data = data;
    this.status = status;
  }

  /** The confirmation page for all instances that are down, as many as one change may name. */
  Response askDown() {
    List<String> ids =
        status.ring().instances().stream()
            .filter(Forgetting::isDown)
            .map(Instance::id)
            .limit(Change.MAX_IDS)
            .toList();
    if (ids.isEmpty()) {
      throw new HttpProblem(409, "no instance is down, so there is nothing to forget");
    }
    if (!status.ring().hearsOtherPrograms()) {
      throw new HttpProblem(409, NOT_HEARD);
    }
    return ask(ids, 200, "");
  }

  /** The pages send the first word, and the API's description has the second. */
  private static boolean expectsDown(Params form) {
    return List.of("down", "unhealthy").contains(form.text("expect"));
  }

  private static boolean isDown(Instance instance) {
    return Status.isGone(instance);
  }

  Response ask(List<String> ids, int code, String wrong) {
    List<Instance> leaving =
        ids.stream().flatMap(id -> status.ring().instance(id).stream()).toList();
    if (leaving.size() < ids.size()) {
      throw notThere(
          status.name(), ids.stream().filter(id -> !status.ring().hasInstance(id)).toList());
    }
    return Response.html(code, ForgetPage.render(data, status, leaving, wrong));
  }

  CompletionStage<Response> submit(Request request) {
    Params form = request.form();
    if (form.text("ask").equals("selected") && !form.has("forget")) {
      return askSelected(form).now();
    }
    List<String> ids =
        (form.has("forget") ? form.all("forget") : request.query().all("forget"))
            .stream().distinct().toList();
    if (ids.isEmpty()) {
      throw HttpProblem.badRequest("the form needs the field forget with the ID of an instance");
    }
    List<String> absent = ids.stream().filter(id -> !status.ring().hasInstance(id)).toList();
    if (!absent.isEmpty()) {
      throw notThere(status.name(), absent);
    }
    Optional<Response> refused = refused(form, ids);
    return refused.isPresent() ? refused.get().now() : forget(request, ids);
  }

  private Response askSelected(Params form) {
    List<String> ids = form.all("select").stream().distinct().toList();
    if (ids.isEmpty()) {
      throw HttpProblem.badRequest("select at least one instance first");
    }
    return ask(ids, 200, "");
  }

  private Optional<Response> refused(Params form, List<String> ids) {
    Optional<String> typed = form.first("typed");
    String expected = ids.size() == 1 ? ids.getFirst() : Integer.toString(ids.size());
    if (typed.isPresent() && !Wording.confirms(typed.get(), expected)) {
      String wrong =
          ids.size() == 1
              ? "That doesn't match. Nothing was changed."
              : "That doesn't match the number of instances. Nothing was changed.";
      return Optional.of(ask(ids, 400, wrong));
    }
    List<String> back =
        ids.stream()
            .filter(id -> status.ring().instance(id).filter(one -> !isDown(one)).isPresent())
            .toList();
    boolean onlyDown = expectsDown(form);
    if (!back.isEmpty() && onlyDown) {
      String wrong =
          Wording.names(back)
              + (back.size() == 1 ? " has" : " have")
              + " recovered. Nothing was changed.";
      return Optional.of(ask(ids, 409, wrong));
    }
    if (ids.size() > 1 && onlyDown && !status.ring().hearsOtherPrograms()) {
      throw new HttpProblem(409, NOT_HEARD);
    }
    return Optional.empty();
  }

  private CompletionStage<Response> forget(Request request, List<String> ids) {
    Params form = request.form();
    Changes.Terms terms = Changes.Terms.of(request.actor() + " on the ring page");
    Map<String, List<String>> others =
        form.text("everywhere").equals("true") ? others(form, ids) : Map.of();
    return changes
        .change(status.name(), forgetting(ids), terms)
        .thenApply(this::check)
        .thenCompose(
            effect -> outcome(effect, everywhere(others, terms), Outcomes.isFromPage(request)))
        .thenApply(outcome -> outcomes.answer(request, data.now(), outcome::shown));
  }

  /** As {@code ring-daemon forget} does. Completes with the hosts whose maintenance has ended. */
  private CompletionStage<List<String>> endMaintenance(List<String> ids) {
    List<String> away =
        ids.stream().filter(data.snapshot().plans().maintenance()::containsKey).toList();
    return CompletableFuture.allOf(
            away.stream()
                .map(host -> changes.endMaintenance(host).toCompletableFuture())
                .toArray(CompletableFuture<?>[]::new))
        .thenApply(done -> away);
  }

  /** What to forget in other rings: if the page called them down, only those that are. */
  private Map<String, List<String>> others(Params form, List<String> ids) {
    boolean onlyDown = expectsDown(form);
    Map<String, List<String>> others = new LinkedHashMap<>();
    for (RingStatus ring : data.rings()) {
      List<String> there =
          ids.stream()
              .flatMap(id -> ring.ring().instance(id).stream())
              .filter(one -> !onlyDown || isDown(one))
              .map(Instance::id)
              .toList();
      if (!ring.name().equals(status.name()) && !there.isEmpty()) {
        others.put(ring.name(), there);
      }
    }
    return others;
  }

  /** By ring, why it isn't known that its instances were forgotten; empty if they were. */
  private CompletionStage<Map<String, String>> everywhere(
      Map<String, List<String>> rings, Changes.Terms terms) {
    CompletionStage<Map<String, String>> all = CompletableFuture.completedStage(Map.of());
    for (Map.Entry<String, List<String>> ring : rings.entrySet()) {
      CompletionStage<String> one =
          changes
              .change(ring.getKey(), new Change.Forget(ring.getValue(), false), terms)
              .handle(
                  (result, failure) -> failure == null ? result.why() : Failures.message(failure));
      all =
          all.thenCombine(
              one,
              (before, why) -> {
                Map<String, String> outcomes = new LinkedHashMap<>(before);
                outcomes.put(ring.getKey(), why);
                return outcomes;
              });
    }
    return all;
  }

  private Effect check(Result<Effect> result) {
    Effect effect = PageRoutes.done(result);
    if (effect.forgotten().isEmpty() && !effect.unknown().isEmpty()) {
      throw notThere(status.name(), effect.unknown());
    }
    return effect;
  }

  /** With {@code asksNodes}, it checks on every node whether they are gone. */
  private CompletionStage<ForgetOutcome> outcome(
      Effect effect, CompletionStage<Map<String, String>> otherRings, boolean asksNodes) {
    List<String> dead = new ArrayList<>(effect.forgotten());
    dead.removeAll(effect.living());
    CompletionStage<List<Sighting>> looked =
        dead.isEmpty() || !asksNodes
            ? CompletableFuture.completedStage(List.of())
            : changes.gone(status.name(), dead);
    return endMaintenance(effect.forgotten())
        .thenCompose(ended ->
            looked.thenCombine(
                otherRings,
                (nodes, others) ->
                    new ForgetOutcome(
                        status.name(), effect.forgotten(), effect.living(), nodes, others, ended)));
  }

  private static Change forgetting(List<String> ids) {
    try {
      return new Change.Forget(ids, true);
    } catch (IllegalArgumentException tooMany) {
      throw HttpProblem.badRequest(String.valueOf(tooMany.getMessage()));
    }
  }

  static HttpProblem notThere(String ring, List<String> ids) {
    return HttpProblem.notFound(
            "the ring %s has no instance %s".formatted(ring, Wording.names(ids)))
        .ofType("unknown-instance")
        .with("unknown", ids);
  }
}
