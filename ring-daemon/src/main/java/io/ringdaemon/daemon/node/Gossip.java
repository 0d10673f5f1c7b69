package io.ringdaemon.daemon.node;

import io.ringdaemon.daemon.config.DaemonConfig;
import io.ringdaemon.daemon.config.MemberlistConfig;
import io.ringdaemon.daemon.config.MemberlistConfig.ZoneAwareRouting;
import io.ringdaemon.daemon.config.MemberlistConfig.ZoneAwareRouting.Role;
import io.ringdaemon.daemon.disk.ClockFile;
import io.ringdaemon.daemon.disk.DataDir;
import io.ringdaemon.daemon.disk.PeersFile;
import io.ringdaemon.gossip.mesh.MeshProblem;
import io.ringdaemon.gossip.mesh.peers.MeshConfig;
import io.ringdaemon.gossip.mesh.peers.PeerMesh;
import io.ringdaemon.gossip.store.GossipConfig;
import io.ringdaemon.gossip.store.GossipKvStore;
import io.ringdaemon.kv.Codec;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.NodeStatus.NotReady;
import io.ringdaemon.web.ProblemCode;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

/** The gossip of a daemon: mesh and store, made from its configuration. */
public record Gossip(PeerMesh mesh, GossipKvStore store) {
  private static final System.Logger LOG = System.getLogger("io.ringdaemon");

  public static Gossip of(
      DaemonConfig config,
      long life,
      String httpAddress,
      Machine machine,
      DataDir dataDir,
      List<Codec<?>> codecs,
      Metrics metrics) {
    MemberlistConfig options = config.memberlist();
    ZoneAwareRouting routing = options.zoneAwareRouting();
    MeshConfig meshConfig = config.mesh(life, httpAddress);
    PeerMesh mesh = machine.mesh(options, meshConfig, peersFile(dataDir));
    GossipConfig gossip =
        new GossipConfig(
            options.gossipInterval(),
            options.gossipNodes(),
            options.pullPushInterval(),
            options.tombstoneRetention(),
            options.leftIngestersTimeout(),
            new GossipConfig.ZoneRouting(
                routing.enabled(), meshConfig.zone(), routing.role() == Role.BRIDGE));
    return new Gossip(
        mesh,
        new GossipKvStore(
            machine.world(),
            mesh,
            gossip,
            codecs,
            metrics,
            ClockFile.open(dataDir, machine.suspendedTime())));
  }

  private static PeersFile peersFile(DataDir dataDir) {
    return new PeersFile(dataDir, dataDir.resolve("peers"));
  }

  /** Lets this node lead although its seeds don't answer, as the first node of a new cluster. */
  public static void bootstrap(DataDir dataDir, String label) {
    boolean isNew = peersFile(dataDir).bootstrap(label);
    LOG.log(
        Level.INFO,
        isNew
            ? "--bootstrap: this node begins the cluster \"{0}\""
            : "--bootstrap has no effect: this node already belongs to the cluster \"{0}\"",
        label);
  }

  /**
   * Takes up label, certificates, keys and seeds of another configuration; fails if a file can't be
   * used, and then nothing has changed.
   */
  public CompletionStage<Void> reload(MemberlistConfig running, MemberlistConfig next) {
    List<String> added = new ArrayList<>(next.joinMembers());
    added.removeAll(running.joinMembers());
    List<String> removed = new ArrayList<>(running.joinMembers());
    removed.removeAll(next.joinMembers());
    if (!removed.isEmpty()) {
      LOG.log(
          Level.INFO,
          "Removed seeds are still tried until a restart. seeds={0}",
          String.join(",", removed));
    }
    boolean replaced = !removed.isEmpty() && removed.size() == running.joinMembers().size();
    return mesh.secure(next.clusterLabel(), next.security())
        .thenRun(() -> {
          if (added.isEmpty()) {
            return;
          }
          if (replaced && mesh.peers().stream().anyMatch(peer -> peer.state().reachable())) {
            LOG.log(
                Level.WARNING,
                "New seeds are used only after a restart, because they may belong to another cluster. seeds={0}",
                String.join(",", added));
          } else {
            var _ = mesh.join(added);
          }
        });
  }

  private Stream<MeshProblem> problems() {
    return Stream.concat(
        mesh.problems().stream(), store.problems().stream().map(MeshProblem::failing));
  }

  private static boolean isListed(MeshProblem problem, boolean needsSeeds) {
    return needsSeeds || problem.kind() != MeshProblem.Kind.NO_SEED;
  }

  /** Problems with peers and the time, which may be why this node isn't ready. Any thread. */
  public List<NotReady> notReady(boolean needsSeeds) {
    return Stream.concat(
            problems().map(it -> new NotReady(it.text(), isListed(it, needsSeeds))),
            store.clockWarnings().stream().map(text -> new NotReady(text, true)))
        .toList();
  }

  /** Problems with peers and the time, for the list of all. Any thread. */
  public List<Finding> findings(boolean needsSeeds) {
    return Stream.concat(
            problems().filter(it -> isListed(it, needsSeeds)).map(PlainProblems::of),
            store.clockWarnings().stream()
                .map(text ->
                    PlainProblems.critical(
                        ProblemCode.CLOCK_WRONG,
                        text,
                        "Dates and epochs can be wrong.",
                        "Check time synchronization (chronyc tracking, timedatectl).")))
        .toList();
  }
}
