package io.ringdaemon.gossip.bench;

import io.ringdaemon.election.LeaderRecordCodec;
import io.ringdaemon.gossip.mesh.Mesh;
import io.ringdaemon.gossip.mesh.TestLoop;
import io.ringdaemon.gossip.mesh.scalecube.link.NettyWire;
import io.ringdaemon.gossip.mesh.scalecube.link.SealedWire;
import io.ringdaemon.gossip.mesh.security.PeerCheck;
import io.ringdaemon.gossip.mesh.security.SharedKeys;
import io.ringdaemon.gossip.mesh.wire.Wire;
import io.ringdaemon.gossip.replica.Directive;
import io.ringdaemon.gossip.replica.GoneProcesses;
import io.ringdaemon.gossip.replica.Message;
import io.ringdaemon.gossip.replica.Replica;
import io.ringdaemon.gossip.replica.Update;
import io.ringdaemon.gossip.wire.MessageCodec;
import io.ringdaemon.gossip.wire.SnappyBlock;
import io.ringdaemon.internal.MeshState;
import io.ringdaemon.internal.ProtocolLevel;
import io.ringdaemon.internal.StoreOption;
import io.ringdaemon.job.JobCodec;
import io.ringdaemon.kv.Codec;
import io.ringdaemon.kv.Hashes;
import io.ringdaemon.kv.Key;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.InstanceState;
import io.ringdaemon.model.RingCodec;
import io.ringdaemon.model.RingDesc;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.proto.Hello;
import io.ringdaemon.proto.SwimRecord;
import io.ringdaemon.proto.SwimSync;
import io.ringdaemon.time.PeriodicTask;
import io.ringdaemon.time.World;
import io.ringdaemon.token.Tokens;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Simulates the other hosts of a large cluster, so that one real daemon can be measured among them.
 * Connections, encryption and state exchanges are the real ones, from one shared {@link Replica}.
 * Who calls the daemon, and when, is a model of hosts that run the daemon's own release. Further
 * daemons are answered and pinged, and get the news of each other.
 *
 * <p>Arguments: the file with the keys, the cluster label, the port, the number of hosts, their
 * tokens, and for a ring in etcd or Consul the file to write its value to. It prints one line of
 * JSON when it listens, and one for each line of input: {@code join} adds a host first, anything
 * else only asks. It ends with its input. scripts/dev/benchmarks/scale runs it.
 */
public final class FakeHosts {
  private static final Key<RingDesc> RING = new Key<>("collectors/default", RingCodec.INSTANCE);
  private static final List<Codec<?>> CODECS =
      List.of(RingCodec.INSTANCE, LeaderRecordCodec.INSTANCE, JobCodec.INSTANCE);
  private static final Duration PING_INTERVAL = Duration.ofMillis(500);
  private static final Duration GOSSIP_INTERVAL = Duration.ofMillis(200);
  private static final Duration COMPARE_AFTER_CHANGE = Duration.ofSeconds(30);
  private static final Duration IDLE = Duration.ofSeconds(15);
  private static final int EXCHANGES_WITH_NEWCOMER = 8;

  private final TestLoop loop = new TestLoop();
  private final World world = loop.world(7);
  private final Wire wire =
      new SealedWire(new NettyWire(loop, PeerCheck.ANYBODY), new SecureRandom());
  private final MessageCodec codec = new MessageCodec(CODECS);
  private final Replica replica =
      new Replica(
          new Replica.Retention(Duration.ofDays(2), 10_000),
          CODECS,
          () -> new GoneProcesses(List.of(), 0));
  private final List<FakeHost> hosts = new ArrayList<>();
  private final Map<String, FakeHost> byAddress = new HashMap<>();
  private final LongAdder sentByDaemon = new LongAdder();
  private final LongAdder receivedByDaemon = new LongAdder();
  private final String label;
  private final int port;
  private final int tokens;
  private Hello daemon = Hello.getDefaultInstance(); // until it calls
  private final Map<String, SwimRecord> daemons = new HashMap<>(); // by member ID

  private long changedAt;
  private long pingIntervals;
  private int comparing; // the index of the host that compares with the daemon
  private int mostConnections;
  private int falseSuspicions;

  private FakeHosts(Path keys, String label, int port, int tokens) {
    this.label = label;
    this.port = port;
    this.tokens = tokens;
    wire.use(new SharedKeys(keys).load());
  }

  public static void main(String[] args) throws IOException {
    FakeHosts all =
        new FakeHosts(
            Path.of(args[0]), args[1], Integer.parseInt(args[2]), Integer.parseInt(args[4]));
    long anHourAgo = System.currentTimeMillis() - Duration.ofHours(1).toMillis();
    List<InstanceDesc> entries = new ArrayList<>();
    for (int i = 0; i < Integer.parseInt(args[3]); i++) {
      FakeHost host = all.listen(anHourAgo);
      all.add(host);
      entries.add(all.entry(host));
    }
    if (args.length > 5) {
      Files.write(Path.of(args[5]), all.storedRing(entries));
      entries.clear();
    }
    all.answer(
        () -> all.replica.accept(RING, RingDesc.of(entries), all.world.now().minusSeconds(600)));
    BufferedReader input =
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (String line = input.readLine(); line != null; line = input.readLine()) {
      Optional<FakeHost> newcomer =
          line.equals("join")
              ? Optional.of(all.listen(System.currentTimeMillis()))
              : Optional.empty();
      all.answer(() -> newcomer.ifPresent(all::join));
    }
    System.exit(0);
  }

