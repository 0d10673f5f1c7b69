package io.ringdaemon.gossip.mesh.memberlist;

import com.google.protobuf.ByteString;
import io.ringdaemon.gossip.mesh.Mesh;
import io.ringdaemon.gossip.mesh.PeerState;
import io.ringdaemon.gossip.mesh.memberlist.Message.Ack;
import io.ringdaemon.gossip.mesh.memberlist.Message.Alive;
import io.ringdaemon.gossip.mesh.memberlist.Message.Ping;
import io.ringdaemon.gossip.mesh.memberlist.Message.Source;
import io.ringdaemon.gossip.mesh.memberlist.Message.User;
import io.ringdaemon.gossip.mesh.memberlist.StreamMessage.Failure;
import io.ringdaemon.gossip.mesh.memberlist.StreamMessage.NodeState;
import io.ringdaemon.gossip.mesh.memberlist.StreamMessage.OtherCluster;
import io.ringdaemon.gossip.mesh.memberlist.StreamMessage.PushPull;
import io.ringdaemon.gossip.mesh.memberlist.StreamMessage.Single;
import io.ringdaemon.gossip.mesh.peers.LogLimiter;
import io.ringdaemon.gossip.mesh.peers.Member;
import io.ringdaemon.gossip.mesh.peers.MeshConfig;
import io.ringdaemon.gossip.mesh.peers.MeshEngine;
import io.ringdaemon.gossip.mesh.peers.PeerMemory;
import io.ringdaemon.gossip.mesh.peers.PeerMesh;
import io.ringdaemon.gossip.mesh.peers.PeerTable;
import io.ringdaemon.gossip.mesh.peers.Problems;
import io.ringdaemon.gossip.mesh.peers.RoundTrips;
import io.ringdaemon.gossip.mesh.security.ConnectionFailure;
import io.ringdaemon.gossip.mesh.wire.Address;
import io.ringdaemon.gossip.mesh.wire.HostNetwork;
import io.ringdaemon.gossip.mesh.wire.Loss;
import io.ringdaemon.gossip.mesh.wire.MeshMetrics;
import io.ringdaemon.gossip.mesh.wire.TextCheck;
import io.ringdaemon.gossip.mesh.wire.Wire;
import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.proto.Hello;
import io.ringdaemon.time.Loop;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The engine that speaks the protocol of hashicorp/memberlist. {@link Swim} decides, this class
 * sends and receives for it.
 *
 * <p>Each process has a name of its own in memberlist, made of the node's name and its start time.
 * So a restarted node can have another address at once. Nodes of other programs are peers with the
 * start time 0. They get messages as they are; {@link PeerMessage} is for ring-daemons.
 *
 * <p><b>Threading:</b> as {@link MeshEngine}. <b>Bounds:</b> 8 MiB of messages that wait for the
 * loop; 1,000 pings for {@link #probe}.
 */
public final class MemberlistEngine implements MeshEngine {
  /** How packets are sent. All nodes of a cluster must do it in the same way. */
  public enum Packets {
    /** Over UDP, as in Serf and Consul. */
    UDP,
    /** Over TCP, as in dskit. */
    TCP
  }

  private static final Logger LOG = LoggerFactory.getLogger(MemberlistEngine.class);

  /** An error of memberlist's protocol has only a text, so other daemons compare this one. */
  private static final Duration STREAM_TIMEOUT = Duration.ofSeconds(2);

  private static final long MAX_WAITING = 8 << 20;
  private static final int MAX_PINGS = 1_000;
  private static final int MAX_DECOMPRESSED = 8 << 20;

  /**
   * Other programs may have forgotten what was removed longer ago. So after such a time without
   * contact, this node's values may contain what the cluster has removed.
   */
  private static final long VALUES_OUTDATED = TimeUnit.MINUTES.toNanos(2);

  /** If the clock advances this much more than the monotonic time, the host was suspended. */
  private static final long SUSPENDED = TimeUnit.SECONDS.toNanos(30);

  private static final int TCP_PACKET = 64 << 10;

  private final PeerMesh.Events mesh;
  private final MeshConfig config;
  private final World world;
  private final PeerTable peers;
  private final RoundTrips roundTrips;
  private final MeshMetrics metrics;
  private final Problems problems;
  private final Packets packets;
  private final NettyTransport transport;
  private final AtomicLong waiting = new AtomicLong(); // bytes for the loop
  private final Map<Long, CompletableFuture<Boolean>> pings = new HashMap<>(); // by sequence
  private final Map<String, Member> reachable = new HashMap<>(); // by name in memberlist
  private final Set<String> foreign = new HashSet<>(); // those of them that are other programs
  private final Map<String, PushPull> joining = new HashMap<>(); // sent and unanswered, by address
  private final LogLimiter logLimiter = new LogLimiter();
  private @Nullable Swim swim;
  private Loop.Timer next = () -> {};
  private long epoch; // what makes the monotonic time one since 1970
  private long heardFromOthers; // when another program last sent something
  private boolean hasOthersValues; // since there is contact
  private boolean stopped;

  /** Creates a mesh with this engine. */
  public static PeerMesh mesh(
      MeshConfig config, World world, Metrics metrics, PeerMemory memory, Packets packets) {
    NettyTransport transport = new NettyTransport(packets == Packets.TCP);
    return new PeerMesh(
        config,
        world,
        metrics,
        memory,
        transport,
        HostNetwork.SYSTEM,
        context -> new MemberlistEngine(context, packets, transport));
  }

  private MemberlistEngine(MeshEngine.Context context, Packets packets, NettyTransport transport) {
    mesh = context.events();
    config = context.config();
    world = context.world();
    peers = context.peers();
    roundTrips = context.roundTrips();
    metrics = context.metrics();
    problems = context.problems();
    this.packets = packets;
    this.transport = transport;
  }

  @Override
  public CompletionStage<Integer> bind(String host, int port) {
    return transport.bind(host, port, new Received());
  }

  @Override
  public void introduce(Address advertised) {
    transport.sender(advertised);
    Alive own =
        new Alive(
            1,
            nameOf(mesh.self().id()),
            Endpoint.of(advertised),
            NodeMeta.encode(config.hello("", advertised)),
            Versions.OURS);
    int room =
        (packets == Packets.UDP ? NettyTransport.UDP_PACKET : TCP_PACKET)
            - PacketCodec.overhead(transport.envelope(), 1);
    epoch = wallTime() - world.nanoTime();
    swim = new Swim(SwimSettings.fast(config.pingInterval()), own, room, world.chance());
  }

  /** The name of a process in memberlist. */
  private static String nameOf(NodeLife id) {
    return Mesh.isOtherProgram(id) ? id.name() : "%s-%08x".formatted(id.name(), (int) id.life());
  }

  @Override
  public void label(String label, boolean any) {
    transport.label(label, any);
  }

  @Override
  public void start(List<String> seeds) {
    follow(swim().start(now()));
    seeds.forEach(seed -> contact(seed, Wire.Delivery.IGNORED));
  }

  @Override
  public void check() {}

  private Swim swim() {
    Swim present = swim;
    if (present == null) {
      throw new IllegalStateException("the mesh hasn't started");
    }
    return present;
  }

  private long wallTime() {
    Instant wall = world.now();
    return TimeUnit.SECONDS.toNanos(wall.getEpochSecond()) + wall.getNano();
  }

  /** The time for {@link Swim}. Never goes back, and goes on while the host is suspended. */
  private long now() {
    long now = world.nanoTime() + epoch;
    long behind = wallTime() - now;
    if (behind <= SUSPENDED) {
      return now;
    }
    epoch += behind;
    return now + behind;
  }

  /** Does what the protocol wants, and plans its next step. */
  private void follow(List<Directive> directives) {
    for (Directive directive : directives) {
      switch (directive) {
        case Directive.Send send -> send(send);
        case Directive.Synchronize synchronize ->
            synchronize
                .with()
                .address()
                .ifPresent(address -> exchange(address, false, Wire.Delivery.IGNORED));
        case Directive.Pinged ping ->
            ping.to().address().ifPresent(to -> roundTrips.onPing(ping.sequence(), to.toString()));
        case Directive.PingOnStream ping -> pingOnStream(ping);
        case Directive.Changed changed -> onChanged(changed.node(), changed.state());
        case Directive.NameConflict conflict -> onNameConflict(conflict);
        case Directive.Refuted _ -> mesh.onSuspected();
      }
    }
    next.cancel();
    if (!stopped) {
      long now = now();
      next =
          world
              .loop()
              .after(Duration.ofNanos(swim().untilNext(now)), () -> follow(swim().advance(now())));
    }
  }

  private void send(Directive.Send send) {
    send.to()
        .address()
        .ifPresent(address ->
            sendPacket(
                address,
                send.messages(),
                send.checksum(),
                Wire.Delivery.of(
                    () -> {},
                    why -> {
                      metrics.dropped(why);
                      if (why == Loss.UNREACHABLE) {
                        onLoop(() -> onNoAnswer(send.to()));
                      }
                    })));
  }

  private void onNoAnswer(Endpoint endpoint) {
    if (mesh.running()) {
      follow(swim().unreachable(endpoint, now()));
    }
  }

  private void sendPacket(
      Address to, List<byte[]> messages, boolean checksum, Wire.Delivery delivery) {
    byte[] packet = PacketCodec.encode(transport.envelope(), messages, checksum);
    metrics.sentBytes.add(packet.length);
    transport.send(to, packet, delivery);
  }

  private void pingOnStream(Directive.PingOnStream directive) {
    long sequence = directive.ping().sequence();
    directive
        .to()
        .address()
        .ifPresent(address ->
            transport.ask(
                address,
                new Single(directive.ping()),
                directive.timeout(),
                new NettyTransport.ReplyHandler() {
                  @Override
                  public void answered(StreamMessage answer) {
                    if (answer instanceof Single(Ack ack) && ack.sequence() == sequence) {
                      onLoop(() -> swim().answeredOnStream(sequence));
                    }
                  }

                  @Override
                  public void failed(String why, boolean refused) {}
                }));
  }

  @Override
  public void contact(String address, Wire.Delivery delivery) {
    Optional<Address> to = Address.canonical(address);
    if (to.isEmpty() || address.equals(mesh.self().address()) || joining.containsKey(address)) {
      delivery.lost(Loss.UNREACHABLE);
      return;
    }
    exchange(to.get(), true, delivery);
  }

  /** Sends all nodes that this one knows to another node, and merges those that it knows. */
  private void exchange(Address to, boolean join, Wire.Delivery delivery) {
    String address = to.toString();
    PushPull request = swim().all(join, now());
    if (join) {
      joining.put(address, request);
    }
    NettyTransport.ReplyHandler answer =
        new NettyTransport.ReplyHandler() {
          @Override
          public void answered(StreamMessage answer) {
            onLoop(() -> {
              joining.remove(address);
              if (answer instanceof PushPull state) {
                delivery.written();
                problems.answered(address);
                merge(state, () -> peerAt(address), true);
              } else {
                String why = answer instanceof Failure failure ? printable(failure.text()) : "?";
                if (answer.equals(Failure.NOT_RUNNING)) {
                  mesh.onUnreachable(address, why);
                } else {
                  mesh.onRefused(address, "refused us: " + why, true);
                }
                delivery.lost(Loss.UNREACHABLE);
              }
            });
          }

          @Override
          public void failed(String why, boolean refused) {
            onLoop(() -> {
              boolean joins = joining.remove(address) != null; // or it was this node itself
              if (joins && refused) {
                mesh.onRefused(address, why, true);
              } else if (joins) {
                mesh.onUnreachable(address, why);
              }
              delivery.lost(Loss.UNREACHABLE);
            });
          }
        };
    addValues(request, complete -> transport.ask(to, complete, STREAM_TIMEOUT, answer));
  }

  /**
   * Adds the values that this node shares, on the I/O thread. Ring-daemons compare their values in
   * another way, so only other programs need them here.
   */
  private void addValues(PushPull nodes, Consumer<PushPull> then) {
    if (!othersHaveRings() || !knowsOthersValues()) {
      then.accept(nodes);
      return;
    }
    Supplier<byte[]> values = mesh.sharedState();
    transport.execute(() ->
        then.accept(new PushPull(nodes.join(), nodes.nodes(), ByteString.copyFrom(values.get()))));
  }

  /** Otherwise this node would bring back what the cluster has removed. */
  private boolean knowsOthersValues() {
    return hasOthersValues && now() - heardFromOthers < VALUES_OUTDATED;
  }

  /** Another program sent something, {@code all}: its whole state. */
  private void heardFromOthers(boolean all) {
    hasOthersValues = all || knowsOthersValues();
    heardFromOthers = now();
  }

  /**
   * Programs with rings use dskit, which sends packets over TCP. Others log what they can't read.
   */
  private boolean othersHaveRings() {
    return packets == Packets.TCP;
  }

  /** {@code complete}: the sender has been in the cluster before, so it knows all values. */
  private void merge(PushPull state, Supplier<NodeLife> sender, boolean complete) {
    follow(swim().merge(state, now()));
    NodeLife from = sender.get();
    boolean fromOther = from.known() ? Mesh.isOtherProgram(from) : !state.userState().isEmpty();
    boolean first = fromOther && complete && !knowsOthersValues();
    if (fromOther) {
      heardFromOthers(complete);
    }
    mesh.deliverState(from, state.userState().toByteArray(), first);
  }

  private NodeLife peerAt(String address) {
    return peers.reachableAt(address).map(Member::peer).orElse(NodeLife.UNKNOWN);
  }

  /** The port of a connection isn't that of the node, so there may be several. */
  private NodeLife peerOn(String host) {
    List<Member> members =
        peers.reachableMembers().stream()
            .filter(member -> member.address().startsWith(host + ":"))
            .toList();
    return members.size() == 1 ? members.getFirst().peer() : NodeLife.UNKNOWN;
  }

  private static String labelText(String label) {
    return label.isEmpty()
        ? "no memberlist.cluster_label"
        : "memberlist.cluster_label \"" + (TextCheck.valid(label) ? label : "?") + "\"";
  }

  private static String printable(String text) {
    return TextCheck.valid(text) ? text : "it gives no reason";
  }

  @Override
  public void send(String address, byte[] message) {
    Optional<Address> to = Address.canonical(address);
    Optional<Member> peer = peers.reachableAt(address);
    if (to.isEmpty() || peer.isEmpty()) {
      return;
    }
    boolean other = Mesh.isOtherProgram(peer.get().peer());
    if (other && !othersHaveRings()) {
      return;
    }
    if (!swim().recognizes(nameOf(peer.get().peer()), now()) || (other && !knowsOthersValues())) {
      metrics.dropped(Loss.UNREACHABLE);
      return;
    }
    ByteString content = ByteString.copyFrom(message);
    User user =
        new User(other ? content : new PeerMessage(nameOf(mesh.self().id()), content).encode());
    Wire.Delivery counted = Wire.Delivery.of(() -> {}, metrics::dropped);
    if (packets == Packets.TCP || user.content().size() < NettyTransport.UDP_PACKET / 2) {
      byte[] packet =
          PacketCodec.encode(transport.envelope(), List.of(MessageCodec.encode(user)), true);
      transport.send(to.get(), packet, counted);
    } else {
      transport.send(to.get(), new Single(user), counted);
    }
  }

  @Override
  public CompletionStage<Boolean> probe(NodeLife peer, String address, Duration timeout) {
    return ping(nameOf(peer), address, timeout);
  }

  /** Earlier versions saved no names, so whoever is at their addresses is unknown. */
  @Override
  public CompletionStage<Boolean> hasName(String address, String name, Duration timeout) {
    return name.isEmpty() ? CompletableFuture.completedFuture(false) : ping(name, address, timeout);
  }

  private CompletionStage<Boolean> ping(String name, String address, Duration timeout) {
    CompletableFuture<Boolean> answer = new CompletableFuture<>();
    Optional<Address> to = Address.canonical(address);
    if (to.isEmpty() || pings.size() >= MAX_PINGS) {
      answer.complete(false);
      return answer;
    }
    long sequence = swim().nextSequence();
    pings.put(sequence, answer);
    Loop.Timer timer = world.loop().after(timeout, () -> answer.complete(false));
    Source source = new Source(Endpoint.of(ownAddress()), nameOf(mesh.self().id()));
    sendPacket(
        to.get(),
        List.of(MessageCodec.encode(new Ping(sequence, name, source))),
        true,
        Wire.Delivery.of(() -> {}, why -> onLoop(() -> answer.complete(false))));
    return answer.whenComplete((answered, never) -> {
      pings.remove(sequence);
      timer.cancel();
    });
  }

  private Address ownAddress() {
    return Address.canonical(mesh.self().address()).orElseThrow();
  }

  @Override
  public CompletionStage<Void> sendGoodbyes(Set<String> addresses) {
    byte[] farewell = MessageCodec.encode(swim().leave(now()));
    List<CompletableFuture<Void>> sent = new ArrayList<>();
    for (String address : addresses) {
      CompletableFuture<Void> one = new CompletableFuture<>();
      sent.add(one);
      sendPacket(
          Address.canonical(address).orElseThrow(),
          List.of(farewell),
          true,
          Wire.Delivery.of(() -> one.complete(null), why -> one.complete(null)));
    }
    return CompletableFuture.allOf(sent.toArray(CompletableFuture<?>[]::new));
  }

  @Override
  public void stop() {
    stopped = true;
    next.cancel();
    List.copyOf(pings.values()).forEach(ping -> ping.complete(false));
  }

  private void onNameConflict(Directive.NameConflict conflict) {
    String name = conflict.ignored().node();
    if (logLimiter.allows(name, world.nanoTime())) {
      LOG.warn(
          "Two nodes have one name, so the second is ignored. peer={} first={} second={}",
          name,
          conflict.known().address().map(Address::toString).orElse("?"),
          conflict.ignored().endpoint().address().map(Address::toString).orElse("?"));
    }
  }

  private void onChanged(Alive node, NodeState state) {
    Optional<Address> address = node.endpoint().address();
    if (!mesh.running() || address.isEmpty() || !TextCheck.valid(node.node())) {
      return;
    }
    Member known = reachable.get(node.node());
    switch (state) {
      case ALIVE -> {
        Hello hello = introduction(node, address.get());
        mesh.onHello(hello, hello.getAddress());
        if (known != null) {
          peers.updateState(known.id(), PeerState.ALIVE);
          return;
        }
        Member member =
            new Member(
                hello.getMemberId(),
                new NodeLife(hello.getName(), hello.getLife()),
                hello.getAddress());
        reachable.put(node.node(), member);
        if (Mesh.isOtherProgram(member.peer())) {
          foreign.add(node.node());
          choosePace();
        }
        List<Member> replaced = mesh.onAdded(member);
        reachable.forEach((name, other) -> {
          if (replaced.contains(other)) {
            onLoop(() -> follow(swim().declareDead(name, now())));
          }
        });
      }
      case SUSPECT -> {
        if (known != null) {
          peers.updateState(known.id(), PeerState.SUSPECT);
        }
      }
      case DEAD, LEFT -> {
        reachable.remove(node.node());
        if (foreign.remove(node.node())) {
          choosePace();
        }
        if (known != null && state == NodeState.LEFT) {
          mesh.onLeft(known.id(), known.address());
        } else if (known != null) {
          mesh.onFailed(known);
        }
      }
    }
  }

  /** The same name may appear at another address later, as another member. */
  private static Hello introduction(Alive node, Address address) {
    return NodeMeta.ringDaemon(node.meta())
        .orElseGet(() ->
            Hello.newBuilder().setName(node.node()).setZone(NodeMeta.zone(node.meta())).build())
        .toBuilder()
        .setMemberId(node.node() + " " + address)
        .setAddress(address.toString())
        .build();
  }

  private boolean admits(StreamMessage.KnownNode known) {
    return known.state().gone()
        || known
            .node()
            .endpoint()
            .address()
            .map(at -> mesh.admits(at.toString(), introduction(known.node(), at).getName()))
            .orElse(true);
  }

  /** Other programs expect slower probes, and more time to refute a suspicion. */
  private void choosePace() {
    SwimSettings usual = packets == Packets.TCP ? SwimSettings.DSKIT : SwimSettings.LAN;
    swim().use(foreign.isEmpty() ? SwimSettings.fast(config.pingInterval()) : usual);
  }

  private void onLoop(Runnable task) {
    world.loop().execute(task);
  }

  private void onMessage(Message message, Endpoint from) {
    if (message instanceof Ack ack) {
      roundTrips.onAnswer(ack.sequence());
    }
    if (message instanceof User user) {
      onUser(user, () -> from.address().map(it -> peerAt(it.toString())).orElse(NodeLife.UNKNOWN));
    } else if (message instanceof Ack ack && pings.containsKey(ack.sequence())) {
      pings.get(ack.sequence()).complete(true);
    } else if (from.address().map(it -> mesh.admits(it.toString(), "")).orElse(true)) {
      follow(swim().received(message, from, now()));
    }
  }

  private void onUser(User user, Supplier<NodeLife> from) {
    Optional<PeerMessage> message = PeerMessage.decode(user.content());
    if (message.isEmpty()) {
      if (othersHaveRings()) {
        heardFromOthers(false);
        mesh.deliverFromOthers(from.get(), user.content().toByteArray());
      }
      return;
    }
    Member sender = reachable.get(message.get().sender());
    if (sender == null) {
      metrics.dropped(Loss.UNREACHABLE);
      return;
    }
    peers.onMessage(sender.id());
    mesh.deliver(sender.peer(), message.get().content().toByteArray());
  }

  /** Handles what arrives. Decodes on the I/O thread, to keep the loop free. */
  private final class Received implements NettyTransport.Receiver {
    @Override
    public void packet(byte[] packet, Endpoint from) {
      metrics.receivedBytes.add(packet.length);
      try {
        Envelope envelope = transport.envelope();
        Envelope.Labelled label =
            Envelope.read(packet, 0, packet.length)
                .orElseThrow(() -> new MalformedValueException("a packet without content"));
        if (!envelope.accepts(label.label())) {
          metrics.dropped("label");
          return;
        }
        PacketCodec.Packet decoded =
            PacketCodec.decode(
                envelope.labelled(label.label()), packet, label.end(), MAX_DECOMPRESSED);
        whenRunning(
            Math.max(packet.length, decoded.decompressed()),
            () -> decoded.messages().forEach(message -> onMessage(message, from)));
      } catch (MalformedValueException e) {
        metrics.dropped("malformed");
      }
    }

    private void whenRunning(int bytes, Runnable task) {
      if (waiting.addAndGet(bytes) > MAX_WAITING) {
        waiting.addAndGet(-bytes);
        metrics.dropped("memory");
        return;
      }
      onLoop(() -> {
        waiting.addAndGet(-bytes);
        if (mesh.running()) {
          task.run();
        }
      });
    }

    @Override
    public void stream(
        StreamMessage message, String host, Consumer<Optional<StreamMessage>> answer) {
      onLoop(() -> {
        if (!mesh.running()) {
          answer.accept(Optional.of(Failure.NOT_RUNNING));
        } else if (message instanceof PushPull state) {
          answer(state, host, answer);
        } else {
          answer.accept(answer(message, host));
        }
      });
    }

    private void answer(PushPull state, String host, Consumer<Optional<StreamMessage>> answer) {
      Optional<String> own =
          joining.entrySet().stream()
              .filter(sent -> sent.getValue().nodes().equals(state.nodes()))
              .map(Map.Entry::getKey)
              .findFirst();
      if (own.isPresent()) {
        joining.remove(own.get());
        mesh.onConnectedToSelf(own.get());
        answer.accept(Optional.empty());
        return;
      }
      if (!state.nodes().stream().allMatch(MemberlistEngine.this::admits)) {
        answer.accept(Optional.empty());
        return;
      }
      swim().adapt(state); // otherwise Serf refuses the answer
      addValues(swim().all(state.join(), now()), complete -> answer.accept(Optional.of(complete)));
      merge(state, () -> peerOn(host), !state.join());
    }

    private Optional<StreamMessage> answer(StreamMessage message, String host) {
      switch (message) {
        case Single(Ping ping) when swim().isSelf(ping.node()) -> {
          return Optional.of(new Single(new Ack(ping.sequence(), ByteString.EMPTY)));
        }
        case Single(User user) -> onUser(user, () -> peerOn(host));
        case OtherCluster(var label) -> {
          metrics.dropped("label");
          mesh.onRefused(host, "has " + labelText(label) + "; this node's differs", true);
        }
        case Single _, PushPull _, Failure _ -> {}
      }
      return Optional.empty();
    }

    @Override
    public void failed(String host, ConnectionFailure failure) {
      metrics.dropped(failure.reason());
      if (!failure.description().isEmpty()) {
        onLoop(() -> mesh.onRefused(host, failure.description(), true));
      }
    }
  }
}
