package io.ringdaemon.daemon.runtime;

import io.ringdaemon.change.Change;
import io.ringdaemon.change.Effect;
import io.ringdaemon.command.Result;
import io.ringdaemon.daemon.config.KvStoreConfig;
import io.ringdaemon.daemon.node.Gossip;
import io.ringdaemon.daemon.node.NodeContext;
import io.ringdaemon.daemon.node.PlainProblems;
import io.ringdaemon.election.LeaderRecord;
import io.ringdaemon.election.Leadership;
import io.ringdaemon.gossip.store.GossipKvStore;
import io.ringdaemon.kv.Quota;
import io.ringdaemon.member.ApplicationRing;
import io.ringdaemon.member.Event;
import io.ringdaemon.model.ApplicationRingCodec;
import io.ringdaemon.model.RingDesc;
import io.ringdaemon.registration.Registrar;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.web.Changes;
import io.ringdaemon.web.ProblemCode;
import io.ringdaemon.web.RingStatus;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Consumer;

/**
 * The rings of applications in a daemon, as pages, routes and commands see them. A ring is shown
 * while it has an instance. Clients that already follow it keep following while it is empty, so
 * they hear of its next instance at once. A ring's leader is that of the election with its name. An
 * election without a ring is followed as an empty one, so that the same routes show its leader.
 *
 * <p><b>Threading:</b> any thread, unless a method says otherwise.
 */
public final class ApplicationRings {

  /** The elections of applications. */
  public interface Leaders {
    /**
     * Calls {@code listener} on the loop with the names whose leader may have changed, at first
     * with all.
     */
    void listen(Consumer<List<String>> listener);

    /** Empty if there is no such election. Any thread. */
    Optional<Leadership> of(String name);

    /**
     * Asks the leader with this epoch to step down. Completes with the reason if that fails. On the
     * loop.
     */
    CompletionStage<Optional<String>> resign(String name, long epoch);
  }

  /** What those who wait for a change were last told of an election. */
  private record Announced(Optional<Leadership.Leader> leader, String selfId) {}

  private record Followed(ApplicationRing ring, LongPolls<String, RingStatus> polls) {
    boolean isInUse() {
      return ring.ring().instanceCount() > 0;
    }
  }

  private final NodeContext node;
  private final Optional<Registrar> registrar;
  private final Map<String, Followed> rings = new ConcurrentSkipListMap<>();
  private final Map<String, Announced> announced = new HashMap<>(); // on the loop
  private volatile Optional<Leaders> leaders = Optional.empty();
  private volatile Duration restartGrace;

  /** On the loop. Without gossip there are no such rings. */
  public ApplicationRings(NodeContext node, RingHistories histories) {
    this.node = node;
    this.restartGrace = node.config().restartGrace();
    this.registrar = node.gossip().map(gossip -> registrar(node, gossip.store()));
    registrar.ifPresent(it -> {
      GossipKvStore store = node.gossip().orElseThrow().store();
      it.listen(this::add);
      it.listen(histories::follow);
      store.listenToLiveness(it::refresh);
      store.listenToUnwatchedKeys(it::onKey);
    });
  }

  private static Registrar registrar(NodeContext node, GossipKvStore store) {
    return new Registrar(
        store.world(),
        node.self(),
        store,
        store.liveness(),
        Quota.APPLICATIONS.maxBytes(),
        ApplicationRings::log);
  }

  /** These events aren't counted in metrics, because the names of such rings have no bound. */
  private static void log(String ring, Event event) {
    EventLines.log(ring, "", event);
  }

  private void add(ApplicationRing ring) {
    String name = ring.ring().name();
    var polls =
        new LongPolls<String, RingStatus>(node.world().loop(), node.answers(), () -> status(ring));
    rings.put(name, new Followed(ring, polls));
    ring.listen(() -> {
      if (ring.stopped()) {
        rings.remove(name);
      }
      polls.wake(List.of(name));
    });
  }

  /** On the loop. */
  public void showLeaders(Leaders elections) {
    leaders = Optional.of(elections);
    registrar.orElseThrow().keepFollowing(announced::containsKey);
    elections.listen(names -> names.forEach(this::onElection));
  }

  private Optional<Leadership> leadership(String name) {
    return leaders.flatMap(it -> it.of(name));
  }

  private void onElection(String name) {
    Optional<Announced> now =
        leadership(name)
            .map(it -> new Announced(it.leaderAt(node.world().nanoTime()), it.selfId()));
    Optional<Announced> before =
        Optional.ofNullable(
            now.isPresent() ? announced.put(name, now.get()) : announced.remove(name));
    if (now.equals(before)) {
      return;
    }
    ApplicationRing ring = registrar.orElseThrow().follow(name);
    Optional<Long> epochBefore = before.flatMap(Announced::leader).map(Leadership.Leader::epoch);
    now.flatMap(Announced::leader)
        .filter(leader -> !epochBefore.equals(Optional.of(leader.epoch())))
        .filter(
            leader -> leader.epoch() >= node.self().life()) // an epoch is the time of its election
        .ifPresent(leader ->
            ring.note(
                "leader", leader.instanceId(), "is the leader, with epoch " + leader.epoch()));
    ring.announce();
  }

