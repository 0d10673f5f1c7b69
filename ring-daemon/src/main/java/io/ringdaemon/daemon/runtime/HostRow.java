package io.ringdaemon.daemon.runtime;

import io.ringdaemon.kv.MalformedValueException;
import java.util.Comparator;

/**
 * What a daemon knows of another host (docs/dev/formats.md, "The list of hosts"). Times are Unix
 * milliseconds, and a text is empty if it isn't known.
 *
 * @param life when its latest process started
 * @param changed orders the rows of one process: the later one wins
 * @param since when it failed or left; 0 if nobody has seen that
 * @param served whether it had an instance when it was last seen
 * @param vote the address under which a list of voters has named it
 */
record HostRow(
    String name,
    long life,
    State state,
    long changed,
    long since,
    boolean served,
    String address,
    String httpAddress,
    String vote) {
  private static final int MAX_LINE = 2_000;
  private static final String UNKNOWN = "-";

  /** Of two rows for one host, the greater one is newer. */
  static final Comparator<HostRow> ORDER =
      Comparator.comparingLong(HostRow::life)
          .thenComparingLong(HostRow::changed)
          .thenComparing(HostRow::state);

  /** What was last known. */
  enum State {
    UP,
    DOWN,
    LEFT,
    FORGOTTEN
  }

  /** A host of which only the name is known. */
  static HostRow of(String name) {
    return new HostRow(name, 0, State.UP, 0, 0, false, "", "", "");
  }

  /** Such a row stays only to outrank older rows, and to describe a voter or a maintenance. */
  boolean isTombstone() {
    return state == State.LEFT || state == State.FORGOTTEN;
  }

  /** Another process of the same host. */
  HostRow withLife(long start) {
    return new HostRow(name, start, State.UP, 0, 0, served, address, httpAddress, vote);
  }

  HostRow withAddresses(String gossip, String http) {
    return new HostRow(name, life, state, changed, since, served, gossip, http, vote);
  }

  /** It replaces this row, whatever the clocks say. */
  HostRow withState(State next, long at) {
    long absent = next == State.UP ? 0 : next == State.FORGOTTEN ? since : at;
    return new HostRow(
        name, life, next, Math.max(at, changed + 1), absent, served, address, httpAddress, vote);
  }

  HostRow withServed(boolean hasInstance) {
    return new HostRow(name, life, state, changed, since, hasInstance, address, httpAddress, vote);
  }

  HostRow withVote(String listed) {
    return new HostRow(name, life, state, changed, since, served, address, httpAddress, listed);
  }

  String line() {
    return String.join(
        " ",
        state.name(),
        Long.toString(life),
        Long.toString(changed),
        Long.toString(since),
        Boolean.toString(served),
        word(address),
        word(httpAddress),
        word(vote),
        name);
  }

  /** Throws {@link MalformedValueException}. */
  static HostRow parse(String line) {
    String[] words = line.split(" ", 9);
    if (words.length < 9 || line.length() > MAX_LINE) {
      throw new MalformedValueException("the row of a host is cut off or too long");
    }
    try {
      return new HostRow(
          words[8],
          Long.parseLong(words[1]),
          State.valueOf(words[0]),
          Long.parseLong(words[2]),
          Long.parseLong(words[3]),
          Boolean.parseBoolean(words[4]),
          text(words[5]),
          text(words[6]),
          text(words[7]));
    } catch (IllegalArgumentException wrong) {
      throw new MalformedValueException("the row of a host has an invalid state or time");
    }
  }

  private static String word(String text) {
    return text.isEmpty() || text.contains(" ") ? UNKNOWN : text;
  }

  private static String text(String word) {
    return word.equals(UNKNOWN) ? "" : word;
  }
}
