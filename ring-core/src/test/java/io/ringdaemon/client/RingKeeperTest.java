package io.ringdaemon.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Operation;
import io.ringdaemon.ring.Ring;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The cases that the clients in all languages are tested with. */
class RingKeeperTest {
  static Stream<Named<List<String>>> cases() throws IOException {
    String text = Files.readString(Path.of("src/test/resources/client/kept-rings.txt"));
    return Stream.of(text.split("\n\n"))
        .skip(1)
        .map(one -> one.lines().toList())
        .map(lines -> Named.of(lines.get(0), lines));
  }

  @ParameterizedTest
  @MethodSource("cases")
  void keepsTheLastUsableRing(List<String> lines) throws IOException {
    String[] head = lines.get(0).split(" ", -1);
    RingKeeper owners = RingKeeper.forOwners();
    RingKeeper quorums = RingKeeper.forQuorums();
    for (String line : lines.subList(1, lines.size())) {
      String[] words = line.split(" ", -1);
      long nanos = Duration.ofSeconds(Long.parseLong(words[0])).toNanos();
      boolean first = words[1].equals("ring");
      String json =
          TestDaemon.ring(
              Integer.parseInt(head[1]),
              Boolean.parseBoolean(head[2]),
              1,
              Arrays.stream(words, 2, words.length - 3));
      Ring view = RingState.unknown("r").whole(json, Instant.EPOCH).ring();

      Ring inUse = owners.update(view, first, nanos).map(kept -> kept.ring).orElse(view);
      String forQuorums =
          quorums.update(view, first, nanos).map(kept -> serving(kept.ring)).orElse("-");

      assertThat(line).endsWith(" = " + serving(inUse) + " " + forQuorums);
    }
  }

  private static String serving(Ring ring) {
    List<String> ids =
        ring.instances().stream()
            .filter(it -> it.serves(Operation.LIVE))
            .map(Instance::id)
            .toList();
    return ids.isEmpty() ? "-" : String.join(",", ids);
  }
}
