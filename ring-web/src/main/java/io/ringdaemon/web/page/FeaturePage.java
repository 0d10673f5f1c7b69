package io.ringdaemon.web.page;

import io.ringdaemon.web.DaemonState;
import io.ringdaemon.web.Feature;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.http.Request;
import io.ringdaemon.web.http.Response;
import java.util.List;

/**
 * The page of a {@link Feature}. One template shows them all, so a feature needs no HTML.
 *
 * @param subject what the page is about, in a sentence or two
 * @param findings shown above the tables, the worst first
 */
public record FeaturePage(
    Feature.Summary feature, String subject, List<Finding> findings, List<Table<?>> tables) {
  /** What the template shows. */
  public record View(Frame frame, FeaturePage page, String search, List<Table.View> tables) {}

  /** Renders the page; with {@code ?q=} only the rows whose name contains a text. */
  public Response render(DaemonState state, Request request) {
    PageData data = PageData.of(state.snapshot(), request);
    String search = request.query().text("q");
    String alarm = findings.isEmpty() ? "" : findings.get(0).tag();
    View view =
        new View(
            Frame.of(data, feature.path(), feature.title(), alarm).still(),
            this,
            search,
            tables.stream().map(table -> table.view(search, data.mayChange())).toList());
    return PageRoutes.renewed(request, Response.html(200, Templates.render(data, "feature", view)));
  }

  /** The answer to a {@link Table.Action} that was executed: the browser loads the page again. */
  public static Response again() {
    return Response.empty(302).with("Location", "#");
  }
}
