package io.ringdaemon.gossip.store;

import io.ringdaemon.gossip.mesh.Mesh;
import io.ringdaemon.gossip.mesh.Peer;
import io.ringdaemon.gossip.mesh.PeerState;
import io.ringdaemon.gossip.replica.GoneProcesses;
import io.ringdaemon.gossip.replica.Message.Gone;
import io.ringdaemon.node.Liveness;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.time.World;
import io.ringdaemon.time.internal.TrustedClock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Whether nodes are alive, according to the mesh. For processes that this node never saw, it uses
 * reports from peers, so that a new node learns which nodes are dead. If two processes have the
 * same node name, the earlier one is dead. Confined to the loop. <b>Bounds:</b> {@link #MAX}
 * reported processes; the oldest are dropped.
 */
final class MeshLiveness implements Liveness {
  private static final int MAX = 1_000;

  /** Peers that were lost earlier than this don't come back. */
  private static final Duration LATELY = Duration.ofDays(1);

  private final World world;
  private final Mesh mesh;
  private final TrustedClock clocks;
  private final RestartAges restarts;
  private final Map<NodeLife, Report> reported = new LinkedHashMap<>();
  private @Nullable GoneProcesses gone; // null if it has to be made again
  private List<Peer> gonePeers = List.of(); // the mesh's, when it was made
  private long heardOtherProgramsAt;

  MeshLiveness(World world, Mesh mesh, TrustedClock clocks, RestartAges restarts) {
    this.restarts = restarts;
    this.world = world;
    this.mesh = mesh;
    this.clocks = clocks;
    this.heardOtherProgramsAt = world.nanoTime();
  }

  @Override
  public Report of(NodeLife node) {
    Peer self = mesh.self();
    if (self.id().equals(node)) {
      return new Report(State.ALIVE, self.since());
    }
    Report newer = Report.UNKNOWN;
    for (Peer peer : processes(node.name())) {
      if (peer.id().equals(node)) {
        return new Report(state(peer.state()), peer.since());
      }
      if (peer.id().life() > node.life() && peer.state().reachable()) {
        newer = new Report(State.DEAD, peer.since());
      }
    }
    if (self.id().name().equals(node.name()) && self.id().life() > node.life()) {
      newer = new Report(State.DEAD, self.since());
    }
    return newer.state() == State.DEAD ? newer : reported.getOrDefault(node, Report.UNKNOWN);
  }

  /**
   * Whether the process is a reachable member of the mesh. Other processes may send messages, too.
   */
  boolean isMember(NodeLife peer) {
    for (Peer known : processes(peer.name())) {
      if (known.id().equals(peer) && known.state().reachable()) {
        return true;
      }
    }
    return false;
  }

  @Override
  public boolean hasLeft(String node) {
    return ofLatestProcess(node).state() == State.LEFT;
  }

  @Override
  public Report ofLatestProcess(String node) {
    return (mesh.self().id().name().equals(node)
            ? Stream.of(mesh.self())
            : processes(node).stream())
        .map(Peer::id)
        .max(Comparator.naturalOrder())
        .map(this::of)
        .orElse(Report.UNKNOWN);
  }

  /** All processes with this node name. The mesh sorts peers by name. */
  private List<Peer> processes(String node) {
    List<Peer> peers = mesh.peers();
    int from = 0;
    int to = peers.size();
    while (from < to) {
      int middle = (from + to) >>> 1;
      if (peers.get(middle).id().name().compareTo(node) < 0) {
        from = middle + 1;
      } else {
        to = middle;
      }
    }
    while (to < peers.size() && peers.get(to).id().name().equals(node)) {
      to++;
    }
    return peers.subList(from, to);
  }

  private static State state(PeerState state) {
    return switch (state) {
      case ALIVE -> State.ALIVE;
      case SUSPECT -> State.SUSPECT;
      case DEAD -> State.DEAD;
      case LEFT -> State.LEFT;
    };
  }

  @Override
  public boolean replacesHeartbeats() {
    return true;
  }

  @Override
  public boolean full() {
    return mesh.peers().stream().filter(peer -> peer.state().reachable()).count()
        >= Mesh.MAX_MEMBERS - 1;
  }

  /** A lost peer whose address is in use again was restarted with another name. */
  @Override
  public boolean reachesMost() {
    Instant start = world.now().minus(LATELY);
    Set<String> alive = new HashSet<>();
    Set<String> lost = new HashSet<>();
    for (Peer peer : mesh.peers()) {
      if (peer.state() == PeerState.ALIVE) {
        alive.add(peer.address());
      } else if (peer.state() != PeerState.LEFT && peer.since().isAfter(start)) {
        lost.add(peer.address());
      }
    }
    lost.removeAll(alive);
    return !alive.isEmpty() && alive.size() + 1 > lost.size();
  }

  @Override
  public Optional<String> unreachable() {
    return mesh.unreachable();
  }

  @Override
  public Optional<String> oneWay() {
    return mesh.oneWay();
  }

  @Override
  public long heardOtherProgramsAt(long nanos) {
    return heardOtherProgramsAt;
  }

  /** Must be called when another program has sent something new. */
  void hearsOtherProgram() {
    heardOtherProgramsAt = world.nanoTime();
  }

  /** Other programs don't count. */
  @Override
  public int nodesBefore() {
    NodeLife self = mesh.self().id();
    return (int)
        mesh.peers().stream()
            .filter(peer -> peer.state().reachable() && !Mesh.isOtherProgram(peer.id()))
            .filter(peer -> peer.id().compareTo(self) < 0)
            .count();
  }

  @Override
  public OptionalLong clockAhead(String node) {
    return clocks.clockAhead(node);
  }

  @Override
  public OptionalLong timeAhead(String node) {
    return clocks.timeAhead(node);
  }

  @Override
  public Optional<Duration> restartAge(NodeLife process) {
    return restarts.of(process, world.nanoTime());
  }

  @Override
  public List<String> olderDaemons() {
    return mesh.olderDaemons();
  }

  @Override
  public boolean hasHadPeers() {
    return mesh.hasHadPeers();
  }

  @Override
  public List<NodeLife> savedPeers() {
    Map<String, Long> lives = new HashMap<>();
    Stream.concat(reported.keySet().stream(), mesh.peers().stream().map(Peer::id))
        .forEach(process -> lives.merge(process.name(), process.life(), Math::max));
    return mesh.savedPeers().stream()
        .map(name -> new NodeLife(name, lives.getOrDefault(name, 0L)))
        .toList();
  }

  /**
   * Handles a peer's list of dead and departed processes. Returns the nodes for which it was new.
   */
  List<String> onReport(List<Gone> processes) {
    List<String> changed = new ArrayList<>();
    for (Gone life : processes) {
      Instant since = world.now().minus(Duration.ofMillis(life.agoMillis()));
      Report report = new Report(life.left() ? State.LEFT : State.DEAD, since);
      if (reported.putIfAbsent(new NodeLife(life.name(), life.life()), report) == null) {
        changed.add(life.name());
        gone = null;
      }
    }
    while (reported.size() > MAX) {
      reported.remove(reported.keySet().iterator().next());
    }
    return changed;
  }

  /** Removes the reports about a process that this node has now seen itself. */
  void removeReport(NodeLife peer) {
    reported.remove(peer);
    gone = null;
  }

  /**
   * The dead and departed processes to report to peers. Processes that were replaced by a later one
   * of the same node are left out: peers that see the later one know.
   */
  @SuppressWarnings("ReferenceEquality") // another list whenever a peer changed
  GoneProcesses gone() {
    List<Peer> peers = mesh.peers();
    if (gone == null || peers != gonePeers) {
      gonePeers = peers;
      gone = new GoneProcesses(findGone(peers), world.nanoTime());
    }
    return gone;
  }

  private List<Gone> findGone(List<Peer> peers) {
    Map<NodeLife, Report> reports = new LinkedHashMap<>();
    for (Peer peer : peers) {
      if (!peer.state().reachable()) {
        reports.put(peer.id(), new Report(state(peer.state()), peer.since()));
      }
    }
    reported.forEach(reports::putIfAbsent);
    List<Gone> found = new ArrayList<>();
    reports.forEach((id, report) -> {
      if (found.size() < MAX && !replaced(id)) {
        found.add(
            new Gone(
                id.name(),
                id.life(),
                report.state() == State.LEFT,
                Math.max(0, Duration.between(report.since(), world.now()).toMillis())));
      }
    });
    return found;
  }

  /** Whether it or a later process of the same node is alive, whatever others reported. */
  private boolean replaced(NodeLife id) {
    NodeLife self = mesh.self().id();
    return (self.name().equals(id.name()) && self.life() >= id.life())
        || processes(id.name()).stream()
            .anyMatch(peer -> peer.id().life() >= id.life() && peer.state().reachable());
  }
}
