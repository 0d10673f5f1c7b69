package io.ringdaemon.gossip.sim;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.ringdaemon.command.Result;
import io.ringdaemon.kv.InMemoryKvStore;
import io.ringdaemon.lock.LockCommand;
import io.ringdaemon.lock.LockMember;
import io.ringdaemon.lock.LockResult;
import io.ringdaemon.lock.Operation;
import io.ringdaemon.lock.SavedLocks;
import io.ringdaemon.node.NodeLife;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** The table under locks and jobs keeps what it has confirmed. */
final class TableStories {
  static final List<Scenario> ALL =
      List.of(
          new Scenario(
              "keys-outlive-their-leader",
              5,
              (sim, count) -> new TableStories(sim).keysOutliveTheirLeader(count)));

  private static final Duration MINUTE = Duration.ofMinutes(1);

  private final Simulation sim;
  private final Map<String, LockMember> locks = new HashMap<>();

  private TableStories(Simulation sim) {
    this.sim = sim;
  }

  /** The leader dies while it creates a key. The key is created exactly once. */
  private void keysOutliveTheirLeader(int count) {
    List<String> names = Simulation.names(count);
    names.forEach(this::startWithLocks);
    for (int round = 0; round < 3; round++) {
      sim.runUntil(MINUTE, "settled", sim::settled);
      sim.runFor(Duration.ofSeconds(10));
      sim.runUntil(MINUTE, "a leader", () -> sim.agreedLeader().isPresent());
      String leader = sim.agreedLeader().orElseThrow();
      String key = "key-" + round;
      String asking = Scenarios.shuffled(sim, names).get(0);
      var first = create(asking, key);
      sim.runFor(Duration.ofMillis(sim.chance().nextInt(20)));
      sim.tell("kills " + leader);
      sim.node(leader).kill();
      sim.runUntil(MINUTE, "the next leader", () -> !sim.leading().isEmpty());
      var later =
          names.stream().filter(it -> !it.equals(leader)).map(it -> create(it, key)).toList();
      long created = later.stream().filter(this::succeeds).count();
      if (asking.equals(leader) && !first.isDone()) {
        assertThat(created).as("creations after one without an answer").isLessThan(2);
      } else {
        assertThat(created + (succeeds(first) ? 1 : 0)).as("creations").isEqualTo(1);
      }
      startWithLocks(leader);
    }
  }

  /** These locks aren't gossiped, because that would hide faults of the table's own messages. */
  private void startWithLocks(String name) {
    SimNode node = sim.start(name);
    var world = node.store().world();
    node.loop()
        .enter(
            () ->
                locks.put(
                    name,
                    new LockMember(
                        world,
                        new InMemoryKvStore(world),
                        "locks",
                        new NodeLife(name, node.life()),
                        node.member(),
                        node.store().courier(),
                        1 << 20,
                        SavedLocks.NONE,
                        node.gauges(),
                        step -> {})));
  }

  private CompletableFuture<Result<LockResult>> create(String host, String key) {
    var create = new Operation(Operation.Verb.CAS, key, ByteString.EMPTY, 0, 0, "");
    var command = new LockCommand.Transaction(List.of(create));
    return CompletableFuture.supplyAsync(
            () -> locks.get(host).submit(command, "test"), sim.node(host).loop())
        .thenCompose(answer -> answer);
  }

  private boolean succeeds(CompletableFuture<Result<LockResult>> answer) {
    sim.runUntil(MINUTE, "answered", answer::isDone);
    return answer.join().effect().orElseThrow().done();
  }
}
