package io.ringdaemon.whole;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/** {@code scripts/soak --whole}, {@code --days} and {@code --stories}. */
public final class WholeSoak {
  private WholeSoak() {}

  /**
   * The arguments are the option, a range of seeds, and perhaps a filter: the name of an event, or
   * for days a pattern for "CLUSTER: EVENT".
   */
  public static void main(String[] args) throws IOException {
    if (args[0].equals("--stories")) {
      playStories(args[1], Pattern.compile(args.length > 2 ? args[2] : ""));
    }
    String[] range = args[1].split("\\.\\.", 2);
    long[] seeds =
        LongStream.rangeClosed(Long.parseLong(range[0]), Long.parseLong(range[1])).toArray();
    String filter = args.length > 2 ? args[2] : "";
    if (args[0].equals("--days")) {
      playDays(seeds, Pattern.compile(filter));
    }
    int failed = 0;
    for (long seed : seeds) {
      try {
        System.out.println("seed " + seed + " passed: " + SimReferee.run(seed, filter));
      } catch (AssertionError broken) {
        System.out.println("FAILED: " + broken.getMessage());
        failed++;
      }
    }
    System.out.printf("%d of %d seeds have failed%n", failed, seeds.length);
    System.exit(failed == 0 ? 0 : 1);
  }

  /** {@code which}: stories with spaces between them, or the number of a table's round. */
  private static void playStories(String which, Pattern wanted) {
    List<Story> stories =
        which.contains("/")
            ? Stream.of(which.split(" ", -1)).map(Story::parse).toList()
            : Story.table(Long.parseLong(which)).stream()
                .filter(it -> wanted.matcher(it.toString()).find())
                .toList();
    int failed = 0;
    for (Story story : stories) {
      Map<?, String> breaches;
      try {
        breaches = StoryPlay.play(story);
      } catch (AssertionError broken) {
        breaches = Map.of("BROKEN", broken.toString().replaceAll("\\s+", " "));
      }
      breaches.forEach((rule, how) -> System.out.println(story + " " + rule + " " + how));
      failed += breaches.isEmpty() ? 0 : 1;
    }
    System.out.printf("%d of %d stories have failed%n", failed, stories.size());
    System.exit(failed == 0 ? 0 : 1);
  }

  /** Prints the highest cost in each cell, and each seed that costs more than the manual says. */
  private static void playDays(long[] seeds, Pattern wanted) throws IOException {
    int failed = 0;
    for (Layout layout : Layout.USUAL) {
      System.out.println("## " + layout);
      for (Day day : Day.ALL) {
        if (wanted.matcher(layout + ": " + day).find()) {
          failed += playDay(layout, day, seeds);
        }
      }
    }
    System.out.printf("%d days have cost more than the manual says%n", failed);
    System.exit(failed == 0 ? 0 : 1);
  }

  /** Returns how many seeds exceed the limit. */
  private static int playDay(Layout layout, Day day, long[] seeds) throws IOException {
    Day.Cost limit = DayLimits.of(layout).get(day.title());
    Day.Cost highest = new Day.Cost(0, Duration.ZERO, Duration.ZERO, 0);
    int failed = 0;
    for (long seed : seeds) {
      Day.Cost cost = day.play(layout, seed);
      highest = highest.max(cost);
      if (limit == null || cost.exceeds(limit)) {
        System.out.printf("FAILED: seed %d costs %s, and may cost %s%n", seed, cost, limit);
        failed++;
      }
    }
    System.out.println("| " + day + " | " + highest + " |");
    return failed;
  }
}
