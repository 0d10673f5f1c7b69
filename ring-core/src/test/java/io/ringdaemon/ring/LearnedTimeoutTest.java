package io.ringdaemon.ring;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.kv.InMemoryKvStore;
import io.ringdaemon.kv.Key;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.InstanceState;
import io.ringdaemon.model.RingCodec;
import io.ringdaemon.model.RingDesc;
import io.ringdaemon.node.Liveness;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.time.VirtualTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Instances of other programs are judged by how often they send heartbeats. */
class LearnedTimeoutTest {
  private static final Key<RingDesc> KEY = new Key<>("r", RingCodec.INSTANCE);
  private static final Duration LEARNED = Duration.ofMinutes(15); // whatever the period

  private final VirtualTime time = new VirtualTime(1);
  private final VirtualTime.Node node = time.node();
  private final InMemoryKvStore store = new InMemoryKvStore(node.world());
  private final SplittableRandom chance = new SplittableRandom(1);
  private final List<Program> programs = new ArrayList<>();
  private final TreeSet<String> everDown = new TreeSet<>();
  private boolean linked = true; // heartbeats arrive here
  private boolean reachesMost = true;
  private long heardAt;
  private RingWatcher watcher;

  private final Liveness mesh =
      new Liveness() {
        @Override
        public Report of(NodeLife name) {
          return Report.UNKNOWN;
        }

        @Override
        public boolean replacesHeartbeats() {
          return true;
        }

        @Override
        public boolean reachesMost() {
          return reachesMost;
        }

        @Override
        public long heardOtherProgramsAt(long nanos) {
          return heardAt;
        }
      };

  /** Another program with an instance in the ring. */
  private final class Program {
    private final String id;
    private final Duration period;
    private InstanceState state = InstanceState.ACTIVE;
    private boolean running = true;

    Program(String id, Duration period) {
      this.id = id;
      this.period = period;
      programs.add(this);
      time.after(Duration.ofMillis(chance.nextLong(period.toMillis())), this::beat);
    }

    /** Every period, with a tenth of it as jitter. */
    private void beat() {
      if (running) {
        write();
        long jitter = period.toMillis() / 10;
        time.after(period.plusMillis(chance.nextLong(-jitter, jitter)), this::beat);
      }
    }

    private void write() {
      long timestamp = time.now().getEpochSecond();
      if (linked) {
        node.execute(() -> {
          heardAt = time.nanoTime();
          var _ =
              store.cas(
                  KEY,
                  ring ->
                      ring.with(
                          InstanceDesc.of(id, id + ":80", "")
                              .withState(state)
                              .withTimestamp(timestamp, 1)));
        });
      }
    }

    private Health health() {
      return watcher.ring().instance(id).orElseThrow().health();
    }
  }

  private void watch() {
    node.execute(() -> {
      var options = new RingOptions("r", 1, false, Duration.ofMinutes(1), true);
      watcher = new RingWatcher(node.world(), options, store, KEY, mesh);
      watcher.listen(ring ->
          ring.instances().stream()
              .filter(one -> !one.health().healthy())
              .forEach(one -> everDown.add(one.id())));
    });
    time.runFor(Duration.ofMillis(1));
  }

