package io.ringdaemon.daemon.setup;

import io.ringdaemon.daemon.config.ConfigSources;
import io.ringdaemon.daemon.config.DaemonConfig;
import io.ringdaemon.daemon.config.SharedOptions;
import io.ringdaemon.daemon.config.ShorthandFlags;
import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.daemon.local.NettyLoop;
import io.ringdaemon.gossip.mesh.JoinResult;
import io.ringdaemon.gossip.mesh.Mesh;
import io.ringdaemon.gossip.mesh.Peer;
import io.ringdaemon.gossip.mesh.peers.PeerMemory;
import io.ringdaemon.gossip.mesh.scalecube.ScalecubeEngine;
import io.ringdaemon.gossip.replica.Message;
import io.ringdaemon.gossip.wire.MessageCodec;
import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.text.Failures;
import io.ringdaemon.text.Printable;
import io.ringdaemon.time.World;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.logging.LogManager;
import java.util.stream.Collectors;

/**
 * Joins a cluster's mesh as the daemon will, and leaves it again, before anything on this host is
 * changed. It takes no part in a ring. To the other nodes the daemon's start is then a restart.
 */
final class TrialJoin implements Mesh.Listener {
  private static final int ATTEMPTS = 3;
  private static final Duration PAUSE = Duration.ofSeconds(1);
  private static final Duration CALL_TIMEOUT = Duration.ofSeconds(20);

  private static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(10);
  private static final int MAX_ASKED = 5;

  /**
   * Nodes that have sent a message, for which they had to connect to this one. They are daemons:
   * the trial of another host that joins at the same time never sends first.
   */
  private final Set<NodeLife> callers = ConcurrentHashMap.newKeySet();

  private final Map<String, SharedOptions> answers = new ConcurrentSkipListMap<>(); // by name
  private final MessageCodec codec = new MessageCodec(List.of());
  private final NodeSetup node;
  private final World world;
  private final Mesh mesh;
  private final Interruption interruption;

  private TrialJoin(NodeSetup node, World world, Mesh mesh, Interruption interruption) {
    this.node = node;
    this.world = world;
    this.mesh = mesh;
    this.interruption = interruption;
  }

  /**
   * Returns the options that the cluster has now; empty if no daemon tells them. Fails with the
   * reason why the daemon couldn't join, which is temporary if no host answers.
   */
  static Optional<SharedOptions> run(NodeSetup node, Interruption interruption) throws IOException {
    LogManager.getLogManager().reset(); // the mesh's log would repeat the reason
    Path config = Files.createTempFile("ring-daemon", ".yaml");
    Path keys = Files.createTempFile("ring-daemon", ".keys"); // only its owner can read it
    var loop = new NettyLoop(Metrics.noop());
    try {
      Files.writeString(config, node.configuration());
      Files.writeString(keys, node.cluster().secrets().key());
      List<String> options = List.of("memberlist.encryption_keys_file=" + keys);
      DaemonConfig daemon =
          new ConfigSources(Optional.of(config), false, options, ShorthandFlags.NONE)
              .resolve(Map.of());
      var world = new World(Clock.systemUTC(), loop, new SplittableRandom());
      Mesh mesh =
          ScalecubeEngine.mesh(
              daemon.mesh(world.now().toEpochMilli(), ""), world, Metrics.noop(), PeerMemory.NONE);
      try {
        return new TrialJoin(node, world, mesh, interruption).join();
      } finally {
        mesh.leave().toCompletableFuture().join();
      }
    } catch (CompletionException failed) {
      throw refused(String.valueOf(Failures.unwrapped(failed).getMessage()));
    } finally {
      loop.stop();
      Files.delete(config);
      Files.delete(keys);
    }
  }

