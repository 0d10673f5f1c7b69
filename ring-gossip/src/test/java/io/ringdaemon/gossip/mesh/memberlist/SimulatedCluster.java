package io.ringdaemon.gossip.mesh.memberlist;

import com.google.protobuf.ByteString;
import io.ringdaemon.gossip.mesh.memberlist.StreamMessage.NodeState;
import io.ringdaemon.gossip.mesh.memberlist.StreamMessage.PushPull;
import io.ringdaemon.time.Loop;
import io.ringdaemon.time.VirtualTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.BiPredicate;

/** Nodes with a {@link Swim} each, in virtual time, with all bytes going through the codecs. */
final class SimulatedCluster {
  private static final Duration LATENCY = Duration.ofMillis(1);
  private static final Envelope ENVELOPE = Samples.plain("simulation");
  private static final int MAX = 1 << 20;

  final VirtualTime time;
  final List<Node> nodes = new ArrayList<>();

  /** What every node saw, with the time: equal for equal seeds. */
  final List<String> log = new ArrayList<>();

  long bytes;
  private final Map<Endpoint, Node> byEndpoint = new LinkedHashMap<>();
  private final SplittableRandom chance;
  private final SwimSettings settings;
  private double loss;
  private BiPredicate<Node, Node> cut = (from, to) -> false;

  SimulatedCluster(long seed, SwimSettings settings) {
    time = new VirtualTime(seed);
    chance = new SplittableRandom(seed);
    this.settings = settings;
  }

  /** A node, and how it sees the others. */
  final class Node {
    final String name;
    final Map<String, NodeState> seen = new TreeMap<>();
    final VirtualTime.Node loop = time.node();
    private final Endpoint endpoint;
    private final Swim swim;
    private Loop.Timer next = () -> {};

    private Node(int number) {
      name = "n" + number;
      endpoint = new Endpoint(Samples.bytes(10, 0, number / 256, number % 256), 7946);
      Message.Alive self = new Message.Alive(1, name, endpoint, ByteString.EMPTY, Samples.VERSIONS);
      swim = new Swim(settings, self, 1400, loop.world().chance());
      loop.execute(() -> follow(swim.start(now())));
    }

    private long now() {
      return loop.nanoTime();
    }

    void join(Node other) {
      loop.execute(() -> synchronize(other.endpoint, true));
    }

    void leave() {
      loop.execute(() -> {
        byte[] farewell = MessageCodec.encode(swim.leave(now()));
        for (Node other : nodes) {
          send(new Directive.Send(other.endpoint, List.of(farewell), false));
        }
        loop.kill();
      });
    }

    private void follow(List<Directive> directives) {
      for (Directive directive : directives) {
        if (directive instanceof Directive.Send send) {
          send(send);
        } else if (directive instanceof Directive.Synchronize synchronize) {
          synchronize(synchronize.with(), false);
        } else if (directive instanceof Directive.PingOnStream ping) {
          pingOnStream(ping);
        } else if (directive instanceof Directive.Changed changed) {
          seen.put(changed.node().node(), changed.state());
          log.add(
              "%.3f s: %s sees %s %s"
                  .formatted(now() / 1e9, name, changed.node().node(), changed.state()));
        }
      }
      next.cancel();
      next = loop.after(Duration.ofNanos(swim.untilNext(now())), () -> follow(swim.advance(now())));
    }

    private void send(Directive.Send send) {
      byte[] packet = PacketCodec.encode(ENVELOPE, send.messages(), send.checksum());
      bytes += packet.length + 28;
      Node to = byEndpoint.get(send.to());
      if (to != null && !cut.test(this, to) && chance.nextDouble() >= loss) {
        time.after(LATENCY, () -> to.loop.execute(() -> to.received(packet, endpoint)));
      }
    }

    private void received(byte[] packet, Endpoint from) {
      int begin = Envelope.read(packet, 0, packet.length).orElseThrow().end();
      PacketCodec.decode(ENVELOPE, packet, begin, MAX)
          .messages()
          .forEach(message -> follow(swim.received(message, from, now())));
    }

    /** Streams don't lose anything, but they don't get past a cut either. */
    private void synchronize(Endpoint with, boolean join) {
      Node to = byEndpoint.get(with);
      byte[] request = StreamCodec.encode(ENVELOPE, swim.all(join, now()), true);
      bytes += request.length + 200;
      if (to == null || cut.test(this, to) || cut.test(to, this)) {
        return;
      }
      time.after(
          LATENCY,
          () ->
              to.loop.execute(() -> {
                byte[] answer = StreamCodec.encode(ENVELOPE, to.swim.all(join, to.now()), false);
                bytes += answer.length;
                to.follow(to.swim.merge(read(request, true), to.now()));
                time.after(
                    LATENCY,
                    () -> loop.execute(() -> follow(swim.merge(read(answer, false), now()))));
              }));
    }

    private static PushPull read(byte[] stream, boolean fromCaller) {
      return (PushPull) new StreamReader(ENVELOPE, fromCaller, MAX).add(stream).orElseThrow();
    }

    private void pingOnStream(Directive.PingOnStream ping) {
      Node to = byEndpoint.get(ping.to());
      if (to != null && !cut.test(this, to) && !cut.test(to, this)) {
        to.loop.execute( // unless it is dead or frozen
            () -> loop.after(LATENCY, () -> swim.answeredOnStream(ping.ping().sequence())));
      }
    }
  }

  Node start() {
    Node node = new Node(nodes.size() + 1);
    nodes.add(node);
    byEndpoint.put(node.endpoint, node);
    return node;
  }

  /** Starts nodes that all join the first one. */
  void gather(int size) {
    for (int i = 0; i < size; i++) {
      start().join(nodes.get(0));
    }
    untilConverged(Duration.ofSeconds(20));
  }

  /** The share of packets that get lost from now on. */
  void lose(double share) {
    loss = share;
  }

  /** From now on nothing gets from one node to the other for which this holds. */
  void cut(BiPredicate<Node, Node> between) {
    cut = between;
  }

  List<Node> running() {
    return nodes.stream().filter(node -> !node.loop.dead()).toList();
  }

  /** Whether all running nodes see each other, and nobody else, alive. */
  boolean converged() {
    List<Node> running = running();
    return running.stream()
        .allMatch(node ->
            node.seen.values().stream().filter(state -> !state.gone()).count() == running.size() - 1
                && running.stream()
                    .allMatch(
                        other -> other == node || node.seen.get(other.name) == NodeState.ALIVE));
  }

  Duration untilConverged(Duration limit) {
    return time.runUntil(limit, Duration.ofMillis(20), this::converged);
  }
}
