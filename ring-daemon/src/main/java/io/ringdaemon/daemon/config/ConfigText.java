package io.ringdaemon.daemon.config;

import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/** A configuration as YAML, secrets hidden. */
public final class ConfigText {
  private ConfigText() {}

  /** Any tree. */
  public static String yaml(JsonNode tree) {
    return ConfigMapper.YAML.writeValueAsString(tree);
  }

  /** Every option. */
  public static String whole(DaemonConfig config) {
    return shown(ConfigMapper.tree(config));
  }

  /** Only what differs from the defaults; rings are named even if nothing in them differs. */
  public static String difference(DaemonConfig config) {
    return shown(differenceTree(config));
  }

  /** The same as a tree, in which secrets aren't hidden yet. */
  static ObjectNode differenceTree(DaemonConfig config) {
    ObjectNode whole = ConfigMapper.tree(config);
    ObjectNode defaults = ConfigMapper.tree(Defaults.CONFIG);
    ObjectNode ringDefaults = (ObjectNode) defaults.at("/rings/default");
    ObjectNode difference = difference(whole, defaults);
    difference.remove(List.of("rings", "partition_rings"));
    if (!whole.path("rings").equals(defaults.path("rings"))) {
      ObjectNode rings = difference.putObject("rings");
      config
          .rings()
          .forEach(
              (name, ring) -> rings.set(name, difference(ConfigMapper.tree(ring), ringDefaults)));
    }
    config
        .partitionRings()
        .forEach((name, ring) -> {
          ObjectNode usual = Defaults.partitionRingOptions();
          RingConfig instances = Objects.requireNonNull(config.rings().get(ring.ring()));
          usual.set("kvstore", ConfigMapper.tree(instances.kvstore()));
          difference
              .withObjectProperty("partition_rings")
              .set(name, difference(ConfigMapper.tree(ring), usual));
        });
    return difference;
  }

  private static String shown(ObjectNode config) {
    Redaction.hide(config);
    return ConfigMapper.YAML.writeValueAsString(config);
  }

  /** The defaults of a partition ring are still the texts that were read. */
  private static boolean same(JsonNode value, @Nullable JsonNode usual) {
    return (usual != null && usual.isString() && value.isValueNode())
        ? usual.asString().equals(value.asString())
        : value.equals(usual);
  }

  private static ObjectNode difference(ObjectNode from, ObjectNode defaults) {
    ObjectNode difference = ConfigMapper.emptyNode();
    from.forEachEntry((name, value) -> {
      JsonNode usual = defaults.get(name);
      if (value instanceof ObjectNode inner && usual instanceof ObjectNode usualInner) {
        ObjectNode below = difference(inner, usualInner);
        if (!below.isEmpty()) {
          difference.set(name, below);
        }
      } else if (!same(value, usual)) {
        difference.set(name, value);
      }
    });
    return difference;
  }
}
