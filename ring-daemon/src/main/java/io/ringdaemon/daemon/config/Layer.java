package io.ringdaemon.daemon.config;

import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import tools.jackson.core.JsonPointer;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Options from one source, and where in it each was written.
 *
 * @param appends whether its hooks and checks are added to earlier ones, instead of replacing them
 */
record Layer(ObjectNode options, Origins origins, boolean appends) {
  /** The lists of hooks and checks. */
  private static final Pattern APPENDED =
      Pattern.compile(
          "/on_problem|/jobs/on_\\w+|/rings/[^/]+/(checks|leader_election/on_leader_\\w+)");

  Layer(ObjectNode options, Origins origins) {
    this(options, origins, false);
  }

  Layer appending() {
    return new Layer(options, origins, true);
  }

  /** This layer, with the hooks and checks of {@code earlier} before its own. */
  Layer after(ObjectNode earlier) {
    ObjectNode joined = options.deepCopy();
    Origins moved = origins;
    for (JsonPointer list :
        leaves(options, JsonPointer.empty()).filter(Layer::isAppended).toList()) {
      if (earlier.at(list) instanceof ArrayNode before
          && joined.at(list) instanceof ArrayNode own) {
        for (int i = 0; i < before.size(); i++) {
          own.insert(i, before.get(i));
        }
        moved = moved.shifted(list, before.size());
      }
    }
    return new Layer(joined, moved);
  }

  private static boolean isAppended(JsonPointer list) {
    return APPENDED.matcher(list.toString()).matches();
  }

  /** The options that have a value. Each hook and each check counts as one. */
  List<JsonPointer> values() {
    return leaves(options, JsonPointer.empty())
        .flatMap(it ->
            isAppended(it)
                ? IntStream.range(0, options.at(it).size()).mapToObj(it::appendIndex)
                : Stream.of(it))
        .toList();
  }

  private static Stream<JsonPointer> leaves(JsonNode node, JsonPointer at) {
    return node.isObject()
        ? node.properties().stream()
            .flatMap(it -> leaves(it.getValue(), at.appendProperty(it.getKey())))
        : Stream.of(at).filter(any -> !node.isNull());
  }

  static Layer empty() {
    return new Layer(ConfigMapper.emptyNode(), new Origins());
  }

  /** A layer with a single option. */
  static Layer of(List<String> path, JsonNode value, String origin) {
    Layer layer = empty();
    ObjectNode at = layer.options;
    JsonPointer pointer = JsonPointer.empty();
    for (String name : path.subList(0, path.size() - 1)) {
      at = at.putObject(name);
      pointer = pointer.appendProperty(name);
    }
    String last = path.getLast();
    at.set(last, value);
    layer.origins.put(pointer.appendProperty(last), origin);
    return layer;
  }

  /** Whether one of these layers gives the option a value. */
  static boolean anySets(List<Layer> layers, List<String> path) {
    for (Layer layer : layers) {
      JsonNode value = layer.options();
      for (String name : path) {
        value = value.path(name);
      }
      if (!value.isMissingNode() && !value.isNull()) {
        return true;
      }
    }
    return false;
  }
}
