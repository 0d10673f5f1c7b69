package io.ringdaemon.daemon.console;

import io.ringdaemon.text.Printable;
import java.util.ArrayList;
import java.util.List;
import tools.jackson.databind.JsonNode;

/**
 * A response of the daemon.
 *
 * @param body missing when the answer has none
 * @param index the daemon's counter of changes, empty if it sent none
 * @param advice what to do about a refused credential; otherwise empty
 */
public record Answer(int status, JsonNode body, String index, String advice) {
  public boolean ok() {
    return status < 300;
  }

  public boolean absent() {
    return status == 404;
  }

  /** Whether the daemon has refused with this type of problem, such as {@code unknown-ring}. */
  public boolean isProblem(String type) {
    return !ok() && body.path("type").asString("").endsWith("/" + type);
  }

  /**
   * Whether the daemon has done nothing, because it is starting. Other 503s don't promise that.
   * Until its routes are ready, a daemon's answer has no type, so only the detail tells.
   */
  boolean starting() {
    return status == 503
        && (isProblem("starting")
            || body.path("detail").asString("").equals("this daemon is starting"));
  }

  /** This answer, or the daemon's refusal as this command's failure. */
  public Answer orFail() {
    if (ok()) {
      return this;
    }
    throw new CommandFailure(
        status == 400 ? ExitCode.USAGE : ExitCode.NO, problem(), status >= 500);
  }

  /** Why the daemon refused. */
  public String problem() {
    if (isProblem("unknown-ring")) {
      List<String> rings = new ArrayList<>();
      body.path("rings").forEach(ring -> rings.add(ring.asString("")));
      return Printable.text(
          rings.isEmpty()
              ? "There's no such ring. This daemon has none of that kind."
              : "There's no such ring. This daemon has: " + String.join(", ", rings) + ".");
    }
    String detail = body.path("detail").asString("");
    String title = body.path("title").asString("");
    String told = detail.isEmpty() ? title : detail;
    String hint = advice.isEmpty() ? "" : " " + advice;
    return Printable.text(
        told.isEmpty() ? "The daemon answered with status " + status + "." + hint : told + hint);
  }
}
