package io.ringdaemon.feature.pools;

import io.ringdaemon.daemon.config.DaemonConfig;
import io.ringdaemon.daemon.config.HostPort;
import io.ringdaemon.pool.Pool;
import io.ringdaemon.pool.PoolKind;
import io.ringdaemon.pool.PoolLimits;
import io.ringdaemon.proto.PoolEdit;
import io.ringdaemon.proto.PoolRenewal;
import io.ringdaemon.proto.PoolWorker;
import io.ringdaemon.text.Passwords;
import io.ringdaemon.text.Printable;
import io.ringdaemon.time.GoDuration;
import io.ringdaemon.time.LeaseTimes;
import io.ringdaemon.web.api.Json;
import io.ringdaemon.web.http.HttpProblem;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Reads and checks the JSON of requests about pools. Everything that is wrong gets a 400 that names
 * the field. A field that is null counts as missing.
 */
final class PoolBodies {
  static final Duration MAX_STOP_TIME = Duration.ofHours(1);
  private static final Duration DEFAULT_STOP_TIME = Duration.ofSeconds(2);
  private static final List<String> OF_WORKER =
      List.of(
          "incarnation",
          "previous",
          "seen",
          "released",
          "failed",
          "max",
          "lease",
          "stopTime",
          "port",
          "address");

  private static final List<String> OF_CANDIDATE =
      Stream.concat(OF_WORKER.stream(), Stream.of("instance")).toList();

  /** As for the ID of a registration. */
  private static final int MAX_INSTANCE = 256;

  private final JsonNode body;

  private PoolBodies(String json, List<String> fields) {
    this.body = Json.readLarge(json, ObjectNode.class);
    for (String name : body.propertyNames()) {
      if (!fields.contains(name)) {
        throw HttpProblem.invalidParameter(
            shown(name),
            "Unknown field \"%s\". This request has: %s."
                .formatted(shown(name), String.join(", ", fields)));
      }
    }
  }

  static String name(PoolKind kind, String name) {
    if (kind == PoolKind.ELECTION && !DaemonConfig.RING.matcher(name).matches()) {
      throw HttpProblem.invalidParameter(
          "election",
          "Invalid name \"%s\" for an election: use 1 to 128 letters, digits, dots, dashes and underscores, beginning and ending with a letter or digit."
              .formatted(shown(name)));
    }
    if (!PoolLimits.isPoolName(name)) {
      throw HttpProblem.invalidParameter(
          "pool",
          "Invalid name \"%s\" for a pool: use 1 to 128 letters, digits and _ . @ : -, beginning with a letter, digit or _."
              .formatted(shown(name)));
    }
    return name;
  }

  /** A worker with only these two fields. */
  static PoolWorker.Builder worker(String id, String incarnation) {
    if (!PoolLimits.isWorkerId(id)) {
      throw HttpProblem.invalidParameter(
          "id",
          "Invalid ID \"%s\": use up to %d bytes of printable characters."
              .formatted(shown(id), PoolLimits.MAX_ID_BYTES));
    }
    return PoolWorker.newBuilder()
        .setId(id)
        .setIncarnation(incarnation("incarnation", incarnation));
  }

  private static String incarnation(String field, String text) {
    if (!PoolLimits.isIncarnation(text)) {
      throw HttpProblem.invalidParameter(
          field,
          "Give an \"%s\" of 1 to 64 letters, digits, dots, dashes and underscores. Choose it at random."
              .formatted(field));
    }
    return text;
  }

  /** The body of a PUT. */
  static PoolEdit list(String json) {
    var body = new PoolBodies(json, List.of("items", "count"));
    body.requireOneOf("items", "count");
    return body.has("count")
        ? PoolEdit.newBuilder()
            .addAllItems(Pool.numbers((int) body.number("count", 0, PoolLimits.MAX_ITEMS)))
            .build()
        : body.items("items").build();
  }

  /** The body of a PATCH. */
  static PoolEdit change(String json) {
    var body = new PoolBodies(json, List.of("add", "remove"));
    body.requireOneOf("add", "remove");
    return (body.has("add")
            ? body.items("add").setVerb(PoolEdit.Verb.ADD)
            : body.items("remove").clearData().setVerb(PoolEdit.Verb.REMOVE))
        .build();
  }

  static PoolRenewal renewal(
      PoolKind kind, String id, String json, Supplier<String> defaultHost, Duration minLease) {
    var body = new PoolBodies(json, kind == PoolKind.POOL ? OF_WORKER : OF_CANDIDATE);
    long lease = body.millis("lease", LeaseTimes.DEFAULT, LeaseTimes.MIN, LeaseTimes.MAX);
    PoolWorker.Builder worker =
        worker(id, body.text("incarnation"))
            .setLease(Math.max(lease, minLease.toMillis()))
            .setStopTime(body.millis("stopTime", DEFAULT_STOP_TIME, Duration.ZERO, MAX_STOP_TIME))
            .setAddress(body.address(defaultHost))
            .setInstance(body.text("instance"));
    if (!Printable.text(worker.getInstance(), MAX_INSTANCE, '?').equals(worker.getInstance())) {
      throw body.wrong("instance", "the ID of an instance");
    }
    if (body.has("max")) {
      worker.setMax((int) body.number("max", 0, Integer.MAX_VALUE));
    }
    PoolRenewal.Builder renewal = PoolRenewal.newBuilder().setWorker(worker);
    if (!body.text("previous").isEmpty()) {
      renewal.setPrevious(incarnation("previous", body.text("previous")));
    }
    if (body.has("seen")) {
      renewal.setSeen(body.number("seen", 0, Long.MAX_VALUE));
    }
    body.byItem("released", it -> it.isIntegralNumber() && it.canConvertToLong(), "{\"door\": 12}")
        .forEach((item, epoch) -> renewal.putReleased(item, epoch.asLong()));
    body.byItem("failed", JsonNode::isString, "{\"door\": \"timeout\"}")
        .forEach(
            (item, why) ->
                renewal.putFailed(
                    item,
                    Printable.text(
                        Passwords.masked(Printable.text(why.asString(), 2_000, ' ')),
                        PoolLimits.MAX_REASON,
                        ' ')));
    return renewal.build();
  }

