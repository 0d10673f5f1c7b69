package io.ringdaemon.hatracker;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.hatracker.HaTracker.Verdict;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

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
