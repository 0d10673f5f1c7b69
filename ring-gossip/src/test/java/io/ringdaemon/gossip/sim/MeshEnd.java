package io.ringdaemon.gossip.sim;

import io.ringdaemon.gossip.mesh.JoinResult;
import io.ringdaemon.gossip.mesh.Mesh;
import io.ringdaemon.gossip.mesh.MeshProblem;
import io.ringdaemon.gossip.mesh.Peer;
import io.ringdaemon.gossip.mesh.PeerState;
import io.ringdaemon.gossip.mesh.peers.ClusterMembership;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.time.VirtualTime;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** One life's end of a {@link SimulatedMesh}: what it thinks of each other life, and when. */
final class MeshEnd implements Mesh {
  /** As ScalecubeEngine: this many DEAD or LEFT are listed. */
  private static final int MAX_GONE = 1_000;

  private static final class Seen {
    private final MeshEnd other;
    private PeerState believed; // null: not met yet
    private Peer peer; // as shown: another life of its name may hide it
    private boolean answers;
    private int turn; // what was planned in an earlier turn no longer counts

    private Seen(MeshEnd other) {
      this.other = other;
    }

    private boolean reachable() {
      return believed != null && believed.reachable();
    }

    private boolean shownGone() {
      return peer != null && !peer.state().reachable();
    }
  }

  private final SimulatedMesh mesh;
  private final NodeLife id;
  private final int number;
  private final VirtualTime.Node loop;
  private final Set<String> seeds;
  private final Disk disk;
  private final ClusterMembership membership = new ClusterMembership("sim");
  private final List<String> savedPeers;
  private final Instant born;
  private final NavigableMap<NodeLife, Seen> seen = new TreeMap<>();
  private final Peer self;
  private List<Peer> shown = List.of(); // by id; never changed, but replaced
  private int gone; // how many of those shown are DEAD or LEFT
  private Listener listener;
  private boolean started;
  private boolean stopped;
  private boolean introduced;

  MeshEnd(SimulatedMesh mesh, String name, VirtualTime.Node loop, Set<String> seeds, Disk disk) {
    this.mesh = mesh;
    this.loop = loop;
    this.seeds = seeds;
    this.disk = disk;
    membership.load(disk.cluster());
    this.savedPeers = disk.peers().stream().filter(peer -> !peer.equals(name)).limit(256).toList();
    this.number = mesh.cuts.number(name);
    this.born = wall();
    this.id = new NodeLife(name, born.toEpochMilli());
    this.self = new Peer(id, name + ":7946", PeerState.ALIVE, born, born, "", "", "sim");
  }

  private Instant wall() {
    return mesh.time.now().plus(loop.skew());
  }

  NodeLife id() {
    return id;
  }

  int number() {
    return number;
  }

  Set<String> seeds() {
    return seeds;
  }

  boolean up() {
    return started && !gone() && !loop.frozen();
  }

  boolean gone() {
    return stopped || loop.dead();
  }

  boolean introduced() {
    return introduced;
  }

  void introduce() {
    introduced = true;
  }

  @Override
  public Peer self() {
    return self;
  }

  @Override
  public List<Peer> peers() {
    return shown;
  }

  @Override
  public boolean hasHadPeers() {
    return membership.record().isPresent();
  }

  @Override
  public List<String> savedPeers() {
    return savedPeers;
  }

  private void show(Peer peer) {
    int at = Collections.binarySearch(shown, peer, Comparator.comparing(Peer::id));
    List<Peer> now = new ArrayList<>(shown.size() + 1);
    now.addAll(shown);
    if (at < 0) {
      now.add(~at, peer);
    } else {
      now.set(at, peer);
    }
    shown = Collections.unmodifiableList(now);
  }

  @Override
  public CompletionStage<Void> start(Listener someone) {
    listener = someone;
    started = true;
    mesh.came(this);
    return CompletableFuture.completedFuture(null);
  }

  /** The other one is reached, or no longer, from now on. Only told while this one is up. */
  void answers(MeshEnd other, boolean now) {
    Seen it = seen.get(other.id);
    if (it == null) {
      if (!now) {
        return;
      }
      it = new Seen(other);
      seen.put(other.id, it);
    }
    if (it.answers == now) {
      return;
    }
    it.answers = now;
    it.turn++;
    if (!now) {
      plan(it, 750 + mesh.chance.nextInt(500), PeerState.SUSPECT);
      plan(it, 3_500 + mesh.chance.nextInt(1_000), PeerState.DEAD);
    } else if (it.believed == null) {
      plan(it, 10 + mesh.chance.nextInt(300), PeerState.ALIVE);
    } else if (it.believed == PeerState.SUSPECT) {
      plan(it, 50 + mesh.chance.nextInt(300), PeerState.ALIVE);
    } else {
      plan(it, 250 + mesh.chance.nextInt(4_500), PeerState.ALIVE);
    }
  }

  /** Those that went while this one could not look. */
  void forgetTheGone() {
    for (Seen it : seen.values()) {
      if (it.answers && it.other.gone()) {
        answers(it.other, false);
      }
    }
  }

  private void plan(Seen it, int millis, PeerState state) {
    int turn = it.turn;
    loop.after(
        Duration.ofMillis(millis),
        () -> {
          if (it.turn == turn && seen.get(it.other.id) == it) {
            turn(it, state);
          }
        });
  }

