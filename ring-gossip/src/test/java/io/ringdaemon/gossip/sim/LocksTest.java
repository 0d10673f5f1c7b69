package io.ringdaemon.gossip.sim;

import com.google.protobuf.ByteString;
import io.ringdaemon.command.Result;
import io.ringdaemon.lock.LockClients;
import io.ringdaemon.lock.LockCommand;
import io.ringdaemon.lock.LockMember;
import io.ringdaemon.lock.LockResult;
import io.ringdaemon.lock.LockView;
import io.ringdaemon.lock.Operation;
import io.ringdaemon.lock.Operation.Verb;
import io.ringdaemon.lock.Session;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.assertj.core.api.Assertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Clients compete for locks while nodes are killed, frozen, stopped and started again, without
 * partitions. No two sessions hold a key at once, and each new holder has a larger {@code
 * LockIndex}.
 */
@Tag("simulation")
@Execution(ExecutionMode.CONCURRENT)
class LocksTest {
  private static final int OPERATIONS = 2_500;
  private static final int CLIENTS = 8;

  static LongStream seeds() {
    String replay = System.getProperty("seed");
    return replay == null ? Seeds.few() : LongStream.of(Long.parseLong(replay));
  }

  private final Map<SimNode, LockMember> members = new HashMap<>();
  private final Map<SimNode, LockView> views = new HashMap<>();

  @ParameterizedTest
  @MethodSource("seeds")
  @Tag("slow")
  void atMostOneSessionHoldsAKey(long seed) {
    Simulation sim = Simulation.of(seed);
    List<String> names = sim.startAll(4);
    names.forEach(name -> takePart(sim.node(name)));
    LockClients clients =
        new LockClients(CLIENTS, sim.chance(), () -> sim.time().nanoTime(), sim::tell, true);
    sim.runUntil(Duration.ofSeconds(20), "settled", sim::settled);
    for (int i = 0; i < OPERATIONS; i++) {
      if (sim.chance().nextInt(60) == 0) {
        String name = names.get(sim.chance().nextInt(names.size()));
        if (fault(sim, name)) {
          IntStream.range(0, CLIENTS)
              .filter(client -> nodeOf(client, names).equals(name))
              .forEach(clients::restarted);
        }
      }
      int client = sim.chance().nextInt(CLIENTS);
      SimNode node = sim.node(nodeOf(client, names));
      if (node.staying() && !node.loop().frozen()) {
        clients.act(client, node.name(), command -> submit(node, command));
      }
      sim.runFor(Duration.ofMillis(sim.chance().nextInt(200)));
    }
    Assertions.assertThat(clients.grants()).as("locks were granted").isGreaterThan(100);
  }

  /**
   * The leader is killed {@code millis} after it was sent a release, so with some values it has
   * executed the release but not answered. Meanwhile another session waits for the key.
   */
  @ParameterizedTest
  @ValueSource(ints = {4, 5, 6, 7, 8, 9, 10, 11, 12})
  void aReleaseSucceedsAlthoughTheLeaderDies(int millis) {
    Simulation sim = Simulation.of(millis);
    List<String> names = sim.startAll(3);
    names.forEach(name -> takePart(sim.node(name)));
    sim.runUntil(Duration.ofSeconds(20), "settled", sim::settled);
    SimNode leader = sim.node(sim.agreedLeader().orElseThrow());
    List<SimNode> others = sim.running().stream().filter(node -> node != leader).toList();
    for (String id : List.of("holder", "next")) {
      Session session =
          new Session("", "", Duration.ZERO, false, Duration.ofMinutes(1), false, 0, 0);
      answer(sim, submit(others.get(0), new LockCommand.CreateSession(id, session)));
    }
    answer(sim, submit(others.get(0), one(Verb.LOCK, "holder")));
    CompletionStage<Result<LockResult>> release = submit(others.get(0), one(Verb.UNLOCK, "holder"));
    sim.runFor(Duration.ofMillis(millis));
    leader.kill();
    sim.runUntil(
        Duration.ofSeconds(20),
        "the next session holds the key",
        () -> answer(sim, submit(others.get(1), one(Verb.LOCK, "next"))).done());
    Assertions.assertThat(answer(sim, release).failures()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 4, 5, 6})
  void aNodeThatIsCutOffEndsNoSessionsOfOthers(int seed) {
    Simulation sim = Simulation.of(seed);
    List<String> names = sim.startAll(3);
    names.forEach(name -> takePart(sim.node(name)));
    sim.runUntil(Duration.ofSeconds(20), "settled", sim::settled);
    String lost = seed % 2 == 0 ? names.get(2) : sim.agreedLeader().orElseThrow();
    List<String> others = names.stream().filter(name -> !name.equals(lost)).toList();
    SimNode node = sim.node(others.get(0));
    Session session = new Session("", node.name(), Duration.ZERO, false, Duration.ZERO, true, 0, 0);
    answer(sim, submit(node, new LockCommand.CreateSession("holder", session)));
    answer(sim, submit(node, one(Verb.LOCK, "holder")));
    sim.mesh().split(List.of(others, List.of(lost)));
    sim.runFor(Duration.ofMinutes(2));
    sim.mesh().heal();
    sim.runFor(Duration.ofMinutes(1));
    sim.runUntil(Duration.ofSeconds(20), "settled", sim::settled);
    LockResult read = answer(sim, submit(node, one(Verb.CHECK_SESSION, "holder")));
    Assertions.assertThat(read.failures()).isEmpty();
  }

