package io.ringdaemon.daemon.config;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonPointer;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Joins layers of options to a whole configuration: later layers win, option by option; lists are
 * replaced unless the {@link Layer} appends, an option without a value is as if unwritten. Rings
 * that a layer names replace the implicit {@code default} ring.
 */
final class ConfigTree {
  private static final String RINGS = "rings";
  private static final String PARTITION_RINGS = "partition_rings";

  // The lists in defaults.yaml above which the options of their elements stand.
  private static final String HOOK = "on_leader_start";
  private static final String CHECK = "checks";

  private ConfigTree() {}

  /** All that the layers have written, without defaults. */
  static Layer join(List<Layer> layers) {
    Layer written = Layer.empty();
    for (Layer layer : layers) {
      Layer rewritten = AdminApiBlock.rewritten(layer, written.options());
      Layer plain = layer.appends() ? rewritten.after(written.options()) : rewritten;
      merge(written.options(), plain.options());
      written.origins().putAll(plain.origins());
    }
    return written;
  }

  static DaemonConfig bind(List<Layer> layers) {
    Layer written = join(layers);
    Layer whole = new Layer(withDefaults(written.options()), written.origins());
    List<BindFailure> failures = new ArrayList<>();
    completeLists(whole, failures);
    Optional<DaemonConfig> config = bind(whole, failures);
    if (config.isPresent() && failures.isEmpty()) {
      return config.get();
    }
    failures.sort(Comparator.comparingInt(failure -> whole.origins().position(failure.option())));
    List<String> problems = new ArrayList<>(failures.stream().map(BindFailure::problem).toList());
    List<String> refused =
        failures.stream().map(failure -> Described.path(failure.option()) + ":").toList();
    config.map(ConfigCheck::problems).orElse(List.of()).stream()
        .filter(problem -> refused.stream().noneMatch(problem::startsWith)) // it has its default
        .forEach(problems::add);
    throw new ConfigException(problems);
  }

  /** To find every failure, an option that is refused gets its default and binding goes on. */
  private static Optional<DaemonConfig> bind(Layer whole, List<BindFailure> failures) {
    Set<JsonPointer> refused = new HashSet<>();
    while (true) {
      try {
        return Optional.of(ConfigMapper.YAML.treeToValue(whole.options(), DaemonConfig.class));
      } catch (JacksonException failure) {
        BindFailure found = BindFailure.of(failure, whole);
        if (!refused.add(found.option())) {
          return Optional.empty(); // its default doesn't help: it contradicts another option
        }
        failures.add(found);
        reset(whole.options(), found.option());
      }
    }
  }

  /** An option inside a list resets the list; one without a default is removed. */
  private static void reset(ObjectNode options, JsonPointer option) {
    JsonPointer at = option;
    for (JsonPointer above = option.head(); above != null; above = above.head()) {
      at = options.at(above).isArray() ? above : at;
    }
    JsonNode usual = usual(at);
    if (options.at(at.head()) instanceof ObjectNode parent) {
      parent.remove(at.last().getMatchingProperty());
      if (!usual.isMissingNode()) {
        parent.set(at.last().getMatchingProperty(), usual);
      } else if (parent.isEmpty() && Defaults.options().at(at.head()) instanceof ObjectNode all) {
        parent.setAll(all);
      }
    }
  }

  private static JsonNode usual(JsonPointer option) {
    JsonPointer inRing = option.tail() == null ? null : option.tail().tail();
    if (inRing == null || inRing.matches()) {
      return Defaults.options().at(option);
    }
    if (Defaults.namedSections().contains(option.getMatchingProperty())) {
      return Defaults.elementOptions(option.getMatchingProperty()).at(inRing);
    }
    JsonNode ofPartitionRing = Defaults.partitionRingOptions().at(inRing);
    if (option.matchesProperty(PARTITION_RINGS) && !ofPartitionRing.isMissingNode()) {
      return ofPartitionRing;
    }
    return option.matchesProperty(RINGS) || option.matchesProperty(PARTITION_RINGS)
        ? Defaults.ringOptions().at(inRing)
        : Defaults.options().at(option);
  }

