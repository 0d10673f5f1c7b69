package io.ringdaemon.daemon.assembly;

import io.ringdaemon.Released;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Configurations of other programs find the names that a release gave them: systemd units with
 * their paths and variables, the Lua file's names, alerts, environment variables, headers and the
 * chart's values. ring-daemon/src/package-tests/test checks where the package installs its files.
 */
final class ReleasedFilesTest {
  private static final Path ROOT = Path.of(System.getProperty("project.root"));
  private static final Path PACKAGE = ROOT.resolve("ring-daemon/src/package");

  private final SortedSet<String> current = new TreeSet<>();

  @Test
  void everyReleasedNameIsStillThere() throws IOException {
    try (Stream<Path> files = Files.list(PACKAGE)) {
      for (Path unit : files.filter(it -> it.toString().matches(".*\\.(service|timer)")).toList()) {
        String name = "unit " + unit.getFileName();
        current.add(name);
        add(name + " path", unit, "(?m)^[^#\n]*?(/usr/bin/ring-daemon)");
        add(name + " path", unit, "[=-](/(?:etc|var)/[\\w/.-]+)");
        add(name, unit, "(?m)^((?:User|StateDirectory|Environment)=[\\w-]+)");
      }
    }
    Path lua = PACKAGE.resolve("haproxy.lua");
    add("haproxy.lua action", lua, "register_action\\(\"([\\w-]+)\"");
    add("haproxy.lua variable", lua, "_var\\(\"([\\w.]+)\"");
    add("haproxy.lua environment", lua, "getenv\\(\"(\\w+)\"");
    for (String part : new String[] {"launcher.sh", "caller-state.sh"}) {
      add("environment", PACKAGE.resolve(part), "(RING_DAEMON_(?!LC_)[A-Z_]+)");
    }
    add("alert", ROOT.resolve("docs/monitoring/alerts.yml"), "- alert: (\\w+)");
    for (String module : new String[] {"ring-core", "ring-web", "ring-daemon"}) {
      try (Stream<Path> files = Files.walk(ROOT.resolve(module).resolve("src/main/java"))) {
        for (Path source : files.filter(Files::isRegularFile).toList()) {
          add(
              "environment",
              source,
              "(?:\"|\\{env:)((?:RING_DAEMON_(?!LC_)|JOB_|LEADER_|INSTANCE_|POOL_)[A-Z_]+|RING|POOL)[\":}]");
          add("header", source, "\"(X-(?:Ring|Consul)-[\\w-]+)\"");
        }
      }
    }
    addChartValues(
        "", JsonMapper.shared().readTree(ROOT.resolve("docs/kubernetes/chart/values.schema.json")));
    Released.assertKept("files.txt", current);
  }

  /** Helm refuses a value that the schema lacks, and one of another type. */
  private void addChartValues(String parent, JsonNode schema) {
    schema
        .path("properties")
        .forEachEntry((name, value) -> {
          current.add("chart value " + parent + name + " " + value.path("type").asString());
          addChartValues(parent + name + ".", value);
        });
  }

  /** Adds the first group of each match in the file. */
  private void add(String kind, Path file, String pattern) throws IOException {
    Pattern.compile(pattern)
        .matcher(Files.readString(file))
        .results()
        .forEach(found -> current.add(kind + " " + found.group(1)));
  }
}
