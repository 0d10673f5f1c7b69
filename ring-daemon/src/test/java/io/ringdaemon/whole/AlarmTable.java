package io.ringdaemon.whole;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The referee's table of the problems that each event must raise, and of those that it may raise.
 */
final class AlarmTable {
  private final Map<String, List<String>> names = new HashMap<>();
  private final Map<String, List<String>> must = new HashMap<>();
  private final Map<String, List<String>> may = new HashMap<>();

  AlarmTable() throws IOException {
    for (String line :
        Files.readAllLines(
            Path.of(System.getProperty("project.root"), "scripts/dev/referee/alarms.txt"))) {
      String[] parts = line.startsWith("#") ? new String[0] : line.split("[=:]", -1);
      if (parts.length == 2) {
        names.put(parts[0].strip(), codes(parts[1]));
      } else if (parts.length == 3) {
        codes(parts[0]).forEach(event -> must.put(event, codes(parts[1])));
        codes(parts[0])
            .forEach(event -> may.put(event, codes(parts[2] + parts[1].replace('|', ' '))));
      }
    }
  }

  private List<String> codes(String words) {
    return Stream.of(words.split(" ", -1))
        .filter(it -> !it.isEmpty())
        .flatMap(it -> names.getOrDefault(it, List.of(it)).stream())
        .toList();
  }

  /** Those of which no daemon has reported any code. */
  List<String> missing(String event, Set<String> raised) {
    return must.get(event).stream()
        .filter(it -> Stream.of(it.split("\\|", -1)).noneMatch(raised::contains))
        .toList();
  }

  /** {@code canSplit}: the cluster has no voters. */
  boolean allows(String event, String code, boolean canSplit) {
    List<String> allowed = may.get(event);
    return allowed.contains(code)
        || (canSplit
            && allowed.contains("host_down")
            && names.get("HOST_WITH_SPLITS").contains(code));
  }
}
