package io.ringdaemon.ring;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.kv.InMemoryKvStore;
import io.ringdaemon.kv.Key;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.InstanceDesc.Origin;
import io.ringdaemon.model.InstanceState;
import io.ringdaemon.model.RingCodec;
import io.ringdaemon.model.RingDesc;
import io.ringdaemon.node.Liveness;
import io.ringdaemon.node.Liveness.State;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.time.VirtualTime;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Health where the mesh tells which nodes are alive. */
class MeshHealthTest {
  private static final Key<RingDesc> KEY = new Key<>("r", RingCodec.INSTANCE);
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  private final VirtualTime time = new VirtualTime(1);
  private final VirtualTime.Node node = time.node();
  private final InMemoryKvStore store = new InMemoryKvStore(node.world());
  private final Map<String, State> nodes = new HashMap<>();
  private final Map<String, Long> clocks = new HashMap<>();
  private final Liveness mesh =
      new Liveness() {
        @Override
        public Report of(NodeLife name) {
          return new Report(nodes.getOrDefault(name.name(), State.UNKNOWN), time.now());
        }

        @Override
        public boolean replacesHeartbeats() {
          return true;
        }

        @Override
        public OptionalLong clockAhead(String name) {
          Long ahead = clocks.get(name);
          return ahead == null ? OptionalLong.empty() : OptionalLong.of(ahead);
        }
      };
  private RingWatcher watcher;

  @BeforeEach
  void watch() {
    node.execute(() ->
        watcher =
            new RingWatcher(
                node.world(), new RingOptions("r", 3, false, TIMEOUT), store, KEY, mesh));
    time.runFor(Duration.ofMillis(1));
  }

  /** An entry written so long ago; without a node it belongs to another program. */
  private void write(String id, String itsNode, Duration ago) {
    InstanceDesc entry =
        InstanceDesc.of(id, id + ":80", "")
            .withState(InstanceState.ACTIVE)
            .withOrigin(
                itsNode.isEmpty() ? Origin.UNKNOWN : new Origin(new NodeLife(itsNode, 1), ""))
            .withTimestamp(time.now().minus(ago).getEpochSecond(), 1);
    node.execute(() -> store.cas(KEY, ring -> ring.with(entry)));
    time.runFor(Duration.ofMillis(1));
  }

  private Instance view(String id) {
    return watcher.ring().instance(id).orElseThrow();
  }

  @Test
  void anInstanceIsAliveWhileItsNodeIsHoweverOldItsEntry() {
    nodes.put("n", State.ALIVE);
    write("a", "n", Duration.ofDays(7));
    time.runFor(Duration.ofHours(1));
    assertThat(view("a").health().well()).isTrue();
    nodes.put("n", State.DEAD);
    node.execute(() -> watcher.refresh("n"));
    time.runFor(Duration.ofMillis(1));
    assertThat(view("a").health().reason()).isEqualTo(Optional.of(Health.Reason.DEAD));
  }

  @Test
  void aNodeThatIsNotKnownHasTheTimeoutToAppear() {
    write("late", "late", Duration.ofDays(7));
    write("never", "never", Duration.ofDays(7));
    time.runFor(TIMEOUT.minusSeconds(1));
    assertThat(view("late").health().well()).isTrue();
    assertThat(view("never").health().well()).isTrue();
    nodes.put("late", State.ALIVE);
    time.runFor(Duration.ofSeconds(2));
    assertThat(view("late").health().well()).isTrue();
    assertThat(view("never").health().reason()).isEqualTo(Optional.of(Health.Reason.HEARTBEAT));
    assertThat(view("never").health().detail()).contains("not been seen");
  }

  @Test
  void anInstanceOfAnotherProgramNeedsHeartbeats() {
    write("foreign", "", Duration.ZERO);
    time.runFor(TIMEOUT.minusSeconds(1));
    assertThat(view("foreign").health().well()).isTrue();
    time.runFor(Duration.ofSeconds(3));
    assertThat(view("foreign").health().healthy()).isFalse();
  }

