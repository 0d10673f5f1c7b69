package io.ringdaemon.time;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;

/**
 * Compares the clocks of other nodes with this node's, and provides the time for checking values.
 * It remains for programs that use it. The daemon uses {@code TrustedClock}.
 *
 * <p>That time comes from this node's clock, unless it differs by a day or more from the median of
 * all clocks, including its own. Then this node's clock is wrong and the median is used. If there
 * are only two clocks, the later one counts as the median, because a clock that was never set shows
 * the past.
 *
 * <p>Clocks are stored relative to this node's elapsed time, so that a jump of its own clock is
 * detected at once.
 *
 * <p>Pure. Confined to the loop, except for {@link #instant} and {@link #trouble}. <b>Bounds:</b>
 * {@link #MAX} nodes, the ones heard from last.
 */
public final class PeerClocks implements InstantSource {
  /** A clock this far off is wrong, not just inexact. */
  public static final Duration FAR = Duration.ofDays(1);

  private static final int MAX = 1_000;
  private static final long SECOND = Duration.ofSeconds(1).toNanos();

  /** The median of all clocks is this node's own clock, limited to this range. */
  private record Middle(long least, long most) {
    private static final Middle ANY = new Middle(Long.MIN_VALUE, Long.MAX_VALUE);
  }

  private final World world;
  private final Map<String, Long> clocks =
      new LinkedHashMap<>(16, 0.75f, true) {
        private static final long serialVersionUID = 1;

        @Override
        protected boolean removeEldestEntry(Map.Entry<String, Long> eldest) {
          if (size() <= MAX) {
            return false;
          }
          count(eldest.getValue(), -1);
          return true;
        }
      };

  /** How many nodes have each clock; in most clusters nearly all have the same. */
  private final NavigableMap<Long, Integer> counts = new TreeMap<>();

  private volatile Middle middle = Middle.ANY;

  public PeerClocks(World world) {
    this.world = world;
  }

  /** A node reported its clock, in Unix seconds. Returns whether it is new, or has jumped. */
  public boolean heard(String node, long seconds) {
    long clock = seconds - world.nanoTime() / SECOND;
    Long before = clocks.get(node); // also marks it as recently used
    if (before != null && Math.abs(before - clock) <= 1) { // seconds are rounded
      return false;
    }
    remove(node);
    clocks.put(node, clock);
    count(clock, 1);
    findMiddle();
    return true;
  }

  /** A node has gone, and its clock no longer counts. */
  public void gone(String node) {
    remove(node);
    findMiddle();
  }

  private void remove(String node) {
    Long clock = clocks.remove(node);
    if (clock != null) {
      count(clock, -1);
    }
  }

  private void count(long clock, int by) {
    counts.merge(clock, by, (before, more) -> before + more == 0 ? null : before + more);
  }

  /** By how many seconds a node's clock is ahead of {@link #instant}; empty if unknown. */
  public OptionalLong offset(String node) {
    Long clock = clocks.get(node);
    return clock == null ? OptionalLong.empty() : OptionalLong.of(clock - own() - correction());
  }

  private long own() {
    return world.now().getEpochSecond() - world.nanoTime() / SECOND;
  }

  private void findMiddle() {
    int place = (clocks.size() + 1) / 2; // of the median among all clocks, including this node's
    long least = Long.MIN_VALUE;
    long most = Long.MAX_VALUE;
    int seen = 0;
    for (Map.Entry<Long, Integer> next : counts.entrySet()) {
      least = seen < place ? next.getKey() : least;
      seen += next.getValue();
      if (seen > place) {
        most = next.getKey();
        break;
      }
    }
    middle = new Middle(least, most);
  }

  /** Seconds to add to this node's clock; 0 while it is right. */
  private long correction() {
    Middle now = middle;
    long own = own();
    long off = Math.max(now.least, Math.min(now.most, own)) - own;
    return Math.abs(off) >= FAR.toSeconds() ? off : 0;
  }

  /** The time for checking values. Any thread. */
  @Override
  public Instant instant() {
    return world.now().plusSeconds(correction());
  }

  /** What is wrong with this node's clock; empty if no problem is known. Any thread. */
  public Optional<String> trouble() {
    long off = correction();
    return off == 0
        ? Optional.empty()
        : Optional.of(
            "has a clock %d days %s most nodes"
                .formatted(
                    Duration.ofSeconds(Math.abs(off)).toDays(), off > 0 ? "behind" : "ahead of"));
  }
}
