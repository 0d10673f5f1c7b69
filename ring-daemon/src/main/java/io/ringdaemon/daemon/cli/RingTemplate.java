package io.ringdaemon.daemon.cli;

import com.samskivert.mustache.Mustache;
import com.samskivert.mustache.MustacheException;
import com.samskivert.mustache.Template;
import io.ringdaemon.daemon.config.HostPort;
import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.daemon.console.Table;
import io.ringdaemon.daemon.disk.DataDir;
import io.ringdaemon.gossip.text.UnicodeText;
import io.ringdaemon.ring.Health;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/**
 * Fills a Mustache template with a ring's JSON and its {@code members}: the healthy ACTIVE
 * instances. An instance joins or leaves them only after the hold time, so one that blinks changes
 * nothing, and delays no other.
 *
 * <p>The templates for proxies hold only failures. Otherwise a quick deploy would stop all servers
 * of the file before their successors are in it.
 */
final class RingTemplate {
  private static final int MAX_TEMPLATE = 1 << 20;

  /**
   * Anybody in the ring chooses names, so they must not end a line or a string of a configuration.
   */
  private static final Pattern UNSAFE = Pattern.compile("[^A-Za-z0-9._:@%\\[\\]-]");

  /** What HAProxy refuses in the name of a server. */
  private static final Pattern NOT_IN_NAME = Pattern.compile("[^A-Za-z0-9._:-]|^$");

  private final Template template;
  private final boolean isThanos;
  private final boolean isProxy;
  private final Duration hold;
  private final Optional<Integer> minMembers;
  private final Map<String, ObjectNode> members = new TreeMap<>();
  private final Map<String, Long> differsSince = new HashMap<>();
  private boolean rendered;

  RingTemplate(String name, Duration hold, Optional<Integer> minMembers) {
    this.isThanos = name.equals("thanos");
    this.isProxy = name.equals("nginx") || name.equals("haproxy");
    this.hold = hold;
    this.minMembers = minMembers;
    InputStream builtIn =
        name.matches("[a-z]+") ? RingTemplate.class.getResourceAsStream(name + ".mustache") : null;
    try (InputStream in = builtIn == null ? Files.newInputStream(Path.of(name)) : builtIn) {
      byte[] bytes = in.readNBytes(MAX_TEMPLATE);
      if (in.read() >= 0) {
        throw new IOException("it has more than 1 MiB");
      }
      template =
          Mustache.compiler()
              .withEscaper(text -> UNSAFE.matcher(text).replaceAll("_"))
              .nullValue("")
              .strictSections(true)
              .emptyStringIsFalse(true)
              .compile(UnicodeText.of(bytes));
    } catch (IOException | MustacheException failure) {
      throw new CommandFailure(
          ExitCode.USAGE, "Can't use the template " + name + ": " + DataDir.text(failure) + ".");
    }
  }

  /** {@code current}: the text that the result will replace. */
  String render(JsonNode ring, String current, long nanoTime) {
    follow(ring, nanoTime);
    int needed = minMembers.orElseGet(() -> isThanos ? neededByThanos(ring, current) : 1);
    if (members.size() < needed) {
      throw new CommandFailure(
          ExitCode.NO,
          "Nothing is written: the ring has %d healthy members, and --min-members is %d."
              .formatted(members.size(), needed),
          true);
    }
    rendered = true;
    nameMembers();
    ObjectNode model = (ObjectNode) ring.deepCopy();
    model.putArray("members").addAll(members.values());
    try {
      return template.execute(JsonMapper.shared().treeToValue(model, Object.class));
    } catch (MustacheException failure) {
      throw new CommandFailure(
          ExitCode.USAGE, "Can't fill the template: " + failure.getMessage() + ".");
    }
  }

  /**
   * Thanos Receive stops with fewer endpoints than its replication factor. A ring that has never
   * been that large hasn't the factor of its receivers, or they don't run yet.
   */
  private static int neededByThanos(JsonNode ring, String current) {
    int known = Math.max(ring.path("instances").size(), endpointsIn(current));
    return Math.max(1, Math.min(ring.path("replicationFactor").asInt(1), known));
  }

  private static int endpointsIn(String hashrings) {
    try {
      return JsonMapper.shared().readTree(hashrings).at("/0/endpoints").size();
    } catch (JacksonException notJson) {
      return 0;
    }
  }

  /** A valid id is its own name. Others get a number if their name is taken. */
  private void nameMembers() {
    Set<String> taken = new HashSet<>(members.keySet());
    members.forEach((id, member) -> {
      String valid = NOT_IN_NAME.matcher(id).replaceAll("_");
      String name = valid;
      for (int number = 2; !valid.equals(id) && !taken.add(name); number++) {
        name = valid + "-" + number;
      }
      member.put("name", name);
    });
  }

  private void follow(JsonNode ring, long nanoTime) {
    Map<String, ObjectNode> live = new HashMap<>();
    Set<String> leaving = new HashSet<>();
    for (JsonNode instance : ring.path("instances")) {
      if (Table.field(instance, "state").equals("LEAVING")
          || Health.Cause.parse(Table.field(instance, "reason")) == Health.Cause.DRAINED) {
        leaving.add(Table.field(instance, "id"));
      }
      if (Table.field(instance, "state").equals("ACTIVE")
          && Table.field(instance, "status").matches("healthy|suspect")) {
        HostPort.parse(Table.field(instance, "address"))
            .filter(at -> at.port() > 0)
            .ifPresent(at ->
                live.put(
                    Table.field(instance, "id"),
                    ((ObjectNode) instance.deepCopy())
                        .put("host", at.host())
                        .put("hostIsName", at.hasName())
                        .put("port", at.port())
                        .put("weight", instance.at("/registration/weight").asInt(1))));
      }
    }
    Set<String> ids = new HashSet<>(live.keySet());
    ids.addAll(members.keySet());
    differsSince.keySet().retainAll(ids);
    for (String id : ids) {
      if (!rendered
          || (isProxy && (live.containsKey(id) || leaving.contains(id)))
          || live.containsKey(id) == members.containsKey(id)
          || nanoTime - differsSince.computeIfAbsent(id, any -> nanoTime) >= hold.toNanos()) {
        differsSince.remove(id);
        members.compute(id, (same, before) -> live.get(id));
      }
    }
  }
}
