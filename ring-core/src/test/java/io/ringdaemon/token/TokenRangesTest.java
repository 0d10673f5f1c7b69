package io.ringdaemon.token;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The keys that an instance owns, as ranges. */
class TokenRangesTest {
  private static final long MAX = 0xFFFF_FFFFL;

  private static String ranges(long[] tokens, boolean[] mine) {
    TokenRanges ranges = TokenRanges.of(tokens.length, i -> tokens[i], i -> mine[i]);
    StringBuilder text = new StringBuilder();
    ranges.ranges().forEach(one -> text.append("[%d,%d]".formatted(one.start(), one.end())));
    return text.toString().replace(Long.toString(MAX), "MAX");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "10B 25A 50B 75A 100B | [10,24][50,74] | [0,9][25,49][75,MAX]",
        "99A 100B | [0,98][100,MAX] | [99,99]",
        "0A 4294967295B | [MAX,MAX] | [0,4294967294]",
        "7A | [0,MAX] | ''",
        "0A | [0,MAX] | ''",
        // dskit gives B no range, because it takes 0 as "no end yet".
        "0A 1B | [1,MAX] | [0,0]",
      })
  void theRangesAreTheKeysWhoseNextTokenIsTheOwners(String circle, String ofA, String ofB) {
    String[] words = circle.split(" ", -1);
    long[] tokens = new long[words.length];
    boolean[] isA = new boolean[words.length];
    boolean[] isB = new boolean[words.length];
    for (int i = 0; i < words.length; i++) {
      isA[i] = words[i].endsWith("A");
      isB[i] = !isA[i];
      tokens[i] = Long.parseLong(words[i].substring(0, words[i].length() - 1));
    }
    assertThat(ranges(tokens, isA)).isEqualTo(ofA);
    assertThat(ranges(tokens, isB)).isEqualTo(ofB);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "0-0", "0-99,200-4294967295", "2147483647-2147483648"})
  void theTextIsReadAgain(String text) {
    assertThat(TokenRanges.parse(text).text()).isEqualTo(text);
    assertThat(TokenRanges.parse(text).isEmpty()).isEqualTo(text.isEmpty());
  }

  @Test
  void adjacentRangesAreJoinedAndALineEndIsIgnored() {
    assertThat(TokenRanges.parse("0-9,10-19,21-21\n").text()).isEqualTo("0-19,21-21");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "5",
        "5-",
        "-5",
        "9-5",
        "0-5,5-9",
        "7-9,0-5",
        "0-5,",
        ",",
        "0-5, 7-9",
        "+1-5",
        "a-b",
        "0-4294967296",
        "0-99999999999999999999",
        "0-4294967295,0-1"
      })
  void anyOtherTextIsRefused(String text) {
    assertThatThrownBy(() -> TokenRanges.parse(text))
        .isExactlyInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("look like 0-99,200-4294967295");
  }

  /** Each bit of a number stands for one of seven pieces of the circle. */
  @Test
  void minusIsTheDifferenceOfAnyTwoSets() {
    long[] ends = {1, 2, 100, 1L << 31, MAX - 1, MAX, MAX + 1};
    TokenRanges[] sets = new TokenRanges[1 << ends.length];
    for (int set = 0; set < sets.length; set++) {
      int bits = set;
      sets[set] =
          TokenRanges.parse(
              IntStream.range(0, ends.length)
                  .filter(i -> (bits >> i & 1) != 0)
                  .mapToObj(i -> (i == 0 ? 0 : ends[i - 1]) + "-" + (ends[i] - 1))
                  .collect(Collectors.joining(",")));
    }
    for (int a = 0; a < sets.length; a++) {
      for (int b = 0; b < sets.length; b++) {
        assertThat(sets[a].minus(sets[b])).isEqualTo(sets[a & ~b]);
      }
    }
  }

  /** All circles of six places, spread over both ends and the middle of the real one. */
  @Test
  void everyCircleOfSixPlacesIsCoveredExactly() {
    long[] places = {0, 1, 2, MAX / 2, MAX - 1, MAX};
    int circles = (int) Math.pow(3, places.length);
    for (int circle = 1; circle < circles; circle++) {
      int digits = circle;
      int[] owners = new int[places.length]; // 0 no token, 1 A, 2 B
      for (int i = 0; i < places.length; i++, digits /= 3) {
        owners[i] = digits % 3;
      }
      int[] held = IntStream.range(0, places.length).filter(i -> owners[i] > 0).toArray();
      TokenRanges a = TokenRanges.of(held.length, i -> places[held[i]], i -> owners[held[i]] == 1);
      TokenRanges b = TokenRanges.of(held.length, i -> places[held[i]], i -> owners[held[i]] == 2);
      assertThat(a.keys() + b.keys()).isEqualTo(1L << 32);
      for (long key : new long[] {0, 1, 2, 3, MAX / 2 - 1, MAX / 2, MAX - 2, MAX - 1, MAX}) {
        int owner =
            IntStream.of(held)
                .filter(i -> places[i] > key)
                .map(i -> owners[i])
                .findFirst()
                .orElse(owners[held[0]]);
        assertThat(a.contains((int) key)).as("circle %d key %d", circle, key).isEqualTo(owner == 1);
        assertThat(b.contains((int) key)).isEqualTo(owner == 2);
      }
    }
  }
}
