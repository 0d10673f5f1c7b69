package io.ringdaemon.daemon.setup;

import io.ringdaemon.daemon.config.ConfigSources;
import io.ringdaemon.daemon.config.DaemonConfig;
import io.ringdaemon.daemon.config.ShorthandFlags;
import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.daemon.local.NettyLoop;
import io.ringdaemon.gossip.mesh.Mesh;
import io.ringdaemon.gossip.mesh.Peer;
import io.ringdaemon.gossip.mesh.peers.PeerMemory;
import io.ringdaemon.gossip.mesh.scalecube.ScalecubeEngine;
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
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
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

  /** Completes when another node has sent a message, for which it had to connect to this one. */
  private final CompletableFuture<Boolean> called = new CompletableFuture<>();

  private final NodeSetup node;
  private final Mesh mesh;

  private TrialJoin(NodeSetup node, Mesh mesh) {
    this.node = node;
    this.mesh = mesh;
  }

  /** Fails with the reason why the daemon couldn't join. */
  static void run(NodeSetup node) throws IOException {
    LogManager.getLogManager().reset(); // the mesh's log would repeat the reason
    Path config = Files.createTempFile("ring-daemon", ".yaml");
    Path keys = Files.createTempFile("ring-daemon", ".keys"); // only its owner can read it
    keys.toFile().deleteOnExit(); // after Ctrl-C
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
        new TrialJoin(node, mesh).join();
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

  private void join() {
    mesh.start(this).toCompletableFuture().join();
    contactSeeds();
    if (!called.completeOnTimeout(false, CALL_TIMEOUT.toSeconds(), TimeUnit.SECONDS).join()) {
      refuseTakenName();
      throw refused(
          "the other hosts can't connect to %s. Open TCP port %d on this host, or choose another address with --address."
              .formatted(node.address(), node.address().port()));
    }
    LockSupport.parkNanos(PAUSE.toNanos()); // for the rest of the members
    refuseTakenName();
  }

  private void contactSeeds() {
    List<String> seeds =
        node.cluster().seeds().stream()
            .filter(it -> !it.equals(node.address().toString()))
            .toList();
    if (seeds.isEmpty()) {
      throw refused("the token names no host but this one. Run this on another host.");
    }
    Map<String, String> answers = Map.of();
    for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
      answers = mesh.join(seeds).toCompletableFuture().join();
      if (answers.containsValue("")) {
        return;
      }
      LockSupport.parkNanos(PAUSE.toNanos());
    }
    answers.forEach(
        (seed, why) -> {
          if (why.contains("encrypt") || why.contains("belongs to cluster")) {
            throw refused(
                "the host at %s has another key or label: the token is of another cluster, or outdated. There, run: ring-daemon init --print-token"
                    .formatted(seed));
          }
        });
    throw refused(
        answers.entrySet().stream()
            .map(answer -> answer.getKey() + " (" + answer.getValue() + ")")
            .collect(
                Collectors.joining(
                    ", ",
                    "no host answers. Does the first one run, and is its TCP port open? Tried ",
                    ".")));
  }

  private void refuseTakenName() {
    for (Peer peer : mesh.peers()) {
      if (peer.state().reachable()
          && peer.id().name().equals(node.name())
          && !peer.address().equals(mesh.self().address())) {
        throw refused(
            "the host at %s already has the name %s. Choose another with --node-name=NAME."
                .formatted(peer.address(), node.name()));
      }
    }
  }

  private static CommandFailure refused(String why) {
    return new CommandFailure(ExitCode.NO, Printable.text("Can't join: " + why));
  }

  @Override
  public void peerChanged(Peer peer) {}

  @Override
  public void received(NodeLife from, byte[] message) {
    called.complete(true);
  }
}
