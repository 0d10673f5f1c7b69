package io.ringdaemon.web;

import io.ringdaemon.change.Change;
import io.ringdaemon.change.Effect;
import io.ringdaemon.change.PartitionChange;
import io.ringdaemon.command.Result;
import io.ringdaemon.election.LeaderRecord;
import io.ringdaemon.election.Leadership;
import io.ringdaemon.election.Majority.VoterStatus;
import io.ringdaemon.election.WorkLease;
import io.ringdaemon.internal.Build;
import io.ringdaemon.model.RingDesc;
import io.ringdaemon.partition.PartitionRing;
import io.ringdaemon.partition.PartitionRingDesc;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.web.health.Wording;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * A daemon that isn't one: rings are put in, forgetting takes instances out, changes wake those who
 * wait. Time stands still.
 */
public final class FakeService implements Service {
  private record Waiter(String ring, long index, CompletableFuture<RingStatus> wake) {}

  private final Map<String, RingStatus> rings = new LinkedHashMap<>();
  private final Map<String, PartitionRingStatus> partitionRings = new LinkedHashMap<>();
  public final List<PartitionChange> partitionChanges = new ArrayList<>();
  private String refusing = "";
  private String refusal = "";
  private LastContact lastContact = LastContact.BY_HEARTBEAT;
  private final List<Waiter> waiters = new ArrayList<>();
  private final Set<String> tombstones = new LinkedHashSet<>();
  public final List<String> actors = new ArrayList<>();
  public final List<String> joined = new ArrayList<>();
  public final List<String> alerts = new ArrayList<>();
  public Optional<String> notLive = Optional.empty();
  public final List<String> notReady = new ArrayList<>();
  public final List<MemberStatus> members = new ArrayList<>();
  public final List<KeyStatus> keys = new ArrayList<>();
  public final List<Change> changes = new ArrayList<>();
  public final List<String> changeIds = new ArrayList<>();
  public Optional<GossipStatus> gossip = Optional.empty();
  public Optional<RuntimeException> forgetFailure = Optional.empty();

  /** What other nodes say of those that were forgotten. */
  public final List<Sighting> sightings = new ArrayList<>();

  /** Whether a leader that is this node can confirm it; for rings that are put from now on. */
  public boolean confirmed = true;

  /** Whether a wait for a change also ends at its time limit, which passes in real time. */
  public boolean waitsTimeOut = true;

  /** For rings that are put from now on. */
  public List<VoterStatus> voters = List.of();

  /** For rings that are put from now on. */
  public List<Finding> ringProblems = List.of();

  public final Map<String, Instant> maintenance = new LinkedHashMap<>();
  public boolean loading;
  public Optional<String> clusterTrouble = Optional.empty();
  public String secondDaemon = "";

  /** A node that does not answer when its instance's flag shall be changed. */
  public Optional<String> silentNode = Optional.empty();

  public boolean left;
  private final List<Feature> features = new ArrayList<>();
  public String configuration = "node_name: ring-1\n";

  /** Puts {@code view} in, without an election. */
  public FakeService with(Ring view) {
    return put(view, Optional.empty(), List.of());
  }

  /** Puts {@code view} in, led by {@code leader}; nobody if that is empty. */
  public FakeService with(Ring view, String leader) {
    Optional<Leadership.Leader> holder =
        view.instance(leader).map(one -> new Leadership.Leader(leader, one.desc().addr(), 7));
    Instant since = Views.NOW.minus(Duration.ofMinutes(5));
    boolean leads = confirmed;
    return put(
        view,
        Optional.of(
            new Leadership(
                holder,
                7,
                since,
                Leadership.Rules.DEFAULTS,
                view.lowestTokenOwner().map(Instance::id),
                self(view),
                time -> leads,
                Optional.empty())),
        List.of());
  }

  private static Finding alert(String text) {
    return new Finding(
        text.contains("any seed") ? ProblemCode.GOSSIP_FAILING : ProblemCode.DISK_FAILING,
        Finding.Level.ALARM,
        "alert",
        Wording.stop(Wording.sentence(text)),
        "",
        "");
  }

  private static String self(Ring view) {
    return view.instances().isEmpty() ? "a" : view.instances().get(0).id();
  }

  @Override
  public List<Feature> features() {
    return features;
  }

  public FakeService with(Feature feature) {
    features.add(feature);
    return this;
  }

  /** Changes of that ring are refused. */
  public void refusing(String ring, String why) {
    refusing = ring;
    refusal = why;
  }

  /** For rings that are put from now on. */
  public FakeService lastContact(LastContact contact) {
    lastContact = contact;
    return this;
  }

