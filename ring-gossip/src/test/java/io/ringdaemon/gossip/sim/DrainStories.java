package io.ringdaemon.gossip.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;

/** The leader is drained and takes work again, whether or not its stand-in has seen that. */
final class DrainStories {
  static final List<Scenario> ALL =
      List.of(new Scenario("drain-and-undo", 3, DrainStories::drainAndUndo));

  private static final Duration LOOK = Duration.ofMillis(50);

  private DrainStories() {}

  private static void drainAndUndo(Simulation sim, int count) {
    sim.mesh().conditions(Conditions.CALM);
    Scenarios.settledCluster(sim, count);
    sim.runFor(Duration.ofSeconds(10));
    SimNode leader = sim.node(sim.agreedLeader().orElseThrow());
    for (int round = 0; round < 8; round++) {
      sim.steadyLead().disturbed();
      leader.loop().execute(() -> leader.member().drain(true));
      assertLed(sim, Duration.ofMillis(sim.chance().nextInt(round < 2 ? 300 : 45_000)));
      if (round % 4 == 3) {
        restartStandIn(sim);
      }
      leader.loop().execute(() -> leader.member().drain(false));
      assertLed(sim, Duration.ofSeconds(12));
      assertThat(sim.leading()).containsExactly(leader.name());
    }
  }

  /** Its new process has never seen the drained host as the leader. */
  private static void restartStandIn(Simulation sim) {
    String standIn = sim.leading().get(0);
    sim.node(standIn).kill();
    sim.start(standIn);
    sim.runFor(Duration.ofSeconds(20));
  }

  /** For so long, the lead must never be vacant for a second. */
  private static void assertLed(Simulation sim, Duration duration) {
    for (long i = 0; i < duration.dividedBy(LOOK); i++) {
      sim.runFor(LOOK);
      sim.runUntil(Duration.ofMillis(900), "somebody leads", () -> !sim.leading().isEmpty());
    }
  }
}
