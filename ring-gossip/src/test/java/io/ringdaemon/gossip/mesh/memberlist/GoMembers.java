package io.ringdaemon.gossip.mesh.memberlist;

import io.ringdaemon.Stalls;
import io.ringdaemon.gossip.mesh.Mesh;
import io.ringdaemon.gossip.mesh.PeerState;
import io.ringdaemon.gossip.mesh.RealNode;
import io.ringdaemon.gossip.mesh.TestLoop;
import io.ringdaemon.gossip.mesh.memberlist.MemberlistEngine.Packets;
import io.ringdaemon.gossip.mesh.peers.MeshConfig.Security;
import io.ringdaemon.gossip.mesh.peers.PeerMemory;
import io.ringdaemon.gossip.mesh.peers.TestMeshConfig;
import io.ringdaemon.gossip.mesh.security.Protection;
import io.ringdaemon.gossip.mesh.security.SharedKeys;
import io.ringdaemon.gossip.store.GossipConfig;
import io.ringdaemon.gossip.store.GossipKvStore;
import io.ringdaemon.kv.Key;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.InstanceState;
import io.ringdaemon.model.RingCodec;
import io.ringdaemon.model.RingDesc;
import io.ringdaemon.time.World;
import io.ringdaemon.token.Tokens;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Our nodes in one cluster with members by the Go libraries, over both transports. Run by
 * scripts/dev/interop/run with the program in scripts/dev/interop/checker/member as argument. Fails
 * at the first promise that isn't kept.
 */
final class GoMembers {
  private static final Duration SOON = Duration.ofSeconds(30);

  /**
   * When joins overlap, gossip can miss a node. A push/pull repairs that, and a Go member begins
   * its first one up to a minute after its start.
   */
  private static final Duration AFTER_PUSH_PULL = Duration.ofMinutes(3);

  private static final String KEY = "MDEyMzQ1Njc4OWFiY2RlZg==";

  /** A process of the Go program. */
  private static final class GoMember implements AutoCloseable {
    private static final Pattern PORT = Pattern.compile("\"port\":(\\d+)");
    private static final Pattern MEMBERS = Pattern.compile("\"members\":\\[([^]]*)]");
    private final Process process;
    private volatile String seen = "";

    private GoMember(String program, Packets packets, String name, int join, String... more)
        throws IOException {
      List<String> command = new ArrayList<>(List.of(program, "-name", name, "-label", "interop"));
      if (packets == Packets.UDP) {
        command.addAll(List.of("-udp", "-key", KEY));
      }
      if (join > 0) {
        command.addAll(List.of("-join", "127.0.0.1:" + join));
      }
      command.addAll(List.of(more));
      Path log = Path.of(System.getProperty("java.io.tmpdir"), "go-member-" + name + ".log");
      process = new ProcessBuilder(command).redirectError(log.toFile()).start();
      Thread reader = new Thread(this::read, "go-member-" + name);
      reader.setDaemon(true);
      reader.start();
      RealNode.await(name + " starts", SOON, () -> !seen.isEmpty());
    }

    private void read() {
      try (BufferedReader lines =
          new BufferedReader(
              new InputStreamReader(process.getInputStream(), StandardCharsets.UTF_8))) {
        for (String line = lines.readLine(); line != null; line = lines.readLine()) {
          seen = line;
        }
      } catch (IOException e) {
        seen = "ended";
      }
    }

    private int port() {
      Matcher port = PORT.matcher(seen);
      return port.find() ? Integer.parseInt(port.group(1)) : 0;
    }

    /** Names without what ring-daemons add to theirs. */
    private Set<String> members() {
      Set<String> names = new TreeSet<>();
      Matcher members = MEMBERS.matcher(seen);
      if (members.find()) {
        for (String name : members.group(1).split(",", -1)) {
          names.add(name.replace("\"", "").replaceFirst("-[0-9a-f]{8}$", ""));
        }
      }
      return names;
    }

    private void leave() throws IOException {
      process.getOutputStream().close();
    }

    private void kill() {
      process.destroyForcibly();
    }

    @Override
    public void close() {
      kill();
    }
  }

  private final String program;
  private final Packets packets;
  private final Protection protection;

  private GoMembers(String program, Packets packets, Protection protection) {
    this.program = program;
    this.packets = packets;
    this.protection = protection;
  }

  public static void main(String[] args) throws Exception {
    Path keys = Files.createTempFile("keys", "");
    try {
      Files.writeString(keys, KEY);
      new GoMembers(args[0], Packets.TCP, new Protection.None()).run();
      new GoMembers(args[0], Packets.UDP, new SharedKeys(keys)).run();
      new GoMembers(args[0], Packets.TCP, new Protection.None()).shareRing();
    } finally {
      Files.delete(keys);
    }
    System.exit(0); // threads of libraries may still run
  }

