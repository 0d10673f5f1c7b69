package io.ringdaemon.daemon.config;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import tools.jackson.databind.node.ObjectNode;

/**
 * The defaults of all options, from {@code defaults.yaml} beside this class. {@code config print
 * --defaults} prints that file, and the tables of docs/configuration.md are made from it.
 *
 * <p>Lists and partition rings are empty by default. The defaults for their elements are in the
 * comment above it, in lines that are indented by three spaces.
 */
public final class Defaults {
  private static final String FILE = "defaults.yaml";
  private static final String ELEMENT_COMMENT = "#   ";

  /** The file with its comments. */
  public static final String TEXT = read();

  private static final ObjectNode OPTIONS = complete(YamlSource.read(FILE, TEXT).options());

  /** The configuration if nothing is set; {@code node_name} is empty. */
  public static final DaemonConfig CONFIG =
      ConfigMapper.YAML.treeToValue(OPTIONS, DaemonConfig.class);

  /** A ring if nothing is set. */
  public static final RingConfig RING =
      Objects.requireNonNull(CONFIG.rings().get("default"), "default");

  private Defaults() {}

  /** Returns once the defaults are read, by this thread or by one that called this earlier. */
  public static void load() {}

  /** Discovery and elected replicas have the options of a ring's store, with another prefix. */
  private static ObjectNode complete(ObjectNode options) {
    ObjectNode kvstore = (ObjectNode) options.at("/rings/default/kvstore").deepCopy();
    options.withObjectProperty("discovery").set("kvstore", kvstore.deepCopy().put("prefix", ""));
    options.withObjectProperty("ha").set("kvstore", kvstore.put("prefix", "ha-tracker/"));
    return options;
  }

  /** All options; the caller may change the tree. */
  static ObjectNode options() {
    return OPTIONS.deepCopy();
  }

  /** Every option of a ring; the caller may change the tree. */
  static ObjectNode ringOptions() {
    return (ObjectNode) OPTIONS.path("rings").path("default").deepCopy();
  }

  /** Every option of a partition ring; the caller may change the tree. */
  static ObjectNode partitionRingOptions() {
    return elementOptions("partition_rings");
  }

  /**
   * A discovered ring.
   *
   * @param elects whether it has a leader
   */
  public static RingConfig observedRing(
      DaemonConfig config, String name, String key, boolean elects) {
    ObjectNode ring = ringOptions().put("key", key).put("register", false);
    ring.put("replication_factor", config.assumed(name).replicationFactor());
    ring.put("zone_awareness_enabled", config.assumed(name).zoneAwarenessEnabled());
    ring.set("kvstore", ConfigMapper.tree(config).at("/discovery/kvstore"));
    ring.withObjectProperty("leader_election").put("enabled", elects);
    ring.withObjectProperty("auto_forget").put("foreign", config.autoForgets(name));
    return ConfigMapper.YAML.treeToValue(ring, RingConfig.class);
  }

  /** A discovered partition ring. */
  public static PartitionRingConfig observedPartitionRing(DaemonConfig config, String key) {
    ObjectNode partitions = partitionRingOptions().put("key", key).put("register", false);
    partitions.set("kvstore", ConfigMapper.tree(config).at("/discovery/kvstore"));
    return ConfigMapper.YAML.treeToValue(partitions, PartitionRingConfig.class);
  }

  /** The sections of features that have entries by name, and none by default. */
  static List<String> namedSections() {
    return OPTIONS.propertyNames().stream()
        .filter(name ->
            OPTIONS.path(name).isObject()
                && OPTIONS.path(name).isEmpty()
                && !name.equals("partition_rings"))
        .toList();
  }

  /** Every option of an element of {@code list}, which is the name of an option. */
  static ObjectNode elementOptions(String list) {
    StringBuilder comment = new StringBuilder();
    for (String indented : TEXT.split("\n", -1)) {
      String line = indented.stripLeading();
      if (line.startsWith(ELEMENT_COMMENT)) {
        comment.append(line.substring(ELEMENT_COMMENT.length())).append('\n');
      } else if (!comment.isEmpty() && line.startsWith(list + ":")) {
        return YamlSource.read(FILE, comment.toString()).options();
      } else {
        comment.setLength(0);
      }
    }
    throw new IllegalStateException(FILE + " has no options for the elements of " + list);
  }

  private static String read() {
    try (InputStream in = Defaults.class.getResourceAsStream(FILE)) {
      return new String(Objects.requireNonNull(in, FILE).readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException unreadable) {
      throw new UncheckedIOException(unreadable);
    }
  }
}