  private void turn(Seen it, PeerState state) {
    PeerState before = it.believed;
    if (gone()
        || before == state
        || before == PeerState.LEFT
        || (state == PeerState.SUSPECT && before != PeerState.ALIVE)
        || (state == PeerState.DEAD && before == null)) {
      return;
    }
    it.believed = state;
    if (state == PeerState.ALIVE) {
      membership.met();
      disk.cluster(membership.record());
      disk.peers().add(it.other.id.name());
    } else if (state == PeerState.LEFT) {
      disk.peers().remove(it.other.id.name());
    }
    settle(it.other.id.name());
    limitTheGone();
  }

  /**
   * As {@code PeerTable.settle}: of all lives of a name that are reachable the latest is shown, the
   * others are shown DEAD. A life that was hidden is shown once no later one is reachable.
   */
  private void settle(String name) {
    List<Peer> changes = new ArrayList<>();
    boolean laterIsReachable = false;
    for (Seen life : lives(name).descendingMap().values()) {
      if (life.believed != null) {
        boolean reachable = life.believed.reachable();
        PeerState shown = reachable && laterIsReachable ? PeerState.DEAD : life.believed;
        laterIsReachable |= reachable;
        if (life.peer == null || life.peer.state() != shown) {
          gone += (shown.reachable() ? 0 : 1) - (life.shownGone() ? 1 : 0);
          Instant now = wall();
          String address = life.other.self.address();
          life.peer = new Peer(life.other.id, address, shown, now, now, "", "", "sim");
          changes.add(life.peer);
          show(life.peer);
        }
      }
    }
    Collections.reverse(changes);
    changes.forEach(listener::peerChanged);
  }

  private NavigableMap<NodeLife, Seen> lives(String name) {
    return seen.subMap(
        new NodeLife(name, Long.MIN_VALUE), true, new NodeLife(name, Long.MAX_VALUE), true);
  }

  private void limitTheGone() {
    for (int tooMany = gone - MAX_GONE; tooMany > 0; tooMany--) {
      seen.values().stream()
          .filter(it -> it.believed != null && !it.reachable() && !it.answers)
          .min(Comparator.comparing(it -> it.peer.since()))
          .ifPresent(oldest -> forget(oldest.other.id));
    }
  }

  /** Takes it for SUSPECT for a while, if it is ALIVE and answers. */
  void doubts(MeshEnd other, Duration duration) {
    Seen it = seen.get(other.id);
    if (it != null && it.answers && it.believed == PeerState.ALIVE) {
      plan(it, 0, PeerState.SUSPECT);
      plan(it, (int) duration.toMillis(), PeerState.ALIVE);
    }
  }

  void deliver(NodeLife from, byte[] message) {
    if (started && !gone()) {
      loop.execute(() -> {
        if (!stopped) {
          listener.received(from, message);
        }
      });
    }
  }

  void heardGoodbye(MeshEnd leaving) {
    if (started && !gone()) {
      loop.execute(() -> {
        Seen it = seen.get(leaving.id);
        if (it != null) {
          it.turn++;
          turn(it, PeerState.LEFT);
        }
      });
    }
  }

  @Override
  public void send(NodeLife to, byte[] message) {
    mesh.carry(this, to, SimulatedMesh.Lane.UPDATES, message);
  }

  @Override
  public CompletionStage<Boolean> sendBulk(NodeLife to, byte[] message) {
    long queued = mesh.carry(this, to, SimulatedMesh.Lane.BULK, message);
    CompletableFuture<Boolean> ended = new CompletableFuture<>();
    loop.after(
        mesh.conditions().mean().multipliedBy(2).plusNanos(queued), () -> ended.complete(true));
    return ended;
  }

  @Override
  public CompletionStage<Boolean> probe(NodeLife peer, Duration timeout) {
    CompletableFuture<Boolean> answer = new CompletableFuture<>();
    MeshEnd other = mesh.end(peer);
    Conditions now = mesh.conditions();
    Duration there = now.delay(mesh.chance).plus(now.delay(mesh.chance));
    boolean answered =
        other != null
            && mesh.direct(this, other)
            && !now.loses(mesh.chance)
            && !now.loses(mesh.chance)
            && there.compareTo(timeout) < 0;
    loop.after(answered ? there : timeout, () -> answer.complete(answered));
    return answer;
  }

  @Override
  public CompletionStage<Map<String, JoinResult>> join(List<String> seeds) {
    return CompletableFuture.completedFuture(Map.of());
  }

  @Override
  public void forget(NodeLife peer) {
    Seen it = seen.get(peer);
    if (it != null && !it.reachable() && !it.answers) {
      seen.remove(peer);
      gone -= it.shownGone() ? 1 : 0;
      shown = shown.stream().filter(one -> !one.id().equals(peer)).toList();
    }
  }

  @Override
  public Optional<String> clusterTrouble() {
    return membership.trouble(seeds.stream().anyMatch(seed -> !seed.equals(id.name())), false);
  }

  @Override
  public List<MeshProblem> problems() {
    return List.of();
  }

  @Override
  public CompletionStage<Void> leave() {
    if (!stopped) {
      mesh.goodbye(this);
    }
    return stop();
  }

  @Override
  public CompletionStage<Void> stop() {
    if (!stopped) {
      stopped = true;
      if (started) {
        mesh.went(this);
      }
      seen.clear(); // others still remember this life, but need no memory for what it saw
      shown = List.of();
      listener = null;
    }
    return CompletableFuture.completedFuture(null);
  }
}