  /** Three programs that have been running for a while. */
  private void start(Duration period) {
    for (String id : List.of("a", "b", "c")) {
      new Program(id, period);
    }
    time.runFor(period.plusSeconds(1));
    watch();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 15, 60, 120, 300})
  @Tag("slow")
  void aRunningInstanceIsNeverDownWhateverItsPeriod(int seconds) {
    start(Duration.ofSeconds(seconds));
    time.runFor(Duration.ofHours(3));
    assertThat(everDown).isEmpty();
    assertThat(programs).allMatch(one -> one.health().well());
  }

  @ParameterizedTest
  @CsvSource({"1, 60, 63", "15, 60, 85", "60, 216, 330", "120, 432, 660"})
  void aDeadInstanceIsDownOnceItHasMissedFourHeartbeatsAndAnotherOneHasArrived(
      int seconds, int earliest, int latest) {
    start(Duration.ofSeconds(seconds));
    time.runFor(LEARNED);
    Program dead = programs.get(1);
    dead.running = false;
    long last = watcher.ring().instance("b").orElseThrow().desc().timestamp();
    time.runUntil(Duration.ofMinutes(12), () -> !dead.health().healthy());
    assertThat(time.now().getEpochSecond() - last).isBetween((long) earliest, (long) latest);
    assertThat(everDown).containsExactly("b");
  }

  @Test
  void anInstanceWhosePeriodIsNotKnownHasTenMinutes() {
    start(Duration.ofSeconds(15));
    programs.get(1).running = false;
    time.runFor(Duration.ofSeconds(570));
    assertThat(programs.get(1).health().well()).isTrue();
    time.runFor(Duration.ofSeconds(60));
    assertThat(programs.get(1).health().healthy()).isFalse();
  }

  @Test
  void anInstanceThatRestartsMayHaveAnotherPeriod() {
    start(Duration.ofSeconds(15));
    time.runFor(LEARNED);
    programs.get(0).running = false;
    Program restarted = new Program("a", Duration.ofMinutes(2));
    restarted.state = InstanceState.JOINING;
    restarted.write();
    time.runFor(Duration.ofSeconds(5));
    restarted.state = InstanceState.ACTIVE;
    restarted.write();
    time.runFor(Duration.ofHours(1));
    assertThat(everDown).isEmpty();
  }

  @Test
  void whoeverWasDeadBeforeTheStartIsDownAtOnceIfOthersAreNot() {
    start(Duration.ofSeconds(15));
    programs.get(0).running = false;
    time.runFor(Duration.ofHours(1));
    node.execute(watcher::stop);
    watch();
    time.runFor(Duration.ofSeconds(1));
    assertThat(programs.get(0).health().status()).isEqualTo("down");
    assertThat(programs.get(1).health().well()).isTrue();
  }

  /** It may have been told by a node that is cut off, or its clock may be wrong. */
  @Test
  void afterAStartWithOldHeartbeatsOnlyNobodyIsDown() {
    start(Duration.ofMinutes(2));
    linked = false;
    time.runFor(Duration.ofHours(1));
    node.execute(watcher::stop);
    everDown.clear();
    watch();
    assertThat(programs).allMatch(one -> one.health().status().equals("suspect"));
    assertThat(programs.get(0).health().detail()).startsWith("waiting for heartbeats");
    programs.get(0).running = false;
    linked = true;
    time.runFor(Duration.ofMinutes(3));
    assertThat(programs.get(1).health().well()).isTrue();
    time.runFor(Duration.ofMinutes(10));
    assertThat(everDown).containsExactly("a");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void afterAPauseNobodyIsDown(boolean machine) {
    start(Duration.ofSeconds(15));
    time.runFor(LEARNED);
    linked = false; // what was sent meanwhile is lost
    if (machine) {
      node.suspend(Duration.ofMinutes(7));
    } else {
      node.freeze(Duration.ofMinutes(7));
    }
    time.runFor(Duration.ofMinutes(7));
    linked = true;
    Program dead = programs.get(2);
    dead.running = false;
    time.runFor(Duration.ofSeconds(50));
    assertThat(everDown).isEmpty();
    assertThat(programs.get(0).health().well()).isTrue();
    assertThat(dead.health().healthy()).isTrue();
    time.runFor(Duration.ofSeconds(40));
    assertThat(dead.health().status()).isEqualTo("down");
  }

  /** Cut off, as seen by the mesh or only by the silence. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void whileNothingArrivesNobodyIsDown(boolean seen) {
    start(Duration.ofSeconds(15));
    time.runFor(LEARNED);
    linked = false;
    reachesMost = !seen;
    time.runFor(Duration.ofHours(1));
    assertThat(programs).allMatch(one -> one.health().status().equals("suspect"));
    linked = true;
    reachesMost = true;
    time.runFor(Duration.ofMinutes(5));
    assertThat(programs).allMatch(one -> one.health().well());
    assertThat(everDown).isEmpty();
  }

  /** Other rings are heard. */
  @Test
  void theOnlyInstanceOfARingCanBeDown() {
    start(Duration.ofSeconds(15));
    time.runFor(LEARNED);
    programs.forEach(one -> one.running = false);
    for (int i = 0; i < 30; i++) {
      time.runFor(Duration.ofSeconds(5));
      heardAt = time.nanoTime();
    }
    assertThat(everDown).containsExactly("a", "b", "c");
  }
}
