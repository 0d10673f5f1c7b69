package io.ringdaemon.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringdaemon.client.WorkerSession.Request;
import io.ringdaemon.client.internal.Json;
import io.ringdaemon.text.Passwords;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The parts of a worker that need no daemon. */
class WorkerTest {
  /** The cases that the Python and Go clients pass too. */
  static Stream<String> cases() throws IOException {
    try (InputStream in = WorkerTest.class.getResourceAsStream("/client/worker.txt")) {
      return Stream.of(new String(in.readAllBytes(), StandardCharsets.UTF_8).split("\ncase "))
          .skip(1);
    }
  }

  private WorkerSession session = new WorkerSession("w", 2_000);
  private Request last;

  @ParameterizedTest
  @MethodSource("cases")
  void followsTheProtocol(String text) {
    for (String line : text.strip().lines().skip(1).toList()) {
      if (line.equals("election")) {
        session = WorkerSession.ofCandidate("w", 2_000);
        continue;
      }
      String[] sides = line.split(" =", 2);
      String[] words = sides[0].split(" ", -1);
      long now = Math.round(Double.parseDouble(words[0]) * 1_000);
      assertThat(words[1].equals("ask") ? ask(now) : react(words, now))
          .as(line)
          .isEqualTo(sides[1].strip());
    }
  }

  private String ask(long now) {
    if (session.requestAt() > now) {
      return "later";
    }
    last = session.request(now);
    return last.incarnation()
        + (last.previous().isEmpty() ? "" : " previous=" + last.previous())
        + (" seen=" + last.seen())
        + shown(" released=", last.released())
        + shown(" failed=", last.failed())
        + (last.leaving() ? " max=0" : "")
        + (last.waits() ? " wait" : "");
  }

  private static String shown(String label, Map<String, ?> items) {
    return items.isEmpty()
        ? ""
        : items.entrySet().stream()
            .map(it -> it.getKey() + ":" + it.getValue())
            .collect(Collectors.joining(",", label, ""));
  }

  private String react(String[] words, long now) {
    switch (words[1]) {
      case "answer" ->
          session.onAnswer(
              last,
              new WorkerSession.Answer(
                  Long.parseLong(words[2]),
                  Long.parseLong(words[3]) * 1_000,
                  items(words[4]),
                  items(words[5])),
              now);
      case "refuse" -> session.onFailure(last, words[2].equals("410"), now);
      case "return" -> session.onReturned(words[2], "", now);
      case "lapse" -> session.onLapsed(words[2], now);
      case "fail" -> session.onReturned(words[2], words.length > 3 ? words[3] : "broken", now);
      case "leave" -> session.leave();
      default -> assertThat(words[1]).isEqualTo("tick");
    }
    boolean sleeps = words[1].equals("tick") && session.advanceAt() > now;
    List<WorkerSession.Action> due = session.advance(now);
    assertThat(sleeps && !due.isEmpty()).as("the timer would have slept at %d", now).isFalse();
    Stream<String> actions =
        due.stream()
            .map(it ->
                it.kind().name().toLowerCase(Locale.ROOT) + " " + it.item() + ":" + it.epoch());
    String end = session.hasLeft() ? "left" : session.hasGivenUp() ? "gave up" : "";
    return Stream.concat(actions, Stream.of(end).filter(it -> !it.isEmpty()))
        .collect(Collectors.joining(", "));
  }

  private static Map<String, Long> items(String text) {
    return Stream.of(text.split(","))
        .filter(it -> !it.equals("-"))
        .collect(
            Collectors.toMap(
                it -> it.substring(0, it.indexOf(':')),
                it -> Long.parseLong(it.substring(it.indexOf(':') + 1))));
  }

  @Test
  void masksPasswordsLikeTheOtherClients() throws IOException {
    try (InputStream in = WorkerTest.class.getResourceAsStream("/client/passwords.txt")) {
      assertThat(new String(in.readAllBytes(), StandardCharsets.UTF_8).lines())
          .filteredOn(line -> !line.startsWith("#"))
          .hasSizeGreaterThan(10)
          .map(line -> line.split(" => ", 2))
          .allSatisfy(it -> assertThat(Passwords.masked(it[0])).isEqualTo(it[it.length - 1]));
    }
  }