  private boolean has(String field) {
    return body.hasNonNull(field);
  }

  private void requireOneOf(String field, String other) {
    if (has(field) == has(other)) {
      throw HttpProblem.invalidParameter(
          field, "Give either \"%s\" or \"%s\".".formatted(field, other));
    }
  }

  private PoolEdit.Builder items(String field) {
    JsonNode given = body.path(field);
    if (!given.isArray() || !given.valueStream().allMatch(PoolBodies::isItem)) {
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
          item(field, entry.isString() ? entry.asString() : entry.path("name").asString());
      String data = entry.path("data").asString("");
      String before = items.putIfAbsent(name, data);
      Optional<String> wrong =
          before != null && !before.equals(data)
              ? Optional.of("It is in the list twice, with different data.")
              : invalidData(data);
      if (wrong.isPresent()) {
        throw HttpProblem.invalidParameter(
            field, "Item %d, \"%s\": %s".formatted(i + 1, shown(name), wrong.get()));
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

  /** Why a text can't be an item's data; empty if it can. */
  static Optional<String> invalidData(String data) {
    return PoolLimits.isData(data)
        ? Optional.empty()
        : Optional.of(
            data.indexOf(0) >= 0
                ? "Its data contains the character NUL, which no command's environment can hold."
                : "Its data has %d bytes, but the limit is %d."
                    .formatted(
                        data.getBytes(StandardCharsets.UTF_8).length, PoolLimits.MAX_DATA_BYTES));
  }

  private static String item(String field, String name) {
    if (!PoolLimits.isItem(name)) {
      throw HttpProblem.invalidParameter(field, invalidItem(name));
    }
    return name;
  }

  static String invalidItem(String name) {
    return "Invalid item \"%s\": use 1 to %d bytes of printable characters, without spaces at the ends, and not \".\" or \"..\"."
        .formatted(shown(name), PoolLimits.MAX_ITEM_BYTES);
  }

  private Map<String, JsonNode> byItem(String field, Predicate<JsonNode> valid, String example) {
    JsonNode given = body.path(field);
    if (has(field)
        && !(given.isObject()
            && given.size() <= PoolLimits.MAX_RELEASED
            && given.valueStream().allMatch(valid))) {
      throw wrong(
          field,
          "an object such as %s, with at most %d items"
              .formatted(example, PoolLimits.MAX_RELEASED));
    }
    return given
        .propertyStream()
        .collect(Collectors.toMap(it -> item(field, it.getKey()), Map.Entry::getValue));
  }

  /** {@code host:port}; only the host without a port; empty without either. */
  private String address(Supplier<String> defaultHost) {
    String given = text("address");
    String host = given.isEmpty() ? "" : HostPort.host(given);
    if (!given.isEmpty() && !HostPort.isHost(host)) {
      throw wrong("address", "a name or IP address, and give the port in \"port\"");
    }
    return has("port")
        ? new HostPort(host.isEmpty() ? defaultHost.get() : host, (int) number("port", 1, 65_535))
            .toString()
        : host;
  }

  /** Empty if it is missing. */
  private String text(String field) {
    if (has(field) && !body.path(field).isString()) {
      throw wrong(field, "a text");
    }
    return has(field) ? body.path(field).asString() : "";
  }

  private long number(String field, long min, long max) {
    JsonNode value = body.path(field);
    if (!value.isIntegralNumber()
        || !value.canConvertToLong()
        || value.asLong() < min
        || value.asLong() > max) {
      throw wrong(
          field,
          max > 65_535
              ? "a whole number that isn't negative"
              : "a whole number from %d to %d".formatted(min, max));
    }
    return value.asLong();
  }

  private long millis(String field, Duration usual, Duration min, Duration max) {
    if (!has(field)) {
      return usual.toMillis();
    }
    return duration(body.path(field).isValueNode() ? body.path(field).asString() : "", min, max)
        .orElseThrow(
            () ->
                wrong(
                    field,
                    "a duration from %s to %s"
                        .formatted(GoDuration.print(min), GoDuration.print(max))))
        .toMillis();
  }

  /** Empty unless {@code text} is a duration or a number of seconds within the limits. */
  static Optional<Duration> duration(String text, Duration min, Duration max) {
    return GoDuration.parse(text.matches("[0-9.]+") ? text + "s" : text)
        .filter(it -> it.compareTo(min) >= 0 && it.compareTo(max) <= 0);
  }

  private static String shown(String text) {
    return Printable.text(
        Passwords.masked(text.substring(0, Math.min(text.length(), 2_000))), 80, '?');
  }

  private HttpProblem wrong(String field, String expected) {
    return HttpProblem.invalidParameter(
        field,
        "Invalid %s %s: use %s.".formatted(field, shown(body.path(field).toString()), expected));
  }
}
