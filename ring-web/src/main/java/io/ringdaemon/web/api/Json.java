package io.ringdaemon.web.api;

import io.ringdaemon.web.http.HttpProblem;
import io.ringdaemon.web.http.Response;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Records to JSON and back. */
public final class Json {
  private static final JsonMapper MAPPER = JsonMapper.builder().build();

  private Json() {}

  static String write(Object value) {
    return MAPPER.writeValueAsString(value);
  }

  static JsonNode tree(String text) {
    return MAPPER.readTree(text);
  }

  public static Response response(int status, Object value) {
    return Response.json(status, write(value) + "\n");
  }

  /** A body as {@code shape}; 400 when it isn't. */
  public static <T> T read(String body, Class<T> shape) {
    try {
      T value = MAPPER.readValue(body, shape);
      if (value == null) {
        throw malformed("it is null");
      }
      return value;
    } catch (JacksonException e) {
      throw malformed(String.valueOf(e.getOriginalMessage()));
    }
  }

  private static HttpProblem malformed(String why) {
    return HttpProblem.badRequest("The request body isn't the expected JSON: " + why)
        .ofType("invalid-body");
  }

  /** Null for an empty text: the API's way to say that there is none. */
  public static @Nullable String orNull(String text) {
    return text.isEmpty() ? null : text;
  }

  /** RFC 3339 in UTC, to the millisecond. */
  public static String time(Instant moment) {
    return moment.truncatedTo(ChronoUnit.MILLIS).toString();
  }
}
