package io.ringdaemon.gossip.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.model.RingDesc;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class FirstContactTest {
  @Test
  void watchersHaveTheValuesOfThePeerWhenTheFirstContactCompletes() {
    Simulation sim = Simulation.of(1);
    sim.start("old");
    sim.runFor(Duration.ofMinutes(1));
    SimNode node = sim.start("new");
    List<RingDesc> seen = new ArrayList<>();
    CompletableFuture<RingDesc> atContact = new CompletableFuture<>();
    sim.runUntil(Duration.ofSeconds(1), "it runs", () -> node.store() != null);
    node.loop()
        .enter(() -> {
          node.store().watch(SimNode.RING, seen::add);
          node.store().firstContact().thenRun(() -> atContact.complete(seen.get(seen.size() - 1)));
        });
    assertThat(atContact).isNotDone();
    sim.runUntil(Duration.ofMinutes(1), "the first contact", atContact::isDone);
    assertThat(atContact.join().instance("old")).isPresent();
  }
}