  /** Changes a ring, or has its leader step down. On the loop. */
  public CompletionStage<Result<Effect>> change(String name, Change change, Changes.Terms terms) {
    ApplicationRing ring = known(name);
    if (!(change instanceof Change.Resign resign) || leaders.isEmpty()) {
      return ring.change(change, terms.id(), terms.baseVersions(), terms.actor());
    }
    String version = ring.ring().version();
    if (!terms.baseVersions().isEmpty() && !terms.baseVersions().contains(version)) {
      return CompletableFuture.completedFuture(Result.stale(version));
    }
    ring.noteRequest("resign", resign.leaderId(), "was asked to step down", terms.actor());
    return leaders
        .orElseThrow()
        .resign(name, resign.epoch())
        .thenApply(failure ->
            failure
                .map(why -> Result.<Effect>refused(version, why))
                .orElseGet(
                    () -> Result.done(version, Effect.of(RingDesc.EMPTY, LeaderRecord.EMPTY))));
  }

  /** Empty without gossip. It must be used on the loop. */
  public Optional<Registrar> registrar() {
    return registrar;
  }

  public void restartGrace(Duration grace) {
    restartGrace = grace;
  }

  /** Whether lookups must wait, because processes may still return after this daemon's start. */
  public boolean loading() {
    return registrar.filter(it -> !it.loaded()).isPresent();
  }

  /** Sorted by name. */
  public List<Ring> views() {
    return rings.values().stream().filter(Followed::isInUse).map(it -> it.ring.ring()).toList();
  }

  public Optional<Ring> view(String name) {
    return inUse(name).map(ApplicationRing::ring);
  }

  public Optional<RingStatus> status(String name) {
    return inUse(name).map(this::status);
  }

  /** The status of a ring that has an election, even if it has no instance. */
  public Optional<RingStatus> withElection(String name) {
    return Optional.ofNullable(rings.get(name))
        .map(it -> status(it.ring))
        .filter(it -> it.leadership().isPresent());
  }

  /** The names of the rings that are in use, and of the elections. Any thread. */
  public List<String> ringsAndElections() {
    return rings.keySet().stream()
        .filter(it -> inUse(it).isPresent() || leadership(it).isPresent())
        .toList();
  }

  private Optional<ApplicationRing> inUse(String name) {
    return Optional.ofNullable(rings.get(name)).filter(Followed::isInUse).map(Followed::ring);
  }

  private RingStatus status(ApplicationRing ring) {
    Instant now = node.world().now();
    long index =
        ring.index(); // before the view: a reader must never get a later index than its view
    Ring view = ring.ring();
    Gossip gossip = node.gossip().orElseThrow();
    String key = ApplicationRingCodec.key(view.name()).name();
    Optional<Leadership> leadership = leadership(view.name());
    return new RingStatus(
        view,
        now,
        leadership,
        leadership.flatMap(it -> it.leaderAt(node.world().nanoTime())),
        Optional.empty(),
        List.of(),
        "",
        node.self().name(),
        restartGrace,
        Optional.empty(),
        index,
        Duration.ZERO,
        KvStoreConfig.Store.MEMBERLIST.word(),
        Optional.of(key),
        new PeerContacts(gossip.mesh(), now),
        RingRuntime.events(ring.events()),
        gossip.store().isFull(key)
            ? List.of(
                PlainProblems.critical(
                    ProblemCode.TABLE_FULL,
                    "Instances may be missing here, because rings of applications have used up their eighth of the heap.",
                    "Lookups may name the wrong owners.",
                    "Raise -Xmx in JAVA_OPTS."))
            : List.of(),
        RingStatus.OwnFailures.NONE,
        /* usesReplicas= */ true);
  }

  /** See {@link RingRuntime#changed}. Fails for a ring that isn't followed. */
  public CompletionStage<RingStatus> changed(String name, long index, Duration wait) {
    Followed followed = rings.get(name);
    return followed == null
        ? CompletableFuture.failedFuture(new NoSuchElementException("no ring " + name))
        : followed.polls.ask(name, () -> followed.ring.index() != index, wait);
  }

  /** The ring, even if it has just lost its last instance. */
  public ApplicationRing known(String name) {
    Followed followed = rings.get(name);
    if (followed == null) {
      throw new NoSuchElementException("no ring " + name);
    }
    return followed.ring;
  }

  /** On the loop. */
  public void drain(boolean on) {
    registrar.ifPresent(it -> it.drain(on));
  }

  /** Records that {@code actor} has asked for a change of this host's instances. On the loop. */
  public void noteRequest(String kind, String what, String actor) {
    for (Followed followed : rings.values()) {
      followed.ring.ring().instances().stream()
          .filter(it -> it.host().equals(node.self().name()))
          .forEach(it -> followed.ring.noteRequest(kind, it.id(), what, actor));
    }
  }

  /** See {@link Registrar#depart}. On the loop. */
  public CompletionStage<Void> leave(boolean restart) {
    return registrar
        .map(it -> it.depart(restart ? restartGrace : Duration.ZERO))
        .orElse(CompletableFuture.completedFuture(null));
  }
}
