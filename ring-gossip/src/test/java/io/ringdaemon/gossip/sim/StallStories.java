package io.ringdaemon.gossip.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.InstanceState;
import io.ringdaemon.table.SimStore;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Hosts stall again and again, each time too briefly for an election. The seed chooses voters or a
 * store. {@link Invariants} checks that no two nodes lead.
 */
final class StallStories {
  static final List<Scenario> ALL =
      List.of(
          new Scenario("stalling-leader-gives-way", 3, StallStories::givesWay),
          new Scenario("stalling-hosts-together", 3, StallStories::together),
          new Scenario("stalling-hosts-as-last-resort", 3, StallStories::lastResort),
          new Scenario("stalling-leader-of-a-plain-ring", 2, StallStories::plainRing),
          new Scenario("stalling-leader-with-patience", 3, StallStories::patience),
          new Scenario("stalling-in-bursts", 3, StallStories::bursts),
          new Scenario("stalling-in-bursts-without-a-lock", 3, StallStories::burstsWithoutALock),
          new Scenario("stalling-beside-another-program", 3, StallStories::besideAnotherProgram));

  private static final Duration MINUTE = Duration.ofMinutes(1);

  /** For so long, the lowest token doesn't take back a lead that it has lost to its stalls. */
  static final Duration HOLD_BACK = Duration.ofMinutes(10);

  private final Simulation sim;
  private final Set<String> stalling = new HashSet<>();
  private final SimNode leader;
  private final List<String> followers;

  private StallStories(Simulation sim, int count) {
    this.sim = sim;
    sim.mesh().conditions(Conditions.CALM);
    sim.runFor(Duration.ofSeconds(20));
    this.leader = sim.node(StoreStories.leader(sim));
    this.followers = Scenarios.shuffled(sim, StoreStories.others(count, leader.name()));
  }

  private static StallStories withLock(Simulation sim, int count) {
    sim.store = sim.chance().nextBoolean() ? new SimStore(sim.time()) : null;
    PoolStories.created(sim, count, true, 3);
    return new StallStories(sim, count);
  }

  /** The host stands still for {@code stall} ms of each {@code period}, from {@code first} on. */
  private void keepStalling(String host, int first, int stall, int period) {
    sim.tell("stalls %s for %d of each %d ms".formatted(host, stall, period));
    stalling.add(host);
    stallAfter(host, first, stall, period);
  }

  private void stallAfter(String host, int delay, int stall, int period) {
    sim.at(
        Duration.ofMillis(delay),
        () -> {
          if (stalling.contains(host)) {
            sim.node(host).freeze(Duration.ofMillis(stall));
            stallAfter(host, period, stall, period);
          }
        });
  }

  private long epoch() {
    return sim.running().stream().mapToLong(it -> it.leadership().epoch()).max().orElseThrow();
  }

  private List<String> alerts(String host) {
    return sim.node(host).member().alerts().stream()
        .filter(it -> it.contains("keep stalling"))
        .toList();
  }

  /** One of the two followers may stall as much, or begin to a few seconds later. */
  private static void givesWay(Simulation sim, int count) {
    var story = withLock(sim, count);
    boolean brief = sim.chance().nextInt(4) == 0; // too brief for a lapse
    int stall = brief ? 600 : 1_200;
    int period = brief ? 800 : 2_000;
    story.keepStalling(story.leader.name(), 0, stall, period);
    if (sim.chance().nextInt(4) > 0) {
      story.keepStalling(story.followers.get(0), sim.chance().nextInt(6_000), stall, period);
    }
    long first = story.epoch();
    sim.runUntil(Duration.ofSeconds(20), "another leads", () -> story.epoch() > first);
    long second = story.epoch();
    sim.runFor(MINUTE.multipliedBy(2));

    assertThat(story.epoch()).isEqualTo(second);
    assertThat(sim.leading()).hasSize(1).doesNotContainAnyElementsOf(story.stalling);
    String steady = sim.leading().get(0);
    assertThat(story.alerts(steady)).singleElement().asString().contains(story.stalling);

    story.stalling.clear();
    sim.runUntil(Duration.ofSeconds(40), "no warning", () -> story.alerts(steady).isEmpty());
    sim.runFor(sim.store == null ? Duration.ZERO : HOLD_BACK);
    sim.endsWell();
  }

  /** Their stalls begin and end at slightly different moments. */
  private static void together(Simulation sim, int count) {
    var story = withLock(sim, count);
    long epoch = story.epoch();
    // A store's lock outlasts a stall only if it was renewed just before.
    int stall = sim.chance().nextInt(500, sim.store == null ? 3_000 : 2_400);
    int period = stall + sim.chance().nextInt(800, 8_000);
    for (int passed = 0; passed < 120_000; passed += period) {
      for (SimNode node : sim.running()) {
        Duration length = Duration.ofMillis(stall - sim.chance().nextInt(50));
        sim.at(Duration.ofMillis(sim.chance().nextInt(50)), () -> node.freeze(length));
      }
      sim.runFor(Duration.ofMillis(period));
    }
    sim.runFor(MINUTE);

    assertThat(story.epoch()).isEqualTo(epoch);
  }