  private static ObjectNode withDefaults(ObjectNode written) {
    ObjectNode whole = Defaults.options();
    if (written.get(RINGS) instanceof ObjectNode rings && !rings.isEmpty()) {
      ObjectNode complete = ConfigMapper.emptyNode();
      rings.forEachEntry(
          (name, options) -> complete.set(name, completed(options, Defaults.ringOptions())));
      whole.remove(RINGS);
      merge(whole, written);
      whole.set(RINGS, complete);
    } else {
      merge(whole, written);
      if (ConfigMapper.bool(whole.path("discover_rings").asString("")).orElse(false)) {
        whole.putObject(RINGS); // no ring of its own
      }
    }
    if (whole.get(PARTITION_RINGS) instanceof ObjectNode partitionRings) {
      for (String name : List.copyOf(partitionRings.propertyNames())) {
        partitionRings.set(name, partitionRing(partitionRings.path(name), whole.path(RINGS)));
      }
    }
    for (String section : Defaults.namedSections()) {
      if (whole.get(section) instanceof ObjectNode entries) {
        List.copyOf(entries.propertyNames())
            .forEach(name ->
                entries.set(name, completed(entries.path(name), Defaults.elementOptions(section))));
      }
    }
    return whole;
  }

  /** A partition ring is stored where the ring of its instances is, unless it says otherwise. */
  private static JsonNode partitionRing(JsonNode options, JsonNode rings) {
    if (!options.isObject() && !options.isNull()) {
      return options;
    }
    ObjectNode complete = Defaults.partitionRingOptions();
    String ring = options.path("ring").asString("");
    if (ring.isEmpty() && !rings.isEmpty()) {
      ring = rings.propertyNames().iterator().next();
    }
    complete.set(
        "kvstore",
        rings.path(ring).path("kvstore") instanceof ObjectNode same
            ? same.deepCopy()
            : Defaults.ringOptions().path("kvstore"));
    if (options instanceof ObjectNode written) {
      merge(complete, written);
    }
    return complete.path("ring").isString() ? complete.put("ring", ring) : complete;
  }

  private static JsonNode completed(JsonNode options, ObjectNode usual) {
    if (!(options instanceof ObjectNode named)) {
      return options.isNull() ? usual : options;
    }
    merge(usual, named);
    return usual;
  }

  private static void completeLists(Layer whole, List<BindFailure> failures) {
    for (String ring : List.copyOf(whole.options().path(RINGS).propertyNames())) {
      JsonPointer at = JsonPointer.empty().appendProperty(RINGS).appendProperty(ring);
      JsonPointer election = at.appendProperty("leader_election");
      complete(whole, election.appendProperty("on_leader_start"), HOOK, failures);
      complete(whole, election.appendProperty("on_leader_stop"), HOOK, failures);
      complete(whole, at.appendProperty("checks"), CHECK, failures);
    }
    complete(whole, JsonPointer.compile("/on_problem"), HOOK, failures);
    for (String option : JobsConfig.OPTIONS) {
      complete(whole, JsonPointer.compile("/jobs/" + option), HOOK, failures);
    }
  }

  /** Each map in a list gets the options it does not write; unknown ones are failures. */
  private static void complete(
      Layer whole, JsonPointer list, String kind, List<BindFailure> failures) {
    if (whole.options().at(list) instanceof ArrayNode elements && !elements.isEmpty()) {
      ObjectNode usual = Defaults.elementOptions(kind);
      int before = failures.size();
      for (int i = 0; i < elements.size(); i++) {
        if (elements.get(i) instanceof ObjectNode written) {
          for (String name : written.propertyNames()) {
            if (!usual.has(name)) {
              failures.add(
                  BindFailure.unknown(
                      whole, list.appendIndex(i).appendProperty(name), usual.propertyNames()));
            }
          }
          usual.forEachEntry((name, value) -> written.putIfAbsent(name, value.deepCopy()));
        }
      }
      if (failures.size() > before) {
        reset(whole.options(), list);
      }
    }
  }

  private static void merge(ObjectNode into, ObjectNode from) {
    from.forEachEntry((name, value) -> {
      if (value instanceof ObjectNode inner && into.get(name) instanceof ObjectNode outer) {
        merge(outer, inner);
      } else if (!value.isNull() || !into.has(name)) {
        into.set(name, value.deepCopy());
      }
    });
  }
}