  @Test
  void locksOfNodesThatFailOneAfterTheOtherAreFreed() {
    Simulation sim = Simulation.of(1);
    List<String> names = sim.startAll(3);
    names.forEach(name -> takePart(sim.node(name)));
    sim.runUntil(Duration.ofSeconds(20), "settled", sim::settled);
    SimNode leader = sim.node(sim.agreedLeader().orElseThrow());
    List<SimNode> others = sim.running().stream().filter(node -> node != leader).toList();
    for (SimNode node : List.of(leader, others.get(0))) {
      Session session =
          new Session("", node.name(), Duration.ZERO, false, Duration.ZERO, true, 0, 0);
      answer(sim, submit(node, new LockCommand.CreateSession(node.name(), session)));
    }
    answer(sim, submit(leader, one(Verb.LOCK, leader.name())));
    others.get(1).kill();
    sim.runFor(Duration.ofSeconds(30));
    leader.kill();
    sim.runUntil(
        Duration.ofSeconds(20),
        "the last node holds the key",
        () -> answer(sim, submit(others.get(0), one(Verb.LOCK, others.get(0).name()))).done());
  }

  /**
   * Only two nodes get a copy. They don't pass it on, but a third must not have to wait for
   * anti-entropy.
   */
  @ParameterizedTest
  @ValueSource(ints = {2, 3, 4})
  void allNodesKnowEachOfManyChangesAtOnce(int nodes) {
    Simulation sim = Simulation.of(nodes);
    sim.startAll(nodes).forEach(name -> takePart(sim.node(name)));
    sim.runUntil(Duration.ofSeconds(20), "settled", sim::settled);
    sim.runFor(Duration.ofMinutes(1));
    List<CompletionStage<Result<LockResult>>> answers = new ArrayList<>();
    for (int i = 0; i < 30; i++) {
      Operation write = new Operation(Verb.SET, "key-" + i, ByteString.EMPTY, 0, 0, "");
      answers.add(
          submit(sim.running().get(i % nodes), new LockCommand.Transaction(List.of(write))));
      sim.runFor(Duration.ofMillis(1));
    }
    answers.forEach(answer -> Assertions.assertThat(answer(sim, answer).done()).isTrue());
    sim.runFor(Duration.ofMillis(100));
    Assertions.assertThat(views.values())
        .extracting(view -> view.table().keys("").size())
        .hasSize(nodes)
        .containsOnly(30);
  }

  private static LockCommand one(Verb verb, String session) {
    Operation operation = new Operation(verb, "key", ByteString.EMPTY, 0, 0, session);
    return new LockCommand.Transaction(List.of(operation));
  }

  private static LockResult answer(Simulation sim, CompletionStage<Result<LockResult>> stage) {
    CompletableFuture<Result<LockResult>> answer = stage.toCompletableFuture();
    sim.runUntil(Duration.ofSeconds(20), "answered", answer::isDone);
    return answer.join().effect().orElseThrow();
  }

  private static String nodeOf(int client, List<String> names) {
    return names.get(client % names.size());
  }

  private CompletionStage<Result<LockResult>> submit(SimNode node, LockCommand command) {
    LockMember member = members.get(node);
    return CompletableFuture.supplyAsync(() -> member.submit(command, "test"), node.loop())
        .thenCompose(result -> result);
  }

  private void takePart(SimNode node) {
    node.loop().enter(() -> members.put(node, node.locks(step -> views.put(node, step.view()))));
  }

  /** Returns whether the node was started. */
  private boolean fault(Simulation sim, String name) {
    SimNode node = sim.node(name);
    long away = sim.running().stream().filter(one -> !one.staying() || one.loop().frozen()).count();
    if (!node.running()) {
      sim.tell("starts " + name);
      sim.start(name);
      takePart(sim.node(name));
      return true;
    }
    if (sim.running().size() == 4 && away == 0) { // one at a time
      switch (sim.chance().nextInt(4)) {
        case 0 -> {
          sim.tell("stops " + name);
          node.leave();
        }
        case 1 -> {
          sim.tell("freezes " + name);
          node.freeze(Duration.ofMillis(sim.chance().nextInt(20_000)));
        }
        default -> {
          sim.tell("kills " + name);
          node.kill();
        }
      }
    }
    return false;
  }
}