  private Optional<SharedOptions> join() {
    mesh.start(this).toCompletableFuture().join();
    contactSeeds();
    if (!interruption.await(CALL_TIMEOUT, () -> !callers.isEmpty())) {
      refuseTakenName();
      List<Peer> peers = mesh.peers(); // empty if the port is closed; only trials have no HTTP
      if (!peers.isEmpty() && peers.stream().allMatch(peer -> peer.httpAddress().isEmpty())) {
        throw notYet("Only hosts that are joining too have answered.");
      }
      throw refused(
          "the other hosts can't connect to %s. Open TCP port %d on this host, or choose another address with --address."
              .formatted(node.address(), node.address().port()));
    }
    interruption.pause(PAUSE); // for the rest of the members
    refuseTakenName();
    return askForOptions();
  }

  private Optional<SharedOptions> askForOptions() {
    var question = new Message.Direct(SharedOptions.TOPIC, new byte[0]);
    byte[] bytes = codec.encode(question, world.now());
    if (!interruption.await(
        ANSWER_TIMEOUT,
        () -> {
          callers.forEach(daemon -> mesh.send(daemon, bytes));
          return !answers.isEmpty();
        })) {
      return Optional.empty();
    }
    var _ = interruption.await(PAUSE, () -> answers.size() >= callers.size());
    if (answers.values().stream().map(it -> Set.copyOf(it.voters())).distinct().count() > 1) {
      throw refused(
          answers.entrySet().stream()
              .map(answer -> answer.getKey() + " has " + answer.getValue().voters())
              .collect(
                  Collectors.joining(
                      ", ",
                      "the hosts have different voters: ",
                      ". If they are being changed, try again. Otherwise give all the same list.")));
    }
    boolean signIn = answers.values().stream().anyMatch(SharedOptions::readersSignIn);
    return answers.values().stream().findFirst().map(options -> options.withSignIn(signIn));
  }

  private void contactSeeds() {
    List<String> seeds =
        node.cluster().seeds().stream()
            .filter(it -> !HostAddresses.standsFor(it, node.address()))
            .toList();
    if (seeds.isEmpty()) {
      throw refused("the token names no host but this one. Run this on another host.");
    }
    Map<String, JoinResult> results = Map.of();
    for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
      results = mesh.join(seeds).toCompletableFuture().join();
      if (results.containsValue(JoinResult.ANSWERED)) {
        return;
      }
      interruption.pause(PAUSE);
    }
    results.forEach((seed, result) -> {
      if (result.kind() == JoinResult.Kind.EXCLUDED) {
        throw otherKey(seed);
      }
    });
    throw notYet(
        results.entrySet().stream()
            .map(result -> result.getKey() + " (" + result.getValue().reason() + ")")
            .collect(Collectors.joining(", ", "Tried ", ".")));
  }

  private void refuseTakenName() {
    for (Peer peer : mesh.peers()) {
      if (peer.state().reachable()
          && peer.id().name().equals(node.name())
          && !peer.address().equals(mesh.self().address())) {
        throw nameTaken(peer.address(), node.name());
      }
    }
  }

  static CommandFailure otherKey(String seed) {
    return refused(
        "the host at %s has another key or label: the token is of another cluster, or outdated. There, run: ring-daemon init --print-token"
            .formatted(seed));
  }

  static CommandFailure nameTaken(String address, String name) {
    return refused(
        "the host at %s already has the name %s. Choose another with --node-name=NAME."
            .formatted(address, name));
  }

  static CommandFailure notYet(String detail) {
    return new CommandFailure(
        ExitCode.NO,
        Printable.text(
            "Can't join: no host answers. Does one of them run, and is its TCP port open? "
                + detail),
        true);
  }

  private static CommandFailure refused(String why) {
    return new CommandFailure(ExitCode.NO, Printable.text("Can't join: " + why));
  }

  @Override
  public void peerChanged(Peer peer) {}

  @Override
  public void received(NodeLife from, byte[] message) {
    if (callers.size() < MAX_ASKED) {
      callers.add(from);
    }
    try {
      if (callers.contains(from)
          && codec.decode(message) instanceof Message.Direct direct
          && direct.topic().equals(SharedOptions.TOPIC)) {
        SharedOptions.decode(direct.body()).ifPresent(options -> answers.put(from.name(), options));
      }
    } catch (MalformedValueException ofALaterRelease) {
      // A trial reads only the answer to its question, and ignores other messages.
    }
  }
}
