package io.ringdaemon.whole;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/** Reads the tables of docs/ordinary-days.md. */
final class DayLimits {
  private static final Pattern ROW =
      Pattern.compile("(?m)^\\| (.+) \\| (\\d+) \\| ([\\d.]+) s \\| ([\\d.]+) s \\| (\\d+) \\|$");

  private DayLimits() {}

  /** By the titles of the days, in the order of the rows. */
  static Map<String, Day.Cost> of(Layout layout) throws IOException {
    String page =
        Files.readString(Path.of(System.getProperty("project.root"), "docs/ordinary-days.md"));
    String section =
        page.split(Pattern.quote("\n## " + layout.name() + "\n"), -1)[1].split("\n## ", -1)[0];
    Map<String, Day.Cost> limits = new LinkedHashMap<>();
    for (MatchResult row : ROW.matcher(section).results().toList()) {
      limits.put(
          row.group(1),
          new Day.Cost(
              Integer.parseInt(row.group(2)),
              seconds(row.group(3)),
              seconds(row.group(4)),
              Integer.parseInt(row.group(5))));
    }
    return limits;
  }

  private static Duration seconds(String number) {
    return Duration.parse("PT" + number + "S");
  }
}
