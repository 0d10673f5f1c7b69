package io.ringdaemon.web.page;

import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Operation;
import io.ringdaemon.text.PercentEncoding;
import io.ringdaemon.web.health.Status;
import io.ringdaemon.web.http.Params;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * What a ring page shows. Everything is in its address, so that it can be shared.
 *
 * @param page of the table, from 1
 * @param text part of an id or address
 * @param zone a zone, {@code -} for instances without one, or empty for all
 * @param status a {@link Status}, {@code problems}, or empty for all
 * @param sort a column, after {@code -} for descending order; empty: problems first
 * @param tokens whether the circle shows single tokens
 */
record RingQuery(
    String key,
    Operation operation,
    int page,
    String text,
    String zone,
    String status,
    String sort,
    boolean tokens) {
  static final String NO_ZONE = "-";
  private static final int MAX_KEY = 4096;
  private static final int MAX = 300;

  static RingQuery of(Params query) {
    return new RingQuery(
        cut(query.text("key"), MAX_KEY),
        Operation.named(query.text("operation")).orElse(Operation.LIVE),
        page(query.text("page")),
        cut(query.text("q").strip(), MAX),
        cut(query.text("zone"), MAX),
        cut(query.text("status"), MAX),
        cut(query.text("sort"), MAX),
        query.text("circle").equals("tokens"));
  }

  private static String cut(String text, int most) {
    return text.length() > most ? text.substring(0, most) : text;
  }

  private static int page(String text) {
    return text.matches("[1-9][0-9]{0,5}") ? Integer.parseInt(text) : 1;
  }

  boolean filters() {
    return !text.isEmpty() || !zone.isEmpty() || !status.isEmpty();
  }

  boolean matches(Instance instance) {
    return matchesTextAndZone(instance)
        && (status.isEmpty()
            || (status.equals(Status.PROBLEMS)
                ? Status.of(instance).isProblem()
                : Status.of(instance).word().equals(status)));
  }

  boolean matchesTextAndZone(Instance instance) {
    return (text.isEmpty() || new Search(text).finds(searched(instance)))
        && (zone.isEmpty() || instance.zone().equals(zone.equals(NO_ZONE) ? "" : zone));
  }

  private static String searched(Instance instance) {
    return String.join(
        "\n",
        instance.id(),
        instance.desc().addr(),
        instance.zone(),
        instance.desc().registrant().isPresent() ? instance.host() : "",
        InstanceRow.labels(instance),
        Status.of(instance).word(),
        instance.health().detail(),
        instance.desc().readOnly().on() ? "read-only" : "");
  }

  private Map<String, String> settings() {
    Map<String, String> settings = new LinkedHashMap<>();
    settings.put("key", key);
    settings.put("operation", operation.equals(Operation.LIVE) ? "" : operation.name());
    settings.put("q", text);
    settings.put("zone", zone);
    settings.put("status", status);
    settings.put("sort", sort);
    settings.put("circle", tokens ? "tokens" : "");
    return settings;
  }

  /** Settings that a form without the named fields must send along. */
  Map<String, String> hidden(String... fields) {
    Map<String, String> hidden = settings();
    hidden.keySet().removeAll(List.of(fields));
    hidden.values().removeIf(String::isEmpty);
    return hidden;
  }

  /** The address of page 1 of the same view with other settings, given as names and values. */
  String but(String... changes) {
    Map<String, String> settings = settings();
    for (int i = 0; i < changes.length; i += 2) {
      settings.put(changes[i], changes[i + 1]);
    }
    StringBuilder query = new StringBuilder("?");
    settings.forEach((name, value) -> {
      if (!value.isEmpty()) {
        query.append(query.length() == 1 ? "" : "&").append(name).append('=');
        query.append(PercentEncoding.encode(value));
      }
    });
    return query.toString();
  }
}
