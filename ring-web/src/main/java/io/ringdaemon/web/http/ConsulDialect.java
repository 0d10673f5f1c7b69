package io.ringdaemon.web.http;

/**
 * Consul's conventions, which hold for paths below {@code /v1/}. Errors are a line of text there.
 */
public final class ConsulDialect implements ErrorPage {
  private final ErrorPage others;

  /** {@code others}: for all other paths. */
  public ConsulDialect(ErrorPage others) {
    this.others = others;
  }

  public static boolean appliesTo(String path) {
    return path.startsWith("/v1/");
  }

  /** The status that asks a client to try again. Those of Consul do so only after 500. */
  static int busyStatus(String path) {
    return appliesTo(path) ? 500 : 503;
  }

  @Override
  public Response of(Request request, HttpProblem problem) {
    if (!appliesTo(request.path())) {
      return others.of(request, problem);
    }
    return switch (problem.status()) {
      case 401, 403 -> Response.text(403, "Permission denied: " + problem.detail());
      case 404 -> Response.text(404, "Invalid URL path: not a recognized HTTP API endpoint");
      case 405 ->
          Response.text(405, "method " + request.method() + " not allowed").with(problem.headers());
      case 504 ->
          Response.text(500, "rpc error making call: " + problem.detail()).with("Retry-After", "1");
      default -> Response.text(problem.status(), problem.detail()).with(problem.headers());
    };
  }
}
