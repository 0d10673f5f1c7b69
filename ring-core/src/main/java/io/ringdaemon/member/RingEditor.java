package io.ringdaemon.member;

import io.ringdaemon.change.Change;
import io.ringdaemon.change.Effect;
import io.ringdaemon.command.CommandForwarder;
import io.ringdaemon.command.Request;
import io.ringdaemon.command.Result;
import io.ringdaemon.election.Election;
import io.ringdaemon.election.LeaderRecord;
import io.ringdaemon.kv.DateLimit;
import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.lifecycle.Lifecycler;
import io.ringdaemon.lifecycle.NotInRingException;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.RingDesc;
import io.ringdaemon.node.Liveness;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.ring.Health;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.ring.RingWatcher;
import io.ringdaemon.text.Failures;
import io.ringdaemon.time.World;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Changes a ring by compare-and-set. Confined to the loop. */
final class RingEditor implements CommandForwarder.Executor<Change, Effect> {
  /** Seconds that an entry may take to arrive, which makes its clock seem less far ahead. */
  private static final long MAX_DELAY = 10;

  private static final int MAX_NAMES = 10;

  private final World world;
  private final String selfId;
  private final KvStore store;
  private final Key<RingDesc> key;
  private final RingWatcher watcher;
  private final Supplier<Ring> stored;
  private final Liveness liveness;
  private final Journal journal;
  private final @Nullable Lifecycler lifecycler;
  private final @Nullable Election election;

  RingEditor(
      World world,
      String selfId,
      KvStore store,
      Key<RingDesc> key,
      RingWatcher watcher,
      Supplier<Ring> stored,
      Liveness liveness,
      Journal journal,
      @Nullable Lifecycler lifecycler,
      @Nullable Election election) {
    this.world = world;
    this.selfId = selfId;
    this.store = store;
    this.key = key;
    this.watcher = watcher;
    this.stored = stored;
    this.liveness = liveness;
    this.journal = journal;
    this.lifecycler = lifecycler;
    this.election = election;
  }

  @Override
  public CompletionStage<Result<Effect>> execute(Request<Change> request) {
    CompletionStage<Result<Effect>> done =
        switch (request.command()) {
          case Change.Forget forget -> forget(request, forget::ids, forget.allOrNothing());
          case Change.ForgetUnhealthy all -> {
            Optional<String> doubt = aliveInStore().or(() -> doubt(all.force()));
            yield doubt.isPresent()
                ? refusal(doubt.get())
                : forget(request, () -> unhealthy(all.force()), false);
          }
          case Change.SetReadOnly set -> readOnly(request, set.instanceId(), set.on());
          case Change.Resign resign -> resign(resign);
        };
    return done.thenApply(result -> addToJournal(request, result))
        .exceptionallyCompose(this::refused);
  }

  private CompletionStage<Result<Effect>> refused(Throwable failure) {
    return Failures.unwrapped(failure) instanceof NotInRingException not
        ? refusal(String.valueOf(not.getMessage()))
        : ConditionalChange.result(failure, version());
  }

  @Override
  public String version() {
    return watcher.desc().version();
  }

  /** Only a node itself can change its own entry, or resign. */
  @Override
  public Optional<Instance> writer(Change change, long epoch) {
    return switch (change) {
      case Change.SetReadOnly set -> watcher.ring().instance(set.instanceId());
      case Change.Resign resign when resign.epoch() >= epoch ->
          watcher.ring().instance(resign.leaderId());
      case Change.Resign _, Change.Forget _, Change.ForgetUnhealthy _ -> Optional.empty();
    };
  }

  private List<String> unhealthy(boolean force) {
    return watcher.ring().instances().stream()
        .filter(instance -> !instance.health().healthy() || (force && isUnheard(instance)))
        .map(Instance::id)
        .limit(Change.MAX_IDS)
        .toList();
  }

  /**
   * With {@code health_from_mesh}, gossip alone can make an instance look down. That proves nothing
   * if this node misses most peers, or if the instance has had a heartbeat since.
   */
  private Optional<String> aliveInStore() {
    boolean reachesMost = liveness.healthMesh().orElse(liveness).reachesMost();
    List<String> alive =
        watcher.ring().instances().stream()
            .filter(one -> !one.health().healthy())
            .filter(one ->
                !reachesMost
                    || one.desc().timestamp() > one.health().since().getEpochSecond() + MAX_DELAY)
            .map(Instance::id)
            .filter(
                id -> stored.get().instance(id).filter(one -> one.health().healthy()).isPresent())
            .limit(MAX_NAMES)
            .toList();
    return alive.isEmpty()
        ? Optional.empty()
        : Optional.of(
            "gossip doesn't reach %s from here, but the store has fresh heartbeats: ask another node, or name the instances"
                .formatted(String.join(", ", alive)));
  }

