package io.ringdaemon.member;

import io.ringdaemon.model.InstanceState;
import io.ringdaemon.node.Liveness;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.ring.Health;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Decides when a node that has just started knows its ring: once each peer that it had before is
 * ACTIVE, delayed by its health check, known to be gone or without an instance, and after {@link
 * #MAX_WAIT} at the latest. The state of a first peer isn't enough, because that peer may have just
 * started too. If the ring has to be built again, this node's own instance is awaited as well.
 *
 * <p><b>Threading:</b> confined to the loop. <b>Bounds:</b> one timer.
 */
final class Loading {
  /** Also the time in which a process that has an instance registers it. */
  private static final Duration MAX_WAIT = Duration.ofSeconds(10);

  private static final Duration POLL = Duration.ofMillis(100);

  private final World world;
  private final Liveness liveness;
  private final Supplier<Ring> ring;
  private final BooleanSupplier joinsAnew;
  private final Duration observePeriod;
  private final CompletableFuture<Void> done = new CompletableFuture<>();
  private long started;
  private boolean contacted;

  /** {@code joinsAnew}: see {@code Lifecycler.joinsAnew}. */
  Loading(
      World world,
      Liveness liveness,
      Supplier<Ring> ring,
      BooleanSupplier joinsAnew,
      Duration observePeriod) {
    this.world = world;
    this.liveness = liveness;
    this.ring = ring;
    this.joinsAnew = joinsAnew;
    this.observePeriod = observePeriod;
  }

  /** {@code aloneAfter}: how long to wait for {@code firstContact}. */
  void start(CompletionStage<Void> firstContact, Duration aloneAfter) {
    started = world.nanoTime();
    firstContact.thenRun(this::onContact);
    world.loop().after(aloneAfter, this::onContact);
  }

  /** Any thread. */
  CompletableFuture<Void> done() {
    return done;
  }

  private void onContact() {
    if (!contacted) {
      contacted = true;
      check();
    }
  }

  private void check() {
    Set<String> known = nodes(one -> one.state() == InstanceState.ACTIVE || isDelayedByHealth(one));
    List<NodeLife> expected = expected();
    boolean complete =
        expected.stream().allMatch(peer -> known.contains(peer.name()) || isGone(peer))
            && (expected.isEmpty() || !joinsAnew.getAsBoolean());
    if (complete || world.nanoTime() - started >= MAX_WAIT.toNanos()) {
      done.complete(null);
    } else {
      world.loop().after(POLL, this::check);
    }
  }

  /**
   * Whether a peer's instance waits for its application, which may take any time. Checks also fail
   * until their first result, so a peer that has just started gets an observe period to pass them.
   */
  private boolean isDelayedByHealth(Instance peer) {
    return peer.state() == InstanceState.JOINING
        && peer.health().reason().equals(Optional.of(Health.Reason.CHECK))
        && (!isStarting(peer.desc().origin().node())
            || !world.now().isBefore(peer.stateSince().plus(observePeriod)));
  }

  /**
   * Whether there is another node than those {@code heard} that has an instance, or may have had
   * one before this node's start. Peers that left aren't saved, so a node that is alone always
   * misses some.
   */
  boolean missesNodes(Set<String> heard, String selfId) {
    return (heard.isEmpty() && liveness.hasHadPeers())
        || !heard.containsAll(nodes(one -> !one.id().equals(selfId)))
        || !expected().stream().map(NodeLife::name).allMatch(heard::contains);
  }

  /** The saved peers, except those that have been running for a while without an instance. */
  private List<NodeLife> expected() {
    Set<String> registered = nodes(any -> true);
    return liveness.savedPeers().stream()
        .filter(peer -> registered.contains(peer.name()) || !isAlive(peer) || isStarting(peer))
        .toList();
  }

  private Set<String> nodes(Predicate<Instance> wanted) {
    return ring.get().instances().stream()
        .filter(wanted)
        .map(one -> one.desc().origin().node())
        .filter(NodeLife::known)
        .map(NodeLife::name)
        .collect(Collectors.toSet());
  }

  private boolean isStarting(NodeLife peer) {
    long itsClock =
        world.now().plusSeconds(liveness.clockAhead(peer.name()).orElse(0)).toEpochMilli();
    return itsClock - peer.life() < MAX_WAIT.toMillis();
  }

  private boolean isAlive(NodeLife peer) {
    return liveness.of(peer).state() == Liveness.State.ALIVE;
  }

  private boolean isGone(NodeLife peer) {
    Liveness.State state = liveness.of(peer).state();
    return state == Liveness.State.DEAD || state == Liveness.State.LEFT;
  }
}
