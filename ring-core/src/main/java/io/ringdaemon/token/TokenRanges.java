package io.ringdaemon.token;

import io.ringdaemon.text.Printable;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntPredicate;
import java.util.function.IntToLongFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.LongStream;

/**
 * The keys of one owner as inclusive ranges in ascending order. Adjacent ranges are joined; a range
 * across the end of the circle is split.
 *
 * <p><b>Differs</b> from dskit, which loses the range [0, 0].
 *
 * <p><b>Threading:</b> immutable; any thread.
 */
public final class TokenRanges {
  private static final long LAST = 0xFFFF_FFFFL;

  private static final Pattern RANGE = Pattern.compile("(\\d{1,10})-(\\d{1,10})");

  public static final TokenRanges NONE = new TokenRanges(new int[0]);

  /** The keys from {@code start} to {@code end}, both included. */
  public record Range(long start, long end) {}

  private final int[] flipped; // starts and ends in turn, sign bit flipped

  private TokenRanges(int[] flipped) {
    this.flipped = flipped;
  }

  /**
   * The keys for which the next greater token is owned.
   *
   * @param token the tokens 0..2^32-1 in ascending order, by index below {@code size}
   * @param owned whether the token with that index is owned
   */
  public static TokenRanges of(int size, IntToLongFunction token, IntPredicate owned) {
    List<Range> ranges = new ArrayList<>();
    long from = 0;
    for (int i = 0; i < size; i++) {
      long at = token.applyAsLong(i);
      if (owned.test(i)) {
        add(ranges, from, at - 1);
      }
      from = at;
    }
    if (size > 0 && owned.test(0)) {
      add(ranges, from, LAST);
    }
    return of(ranges);
  }

  /**
   * Reads what {@link #text} has written.
   *
   * @throws IllegalArgumentException it isn't such a text
   */
  public static TokenRanges parse(String text) {
    List<Range> ranges = new ArrayList<>();
    long next = 0;
    for (String part : text.isBlank() ? new String[0] : text.strip().split(",", -1)) {
      Matcher range = RANGE.matcher(part);
      long start = range.matches() ? Long.parseLong(range.group(1)) : -1;
      long end = start < 0 ? -1 : Long.parseLong(range.group(2));
      if (start < next || end < start || end > LAST) {
        throw new IllegalArgumentException(
            "ranges must be ascending and look like 0-99,200-4294967295, but one is \"%s\""
                .formatted(Printable.text(part, 40, '?')));
      }
      add(ranges, start, end);
      next = end + 1;
    }
    return of(ranges);
  }

  private static TokenRanges of(List<Range> ranges) {
    return new TokenRanges(
        ranges.stream()
            .flatMapToLong(range -> LongStream.of(range.start, range.end))
            .mapToInt(end -> (int) end ^ Integer.MIN_VALUE)
            .toArray());
  }

  private static void add(List<Range> ranges, long start, long end) {
    if (start > end) {
      return;
    }
    int last = ranges.size() - 1;
    if (last >= 0 && ranges.get(last).end + 1 == start) {
      ranges.set(last, new Range(ranges.get(last).start, end));
    } else {
      ranges.add(new Range(start, end));
    }
  }

  /** The ranges, ascending. */
  public List<Range> ranges() {
    List<Range> ranges = new ArrayList<>(flipped.length / 2);
    for (int i = 0; i < flipped.length; i += 2) {
      ranges.add(new Range(unsigned(flipped[i]), unsigned(flipped[i + 1])));
    }
    return ranges;
  }

  private static long unsigned(int flip) {
    return (flip ^ Integer.MIN_VALUE) & LAST;
  }

  /** Whether one of the ranges contains {@code key}, a raw 32-bit pattern. */
  public boolean contains(int key) {
    int found = Arrays.binarySearch(flipped, key ^ Integer.MIN_VALUE);
    return found >= 0 || (-found - 1) % 2 == 1;
  }

  public boolean isEmpty() {
    return flipped.length == 0;
  }

  /** The keys that are in these ranges, but not in {@code others}. */
  public TokenRanges minus(TokenRanges others) {
    List<Range> cuts = others.ranges();
    List<Range> left = new ArrayList<>();
    int at = 0; // the first cut that doesn't end before the current range
    for (Range range : ranges()) {
      long from = range.start;
      for (; at < cuts.size() && cuts.get(at).start <= range.end; at++) {
        add(left, from, cuts.get(at).start - 1);
        from = Math.max(from, cuts.get(at).end + 1);
        if (cuts.get(at).end > range.end) {
          break; // it may cut the next range, too
        }
      }
      add(left, from, range.end);
    }
    return of(left);
  }

  /** As in {@code 0-99,200-299}, for sending to other processes. All client libraries read it. */
  public String text() {
    return ranges().stream()
        .map(range -> range.start + "-" + range.end)
        .collect(Collectors.joining(","));
  }

  /** The number of keys in all ranges, 0..2^32. */
  public long keys() {
    return ranges().stream().mapToLong(range -> range.end - range.start + 1).sum();
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof TokenRanges ranges && Arrays.equals(flipped, ranges.flipped);
  }

  @Override
  public int hashCode() {
    return Arrays.hashCode(flipped);
  }

  @Override
  public String toString() {
    return ranges().toString();
  }
}
