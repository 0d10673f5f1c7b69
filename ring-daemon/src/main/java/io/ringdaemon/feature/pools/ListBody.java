package io.ringdaemon.feature.pools;

import io.ringdaemon.feature.workers.ItemChecks;
import io.ringdaemon.pool.Pool;
import io.ringdaemon.pool.PoolLimits;
import io.ringdaemon.proto.PoolEdit;
import io.ringdaemon.web.api.JsonBody;
import io.ringdaemon.web.http.HttpProblem;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import tools.jackson.databind.JsonNode;

/** Reads and checks the JSON that sets or changes the list of a pool. */
final class ListBody {
  private ListBody() {}

  /** The body of a PUT. */
  static PoolEdit list(String json) {
    var body = JsonBody.read(json, List.of("items", "count"));
    body.requireOneOf("items", "count");
    return body.has("count")
        ? PoolEdit.newBuilder()
            .addAllItems(
                Pool.numbers(
                    body.number("count", 0, PoolLimits.MAX_ITEMS).orElseThrow().intValue()))
            .build()
        : items(body, "items").build();
  }

  /** The body of a PATCH. */
  static PoolEdit change(String json) {
    var body = JsonBody.read(json, List.of("add", "remove"));
    body.requireOneOf("add", "remove");
    return (body.has("add")
            ? items(body, "add").setVerb(PoolEdit.Verb.ADD)
            : items(body, "remove").clearData().setVerb(PoolEdit.Verb.REMOVE))
        .build();
  }

  private static PoolEdit.Builder items(JsonBody body, String field) {
    JsonNode given = body.get(field);
    if (!given.isArray() || !given.valueStream().allMatch(ListBody::isItem)) {
      throw HttpProblem.invalidParameter(
          field,
          "Invalid %s: use a list of texts, such as [\"door\", \"yard\"], or of objects with the texts \"name\" and \"data\"."
              .formatted(field));
    }
    Map<String, String> items = new LinkedHashMap<>();
    long bytes = 0;
    for (int i = 0; i < given.size(); i++) {
      JsonNode entry = given.get(i);
      String name =
          ItemChecks.requireName(
              field, entry.isString() ? entry.asString() : entry.path("name").asString());
      String data = entry.path("data").asString("");
      String before = items.putIfAbsent(name, data);
      Optional<String> wrong =
          before != null && !before.equals(data)
              ? Optional.of("It is in the list twice, with different data.")
              : ItemChecks.invalidData(data);
      if (wrong.isPresent()) {
        throw HttpProblem.invalidParameter(
            field, "Item %d, \"%s\": %s".formatted(i + 1, JsonBody.shown(name), wrong.get()));
      }
      bytes += before == null ? (name + data).getBytes(StandardCharsets.UTF_8).length : 0;
    }
    PoolLimits.tooLong(items.size(), bytes)
        .ifPresent(
            why -> {
              throw new HttpProblem(422, why).ofType("pool-full");
            });
    PoolEdit.Builder edit = PoolEdit.newBuilder().addAllItems(items.keySet());
    return items.values().stream().allMatch(String::isEmpty)
        ? edit
        : edit.addAllData(items.values());
  }

  private static boolean isItem(JsonNode entry) {
    return entry.isString()
        || (entry.path("name").isString()
            && entry.size() == (entry.has("data") ? 2 : 1)
            && (!entry.hasNonNull("data") || entry.path("data").isString()));
  }
}
