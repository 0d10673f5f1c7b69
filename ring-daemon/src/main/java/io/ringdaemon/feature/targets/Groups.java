package io.ringdaemon.feature.targets;

import io.ringdaemon.daemon.config.TargetsConfig;
import io.ringdaemon.kv.Hashes;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongConsumer;
import java.util.regex.Pattern;

/**
 * Checks the groups of one source and turns them into targets. A parser passes each group as a tree
 * of maps, lists, strings and {@link #NULL}.
 *
 * <p><b>Bounds:</b> the targets are counted as memory, and so are trees beyond {@link #SCRATCH}.
 */
final class Groups {
  static final Object NULL = new Object();
  static final int MAX_DOCUMENT = 64 << 20;
  static final int MAX_DEPTH = 20;
  private static final int MAX_LABELS = 1_000;
  private static final int OBJECT_BYTES = 64;
  private static final int SCRATCH = 1 << 20;
  private static final Pattern LEGACY_NAME = Pattern.compile("[a-zA-Z_][a-zA-Z0-9_]*");
  private static final Pattern HALF_A_PAIR = Pattern.compile("\\p{Cs}");

  private final String file;
  private final TargetsConfig config;
  private final LongConsumer memory;
  private final List<Target> targets = new ArrayList<>();
  private String notLegacy = "";
  private long bytes; // of the targets
  private long held; // by trees
  private long kept; // the part of held that outlasts its group
  private boolean keep;

  /**
   * @param file for the label {@code __meta_filepath}; empty for a URL
   * @param memory is told the total that is in use whenever that grows, and may refuse it
   */
  Groups(String file, TargetsConfig config, LongConsumer memory) {
    this.file = file;
    this.config = config;
    this.memory = memory;
  }

  List<Target> targets() {
    return targets;
  }

  long bytes() {
    return bytes;
  }

  /** Why Prometheus 2 would refuse these targets; empty if it wouldn't. */
  String notLegacy() {
    return notLegacy;
  }

  /** Counts a node of the next tree. */
  void hold(int characters) {
    held += OBJECT_BYTES + characters;
    take(0);
  }

  /** The parser keeps the next tree until the end of the source. */
  void keep() {
    keep = true;
  }

  void add(Object tree, int line) {
    kept = keep ? held : kept;
    held = kept;
    keep = false;
    Map<?, ?> group = map(tree, line, "a group with targets and labels");
    for (Object field : group.keySet()) {
      expect(
          field.equals("targets") || field.equals("labels"),
          line,
          "targets or labels, not " + field);
    }
    Map<String, String> labels = labels(field(group, "labels"), line);
    String json = TargetFormat.json(labels);
    take(OBJECT_BYTES + file.length());
    Object addresses = field(group, "targets");
    expect(addresses instanceof List || addresses.equals(NULL), line, "a list of addresses");
    for (Object value : addresses instanceof List<?> list ? list : List.of()) {
      String address = text(value, line, "an address");
      take(OBJECT_BYTES + address.length() + 6L);
      targets.add(new Target(address, json, Hashes.scattered(config.keyOf(address, labels))));
    }
  }

  private Map<String, String> labels(Object tree, int line) {
    Map<?, ?> written = map(tree, line, "labels by name");
    expect(written.size() <= MAX_LABELS, line, "at most " + MAX_LABELS + " labels");
    Map<String, String> labels = new LinkedHashMap<>();
    written.forEach((key, value) -> {
      String name = text(key, line, "a name");
      expect(!name.isEmpty(), line, "a name for each label");
      if (notLegacy.isEmpty() && !LEGACY_NAME.matcher(name).matches()) {
        notLegacy =
            "line %d: Prometheus 2 refuses the label name \"%s\": use a-z, A-Z, 0-9 and _, and no digit first"
                .formatted(line, name);
      }
      String text = text(value, line, "text for the label " + name);
      take(name.length() + text.length() + 6L); // with quotes and separators
      labels.put(name, text);
    });
    if (!file.isEmpty()) {
      labels.put("__meta_filepath", file);
    }
    return labels;
  }

  private void take(long more) {
    bytes += more;
    memory.accept(bytes + Math.max(0, held - SCRATCH));
  }

  private static Object field(Map<?, ?> group, String name) {
    Object value = group.get(name);
    return value == null ? NULL : value;
  }

  private static Map<?, ?> map(Object tree, int line, String what) {
    expect(tree instanceof Map || tree.equals(NULL), line, what);
    return tree instanceof Map<?, ?> map ? map : Map.of();
  }

  private static String text(Object tree, int line, String what) {
    expect(tree instanceof String || tree.equals(NULL), line, what);
    return tree instanceof String text ? HALF_A_PAIR.matcher(text).replaceAll("\uFFFD") : "";
  }

  static void expect(boolean good, int line, String what) {
    if (!good) {
      throw refusal(line, "expected " + what);
    }
  }

  static IllegalArgumentException refusal(int line, String why) {
    return new IllegalArgumentException("line " + line + ": " + why.replaceAll("\\s+", " "));
  }
}
