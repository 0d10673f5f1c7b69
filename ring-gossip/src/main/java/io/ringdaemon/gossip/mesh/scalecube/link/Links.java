package io.ringdaemon.gossip.mesh.scalecube.link;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.UnsafeByteOperations;
import io.ringdaemon.gossip.mesh.security.ConnectionFailure;
import io.ringdaemon.gossip.mesh.security.SealedSession;
import io.ringdaemon.gossip.mesh.security.Side;
import io.ringdaemon.gossip.mesh.wire.Address;
import io.ringdaemon.gossip.mesh.wire.Loss;
import io.ringdaemon.gossip.mesh.wire.MeshMetrics;
import io.ringdaemon.gossip.mesh.wire.Wire;
import io.ringdaemon.internal.Build;
import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.kv.ProtobufLimit;
import io.ringdaemon.proto.Frame;
import io.ringdaemon.proto.Hello;
import io.ringdaemon.proto.Refusal;
import io.ringdaemon.time.World;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * All connections of this node: one for each {@link Link.Lane} to each peer that it sends to, and
 * those that peers opened. Connects when there is something to send, exchanges introductions, and
 * only then passes frames on. A connection is direct, unless its address has a {@linkplain #route
 * relay}, or is {@linkplain #isReversed reversed}.
 *
 * <p><b>Threading:</b> confined to the loop; the wire hands over. <b>Time:</b> 1 s to connect, 3 s
 * for the handshake; connections unused for 10 minutes are closed. <b>Bounds:</b> 4,096 connections
 * in each direction. 256 callers in the handshake; beyond that, the host with most of them loses
 * its oldest. 16 MiB of received frames, of all connections together, may wait for the loop. No
 * address is ever banned.
 */
public final class Links {
  static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(1);
  static final Duration HANDSHAKE_TIMEOUT = Duration.ofSeconds(3);
  static final int MAX_LINKS = 4_096;
  static final int MAX_HANDSHAKES = 256;
  static final Duration IDLE_TIMEOUT = Duration.ofMinutes(10);

  /** Fills an Ethernet packet, so that a test notices a path that loses only large ones. */
  public static final ByteString PADDING = ByteString.copyFrom(new byte[1_500]);

  /** Called on the loop. */
  public interface Events {
    /** Whether a caller that belongs to the cluster in all other respects may connect. */
    default boolean admits(Hello caller) {
      return true;
    }

    /** Whether this node has ever belonged to a cluster. It says so when it calls. */
    default boolean hasHadPeers() {
      return false;
    }

    /** The identity of the host that a call to this address is for; 0 stands for any. */
    long expectedAt(String address);

    /** A handshake succeeded. */
    void opened(Link link, Hello peer);

    void frame(Link link, Hello peer, Frame frame);

    /** The peer sent something invalid. The link is closed after this call. */
    default void malformed(Link link, String what) {}

    /** A connection has ended, for whatever reason. */
    default void closed(Link link) {}

    /** The peer closed our membership connection to it. */
    void connectionLost(String address);

    /** The peer closed our connection for updates to it. */
    default void gossipConnectionLost(String address) {}

    /**
     * No connection could be made, so no handshake has begun. Or a trial has failed at any step.
     */
    default void connectFailed(Link link) {}

    /** Asks {@code relay} for a ticket to {@code address}. The answer is empty if it gives none. */
    default void requestTicket(String relay, String address, Consumer<OptionalLong> answer) {
      answer.accept(OptionalLong.empty());
    }

    /** Connecting to an address failed, or the handshake did. */
    void unreachable(String address, Wire.Unreachable why);

    /** We refused a node or it refused us, as {@code how} says. */
    void refused(String address, String how, Refusal refusal);

    /** We refused a daemon that belongs to the cluster, but is older than the last release. */
    default void olderDaemon(Hello peer) {}

    /** The address leads to this process. */
    void connectedToSelf(String address);
  }

  private record Key(String address, Link.Lane lane) {}

  private final World world;
  private final Wire wire;
  private final MeshMetrics metrics;
  private final Events events;
  private final Map<Key, Link> outbound = new LinkedHashMap<>();
  private final Set<Link> inbound = new LinkedHashSet<>();
  private final Set<Link> handshakes = new LinkedHashSet<>(); // callers, oldest first
  private final Map<String, String> relays = new HashMap<>(); // by the address that they lead to
  private final AtomicLong unhandled = new AtomicLong(); // bytes that wait for the loop
  private @Nullable Hello ours;
  private boolean anyLabel;
  private boolean stopped;

  public Links(World world, Wire wire, MeshMetrics metrics, Events events) {
    this.world = world;
    this.wire = wire;
    this.metrics = metrics;
    this.events = events;
  }

  /** Starts to answer callers and to connect to peers. */
  public void introduce(Hello hello) {
    ours = hello;
  }

  /**
   * Changes this node's label. If {@code any} is set, nodes with other labels are accepted too.
   * Connections that no longer fit are closed.
   */
  public void label(String label, boolean any) {
    anyLabel = any;
    Hello before = ours;
    if (before == null) {
      return;
    }
    Hello now = before.toBuilder().setClusterLabel(label).build();
    ours = now;
    List<Link> all = new ArrayList<>(outbound.values());
    all.addAll(inbound);
    for (Link link : all) {
      if (link.peer().filter(peer -> !Handshake.fits(now, peer, any)).isPresent()) {
        close(link);
      }
    }
  }

  /** Sends on the connection of this lane to an address, and opens one if necessary. */
  public void send(String address, Link.Lane lane, Frame frame, Wire.Delivery delivery) {
    assert world.loop().inside();
    byte[] bytes = frame.toByteArray();
    if (bytes.length > Wire.MAX_FRAME) {
      metrics.dropped("oversized");
      delivery.lost(Loss.OVERSIZED);
      return;
    }
    if (frame.getKindCase() != Frame.KindCase.GOSSIP) {
      metrics.sentBytes.add(bytes.length + 4);
    }
    link(address, lane)
        .ifPresentOrElse(
            link -> link.send(bytes, counted(delivery), world.nanoTime()),
            () -> counted(delivery).lost(Loss.UNREACHABLE));
  }

  /** Opens the connection of this lane to an address, or keeps it open, and sends nothing. */
  public Optional<Link> prepare(String address, Link.Lane lane) {
    Optional<Link> link = link(address, lane);
    link.ifPresent(it -> it.lastUsed = world.nanoTime());
    return link;
  }

  /** Sends on every open connection, whoever made it. */
  public void sendToConnected(Frame frame) {
    List<Link> all = new ArrayList<>(outbound.values());
    all.addAll(inbound);
    all.stream().filter(Link::isOpen).forEach(link -> reply(link, frame));
  }

  /** Sends an answer on the connection on which the request arrived. */
  public void reply(Link link, Frame frame) {
    byte[] bytes = frame.toByteArray();
    metrics.sentBytes.add(bytes.length + 4);
    link.send(bytes, counted(Wire.Delivery.IGNORED), world.nanoTime());
  }

  /** Closes our connections to an address, because its host may have disappeared. */
  public void drop(String address) {
    drop(address, Link.Lane.MEMBERSHIP);
    drop(address, Link.Lane.GOSSIP);
    drop(address, Link.Lane.BULK);
  }

  /**
   * From now on, connections to an address go through the peer at {@code relay}, or directly. If
   * that is a change, those that are open are closed.
   */
  public void route(String address, Optional<String> relay) {
    if (!relayTo(address).equals(relay)) {
      relays.compute(address, (any, old) -> relay.orElse(null));
      drop(address);
      drop(address, Link.Lane.SPARE);
    }
  }

  /** See {@link #route}. */
  public Optional<String> relayTo(String address) {
    return Optional.ofNullable(relays.get(address));
  }

  /**
   * Whether a peer is its own relay. Frames to it then go on a connection that it has made, if
   * there is one.
   */
  public boolean isReversed(String address) {
    return address.equals(relays.get(address));
  }

  /** The introduction of the peer at an address, if it has a direct connection to this node. */
  public Optional<Hello> callerAt(String address) {
    return callFrom(address).flatMap(Link::peer);
  }

  /** The addresses of all peers that have an open connection to this node. */
  public List<String> callers() {
    return inbound.stream().flatMap(it -> it.peer().stream()).map(Hello::getAddress).toList();
  }

  /**
   * The direct connection on which a peer pings this node. It closes the others at any time, and
   * may have given up an older one unnoticed.
   */
  private Optional<Link> callFrom(String address) {
    return inbound.stream()
        .filter(link ->
            link.peer != null
                && link.peer.getAddress().equals(address)
                && link.peer.getRelay().isEmpty())
        .max((one, other) -> Long.signum(one.lastOfMembership - other.lastOfMembership));
  }

  /** Closes one of our connections to an address. The next frame opens another. */
  public void drop(String address, Link.Lane lane) {
    connection(address, lane).ifPresent(this::close);
  }

  /** Our connection of this lane to an address, whether or not it is open yet. */
  public Optional<Link> connection(String address, Link.Lane lane) {
    return Optional.ofNullable(outbound.get(new Key(address, lane)));
  }

  /** The peer sent something invalid. */
  public void malformed(Link link, String what) {
    metrics.dropped("malformed");
    events.malformed(link, what);
    close(link);
  }

  /** Closes connections that weren't used for long. Must be called regularly. */
  public void sweep() {
    long now = world.nanoTime();
    List<Link> old = new ArrayList<>();
    outbound.values().forEach(link -> old.add(link));
    old.addAll(inbound);
    old.removeIf(link -> now - link.lastUsed < IDLE_TIMEOUT.toNanos());
    old.forEach(this::close);
  }

  /**
   * Closes our own connections that weren't used for {@code idle}. Those of callers stay: a caller
   * takes the end of its connection for the sign of a crash.
   */
  public void closeIdle(Duration idle) {
    long now = world.nanoTime();
    outbound.values().stream()
        .filter(link -> now - link.lastUsed >= idle.toNanos())
        .toList()
        .forEach(this::close);
  }

  /** Closes all connections and opens no new ones. */
  public void stop() {
    stopped = true;
    List<Link> all = new ArrayList<>(outbound.values());
    all.addAll(inbound);
    all.forEach(this::close);
  }

  /** A peer has connected. Called on the wire's thread. */
  public Wire.PipeListener accepted(Wire.Pipe pipe) {
    Link link =
        new Link(
            Link.Lane.INBOUND, pipe.remote(), Link.State.GREETING, world.nanoTime(), unhandled);
    world.loop().execute(() -> acceptCaller(link, pipe));
    return listener(link, pipe);
  }

  private void acceptCaller(Link link, Wire.Pipe pipe) {
    link.pipe = pipe;
    if (stopped || ours == null || link.state == Link.State.CLOSED) {
      pipe.close();
      return;
    }
    if (inbound.size() >= MAX_LINKS) {
      metrics.dropped("limit");
      link.greet(Frame.newBuilder().setRefusal(Handshake.busy(ours)).build());
      link.close();
      return;
    }
    if (handshakes.size() >= MAX_HANDSHAKES) {
      metrics.dropped("limit");
      close(oldestOfTheBusiestHost());
    }
    inbound.add(link);
    handshakes.add(link);
    count();
    await(link);
  }

  /** Callers from one host must not push out those from others. */
  private Link oldestOfTheBusiestHost() {
    Map<String, Integer> callers = new HashMap<>();
    handshakes.forEach(link -> callers.merge(link.host(), 1, Integer::sum));
    int most = Collections.max(callers.values());
    return handshakes.stream()
        .filter(link -> callers.getOrDefault(link.host(), 0) == most)
        .findFirst()
        .orElseThrow();
  }

  private Optional<Link> link(String address, Link.Lane lane) {
    boolean isReversed = lane != Link.Lane.TRIAL && isReversed(address);
    Optional<Link> call =
        isReversed || lane == Link.Lane.INBOUND ? callFrom(address) : Optional.empty();
    if (call.isPresent() || lane == Link.Lane.INBOUND) {
      return call;
    }
    Link known = outbound.get(new Key(address, lane));
    if (known != null) {
      return Optional.of(known);
    }
    Optional<Address> to = Address.canonical(address);
    if (stopped || ours == null || to.isEmpty() || outbound.size() >= MAX_LINKS) {
      return Optional.empty();
    }
    Link link = new Link(lane, address, Link.State.DIALING, world.nanoTime(), unhandled);
    outbound.put(new Key(address, lane), link);
    count();
    link.relay = lane == Link.Lane.TRIAL || isReversed ? Optional.empty() : relayTo(address);
    dial(link, to.get());
    return Optional.of(link);
  }

  private void dial(Link link, Address to) {
    Function<Wire.Pipe, Wire.PipeListener> connected =
        pipe -> {
          world.loop().execute(() -> connected(link, pipe));
          return listener(link, pipe);
        };
    Consumer<Wire.Unreachable> failed = why -> world.loop().execute(() -> failed(link, why));
    Address relay = link.relay.flatMap(Address::canonical).orElse(null);
    if (relay == null) {
      wire.dial(to, CONNECT_TIMEOUT, connected, failed);
      return;
    }
    events.requestTicket(
        relay.toString(),
        link.address,
        answer ->
            answer.ifPresentOrElse(
                ticket -> wire.dialThrough(relay, ticket, to, CONNECT_TIMEOUT, connected, failed),
                () -> failed.accept(Wire.Unreachable.NO_DETOUR)));
  }

  private void connected(Link link, Wire.Pipe pipe) {
    link.pipe = pipe;
    if (link.state == Link.State.CLOSED || ours == null) {
      pipe.close();
      return;
    }
    link.state = Link.State.GREETING;
    Hello.Builder hello =
        ours.toBuilder()
            .setRelay(link.relay.orElse(""))
            .setHasHadPeers(events.hasHadPeers())
            .setExpected(events.expectedAt(link.address));
    if (link.lane == Link.Lane.TRIAL
        && relayTo(link.address).isPresent()
        && !isReversed(link.address)) {
      hello.setPadding(PADDING);
    }
    link.greet(Frame.newBuilder().setHello(hello).build());
    await(link);
  }

  private void await(Link link) {
    link.deadline =
        world
            .loop()
            .after(
                HANDSHAKE_TIMEOUT,
                () -> {
                  metrics.dropped("handshake_timeout");
                  failed(
                      link,
                      new Wire.Unreachable(
                          "accepts connections but hasn't answered for "
                              + HANDSHAKE_TIMEOUT.toSeconds()
                              + " s: its process is frozen, or this is no gossip port"));
                });
  }

  private void failed(Link link, Wire.Unreachable why) {
    boolean wasDialing = link.state == Link.State.DIALING;
    if (!close(link) || !link.outbound()) {
      return;
    }
    if (link.lane != Link.Lane.TRIAL) {
      events.unreachable(link.address, why);
    }
    if (wasDialing || link.lane == Link.Lane.TRIAL) {
      events.connectFailed(link);
    }
  }

  private Wire.PipeListener listener(Link link, Wire.Pipe pipe) {
    return new Wire.PipeListener() {
      @Override
      public void frame(byte[] frame) {
        if (!link.arrived(pipe, frame.length)) {
          broken(ConnectionFailure.of("memory"));
          return;
        }
        Frame parsed = parse(frame); // a stranger's frame is parsed off the loop
        world
            .loop()
            .execute(() -> {
              link.handled(pipe, frame.length);
              if (parsed == null && SealedSession.greets(frame)) {
                onSealed(link);
              } else {
                onFrame(link, parsed, frame.length);
              }
            });
      }

      @Override
      public void broken(ConnectionFailure failure) {
        world.loop().execute(() -> onFailure(link, failure));
      }

      @Override
      public void closed() {
        world
            .loop()
            .execute(() -> {
              if (link.state != Link.State.OPEN) {
                failed(link, new Wire.Unreachable("closed the connection"));
                return;
              }
              close(link);
              if (link.lane == Link.Lane.MEMBERSHIP) {
                events.connectionLost(link.address);
              } else if (link.lane == Link.Lane.GOSSIP) {
                events.gossipConnectionLost(link.address);
              }
            });
      }
    };
  }

  private static @Nullable Frame parse(byte[] frame) {
    try {
      ProtobufLimit.check(frame, Frame.getDescriptor());
      CodedInputStream in = UnsafeByteOperations.unsafeWrap(frame).newCodedInput();
      in.enableAliasing(true); // avoids a copy while frames wait for the loop
      return Frame.parseFrom(in);
    } catch (IOException | MalformedValueException e) {
      return null; // counted where the loop handles it
    }
  }

  /**
   * Encrypted frames are decrypted before they get here. So this one was meant for a node with
   * shared keys, and we have none.
   */
  private void onSealed(Link link) {
    if (link.state == Link.State.GREETING) {
      link.greet(Handshake.notSealed());
    }
    onFailure(
        link,
        ConnectionFailure.sealedInsteadOfPlaintext(link.outbound() ? Side.DIALER : Side.ACCEPTOR));
  }

  private void onFailure(Link link, ConnectionFailure failure) {
    metrics.dropped(failure.reason());
    if (link.state == Link.State.CLOSED) {
      return;
    }
    if (failure.description().isEmpty()) {
      events.malformed(link, failure.reason());
    } else {
      events.refused(link.outbound() ? link.address : link.host(), "", Handshake.refusal(failure));
    }
    close(link);
  }

  private void onFrame(Link link, @Nullable Frame frame, int bytes) {
    if (link.state == Link.State.CLOSED) {
      return;
    }
    link.lastUsed = world.nanoTime();
    link.framesReceived++;
    if (frame == null || frame.getKindCase() == Frame.KindCase.KIND_NOT_SET) {
      malformed(link, "no frame of ours");
      return;
    }
    if (frame.getKindCase() != Frame.KindCase.GOSSIP) {
      metrics.receivedBytes.add(bytes + 4);
      link.lastOfMembership = link.isOpen() ? link.lastUsed : link.lastOfMembership;
    }
    if (frame.hasRefusal()) {
      onRefusal(link, frame.getRefusal());
    } else if (link.state != Link.State.OPEN) {
      onHandshake(link, frame);
    } else if (frame.hasHello()) {
      malformed(link, "a second introduction");
    } else {
      link.peer().ifPresent(peer -> events.frame(link, peer, frame));
    }
  }

  private void onHandshake(Link link, Frame frame) {
    Hello mine = ours;
    if (!frame.hasHello() || mine == null) {
      malformed(link, "no introduction");
      return;
    }
    Hello theirs = frame.getHello();
    if (theirs.getMemberId().equals(mine.getMemberId())) {
      if (link.outbound()) {
        events.connectedToSelf(link.address);
      } else {
        link.greet(Frame.newBuilder().setHello(mine).build()); // so that the peer knows it too
      }
      close(link);
      return;
    }
    Optional<Refusal> refusal = Handshake.refusal(mine, theirs, anyLabel);
    if (refusal.isPresent()) {
      metrics.dropped(Handshake.reason(refusal.get()));
      link.greet(Frame.newBuilder().setRefusal(refusal.get()).build());
      boolean readable = Address.canonical(theirs.getAddress()).isPresent();
      events.refused(readable ? theirs.getAddress() : link.address, "told: ", refusal.get());
      close(link);
      return;
    }
    Optional<String> others = link.certificateMismatch(theirs.getAddress());
    if (others.isPresent()) {
      impostor(link, theirs, "its certificate is for " + others.get());
      return;
    }
    if (!link.outbound() && !events.admits(theirs)) {
      close(link); // without a refusal, which the caller would report as a fault
      return;
    }
    if (Build.parse(theirs.getRelease()).isTooOld()) {
      Refusal tooOld = Handshake.tooOld(mine);
      metrics.dropped(Handshake.reason(tooOld));
      link.greet(Frame.newBuilder().setRefusal(tooOld).build());
      events.olderDaemon(theirs);
      close(link);
      return;
    }
    link.introduced(); // before the answer, after which the peer may send anything
    if (!link.outbound()) {
      link.greet(Frame.newBuilder().setHello(mine).build());
      handshakes.remove(link);
    }
    link.open(theirs);
    events.opened(link, theirs);
  }

  /** A node introduced itself as another one. */
  public void impostor(Link link, Hello theirs, String why) {
    metrics.dropped("impostor");
    link.greet(Frame.newBuilder().setRefusal(Handshake.impostor(theirs, why)).build());
    events.refused(link.host(), "", Handshake.impostor(theirs, why));
    close(link);
  }

  private void onRefusal(Link link, Refusal refusal) {
    metrics.dropped(Handshake.reason(refusal));
    String address = link.peer().map(Hello::getAddress).orElse(link.address);
    events.refused(address, "refused us: ", refusal);
    close(link);
  }

  private boolean close(Link link) {
    if (!link.close()) {
      return false;
    }
    outbound.remove(new Key(link.address, link.lane), link);
    inbound.remove(link);
    handshakes.remove(link);
    count();
    events.closed(link);
    return true;
  }

  private void count() {
    metrics.connections.set(outbound.size() + inbound.size());
  }

  private Wire.Delivery counted(Wire.Delivery delivery) {
    return Wire.Delivery.of(
        delivery::written,
        why -> {
          metrics.dropped(why);
          delivery.lost(why);
        });
  }
}
