package io.ringdaemon.daemon.warnings;

import io.ringdaemon.daemon.node.NodeContext;
import io.ringdaemon.daemon.node.OtherDaemons;
import io.ringdaemon.daemon.runtime.RingRuntime;
import io.ringdaemon.gossip.mesh.Peer;
import io.ringdaemon.gossip.replica.Message.Summary;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.time.PeriodicTask;
import io.ringdaemon.time.World;
import io.ringdaemon.web.DaemonState;
import io.ringdaemon.web.Feature;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.ProblemCode;
import io.ringdaemon.web.http.Router;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * Reports when two daemons lead one ring in etcd or Consul. That needs no help from the store, so
 * it also notices a second store that can't be told from the first. A leader tells its peers in
 * turn that it leads, and tells a rival each second (docs/dev/formats.md, "Leaders in a store").
 *
 * <p><b>Threading:</b> confined to the loop, except {@link #summary}. <b>Bounds:</b> one rival for
 * each ring.
 */
public final class RivalLeaders implements Feature {
  private static final String TOPIC = "store-leader";
  private static final Duration INTERVAL = Duration.ofSeconds(1);
  private static final Duration PAUSE = Duration.ofSeconds(5);
  private static final int MAX_TOLD = 4;

  /** An ordinary change of the leader is over long before. */
  private static final Duration PATIENCE = Duration.ofSeconds(10);

  /** After this time without its word, a daemon is no longer a rival. */
  private static final Duration MAX_SILENCE = Duration.ofSeconds(7);

  /** {@code leads}: whether this daemon does. */
  public record Watched(String name, String key, BooleanSupplier leads) {}

  private record Rival(NodeLife node, long firstHeard, long lastHeard) {}

  private final World world;
  private final OtherDaemons others;
  private final List<Watched> rings;
  private final OtherDaemons.Turns turns = new OtherDaemons.Turns();
  private final Map<String, Rival> rivals = new HashMap<>(); // by the ring's name
  private volatile List<Finding> findings = List.of();

  public RivalLeaders(World world, OtherDaemons others, List<Watched> rings) {
    this.world = world;
    this.others = others;
    this.rings = rings;
    others.receive(TOPIC, this::onLeader);
    if (!rings.isEmpty()) {
      var _ = PeriodicTask.startOnBeat(world.loop(), INTERVAL, this::check);
    }
  }

  /** On the loop. */
  public static Feature start(NodeContext node, Collection<RingRuntime> rings) {
    return new RivalLeaders(
        node.world(),
        OtherDaemons.of(node),
        rings.stream()
            .filter(it -> it.store().locking().isPresent())
            .map(it ->
                new Watched(
                    it.store().ring(), OtherDaemons.word(it.store().key()), () -> leads(node, it)))
            .toList());
  }

  private static boolean leads(NodeContext node, RingRuntime ring) {
    return ring.member()
        .leadership()
        .filter(it -> it.selfLeads(node.world().nanoTime()))
        .isPresent();
  }

  private void onLeader(NodeLife from, List<String> words) {
    long now = world.nanoTime();
    List<String> keys = OtherDaemons.split(words.getFirst());
    for (Watched ring : rings) {
      if (keys.contains(ring.key) && ring.leads.getAsBoolean()) {
        Rival known = rivals.getOrDefault(ring.name, new Rival(from, now, now));
        if (known.node.equals(from)) {
          rivals.put(ring.name, new Rival(from, known.firstHeard, now));
        }
      }
    }
  }

  private void check() {
    long now = world.nanoTime();
    List<Watched> led = rings.stream().filter(it -> it.leads.getAsBoolean()).toList();
    rivals.keySet().retainAll(led.stream().map(Watched::name).toList());
    rivals.values().removeIf(it -> now - it.lastHeard > MAX_SILENCE.toNanos());
    if (!led.isEmpty()) {
      List<String> keys = led.stream().map(Watched::key).toList();
      Stream.concat(
              turns.next(others.running(), now, MAX_TOLD, PAUSE).stream().map(Peer::id),
              rivals.values().stream().map(Rival::node))
          .distinct()
          .forEach(it -> others.send(it, TOPIC, keys));
    }
    findings =
        rivals.entrySet().stream()
            .filter(it -> it.getValue().lastHeard - it.getValue().firstHeard >= PATIENCE.toNanos())
            .map(it -> finding(it.getKey(), it.getValue().node.name()))
            .toList();
  }

  private static Finding finding(String ring, String rival) {
    return new Finding(
            ProblemCode.TWO_LEADERS,
            Finding.Level.ALARM,
            "two leaders",
            "This daemon and %s both lead the ring %s, so they use different stores."
                .formatted(rival, ring),
            "Jobs can run twice, and a lock can have two holders.",
            "Compare the stores of both hosts, and stop the daemons that use the wrong one.")
        .withSubject(ring);
  }

  @Override
  public Optional<Summary> summary() {
    return Optional.of(findings)
        .filter(it -> !it.isEmpty())
        .map(it -> new Summary("Leaders", "/docs/store-failures.md", it));
  }

  @Override
  public void routes(Router router, DaemonState state) {}

  @Override
  public CompletionStage<Void> stop() {
    return CompletableFuture.completedFuture(null);
  }
}
