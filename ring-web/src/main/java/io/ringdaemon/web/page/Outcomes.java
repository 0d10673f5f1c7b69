package io.ringdaemon.web.page;

import io.ringdaemon.collect.BoundedMap;
import io.ringdaemon.web.Snapshot;
import io.ringdaemon.web.http.Request;
import io.ringdaemon.web.http.Response;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/**
 * Keeps the result of a form for the page that follows it. That page's address has only a number,
 * so a link can't make it claim anything.
 *
 * <p><b>Bounds:</b> the last hundred. <b>Threading:</b> any thread.
 */
final class Outcomes {
  /** The field of the query that has the number. */
  static final String FIELD = "done";

  private static final int MAX = 100;

  /** After this time, the page itself says better how things stand. */
  private static final Duration SHOWN = Duration.ofMinutes(1);

  private record Kept(Instant at, Function<Snapshot, Outcome> outcome) {}

  private final Map<String, Kept> last = BoundedMap.fifo(MAX);
  private long number;

  /** Whether a form comes from one of this daemon's pages, and not from a program. */
  static boolean isFromPage(Request request) {
    return request.form().text("from").equals("page");
  }

  /**
   * The answer to a form. A browser goes back to the page that the form was posted to, which then
   * shows the outcome.
   */
  Response answer(Request request, Instant now, Function<Snapshot, Outcome> outcome) {
    String location =
        isFromPage(request)
            ? Address.of("", request.query()).with(FIELD, add(now, outcome)).href()
            : "#";
    return Response.empty(302).with("Location", location);
  }

  private synchronized String add(Instant now, Function<Snapshot, Outcome> outcome) {
    number = Math.max(number + 1, now.toEpochMilli()); // so that a restart repeats no number
    last.put(Long.toString(number), new Kept(now, outcome));
    return Long.toString(number);
  }

  private synchronized Optional<Kept> kept(String id) {
    return Optional.ofNullable(last.get(id));
  }

  /** The outcome that the address of a page names. */
  Optional<Outcome> shown(Request request, Snapshot now) {
    return kept(request.query().text(FIELD))
        .filter(it -> it.at.plus(SHOWN).isAfter(now.node().now()))
        .map(it -> it.outcome.apply(now));
  }
}