  private static boolean isUnheard(Instance instance) {
    return instance.health().reason().equals(Optional.of(Health.Reason.UNHEARD));
  }

  /**
   * Why instances of other programs may be running although they seem down; empty if they aren't.
   */
  private Optional<String> doubt(boolean force) {
    boolean othersSeemDown =
        watcher.ring().instances().stream()
            .anyMatch(one -> !one.desc().ofRingDaemon() && !one.health().well());
    if (othersSeemDown && !liveness.reachesMost()) {
      return Optional.of(
          "this node can't reach most of the others, so instances that seem down may be running:"
              + " ask another node, or name the instances");
    }
    return othersSeemDown && !force && !watcher.ring().hearsOtherPrograms()
        ? Optional.of(
            "no instance has a fresh heartbeat, so all may be running, and the ring would be empty:"
                + " name the instances, or use --force (in the API force=true)")
        : Optional.empty();
  }

  /**
   * The result of forgetting instances. Those in {@code living} are healthy and will register
   * again.
   */
  private record Removal(
      List<String> forgotten, List<String> absent, List<String> unknown, List<String> living) {
    private static final Removal NOTHING = new Removal(List.of(), List.of(), List.of(), List.of());

    private Effect effect(RingDesc after) {
      return new Effect(
          forgotten, absent, unknown, living, after.only(forgotten), LeaderRecord.EMPTY);
    }
  }

  /** The store may repeat the update with newer values. Only the last result counts. */
  private CompletionStage<Result<Effect>> forget(
      Request<Change> request, Supplier<List<String>> ids, boolean allOrNothing) {
    Removal[] last = {Removal.NOTHING};
    return ConditionalChange.apply(
            store,
            key,
            request,
            ring -> {
              Removal removal = removal(ring, ids.get(), allOrNothing);
              last[0] = removal;
              return without(ring, removal.forgotten());
            })
        .thenApply(ring -> Result.done(ring.version(), last[0].effect(ring)));
  }

  private RingDesc without(RingDesc ring, List<String> ids) {
    RingDesc left = ring;
    for (String id : ids) {
      left = left.with(tombstone(ring, id));
    }
    return left;
  }

  /**
   * If the instance's clock is ahead, it may have written a later entry than the one known here.
   * The tombstone gets a timestamp after any entry written until now.
   */
  private InstanceDesc tombstone(RingDesc ring, String id) {
    Instant now = world.now();
    long ahead = watcher.clockAhead(id);
    long last = ahead == 0 ? 0 : now.getEpochSecond() + ahead + MAX_DELAY;
    return InstanceDesc.tombstone(
            id, Math.max(ring.timestampFor(id, now), DateLimit.rank(last, DateLimit.seconds(now))))
        .withOrigin(new InstanceDesc.Origin(deadNodeOf(id), ""));
  }

  /** A node that still reaches this one can tell by it that the tombstone comes from a split. */
  private NodeLife deadNodeOf(String id) {
    return watcher
        .ring()
        .instance(id)
        .filter(instance -> instance.health().reason().equals(Optional.of(Health.Reason.DEAD)))
        .map(instance -> instance.desc().origin().node())
        .orElse(NodeLife.UNKNOWN);
  }

  private Removal removal(RingDesc ring, List<String> ids, boolean allOrNothing) {
    List<String> present = ids.stream().filter(id -> ring.instance(id).isPresent()).toList();
    List<String> missing = ids.stream().filter(id -> ring.instance(id).isEmpty()).toList();
    List<String> forgotten = allOrNothing && !missing.isEmpty() ? List.of() : present;
    Ring view = watcher.ring();
    return new Removal(
        forgotten,
        missing.stream().filter(id -> ring.entry(id).isPresent()).toList(),
        missing.stream().filter(id -> ring.entry(id).isEmpty()).toList(),
        forgotten.stream()
            .filter(
                id -> view.instance(id).filter(instance -> instance.health().well()).isPresent())
            .toList());
  }

