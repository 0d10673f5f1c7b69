package io.ringdaemon.daemon.console;

import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.exc.StreamReadException;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

/** Reads JSON without Jackson's mapper, whose start would take a fifth of a command's time. */
public final class JsonTree {
  public static final JsonNodeFactory NODES = JsonNodeFactory.instance;
  private static final JsonFactory PARSERS = new JsonFactory();

  private JsonTree() {}

  /** A missing node if there is no value. Fails with a {@code JacksonException}. */
  public static JsonNode read(byte[] json) {
    try (JsonParser in = PARSERS.createParser(ObjectReadContext.empty(), json)) {
      JsonNode tree = in.nextToken() == null ? NODES.missingNode() : value(in);
      if (in.nextToken() != null) {
        throw new StreamReadException(in, "more than one value");
      }
      return tree;
    }
  }

  /** The parser limits the depth. */
  private static JsonNode value(JsonParser in) {
    return switch (in.currentToken()) {
      case START_OBJECT -> {
        ObjectNode object = NODES.objectNode();
        for (String name = in.nextName(); name != null; name = in.nextName()) {
          in.nextToken();
          object.set(name, value(in));
        }
        yield object;
      }
      case START_ARRAY -> {
        ArrayNode array = NODES.arrayNode();
        while (in.nextToken() != JsonToken.END_ARRAY) {
          array.add(value(in));
        }
        yield array;
      }
      case VALUE_NUMBER_INT ->
          switch (in.getNumberType()) {
            case INT -> NODES.numberNode(in.getIntValue());
            case LONG -> NODES.numberNode(in.getLongValue());
            default -> NODES.numberNode(in.getBigIntegerValue());
          };
      case VALUE_NUMBER_FLOAT -> NODES.numberNode(in.getDoubleValue());
      case VALUE_TRUE, VALUE_FALSE -> NODES.booleanNode(in.getBooleanValue());
      case VALUE_NULL -> NODES.nullNode();
      default -> NODES.stringNode(in.getString());
    };
  }
}
