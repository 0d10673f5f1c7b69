package io.ringdaemon.hatracker;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.hatracker.HaTracker.Verdict;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Since when the elected replica is silent. The timeout is 30 s, and times are in seconds. */
class HaTrackerTest {
  private final HaTracker tracker =
      new HaTracker(new HaTracker.Settings(Duration.ofSeconds(30), false, 2, 1 << 20));

  private static long nanos(long second) {
    return Duration.ofSeconds(second).toNanos();
  }

  private static ElectedReplica election(String cluster, String replica, long second) {
    return ElectedReplica.elected("t/" + cluster, replica, second, 0, 0);
  }

  private void elected(String replica, long second) {
    tracker.update(List.of(election("c", replica, second)), nanos(second), 0);
  }

  private Verdict samples(String replica, long second) {
    return tracker.check("t", "c", replica, new Arrival(nanos(second), 0, 0));
  }

  private void delivered(String replica, boolean refused, long second) {
    tracker.delivered("t", "c", replica, refused, nanos(second));
  }

  @Test
  void aNewlyElectedReplicaHasTheWholeTimeout() {
    elected("a", 0);
    elected("b", 100);
    assertThat(samples("a", 129)).isEqualTo(Verdict.DROP);
    assertThat(samples("a", 130)).isEqualTo(Verdict.UNDECIDED);
  }

  /** Prometheus sends nothing else while a request takes long. */
  @Test
  void aReplicaIsNotSilentWhileItsSamplesAreDelivered() {
    elected("a", 0);
    samples("a", 0);
    delivered("a", false, 40);
    assertThat(samples("b", 69)).isEqualTo(Verdict.DROP);
    assertThat(samples("b", 70)).isEqualTo(Verdict.UNDECIDED);
  }

  @Test
  void aReplicaIsNotSilentWhileTheReceiverHangs() {
    elected("a", 0);
    tracker.forwarding("t", "c");
    tracker.forwarding("t", "c");
    delivered("a", false, 1);
    assertThat(samples("b", 100)).isEqualTo(Verdict.DROP);
    delivered("a", false, 100);
    assertThat(samples("b", 130)).isEqualTo(Verdict.UNDECIDED);
  }

  private void failed(long age, long retryAfter, long second) {
    tracker.failed(
        "t", "c", "a", Duration.ofSeconds(age), Duration.ofSeconds(retryAfter), nanos(second));
  }

  @ParameterizedTest
  @CsvSource({"62, 0, 62", "1, 120, 120", "9999999999, 0, 300", "0, 999999999, 900", "-5, -5, 0"})
  void silenceBeginsAfterThePauseOfAFailedRequest(long age, long retryAfter, long pause) {
    elected("a", 0);
    failed(age, retryAfter, 100);
    assertThat(samples("b", 100 + pause + 29)).isEqualTo(Verdict.DROP);
    assertThat(samples("b", 100 + pause + 30)).isEqualTo(Verdict.UNDECIDED);
  }

  @Test
  void aSuccessEndsTheBackoffButNotRetryAfter() {
    elected("a", 0);
    failed(200, 50, 0);
    tracker.confirmed("t", "c", nanos(1), 1_000);
    assertThat(samples("b", 79)).isEqualTo(Verdict.DROP);
    assertThat(samples("b", 80)).isEqualTo(Verdict.UNDECIDED);
  }

  @Test
  void thePausesOfOneReplicaDontCountForTheNext() {
    elected("a", 0);
    failed(200, 200, 0);
    elected("b", 10);
    failed(200, 200, 11);
    assertThat(samples("a", 40)).isEqualTo(Verdict.UNDECIDED);
  }

  @Test
  void aStandbyKeepsItsSamplesUntilTheReceiverConfirmsOthers() {
    elected("a", 0);
    Arrival late = new Arrival(nanos(30), 30_000, 30_000);
    tracker.check("t", "c", "a", late);
    assertThat(tracker.mustKeep("t", "c", new Arrival(nanos(30), 29_999, 30_000))).isFalse();
    assertThat(tracker.mustKeep("t", "c", late)).isTrue();
    tracker.confirmed("t", "c", nanos(31), 31_000);
    assertThat(tracker.mustKeep("t", "c", late)).isFalse();
  }

  @Test
  void aReplicaWhoseSamplesAreAcceptedAgainIsKept() {
    elected("a", 0);
    delivered("a", true, 1);
    delivered("a", false, 10);
    samples("a", 35);
    assertThat(samples("b", 60)).isEqualTo(Verdict.DROP);
  }

  @Test
  void theRefusalsOfOneReplicaDontCountAgainstTheNext() {
    elected("a", 0);
    delivered("a", true, 1);
    elected("b", 40);
    samples("b", 65);
    assertThat(samples("a", 80)).isEqualTo(Verdict.DROP);
  }

  @Test
  void aReplicaThatSentToANodeThatIsGoneHasTheWholeTimeout() {
    elected("a", 0);
    samples("a", 1);
    tracker.seenElsewhere("t/c", "a", nanos(10), 0);
    tracker.lostNode(nanos(35));
    assertThat(samples("b", 64)).isEqualTo(Verdict.DROP);
    assertThat(samples("b", 65)).isEqualTo(Verdict.UNDECIDED);
  }

  @Test
  void aRemovedClusterMakesRoomForAnother() {
    tracker.update(List.of(election("x", "r", 0), election("y", "r", 0)), 0, 0);
    assertThat(samples("r", 1)).isEqualTo(Verdict.TOO_MANY_CLUSTERS);
    tracker.update(List.of(election("x", "r", 0).tombstone(1)), 0, 0);
    assertThat(samples("r", 1)).isEqualTo(Verdict.UNDECIDED);
  }

  @Test
  void losingANodeHelpsOnlyAReplicaThatMayHaveSentToIt() {
    elected("a", 0);
    samples("a", 10);
    tracker.seenElsewhere("t/c", "a", nanos(5), 0);
    tracker.lostNode(nanos(35));
    assertThat(samples("b", 39)).isEqualTo(Verdict.DROP);
    assertThat(samples("b", 40)).isEqualTo(Verdict.UNDECIDED);

    elected("b", 40);
    tracker.lostNode(nanos(60));
    assertThat(samples("a", 89)).isEqualTo(Verdict.DROP);
  }
}