  public synchronized FakeService put(
      Ring view, Optional<Leadership> leadership, List<RingStatus.Event> events, String... alerts) {
    RingStatus before = rings.get(view.name());
    long index = before == null ? 10 : before.index() + 1;
    RingStatus status =
        new RingStatus(
            view,
            now,
            leadership,
            leadership.flatMap(it -> it.leaderAt(0)),
            predecessor,
            voters,
            self(view),
            "ring-1",
            Duration.ZERO,
            view.instances().isEmpty()
                ? Optional.of("PENDING")
                : Optional.of(view.instances().get(0).state().name()),
            index,
            Duration.ofSeconds(5),
            "memberlist",
            Optional.of("collectors/" + view.name()),
            lastContact,
            events,
            Stream.concat(ringProblems.stream(), Stream.of(alerts).map(FakeService::alert))
                .toList(),
            own,
            usesReplicas);
    rings.put(view.name(), status);
    waiters.stream()
        .filter(waiter -> waiter.ring.equals(view.name()) && waiter.index < index)
        .toList()
        .forEach(waiter -> waiter.wake.complete(status));
    waiters.removeIf(waiter -> waiter.wake.isDone());
    return this;
  }

  @Override
  public Optional<String> clusterTrouble() {
    return clusterTrouble;
  }

  @Override
  public boolean loading(String name) {
    return loading || clusterTrouble.isPresent();
  }

  @Override
  public Optional<Ring> view(String name) {
    return ring(name).map(RingStatus::ring);
  }

  private NodeStatus node() {
    return new NodeStatus(
        "ring-1",
        Views.NOW.minus(Duration.ofHours(3)),
        Build.parse("0.1.0"),
        "127.0.0.1:7980",
        "127.0.0.1:7946",
        "ring-daemon",
        Views.NOW,
        secondDaemon,
        alerts.stream().map(FakeService::alert).toList(),
        notReady.stream().map(it -> new NodeStatus.NotReady(it, alerts.contains(it))).toList(),
        Optional.of("has just started").filter(any -> loading));
  }

  public final List<Silence> silences = new ArrayList<>();

  @Override
  public Snapshot snapshot() {
    return new Snapshot(
        node(),
        rings(),
        List.copyOf(partitionRings.values()),
        members,
        new Snapshot.Summaries(
            () -> features.stream().flatMap(feature -> feature.summary().stream()).toList()),
        new HostPlans() {
          @Override
          public Map<String, Instant> maintenance() {
            return Map.copyOf(maintenance);
          }
        },
        List.copyOf(silences));
  }

  @Override
  public CompletionStage<Void> forgetHost(String host, String actor, boolean needsEvent) {
    return CompletableFuture.completedFuture(null);
  }

  @Override
  public CompletionStage<Boolean> endMaintenance(String host) {
    return CompletableFuture.completedFuture(maintenance.remove(host) != null);
  }

  /** Puts a partition ring in, whose owners are instances of {@code instances}. */
  public FakeService with(PartitionRing ring, Ring instances) {
    PartitionRingStatus before = partitionRings.get(ring.name());
    long index = before == null ? 1 : before.index() + 1;
    partitionRings.put(
        ring.name(),
        new PartitionRingStatus(
            ring,
            instances,
            Pairing.CONFIGURED,
            Views.NOW,
            index,
            "memberlist",
            List.of(),
            List.of(),
            Optional.empty()));
    return this;
  }

  @Override
  public Optional<PartitionRingStatus> partitionRing(String name) {
    return Optional.ofNullable(partitionRings.get(name));
  }

  @Override
  public CompletionStage<Result<PartitionRingDesc>> change(
      String partitionRing, PartitionChange change, Terms terms) {
    String version = partitionRings.get(partitionRing).ring().version();
    if (partitionRing.equals(refusing)) {
      return CompletableFuture.completedStage(Result.refused(version, refusal));
    }
    if (!terms.baseVersions().isEmpty() && !terms.baseVersions().contains(version)) {
      return CompletableFuture.completedStage(Result.stale(version));
    }
    partitionChanges.add(change);
    return CompletableFuture.completedStage(Result.done(version, PartitionRingDesc.EMPTY));
  }

  public List<RingStatus> rings() {
    return List.copyOf(rings.values());
  }

  @Override
  public Optional<RingStatus> ring(String name) {
    return Optional.ofNullable(rings.get(name));
  }

  @Override
  public List<KeyStatus> keys() {
    return keys;
  }

  @Override
  public Optional<GossipStatus> gossip() {
    return gossip;
  }

  @Override
  public CompletionStage<Boolean> deleteKey(String key, String actor) {
    actors.add(actor);
    return CompletableFuture.completedStage(keys.removeIf(known -> known.key().equals(key)));
  }

  @Override
  public Optional<String> notLive() {
    return notLive;
  }

  @Override
  public Configuration configuration() {
    return new Configuration(configuration, configuration, "node_name: \"\"\n");
  }

  @Override
  public CompletionStage<List<Sighting>> gone(String ring, List<String> ids) {
    List<String> still = ids.stream().filter(rings.get(ring).ring()::hasInstance).toList();
    List<Sighting> all = new ArrayList<>();
    all.add(new Sighting("ring-1", true, still, Duration.ofMillis(100)));
    all.addAll(sightings);
    return CompletableFuture.completedStage(all);
  }

