package io.ringdaemon.feature.pools;

import com.google.protobuf.ByteString;
import io.ringdaemon.feature.workers.ItemChecks;
import io.ringdaemon.pool.Pool;
import io.ringdaemon.pool.PoolLimits;
import io.ringdaemon.proto.PoolEdit;
import io.ringdaemon.web.api.JsonBody;
import io.ringdaemon.web.http.Body;
import io.ringdaemon.web.http.HttpProblem;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import tools.jackson.databind.JsonNode;

/**
 * Reads and checks the JSON that sets or changes the list or the settings of a pool.
 *
 * @param ifMatch the same as the header {@code If-Match}
 */
record ListBody(PoolEdit edit, Optional<String> ifMatch) {
  private static final Map<String, PoolEdit.Verb> VERBS =
      Map.of(
          "add",
          PoolEdit.Verb.ADD,
          "remove",
          PoolEdit.Verb.REMOVE,
          "restart",
          PoolEdit.Verb.RESTART);

  /** The body of a POST. Workers may send it, so it has no settings. */
  static ListBody creation(Body.Bytes json) {
    return wholeList(read(json, List.of("items", "count", "ifMatch")));
  }

  /** The body of a PUT. */
  static ListBody list(Body.Bytes json) {
    var body = read(json, List.of("items", "count", "settings", "ifMatch"));
    return body.has("settings") && !body.has("items") && !body.has("count")
        ? noItems(body)
        : wholeList(body);
  }

  private static ListBody noItems(JsonBody body) {
    return of(body, PoolEdit.newBuilder().setVerb(PoolEdit.Verb.ADD));
  }

  boolean hasOnlySettings() {
    return edit.hasSettings() && edit.getVerb() == PoolEdit.Verb.ADD && edit.getItemsCount() == 0;
  }

  private static ListBody wholeList(JsonBody body) {
    body.requireOneOf("items", "count");
    return of(
        body,
        body.has("count")
            ? PoolEdit.newBuilder()
                .addAllItems(
                    Pool.numbers(
                        body.number("count", 0, PoolLimits.MAX_ITEMS).orElseThrow().intValue()))
            : items(body, "items"));
  }

  /** The body of a PATCH. */
  static ListBody change(Body.Bytes json) {
    var body = read(json, List.of("add", "remove", "restart", "settings", "ifMatch"));
    var given = VERBS.entrySet().stream().filter(it -> body.has(it.getKey())).toList();
    if (given.isEmpty() && body.has("settings")) {
      return noItems(body);
    }
    if (body.has("restart") && body.has("settings")) {
      throw HttpProblem.invalidParameter("settings", "Give either \"restart\" or \"settings\".");
    }
    if (given.size() != 1) {
      throw HttpProblem.invalidParameter(
          "add", "Give one of \"add\", \"remove\" and \"restart\", or \"settings\".");
    }
    PoolEdit.Builder edit =
        items(body, given.getFirst().getKey()).setVerb(given.getFirst().getValue());
    return of(body, body.has("add") ? edit : edit.clearData());
  }

  private static JsonBody read(Body.Bytes json, List<String> fields) {
    try {
      return JsonBody.read(json, fields);
    } catch (HttpProblem problem) {
      // The parser's message may quote a password, and would be written to the audit log.
      throw problem.type().endsWith("invalid-body")
          ? HttpProblem.badRequest(
                  "The request body isn't a valid JSON object, or has too many values. Send one with the field \"%s\". For other formats, use \"ring-daemon pool NAME --items=FILE\"."
                      .formatted(fields.getFirst()))
              .ofType("invalid-body")
          : problem;
    }
  }

  private static ListBody of(JsonBody body, PoolEdit.Builder edit) {
    // An empty text is refused, because it may be a variable that wasn't set.
    Optional<String> tag = body.text("ifMatch").filter(it -> it.matches("\"?\\w{1,64}\"?"));
    if (body.has("ifMatch") && tag.isEmpty()) {
      throw body.wrong("ifMatch", "the list's ETag");
    }
    if (body.has("settings")) {
      edit.setSettings(SettingsJson.read(body));
    }
    return new ListBody(edit.build(), tag.map(it -> it.replace("\"", "")));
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
        .ifPresent(why -> {
          throw new HttpProblem(422, why).ofType("pool-full");
        });
    PoolEdit.Builder edit = PoolEdit.newBuilder().addAllItems(items.keySet());
    if (!items.values().stream().allMatch(String::isEmpty)) {
      // The data is added as bytes, because strings can take twice the memory.
      items.values().forEach(data -> edit.addDataBytes(ByteString.copyFromUtf8(data)));
    }
    return edit;
  }

  private static boolean isItem(JsonNode entry) {
    return entry.isString()
        || (entry.path("name").isString()
            && entry.size() == (entry.has("data") ? 2 : 1)
            && (!entry.hasNonNull("data") || entry.path("data").isString()));
  }
}
