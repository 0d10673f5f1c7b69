package io.ringdaemon.lifecycle;

import io.ringdaemon.lifecycle.Phase.Pending;
import io.ringdaemon.lifecycle.Phase.Waiting;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.InstanceState;
import io.ringdaemon.model.RingDesc;
import io.ringdaemon.node.Liveness;
import io.ringdaemon.text.Failures;
import io.ringdaemon.token.Tokens;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * Registers an instance in its ring with all its tokens: as JOINING, or as ACTIVE if they never
 * left the ring ({@link OwnEntry#canResume}). An unhealthy instance is registered without them, and
 * claims them later ({@link Phase.Waiting}). Waits while an earlier process with the same instance
 * id is alive, while peers have a ring that hasn't arrived, and while {@link OlderDaemons} keep it
 * out. Confined to the loop. <b>Bounds:</b> one timer.
 */
final class Joiner {
  private static final Duration RETRY = Duration.ofMillis(250);

  /**
   * How often registration waits for, or because of, an entry that may be an earlier one of this
   * instance.
   */
  private static final int MAX_WAITS = 8;

  private final LifecycleContext context;
  private final Restarts restarts;
  private final Supplier<Optional<String>> awaitedRing;
  private final Runnable onRegistered;
  private int waited;
  private boolean lateFormerRemoved;
  private boolean wasActive; // before it withdrew its entry
  private boolean knownToRing; // it had an entry or a tombstone before it registered

  /** {@code awaitedRing}: see {@code KvStore.awaitedValues}. */
  Joiner(
      LifecycleContext context,
      Restarts restarts,
      Supplier<Optional<String>> awaitedRing,
      Runnable onRegistered) {
    this.awaitedRing = awaitedRing;
    this.context = context;
    this.restarts = restarts;
    this.onRegistered = onRegistered;
  }

  void register() {
    if (!(context.status().phase() instanceof Pending)) {
      return;
    }
    Optional<String> awaited = awaitedRing.get();
    if (awaited.isPresent()) {
      context.status().pending(PendingReason.Kind.LOOKING_FOR_PEERS, awaited.get());
      retry();
      return;
    }
    Optional<String> rival = rival();
    if (rival.isPresent()) {
      context.status().pending(PendingReason.Kind.RIVAL, rival.get());
      retry();
      return;
    }
    Optional<String> older = olderDaemons(context.watcher().desc());
    if (older.isPresent()) {
      context.status().pending(PendingReason.Kind.OLDER_DAEMON, older.get());
      retry();
      return;
    }
    restarts.resume();
    OwnEntry own = context.own();
    List<String> formerIds = new ArrayList<>();
    boolean[] waits = new boolean[1];
    boolean[] unhealthy = new boolean[1];
    context
        .writer()
        .write(
            ring -> {
              formerIds.clear();
              knownToRing = ring.entry(context.config().instanceId()).isPresent();
              waits[0] =
                  olderDaemons(ring).isPresent() // a store's ring can be ahead of the view
                      || (waited < MAX_WAITS
                          && (restarts.missesEntry(ring)
                              || ring.entries().stream().anyMatch(this::mayBeFormer)));
              if (waits[0]) {
                return ring;
              }
              RingDesc others = withoutFormer(ring, formerIds);
              unhealthy[0] = !wasActive && own.mustWait(others);
              if (unhealthy[0]) {
                return own.put(others, InstanceState.JOINING, own.unsaved(others));
              }
              Tokens tokens = own.completed(others, own.kept(others));
              boolean observed = own.canResume(others) || (wasActive && own.hasSaved(tokens));
              return own.put(
                  others, observed ? InstanceState.ACTIVE : InstanceState.JOINING, tokens);
            },
            ring -> {
              if (waits[0]) {
                waited++;
                retry();
                return;
              }
              report(formerIds);
              own.in(ring).ifPresent(entry -> registered(entry, unhealthy[0]));
            },
            failure -> {
              context
                  .status()
                  .pending(
                      PendingReason.Kind.REFUSED,
                      "can't write its entry: " + Failures.message(failure));
              retry();
            });
  }

  /**
   * Claims the tokens of a {@link Waiting} instance that is healthy now, and then calls {@code
   * onClaimed}. If the write fails, it is still waiting.
   */
  void claimTokens(Runnable onClaimed) {
    OwnEntry own = context.own();
    List<String> formerIds = new ArrayList<>();
    context
        .writer()
        .write(
            ring -> {
              formerIds.clear();
              RingDesc others = withoutFormer(ring, formerIds);
              return own.put(
                  others, InstanceState.JOINING, own.completed(others, own.kept(others)));
            },
            ring -> {
              report(formerIds);
              Optional<Tokens> tokens = own.in(ring).map(InstanceDesc::tokens);
              if (tokens.isPresent() && context.status().phase() instanceof Waiting waiting) {
                adopt(tokens.get());
                context.status().become(waiting.passed(tokens.get()));
                onClaimed.run();
              }
            },
            failure -> {});
  }

  /** Registers an instance that has withdrawn its entry, as soon as {@code ring} has arrived. */
  void registerAgain(boolean active, CompletionStage<Void> ring) {
    wasActive = active;
    context.status().pending(PendingReason.Kind.LOOKING_FOR_PEERS, "waiting for its peers' ring");
    ring.thenRun(this::register);
    retry(); // the peers may disappear again
  }

  boolean knownToRing() {
    return knownToRing;
  }

  private RingDesc withoutFormer(RingDesc ring, List<String> removedIds) {
    RingDesc others = ring;
    for (InstanceDesc entry : ring.entries()) {
      if (isFormer(entry)) {
        removedIds.add(entry.id());
        others = others.without(entry.id());
      }
    }
    return others;
  }

  private void report(List<String> formerIds) {
    if (!formerIds.isEmpty()) {
      context
          .journal()
          .accept(
              "joining",
              "takes the place of %s, an earlier name of this host"
                  .formatted(String.join(", ", formerIds)));
    }
  }

  /**
   * Removes the instance's earlier entries if they arrived only after the registration and claim
   * its tokens. Returns whether it did. This happens only once, so that two processes with copies
   * of the same tokens don't remove each other repeatedly.
   */
  boolean removesLateFormer(Phase phase) {
    if (lateFormerRemoved
        || context.watcher().desc().entries().stream().noneMatch(this::isFormer)) {
      return false;
    }
    lateFormerRemoved = true;
    List<String> formerIds = new ArrayList<>();
    context
        .writer()
        .write(
            ring -> {
              formerIds.clear();
              return context
                  .own()
                  .put(withoutFormer(ring, formerIds), phase.state(), phase.claimed());
            },
            ring -> report(formerIds),
            failure -> lateFormerRemoved = false);
    return true;
  }

  /**
   * Whether this is the instance's entry from before its host was renamed. It has the instance's
   * address and saved tokens, or one of them if its node is dead. If its node is alive, this host
   * is a copy of that one.
   */
  private boolean isFormer(InstanceDesc entry) {
    Liveness.State node = context.liveness().of(entry.origin().node()).state();
    boolean dead = node == Liveness.State.DEAD || node == Liveness.State.LEFT;
    return node != Liveness.State.ALIVE && similarity(entry) >= (dead ? 1 : 2);
  }

  /**
   * Whether this may be such an entry, while peers haven't reported yet whether its node is dead.
   */
  private boolean mayBeFormer(InstanceDesc entry) {
    int similarity = similarity(entry);
    Liveness.State undecided = similarity == 1 ? Liveness.State.UNKNOWN : Liveness.State.ALIVE;
    return similarity > 0
        && context.liveness().replacesHeartbeats()
        && context.liveness().of(entry.origin().node()).state() == undecided;
  }

  /** How many of address and saved tokens another instance shares with this one. */
  private int similarity(InstanceDesc entry) {
    if (entry.id().equals(context.config().instanceId()) || !entry.ofRingDaemon()) {
      return 0;
    }
    boolean address = entry.addr().equals(context.config().addr());
    if (context.own().hasSaved(entry.tokens())) {
      return address ? 2 : 1;
    }
    return address && addressNamesThisHost() ? 1 : 0;
  }

  /** All hosts may have the same address, such as 127.0.0.1:9000. Then it identifies none. */
  private boolean addressNamesThisHost() {
    return !knownToRing
        && context.watcher().desc().instances().stream()
                .filter(entry -> !entry.id().equals(context.config().instanceId()))
                .filter(entry -> entry.addr().equals(context.config().addr()))
                .count()
            <= 1;
  }

  /** Why older daemons keep the instance out of this ring; empty if none do. */
  private Optional<String> olderDaemons(RingDesc ring) {
    return OlderDaemons.find(
            ring, context.watcher().ring(), context.liveness(), context.config().instanceId())
        .filter(any -> !context.own().wasInRingWithThisRelease())
        .flatMap(OlderDaemons::reasonToStayOut);
  }

  private void retry() {
    context.world().loop().after(RETRY, this::register);
  }

  private void registered(InstanceDesc entry, boolean unhealthy) {
    if (context.status().phase() instanceof Pending pending) {
      Tokens tokens = entry.tokens();
      wasActive = false;
      if (!unhealthy || !tokens.isEmpty()) { // otherwise the saved tokens are needed later
        adopt(tokens);
      }
      if (unhealthy) {
        context.status().become(pending.unhealthy(tokens));
      } else if (entry.state() == InstanceState.ACTIVE) {
        context.status().become(pending.resumed(tokens));
      } else {
        context.status().become(pending.registered(tokens));
      }
      onRegistered.run();
    }
  }

  /** Saves the tokens that the instance has claimed. */
  private void adopt(Tokens tokens) {
    if (!context.own().hasSaved(tokens)
        && context.own().othersHoldSavedTokens(context.watcher().desc())) {
      context
          .journal()
          .accept(
              "conflict",
              "took new tokens, because another instance has its saved ones. Is data_dir a copy?");
    }
    context.own().remember(tokens);
    context.status().save(context.own().toSave());
  }

  /**
   * Describes another process that registered this instance and is still alive, on this node or
   * another. The process that started later stays out of the ring.
   */
  Optional<String> rival() {
    return context
        .watcher()
        .desc()
        .instance(context.config().instanceId())
        .map(entry -> entry.origin().node())
        .filter(other -> other.known() && other.life() < context.config().node().life())
        .filter(other -> context.liveness().of(other).state() == Liveness.State.ALIVE)
        .map(other ->
            "instance %s is already registered by node %s, which is alive; give one of them another node_name, or instance_id if that is set"
                .formatted(context.config().instanceId(), other.name()));
  }
}