  @Override
  public synchronized CompletionStage<RingStatus> changed(String ring, long index, Duration wait) {
    RingStatus status = rings.get(ring);
    if (index != status.index()) {
      return CompletableFuture.completedStage(status);
    }
    CompletableFuture<RingStatus> wake = new CompletableFuture<>();
    waiters.add(new Waiter(ring, index, wake));
    return waitsTimeOut
        ? wake.completeOnTimeout(status, wait.toMillis(), TimeUnit.MILLISECONDS)
        : wake;
  }

  /** Of rings that are put from now on. */
  public RingStatus.OwnFailures own = RingStatus.OwnFailures.NONE;

  public boolean usesReplicas = true;

  public Optional<Predecessor> predecessor = Optional.empty();

  /** Of rings that are put from now on. */
  public Instant now = Views.NOW;

  public volatile WorkLease.Response lease = new WorkLease.Response(true, 7, Duration.ZERO, "");
  public final List<String> holders = new CopyOnWriteArrayList<>();
  public final List<String> released = new CopyOnWriteArrayList<>();

  @Override
  public CompletionStage<WorkLease.Response> lease(String ring, String holder) {
    WorkLease.Response response = lease;
    if (response.granted()) {
      holders.add(holder);
    }
    return CompletableFuture.completedStage(response);
  }

  @Override
  public CompletionStage<Boolean> release(String ring, String holder) {
    released.add(holder);
    return CompletableFuture.completedStage(holders.remove(holder));
  }

  /** How many wait for a change and have not gone away. */
  public synchronized long waiting() {
    return waiters.stream().filter(waiter -> !waiter.wake.isDone()).count();
  }

  @Override
  public CompletionStage<Result<Effect>> change(String ring, Change change, Terms terms) {
    if (forgetFailure.isPresent()) {
      return CompletableFuture.failedStage(forgetFailure.get());
    }
    actors.add(terms.actor());
    changes.add(change);
    changeIds.add(terms.id());
    RingStatus status = rings.get(ring);
    String version = status.ring().version();
    if (ring.equals(refusing)) {
      return CompletableFuture.completedStage(Result.refused(version, refusal));
    }
    if (!terms.baseVersions().isEmpty() && !terms.baseVersions().contains(version)) {
      return CompletableFuture.completedStage(Result.stale(version));
    }
    if (change instanceof Change.SetReadOnly && silentNode.isPresent()) {
      return CompletableFuture.completedStage(Result.unanswered(version, silentNode.get()));
    }
    if (change instanceof Change.Forget forget) {
      return CompletableFuture.completedStage(forget(ring, forget.ids(), forget.allOrNothing()));
    }
    if (change instanceof Change.ForgetUnhealthy) {
      List<String> ids =
          status.ring().instances().stream()
              .filter(one -> !one.health().healthy())
              .map(Instance::id)
              .toList();
      return CompletableFuture.completedStage(forget(ring, ids, false));
    }
    return CompletableFuture.completedStage(
        Result.done(version, Effect.of(RingDesc.EMPTY, LeaderRecord.EMPTY)));
  }

  private Result<Effect> forget(String ring, List<String> ids, boolean allOrNothing) {
    RingStatus status = rings.get(ring);
    List<String> forgotten = new ArrayList<>();
    List<String> absent = new ArrayList<>();
    List<String> unknown = new ArrayList<>();
    List<String> living = new ArrayList<>();
    for (String id : ids) {
      Optional<Instance> instance = status.ring().instance(id);
      if (instance.isPresent()) {
        forgotten.add(id);
        if (instance.get().health().well()) {
          living.add(id);
        }
      } else {
        (tombstones.contains(id) ? absent : unknown).add(id);
      }
    }
    if (allOrNothing && forgotten.size() < ids.size()) {
      return forgotten(List.of(), absent, unknown, List.of());
    }
    tombstones.addAll(forgotten);
    List<Instance> kept =
        status.ring().instances().stream().filter(one -> !forgotten.contains(one.id())).toList();
    put(
        Views.ring(ring, status.ring().options().replicationFactor(), kept),
        status.leadership(),
        status.events());
    return forgotten(forgotten, absent, unknown, living);
  }

  private static Result<Effect> forgotten(
      List<String> forgotten, List<String> absent, List<String> unknown, List<String> living) {
    return Result.done(
        "", new Effect(forgotten, absent, unknown, living, RingDesc.EMPTY, LeaderRecord.EMPTY));
  }

  @Override
  public CompletionStage<Map<String, String>> join(List<String> addresses) {
    joined.addAll(addresses);
    Map<String, String> outcome = new LinkedHashMap<>();
    addresses.forEach(one -> outcome.put(one, one.endsWith(":1") ? "" : "connection refused"));
    return CompletableFuture.completedStage(outcome);
  }

  @Override
  public CompletionStage<Void> leave(String actor) {
    left = true;
    return CompletableFuture.completedStage(null);
  }
}
