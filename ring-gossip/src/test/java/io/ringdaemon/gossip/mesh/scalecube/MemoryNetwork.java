package io.ringdaemon.gossip.mesh.scalecube;

import com.google.protobuf.InvalidProtocolBufferException;
import io.ringdaemon.gossip.mesh.security.Credentials;
import io.ringdaemon.gossip.mesh.security.SealedSession;
import io.ringdaemon.gossip.mesh.wire.Address;
import io.ringdaemon.gossip.mesh.wire.DnsClient;
import io.ringdaemon.gossip.mesh.wire.Loss;
import io.ringdaemon.gossip.mesh.wire.Wire;
import io.ringdaemon.proto.Frame;
import io.ringdaemon.time.VirtualTime;
import java.net.BindException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import java.util.zip.CRC32;
import org.jspecify.annotations.Nullable;

/**
 * Connections in memory and virtual time, with the framing's limits, latency, cuts and crashes. A
 * crash closes the sockets, as the kernel does for a killed process; a cut swallows silently. As
 * with TCP, a connection that lost something in a cut transports nothing for as long again, because
 * the pauses between retransmissions double.
 */
final class MemoryNetwork {
  private static final Duration LATENCY = Duration.ofNanos(300_000);
  private static final Duration MAX_PAUSE = Duration.ofMinutes(2);

  private final VirtualTime time;
  private final VirtualSchedulers schedulers;
  private final Map<String, MemoryWire> listening = new LinkedHashMap<>();
  private final Map<String, List<InetAddress>> dns = new LinkedHashMap<>();
  private final Map<String, List<DnsClient.Target>> services = new LinkedHashMap<>();
  private final Map<String, Duration> delays = new LinkedHashMap<>();
  private final Set<String> dialed = new LinkedHashSet<>();
  private final Map<String, Set<String>> callers = new LinkedHashMap<>(); // by address dialed
  private Weather weather = Weather.FAIR;
  private BiPredicate<String, String> cut = (from, to) -> false;
  private BiPredicate<String, String> blocked = (caller, called) -> false;
  private final Set<String> poweredOff = new LinkedHashSet<>();
  private final CRC32 sent = new CRC32();

  /** Every frame that was sent, for tests that look at the wire. */
  @Nullable Consumer<Frame> tap;

  /** Unlike {@link Weather}, it keeps each connection complete and in order. */
  PacketLoss loss = PacketLoss.NONE;

  /** If there, {@link #loss} applies only on these direct paths. */
  Optional<BiPredicate<String, String>> lossyPaths = Optional.empty();

  /** The direct paths on which connections open, but carry nothing. */
  BiPredicate<String, String> swallows = (from, to) -> false;

  /** The direct paths with too small an MTU. A large frame stops its connection for good. */
  BiPredicate<String, String> losesLargePackets = (from, to) -> false;

  /** The nodes whose pings pass, but none of their other messages. */
  Set<String> muted = Set.of();

  /** Whether a cut refuses new connections, as a firewall's REJECT does, or is silent. */
  boolean rejects;

  /** Whether each connection through a relay fails at once, although the relay answers. */
  boolean relaysFail;

  /** How many connections through a relay were tried. */
  int relayedDials;

  /** Whether an unknown name looks like an outage of the name service. */
  boolean nameServiceFails;

  /** The work of a handshake on each of the two hosts. */
  Duration costOfConnection = Duration.ZERO;

  /** The work of the receiver for each byte of a frame. */
  Duration costOfByte = Duration.ZERO;

  MemoryNetwork(VirtualTime time, VirtualSchedulers schedulers) {
    this.time = time;
    this.schedulers = schedulers;
  }

  MemoryWire wire(VirtualTime.Node loop) {
    return new MemoryWire(loop);
  }

  /** Of all frames so far, with their times, senders and receivers. Equal if a run was repeated. */
  long checksum() {
    return sent.getValue();
  }

  /** What becomes of a frame: how much later each copy of it arrives; none: it is lost. */
  interface Weather {
    Weather FAIR = (from, to, hello) -> List.of(Duration.ZERO);

    List<Duration> fate(String from, String to, boolean hello);

