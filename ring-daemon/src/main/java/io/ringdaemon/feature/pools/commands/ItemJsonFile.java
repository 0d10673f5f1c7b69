package io.ringdaemon.feature.pools.commands;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.StreamReadFeature;
import tools.jackson.core.TokenStreamLocation;
import tools.jackson.core.json.JsonReadFeature;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/**
 * Reads items from JSON: a list, an object whose only field is a list, or one object after the
 * other. An item is a text, a whole number, or an object. One field of that has its name, and the
 * others are its data.
 */
final class ItemJsonFile {
  private static final Pattern COMMENT = Pattern.compile("\\s*+(#|//).*");

  /** Unlike "[::1]:554", "[Lobby] camera" or "{8f14e45f}". */
  private static final Pattern START =
      Pattern.compile("\\s*+(\\[\\s*+[\"'{\\]]|\\[\\s*+\\d+\\s*,|[\\[{]\\h*\\R|\\{\\s*+[\"}])");

  /** A whole object whose first field isn't a list. */
  private static final Pattern OBJECT_LINE = Pattern.compile("(\\{ *\"[^\"]*\") *: *+(?!\\[).*}");

  private static final Pattern ERROR = Pattern.compile("(?i)errors?|details?");
  private static final Pattern RESPONSE = Pattern.compile(ERROR + "|message|stack|items|results");

  /** Far more than an item's data needs, however it is indented. */
  private static final int MAX_ITEM_CHARS = 64 << 10;

  private static final JsonMapper JSON =
      JsonMapper.builder()
          .enable(JsonReadFeature.ALLOW_YAML_COMMENTS, JsonReadFeature.ALLOW_JAVA_COMMENTS)
          .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
          .enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
          .disable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
          .build();

  /** The fields of the object with which a text begins; none if there is no such object. */
  private static final class Outline {
    private final List<String> fields = new ArrayList<>();
    private int line = 1;
    private boolean beginsWithList;
    private boolean hasListOfObjects;
    private Optional<String> name = Optional.empty(); // in the column of names
    private boolean alone; // nothing follows it

    Outline(String text, String column) {
      try (JsonParser parser = JSON.createParser(text)) {
        if (parser.nextToken() == JsonToken.START_OBJECT) {
          line = parser.currentTokenLocation().getLineNr();
          for (String field = parser.nextName(); field != null; field = parser.nextName()) {
            fields.add(field);
            if (parser.nextToken() == JsonToken.START_ARRAY) {
              beginsWithList |= fields.size() == 1;
              while (parser.nextToken() != JsonToken.END_ARRAY) {
                hasListOfObjects |= parser.currentToken() == JsonToken.START_OBJECT;
                parser.skipChildren();
              }
            } else {
              if (field.equalsIgnoreCase(column)) {
                name = Optional.of(parser.getString());
              }
              parser.skipChildren();
            }
          }
          alone = parser.nextToken() == null;
        }
      } catch (JacksonException malformed) {
        // Reading the items finds it again, and names its line.
      }
    }

    boolean isWrapper() {
      return beginsWithList && name.isEmpty();
    }
  }

  private ItemJsonFile() {}

  /** {@code expected}: whether the name of the file or an option speaks for objects. */
  static boolean isJson(String text, boolean expected) {
    Matcher comment = COMMENT.matcher(text);
    int start = 0;
    while (comment.region(start, text.length()).lookingAt()) {
      start = comment.end();
    }
    String body = text.substring(start).strip();
    return (expected && body.startsWith("{")) || START.matcher(body).lookingAt();
  }

  /**
   * Whether lines such as {@code {"topic":"orders"}} are names as they stand. That is so if the
   * pool has items that begin with the same field, or has none and the objects have no names.
   */
  static boolean areNames(List<String> lines, Supplier<Set<String>> listed) {
    Matcher first = OBJECT_LINE.matcher(lines.isEmpty() ? "" : lines.getFirst());
    if (!first.matches() || OtherFormats.reportsError(lines, listed.get())) {
      return false;
    }
    return listed.get().isEmpty()
        ? lines.size() > 1 && new Outline(lines.getFirst(), "name").name.isEmpty()
        : listed.get().stream().anyMatch(item -> item.startsWith(first.group(1)));
  }

