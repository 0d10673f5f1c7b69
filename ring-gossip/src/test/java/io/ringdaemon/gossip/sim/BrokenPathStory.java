package io.ringdaemon.gossip.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.change.Change;
import io.ringdaemon.command.Result;
import io.ringdaemon.gossip.mesh.MeshProblem;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Paths break on a {@link RealMesh}. Then each host restarts, one can't call out for a while, and
 * one can't be called. After each step all nodes must come to rest with one ring and one leader,
 * and the ends of each broken path must warn.
 *
 * @param early whether the paths are broken before the cluster forms
 * @param oneWay whether packets still pass in one direction
 */
record BrokenPathStory(BrokenPaths paths, boolean early, boolean oneWay, boolean voters) {
  private static final Duration SETTLING = Duration.ofSeconds(20);
  private static final Duration REST = Duration.ofSeconds(15);

  /** For each network of so many hosts, all eight stories. */
  static List<BrokenPathStory> all(int count) {
    List<BrokenPathStory> all = new ArrayList<>();
    for (BrokenPaths paths : BrokenPaths.all(count)) {
      for (int bits = 0; bits < 8; bits++) {
        all.add(new BrokenPathStory(paths, (bits & 1) > 0, (bits & 2) > 0, (bits & 4) > 0));
      }
    }
    return all;
  }

  /** Starts the hosts, and breaks the paths. */
  RealMesh begin(Simulation sim) {
    List<String> hosts = paths.hosts();
    RealMesh mesh = new RealMesh(sim, hosts);
    sim.network = mesh;
    sim.voters = voters ? hosts.subList(0, 3) : List.of();
    if (!early) {
      hosts.forEach(sim::start);
      sim.runUntil(SETTLING, "all agree", sim::converged);
    }
    sim.tell("breaks " + paths.broken());
    mesh.breakPaths(paths.broken(), oneWay);
    if (early) {
      hosts.forEach(sim::start);
    }
    return mesh;
  }

  void play(Simulation sim) {
    List<String> hosts = paths.hosts();
    RealMesh mesh = begin(sim);
    assertAtRest(sim, mesh);

    for (String host : hosts) {
      sim.tell("restarts " + host);
      mesh.kill(host);
      sim.runFor(Duration.ofMillis(sim.chance().nextInt(200, 6_000)));
      sim.start(host);
      assertAtRest(sim, mesh);
    }

    blockCalls(sim, mesh, /* outgoing= */ true);
    blockCalls(sim, mesh, /* outgoing= */ false);
    sim.endsWell();
    assertThat(hosts).allSatisfy(host -> assertThat(warnings(mesh, host)).isEmpty());
    assertThat(mesh.failures()).as("exceptions in the meshes; see the log").isZero();
  }

  /** If the other hosts are enough, and don't need that host to reach each other, they go on. */
  private void blockCalls(Simulation sim, RealMesh mesh, boolean outgoing) {
    String leader = sim.agreedLeader().orElseThrow();
    String host =
        sim.chance().nextBoolean() ? leader : Scenarios.shuffled(sim, paths.hosts()).get(0);
    List<String> others = paths.hosts().stream().filter(it -> !it.equals(host)).toList();
    sim.tell("blocks the calls %s %s".formatted(outgoing ? "of" : "to", host));
    mesh.blockCalls(outgoing ? List.of(host) : others, outgoing ? others : List.of(host));

    sim.runFor(SETTLING);
    if (new BrokenPaths(others, paths.broken()).allReachEachOther(1)) {
      assertThat(BlockedCallsStories.haveLeader(sim, others))
          .as("%s have a leader", others)
          .isTrue();
    } else if (!voters) {
      assertThat(sim.leading()).isNotEmpty();
    }

    sim.tell("allows all calls again");
    mesh.blockCalls(List.of(), List.of());
    sim.runUntil(Duration.ofMinutes(2), "all agree", sim::converged);
    assertAtRest(sim, mesh);
  }

  private void assertAtRest(Simulation sim, RealMesh mesh) {
    boolean oneDetourIsEnough = paths.allReachEachOther(1);
    sim.runFor(SETTLING);
    sim.runUntil(
        oneDetourIsEnough ? Duration.ZERO : Duration.ofMinutes(1), "all agree", sim::converged);
    assertSteady(sim, paths.hosts().size());
    assertWarnings(mesh);
    if (oneDetourIsEnough) {
      sim.running().forEach(node -> assertReachesTheLeader(sim, node));
    }
  }

  /** For a while, all nodes keep one leader, and see so many healthy instances. */
  static void assertSteady(Simulation sim, int healthy) {
    SimNode leader = sim.node(sim.agreedLeader().orElseThrow());
    long epoch = leader.leadership().epoch();
    Runnable endCheck =
        sim.afterEachEvent(node -> {
          if (node.leads() != node.equals(leader) || node.leadership().epoch() != epoch) {
            throw new AssertionError("the lead has changed at " + node);
          }
          if (node.ring().instances().stream().filter(it -> it.health().healthy()).count()
              != healthy) {
            throw new AssertionError("keys have moved at " + node);
          }
        });
    sim.runFor(REST);
    endCheck.run();
  }

  void assertWarnings(RealMesh mesh) {
    for (BrokenPaths.Path path : paths.broken()) {
      assertWarns(mesh, path.from(), path.to());
      assertWarns(mesh, path.to(), path.from());
    }
  }

  private void assertWarns(RealMesh mesh, String host, String peer) {
    String outcome = paths.reaches(host, peer, 1) ? "go through n-" : "no peer can";
    assertThat(warnings(mesh, host))
        .as("the warnings of %s", host)
        .anyMatch(line -> line.contains(peer) && line.contains(outcome));
  }

  private static List<String> warnings(RealMesh mesh, String host) {
    return mesh.of(host).problems().stream()
        .map(MeshProblem::text)
        .filter(it -> it.contains("can't connect"))
        .toList();
  }

  /** Only the leader executes a change. One that doesn't reach it gets no answer in time. */
  static void assertReachesTheLeader(Simulation sim, SimNode node) {
    List<Result.Outcome> outcomes = new ArrayList<>();
    Change change = new Change.SetReadOnly(node.name(), false);
    node.loop()
        .execute(() ->
            node.member()
                .change(change, "", List.of(), "test")
                .thenAccept(result -> outcomes.add(result.outcome())));
    sim.runFor(Duration.ofMillis(200));
    assertThat(outcomes).as("a change at %s", node).containsExactly(Result.Outcome.DONE);
  }
}
