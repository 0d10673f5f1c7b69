package io.ringdaemon.member;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class HistoryTest {
  private static Instant at(long seconds) {
    return Instant.ofEpochSecond(seconds);
  }

  private static Event event(long seconds, String text) {
    return new Event(at(seconds), "health", "x", text);
  }

  private static Event request(long seconds, String what) {
    return Event.requested(at(seconds), "read-only", "x", what, "alice");
  }

  private static History watching(long since, Event... events) {
    History history = new History();
    history.watch(at(since), at(since));
    List.of(events).forEach(history::add);
    return history;
  }

  private static History restarted(History old, long stop, long start) {
    History next = new History();
    next.merge(old.excerpt(Gaps.ALWAYS, at(stop)));
    next.watch(at(start), at(start));
    return next;
  }

  private static void ask(History asker, History peer, long now) {
    asker.mergeFromPeer(peer.excerpt(asker.gaps(), at(now)), at(now));
  }

  private static List<String> texts(History history) {
    return history.events().reversed().stream().map(Event::text).toList();
  }

  @Test
  void aPeerFillsOnlyTheGapAndNothingTwice() {
    History own = restarted(watching(0, event(100, "early"), event(199, "last")), 200, 400);
    History peer =
        watching(
            0,
            event(101, "early"),
            event(150, "only the peer's view"),
            event(202, "last"),
            event(300, "missed"));

    ask(own, peer, 500);
    ask(own, peer, 600);

    assertThat(texts(own)).containsExactly("early", "last", "missed");
    assertThat(own.gaps()).isEqualTo(Gaps.NONE);
  }

  @Test
  void aGapStaysOpenUntilTheOnlyWitnessReturns() {
    History own = restarted(watching(0), 100, 400);
    History other = restarted(watching(0), 150, 400);
    History witness = restarted(watching(0, event(200, "death")), 300, 900);

    ask(own, other, 500);
    own = restarted(own, 600, 700);
    ask(own, witness, 1_000);

    assertThat(texts(own)).containsExactly("death");
    assertThat(own.gaps().bounds()).containsExactly(300_000L, 400_000L, 600_000L, 700_000L);
  }

  @Test
  void anAnswerClosesNoGapThatWasNotAskedFor() {
    History own = watching(100);
    History.Excerpt answer = watching(0).excerpt(own.gaps(), at(300));
    own.watch(at(100), at(200));

    own.mergeFromPeer(answer, at(300));

    assertThat(own.gaps().bounds()).containsExactly(100_000L, 200_000L);
  }

  @Test
  void requestsSpreadOnceAndARepeatedOneIsKept() {
    History own = watching(0, request(100, "on"), request(101, "off"));
    History peer = watching(0, request(100, "on"), request(101, "off"), request(102, "on"));
    List<History.Change> changes = new ArrayList<>();
    own.listen(changes::add);

    ask(own, peer, 103);
    ask(own, peer, 104);
    ask(own, peer, 900);

    assertThat(texts(own)).containsExactly("on by alice", "off by alice", "on by alice");
    assertThat(changes).containsExactly(History.Change.EVENT, History.Change.REQUEST);
  }

  @Test
  void aRequestThatWasPushedOutIsNoNews() {
    History own = watching(0, request(10, "old"));
    for (int i = 0; i < History.MAX_EVENTS; i++) {
      own.add(event(100 + i, "event " + i));
    }
    List<History.Change> changes = new ArrayList<>();
    own.listen(changes::add);

    ask(own, watching(0, request(10, "old")), 900);

    assertThat(texts(own)).hasSize(500).startsWith("event 0");
    assertThat(changes).isEmpty();
  }

  @Test
  void aPeersClockPutsNoEventIntoTheFuture() {
    History own = new History();

    ask(own, watching(0, event(110, "a little ahead"), event(90_000, "a day ahead")), 100);

    assertThat(own.events()).containsExactly(event(100, "a little ahead"));
  }

  @Test
  void manyRestartsLeaveFewGaps() {
    History own = watching(0);
    for (int i = 1; i <= 100; i++) {
      own = restarted(own, 100L * i, 100L * i + 50);
    }

    assertThat(own.gaps().bounds()).hasSize(32).startsWith(100_000L).endsWith(10_050_000L);
  }
}
