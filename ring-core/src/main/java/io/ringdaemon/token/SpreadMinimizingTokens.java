package io.ringdaemon.token;

import java.util.Collection;
import java.util.List;
import java.util.TreeSet;
import java.util.function.IntPredicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Tokens that give all instances of a zone nearly the same share, however many there are. They
 * equal dskit's (docs/dev/reference/rings.md, "Spread-minimizing tokens") and depend only on the
 * instance's ordinal and its zone: each new instance splits the largest ranges of the earlier ones.
 * Zone {@code z} of the sorted zones has the tokens of the first zone plus {@code z}.
 *
 * <p>The cost grows with the ordinal, about 0.1 ms for each lower instance, because all of them are
 * placed first.
 *
 * <p><b>Differs</b> from dskit: a negative count gives no tokens; dskit panics.
 *
 * <p><b>Threading:</b> immutable; any thread. <b>Bounds:</b> 4 KB for each lower ordinal while
 * generating; ordinals are at most {@value #MAX_ORDINAL}.
 */
public final class SpreadMinimizingTokens implements TokenGenerator {
  /**
   * With more zones their tokens would overlap, because all tokens of a zone are equal modulo 8.
   */
  public static final int MAX_ZONES = 8;

  /** Number of tokens of an instance, unless fewer are requested. */
  public static final int TOKENS = 512;

  /** The highest ordinal that is supported. */
  public static final int MAX_ORDINAL = 65_535;

  private static final Pattern NAME = Pattern.compile(".*-0*(\\d{1,9})");

  private final int ordinal;
  private final int zone;

  /**
   * @param zone position of the instance's zone among the sorted zones, 0..7
   */
  public SpreadMinimizingTokens(int ordinal, int zone) {
    if (ordinal < 0 || ordinal > MAX_ORDINAL) {
      throw new IllegalArgumentException(
          "ordinal must be 0..%d, not %d".formatted(MAX_ORDINAL, ordinal));
    }
    if (zone < 0 || zone >= MAX_ZONES) {
      throw new IllegalArgumentException(
          "zone must be 0..%d, not %d".formatted(MAX_ZONES - 1, zone));
    }
    this.ordinal = ordinal;
    this.zone = zone;
  }

  /**
   * Tokens for {@code instance}, whose ordinal is the number at the end of its name.
   *
   * @param zones all zones that will ever exist, 1 to 8
   * @throws IllegalArgumentException the name has no ordinal, or {@code zone} isn't in {@code
   *     zones}
   */
  public static SpreadMinimizingTokens of(String instance, String zone, Collection<String> zones) {
    List<String> sorted = List.copyOf(new TreeSet<>(zones));
    if (sorted.isEmpty() || zones.size() > MAX_ZONES || zones.size() > sorted.size()) {
      throw new IllegalArgumentException(
          "spread-minimizing tokens need 1 to %d different zones, not %s"
              .formatted(MAX_ZONES, zones));
    }
    int at = sorted.indexOf(zone);
    if (at < 0) {
      throw new IllegalArgumentException(
          "zone %s of instance %s is none of %s".formatted(zone, instance, sorted));
    }
    return new SpreadMinimizingTokens(ordinal(instance), at);
  }

  private static int ordinal(String instance) {
    Matcher name = NAME.matcher(instance);
    if (!name.matches()) {
      throw new IllegalArgumentException(
          "instance id %s must end in - and an ordinal, as store-3 does".formatted(instance));
    }
    return Integer.parseInt(name.group(1));
  }

  @Override
  public Tokens generate(int count, IntPredicate taken) {
    if (count <= 0) {
      return Tokens.NONE;
    }
    Tokens all = all();
    return all.size() <= count && all.ints().noneMatch(taken)
        ? all
        : Tokens.ofInts(all.ints().filter(taken.negate()).limit(count));
  }

  /** All 512. */
  public Tokens all() {
    return Tokens.of(SpreadSimulation.tokensOf(ordinal, zone));
  }
}
