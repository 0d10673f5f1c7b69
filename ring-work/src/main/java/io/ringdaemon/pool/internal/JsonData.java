package io.ringdaemon.pool.internal;

import com.google.protobuf.ByteString;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.StreamReadFeature;
import tools.jackson.core.TokenStreamFactory;
import tools.jackson.core.exc.StreamReadException;
import tools.jackson.core.json.JsonFactory;

/**
 * Reads and compares the data of items as JSON (RFC 8259): the order of fields, spaces, escapes and
 * the spelling of numbers don't count. Data that isn't an object or array, or that repeats a field,
 * is compared as text. Pure.
 *
 * <p>The clients' reader won't do, because it would hide real changes: it rounds numbers to
 * doubles, and drops a repeated field.
 */
final class JsonData {
  private static final int MAX_DEPTH = 64;

  /** A number with more zeros keeps its exponent as text. */
  private static final int MAX_ZEROS = 20;

  /** A longer one would make a number that takes much time and memory to write out. */
  private static final Pattern LONG_EXPONENT = Pattern.compile("[eE][+-]?\\d{5}");

  private static final JsonFactory JSON =
      JsonFactory.builder()
          .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
          .disable(
              TokenStreamFactory.Feature.CANONICALIZE_PROPERTY_NAMES) // it would keep users' names
          .streamReadConstraints(StreamReadConstraints.builder().maxNestingDepth(MAX_DEPTH).build())
          .build();

  private JsonData() {}

  /** Whether these are different texts with the same meaning. */
  static boolean isRespelled(ByteString one, ByteString other) {
    return !one.equals(other)
        && mayBeJson(one)
        && mayBeJson(other)
        && same(one.toStringUtf8(), other.toStringUtf8());
  }

  /** Spares plain texts an exception each, which would hold up the leader's loop in a long list. */
  private static boolean mayBeJson(ByteString text) {
    return !text.isEmpty() && "{[ \t\r\n".indexOf(text.byteAt(0)) >= 0;
  }

  static boolean same(String one, String other) {
    return one.equals(other) || meaning(one).equals(meaning(other));
  }

  /** A new map; empty unless the text is an object. */
  @SuppressWarnings("unchecked") // value() makes no other maps
  static Optional<Map<String, Object>> fields(String text) {
    return text.stripLeading().startsWith("{") && meaning(text) instanceof Map<?, ?> fields
        ? Optional.of((Map<String, Object>) fields)
        : Optional.empty();
  }

  /**
   * A string or number of {@link #fields} as text: "" if it is missing or null, or the name is "".
   * Empty for any other value.
   */
  static Optional<String> scalar(Map<String, Object> fields, String name) {
    Object value =
        name.isEmpty() ? JsonToken.VALUE_NULL : fields.getOrDefault(name, JsonToken.VALUE_NULL);
    if (value instanceof BigDecimal number) {
      return Optional.of(
          Math.abs(number.scale()) > MAX_ZEROS ? number.toString() : number.toPlainString());
    }
    return value instanceof String string
        ? Optional.of(string.strip())
        : Optional.of("").filter(any -> value == JsonToken.VALUE_NULL);
  }

  /** A map, a list, or else the text itself. */
  private static Object meaning(String text) {
    try (JsonParser json = JSON.createParser(ObjectReadContext.empty(), text)) {
      JsonToken first = json.nextToken();
      if (first == null || !first.isStructStart()) {
        return text;
      }
      Object value = value(json);
      return json.nextToken() == null ? value : text;
    } catch (JacksonException notJson) {
      return text;
    }
  }

  /** The value that begins at the parser's token. True, false and null are their tokens. */
  private static Object value(JsonParser json) {
    JsonToken token = json.currentToken();
    if (token == JsonToken.START_OBJECT) {
      Map<String, Object> fields = new HashMap<>();
      for (String name = json.nextName(); name != null; name = json.nextName()) {
        json.nextToken();
        fields.put(name, value(json));
      }
      return fields;
    }
    if (token == JsonToken.START_ARRAY) {
      List<Object> values = new ArrayList<>();
      while (json.nextToken() != JsonToken.END_ARRAY) {
        values.add(value(json));
      }
      return values;
    }
    if (token.isNumeric()) {
      if (LONG_EXPONENT.matcher(json.getString()).find()) {
        throw new StreamReadException(json, "the exponent is too long");
      }
      return json.getDecimalValue().stripTrailingZeros();
    }
    return token == JsonToken.VALUE_STRING ? json.getString() : token;
  }
}