  private void run() throws Exception {
    try (GoMember go1 = new GoMember(program, packets, "go1", 0);
        RealNode a = node("a", go1.port());
        RealNode b = node("b", a.port());
        GoMember go2 = new GoMember(program, packets, "go2", b.port())) {
      Set<String> all = Set.of("a", "b", "go1", "go2");
      Stalls.repeatIfStalled(
          Duration.ofMillis(300),
          () -> {
            say(
                "all see all",
                () ->
                    go1.members().equals(all)
                        && go2.members().equals(all)
                        && a.in(PeerState.ALIVE).equals(Set.of("b", "go1", "go2"))
                        && b.in(PeerState.ALIVE).equals(Set.of("a", "go1", "go2")),
                AFTER_PUSH_PULL);
            long before = suspicions(a) + suspicions(b);
            long since = System.nanoTime();
            say(
                "nobody is suspected for 30 s",
                () -> {
                  if (suspicions(a) + suspicions(b) != before
                      || !go1.members().equals(all)
                      || !go2.members().equals(all)) {
                    throw new AssertionError("somebody was suspected");
                  }
                  return System.nanoTime() - since > Duration.ofSeconds(30).toNanos();
                },
                Duration.ofMinutes(1));
          });
      b.mesh.leave();
      say("our goodbye is understood", () -> go2.members().equals(Set.of("a", "go1", "go2")), SOON);
      go2.leave();
      say("a Go member's goodbye is understood", () -> a.in(PeerState.LEFT).contains("go2"), SOON);
      go1.kill();
      say(
          "a killed Go member is dead",
          () -> a.in(PeerState.DEAD).equals(Set.of("go1")),
          Duration.ofSeconds(60));
    }
  }

  /** Not all changes, because a listener hears of a new peer a moment after the table shows it. */
  private static long suspicions(RealNode node) {
    return node.seen.changes.stream().filter(peer -> peer.state() != PeerState.ALIVE).count();
  }

  /** One ring, with an instance of dskit and one of ours. */
  private void shareRing() throws Exception {
    Key<RingDesc> key = new Key<>("collectors/ring", RingCodec.INSTANCE);
    InstanceDesc ours =
        InstanceDesc.of("ours", "127.0.0.1:1", "")
            .withState(InstanceState.ACTIVE)
            .withTokens(Tokens.of(7, 700));
    AtomicReference<RingDesc> ring = new AtomicReference<>(RingDesc.EMPTY);
    try (TestLoop loop = new TestLoop();
        GoMember go1 = new GoMember(program, packets, "go1", 0, "-ring", key.name());
        GoMember go2 = new GoMember(program, packets, "go2", go1.port(), "-ring", key.name())) {
      World world = loop.world(1);
      Mesh mesh =
          MemberlistEngine.mesh(
              config("a", go1.port()).build(), world, Metrics.noop(), PeerMemory.NONE, packets);
      GossipKvStore store =
          new GossipKvStore(
              world, mesh, GossipConfig.DEFAULTS, List.of(RingCodec.INSTANCE), Metrics.noop());
      store.start().toCompletableFuture().get(10, TimeUnit.SECONDS);
      loop.execute(() -> store.watch(key, ring::set));
      say("we see dskit's instances", () -> active(ring.get()).equals(Set.of("go1", "go2")), SOON);
      loop.execute(() ->
          store.cas(key, now -> now.with(ours.withTimestamp(world.now().getEpochSecond(), 0))));
      say(
          "dskit sees our instance",
          () -> go1.seen.contains("\"ours\":\"ACTIVE\"") && go2.seen.contains("\"ours\""),
          SOON);
      go2.leave();
      say("we see that an instance left", () -> !active(ring.get()).contains("go2"), SOON);
      loop.execute(() -> store.cas(key, now -> now.without("ours")));
      say("dskit sees that ours left", () -> !go1.seen.contains("\"ours\""), SOON);
      InstanceDesc ghost =
          InstanceDesc.of("ghost", "127.0.0.1:2", "").withState(InstanceState.ACTIVE);
      loop.execute(() ->
          store.cas(
              key, now -> now.with(ghost.withTimestamp(world.now().getEpochSecond() * 2, 0))));
      say("dskit sees a ghost from the future", () -> go1.seen.contains("\"ghost\""), SOON);
      loop.execute(() -> store.cas(key, now -> now.without("ghost")));
      say("the ghost is gone there, too", () -> !go1.seen.contains("\"ghost\""), SOON);
      loop.execute(() ->
          store.cas(
              key,
              now -> now.with(ghost.withTimestamp(now.timestampFor("ghost", world.now()), 0))));
      say("its name can be used again", () -> go1.seen.contains("\"ghost\""), SOON);
      store.stop().toCompletableFuture().get(10, TimeUnit.SECONDS);
    }
  }

  private static Set<String> active(RingDesc ring) {
    return ring.instances().stream()
        .filter(instance -> instance.state() == InstanceState.ACTIVE)
        .map(InstanceDesc::id)
        .collect(Collectors.toSet());
  }

  private TestMeshConfig config(String name, int join) {
    return TestMeshConfig.of(name, System.currentTimeMillis(), "127.0.0.1", 0)
        .withClusterLabel("interop")
        .withSecurity(new Security(false, protection))
        .withSeeds(List.of("127.0.0.1:" + join));
  }

  private RealNode node(String name, int join) {
    RealNode.Engine engine =
        (config, world, metrics, memory) ->
            MemberlistEngine.mesh(config, world, metrics, memory, packets);
    return new RealNode(engine, config(name, join)).start();
  }

  private void say(String what, BooleanSupplier holds, Duration limit) {
    Duration took = RealNode.await(packets + ": " + what, limit, holds);
    System.out.println(packets + ": " + what + ", after " + took.toMillis() + " ms");
  }
}
