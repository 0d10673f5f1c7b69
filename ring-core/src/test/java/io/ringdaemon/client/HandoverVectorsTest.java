package io.ringdaemon.client;

import static io.ringdaemon.client.TestViews.LIMIT;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.client.internal.Timing;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.token.TokenRanges;
import io.ringdaemon.token.Tokens;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The cases that the clients in all languages are tested with. Gains come from real listeners. */
@Timeout(120)
class HandoverVectorsTest {
  private final Set<String> processes = new HashSet<>();
  private final Map<String, TokenRanges> gains = new ConcurrentHashMap<>();

  static Stream<Named<List<String>>> cases() throws IOException {
    String text = Files.readString(Path.of("src/test/resources/client/handover.txt"));
    return Stream.of(text.split("\n\n"))
        .skip(1)
        .map(one -> one.lines().toList())
        .map(lines -> Named.of(lines.get(0), lines));
  }

  @ParameterizedTest
  @MethodSource("cases")
  void givesTheAnswersOfTheFile(List<String> lines) throws Exception {
    String[] head = lines.get(0).split(" ", -1);
    try (RingClient client = TestViews.unconnected(Timing.REAL)) {
      for (String line : lines) {
        String[] words = line.split(" ", -1);
        if (words[0].equals("view")) {
          String[] instances = Arrays.copyOfRange(words, 1, words.length);
          show(
              client, TestViews.json(Integer.parseInt(head[1]), head[2].equals("true"), instances));
        } else if (!words[0].equals("case")) {
          String answer = answer(client.views().latest().ring(), words);
          assertThat(line).endsWith(" = " + (answer.isEmpty() ? "-" : answer));
        }
      }
    }
  }

  /** Gives each new process a listener, and waits until all have finished the view. */
  private void show(RingClient client, String json) throws Exception {
    gains.clear();
    TestViews.show(client, "", json);
    for (Instance one : client.views().latest().ring().instances()) {
      if (processes.add(one.id() + ":" + one.incarnation())) {
        OwnKeys own = OwnKeys.ofRegistration(one.id(), one.incarnation());
        client.start(
            new HandoverRunner(
                client.views(),
                own,
                view -> own.instanceIn(view).isPresent(),
                Duration.ZERO,
                change -> gains.put(one.id(), change.gained())));
      }
    }
    client.awaitHandovers(LIMIT);
  }

  private String answer(Ring ring, String[] words) {
    return switch (words[0]) {
      case "tokens" -> summary(TestViews.derived(words[1], words[2], Integer.parseInt(words[3])));
      case "holders" -> ids(ring.holders(Integer.parseUnsignedInt(words[1])));
      case "count" ->
          ids(ring.liveOwners(Integer.parseUnsignedInt(words[1]), Integer.parseInt(words[2])));
      case "ranges" -> ring.heldRanges(words[1]).text();
      case "gained" -> gains.get(words[1]).text();
      case "size" ->
          ring.heldRanges(words[1]).ranges().size() + " " + ring.heldRanges(words[1]).keys();
      default -> throw new AssertionError("unknown line: " + words[0]);
    };
  }

  private static String summary(Tokens tokens) {
    return "%d %d %d %d"
        .formatted(tokens.size(), tokens.at(0), tokens.at(tokens.size() - 1), tokens.longs().sum());
  }

  private static String ids(List<Instance> instances) {
    return String.join(",", TestViews.ids(instances));
  }
}
