package io.ringdaemon.daemon.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.member.Event;
import io.ringdaemon.member.Gaps;
import io.ringdaemon.member.History.Excerpt;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class HistoryCodecTest {
  private static final Event DEATH =
      new Event(Instant.ofEpochMilli(1_500), "health", "", "ä +%\nring x", 0.25, Event.Mark.DOWN);

  @Test
  void theFormatIsThatOfTheManual() {
    var rings =
        Map.of("a key/a", new Excerpt(List.of(DEATH), new Gaps(List.of(0L, 1_000L, 2_000L))));
    List<String> lines =
        List.of(
            "ring a+key%2Fa 0 1000 2000", "event 1500 health  0.25 DOWN %C3%A4+%2B%25%0Aring+x");

    assertThat(HistoryCodec.encode(rings, 1_000)).isEqualTo(lines);
    assertThat(HistoryCodec.decode(lines)).isEqualTo(rings);
  }

  @Test
  void whatALaterReleaseAddsIsIgnored() {
    assertThat(HistoryCodec.decode(List.of("", "ring a", "note x", "event 1 k i 0 NEW text more")))
        .containsExactly(
            Map.entry(
                "a",
                new Excerpt(
                    List.of(new Event(Instant.ofEpochMilli(1), "k", "i", "text")), Gaps.NONE)));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "ring",
        "ring a 5 5",
        "ring a -1",
        "ring %",
        "event 1 k i 0 NONE",
        "event 1 k i NaN NONE t",
        "event 1 k i 2 NONE t",
        "event 9223372036854775807 k i 0 NONE t"
      })
  void anInvalidLineIsRefused(String line) {
    assertThatThrownBy(() -> HistoryCodec.decode(List.of("ring a", line)))
        .isInstanceOf(MalformedValueException.class);
  }

  @Test
  void theSizeIsBounded() {
    var large = new Event(Instant.EPOCH, "k", "i", "ä".repeat(1_000));
    var excerpt = new Excerpt(Collections.nCopies(500, large), Gaps.NONE);

    List<String> lines =
        HistoryCodec.encode(new TreeMap<>(Map.of("a", excerpt, "b", excerpt)), 512 << 10);

    assertThat(String.join("\n", lines)).hasSizeBetween(300 << 10, 512 << 10);
    assertThat(HistoryCodec.decode(lines)).containsOnlyKeys("a");
  }
}
