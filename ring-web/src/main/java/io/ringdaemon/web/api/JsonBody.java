package io.ringdaemon.web.api;

import io.ringdaemon.text.Passwords;
import io.ringdaemon.text.Printable;
import io.ringdaemon.time.GoDuration;
import io.ringdaemon.web.http.Body;
import io.ringdaemon.web.http.HttpProblem;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Reads and checks the fields of a request's JSON object. Everything that is wrong gets a 400 that
 * names the field. A field that is null counts as missing.
 */
public final class JsonBody {
  private static final int MAX_PORT = 65_535;

  private final JsonNode body;

  private JsonBody(JsonNode body) {
    this.body = body;
  }

  /** Refuses every field that isn't one of {@code fields}. */
  public static JsonBody read(String json, List<String> fields) {
    return read(Body.Bytes.of(json), fields);
  }

  /** The same for a body that is too large to be made a string first. */
  public static JsonBody read(Body.Bytes json, List<String> fields) {
    JsonNode body = Json.readLarge(json, ObjectNode.class);
    for (String name : body.propertyNames()) {
      if (!fields.contains(name)) {
        throw HttpProblem.invalidParameter(
            shown(name),
            "Unknown field \"%s\". This request has: %s."
                .formatted(shown(name), String.join(", ", fields)));
      }
    }
    return new JsonBody(body);
  }

  public boolean has(String field) {
    return body.hasNonNull(field);
  }

  /** The value as it was sent, for lists and objects. */
  public JsonNode get(String field) {
    return body.path(field);
  }

  public void requireOneOf(String field, String other) {
    if (has(field) == has(other)) {
      throw HttpProblem.invalidParameter(
          field, "Give either \"%s\" or \"%s\".".formatted(field, other));
    }
  }

  /** Empty if it is missing, or an empty text. */
  public Optional<String> text(String field) {
    if (has(field) && !get(field).isString()) {
      throw wrong(field, "a text");
    }
    return Optional.of(has(field) ? get(field).asString() : "").filter(text -> !text.isEmpty());
  }

  public Optional<Long> number(String field, long min, long max) {
    if (!has(field)) {
      return Optional.empty();
    }
    JsonNode value = get(field);
    if (!value.isIntegralNumber()
        || !value.canConvertToLong()
        || value.asLong() < min
        || value.asLong() > max) {
      throw wrong(
          field,
          max > MAX_PORT
              ? "a whole number that isn't negative"
              : "a whole number from %d to %d".formatted(min, max));
    }
    return Optional.of(value.asLong());
  }

  /**
   * A number from 1 to {@code max}. It may be in quotes, as it comes from an environment variable.
   */
  public Optional<Integer> setting(String field, int max) {
    if (!has(field)) {
      return Optional.empty();
    }
    String digits = scalar(field);
    if (!digits.matches("[1-9][0-9]{0,8}") || Integer.parseInt(digits) > max) {
      throw wrong(field, "a whole number from 1 to " + max);
    }
    return Optional.of(Integer.parseInt(digits));
  }

  public Optional<Integer> port() {
    return setting("port", MAX_PORT);
  }

  /** A text or number as text; empty for a list or an object. */
  private String scalar(String field) {
    return get(field).isValueNode() ? get(field).asString() : "";
  }

  public Optional<Duration> duration(String field, Duration min, Duration max) {
    if (!has(field)) {
      return Optional.empty();
    }
    return Optional.of(
        parseDuration(scalar(field), min, max)
            .orElseThrow(() ->
                wrong(
                    field,
                    "a duration from %s to %s"
                        .formatted(GoDuration.print(min), GoDuration.print(max)))));
  }

  /** Empty unless {@code text} is a duration or a number of seconds within the limits. */
  public static Optional<Duration> parseDuration(String text, Duration min, Duration max) {
    return GoDuration.parse(text.matches("[0-9.]+") ? text + "s" : text)
        .filter(it -> it.compareTo(min) >= 0 && it.compareTo(max) <= 0);
  }

  /** A part of a request as a message may repeat it: short, printable and without a password. */
  public static String shown(String text) {
    return Printable.text(
        Passwords.masked(text.substring(0, Math.min(text.length(), 2_000))), 80, '?');
  }

  public HttpProblem wrong(String field, String expected) {
    return HttpProblem.invalidParameter(
        field, "Invalid %s %s: use %s.".formatted(field, shown(get(field).toString()), expected));
  }
}