    /** Loss, duplicates and delay (so reordering) by chance. */
    static Weather bad(long seed, double loss, double twice, Duration least, Duration most) {
      SplittableRandom chance = new SplittableRandom(seed);
      return (from, to, hello) -> {
        if (hello) {
          return List.of(Duration.ZERO);
        }
        List<Duration> copies = new ArrayList<>();
        if (chance.nextDouble() >= loss) {
          for (int i = 0; i < (chance.nextDouble() < twice ? 2 : 1); i++) {
            long spread = most.minus(least).toNanos() + 1;
            copies.add(least.plusNanos(chance.nextLong(spread)));
          }
        }
        return copies;
      };
    }
  }

  /** From now on frames fare so. */
  void weather(Weather weather) {
    this.weather = weather;
  }

  /** What the name service says, from now on. */
  void name(String host, String... ips) {
    dns.put(host, Stream.of(ips).map(ip -> Address.literal(ip, 1).orElseThrow().ip()).toList());
  }

  void forget(String host) {
    dns.remove(host);
  }

  /** The name service thinks for so long about this name. */
  void slow(String host, Duration delay) {
    delays.put(host, delay);
  }

  /** All addresses that somebody dialed. */
  Set<String> dialed() {
    return dialed;
  }

  /** For each address, who has dialed it. Tests may clear it. */
  Map<String, Set<String>> callers() {
    return callers;
  }

  void service(String name, DnsClient.Target... targets) {
    services.put(name, List.of(targets));
  }

  /** From now on nothing passes between addresses for which this holds, in this direction. */
  void cut(BiPredicate<String, String> cut) {
    this.cut = cut;
  }

  /** From now on a firewall drops what is sent to this address; replies from elsewhere arrive. */
  void close(String address) {
    blockCalls((caller, called) -> called.equals(address));
  }

  /**
   * From now on a firewall drops all connections, old and new, that one address has made to
   * another. Those in the other direction work.
   */
  void blockCalls(BiPredicate<String, String> calls) {
    blocked = calls;
  }

  /** A firewall forgets the open connections and drops their packets. New ones work. */
  void forgetConnections() {
    listening.values().forEach(wire -> wire.ends.forEach(end -> end.other = null));
  }

  private PacketLoss lossOn(String from, String to, boolean isDirect) {
    return lossyPaths.map(it -> isDirect && it.test(from, to)).orElse(true)
        ? loss
        : PacketLoss.NONE;
  }

  private boolean canConnect(String from, String to) {
    return !cut.test(from, to)
        && !cut.test(to, from)
        && !blocked.test(from, to)
        && !poweredOff.contains(to);
  }

  /** One node's part of the network. */
  final class MemoryWire implements Wire {
    private final VirtualTime.Node loop;
    private final Set<End> ends = new LinkedHashSet<>();
    private final List<End> relayed = new ArrayList<>();
    private final Map<Long, Address> tickets = new LinkedHashMap<>();
    private @Nullable Function<Pipe, PipeListener> acceptor;
    private String address = "";

    private MemoryWire(VirtualTime.Node loop) {
      this.loop = loop;
    }

    @Override
    public CompletionStage<Integer> bind(
        String host, int port, Function<Pipe, PipeListener> accepted) {
      address = host + ":" + port;
      if (listening.containsKey(address)) {
        return CompletableFuture.failedFuture(new BindException("Address already in use"));
      }
      acceptor = accepted;
      poweredOff.remove(address);
      listening.put(address, this);
      return CompletableFuture.completedFuture(port);
    }

    @Override
    public void dial(
        Address to,
        Duration timeout,
        Function<Pipe, PipeListener> connected,
        Consumer<Unreachable> failed) {
      String target = to.toString();
      dialed.add(target);
      callers.computeIfAbsent(target, any -> new LinkedHashSet<>()).add(address);
      Duration late = lossOn(address, target, true).delayOfConnect();
      if (rejects && cut.test(address, target)) {
        time.after(LATENCY, () -> failed.accept(Unreachable.PORT_CLOSED));
        return;
      }
      if (late.compareTo(timeout) >= 0 || !canConnect(address, target)) {
        time.after(
            timeout,
            () -> failed.accept(new Unreachable("no answer within " + timeout.toMillis() + " ms")));
        return;
      }
      time.after(
          LATENCY.plus(late),
          () -> {
            MemoryWire there = listening.get(target);
            if (there == null || there.acceptor == null) {
              failed.accept(Unreachable.PORT_CLOSED);
              return;
            }
            connect(there, null, connected);
          });
    }

