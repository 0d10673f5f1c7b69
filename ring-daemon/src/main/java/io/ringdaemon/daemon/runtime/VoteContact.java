package io.ringdaemon.daemon.runtime;

import io.ringdaemon.daemon.node.NodeContext;
import io.ringdaemon.gossip.mesh.wire.Address;
import io.ringdaemon.node.Courier;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.time.PeriodicTask;
import io.ringdaemon.vote.Vote;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Knows whether this node is in contact with the votes of a ring, for {@code
 * server.ready_needs_voter}.
 *
 * <p>Every node asks each voter at least every five seconds, and messages go to the address that
 * their receiver advertises. So a message from another node shows that this one can be reached, and
 * that it is a voter or reaches one. An only voter may have nobody to ask it, so it also tries to
 * connect to its own address.
 *
 * <p><b>Threading:</b> confined to the loop, except {@link #problem}. <b>Bounds:</b> one timer and
 * one thread.
 */
final class VoteContact {
  private static final System.Logger LOG = System.getLogger("io.ringdaemon");
  private static final Duration INTERVAL = Duration.ofSeconds(1);
  private static final Duration DIAL_AFTER = Duration.ofSeconds(7);
  private static final Duration DIAL_TIMEOUT = Duration.ofSeconds(2);
  private static final Duration MAX_SILENCE = Duration.ofSeconds(15);

  private final NodeContext node;
  private final String ring;
  private final long started;
  private volatile Optional<String> problem = Optional.empty();
  private @Nullable Long lastContact;
  private boolean dialing;
  private boolean logged; // the problem was logged, but its end wasn't yet

  VoteContact(NodeContext node, String ring) {
    this.node = node;
    this.ring = ring;
    this.started = node.world().nanoTime();
  }

  /** Why this node isn't ready. Always empty unless {@link #watch} was called. Any thread. */
  Optional<String> problem() {
    return problem;
  }

  /** The courier that the ring's {@link Vote} must use. */
  Courier observe(Courier courier) {
    return new Courier() {
      @Override
      public void send(NodeLife to, String topic, byte[] message) {
        courier.send(to, topic, message);
      }

      @Override
      public void request(NodeLife to, String topic, byte[] message) {
        courier.request(to, topic, message);
      }

      @Override
      public void receive(String topic, Receiver receiver) {
        courier.receive(
            topic,
            (from, message) -> {
              receiver.received(from, message);
              if (!from.equals(node.self())) {
                onContact();
              }
            });
      }

      @Override
      public void stopReceiving(String topic) {
        courier.stopReceiving(topic);
      }
    };
  }

  /** Begins to report a lack of contact. */
  void watch(Vote vote) {
    check(vote);
    PeriodicTask.startOnBeat(node.world().loop(), INTERVAL, () -> check(vote));
  }

  private void onContact() {
    lastContact = node.world().nanoTime();
    problem = Optional.empty();
    if (logged) {
      logged = false;
      LOG.log(Level.INFO, "This node is in contact with the voters again. ring={0}", ring);
    }
  }

  private void check(Vote vote) {
    if (isSilentFor(DIAL_AFTER) && vote.size() == 1 && vote.isVoter() && !dialing) {
      dialOwnAddress();
    }
    if (!isSilentFor(MAX_SILENCE)) {
      return;
    }
    String text =
        vote.isVoter()
            ? "this node is a voter, but no node reaches it at %s: start the others, or check that address and the network"
                .formatted(ownAddress())
            : "no voter answers this node (%s): start one, or check their addresses and the network"
                .formatted(String.join(", ", vote.inUse().addresses()));
    problem = Optional.of(text);
    if (!logged && node.world().nanoTime() - started >= MAX_SILENCE.toNanos()) {
      logged = true;
      LOG.log(Level.WARNING, "This daemon is not ready: {1}. ring={0}", ring, text);
    }
  }

  private boolean isSilentFor(Duration time) {
    return lastContact == null || node.world().nanoTime() - lastContact >= time.toNanos();
  }

  private Address ownAddress() {
    return Address.canonical(node.gossip().orElseThrow().mesh().self().address()).orElseThrow();
  }

  private void dialOwnAddress() {
    dialing = true;
    Address own = ownAddress();
    node.threads()
        .each("own-address")
        .execute(() -> {
          boolean connected = canConnect(own);
          node.world().loop().execute(() -> onDialed(connected));
        });
  }

  private void onDialed(boolean connected) {
    dialing = false;
    if (connected) {
      onContact();
    }
  }

  private static boolean canConnect(Address address) {
    try (Socket socket = new Socket()) {
      socket.connect(
          new InetSocketAddress(address.ip(), address.port()), (int) DIAL_TIMEOUT.toMillis());
      return true;
    } catch (IOException unreachable) {
      return false;
    }
  }
}
