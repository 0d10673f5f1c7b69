package io.ringdaemon.feature.workers;

import io.ringdaemon.pool.internal.Cause;
import io.ringdaemon.pool.internal.PoolEvent;
import io.ringdaemon.web.api.Json;
import io.ringdaemon.web.http.Response;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The events of a pool or an election in the API. {@code ring}: the one that keeps it. */
public record EventsJson(String ring, List<Event> events) {
  /** See {@link PoolEvent}. */
  public record Event(
      String at,
      String since,
      String kind,
      @Nullable String cause,
      long count,
      List<String> workers,
      @Nullable String host,
      @Nullable String by,
      String text) {}

  /** Throws a problem if there is no pool or election with this name. */
  public static Response response(PoolRing ring, String name) {
    return Json.response(
        200,
        new EventsJson(
            ring.name(), ring.named(name).events().stream().map(EventsJson::json).toList()));
  }

  private static Event json(PoolEvent event) {
    return new Event(
        Json.time(event.at()),
        Json.time(event.since()),
        event.kind().word(),
        event.cause().map(Cause::word).orElse(null),
        event.count(),
        event.workers(),
        Json.orNull(event.host()),
        Json.orNull(event.actor()),
        event.text());
  }
}