    private void connect(
        MemoryWire there, @Nullable MemoryWire relay, Function<Pipe, PipeListener> connected) {
      End near = new End(this, there.address, true, relay);
      End far = new End(there, address, false, relay);
      near.other = far;
      far.other = near;
      ends.add(near);
      there.ends.add(far);
      if (relay != null) {
        relay.relayed.removeIf(end -> end.ended);
        relay.relayed.addAll(List.of(near, far));
      }
      work(costOfConnection);
      there.work(costOfConnection);
      far.listener = there.acceptor.apply(far);
      near.listener = connected.apply(near);
    }

    @Override
    public void dialThrough(
        Address through,
        long ticket,
        Address to,
        Duration timeout,
        Function<Pipe, PipeListener> connected,
        Consumer<Unreachable> failed) {
      relayedDials++;
      String via = through.toString();
      boolean passes = canConnect(address, via) && canConnect(via, to.toString());
      time.after(
          passes ? LATENCY.multipliedBy(4) : timeout,
          () -> {
            MemoryWire relay = listening.get(via);
            MemoryWire there = listening.get(to.toString());
            if (passes
                && !relaysFail
                && relay != null
                && there != null
                && to.equals(relay.tickets.remove(ticket))) {
              connect(there, relay, connected);
            } else {
              failed.accept(Unreachable.NO_DETOUR);
            }
          });
    }

    @Override
    public boolean allowRelay(long ticket, Address to) {
      tickets.put(ticket, to);
      return true;
    }

    @Override
    public void use(Credentials credentials) {}

    @Override
    public InetAddress[] lookup(String host) throws UnknownHostException {
      List<InetAddress> ips =
          Address.literal(host, 1).map(one -> List.of(one.ip())).orElse(dns.get(host));
      if (ips == null) {
        throw new UnknownHostException(host);
      }
      return ips.toArray(InetAddress[]::new);
    }

    @Override
    public void later(Duration delay, Runnable task) {
      loop.after(delay, task);
    }

    @Override
    public DnsClient dns() {
      return new DnsClient() {
        @Override
        public CompletionStage<List<InetAddress>> addresses(String name) {
          String host = name.endsWith(".") ? name.substring(0, name.length() - 1) : name;
          return later(host, dns.get(host));
        }

        @Override
        public CompletionStage<List<Target>> services(String name) {
          return later(name, services.get(name));
        }
      };
    }

    private <T> CompletionStage<T> later(String name, @Nullable T answer) {
      CompletableFuture<T> later = new CompletableFuture<>();
      time.after(
          delays.getOrDefault(name, LATENCY),
          () -> {
            if (answer == null) {
              later.completeExceptionally(
                  new DnsClient.UnknownNameException("no such name", nameServiceFails));
            } else {
              later.complete(answer);
            }
          });
      return later;
    }

    @Override
    public Executor blocking() {
      return task -> loop.execute(() -> schedulers.on(loop, task));
    }

    @Override
    public CompletionStage<Void> close() {
      crash();
      return CompletableFuture.completedFuture(null);
    }

    private void work(Duration cost) {
      if (!cost.isZero()) {
        loop.execute(() -> loop.work(cost));
      }
    }

    /** The number of open connections, in both directions. */
    int connections() {
      return ends.size();
    }

    /** Nothing of the process runs any more. */
    void kill() {
      loop.kill();
    }

    /** The process is gone: the kernel closes what it had open. */
    void crash() {
      listening.remove(address, this);
      List.copyOf(ends).forEach(End::end);
      List.copyOf(relayed).forEach(End::end);
    }

    /** The host is gone: nobody closes anything. */
    void vanish() {
      poweredOff.add(address);
      listening.remove(address, this);
      ends.forEach(end -> end.other = null);
      ends.clear();
      relayed.forEach(end -> end.other = null);
    }
  }

