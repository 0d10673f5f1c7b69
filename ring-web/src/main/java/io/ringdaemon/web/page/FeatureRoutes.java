package io.ringdaemon.web.page;

import io.ringdaemon.text.Failures;
import io.ringdaemon.web.DaemonState;
import io.ringdaemon.web.Snapshot;
import io.ringdaemon.web.health.Wording;
import io.ringdaemon.web.http.HttpHandler;
import io.ringdaemon.web.http.HttpProblem;
import io.ringdaemon.web.http.Request;
import io.ringdaemon.web.http.Response;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Serves the pages of a feature at one route, and their buttons. It asks before an action that
 * loses something, and shows afterwards what an action has done.
 *
 * <pre>{@code
 * var page = FeatureRoutes.of(state, request -> new FeaturePage(...));
 * router.get("/things", page).post("/things", page.form(this::change));
 * }</pre>
 *
 * <p><b>Threading:</b> any thread.
 */
public final class FeatureRoutes implements HttpHandler {
  private static final Outcome GONE =
      new Outcome(false, "That no longer exists, or has changed. Nothing was done now.", List.of());

  /** Asks whether to execute an action. Both answers lead {@code back}. */
  public record Question(Frame frame, Table.Action action, String back) {}

  private final DaemonState state;
  private final Function<Request, CompletionStage<FeaturePage>> pages;
  private final Outcomes outcomes = new Outcomes();

  /** For pages that have to wait for something. */
  public FeatureRoutes(DaemonState state, Function<Request, CompletionStage<FeaturePage>> pages) {
    this.state = state;
    this.pages = pages;
  }

  public static FeatureRoutes of(DaemonState state, Function<Request, FeaturePage> pages) {
    return new FeatureRoutes(
        state, request -> CompletableFuture.completedStage(pages.apply(request)));
  }

  /** The page. With {@code ?ask=}, the question before the action with that ID. */
  @Override
  public CompletionStage<Response> handle(Request request) {
    CompletionStage<Response> page =
        staged(() -> pages.apply(request)).thenApply(it -> render(it, request));
    String done = request.query().text(Outcomes.FIELD);
    String list = new Address("").with(Outcomes.FIELD, done).href();
    // After the removal of an item, the list shows the outcome instead of the item's page.
    return done.isEmpty() || Address.of("", request.query()).href().equals(list)
        ? page
        : ifNotFound(page, () -> Response.empty(302).with("Location", list));
  }

  private Response render(FeaturePage page, Request request) {
    PageData data = PageData.of(state.snapshot(), request);
    Address address = page.address(request.query());
    String asked = request.query().text("ask");
    Optional<Table.Action> action = asked.isEmpty() ? Optional.empty() : page.action(asked);
    if (action.isPresent()) {
      String heading = action.get().verb() + " " + Wording.shown(action.get().object()) + "?";
      Frame frame = Frame.of(data, page.feature().path(), heading, "").still();
      return Response.html(
          200,
          Templates.render(data, "question", new Question(frame, action.get(), address.href())));
    }
    Optional<Outcome> outcome =
        asked.isEmpty() ? outcomes.shown(request, data.snapshot()) : Optional.of(GONE);
    return PageRoutes.renewed(
        request,
        Response.html(200, Templates.render(data, "feature", page.view(data, address, outcome))));
  }

  /**
   * The handler of the page's buttons.
   *
   * @param change completes with a sentence that says what it has done. It fails with status 404 if
   *     its object is gone
   */
  public HttpHandler form(Function<Request, CompletionStage<String>> change) {
    return request -> {
      CompletionStage<Response> answer =
          staged(() -> change.apply(request))
              .thenApply(text -> answer(request, Outcome.done(Wording.sentence(text))));
      return Outcomes.isFromPage(request)
          ? ifNotFound(answer, () -> answer(request, GONE))
          : answer;
    };
  }

  private Response answer(Request request, Outcome outcome) {
    Snapshot now = state.snapshot();
    return outcomes.answer(request, now.node().now(), any -> outcome);
  }

  /** Turns an exception into a failed stage. */
  private static <T> CompletionStage<T> staged(Supplier<CompletionStage<T>> task) {
    return CompletableFuture.completedFuture(task).thenCompose(Supplier::get);
  }

  private static CompletionStage<Response> ifNotFound(
      CompletionStage<Response> answer, Supplier<Response> instead) {
    return answer.exceptionally(failure -> {
      if (Failures.unwrapped(failure) instanceof HttpProblem problem && problem.status() == 404) {
        return instead.get();
      }
      throw new CompletionException(Failures.unwrapped(failure));
    });
  }
}