  /** The only steady host leads, and crashes. */
  private static void lastResort(Simulation sim, int count) {
    var story = withLock(sim, count);
    story.followers.forEach(it -> story.keepStalling(it, sim.chance().nextInt(300), 1_200, 2_000));
    sim.runFor(Duration.ofMillis(sim.chance().nextInt(20_000, 60_000)));
    assertThat(sim.leading()).containsExactly(story.leader.name());

    story.leader.kill();
    sim.runUntil(Duration.ofSeconds(20), "another leads", () -> !sim.leading().isEmpty());
    long epoch = story.epoch();
    sim.runFor(MINUTE.multipliedBy(2));

    assertThat(story.epoch()).isEqualTo(epoch);
  }

  /** No single stall is long enough for a probation. */
  private static void plainRing(Simulation sim, int count) {
    sim.startAll(count);
    var story = new StallStories(sim, count);
    story.keepStalling(story.leader.name(), 0, 600, 800);
    sim.runUntil(Duration.ofSeconds(20), "another leads", () -> !story.leader.leads());
    sim.runFor(MINUTE);
    assertThat(sim.leading()).hasSize(1).doesNotContain(story.leader.name());

    story.stalling.clear();
    sim.runFor(HOLD_BACK);
    sim.endsWell();
  }

  /**
   * A few long stalls keep the leader, with a warning. With less patience, many shorter ones don't.
   */
  private static void patience(Simulation sim, int count) {
    sim.patience = sim.seed() % 2 == 0 ? 3 : 4;
    PoolStories.created(sim, count, true, 3);
    var story = new StallStories(sim, count);
    long first = story.epoch();

    for (int i = 0; i < 4; i++) {
      story.leader.freeze(Duration.ofSeconds(2));
      sim.runFor(Duration.ofSeconds(7));
    }
    assertThat(story.epoch()).isEqualTo(first);
    assertThat(story.alerts(story.followers.get(0))).hasSize(1);

    if (sim.patience == 3) {
      sim.runFor(MINUTE);
      story.keepStalling(story.leader.name(), 0, 1_200, 2_000);
      sim.runUntil(Duration.ofSeconds(40), "another leads", () -> story.epoch() > first);
    }
  }

  /** Returns how often the lead has moved in five minutes with a burst of load in each. */
  private int loadInBursts(int stall, int period, Duration burst) {
    Set<Long> epochs = new HashSet<>(Set.of(epoch()));
    Runnable end = sim.afterEachEvent(node -> epochs.add(node.leadership().epoch()));
    for (int minute = 0; minute < 5; minute++) {
      keepStalling(leader.name(), 0, stall, period);
      sim.runFor(burst);
      stalling.clear();
      sim.runFor(MINUTE.minus(burst));
    }
    end.run();
    return epochs.size() - 1;
  }

  /** The lowest token gets the lead back ten minutes after its last burst, and not before. */
  private static void bursts(Simulation sim, int count) {
    sim.store = new SimStore(sim.time());
    PoolStories.created(sim, count, true, 3);
    var story = new StallStories(sim, count);

    assertThat(story.loadInBursts(700, 1_000, Duration.ofSeconds(15))).isEqualTo(1);

    sim.runFor(MINUTE.multipliedBy(9));
    assertThat(story.leader.leads()).isFalse();
    assertThat(story.alerts(story.followers.get(0))).isEmpty();
    sim.runUntil(MINUTE.multipliedBy(2), "it leads again", story.leader::leads);
  }

  /** Each burst is one stall, which costs the lead but nothing of the budget. */
  private static void burstsWithoutALock(Simulation sim, int count) {
    sim.startAll(count);
    var story = new StallStories(sim, count);

    assertThat(story.loadInBursts(2_000, 10_000, Duration.ofSeconds(5))).isEqualTo(3);

    story.followers.forEach(it -> sim.node(it).leave());
    sim.runUntil(Duration.ofSeconds(5), "it leads, as nobody else can", story.leader::leads);
  }

  /** That program takes the lowest token for the leader, so the lead returns after each burst. */
  private static void besideAnotherProgram(Simulation sim, int count) {
    sim.startAll(count);
    var story = new StallStories(sim, count);
    InstanceDesc other =
        InstanceDesc.of("other-program", "10.0.0.1:80", "")
            .withState(InstanceState.ACTIVE)
            .withTimestamp(sim.time().now().getEpochSecond(), 0);
    story.leader.write(ring -> ring.with(other));

    story.loadInBursts(2_000, 10_000, Duration.ofSeconds(5));

    sim.runUntil(MINUTE.multipliedBy(2), "it leads again", story.leader::leads);
  }
}
