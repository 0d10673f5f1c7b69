package io.ringdaemon.gossip.mesh.memberlist;

import io.ringdaemon.gossip.mesh.memberlist.Message.Ack;
import io.ringdaemon.gossip.mesh.memberlist.Message.Alive;
import io.ringdaemon.gossip.mesh.memberlist.Message.Dead;
import io.ringdaemon.gossip.mesh.memberlist.Message.IndirectPing;
import io.ringdaemon.gossip.mesh.memberlist.Message.Nack;
import io.ringdaemon.gossip.mesh.memberlist.Message.Ping;
import io.ringdaemon.gossip.mesh.memberlist.Message.Suspect;
import io.ringdaemon.gossip.mesh.memberlist.StreamMessage.NodeState;
import io.ringdaemon.gossip.mesh.memberlist.StreamMessage.PushPull;
import io.ringdaemon.gossip.mesh.peers.HealthScore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.random.RandomGenerator;

/**
 * One node's part in SWIM as hashicorp/memberlist does it: {@link Members} has the rules for news
 * about nodes, {@link FailureDetector} finds out who doesn't answer, and this class spreads the
 * news and compares all nodes with those of others (docs/dev/reference/memberlist.md).
 *
 * <p>Pure: each method takes an event and the time, and returns what the shell must do. Times are
 * in nanoseconds, as far as possible from the same origin on all nodes ({@link ProbeTurns}). Not
 * thread-safe.
 */
final class Swim {
  private static final int CHECKED_AND_SEVERAL = 4; // bytes around a message in a packet of several

  /** When many nodes start at once, some of the news about them don't reach everybody. */
  private static final Duration FIRST_COMPARISON = Duration.ofSeconds(3);

  private final RandomGenerator chance;
  private final int packetBytes;
  private final TimerQueue agenda = new TimerQueue();
  private final HealthScore health = new HealthScore();
  private final Members members;
  private final FailureDetector detector;
  private SwimSettings settings;
  private List<Directive> directives = new ArrayList<>();
  private long lastEvent;

  /**
   * @param self this node, with incarnation 1
   * @param packetBytes how long the messages of a packet may be together
   */
  Swim(SwimSettings settings, Alive self, int packetBytes, RandomGenerator chance) {
    this.settings = settings;
    this.packetBytes = packetBytes;
    this.chance = chance;
    members = new Members(settings, self, chance, agenda, health, this::add);
    detector = new FailureDetector(settings, members, agenda, health, this::send, this::add);
  }

  /** Begins to probe, to gossip, and to compare. */
  List<Directive> start(long now) {
    lastEvent = now;
    detector.start(now);
    agenda.at(now + within(settings.gossipInterval()), this::gossip);
    agenda.at(now + within(FIRST_COMPARISON), time -> compareWithAnother());
    agenda.at(now + within(settings.pushPullInterval()), this::synchronize);
    return done(now);
  }

  private long within(Duration interval) {
    return chance.nextLong(interval.toNanos());
  }

  /** Uses other settings from now on. */
  void use(SwimSettings changed) {
    settings = changed;
    members.use(changed);
    detector.use(changed);
  }

  /** Does what is due. Must be called again after {@link #untilNext}. */
  List<Directive> advance(long now) {
    noticePause(now);
    return done(now);
  }

  /**
   * Whether this process or its host was paused. Other nodes send nothing to an address for longer
   * than this after its node has gone.
   */
  private void noticePause(long now) {
    if (lastEvent != 0 && now - lastEvent > settings.deadRetention().toNanos()) {
      members.doubtAddresses();
    }
    lastEvent = Math.max(lastEvent, now);
  }

  long untilNext(long now) {
    return agenda.untilNext(now);
  }

  /** A message has arrived, from {@code from}, in a packet. */
  List<Directive> received(Message message, Endpoint from, long now) {
    noticePause(now);
    switch (message) {
      case Ping ping -> detector.onPing(ping, from);
      case IndirectPing ping -> detector.onIndirectPing(ping, from, now);
      case Ack ack -> detector.onAck(ack, now);
      case Nack nack -> detector.onNack(nack);
      case Alive alive -> members.alive(alive, now);
      case Suspect suspect -> members.suspect(suspect, now);
      case Dead dead -> members.dead(dead, now);
      case Message.User _ ->
          throw new IllegalArgumentException("not a message of SWIM: " + message);
    }
    return done(now);
  }

