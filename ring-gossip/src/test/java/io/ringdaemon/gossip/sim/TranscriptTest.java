package io.ringdaemon.gossip.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.gossip.replica.Message;
import io.ringdaemon.lock.LockCommand;
import io.ringdaemon.lock.LockMember;
import io.ringdaemon.lock.LockTable;
import io.ringdaemon.lock.Operation;
import io.ringdaemon.lock.internal.StrongTable;
import io.ringdaemon.time.GoDuration;
import io.ringdaemon.token.Tokens;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Plays the transcripts in docs/dev/transcripts on a simulated cluster. A line that begins with ">"
 * is a command, and the indented lines below it are what must happen. After a change of behavior,
 * copy the new transcript from this module's folder {@code target}.
 */
@Tag("slow")
class TranscriptTest {
  private static final Path ROOT = Path.of(System.getProperty("project.root"));

  private final Simulation sim = Simulation.of(1).configured(SimConfig.DEFAULTS.tokens(1));
  private final List<String> played = new ArrayList<>();
  private final Map<String, StrongTable<LockTable>> strong = new HashMap<>();
  private final Map<String, LockMember> locks = new HashMap<>();

  @ParameterizedTest
  @ValueSource(
      strings = {
        "frozen-leader.txt",
        "lost-update.txt",
        "token-claimed-twice.txt",
        "strong-locks.txt"
      })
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
        SimNode node = sim.start(words[1]);
        if (words.length > 4) {
          startLocks(node, words[4]);
        }
      }
      case "restart" -> {
        sim.node(words[1]).kill();
        sim.runFor(Duration.ofSeconds(1));
        startLocks(sim.start(words[1]), words[2]);
        sim.runFor(Duration.ofMinutes(1));
      }
      case "voters" -> sim.voters = List.of(words).subList(1, words.length);
      case "put" -> put(words[1]);
      case "locks" -> printLocks();
      case "published" -> sim.running().forEach(node -> printPublished(node, words[1]));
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

  private void startLocks(SimNode node, String option) {
    node.loop()
        .enter(() -> {
          strong.put(node.name(), node.strongLocks(option.equals("strong")));
          locks.put(node.name(), node.locks(Optional.of(strong.get(node.name())), step -> {}));
        });
  }

  private void put(String key) {
    String leader = sim.agreedLeader().orElseThrow();
    var set = new LockCommand.Transaction(List.of(Operation.of(Operation.Verb.SET, key)));
    sim.node(leader).loop().execute(() -> locks.get(leader).submit(set, "test"));
    sim.runFor(Duration.ofSeconds(1));
  }

  private void printLocks() {
    played.add("  the leader's mode is " + strong.get(sim.agreedLeader().orElseThrow()).mode());
    for (String name : sim.voters) {
      String saved =
          sim.disk(name).locks.copy.orElseThrow().table().entries().stream()
              .map(it ->
                  it.strong()
                      ? "a strong revision with " + it.table().content()
                      : "an advisory revision")
              .findFirst()
              .orElse("no revision");
      played.add(
          "  %s has %s, answers %s, and misses the option on %s"
              .formatted(
                  name,
                  saved,
                  strong.get(name).isStrong() ? "strong" : "advisory",
                  strong.get(name).missing()));
    }
  }

  private void printPublished(SimNode node, String id) {
    boolean gossiped =
        node.store().history().newest().stream()
            .anyMatch(it ->
                !it.sent()
                    && it.message() instanceof Message.Updates news
                    && news.updates().stream()
                        .anyMatch(update -> update.value().content().contains(id)));
    played.add(
        "  %s %s it, and gossip %s it there"
            .formatted(
                node.name(),
                node.store().get(SimNode.LOCKS).entry(id).isPresent() ? "has" : "lacks",
                gossiped ? "has sent" : "hasn't sent"));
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
