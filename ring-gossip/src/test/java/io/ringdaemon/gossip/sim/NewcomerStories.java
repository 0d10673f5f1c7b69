package io.ringdaemon.gossip.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.lifecycle.Phase;
import io.ringdaemon.token.Tokens;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** Stories of nodes that get their ring late, or not at all. */
final class NewcomerStories {
  private static final Duration LATER = Duration.ofSeconds(40);

  /** Digests are smaller than this, and an entry with {@link #MANY_TOKENS} is larger. */
  private static final int PACKET = 1_400;

  private static final int MANY_TOKENS = 512;

  static final List<Scenario> ALL =
      List.of(
          new Scenario("lost-disk-meets-peers-late", 3, NewcomerStories::lostDisk),
          new Scenario("copied-disk", 3, (sim, count) -> copiedDisk(sim, count, false)),
          new Scenario(
              "copied-disk-meets-peers-late", 3, (sim, count) -> copiedDisk(sim, count, true)),
          new Scenario("alone-until-the-network-is-up", 3, NewcomerStories::lateNetwork),
          new Scenario("ring-never-arrives", 3, NewcomerStories::ringNeverArrives),
          new Scenario("changes-stop-arriving", 3, NewcomerStories::changesStopArriving));

  private NewcomerStories() {}

  private static void settle(Simulation sim) {
    sim.runUntil(LATER, "settled", sim::settled);
  }

  private static void cutOff(Simulation sim, String name, int count) {
    List<String> others =
        Simulation.names(count).stream().filter(one -> !one.equals(name)).toList();
    sim.mesh().split(List.of(List.of(name), others));
  }

  private static void lostDisk(Simulation sim, int count) {
    sim.startAll(count);
    settle(sim);
    sim.node("n-1").readOnly(true);
    sim.runUntil(LATER, "read-only", () -> sim.node("n-0").view("n-1").desc().readOnly().on());
    Tokens tokens = sim.node("n-0").view("n-1").owned();
    sim.always(() -> assertThat(sim.node("n-0").view("n-1").desc().tokens()).isEqualTo(tokens));

    sim.node("n-1").kill();
    sim.disk("n-1").lose();
    cutOff(sim, "n-1", count);
    sim.start("n-1", sim.chance().nextBoolean() ? Set.of("n-0") : Set.of());
    sim.runFor(Duration.ofMillis(sim.chance().nextInt(1_000, 20_000)));
    sim.endsWell();

    assertThat(sim.disk("n-1").tokens()).contains(tokens);
    assertThat(sim.node("n-0").view("n-1").desc().readOnly().on()).isTrue();
  }

  /** The copy has the smaller name, so it would win the conflict. */
  private static void copiedDisk(Simulation sim, int count, boolean late) {
    sim.startAll(count);
    settle(sim);
    Tokens tokens = sim.node("n-0").view("n-1").owned();
    sim.always(() -> assertThat(sim.node("n-0").view("n-1").owned()).isEqualTo(tokens));

    sim.disk("copy").put(tokens);
    if (late) {
      cutOff(sim, "copy", count);
    }
    SimNode copy = sim.start("copy");
    sim.runFor(Duration.ofMillis(sim.chance().nextInt(1_000, 20_000)));
    sim.endsWell();

    assertThat(copy.member().events()).anyMatch(event -> event.text().contains("a copy?"));
  }

  /** Tokens that were observed aren't observed again. */
  private static void lateNetwork(Simulation sim, int count) {
    sim.mesh().split(Simulation.names(count).stream().map(List::of).toList());
    sim.startAll(count);
    sim.runUntil(LATER, "each works alone", () -> sim.leading().size() == count);
    sim.always(
        () -> assertThat(sim.running()).noneMatch(node -> node.phase() instanceof Phase.Joining));
    sim.endsWell();
  }

  private static void ringNeverArrives(Simulation sim, int count) {
    sim.configured(sim.config().tokens(MANY_TOKENS));
    SimNode first = sim.start("n-0");
    settle(sim);
    sim.mesh().losesMessagesAbove(PACKET);
    List<SimNode> newcomers = new ArrayList<>();
    for (String name : Simulation.names(count).subList(1, count)) {
      newcomers.add(sim.start(name));
      sim.runFor(Duration.ofSeconds(1));
    }

    sim.runUntil(LATER, "all say so", () -> allReport(sim));
    sim.runFor(LATER);

    assertThat(allReport(sim)).isTrue();
    assertThat(sim.leading()).containsExactly("n-0");
    assertThat(first.store().problems().toString()).contains("n-1", "MTU");
    for (SimNode node : newcomers) {
      assertThat(node.store().problems().toString()).contains("the rings of n-0", "MTU");
      assertThat(node.phase()).isInstanceOf(Phase.Pending.class);
      assertThat(node.member().loaded()).isFalse();
    }
    sim.endsWell();
  }

  private static void changesStopArriving(Simulation sim, int count) {
    sim.configured(sim.config().tokens(MANY_TOKENS));
    sim.startAll(count);
    settle(sim);
    sim.runFor(LATER);
    sim.mesh().losesMessagesAbove(PACKET);
    sim.node("n-1").readOnly(true);

    sim.runUntil(LATER, "all say so", () -> allReport(sim));
    sim.endsWell();
  }

  private static boolean allReport(Simulation sim) {
    return sim.running().stream()
        .allMatch(node -> node.store() != null && !node.store().problems().isEmpty());
  }
}
