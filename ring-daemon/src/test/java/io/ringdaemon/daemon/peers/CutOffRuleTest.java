package io.ringdaemon.daemon.peers;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.peers.RunningDaemon.Fitness;
import io.ringdaemon.internal.MeshState;
import io.ringdaemon.node.Liveness.State;
import io.ringdaemon.node.NodeLife;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** Each host has its own rule, and sees what the others announce. */
class CutOffRuleTest {
  private static final long TICK = Duration.ofMillis(200).toNanos();
  private static final long HEARTBEAT = Duration.ofSeconds(30).toNanos();
  private static final long TIMEOUT = Duration.ofMinutes(1).toNanos();

  private final List<Host> hosts = new ArrayList<>();
  private final Set<Integer> gaveWay = new TreeSet<>();
  private long now;
  private int writes; // besides heartbeats

  private final class Host {
    final int number = hosts.size();
    final NodeLife node = new NodeLife("host-%03d".formatted(number), 1);
    final CutOffRule rule = new CutOffRule(node.name(), now);
    Fitness fitness = Fitness.LEADER;
    boolean joined = true;
    boolean runs = true;
    boolean deaf;
    int side;
    long announced = MeshState.JOINING;
    long wroteAt = now;

    RunningDaemon seenBy(Host other) {
      return new RunningDaemon(
          node,
          MeshState.of(Map.of(MeshState.COMPONENT, announced)),
          fitness,
          runs && side == other.side ? State.ALIVE : State.DEAD,
          OptionalLong.of(wroteAt));
    }

    void tick() {
      List<RunningDaemon> others =
          hosts.stream()
              .filter(it -> it != this && now - it.wroteAt < TIMEOUT)
              .map(it -> it.seenBy(this))
              .toList();
      rule.update(others, fitness, joined, deaf, now);
      if (rule.announcement() != announced) {
        announced = rule.announcement();
        writes++;
        wroteAt = now;
      } else if (now - wroteAt >= HEARTBEAT) {
        wroteAt = now;
      }
      if (rule.givesWay()) {
        gaveWay.add(number);
      }
    }
  }

  private Host add() {
    Host host = new Host();
    hosts.add(host);
    return host;
  }

  private Host start(int count) {
    for (int i = 0; i < count; i++) {
      add();
    }
    run(3);
    writes = 0;
    return hosts.get(0);
  }

  private void run(int seconds) {
    for (int i = 0; i < 5 * seconds; i++) {
      now += TICK;
      hosts.stream().filter(it -> it.runs).forEach(Host::tick);
    }
  }

  @Test
  void oneThatIsCutOffGivesWayWithinSecondsAndForTwoWrites() {
    Host cut = start(100);
    cut.side = 1;
    run(4);
    assertThat(gaveWay).containsExactly(0);
    assertThat(writes).isEqualTo(2);
  }

  @Test
  void itGivesWayUntilItHasReachedTheOthersForAWhile() {
    Host cut = start(3);
    cut.side = 1;
    run(120);
    cut.side = 0;
    run(4);
    cut.side = 1;
    run(1);
    cut.side = 0;
    run(4);
    assertThat(cut.rule.givesWay()).isTrue();
    run(2);
    assertThat(cut.rule.givesWay()).isFalse();
    assertThat(gaveWay).containsExactly(0);
  }

  @Test
  void oneThatNobodyCanCallGivesWayAlthoughItReachesAll() {
    start(3).deaf = true;
    run(4);
    assertThat(gaveWay).containsExactly(0);
  }

  @Test
  void theDeathOfAHostCostsNoWrite() {
    start(20).runs = false;
    run(90);
    assertThat(writes).isZero();
    assertThat(gaveWay).isEmpty();
  }

  @Test
  void nobodyGivesWayToHostsThatHaveDied() {
    start(5);
    hosts.subList(2, 5).forEach(it -> it.runs = false);
    run(120);
    assertThat(gaveWay).isEmpty();
    assertThat(hosts.get(0).announced).isEqualTo(MeshState.CONNECTED);
  }

  @Test
  void ofTwoHostsNeitherGivesWay() {
    Host first = start(2);
    first.side = 1;
    run(90);
    first.side = 0;
    first.deaf = true;
    run(90);
    assertThat(gaveWay).isEmpty();
  }

  @Test
  void nobodyGivesWayIfAllAreCutOffNorWhenThatEnds() {
    Host first = start(3);
    first.side = 1;
    run(1); // the others notice it later, and one of them writes a heartbeat before
    hosts.get(1).side = 2;
    run(1);
    hosts.get(1).wroteAt = now;
    run(90);
    hosts.forEach(it -> it.side = 0);
    run(90);
    assertThat(gaveWay).isEmpty();
  }

  @Test
  void nobodyGivesWayToHostsThatCannotLead() {
    Host cut = start(3);
    hosts.get(1).fitness = Fitness.NONE;
    hosts.get(2).fitness = Fitness.CARETAKER;
    cut.side = 1;
    run(60);
    assertThat(gaveWay).isEmpty();
    cut.fitness = Fitness.CARETAKER;
    run(1);
    assertThat(gaveWay).containsExactly(0);
  }

  @Test
  void newcomersThatCannotJoinGiveWayFromTheStartEvenToOneHost() {
    Host old = start(1);
    List<Host> late = List.of(add(), add());
    late.forEach(it -> it.joined = false);
    late.forEach(it -> it.side = 1);
    for (int second = 0; second < 90; second++) {
      run(1);
      assertThat(late).allMatch(it -> it.rule.givesWay());
    }
    assertThat(gaveWay).doesNotContain(old.number);
  }

  @Test
  void aNewcomerLeadsSoonIfTheOthersHaveDied() {
    start(2);
    hosts.forEach(it -> it.runs = false);
    Host late = add();
    late.joined = false;
    run(7);
    assertThat(late.rule.givesWay()).isFalse();
  }
}
