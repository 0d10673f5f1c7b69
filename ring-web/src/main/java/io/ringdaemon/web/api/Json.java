package io.ringdaemon.web.api;

import io.ringdaemon.web.http.Body;
import io.ringdaemon.web.http.HttpProblem;
import io.ringdaemon.web.http.Response;
import java.io.ByteArrayInputStream;
import java.io.InputStreamReader;
import java.io.Reader;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.StreamWriteFeature;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.core.util.ByteArrayBuilder;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectWriter;
import tools.jackson.databind.json.JsonMapper;

/** Records to JSON and back. */
public final class Json {
  private static final JsonMapper MAPPER = JsonMapper.builder().build();
  private static final ObjectWriter KEEPS_OPEN =
      MAPPER.writer().without(StreamWriteFeature.AUTO_CLOSE_TARGET);

  private Json() {}

  static String write(Object value) {
    return MAPPER.writeValueAsString(value);
  }

  static JsonNode tree(String text) {
    return MAPPER.readTree(text);
  }

  public static Response response(int status, Object value) {
    return Response.of(status, "application/json", bytes("", value, "\n"));
  }

  /** The value between two texts. It never is a string, which could take twice the memory. */
  static Body.Bytes bytes(String before, Object value, String after) {
    ByteArrayBuilder bytes = new ByteArrayBuilder();
    bytes.write(before.getBytes(StandardCharsets.UTF_8));
    KEEPS_OPEN.writeValue(bytes, value);
    bytes.write(after.getBytes(StandardCharsets.UTF_8));
    return new Body.Bytes(bytes.toByteArray());
  }

  /**
   * A successful answer with a list of any length, which is written item by item.
   *
   * @param frame the answer with an empty list. That must be its last list
   * @param json makes the JSON of an item
   */
  public static <T> Response withList(Object frame, List<T> items, Function<T, ?> json) {
    return Response.ofAnySize(
        "application/json",
        new JsonList<>(MAPPER.writer(), MAPPER.valueToTree(frame), items, json, "\n"));
  }

  /** A body as {@code shape}; 400 when it isn't. */
  public static <T> T read(String body, Class<T> shape) {
    return read(() -> MAPPER.readValue(body, shape));
  }

  /** The same for a body that may be large. As objects, its tokens take many times their bytes. */
  public static <T> T readLarge(Body.Bytes body, Class<T> shape) {
    Reader text =
        new InputStreamReader(new ByteArrayInputStream(body.array()), StandardCharsets.UTF_8);
    return read(() -> Limited.MAPPER.readValue(text, shape));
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

  private static <T> T read(Supplier<@Nullable T> parser) {
    try {
      T value = parser.get();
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