  /** Runs a command on the loop, and prints the figures. */
  private void answer(Runnable command) {
    CompletableFuture.runAsync(command, loop).join();
    System.out.println(CompletableFuture.supplyAsync(this::figures, loop).join());
  }

  private String figures() {
    return "{\"mostConnections\":%d,\"sent\":%d,\"received\":%d,\"falseSuspicions\":%d}"
        .formatted(mostConnections, sentByDaemon.sum(), receivedByDaemon.sum(), falseSuspicions);
  }

  private FakeHost listen(long life) {
    Hello.Builder common = Wire.hello().setClusterLabel(label).setLife(life).setRelease("fake");
    FakeHost host = new FakeHost(this, world, wire, hosts.size(), common, port);
    host.bind(wire, port).toCompletableFuture().join();
    return host;
  }

  private void add(FakeHost host) {
    hosts.add(host);
    byAddress.put(host.hello.getAddress(), host);
  }

  /** No token is very low, so that the real daemon is the one to lead. */
  private InstanceDesc entry(FakeHost host) {
    long lowest = Math.min(1L << 30, (20L << 32) / tokens);
    long second = host.id().life() / 1_000;
    return InstanceDesc.of(host.id().name(), host.hello.getHttpAddress(), "")
        .withState(InstanceState.ACTIVE)
        .withTokens(
            Tokens.ofInts(
                world
                    .chance()
                    .longs(lowest, 1L << 32)
                    .distinct()
                    .limit(tokens)
                    .mapToInt(it -> (int) it)))
        .withRegistered(second)
        .withVersions(Map.of(InstanceDesc.RING_DAEMON, ProtocolLevel.latest().number()))
        .withOrigin(new InstanceDesc.Origin(host.id(), ""))
        .withTimestamp(second, 1);
  }

  /**
   * As hosts with the options of {@code init --store} have just written it. They never write again.
   */
  private byte[] storedRing(List<InstanceDesc> entries) {
    Map<Long, Long> versions =
        new HashMap<>(Map.of(InstanceDesc.RING_DAEMON, ProtocolLevel.latest().number()));
    versions.putAll(StoreOption.announcement(Set.of(StoreOption.values())));
    versions.putAll(
        Map.of(
            MeshState.COMPONENT,
            MeshState.CONNECTED,
            InstanceDesc.KEY_HASH,
            1L,
            InstanceDesc.REPLICATION,
            6L,
            InstanceDesc.LEADER_POLICY,
            1L));
    long fresh = world.now().plusSeconds(50).getEpochSecond(); // until a slow daemon renews them

    return SnappyBlock.compress(
        RingCodec.INSTANCE.encode(
            RingDesc.of(
                entries.stream()
                    .map(it -> it.withVersions(versions).withTimestamp(fresh, 1))
                    .toList())));
  }

  private void join(FakeHost host) {
    add(host);
    fromSomeHosts(other -> other.sendRumor(host.record(fewCalls())));
    hearOfDaemon(host, !fewCalls());
    Message updates =
        new Message.Updates(List.of(new Update<>(RING, RingDesc.of(List.of(entry(host))))));
    loop.after(GOSSIP_INTERVAL, () -> onGossip(host, codec.encode(updates, world.now())));
  }

  /** Whether the hosts follow the rules of large clusters. */
  private boolean fewCalls() {
    return hosts.size() > Mesh.MAX_SMALL_CLUSTER;
  }

  /**
   * The first connection is that to a seed. The news then reaches three times more in each round.
   */
  void onConnection(FakeHost seed, Hello caller) {
    if (!daemons.containsKey(caller.getMemberId())) {
      spread(SwimRecord.newBuilder().setMember(FakeHost.member(caller)).build());
    }
    if (daemon.getAddress().isEmpty()) {
      daemon = caller;
      for (FakeHost host : hosts) {
        double rounds = 1 + Math.log(1 + world.chance().nextInt(hosts.size())) / Math.log(3);
        loop.after(
            Duration.ofNanos((long) (rounds * GOSSIP_INTERVAL.toNanos())),
            () -> hearOfDaemon(host, host == seed || !fewCalls()));
      }
      PeriodicTask.start(world, PING_INTERVAL, 0, this::everyPingInterval);
    }
    mostConnections =
        Math.max(mostConnections, hosts.stream().mapToInt(FakeHost::connections).sum());
  }

