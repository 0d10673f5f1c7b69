package io.ringdaemon.gossip.mesh.scalecube.link;

import io.ringdaemon.gossip.mesh.security.ConnectionFailure;
import io.ringdaemon.gossip.mesh.security.Credentials;
import io.ringdaemon.gossip.mesh.security.KeyRing;
import io.ringdaemon.gossip.mesh.security.SealedSession;
import io.ringdaemon.gossip.mesh.security.Side;
import io.ringdaemon.gossip.mesh.wire.Address;
import io.ringdaemon.gossip.mesh.wire.DnsClient;
import io.ringdaemon.gossip.mesh.wire.Loss;
import io.ringdaemon.gossip.mesh.wire.Wire;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Encrypts all frames of another wire with shared keys ({@link SealedSession}). A connection keeps
 * its keys, and is closed when one of them is removed from the list.
 *
 * <p><b>Threading:</b> as {@link Wire}; each connection has a lock for encrypting frames, on the
 * sending thread. <b>Bounds:</b> 4 frames wait for the other side's greeting, which {@link Links}
 * waits for, too.
 */
public final class SealedWire implements Wire {
  private static final int MAX_WAITING = 4;

  private final Wire wire;
  private final RandomGenerator chance;
  private final Set<SealedPipe> open = ConcurrentHashMap.newKeySet();
  private volatile @Nullable KeyRing keys;

  /** {@code chance} must be a secure one. */
  public SealedWire(Wire wire, RandomGenerator chance) {
    this.wire = wire;
    this.chance = chance;
  }

  @Override
  public void use(Credentials credentials) {
    keys = (KeyRing) credentials;
    open.forEach(SealedPipe::closeIfKeyRemoved);
  }

  private KeyRing keys() {
    KeyRing ring = keys;
    if (ring == null) {
      throw new IllegalStateException("no keys yet");
    }
    return ring;
  }

  @Override
  public CompletionStage<Integer> bind(
      String host, int port, Function<Pipe, PipeListener> accepted) {
    return wire.bind(host, port, pipe -> new SealedPipe(pipe, Side.ACCEPTOR).owned(accepted));
  }

  @Override
  public void dial(
      Address to,
      Duration timeout,
      Function<Pipe, PipeListener> connected,
      Consumer<Unreachable> failed) {
    wire.dial(to, timeout, sealed(connected), failed);
  }

  @Override
  public void dialThrough(
      Address relay,
      long ticket,
      Address to,
      Duration timeout,
      Function<Pipe, PipeListener> connected,
      Consumer<Unreachable> failed) {
    wire.dialThrough(relay, ticket, to, timeout, sealed(connected), failed);
  }

  private Function<Pipe, PipeListener> sealed(Function<Pipe, PipeListener> connected) {
    return pipe -> new SealedPipe(pipe, Side.DIALER).greet().owned(connected);
  }

  @Override
  public boolean allowRelay(long ticket, Address to) {
    return wire.allowRelay(ticket, to);
  }

  @Override
  public InetAddress[] lookup(String host) throws UnknownHostException {
    return wire.lookup(host);
  }

  @Override
  public DnsClient dns() {
    return wire.dns();
  }

  @Override
  public void later(Duration delay, Runnable task) {
    wire.later(delay, task);
  }

  @Override
  public Executor blocking() {
    return wire.blocking();
  }

  @Override
  public CompletionStage<Void> close() {
    return wire.close();
  }

  private final class SealedPipe implements Pipe, PipeListener, SealedSession.FrameHandler {
    private final Pipe pipe;
    private final Side side;
    private final SealedSession session; // guarded by this, as is waiting
    private final Deque<Runnable> waiting = new ArrayDeque<>();
    private @Nullable PipeListener listener; // set before the first frame comes
    private boolean broken; // on the wire's thread
    private boolean proven; // has sent a frame that could be decrypted; on the wire's thread

    private SealedPipe(Pipe pipe, Side side) {
      this.pipe = pipe;
      this.side = side;
      this.session = new SealedSession(side, keys(), chance);
      open.add(this);
      closeIfKeyRemoved(); // the list may have changed in between
    }

    private SealedPipe greet() {
      pipe.send(session.hello(), Delivery.IGNORED);
      return this;
    }

    private PipeListener owned(Function<Pipe, PipeListener> owner) {
      listener = owner.apply(this);
      return this;
    }

    private synchronized void closeIfKeyRemoved() {
      if (!session.usesOnly(keys())) {
        pipe.close();
      }
    }

    @Override
    public synchronized void send(byte[] frame, Delivery delivery) {
      if (session.ready()) {
        sealAndSend(frame, delivery);
      } else if (waiting.size() < MAX_WAITING) {
        waiting.add(() -> sealAndSend(frame, delivery));
      } else {
        delivery.lost(Loss.NOT_WRITABLE);
      }
    }

    /** An encrypted frame must be sent, or the next ones can't be decrypted. */
    private void sealAndSend(byte[] frame, Delivery delivery) {
      if (!pipe.writable()) {
        delivery.lost(Loss.NOT_WRITABLE);
        return;
      }
      pipe.send(
          session.seal(frame),
          Delivery.of(
              delivery::written,
              why -> {
                pipe.close();
                delivery.lost(why);
              }));
    }

    @Override
    public void frame(byte[] frame) {
      if (broken) {
        return;
      }
      synchronized (this) {
        session.received(frame, this);
      }
    }

    @Override
    public void greeted() {
      if (side == Side.ACCEPTOR) {
        pipe.send(session.hello(), Delivery.IGNORED);
      }
      waiting.forEach(Runnable::run);
      waiting.clear();
    }

    @Override
    public void opened(byte[] frame) {
      if (!proven) { // its key may have been removed since it has greeted
        proven = true;
        closeIfKeyRemoved();
      }
      if (listener != null && session.usesOnly(keys())) {
        listener.frame(frame);
      }
    }

    @Override
    public void refused(ConnectionFailure failure, byte[] answer) {
      if (answer.length > 0) {
        pipe.send(answer, Delivery.IGNORED);
      }
      broken(failure);
    }

    @Override
    public void broken(ConnectionFailure failure) {
      broken = true;
      if (listener != null) {
        listener.broken(failure);
      }
    }

    @Override
    public void closed() {
      open.remove(this);
      if (listener != null) {
        listener.closed();
      }
    }

    @Override
    public boolean writable() {
      return pipe.writable();
    }

    @Override
    public void close() {
      pipe.close();
    }

    @Override
    public Optional<String> certificateMismatch(String host) {
      return pipe.certificateMismatch(host);
    }

    @Override
    public void introduced() {
      pipe.introduced();
    }

    @Override
    public void reading(boolean on) {
      pipe.reading(on);
    }

    @Override
    public String remote() {
      return pipe.remote();
    }
  }
}