  @Test
  void aWrongClockIsToldByWhatItsNodeSaysAndRememberedWhenThatHasGone() {
    nodes.put("n", State.ALIVE);
    write("a", "n", Duration.ofHours(1));
    time.runFor(Duration.ofSeconds(1));
    assertThat(view("a").clockOff()).isFalse();
    clocks.put("n", 300L);
    node.execute(() -> watcher.refresh("n"));
    time.runFor(Duration.ofMillis(1));
    assertThat(view("a").clockOff()).isTrue();
    clocks.remove("n");
    nodes.put("n", State.DEAD);
    node.execute(() -> watcher.refresh("n"));
    time.runFor(Duration.ofMillis(1));
    assertThat(watcher.clockAhead("a")).isEqualTo(300);
  }

  @Test
  void aMessageThatAPartitionHasHeldUpShowsNoSlowClock() {
    nodes.put("n", State.DEAD);
    write("a", "n", Duration.ZERO);
    time.runFor(Duration.ofSeconds(42));
    nodes.put("n", State.ALIVE);
    clocks.put("n", -42L);
    node.execute(() -> watcher.refresh("n"));
    time.runFor(Duration.ofSeconds(55));
    assertThat(view("a").clockOff()).isFalse();
    time.runFor(Duration.ofSeconds(10));
    assertThat(view("a").clockOff()).as("no later message has corrected it").isTrue();
  }

  /** A firewall has blocked one of two connections, and TCP repeats what was sent over that one. */
  @Test
  void aLateMessageFromANodeThatWasNeverDownShowsNoSlowClock() {
    nodes.put("n", State.ALIVE);
    clocks.put("n", 0L);
    write("a", "n", Duration.ZERO);
    for (int i = 0; i < 3; i++) {
      time.runFor(Duration.ofMinutes(2));
      for (long ahead : new long[] {-51, 0}) {
        clocks.put("n", ahead);
        node.execute(() -> watcher.refresh("n"));
        time.runFor(Duration.ofSeconds(30));
        assertThat(view("a").clockOff()).isFalse();
      }
    }
  }

  @Test
  void aClockThatFallsBehindAndStaysThereIsReportedAfterAMinute() {
    nodes.put("n", State.ALIVE);
    clocks.put("n", 0L);
    write("a", "n", Duration.ZERO);
    time.runFor(Duration.ofMinutes(2));
    clocks.put("n", -600L);
    node.execute(() -> watcher.refresh("n"));
    time.runFor(Duration.ofSeconds(65));
    assertThat(view("a").clockOff()).isTrue();
  }

  @Test
  void aClockThatWasSlowFromTheStartIsReportedWithItsSecondHeartbeat() {
    write("foreign", "", Duration.ofSeconds(35));
    time.runFor(Duration.ofSeconds(5));
    write("foreign", "", Duration.ofSeconds(35));
    time.runFor(Duration.ofSeconds(1));
    assertThat(view("foreign").clockOff()).isTrue();
  }

  @Test
  void theWarningAboutAClockEndsWithTheNextHeartbeatAfterItsCorrection() {
    write("foreign", "", Duration.ofMinutes(-10));
    time.runFor(Duration.ofSeconds(5));
    write("foreign", "", Duration.ofMinutes(-10));
    time.runFor(Duration.ofSeconds(5));
    assertThat(view("foreign").clockOff()).isTrue();
    write("foreign", "", Duration.ofSeconds(-596)); // a second later than the last one
    time.runFor(Duration.ofSeconds(1));
    assertThat(view("foreign").clockOff()).isFalse();
  }

  /** Another program writes heartbeats; its clock is ahead for a minute. */
  @ParameterizedTest
  @ValueSource(longs = {200, 500, 1000, 1300, 1500, 2000, 5000})
  void theWarningEndsWithShortHeartbeatPeriodsToo(long period) {
    long timestamp = 0;
    boolean canTell = period > 1000;
    for (long millis = 0; millis < 120_000; millis += period) {
      boolean wrong = millis < 60_000;
      long clock = time.now().getEpochSecond() + (wrong ? 3600 : 0);
      timestamp = Math.max(clock, timestamp + 1); // like EntryMap.timestampFor
      write("foreign", "", Duration.ofSeconds(time.now().getEpochSecond() - timestamp));
      time.runFor(Duration.ofMillis(period - 1));
      if (wrong && canTell) {
        assertThat(view("foreign").clockOff()).isTrue();
      } else if (millis > 75_000) {
        assertThat(view("foreign").clockOff()).isFalse();
      }
    }
  }
}
