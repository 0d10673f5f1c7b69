package io.ringdaemon.gossip.mesh.memberlist;

import com.google.protobuf.ByteString;
import io.ringdaemon.gossip.mesh.memberlist.Members.Node;
import io.ringdaemon.gossip.mesh.memberlist.Message.Ack;
import io.ringdaemon.gossip.mesh.memberlist.Message.IndirectPing;
import io.ringdaemon.gossip.mesh.memberlist.Message.Nack;
import io.ringdaemon.gossip.mesh.memberlist.Message.Ping;
import io.ringdaemon.gossip.mesh.memberlist.Message.Source;
import io.ringdaemon.gossip.mesh.memberlist.Message.Suspect;
import io.ringdaemon.gossip.mesh.memberlist.StreamMessage.NodeState;
import io.ringdaemon.gossip.mesh.peers.HealthScore;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Probes one node after the other, as {@link ProbeTurns} says. A node that doesn't answer is probed
 * through others, and on a stream; then it is suspected. Also probes nodes for others.
 *
 * <p><b>Bounds:</b> one probe of its own at a time, and {@value #MAX_RELAYS} for others.
 */
final class FailureDetector {
  private static final int MAX_RELAYS = 1_000;

  /** The probe in progress. */
  private static final class Probe {
    private final Node node;
    private final long incarnation;
    private final long sequence;
    private final long end;
    private boolean indirect;
    private boolean answeredOnStream;
    private int expectedNacks;
    private int nacks;

    private Probe(Node node, long sequence, long end) {
      this.node = node;
      this.sequence = sequence;
      this.end = end;
      incarnation = node.alive().incarnation();
    }
  }

  /** A probe for another node, and what that node calls it. */
  private record Relay(Endpoint requester, long sequence) {}

  private final Members members;
  private final TimerQueue agenda;
  private final HealthScore health;
  private final Packets packets;
  private final Consumer<Directive> out;
  private final Map<Long, Relay> relays = new HashMap<>();
  private SwimSettings settings;
  private @Nullable Probe probe;
  private long turn; // see ProbeTurns
  private long nextProbe;
  private long sequence;

  /** Sends a message, together with news if there is room. */
  interface Packets {
    void send(Endpoint to, Message message);
  }

  FailureDetector(
      SwimSettings settings,
      Members members,
      TimerQueue agenda,
      HealthScore health,
      Packets packets,
      Consumer<Directive> out) {
    this.settings = settings;
    this.members = members;
    this.agenda = agenda;
    this.health = health;
    this.packets = packets;
    this.out = out;
  }

  void use(SwimSettings changed) {
    settings = changed;
  }

  /** Begins with this node's next turn. */
  void start(long now) {
    turn = members.turns().at(now);
    agenda.at(members.turns().start(turn + 1), this::probe);
  }

  /** Probes the next node, and so on. */
  private void probe(long now) {
    members.forget(now);
    ProbeTurns turns = members.turns();
    turn = turns.after(turn, now);
    nextProbe = turns.start(turn + 1);
    Node node = members.leaving() ? null : members.toProbe(turn).orElse(null);
    if (node == null) {
      end(now);
      return;
    }
    long patience = settings.probeInterval().multipliedBy(1 + health.value()).toNanos();
    Probe next = new Probe(node, nextSequence(), now + patience);
    probe = next;
    Ping ping = new Ping(next.sequence, node.name(), source());
    out.accept(new Directive.Pinged(node.alive().endpoint(), next.sequence));
    if (node.state() == NodeState.SUSPECT) { // so that it can refute that at once
      Suspect suspect = new Suspect(next.incarnation, node.name(), members.self().name());
      out.accept(
          new Directive.Send(
              node.alive().endpoint(),
              List.of(MessageCodec.encode(ping), MessageCodec.encode(suspect)),
              Versions.understands(node.alive().versions(), Versions.CHECKSUMS)));
    } else if (node.doubtful()) {
      out.accept(
          new Directive.Send(
              node.alive().endpoint(), List.of(MessageCodec.encode(ping)), false)); // without news
    } else {
      packets.send(node.alive().endpoint(), ping);
    }
    agenda.at(now + settings.probeTimeout().toNanos(), time -> askOthers(next, time));
    agenda.at(next.end, time -> giveUp(next, time));
  }

  private void askOthers(Probe asked, long now) {
    if (probe != asked || asked.indirect) {
      return;
    }
    asked.indirect = true;
    Node node = asked.node;
    List<Node> helpers = // they would send news to a doubtful address
        members.random(
            node.doubtful() ? 0 : settings.indirectProbes(),
            one -> one != node && one.state() == NodeState.ALIVE);
    for (Node helper : helpers) {
      boolean nack = Versions.understands(helper.alive().versions(), Versions.NACKS);
      asked.expectedNacks += nack ? 1 : 0;
      Endpoint target = node.alive().endpoint();
      packets.send(
          helper.alive().endpoint(),
          new IndirectPing(asked.sequence, target, node.name(), nack, source()));
    }
    if (settings.probesByStream()
        && Versions.understands(node.alive().versions(), Versions.STREAM_PINGS)) {
      Ping ping = new Ping(asked.sequence, node.name(), source());
      Duration rest = Duration.ofNanos(Math.max(0, asked.end - now));
      out.accept(new Directive.PingOnStream(node.alive().endpoint(), ping, rest));
    }
  }

  /** Nobody answers at an address, so there is no need to wait for the node at it. */
  void unreachable(Endpoint endpoint, long now) {
    if (probe != null && probe.node.alive().endpoint().equals(endpoint)) {
      askOthers(probe, now);
    }
  }

  private void giveUp(Probe failed, long now) {
    if (probe != failed) {
      return;
    }
    if (!failed.answeredOnStream) {
      // If those who were asked to help are silent as well, the fault may be here.
      health.add(failed.expectedNacks == 0 ? 1 : failed.expectedNacks - failed.nacks);
      members.suspect(
          new Suspect(failed.incarnation, failed.node.name(), members.self().name()), now);
    }
    end(now);
  }

  private void end(long now) {
    probe = null;
    agenda.at(Math.max(now, nextProbe), this::probe);
  }

  /** Another node asks whether this one is alive. */
  void onPing(Ping ping, Endpoint from) {
    if (members.isSelf(ping.node())) {
      packets.send(answerTo(ping.source(), from), new Ack(ping.sequence(), ByteString.EMPTY));
    }
  }

  /** Another node gets no answer from a third one. */
  void onIndirectPing(IndirectPing request, Endpoint from, long now) {
    if (relays.size() >= MAX_RELAYS) {
      return;
    }
    Relay relay = new Relay(answerTo(request.source(), from), request.sequence());
    long own = nextSequence();
    relays.put(own, relay);
    packets.send(request.target(), new Ping(own, request.node(), source()));
    agenda.at(
        now + settings.probeTimeout().toNanos(),
        time -> {
          if (relays.remove(own) != null && request.nack()) {
            packets.send(relay.requester(), new Nack(relay.sequence()));
          }
        });
  }

  void onAck(Ack ack, long now) {
    if (probe != null && probe.sequence == ack.sequence()) {
      if (!probe.indirect) {
        health.add(-1);
      }
      members.recognized(probe.node);
      end(now);
      return;
    }
    Relay relay = relays.remove(ack.sequence());
    if (relay != null) {
      packets.send(relay.requester(), new Ack(relay.sequence(), ByteString.EMPTY));
    }
  }

  void onNack(Nack nack) {
    if (probe != null && probe.sequence == nack.sequence() && probe.nacks < probe.expectedNacks) {
      probe.nacks++;
    }
  }

  /** The node answered on a stream only: it is alive, but its packets get lost. */
  void answeredOnStream(long answered) {
    if (probe != null && probe.sequence == answered) {
      probe.answeredOnStream = true;
    }
  }

  /** A number for a ping. No other ping of this node has it at the same time. */
  long nextSequence() {
    sequence = sequence + 1 & MessageCodec.MAX_UNSIGNED;
    return sequence;
  }

  private Source source() {
    return new Source(members.self().alive().endpoint(), members.self().name());
  }

  private static Endpoint answerTo(Source source, Endpoint from) {
    boolean named = !source.endpoint().ip().isEmpty() && source.endpoint().port() != 0;
    return named ? source.endpoint() : from;
  }
}
