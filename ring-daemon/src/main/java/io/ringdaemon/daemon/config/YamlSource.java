package io.ringdaemon.daemon.config;

import java.io.StringReader;
import java.util.List;
import org.snakeyaml.engine.v2.api.LoadSettings;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonPointer;
import tools.jackson.core.JsonToken;
import tools.jackson.core.TokenStreamLocation;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;
import tools.jackson.dataformat.yaml.YAMLParser;

/**
 * Reads YAML into a tree and notes the place of every option, which a tree alone would lose.
 * Numbers and booleans stay the text that was written: only the type of an option tells what is
 * meant.
 */
final class YamlSource {
  private static final int MAX_DEPTH = 20;
  private static final JsonNodeFactory NODES = JsonNodeFactory.instance;

  /** This section may be continued: scripts append it to a file in which init has begun it. */
  private static final JsonPointer LOCKS = JsonPointer.compile("/locks");

  private final String name;
  private final String text;
  private final Origins origins = new Origins();

  private YamlSource(String name, String text) {
    this.name = name;
    this.text = text;
  }

  /** The options in {@code text}; {@code name} is the file's name for messages. */
  static Layer read(String name, String text) {
    return new YamlSource(name, text).document();
  }

  private Layer document() {
    try (JsonParser in = parser(text)) {
      if (in.nextToken() == null || in.hasToken(JsonToken.VALUE_NULL)) {
        return Layer.empty();
      }
      origins.put(JsonPointer.empty(), place(in.currentTokenLocation()));
      if (!(value(in, JsonPointer.empty(), 0) instanceof ObjectNode options)) {
        throw new ConfigException(
            place(in.currentTokenLocation()) + ": expected options as \"name: value\"");
      }
      while (in.nextToken() != null) {
        if (!in.hasToken(JsonToken.VALUE_NULL) && !in.getString().isEmpty()) { // a closing ---
          throw new ConfigException(
              place(in.currentTokenLocation()) + ": expected one YAML document, found another");
        }
      }
      return new Layer(options, origins);
    } catch (JacksonException notYaml) {
      throw new ConfigException(place(notYaml.getLocation()) + ": not YAML: " + reason(notYaml));
    }
  }

  static JsonParser parser(String text) {
    return ConfigMapper.YAML.createParser(
        new YamlText(
            new StringReader(text), new StringReader(text), LoadSettings.builder().build()));
  }

  /** The value of a single option, given outside a file. */
  static JsonNode scalar(String text, String origin) {
    try (JsonParser in = parser(text)) {
      return in.nextToken() == null
          ? NODES.stringNode("")
          : new YamlSource(origin, text).value(in, JsonPointer.empty(), 0);
    } catch (JacksonException notYaml) {
      throw new ConfigException(origin + ": the value is not YAML: " + reason(notYaml));
    }
  }

  private JsonNode value(JsonParser in, JsonPointer path, int depth) {
    if (depth > MAX_DEPTH) {
      throw new ConfigException(
          place(in.currentTokenLocation()) + ": nested more than " + MAX_DEPTH + " levels deep");
    }
    if (in instanceof YAMLParser yaml && yaml.isCurrentAlias()) {
      throw new ConfigException(
          place(in.currentTokenLocation())
              + ": expected a value, got a YAML alias: write the value out");
    }
    return switch (in.currentToken()) {
      case START_OBJECT -> object(in, path, depth, NODES.objectNode());
      case START_ARRAY -> array(in, path, depth);
      case VALUE_NULL -> NODES.nullNode();
      default -> scalar(in);
    };
  }

  /** The parser takes only {@code null} for nothing, YAML also these; in quotes they are text. */
  private JsonNode scalar(JsonParser in) {
    String value = in.getString();
    int start = (int) Math.max(0, in.currentTokenLocation().getCharOffset()); // in code points
    return isNull(value) && text.startsWith(value, text.offsetByCodePoints(0, start))
        ? NODES.nullNode()
        : NODES.stringNode(value);
  }

  /** Whether {@code text}, without quotes, is no value. */
  static boolean isNull(String text) {
    return List.of("~", "null", "Null", "NULL").contains(text);
  }

  private JsonNode object(JsonParser in, JsonPointer path, int depth, ObjectNode node) {
    while (in.nextToken() == JsonToken.PROPERTY_NAME) {
      String key = in.currentName();
      String place = place(in.currentTokenLocation());
      JsonPointer below = path.appendProperty(key);
      boolean isSection = in.nextToken() == JsonToken.START_OBJECT;
      if (isSection && below.equals(LOCKS) && node.get(key) instanceof ObjectNode begun) {
        object(in, below, depth + 1, begun);
      } else if (node.has(key)) {
        throw new ConfigException(place + ": " + Described.path(below) + ": written twice");
      } else {
        origins.put(below, place);
        node.set(key, value(in, below, depth + 1));
      }
    }
    return node;
  }

  private JsonNode array(JsonParser in, JsonPointer path, int depth) {
    ArrayNode node = NODES.arrayNode();
    while (in.nextToken() != JsonToken.END_ARRAY) {
      JsonPointer below = path.appendIndex(node.size());
      origins.put(below, place(in.currentTokenLocation()));
      node.add(value(in, below, depth + 1));
    }
    return node;
  }

  private String place(TokenStreamLocation location) {
    boolean known = location != null && location.getLineNr() > 0;
    return known ? name + ":" + location.getLineNr() + ":" + location.getColumnNr() : name;
  }

  private static String reason(JacksonException notYaml) {
    String first = notYaml.getOriginalMessage().lines().findFirst().orElse("");
    String problem =
        notYaml
            .getOriginalMessage()
            .lines()
            .skip(1)
            .filter(line -> !line.startsWith(" "))
            .findFirst()
            .orElse("");
    return problem.isEmpty() || problem.equals(first) ? first : first + ", " + problem;
  }
}
