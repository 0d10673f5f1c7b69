package io.ringdaemon.daemon.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.TwoAddresses;
import io.ringdaemon.daemon.config.Defaults;
import io.ringdaemon.daemon.disk.DataDir;
import io.ringdaemon.daemon.disk.PeersFile;
import io.ringdaemon.daemon.local.RealThreads;
import io.ringdaemon.daemon.node.Gossip;
import io.ringdaemon.daemon.node.NodeContext;
import io.ringdaemon.gossip.mesh.peers.TestMeshConfig;
import io.ringdaemon.gossip.mesh.scalecube.ScalecubeEngine;
import io.ringdaemon.gossip.store.GossipConfig;
import io.ringdaemon.gossip.store.GossipKvStore;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.time.Loop;
import io.ringdaemon.time.VirtualTime;
import io.ringdaemon.time.World;
import io.ringdaemon.vote.Vote;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class VotersTest {
  @Test
  @Tag("slow")
  void aNameIsLookedUpAgainAndKeepsItsAddressesWhileItHasNone(@TempDir Path folder)
      throws IOException {
    assertThat(TwoAddresses.run(VotersTest.class, folder, folder.toString()))
        .endsWith("voters: 1 0 1 1");
  }

  /** Prints how many voters are found while the name of this node moves, returns and disappears. */
  public static void main(String[] args) throws Exception {
    Timers timers = new Timers(new LinkedBlockingQueue<>());
    Vote vote = start(timers, Path.of(args[0]));
    Runnable lookUp = timers.tasks().take();
    StringBuilder found = new StringBuilder("voters: " + vote.voters().size());
    for (String address : List.of("127.0.0.2", "127.0.0.1", "")) {
      TwoAddresses.moveTo(address);
      lookUp.run();
      lookUp = timers.tasks().take();
      found.append(' ').append(vote.voters().size());
    }
    System.out.println(found);
    Runtime.getRuntime().halt(0);
  }

  /** The mesh isn't started and virtual time stands still, so nothing is sent. */
  private static Vote start(Loop loop, Path folder) {
    World still = new VirtualTime(1).node().world();
    DataDir dir = DataDir.open(folder, still.loop());
    var config = TestMeshConfig.of("self", 1, "127.0.0.1", 1).build();
    var mesh =
        ScalecubeEngine.mesh(
            config, still, Metrics.noop(), new PeersFile(dir, dir.resolve("peers")));
    var values = new GossipKvStore(still, mesh, GossipConfig.DEFAULTS, List.of(), Metrics.noop());
    var gossip = Optional.of(new Gossip(mesh, values));
    World world = new World(still.clock(), loop, still.chance());
    var node =
        new NodeContext(
            Defaults.CONFIG,
            mesh.self().id(),
            "",
            world,
            dir,
            gossip,
            Metrics.noop(),
            RealThreads.INSTANCE,
            null,
            null);
    var store =
        new RingStore("ring", "ring", null, null, still, Optional.empty(), Optional.empty());
    return Voters.start(
        node, store, List.of(TwoAddresses.HOST), Optional.empty(), 1, courier -> courier);
  }

  /** Hands the tasks of all timers to the test, from any thread. */
  private record Timers(BlockingQueue<Runnable> tasks) implements Loop {
    @Override
    public boolean inside() {
      return true;
    }

    @Override
    public long nanoTime() {
      return 0;
    }

    @Override
    public void execute(Runnable task) {
      task.run();
    }

    @Override
    public Timer after(Duration delay, Runnable task) {
      tasks.add(task);
      return () -> tasks.remove(task);
    }
  }
}
