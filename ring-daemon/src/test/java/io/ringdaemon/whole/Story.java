package io.ringdaemon.whole;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A mix of troubles, which a {@link StoryPlay} plays against the rules of the lead.
 *
 * @param troubles one for each host; the first is the leader's
 * @param seed decides the order and the times of events
 */
record Story(List<Trouble> troubles, boolean hasVoters, long seed) {
  private static final int TRIPLES = 150;

  /** All pairs, and triples with and without voters. Each {@code round} draws other ones. */
  static List<Story> table(long round) {
    SplittableRandom chance = new SplittableRandom(round);
    List<Story> table = new ArrayList<>();
    for (Trouble first : Trouble.values()) {
      for (Trouble second : Trouble.values()) {
        table.add(new Story(List.of(first, second), false, round * 1_000 + table.size()));
      }
    }
    for (int i = 0; i < 2 * TRIPLES; i++) {
      table.add(new Story(draw(3, chance), i >= TRIPLES, round * 1_000 + table.size()));
    }
    return table;
  }

  static List<Trouble> draw(int hosts, SplittableRandom chance) {
    Trouble[] all = Trouble.values();
    return chance.ints(hosts, 0, all.length).mapToObj(i -> all[i]).toList();
  }

  /** The reverse of {@link #toString}. */
  static Story parse(String text) {
    String[] parts = text.split("/", -1);
    List<Trouble> troubles =
        Stream.of(parts[0].split(",", -1))
            .map(word ->
                Stream.of(Trouble.values())
                    .filter(it -> it.toString().equals(word))
                    .findAny()
                    .orElseThrow(() -> new IllegalArgumentException("no trouble " + word)))
            .toList();
    return new Story(troubles, parts.length > 2, Long.parseLong(parts[parts.length - 1]));
  }

  /** Whether it also plays the waits of ten minutes. */
  boolean isLong() {
    return seed % 10 == 0;
  }

  /** The daemons then take the wrong time for the right one. */
  boolean hasMostClocksAhead() {
    return Collections.frequency(troubles, Trouble.CLOCK_AHEAD) * 2 > troubles.size();
  }

  /** Whether most voters aren't well, and one of them stalls. */
  boolean needsStallingVoter() {
    return hasVoters
        && Collections.frequency(troubles, Trouble.WELL) < 2
        && (troubles.contains(Trouble.STALLS_OFTEN) || troubles.contains(Trouble.STALLS_SELDOM));
  }

  Layout layout() {
    return new Layout(toString(), troubles.size(), hasVoters ? 3 : 0, 1);
  }

  /** As in {@code dead,well,full-disk/voters/7}. */
  @Override
  public String toString() {
    return troubles.stream().map(Trouble::toString).collect(Collectors.joining(","))
        + (hasVoters ? "/voters/" : "/")
        + seed;
  }
}
