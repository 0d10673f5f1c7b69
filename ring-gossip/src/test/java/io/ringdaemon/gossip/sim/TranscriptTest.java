package io.ringdaemon.gossip.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.time.GoDuration;
import io.ringdaemon.token.Tokens;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Plays the transcripts in docs/dev/transcripts on a simulated cluster. A line that begins with ">"
 * is a command, and the indented lines below it are what must happen. After a change of behavior,
 * copy the new transcript from this module's folder {@code target}.
 */
class TranscriptTest {
  private static final Path ROOT = Path.of(System.getProperty("project.root"));

  private final Simulation sim = Simulation.of(1).configured(SimConfig.DEFAULTS.tokens(1));
  private final List<String> played = new ArrayList<>();

  @ParameterizedTest
  @ValueSource(strings = {"frozen-leader.txt", "lost-update.txt", "token-claimed-twice.txt"})
  void happensAsWritten(String name) throws IOException {
    List<String> written = Files.readAllLines(ROOT.resolve("docs/dev/transcripts").resolve(name));
    for (String line : written) {
      if (!line.startsWith(" ")) {
        played.add(line);
      }
      if (line.startsWith("> ")) {
        execute(line.substring(2).split(" ", -1));
      }
    }
    Files.write(Files.createDirectories(ROOT.resolve("ring-gossip/target")).resolve(name), played);
    assertThat(played).containsExactlyElementsOf(written);
  }

  private void execute(String... words) {
    switch (words[0]) {
      case "start" -> {
        sim.disk(words[1]).put(Tokens.of(Long.parseLong(words[3])));
        sim.start(words[1]);
      }
      case "skip" -> sim.runFor(duration(words[1]));
      case "run" -> run(duration(words[1]));
      case "freeze" -> sim.node(words[1]).freeze(duration(words[2]));
      case "split" -> sim.mesh().split(words[1] + " | " + words[2]);
      case "heal" -> sim.mesh().heal();
      case "loss" -> sim.mesh().conditions(Conditions.CALM.loss(Double.parseDouble(words[1])));
      case "read-only" -> sim.node(words[1]).readOnly(true);
      case "leaders" -> played.add("  say that they lead: " + sim.leading());
      case "rings" -> sim.running().forEach(this::printRing);
      case "messages" -> printMessagesUntilChange(sim.node(words[1]));
      default -> throw new IllegalArgumentException("unknown command " + words[0]);
    }
  }

  private static Duration duration(String text) {
    return GoDuration.parse(text).orElseThrow();
  }

  private void run(Duration time) {
    Instant began = sim.time().now();
    sim.runFor(time);
    for (SimNode node : sim.running()) {
      int first = played.size(); // events come newest first
      node.member().events().stream()
          .filter(event -> event.at().isAfter(began))
          .map(event -> "%s %s: %s".formatted(event.kind(), event.instance(), event.text()))
          .forEach(text -> played.add(first, "  " + node.name() + " logs " + text));
    }
  }

  private void printRing(SimNode node) {
    played.add(
        node.ring().instances().stream()
            .map(it -> it.id() + " " + it.owned() + (it.desc().readOnly().on() ? " read-only" : ""))
            .collect(Collectors.joining(", ", "  " + node.name() + " sees ", "")));
  }

  private void printMessagesUntilChange(SimNode node) {
    Instant began = sim.time().now();
    String version = node.ring().version();
    sim.runUntil(Duration.ofMinutes(1), "a change", () -> !node.ring().version().equals(version));
    int first = played.size();
    node.store().history().newest().stream()
        .filter(it -> it.at().isAfter(began))
        .dropWhile(it -> it.changed().isEmpty())
        .map(it -> (it.sent() ? " sends " : " receives ") + it.message().kind())
        .forEach(text -> played.add(first, "  " + node.name() + text));
  }
}
