package io.ringdaemon.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.client.DaemonChoice.Fallbacks;
import io.ringdaemon.client.DaemonChoice.Target;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The cases are shared with the clients for Python and Go. */
class DaemonChoiceTest {
  static Stream<String> cases() throws IOException {
    try (InputStream in = DaemonChoiceTest.class.getResourceAsStream("/client/choice.txt")) {
      String text = new String(in.readAllBytes(), StandardCharsets.UTF_8);
      return Stream.of(text.split("(?m)^case", -1)).skip(1);
    }
  }

  @ParameterizedTest
  @MethodSource("cases")
  void followsTheProtocol(String text) {
    List<String> lines = text.lines().toList();
    List<String> urls = Stream.of(lines.get(0).split(" ", -1)).filter(it -> !it.isEmpty()).toList();
    var choice = new DaemonChoice();
    choice.onNamed(new Fallbacks(urls, "host"));

    for (String line : lines.stream().skip(1).filter(it -> it.contains(" = ")).toList()) {
      String[] words = line.split(" ", -1);
      Target target = choice.next(words[2].equals("waits"), millis(words[0]));

      long timeout = words[7].equals("0") ? DaemonChoice.TIMEOUT : millis(words[7]);
      assertThat(List.of(target.isOwn() ? "own" : target.url(), target.waits(), target.timeout()))
          .as(line)
          .isEqualTo(List.of(words[5], words[6].equals("3s"), timeout));
      assertThat(choice.beside(millis(words[0])).url()).as(line).isEqualTo(target.url());
      String[] result = words[3].split(":", -1);
      if (result.length > 1) {
        choice.onLease(millis(words[0]), millis(result[1]));
      }
      switch (result[0]) {
        case "answer" -> choice.onAnswer(target);
        case "miss", "overdue" ->
            choice.onMiss(target, words[3].equals("overdue"), millis(words[1]));
        default -> {} // aborted
      }
    }
  }

  private static long millis(String seconds) {
    return Math.round(Double.parseDouble(seconds) * 1_000);
  }
}