  /** One end of a connection. */
  private final class End implements Wire.Pipe {
    private final MemoryWire owner;
    private final String remote;
    private final boolean isCaller;
    private final @Nullable MemoryWire relay;
    private Wire.@Nullable PipeListener listener;
    private @Nullable End other;
    private boolean ended;
    private boolean isStuck; // behind a large frame
    private long cutAt; // when the first frame was lost, or 0
    private long resumes; // when the next retransmission comes
    private long repaired; // when all packets that were lost by chance have been sent again

    private End(MemoryWire owner, String remote, boolean isCaller, @Nullable MemoryWire relay) {
      this.relay = relay;
      this.owner = owner;
      this.remote = remote;
      this.isCaller = isCaller;
    }

    @Override
    public void send(byte[] frame, Wire.Delivery delivery) {
      if (ended) {
        delivery.lost(Loss.UNREACHABLE);
        return;
      }
      addToChecksum(frame);
      tap(frame);
      byte[] copy = frame.clone();
      End to = other;
      isStuck |=
          to != null
              && relay == null
              && frame.length > 1_400
              && losesLargePackets.test(owner.address, to.owner.address);
      if (to != null && !isStuck && !isMuted(frame) && !lost(to)) {
        repaired =
            Math.max(
                repaired,
                time.nanoTime()
                    + lossOn(owner.address, to.owner.address, relay == null)
                        .delayOfFrame()
                        .toNanos());
        Duration pause = Duration.ofNanos(Math.max(resumes, repaired) - time.nanoTime());
        for (Duration delay : weather.fate(owner.address, to.owner.address, isHello(frame))) {
          time.after(
              LATENCY.plus(pause).plus(delay),
              () -> {
                if (!to.ended && to.listener != null) {
                  to.owner.work(costOfByte.multipliedBy(copy.length));
                  to.listener.frame(copy);
                }
              });
        }
      }
      delivery.written();
    }

    private void addToChecksum(byte[] frame) {
      ByteBuffer header = ByteBuffer.allocate(16).putLong(time.nanoTime());
      sent.update(header.putInt(owner.address.hashCode()).putInt(remote.hashCode()).flip());
      sent.update(frame);
    }

    private boolean lost(End to) {
      boolean isCut =
          relay == null
              ? cut.or(swallows).test(owner.address, to.owner.address)
              : cut.test(owner.address, relay.address) || cut.test(relay.address, to.owner.address);
      String caller = isCaller ? owner.address : remote;
      String called = isCaller ? remote : owner.address;
      boolean isBlocked =
          relay == null
              ? blocked.test(caller, called)
              : blocked.test(caller, relay.address) || blocked.test(relay.address, called);
      boolean lost = isCut || isBlocked;
      if (lost && cutAt == 0) {
        cutAt = time.nanoTime();
      } else if (!lost && cutAt != 0) {
        long pause = Math.min(time.nanoTime() - cutAt, MAX_PAUSE.toNanos());
        resumes = time.nanoTime() + pause;
        cutAt = 0;
      }
      return lost;
    }

    private boolean isMuted(byte[] frame) {
      try {
        return muted.contains(owner.address) && Frame.parseFrom(frame).hasGossip();
      } catch (InvalidProtocolBufferException e) {
        return false;
      }
    }

    /** Of a connection nothing overtakes the introduction: it is TCP after all. */
    private boolean isHello(byte[] frame) {
      try {
        return !weather.equals(Weather.FAIR) && Frame.parseFrom(frame).hasHello();
      } catch (InvalidProtocolBufferException e) {
        return false;
      }
    }

    @Override
    public boolean writable() {
      return !ended;
    }

    private void tap(byte[] frame) {
      if (tap != null && !SealedSession.marked(frame)) {
        try {
          tap.accept(Frame.parseFrom(frame));
        } catch (InvalidProtocolBufferException e) {
          throw new AssertionError("we never send what can't be parsed", e);
        }
      }
    }

    @Override
    public void close() {
      time.after(LATENCY, this::end); // after what was sent before
    }

    private void end() {
      if (ended) {
        return;
      }
      ended = true;
      owner.ends.remove(this);
      if (listener != null) {
        listener.closed();
      }
      if (other != null) {
        End there = other;
        time.after(LATENCY.plusNanos(Math.max(0, repaired - time.nanoTime())), there::end);
      }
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

  /** For tests: all addresses at which somebody listens. */
  List<String> listening() {
    return new ArrayList<>(listening.keySet());
  }
}
