package io.ringdaemon.lifecycle;

import io.ringdaemon.lifecycle.Phase.Pending;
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

/**
 * Registers an instance in its ring with all its tokens: as JOINING, or as ACTIVE if they never
 * left the ring ({@link OwnEntry#canResume}). Waits while an earlier process with the same instance
 * id is alive. Confined to the loop. <b>Bounds:</b> one timer.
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
  private final Runnable onRegistered;
  private int waited;
  private boolean lateFormerRemoved;
  private boolean knownToRing; // it had an entry or a tombstone before it registered

  Joiner(LifecycleContext context, Restarts restarts, Runnable onRegistered) {
    this.context = context;
    this.restarts = restarts;
    this.onRegistered = onRegistered;
  }

  void register() {
    if (!(context.status().phase() instanceof Pending)) {
      return;
    }
    Optional<String> rival = rival();
    if (rival.isPresent()) {
      context.status().pending(PendingReason.Kind.RIVAL, rival.get());
      retry();
      return;
    }
    restarts.resume();
    OwnEntry own = context.own();
    List<String> formerIds = new ArrayList<>();
    boolean[] waits = new boolean[1];
    context
        .writer()
        .write(
            ring -> {
              formerIds.clear();
              waits[0] =
                  waited < MAX_WAITS
                      && (restarts.missesEntry(ring)
                          || ring.entries().stream().anyMatch(this::mayBeFormer));
              if (waits[0]) {
                return ring;
              }
              knownToRing = ring.entry(context.config().instanceId()).isPresent();
              RingDesc others = withoutFormer(ring, formerIds);
              return own.put(
                  others,
                  own.canResume(others) ? InstanceState.ACTIVE : InstanceState.JOINING,
                  own.completed(others, own.kept(others)));
            },
            ring -> {
              if (waits[0]) {
                waited++;
                retry();
                return;
              }
              report(formerIds);
              own.in(ring).ifPresent(this::registered);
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
   * address and saved tokens, or one of them if its node is dead.
   */
  private boolean isFormer(InstanceDesc entry) {
    Liveness.State node = context.liveness().of(entry.origin().node()).state();
    boolean dead = node == Liveness.State.DEAD || node == Liveness.State.LEFT;
    return similarity(entry) >= (dead ? 1 : 2);
  }

  /**
   * Whether this may be such an entry, while peers haven't reported yet whether its node is dead.
   */
  private boolean mayBeFormer(InstanceDesc entry) {
    return similarity(entry) == 1
        && context.liveness().replacesHeartbeats()
        && context.liveness().of(entry.origin().node()).state() == Liveness.State.UNKNOWN;
  }

  /** How many of address and saved tokens another instance shares with this one. */
  private int similarity(InstanceDesc entry) {
    if (entry.id().equals(context.config().instanceId()) || !entry.ofRingDaemon()) {
      return 0;
    }
    return (entry.addr().equals(context.config().addr()) ? 1 : 0)
        + (context.own().hasSaved(entry.tokens()) ? 1 : 0);
  }

  private void retry() {
    context.world().loop().after(RETRY, this::register);
  }

  private void registered(InstanceDesc entry) {
    if (context.status().phase() instanceof Pending pending) {
      Tokens tokens = entry.tokens();
      context.own().remember(tokens);
      context.status().save(context.own().toSave());
      context
          .status()
          .become(
              entry.state() == InstanceState.ACTIVE
                  ? pending.resumed(tokens)
                  : pending.registered(tokens));
      onRegistered.run();
    }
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
        .map(
            other ->
                "instance %s is already registered by node %s, which is alive; give one of them another node_name, or instance_id if that is set"
                    .formatted(context.config().instanceId(), other.name()));
  }
}