  /** A call that isn't answered is repeated when the next table of members arrives. */
  private void hearOfDaemon(FakeHost host, boolean calls) {
    if (!calls) {
      onMet(host);
    } else if (!host.hasMet()) {
      host.call(daemon);
      loop.after(
          Duration.ofMillis(10_000 + world.chance().nextInt(10_000)),
          () -> hearOfDaemon(host, true));
    }
  }

  void onMet(FakeHost host) {
    if (host.meet()
        && (!fewCalls() || world.chance().nextInt(hosts.size()) < EXCHANGES_WITH_NEWCOMER)) {
      follow(host, replica.exchange(host.id(), world.nanoTime()));
    }
  }

  /** Each host pings a random peer, and after a change compares four times with one. One is hit. */
  private void everyPingInterval() {
    liveDaemons()
        .forEach(it ->
            Optional.of(any())
                .filter(FakeHost::hasMet)
                .ifPresent(host -> host.turnTo(it.getMember().getAddress()).ping()));
    comparing = pingIntervals++ % 4 == 0 ? world.chance().nextInt(hosts.size()) : comparing;
    FakeHost host = hosts.get(comparing);
    if (host.hasMet() && world.nanoTime() - changedAt < COMPARE_AFTER_CHANGE.toNanos()) {
      follow(host, replica.compare(host.id()));
    }
    if (fewCalls()) {
      hosts.forEach(each -> each.closeIdle(IDLE));
    }
  }

  /** The replica knows the daemon by the name of the host that talks to it. */
  void onGossip(FakeHost host, byte[] bytes) {
    Message message = codec.decode(bytes);
    if (message instanceof Message.Direct) {
      return;
    }
    NodeLife daemonHere = host.id();
    List<Directive> todo =
        replica.onMessage(
            daemonHere, message, new Replica.EventTime(world.now(), world.nanoTime()));
    follow(host, todo);
    if (todo.stream().anyMatch(Directive.NotifyWatchers.class::isInstance)) {
      changedAt = world.nanoTime();
      fromSomeHosts(other -> other.sendGossip(bytes));
    }
  }

  /** Gossip reaches each node about ln N + 1 times, the one that began it too. */
  private void fromSomeHosts(Consumer<FakeHost> send) {
    for (int i = 0; i < 1 + Math.log(hosts.size()); i++) {
      send.accept(any());
    }
  }

  private void follow(FakeHost host, List<Directive> todo) {
    for (Directive directive : todo) {
      if (directive instanceof Directive.Send send) {
        host.sendGossip(codec.encode(send.message(), world.now()));
      }
    }
  }

  void onRecord(SwimRecord record) {
    SwimRecord known = daemons.get(record.getMember().getId());
    if (known != null) {
      if (Comparator.comparingInt(SwimRecord::getIncarnation)
              .thenComparing(SwimRecord::getStatus)
              .compare(record, known)
          > 0) {
        spread(record);
      }
    } else if (record.getStatus() == SwimRecord.Status.SUSPECT) {
      hostAt(record.getMember().getAddress())
          .filter(host -> host.refute(record))
          .ifPresent(host -> falseSuspicions++);
    }
  }

  /** A message to this daemon has failed. Any thread. */
  void suspect(String address) {
    loop.execute(() ->
        liveDaemons()
            .filter(it -> it.getMember().getAddress().equals(address))
            .findAny()
            .ifPresent(
                it -> onRecord(it.toBuilder().setStatus(SwimRecord.Status.SUSPECT).build())));
  }

  private void spread(SwimRecord ofDaemon) {
    daemons.put(ofDaemon.getMember().getId(), ofDaemon);
    if (daemons.size() > 1) {
      loop.after(
          GOSSIP_INTERVAL,
          () ->
              liveDaemons()
                  .forEach(it -> any().turnTo(it.getMember().getAddress()).sendRumor(ofDaemon)));
    }
  }

  private Stream<SwimRecord> liveDaemons() {
    return daemons.values().stream().filter(it -> it.getStatus() != SwimRecord.Status.DEAD);
  }

  SwimSync table() {
    SwimSync.Builder table = SwimSync.newBuilder();
    hosts.forEach(host -> table.addRecords(host.record(true)));
    liveDaemons().forEach(table::addRecords);
    return table.build();
  }

  /** As docs/dev/formats.md defines {@code members_digest}. */
  long digest() {
    return table().getRecordsList().stream()
        .mapToLong(record ->
            Hashes.mixed(
                Hashes.fnv64(record.getMember().getId().getBytes(StandardCharsets.UTF_8))
                    + record.getIncarnation()))
        .sum();
  }

  Optional<FakeHost> hostAt(String address) {
    return Optional.ofNullable(byAddress.get(address));
  }

  String daemonAddress() {
    return daemon.getAddress();
  }

  /** Counts bytes from the daemon and to it. Any thread. */
  void count(int sent, int received) {
    sentByDaemon.add(sent);
    receivedByDaemon.add(received);
  }

  private FakeHost any() {
    return hosts.get(world.chance().nextInt(hosts.size()));
  }
}