  /** The node that was pinged on a stream has answered there. */
  void answeredOnStream(long sequence) {
    detector.answeredOnStream(sequence);
  }

  /** Nobody answers at an address. */
  List<Directive> unreachable(Endpoint endpoint, long now) {
    detector.unreachable(endpoint, now);
    return done(now);
  }

  /**
   * All nodes with known addresses, to be sent to another node. {@code join}: whether this node
   * joins the cluster.
   */
  PushPull all(boolean join, long now) {
    noticePause(now);
    return members.all(join);
  }

  /** Announces the versions that the other programs among these nodes expect. */
  void adapt(PushPull other) {
    members.adapt(other);
  }

  /** Another node sent all nodes that it knows. */
  List<Directive> merge(PushPull other, long now) {
    members.merge(other, now);
    return done(now);
  }

  /** A node is certainly gone, for example because another one has its address now. */
  List<Directive> declareDead(String name, long now) {
    members
        .find(name)
        .ifPresent(node ->
            members.dead(new Dead(node.alive().incarnation(), name, members.self().name()), now));
    return done(now);
  }

  /** This node leaves. Returns what to tell the others at once; gossip tells it, too. */
  Dead leave(long now) {
    return members.leave(now);
  }

  /** The node with this name, unless it is gone. */
  Optional<Alive> reachable(String name) {
    return members.find(name).filter(node -> !node.state().gone()).map(Members.Node::alive);
  }

  /** Whether anything but pings may be sent to the node with this name. */
  boolean recognizes(String name, long now) {
    noticePause(now);
    return members.find(name).filter(node -> !node.doubtful()).isPresent();
  }

  /** Whether a ping with this name is for this node. */
  boolean isSelf(String name) {
    return members.isSelf(name);
  }

  /** A number for a ping of the shell. */
  long nextSequence() {
    return detector.nextSequence();
  }

  /** See {@link HealthScore}. */
  int healthScore() {
    return health.value();
  }

  private List<Directive> done(long now) {
    agenda.advance(now);
    List<Directive> result = directives;
    directives = new ArrayList<>();
    return result;
  }

  private void add(Directive directive) {
    directives.add(directive);
  }

  private void send(Endpoint to, Message message) {
    List<byte[]> parts = new ArrayList<>();
    parts.add(MessageCodec.encode(message));
    int room = packetBytes - parts.getFirst().length - CHECKED_AND_SEVERAL;
    parts.addAll(members.news(room, PacketCodec.MAX_PARTS - 1));
    add(new Directive.Send(to, parts, false));
  }

  private void gossip(long now) {
    agenda.at(now + settings.gossipInterval().toNanos(), this::gossip);
    if (!members.hasNews()) {
      return;
    }
    List<Members.Node> dead = members.recentlyDead(now);
    List<Members.Node> present = members.gossipTargets();
    List<Members.Node> copies = present.isEmpty() ? List.of() : dead;
    for (Members.Node node : present.isEmpty() ? dead : present) {
      List<byte[]> news = members.news(packetBytes - CHECKED_AND_SEVERAL, PacketCodec.MAX_PARTS);
      if (news.isEmpty()) {
        return;
      }
      send(node, news);
      copies.forEach(gone -> send(gone, news)); // not instead of another node
      copies = List.of();
    }
  }

  private void send(Members.Node to, List<byte[]> news) {
    boolean checksum = Versions.understands(to.alive().versions(), Versions.CHECKSUMS);
    add(new Directive.Send(to.alive().endpoint(), news, checksum));
  }

  private void synchronize(long now) {
    agenda.at(
        now + SwimTiming.pushPullInterval(settings, members.size()).toNanos(), this::synchronize);
    compareWithAnother();
  }

  private void compareWithAnother() {
    members
        .random(1, node -> node.state() == NodeState.ALIVE)
        .forEach(node -> add(new Directive.Synchronize(node.alive().endpoint())));
  }
}
