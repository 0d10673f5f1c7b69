package io.ringdaemon.client.internal;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes the JSON of a daemon, so that the client library needs no other library. A value
 * is a {@code Map}, {@code List}, {@code String}, {@code Long}, {@code Double}, {@code Boolean} or
 * null. Anything malformed throws an {@link IOException}.
 */
public final class Json {
  private static final int MAX_NESTED = 16;
  private static final long MAX_MILLIS = Duration.ofDays(365).toMillis();

  private final String text;
  private int at;

  private Json(String text) {
    this.text = text;
  }

  /** An object with checked access to its fields. */
  public record Fields(Map<?, ?> values) {
    public String text(String name) throws IOException {
      return textOr(name, null);
    }

    /** The text, or "" if it is null or missing. */
    public String optional(String name) throws IOException {
      return textOr(name, "");
    }

    private String textOr(String name, @Nullable String missing) throws IOException {
      Object value = values.get(name);
      if (value == null && missing != null) {
        return missing;
      }
      return expected(name, String.class, value);
    }

    public long number(String name) throws IOException {
      return expected(name, Long.class, values.get(name));
    }

    /** A number of milliseconds. At most a year, so that sums of nanoseconds can't overflow. */
    public Duration millis(String name) throws IOException {
      return Duration.ofMillis(Math.clamp(number(name), 0, MAX_MILLIS));
    }

    public Fields object(String name) throws IOException {
      return new Fields(expected(name, Map.class, values.get(name)));
    }

    /** All fields, which must be texts. */
    public Map<String, String> texts() throws IOException {
      Map<String, String> texts = new LinkedHashMap<>();
      for (Object name : values.keySet()) {
        texts.put(name.toString(), text(name.toString()));
      }
      return texts;
    }

    /** All fields, which must be whole numbers. */
    public Map<String, Long> numbers() throws IOException {
      Map<String, Long> numbers = new LinkedHashMap<>();
      for (Object name : values.keySet()) {
        numbers.put(name.toString(), number(name.toString()));
      }
      return numbers;
    }

    public boolean flag(String name) throws IOException {
      return expected(name, Boolean.class, values.get(name));
    }

    public boolean has(String name) {
      return values.get(name) != null;
    }

    public List<?> list(String name) throws IOException {
      return expected(name, List.class, values.get(name));
    }

    private static <T> T expected(String name, Class<T> type, @Nullable Object value)
        throws IOException {
      if (!type.isInstance(value)) {
        throw new IOException("the daemon's response has no valid \"" + name + "\"");
      }
      return type.cast(value);
    }
  }

  /** The object that {@code text} consists of. */
  public static Fields object(String text) throws IOException {
    Json json = new Json(text);
    Object value = json.value(0);
    json.skipSpace();
    if (json.at < text.length()) {
      throw json.malformed();
    }
    return fields(value);
  }

  /** {@code value} as an object. */
  public static Fields fields(@Nullable Object value) throws IOException {
    if (value instanceof Map<?, ?> map) {
      return new Fields(map);
    }
    throw new IOException("the daemon's response isn't a JSON object");
  }

  /** Writes a number, a text, or a map of these. */
  public static String write(Object value) {
    if (value instanceof Map<?, ?> map) {
      return map.entrySet().stream()
          .map(field -> write(field.getKey()) + ":" + write(field.getValue()))
          .collect(Collectors.joining(",", "{", "}"));
    }
    if (value instanceof List<?> list) {
      return list.stream().map(Json::write).collect(Collectors.joining(",", "[", "]"));
    }
    if (value instanceof Number) {
      return value.toString();
    }
    String text = value.toString();
    StringBuilder quoted = new StringBuilder(text.length() + 2).append('"');
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (c < ' ') {
        quoted.append("\\u%04x".formatted((int) c));
      } else {
        quoted.append(c == '"' || c == '\\' ? "\\" : "").append(c);
      }
    }
    return quoted.append('"').toString();
  }

  private @Nullable Object value(int depth) throws IOException {
    if (depth > MAX_NESTED) {
      throw malformed();
    }
    return switch (next()) {
      case '{' -> map(depth);
      case '[' -> list(depth);
      case '"' -> string();
      case 't' -> word("true", true);
      case 'f' -> word("false", false);
      case 'n' -> word("null", null);
      default -> {
        at--;
        yield number();
      }
    };
  }

  private Map<String, @Nullable Object> map(int depth) throws IOException {
    Map<String, @Nullable Object> map = new LinkedHashMap<>();
    if (next() == '}') {
      return map;
    }
    at--;
    char end;
    do {
      if (next() != '"') {
        throw malformed();
      }
      String name = string();
      if (next() != ':') {
        throw malformed();
      }
      map.put(name, value(depth + 1));
      end = next();
    } while (end == ',');
    if (end != '}') {
      throw malformed();
    }
    return map;
  }

  private List<@Nullable Object> list(int depth) throws IOException {
    List<@Nullable Object> list = new ArrayList<>();
    if (next() == ']') {
      return list;
    }
    at--;
    char end;
    do {
      list.add(value(depth + 1));
      end = next();
    } while (end == ',');
    if (end != ']') {
      throw malformed();
    }
    return list;
  }

  private String string() throws IOException {
    int start = at;
    for (; at < text.length(); at++) {
      char c = text.charAt(at);
      if (c == '"') {
        return text.substring(start, at++);
      }
      if (c == '\\') {
        return escaped(new StringBuilder(text.substring(start, at)));
      }
    }
    throw malformed();
  }

  private String escaped(StringBuilder string) throws IOException {
    while (at < text.length()) {
      char c = text.charAt(at++);
      if (c == '"') {
        return string.toString();
      }
      string.append(c == '\\' ? escape() : c);
    }
    throw malformed();
  }

  private char escape() throws IOException {
    char c = at < text.length() ? text.charAt(at++) : ' ';
    return switch (c) {
      case '"', '\\', '/' -> c;
      case 'b' -> '\b';
      case 'f' -> '\f';
      case 'n' -> '\n';
      case 'r' -> '\r';
      case 't' -> '\t';
      case 'u' -> unicode();
      default -> throw malformed();
    };
  }

  private char unicode() throws IOException {
    int code = 0;
    for (int i = 0; i < 4; i++) {
      int digit = at < text.length() ? Character.digit(text.charAt(at++), 16) : -1;
      if (digit < 0) {
        throw malformed();
      }
      code = code << 4 | digit;
    }
    return (char) code;
  }

  private @Nullable Object word(String word, @Nullable Object value) throws IOException {
    if (!text.startsWith(word, at - 1)) {
      throw malformed();
    }
    at += word.length() - 1;
    return value;
  }

  private Object number() throws IOException {
    int start = at;
    boolean whole = true;
    for (; at < text.length(); at++) {
      char c = text.charAt(at);
      if ("+-.eE".indexOf(c) >= 0) {
        whole &= c == '-' && at == start;
      } else if (c < '0' || c > '9') {
        break;
      }
    }
    try {
      return whole
          ? (Object) Long.parseLong(text, start, at, 10)
          : (Object) Double.parseDouble(text.substring(start, at));
    } catch (NumberFormatException e) {
      throw malformed();
    }
  }

  private char next() throws IOException {
    skipSpace();
    if (at == text.length()) {
      throw malformed();
    }
    return text.charAt(at++);
  }

  private void skipSpace() {
    while (at < text.length() && " \t\r\n".indexOf(text.charAt(at)) >= 0) {
      at++;
    }
  }

  private IOException malformed() {
    return new IOException("the daemon's response isn't valid JSON at character " + at);
  }
}
