package io.ringdaemon.gossip.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.node.NodeLife;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Entries are requested from one peer at a time, and again if they don't arrive. */
class RequestedEntriesTest {
  private static final NodeLife PEER = new NodeLife("peer", 1);

  private final RequestedEntries requested = new RequestedEntries();

  private List<String> offered(int millis, String... ids) {
    return requested.toRequest(PEER, "ring", List.of(ids), nanos(millis));
  }

  private static long nanos(int millis) {
    return Duration.ofMillis(millis).toNanos();
  }

  @Test
  void anEntryThatSeveralPeersOfferIsRequestedOnce() {
    assertThat(offered(0, "a", "b")).containsExactly("a", "b");
    assertThat(offered(10, "b", "c")).containsExactly("c");
  }

  /** The response got lost. The offers of others must not postpone the next request. */
  @Test
  void anEntryThatDoesNotArriveIsRequestedAgainThoughOthersKeepOfferingIt() {
    assertThat(offered(0, "a")).containsExactly("a");
    for (int millis = 100; millis < 800; millis += 100) {
      assertThat(offered(millis, "a")).isEmpty();
    }
    assertThat(offered(800, "a")).containsExactly("a");
    assertThat(offered(900, "a")).isEmpty();
  }

  @Test
  void aDownloadIsNotRepeatedWhileItMakesProgress() {
    offered(0, "a", "b", "c");
    assertThat(requested.received("ring", List.of("a"), Duration.ofMillis(700).toNanos()))
        .isEqualTo(3);
    assertThat(offered(1_400, "b", "c")).isEmpty();
    assertThat(offered(1_500, "b", "c")).containsExactly("b", "c");
    assertThat(requested.received("ring", List.of("c"), 0)).as("still that download").isEqualTo(3);
  }

  @Test
  void anAnswerMayWaitBehindLargeMessagesForHalfAMinute() {
    offered(0, "a");
    requested.onLargeMessage(nanos(29_500));
    assertThat(offered(29_900, "a")).isEmpty();
    assertThat(offered(30_000, "a")).containsExactly("a");
  }

  @Test
  void anAnswerIsLostOnceThePeerHasAnsweredALaterMessage() {
    offered(100, "a");
    requested.onLargeMessage(nanos(5_000));
    requested.onAnswer(PEER, nanos(50));
    requested.onAnswer(new NodeLife("other", 1), nanos(200));
    assertThat(offered(5_000, "a")).isEmpty();
    requested.onAnswer(PEER, nanos(200));
    assertThat(offered(5_000, "a")).containsExactly("a");
  }

  @Test
  void aNewerVersionCanBeRequestedAsSoonAsTheFirstHasArrived() {
    offered(0, "a");
    assertThat(requested.received("ring", List.of("a", "not requested"), 0)).isEqualTo(1);
    assertThat(requested.received("ring", List.of("a"), 0)).as("only once").isZero();
    assertThat(offered(10, "a")).containsExactly("a");
  }
}
