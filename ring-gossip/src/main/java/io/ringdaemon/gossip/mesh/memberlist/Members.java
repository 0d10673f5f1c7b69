package io.ringdaemon.gossip.mesh.memberlist;

import com.google.protobuf.ByteString;
import io.ringdaemon.gossip.mesh.Mesh;
import io.ringdaemon.gossip.mesh.memberlist.Message.Alive;
import io.ringdaemon.gossip.mesh.memberlist.Message.Dead;
import io.ringdaemon.gossip.mesh.memberlist.Message.Suspect;
import io.ringdaemon.gossip.mesh.memberlist.StreamMessage.KnownNode;
import io.ringdaemon.gossip.mesh.memberlist.StreamMessage.NodeState;
import io.ringdaemon.gossip.mesh.memberlist.StreamMessage.PushPull;
import io.ringdaemon.gossip.mesh.peers.HealthScore;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * All nodes, including this one, and the rules by which news change them. Only a node itself raises
 * its incarnation. For the same incarnation, dead wins over suspect, and suspect over alive. So a
 * node refutes a suspicion by announcing a higher incarnation.
 *
 * <p>Everything accepted is spread to other nodes. <b>Bounds:</b> {@link Mesh#MAX_MEMBERS} nodes;
 * further ones are ignored.
 */
final class Members {
  private static final int MAX_NAME = 255;
  private static final int MAX_META = 1_024; // memberlist allows 512, but doesn't check it

  /** A node, as this one sees it. */
  static final class Node {
    private Alive alive;
    private NodeState state;
    private long since;
    private @Nullable Suspicion suspicion; // while the state is SUSPECT
    private boolean doubtful; // see doubtAddresses

    private Node(Alive alive, NodeState state, long now) {
      this.alive = alive;
      this.state = state;
      since = now;
    }

    Alive alive() {
      return alive;
    }

    NodeState state() {
      return state;
    }

    boolean doubtful() {
      return doubtful;
    }

    String name() {
      return alive.node();
    }
  }

  /** How long a suspect still has, and who confirmed that it doesn't answer. */
  private static final class Suspicion {
    private final Set<String> accusers = new HashSet<>();
    private final long begin;
    private final int wanted; // confirmations
    private TimerQueue.Entry end;

    private Suspicion(String accuser, long begin, int wanted, TimerQueue.Entry end) {
      accusers.add(accuser);
      this.begin = begin;
      this.wanted = wanted;
      this.end = end;
    }
  }

  private final RandomGenerator chance;
  private final TimerQueue agenda;
  private final HealthScore health;
  private final Consumer<Directive> out;
  private final Broadcasts broadcasts = new Broadcasts();
  private final Map<String, Node> byName = new TreeMap<>();
  private final Node self;
  private SwimSettings settings;
  private long incarnation;
  private boolean leaving;

  Members(
      SwimSettings settings,
      Alive own,
      RandomGenerator chance,
      TimerQueue agenda,
      HealthScore health,
      Consumer<Directive> out) {
    this.settings = settings;
    this.chance = chance;
    this.agenda = agenda;
    this.health = health;
    this.out = out;
    incarnation = own.incarnation();
    self = new Node(own, NodeState.ALIVE, 0);
    byName.put(own.node(), self);
    spread(own);
  }

  void use(SwimSettings changed) {
    settings = changed;
  }

  Node self() {
    return self;
  }

  int size() {
    return byName.size();
  }

  Optional<Node> find(String name) {
    return Optional.ofNullable(byName.get(name));
  }

  boolean leaving() {
    return leaving;
  }

  /**
   * After a pause, nodes of other clusters may have the addresses of nodes that have gone. News
   * would join the clusters. So a node gets nothing but pings until it answers to its name, or
   * until another one confirms that it is alive.
   */
  void doubtAddresses() {
    byName.values().forEach(node -> node.doubtful = node != self);
  }

  /** A node answered to its name. The first one after a pause is asked for its view. */
  void recognized(Node node) {
    if (node.doubtful && random(1, any -> true).isEmpty()) {
      out.accept(new Directive.Synchronize(node.alive.endpoint()));
    }
    node.doubtful = false;
  }

  /**
   * Whether a ping with this name is for this node. Its name in memberlist changes with each start,
   * so the name in its configuration counts, too.
   */
  boolean isSelf(String name) {
    return name.isEmpty()
        || name.equals(self.name())
        || NodeMeta.ringDaemon(self.alive.meta())
            .filter(about -> about.getName().equals(name))
            .isPresent();
  }

  /** A node is said to be alive. */
  void alive(Alive claimed, long now) {
    boolean own = claimed.node().equals(self.name());
    if ((own && leaving) || !acceptable(claimed)) {
      return;
    }
    Alive news = claimed.endpoint().port() == 0 ? atDefaultPort(claimed) : claimed;
    Node node = byName.get(news.node());
    boolean replaced = false;
    if (node != null && !node.alive.endpoint().equals(news.endpoint())) {
      if (!replaceable(node, now)) {
        out.accept(new Directive.NameConflict(news, node.alive.endpoint()));
        return;
      }
      replaced = true;
    }
    if (own) {
      boolean same =
          news.incarnation() == incarnation
              && news.meta().equals(self.alive.meta())
              && news.versions().equals(self.alive.versions());
      if (news.incarnation() >= incarnation && !same) {
        refute(news.incarnation());
      }
      return;
    }
    if (node == null) {
      if (news.incarnation() == 0 || size() >= Mesh.MAX_MEMBERS) {
        return;
      }
      node = new Node(news, NodeState.DEAD, now);
      byName.put(news.node(), node);
    } else if (!replaced && news.incarnation() <= node.alive.incarnation()) {
      return;
    }
    adapt(news);
    endSuspicion(node);
    spread(news);
    boolean changed = node.state != NodeState.ALIVE || !news.meta().equals(node.alive.meta());
    node.alive = news;
    if (node.state != NodeState.ALIVE) {
      node.state = NodeState.ALIVE;
      node.since = now;
    }
    if (changed) {
      out.accept(new Directive.Changed(news, NodeState.ALIVE));
    }
  }

  private static boolean acceptable(Alive news) {
    return !news.node().isEmpty()
        && news.node().length() <= MAX_NAME
        && news.meta().size() <= MAX_META
        && news.endpoint().ip().size() <= 16
        && Versions.valid(news.versions());
  }

  /** Memberlist reads port 0 as the port that the reader itself is configured for. */
  private Alive atDefaultPort(Alive news) {
    Endpoint endpoint = new Endpoint(news.endpoint().ip(), self.alive.endpoint().port());
    return new Alive(news.incarnation(), news.node(), endpoint, news.meta(), news.versions());
  }

  private boolean replaceable(Node node, long now) {
    long reclaimAfter = settings.reclaimAfter().toNanos();
    return node.state == NodeState.LEFT
        || (node.state == NodeState.DEAD && reclaimAfter > 0 && now - node.since > reclaimAfter);
  }

  /** A node is suspected, by itself if it didn't answer this node. */
  void suspect(Suspect news, long now) {
    Node node = byName.get(news.node());
    if (node == null || news.incarnation() < node.alive.incarnation()) {
      return;
    }
    if (node.suspicion != null) {
      confirm(node, node.suspicion, news);
      return;
    }
    if (node.state != NodeState.ALIVE) {
      return;
    }
    if (node == self) {
      refuteSuspicion(news.incarnation());
      return;
    }
    broadcasts.add(news.node(), MessageCodec.encode(news));
    node.alive = withIncarnation(node.alive, news.incarnation());
    node.state = NodeState.SUSPECT;
    node.since = now;
    int wanted =
        SwimTiming.confirmations(settings, present().size()); // memberlist also counts dead nodes
    node.suspicion = new Suspicion(news.from(), now, wanted, endOfSuspicion(node, now, 0, wanted));
    out.accept(new Directive.Changed(node.alive, NodeState.SUSPECT));
  }

  private void confirm(Node node, Suspicion suspicion, Suspect news) {
    int confirmed = suspicion.accusers.size() - 1;
    if (confirmed >= suspicion.wanted || !suspicion.accusers.add(news.from())) {
      return;
    }
    broadcasts.add(news.node(), MessageCodec.encode(news));
    suspicion.end.cancel();
    suspicion.end = endOfSuspicion(node, suspicion.begin, confirmed + 1, suspicion.wanted);
  }

  private TimerQueue.Entry endOfSuspicion(Node node, long begin, int confirmed, int wanted) {
    long length =
        SwimTiming.suspicion(SwimTiming.minSuspicion(settings, size()), confirmed, wanted)
            .toNanos();
    return agenda.at(
        begin + length,
        now -> dead(new Dead(node.alive.incarnation(), node.name(), self.name()), now));
  }

  private static void endSuspicion(Node node) {
    if (node.suspicion != null) {
      node.suspicion.end.cancel();
      node.suspicion = null;
    }
  }

  /** A node has failed or left. */
  void dead(Dead news, long now) {
    Node node = byName.get(news.node());
    if (node == null || news.incarnation() < node.alive.incarnation()) {
      return;
    }
    endSuspicion(node);
    if (node.state.gone()) {
      return;
    }
    if (node == self && !leaving) {
      refuteSuspicion(news.incarnation());
      return;
    }
    broadcasts.add(news.node(), MessageCodec.encode(news));
    node.alive = withIncarnation(node.alive, news.incarnation());
    node.state = news.left() ? NodeState.LEFT : NodeState.DEAD;
    node.since = now;
    if (node != self) {
      out.accept(new Directive.Changed(node.alive, node.state));
    }
  }

  private static Alive withIncarnation(Alive node, long incarnation) {
    return new Alive(incarnation, node.node(), node.endpoint(), node.meta(), node.versions());
  }

  private void refuteSuspicion(long accused) {
    refute(accused);
    out.accept(new Directive.Refuted());
  }

  /** Announces this node with an incarnation above the one that others have something against. */
  private void refute(long accused) {
    incarnation = Math.max(incarnation, accused) + 1;
    health.add(1);
    self.alive = withIncarnation(self.alive, incarnation);
    spread(self.alive);
  }

  private void spread(Alive news) {
    broadcasts.add(news.node(), MessageCodec.encode(news));
  }

  /** Marks this node as leaving, and returns what to tell the others. */
  Dead leave(long now) {
    leaving = true;
    Dead farewell = new Dead(incarnation, self.name(), self.name());
    dead(farewell, now);
    return farewell;
  }

  /**
   * All nodes with known addresses, for another node. This one is first, so that no other node
   * sends the same.
   */
  PushPull all(boolean join) {
    List<KnownNode> nodes = new ArrayList<>(size());
    nodes.add(new KnownNode(self.alive, self.state));
    byName.values().stream()
        .filter(node -> node != self && !node.doubtful)
        .forEach(node -> nodes.add(new KnownNode(node.alive, node.state)));
    return new PushPull(join, nodes, ByteString.EMPTY);
  }

  /**
   * Takes over the nodes that another node knows. Whoever it takes for dead is only suspected here,
   * and can refute that.
   */
  void merge(PushPull other, long now) {
    for (KnownNode known : other.nodes()) {
      Alive node = known.node();
      switch (known.state()) {
        case ALIVE -> {
          find(node.node())
              .filter(held -> held.alive.endpoint().equals(node.endpoint()))
              .ifPresent(held -> held.doubtful = false);
          alive(node, now);
        }
        case SUSPECT, DEAD ->
            suspect(new Suspect(node.incarnation(), node.node(), self.name()), now);
        case LEFT -> dead(new Dead(node.incarnation(), node.node(), node.node()), now);
      }
    }
  }

  /** See {@link Swim#adapt}. */
  void adapt(PushPull other) {
    other.nodes().stream()
        .filter(known -> known.state() == NodeState.ALIVE)
        .forEach(known -> adapt(known.node()));
  }

  /** Announces the application's versions of another program. Ring-daemons accept any. */
  private void adapt(Alive other) {
    if (NodeMeta.ringDaemon(other.meta()).isPresent() || other.node().equals(self.name())) {
      return;
    }
    ByteString versions = Versions.adapted(self.alive.versions(), other.versions());
    if (!versions.equals(self.alive.versions())) {
      incarnation++;
      Alive own = self.alive;
      self.alive = new Alive(incarnation, own.node(), own.endpoint(), own.meta(), versions);
      spread(self.alive);
    }
  }

  /** Forgets the nodes that have been gone for long. */
  void forget(long now) {
    byName.values().removeIf(node -> node != self && !remembered(node, now));
  }

  /** This node's turns to probe. */
  ProbeTurns turns() {
    List<Node> present = present();
    return new ProbeTurns(
        settings.probeInterval().toNanos(), present.indexOf(self), present.size());
  }

  /** The node to probe in that turn; empty if there is no other one. */
  Optional<Node> toProbe(long turn) {
    return Optional.of(present().get(turns().target(turn))).filter(node -> node != self);
  }

  private List<Node> present() {
    return byName.values().stream().filter(node -> node == self || !node.state.gone()).toList();
  }

  private boolean remembered(Node node, long now) {
    return !node.state.gone() || now - node.since <= settings.deadRetention().toNanos();
  }

  /** Up to {@code count} random nodes with known addresses, never this one. */
  List<Node> random(int count, Predicate<Node> suitable) {
    List<Node> nodes = new ArrayList<>(byName.values());
    nodes.removeIf(node -> node == self || node.doubtful || !suitable.test(node));
    shuffle(nodes, Math.min(count, nodes.size()));
    return nodes.subList(0, Math.min(count, nodes.size()));
  }

  /** Puts random elements at the first {@code count} places. */
  private void shuffle(List<Node> nodes, int count) {
    for (int i = 0; i < count; i++) {
      int other = chance.nextInt(i, nodes.size());
      Node moved = nodes.get(i);
      nodes.set(i, nodes.get(other));
      nodes.set(other, moved);
    }
  }

  /** Nodes to send news to. */
  List<Node> gossipTargets() {
    return random(settings.gossipNodes(), node -> !node.state.gone());
  }

  /** One that died lately, if any. It must know that, because it may be wrong. */
  List<Node> recentlyDead(long now) {
    return random(1, node -> node.state == NodeState.DEAD && remembered(node, now));
  }

  boolean hasNews() {
    return !broadcasts.isEmpty();
  }

  /** News for one packet; see {@link Broadcasts#take}. */
  List<byte[]> news(int bytes, int parts) {
    return broadcasts.take(bytes, parts, SwimTiming.transmissions(settings, size()));
  }
}
