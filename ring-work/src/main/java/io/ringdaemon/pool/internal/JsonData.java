package io.ringdaemon.pool.internal;

import com.google.protobuf.ByteString;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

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

  private static final Pattern NUMBER =
      Pattern.compile("-?(0|[1-9]\\d*)(\\.\\d+)?([eE][+-]?\\d{1,4})?");

  private enum Word {
    TRUE,
    FALSE,
    NULL
  }

  private static final Map<String, Word> WORDS =
      Map.of("true", Word.TRUE, "false", Word.FALSE, "null", Word.NULL);

  private final String text;
  private int at;

  private JsonData(String text) {
    this.text = text;
  }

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
    Object value = name.isEmpty() ? Word.NULL : fields.getOrDefault(name, Word.NULL);
    if (value instanceof BigDecimal number) {
      return Optional.of(
          Math.abs(number.scale()) > MAX_ZEROS ? number.toString() : number.toPlainString());
    }
    return value instanceof String string
        ? Optional.of(string.strip())
        : Optional.of("").filter(any -> value == Word.NULL);
  }

  /** A map, a list, or else the text itself. */
  private static Object meaning(String text) {
    JsonData json = new JsonData(text);
    try {
      Object value = json.value(0);
      json.skipSpaces();
      return json.at == text.length() && (value instanceof Map || value instanceof List)
          ? value
          : text;
    } catch (IllegalArgumentException notJson) {
      return text;
    }
  }

  private Object value(int depth) {
    require(depth < MAX_DEPTH);
    if (takes('{')) {
      Map<String, Object> fields = new HashMap<>();
      while (!takes('}')) {
        require((fields.isEmpty() || takes(',')) && takes('"'));
        String name = string();
        require(takes(':') && fields.put(name, value(depth + 1)) == null);
      }
      return fields;
    }
    if (takes('[')) {
      List<Object> values = new ArrayList<>();
      while (!takes(']')) {
        require(values.isEmpty() || takes(','));
        values.add(value(depth + 1));
      }
      return values;
    }
    return takes('"') ? string() : wordOrNumber();
  }

  private Object wordOrNumber() {
    for (Map.Entry<String, Word> word : WORDS.entrySet()) {
      if (text.startsWith(word.getKey(), at)) {
        at += word.getKey().length();
        return word.getValue();
      }
    }
    Matcher number = NUMBER.matcher(text).region(at, text.length());
    require(number.lookingAt());
    at = number.end();
    return new BigDecimal(number.group()).stripTrailingZeros();
  }

  /** After its first quote. */
  private String string() {
    int end = text.indexOf('"', at);
    if (end >= 0 && isLiteral(end)) { // the usual case, and several times as fast
      String literal = text.substring(at, end);
      at = end + 1;
      return literal;
    }
    StringBuilder string = new StringBuilder();
    for (char c = next(); c != '"'; c = next()) {
      require(c >= ' ');
      string.append(c == '\\' ? escaped() : c);
    }
    return string.toString();
  }

  private boolean isLiteral(int end) {
    for (int i = at; i < end; i++) {
      char c = text.charAt(i);
      if (c < ' ' || c == '\\') {
        return false;
      }
    }
    return true;
  }

  private char escaped() {
    char c = next();
    if (c == 'u') {
      return (char) HexFormat.fromHexDigits("" + next() + next() + next() + next());
    }
    int known = "\"\\/bfnrt".indexOf(c);
    require(known >= 0);
    return "\"\\/\b\f\n\r\t".charAt(known);
  }

  private char next() {
    require(at < text.length());
    return text.charAt(at++);
  }

  private boolean takes(char token) {
    skipSpaces();
    boolean found = at < text.length() && text.charAt(at) == token;
    at += found ? 1 : 0;
    return found;
  }

  private void skipSpaces() {
    while (at < text.length()
        && text.charAt(at) <= ' '
        && " \t\r\n".indexOf(text.charAt(at)) >= 0) {
      at++;
    }
  }

  private static void require(boolean valid) {
    if (!valid) {
      throw new IllegalArgumentException("not JSON");
    }
  }
}
