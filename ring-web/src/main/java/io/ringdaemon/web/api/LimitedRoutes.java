package io.ringdaemon.web.api;

import io.ringdaemon.ring.Ring;
import io.ringdaemon.web.DaemonState;
import io.ringdaemon.web.http.Request;
import io.ringdaemon.web.http.Router;
import java.util.List;

/**
 * The routes of this API that an account with prefixes may use. Metrics, and pages other than the
 * manual, show all names, so they aren't among them.
 */
final class LimitedRoutes {
  private LimitedRoutes() {}

  /** Must be called after all routes are added. */
  static void admit(Router router, DaemonState state) {
    router.admitLimited("/version|/api/v1/openapi.json|/problems/.*", request -> {});
    router.admitLimited(
        "/api|/README.md|/CHANGELOG.md|/LICENSE|/clients/README.md|/docs/.*|/assets/.*",
        request -> {});
    router.admitLimited(
        "/api/v1/(health|rings|elections|pools|jobs)",
        request -> {}); // their handlers leave out other names
    for (String kind : List.of("election", "pool", "job")) {
      router.admitLimited(
          "/api/v1/" + kind + "s/.*", request -> request.checkName(kind, request.pathParam(kind)));
    }
    router.admitLimited(
        "/api/v1/rings/\\{name}(?!/voters|/targets|/leader/lease).*",
        request -> checkRing(request, state));
  }

  private static void checkRing(Request request, DaemonState state) {
    String name = request.pathParam("name");
    request.checkName("ring", name);
    if (state.view(name).filter(ring -> !shows(request, ring)).isPresent()) {
      throw request.beyondLimit("a ring of daemons");
    }
  }

  /** A ring of daemons belongs to all teams, even if its name has a team's prefix. */
  static boolean shows(Request request, Ring ring) {
    return !request.isLimited()
        || (ring.options().isOfApplications() && request.mayUse(ring.name()));
  }
}