  @Test
  void tenThousandItemsEndOneByOne() {
    Map<String, Long> hold =
        IntStream.range(0, 10_000).boxed().collect(Collectors.toMap(String::valueOf, any -> 1L));
    session.onAnswer(session.request(0), new WorkerSession.Answer(1, 15_000, hold, Map.of()), 0);
    assertThat(session.advance(0)).hasSize(10_000);
    session.leave();
    assertThat(session.advance(1)).hasSize(10_000);
    for (String item : hold.keySet()) {
      assertThat(session.hasLeft()).isFalse();
      session.onReturned(item, "", 2);
      assertThat(session.advance(2)).isEmpty();
    }
    assertThat(session.hasLeft()).isTrue();
  }

  @Test
  void anUnchangedAnswerHasTheItemsOfTheDigestThatItsRequestSent() throws IOException {
    String full =
        """
        {"version": %d, "leaseMillis": 9, "digest": "%s", "hold": {"%s": 1}, "release": {}, "data": {"door": "x"}}\
        """;
    Iterator<String> answers =
        List.of(
                full.formatted(1, "d1", "door"),
                full.formatted(3, "d2", "yard"),
                "{\"version\": 2, \"leaseMillis\": 8, \"digest\": \"d1\", \"unchanged\": true}",
                full.formatted(4, "", "yard"),
                full.formatted(4, "", "yard"))
            .iterator();
    List<String> queries = new ArrayList<>();
    var proof = new ProofConnection(false);
    DaemonChoice.Target own = new DaemonChoice().next(false, 0);
    PoolRoutes[] routes = new PoolRoutes[1];
    routes[0] =
        new PoolRoutes(
            PoolRoutes.Kind.POOL,
            "cameras",
            (PoolTransport)
                (method, path, json, timeout) -> {
                  queries.add(path.replaceFirst(".*wait=0s", ""));
                  if (queries.size() == 2) { // a later request overtakes this one
                    routes[0].renew("w", own, Map.of(), proof);
                  }
                  return new PoolTransport.Response(200, answers.next());
                });
    routes[0].renew("w", own, Map.of(), proof);
    assertThat(routes[0].renew("w", own, Map.of(), proof).answer())
        .isEqualTo(
            new WorkerSession.Answer(2, 8, Map.of("door", 1L), Map.of(), Map.of("door", "x")));
    routes[0].renew("w", own, Map.of(), proof);
    routes[0].renew("w", own, Map.of(), proof);
    assertThat(queries).containsExactly("", "&known=d1", "&known=d1", "&known=d2", "");
  }

  @Test
  void aListHasDataAndARefusalNoPassword() {
    List<Object> sent = new ArrayList<>();
    Worker.Builder pool =
        Worker.of("cameras")
            .transport((method, path, json, timeout) -> {
              sent.addAll(Json.object(json).list("items"));
              return new PoolTransport.Response(400, "{\"detail\": \"No rtsp://a:b@c\"}");
            });
    assertThatThrownBy(() -> pool.setItems(new TreeMap<>(Map.of("door", "{\"a\"}", "yard", ""))))
        .hasMessage("No rtsp://a:***@c");
    assertThat(sent).containsExactly(Map.of("name", "door", "data", "{\"a\"}"), "yard");
  }

  @Test
  void theClockCountsASuspensionAndNeverGoesBack() {
    AtomicLong nanos = new AtomicLong();
    AtomicLong wall = new AtomicLong(1_000_000);
    LeaseClock clock = new LeaseClock(nanos::get, wall::get);
    wall.addAndGet(-60_000);
    nanos.addAndGet(5_000_000);
    assertThat(clock.millis()).isEqualTo(5);
    wall.addAndGet(20_000);
    assertThat(clock.millis()).isEqualTo(20_005);
    wall.addAndGet(500);
    assertThat(clock.millis()).isEqualTo(20_505);
  }

  @Test
  void aFakePoolRunsATaskUntilItsItemIsRevoked() throws Exception {
    ItemTask task =
        item -> {
          assertThat(item.await(Duration.ofMinutes(1))).isFalse();
          if (item.epoch() == 2) {
            throw new IOException("broken");
          }
        };
    try (FakePool pool = new FakePool(task)) {
      Item door = pool.grant("door", "north");
      assertThat(door.data()).isEqualTo("north");
      assertThat(door.held()).isTrue();
      pool.revoke("door");
      assertThat(door.held()).isFalse();
      pool.grant("door");
      assertThatThrownBy(() -> pool.revoke("door")).hasRootCauseMessage("broken");
    }
  }
}