  /** Refuses a single object that would be read, but is an error or holds the real list. */
  static void refuseResponse(
      String text, String column, Supplier<Set<String>> listed, ItemRows items) {
    Outline object = new Outline(text, column);
    if (!object.alone) {
      return;
    }
    if (object.fields.containsAll(List.of("pool", "workers", "items"))) {
      throw items.refusal(
          object.line, "This is the state of a pool. To get its list, use --export.");
    }
    boolean isList = object.isWrapper() && !ERROR.matcher(object.fields.getFirst()).matches();
    if (!isList
        && (object.hasListOfObjects || object.fields.stream().anyMatch(RESPONSE.asMatchPredicate()))
        && object.name.filter(name -> listed.get().contains(name)).isEmpty()) {
      throw items.refusal(
          object.line,
          "This looks like an error or the whole response of an API. Check the command that wrote it, and give only the list, as with \"jq .items\". If this object is meant, use --format=json.");
    }
  }

  static void read(String text, String column, ItemRows items) {
    try (JsonParser parser = JSON.createParser(text)) {
      boolean wrapped = new Outline(text, column).isWrapper();
      if (wrapped) {
        parser.nextToken();
        parser.nextToken();
      }
      if (parser.nextToken() == JsonToken.START_ARRAY) {
        parser.nextToken();
      }
      for (;
          parser.hasCurrentToken() && parser.currentToken() != JsonToken.END_ARRAY;
          parser.nextToken()) {
        int line = parser.currentTokenLocation().getLineNr();
        add(line, item(text, parser, items), column, items);
      }
      if ((wrapped && parser.nextToken() != JsonToken.END_OBJECT) || parser.nextToken() != null) {
        throw items.refusal(
            parser.currentTokenLocation().getLineNr(),
            "More follows the list. Give only the list of items, as with \"jq .items\".");
      }
    } catch (JacksonException malformed) {
      // The parser's own message may quote a password.
      throw items.refusal(
          Optional.ofNullable(malformed.getLocation()).map(it -> it.getLineNr()).orElse(1),
          "This isn't valid JSON: look for a missing or surplus comma, quote or bracket, or a repeated field. If each line is one item, use --format=lines.");
    }
  }

  /** Measures an object or array first, because its tree takes many times the memory. */
  private static JsonNode item(String text, JsonParser parser, ItemRows items) {
    if (!parser.currentToken().isStructStart()) {
      return JSON.readTree(parser);
    }
    TokenStreamLocation start = parser.currentTokenLocation();
    long end = parser.skipChildren().currentTokenLocation().getCharOffset() + 1;
    if (end - start.getCharOffset() > MAX_ITEM_CHARS) {
      throw items.refusal(
          start.getLineNr(),
          "This is too long for one item, whose data may have 1 KiB. If it holds the list, give only that.");
    }
    return JSON.readTree(text.substring((int) start.getCharOffset(), (int) end));
  }

  private static void add(int line, JsonNode item, String column, ItemRows items) {
    if (!(item instanceof ObjectNode fields)) {
      String name = name(line, item, items);
      if (items.lineOf(name).isEmpty()) { // as in a list of lines
        items.add(line, name, "");
      }
      return;
    }
    String field =
        fields.propertyNames().stream()
            .filter(column::equalsIgnoreCase)
            .findFirst()
            .orElseThrow(() -> items.noColumn(line, column, fields.propertyNames()));
    JsonNode given = fields.remove(field);
    String name = name(line, given, items);
    if (fields.size() == 1 && fields.path("data").isString()) { // as in the API and in an export
      items.add(line, given.asString().strip(), fields.path("data").asString());
    } else {
      items.add(line, name, fields.isEmpty() ? "" : fields.toString());
    }
  }

  private static String name(int line, JsonNode value, ItemRows items) {
    if (!value.isString() && !value.isIntegralNumber()) {
      throw items.refusal(line, "An item's name must be a text or a whole number.");
    }
    return ItemRows.trimmed(value.asString());
  }
}
