package io.ringdaemon.gossip.mesh.scalecube.link;

import io.ringdaemon.gossip.mesh.security.Credentials;
import io.ringdaemon.gossip.mesh.wire.Address;
import io.ringdaemon.gossip.mesh.wire.DnsClient;
import io.ringdaemon.gossip.mesh.wire.Wire;
import io.ringdaemon.proto.Frame;
import io.ringdaemon.proto.Hello;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import java.util.function.Function;

/** A wire whose other end is the test. Everything happens at once, on the caller's thread. */
public final class TestWire implements Wire {
  /** One connection. */
  public static final class TestPipe implements Pipe {
    public final String remote;
    public boolean open = true;
    private final List<byte[]> sent = new ArrayList<>();
    private PipeListener listener;

    public TestPipe(String remote) {
      this.remote = remote;
    }

    public TestPipe owned(Function<Pipe, PipeListener> owner) {
      listener = owner.apply(this);
      return this;
    }

    /** The other side sends a frame. */
    public void receive(Frame frame) {
      listener.frame(frame.toByteArray());
    }

    /** The other side closes the connection. */
    public void hangUp() {
      open = false;
      listener.closed();
    }

    public int sent() {
      return sent.size();
    }

    /** Removes and returns the frames that were sent. */
    public List<byte[]> takeSent() {
      List<byte[]> taken = List.copyOf(sent);
      sent.clear();
      return taken;
    }

    @Override
    public void send(byte[] frame, Delivery delivery) {
      sent.add(frame);
      delivery.written();
    }

    @Override
    public boolean writable() {
      return open;
    }

    @Override
    public void close() {
      open = false;
    }

    @Override
    public Optional<String> certificateMismatch(String host) {
      return Optional.empty();
    }

    @Override
    public void introduced() {}

    @Override
    public void reading(boolean on) {}

    @Override
    public String remote() {
      return remote;
    }
  }

  /** The connections that were opened, in order. */
  public final List<TestPipe> dialed = new ArrayList<>();

  /** How many connections were tried. */
  public int dials;

  /** Whether nobody listens at any address. */
  public boolean refuses;

  /** Whether there are too many blocking tasks. */
  public boolean busy;

  /** What the name service knows. */
  public final Map<String, String> hosts = new HashMap<>();

  /** How a node introduces itself. */
  public static Frame hello(String name, String address) {
    Hello hello =
        Wire.hello().setName(name).setLife(1).setMemberId(name).setAddress(address).build();
    return Frame.newBuilder().setHello(hello).build();
  }

  @Override
  public void use(Credentials credentials) {}

  @Override
  public CompletionStage<Integer> bind(
      String host, int port, Function<Pipe, PipeListener> accepted) {
    return CompletableFuture.completedFuture(port);
  }

  @Override
  public void dialThrough(
      Address relay,
      long ticket,
      Address to,
      Duration timeout,
      Function<Pipe, PipeListener> connected,
      Consumer<Unreachable> failed) {
    failed.accept(Unreachable.NO_DETOUR);
  }

  @Override
  public boolean allowRelay(long ticket, Address to) {
    return false;
  }

  @Override
  public void dial(
      Address to,
      Duration timeout,
      Function<Pipe, PipeListener> connected,
      Consumer<Unreachable> failed) {
    dials++;
    if (refuses) {
      failed.accept(Unreachable.PORT_CLOSED);
    } else {
      dialed.add(new TestPipe(to.toString()).owned(connected));
    }
  }

  @Override
  public void later(Duration delay, Runnable task) {
    task.run();
  }

  @Override
  public InetAddress[] lookup(String host) throws UnknownHostException {
    String ip = hosts.get(host);
    if (ip == null) {
      throw new UnknownHostException(host);
    }
    return new InetAddress[] {InetAddress.getByName(ip)};
  }

  @Override
  public DnsClient dns() {
    throw new UnsupportedOperationException("no test asks DNS itself");
  }

  @Override
  public Executor blocking() {
    return task -> {
      if (busy) {
        throw new RejectedExecutionException("too many tasks");
      }
      task.run();
    };
  }

  @Override
  public CompletionStage<Void> close() {
    return CompletableFuture.completedFuture(null);
  }
}
