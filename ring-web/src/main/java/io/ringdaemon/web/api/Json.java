package io.ringdaemon.web.api;

import io.ringdaemon.web.http.HttpProblem;
import io.ringdaemon.web.http.Response;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.json.JsonFactory;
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
    return read(MAPPER, body, shape);
  }

  /** The same for a body that may be large. As objects, its tokens take many times their bytes. */
  public static <T> T readLarge(String body, Class<T> shape) {
    return read(Limited.MAPPER, body, shape);
  }

  /** Made on first use. */
  private static final class Limited {
    /** Three times what the longest list of a pool has. */
    private static final int MAX_TOKENS = 200_000;

    static final JsonMapper MAPPER =
        JsonMapper.builder(
                JsonFactory.builder()
                    .streamReadConstraints(
                        StreamReadConstraints.builder().maxTokenCount(MAX_TOKENS).build())
                    .build())
            .build();
  }

  private static <T> T read(JsonMapper mapper, String body, Class<T> shape) {
    try {
      T value = mapper.readValue(body, shape);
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
