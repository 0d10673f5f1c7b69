package io.ringdaemon.web.api;

import io.ringdaemon.web.DaemonState;
import io.ringdaemon.web.http.ErrorPage;
import io.ringdaemon.web.http.HttpProblem;
import io.ringdaemon.web.http.Request;
import io.ringdaemon.web.http.Response;
import io.ringdaemon.web.page.BarePage;
import io.ringdaemon.web.page.ProblemPage;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Errors: {@code application/problem+json} (RFC 9457) for programs, a page for people. Without a
 * credential, the page shows nothing about this node.
 */
final class Problems implements ErrorPage {
  /** Headings of the pages. */
  private static final Map<Integer, String> TITLES =
      Map.ofEntries(
          Map.entry(400, "Bad request"),
          Map.entry(401, "Sign in required"),
          Map.entry(403, "Not allowed"),
          Map.entry(404, "Not found"),
          Map.entry(405, "Method not allowed"),
          Map.entry(408, "Request timed out"),
          Map.entry(409, "Conflict"),
          Map.entry(412, "Ring has changed"),
          Map.entry(413, "Request too large"),
          Map.entry(421, "Unknown host name"),
          Map.entry(429, "Too many sign-in attempts"),
          Map.entry(500, "Internal error"),
          Map.entry(503, "Unavailable"),
          Map.entry(504, "Timed out"));

  private static final String IN_A_BROWSER =
      " Reload this page and enter the token as the password, with any user name.";

  private final DaemonState state;

  Problems(DaemonState state) {
    this.state = state;
  }

  @Override
  public Response of(Request request, HttpProblem problem) {
    String title = TITLES.getOrDefault(problem.status(), "Error " + problem.status());
    String detail = problem.detail() + (problem.status() == 401 ? IN_A_BROWSER : "");
    return (request.accepts("text/html")
            ? Response.html(
                problem.status(),
                request.mayRead()
                    ? ProblemPage.render(
                        state.snapshot(),
                        request,
                        problem.status(),
                        title,
                        detail,
                        back(request, problem))
                    : BarePage.render(title, detail))
            : Response.of(problem.status(), "application/problem+json", json(problem)))
        .with(problem.headers());
  }

  /** The page that the reader came from, or else the page of the ring, or the overview. */
  private static String back(Request request, HttpProblem problem) {
    boolean ring = request.path().endsWith("/ring") && !problem.type().equals("unknown-ring");
    return request.previousPage().orElse(ring ? request.path() : "/");
  }

  private static String json(HttpProblem problem) {
    Map<String, Object> members = new LinkedHashMap<>();
    members.put("type", problem.type().isEmpty() ? "about:blank" : "/problems/" + problem.type());
    members.put("title", Response.reason(problem.status()));
    members.put("status", problem.status());
    members.put("detail", problem.detail());
    members.putAll(problem.facts());
    return Json.write(members) + "\n";
  }
}