  private CompletionStage<Result<Effect>> readOnly(Request<Change> request, String id, boolean on) {
    Optional<InstanceDesc> entry = watcher.desc().instance(id);
    if (entry.isEmpty()) {
      return refusal("there is no instance " + id + " in the ring");
    }
    if (!entry.get().ofRingDaemon()) {
      return refusal(
          "instance %s belongs to another program, which would overwrite the flag: set it there"
              .formatted(id));
    }
    CompletionStage<RingDesc> changed =
        lifecycler != null && id.equals(selfId)
            ? ownReadOnly(lifecycler, request, on)
            : ConditionalChange.apply(store, key, request, ring -> withReadOnly(ring, id, on));
    return changed.thenApply(
        ring -> Result.done(ring.version(), Effect.of(ring.only(List.of(id)), LeaderRecord.EMPTY)));
  }

  private CompletionStage<RingDesc> ownReadOnly(
      Lifecycler lifecycler, Request<Change> request, boolean on) {
    String[] version = {""};
    return lifecycler
        .readOnly(
            on,
            ring -> {
              version[0] = ring.version();
              return request.matches(version[0]);
            })
        .thenApply(changed -> {
          ConditionalChange.check(request, version[0]);
          return store.get(key);
        });
  }

  private RingDesc withReadOnly(RingDesc ring, String id, boolean on) {
    return ring.instance(id)
        .filter(entry -> entry.readOnly().on() != on)
        .map(entry -> entry.withReadOnly(entry.readOnly().changed(on, world.now())))
        .map(entry -> ring.with(entry.withTimestamp(dateFor(ring, entry), entry.sequence() + 1)))
        .orElse(ring);
  }

  /** In etcd and Consul a later date would be a heartbeat, and a dead instance must not get one. */
  private long dateFor(RingDesc ring, InstanceDesc entry) {
    boolean healthy =
        watcher.ring().instance(entry.id()).filter(one -> one.health().healthy()).isPresent();
    return healthy ? ring.timestampFor(entry.id(), world.now()) : entry.timestamp();
  }

  private CompletionStage<Result<Effect>> refusal(String why) {
    return CompletableFuture.completedFuture(Result.refused(version(), why));
  }

  private CompletionStage<Result<Effect>> resign(Change.Resign resign) {
    if (election == null) {
      return refusal("this node elects no leader in this ring");
    }
    return election
        .resign(resign.leaderId(), resign.epoch())
        .thenApply(leaderRecord -> Result.done(version(), Effect.of(RingDesc.EMPTY, leaderRecord)));
  }

  private Result<Effect> addToJournal(Request<Change> request, Result<Effect> result) {
    result.effect().ifPresent(effect -> addEvents(request, effect));
    return result;
  }

  /** Records who requested the change, which the ring itself doesn't show. */
  private void addEvents(Request<Change> request, Effect effect) {
    switch (request.command()) {
      case Change.SetReadOnly(var id, var on) ->
          addEvent(request, "read-only", id, on ? "was made read-only" : "was made writable");
      case Change.Resign resign ->
          addEvent(request, "resign", resign.leaderId(), "was asked to step down");
      case Change.Forget _, Change.ForgetUnhealthy _ ->
          effect.forgotten().forEach(id -> addEvent(request, "forgotten", id, "was forgotten"));
    }
  }

  private void addEvent(Request<Change> request, String kind, String id, String what) {
    Event event = Event.requested(world.now(), kind, id, what, request.actor());
    journal.add(
        AutoForget.isActor(request.actor()) ? event.withCause(Event.Cause.AUTO_FORGET) : event);
  }

  @Override
  public CompletionStage<Void> mergeResult(Request<Change> request, Result<Effect> result) {
    RingDesc entries = result.effect().map(Effect::entries).orElse(RingDesc.EMPTY);
    LeaderRecord leaderRecord = result.effect().map(Effect::leader).orElse(LeaderRecord.EMPTY);
    CompletionStage<?> ring =
        entries.entries().isEmpty()
            ? CompletableFuture.completedFuture("")
            : store.cas(key, held -> held.merge(entries).value());
    CompletionStage<?> leader =
        election == null || leaderRecord.isEmpty()
            ? CompletableFuture.completedFuture("")
            : election.merge(leaderRecord);
    return ring.runAfterBoth(leader, () -> addToJournal(request, result));
  }
}
