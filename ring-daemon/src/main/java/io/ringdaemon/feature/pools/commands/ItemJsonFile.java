package io.ringdaemon.feature.pools.commands;

import java.util.Optional;
import java.util.regex.Pattern;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.StreamReadFeature;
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
  /** Unlike "[::1]:554", "[Lobby] camera", or lines that are each a whole object. */
  private static final Pattern START =
      Pattern.compile(
          "\\s*(\\[\\s*[\"'{\\]]|\\[\\s*\\d+\\s*,|[\\[{]\\h*\\R|\\{\\s*\"[^\"]*\"\\s*:\\s*\\[)");

  private static final Pattern WRAPPED = Pattern.compile("\\s*\\{\\s*\"[^\"]*\"\\s*:\\s*\\[");

  private static final JsonMapper JSON =
      JsonMapper.builder()
          .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
          .enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
          .disable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
          .build();

  private ItemJsonFile() {}

  static boolean isJson(String text) {
    return START.matcher(text).lookingAt();
  }

  static void read(String text, String column, ItemRows items) {
    try (JsonParser parser = JSON.createParser(text)) {
      boolean wrapped = WRAPPED.matcher(text).lookingAt();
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
        add(parser.currentTokenLocation().getLineNr(), JSON.readTree(parser), column, items);
      }
      if ((wrapped && parser.nextToken() != JsonToken.END_OBJECT) || parser.nextToken() != null) {
        throw items.refusal(
            parser.currentTokenLocation().getLineNr(),
            "More follows the list. Give only the list of items.");
      }
    } catch (JacksonException malformed) {
      // The parser's own message may quote a password.
      throw items.refusal(
          Optional.ofNullable(malformed.getLocation()).map(it -> it.getLineNr()).orElse(1),
          "This isn't valid JSON: look for a missing or surplus comma, quote or bracket, or a repeated field. If each line is one item, use --format=lines.");
    }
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
    String name = name(line, fields.remove(field), items);
    boolean asInTheApi = fields.size() == 1 && fields.path("data").isString();
    items.add(
        line,
        name,
        asInTheApi ? fields.path("data").asString() : fields.isEmpty() ? "" : fields.toString());
  }

  private static String name(int line, JsonNode value, ItemRows items) {
    if (!value.isString() && !value.isIntegralNumber()) {
      throw items.refusal(line, "An item's name must be a text or a whole number.");
    }
    return ItemRows.trimmed(value.asString());
  }
}
