package io.ringdaemon.whole;

import java.io.IOException;
import java.util.regex.Pattern;
import java.util.stream.LongStream;

/** {@code scripts/soak --whole} and {@code --days}. */
public final class WholeSoak {
  private WholeSoak() {}

  /**
   * The arguments are the option, a range of seeds, and perhaps a filter: the name of an event, or
   * for days a pattern for "CLUSTER: EVENT".
   */
  public static void main(String[] args) throws IOException {
    String[] range = args[1].split("\\.\\.", 2);
    long[] seeds =
        LongStream.rangeClosed(Long.parseLong(range[0]), Long.parseLong(range[1])).toArray();
    String filter = args.length > 2 ? args[2] : "";
    if (args[0].equals("--days")) {
      printDays(seeds, Pattern.compile(filter));
      return;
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

  /** Prints the highest cost in each cell. */
  private static void printDays(long[] seeds, Pattern wanted) {
    for (Layout layout : Layout.USUAL) {
      System.out.println("## " + layout);
      for (Day day : Day.ALL) {
        if (wanted.matcher(layout + ": " + day).find()) {
          Day.Cost cost =
              LongStream.of(seeds)
                  .mapToObj(seed -> day.play(layout, seed))
                  .reduce(Day.Cost::max)
                  .orElseThrow();
          System.out.println("| " + day + " | " + cost + " |");
        }
      }
    }
  }
}
