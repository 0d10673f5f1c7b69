package io.ringdaemon.registration;

import io.ringdaemon.collect.BoundedMap;
import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.kv.Quota;
import io.ringdaemon.member.ApplicationRing;
import io.ringdaemon.member.Event;
import io.ringdaemon.model.ApplicationRingCodec;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.InstanceDesc.Origin;
import io.ringdaemon.model.InstanceDesc.Restart;
import io.ringdaemon.model.Registrant;
import io.ringdaemon.node.Liveness;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.registration.RegistrationRefusedException.Reason;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.time.PeriodicTask;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A daemon's part in all rings of applications: it follows them, speaks for the processes of its
 * host, and removes entries whose process is gone. It stores nothing, because each request contains
 * all that is needed to register the process again.
 *
 * <p><b>Guarantees:</b> among nodes that reach each other, an id ends up with one process. A new
 * process gets it only if the holder has expired or its node is down. If two have it after a race
 * or a partition, the later registration keeps it. <b>Not guaranteed:</b> one holder during a
 * partition.
 *
 * <p>Processes that register here as shared, with the same id and address, are one instance. They
 * all get the incarnation of the first, so other nodes see no difference from a single process.
 *
 * <p><b>Threading:</b> confined to the loop. <b>Bounds:</b> {@link #MAX_RINGS}, {@link
 * #MAX_REGISTRATIONS}, {@link #MAX_PROCESSES} and {@link Quota#APPLICATIONS}. Tombstones don't
 * count toward them, and the entries of processes that are gone make room for new ones.
 */
public final class Registrar {
  public static final int MAX_RINGS = 200;
  public static final int MAX_REGISTRATIONS = 1_024;

  /** Of all registrations together. Only shared ones can reach it. */
  static final int MAX_PROCESSES = 1_024;

  /** Rings that have only a {@link Host#remnant}. Beyond this the oldest are removed. */
  static final int MAX_REMNANTS = 100;

  /** How long after a start the processes of this host get to register again. */
  private static final Duration RETURN_TIME = Duration.ofSeconds(3);

  private static final Duration FORGET_AFTER = Duration.ofMinutes(10);
  private static final Duration SWEEP_INTERVAL = Duration.ofSeconds(5);

  /** How long gossip gets to spread the announcement of a restart. */
  private static final Duration ANNOUNCING_TIME = Duration.ofSeconds(1);

  private record Name(String ring, String id) {}

  /** An entry whose process has expired, or whose node is down. */
  private record Departed(ApplicationRing ring, InstanceDesc entry, boolean isRemnant) {}

  /** A process that shares an instance is known by its own name, any other by its incarnation. */
  private record ProcessId(Name name, String incarnation, String sharedAs) {
    ProcessId {
      incarnation = sharedAs.isEmpty() ? incarnation : "";
    }
  }

  private final Host host;
  private final KvStore store;
  private final Liveness liveness;
  private final long maxBytes;
  private final BiConsumer<String, Event> log;
  private final Map<String, ApplicationRing> rings = new TreeMap<>();
  private final Map<Name, LocalRegistration> local = new LinkedHashMap<>();
  private final List<Consumer<ApplicationRing>> ringListeners = new ArrayList<>();

  /** Those that have left lately. A renewal that was under way must not bring them back. */
  private final Set<ProcessId> left =
      Collections.newSetFromMap(BoundedMap.fifo(2 * MAX_REGISTRATIONS));

  private final CompletableFuture<Void> loaded = new CompletableFuture<>();
  private @Nullable PeriodicTask sweeps; // runs while there are rings
  private Predicate<String> kept = name -> false;
  private long index;
  private boolean clusterKnown;
  private boolean drained;

  /**
   * @param maxBytes of all rings of applications together
   * @param log receives each event once, with the name of its ring
   */
  public Registrar(
      World world,
      NodeLife self,
      KvStore store,
      Liveness liveness,
      long maxBytes,
      BiConsumer<String, Event> log) {
    this.host = new Host(world, self);
    this.store = store;
    this.liveness = liveness;
    this.maxBytes = maxBytes;
    this.log = log;
  }

  /**
   * Must be called once the cluster's values have arrived. Until then only processes that were
   * registered before are accepted, because a new one could take an id that is in use.
   */
  public void onClusterKnown() {
    clusterKnown = true;
    host.world
        .loop()
        .after(
            RETURN_TIME,
            () -> {
              host.clientsReturned = true;
              registrations().stream()
                  .filter(one -> one.request().isShared())
                  .forEach(LocalRegistration::update);
              loaded.complete(null);
            });
  }

  /**
   * Whether lookups can be answered. After a restart of all daemons, the first process to return
   * would otherwise own every key. Any thread.
   */
  public boolean loaded() {
    return loaded.isDone();
  }

  /** Calls {@code listener} with each ring that this node begins to follow. */
  public void listen(Consumer<ApplicationRing> listener) {
    ringListeners.add(listener);
  }

  /** Must be called with each key of the store that has changed and isn't watched. */
  public void onKey(Key<?> key) {
    ApplicationRingCodec.ringAt(key).ifPresent(this::follow);
  }

  /** Goes on following the rings with these names while they are empty. */
  public void keepFollowing(Predicate<String> names) {
    kept = names;
  }

  /** Begins to follow a ring, unless this node does already. */
  public ApplicationRing follow(String name) {
    ApplicationRing known = rings.get(name);
    if (known != null) {
      return known;
    }
    var ring =
        new ApplicationRing(
            host.world, name, store, liveness, () -> ++index, event -> log.accept(name, event));
    rings.put(name, ring);
    // Later, so that a write never happens in the middle of the notification of another one.
    Runnable checkSoon = () -> host.world.loop().execute(() -> check(name, ring));
    ring.listen(checkSoon);
    checkSoon.run();
    ringListeners.forEach(listener -> listener.accept(ring));
    if (sweeps == null) {
      sweeps = PeriodicTask.startOnBeat(host.world.loop(), SWEEP_INTERVAL, this::sweep);
    }
    return ring;
  }

  /** Must be called when the liveness of a node has changed. */
  public void refresh(String node) {
    rings.values().forEach(ring -> ring.refresh(node));
  }

  /**
   * Registers a process, or renews its registration. See {@link LocalRegistration#renew}. Throws or
   * fails with {@link RegistrationRefusedException}.
   */
  public CompletableFuture<Confirmation> put(RegistrationRequest request, Duration wait) {
    return put(request, wait, "");
  }

  /** The same for a process that has signed in with this account. */
  public CompletableFuture<Confirmation> put(
      RegistrationRequest request, Duration wait, String account) {
    assert host.world.loop().inside() : "outside the loop";
    Name name = new Name(request.ring(), request.id());
    LocalRegistration before = local.get(name);
    if (before != null && before.admits(request)) {
      if (request.isShared() && !before.has(request.sharedAs())) {
        checkNewProcess(name, request);
      }
      makeRoom(request);
      return before.renew(request, wait);
    }
    checkNewProcess(name, request);
    if (before != null
        && !before.isExpired()
        && (request.isShared() || before.request().isShared())
        && !winsAgainst(before.request().process(), request)) {
      throw RegistrationRefusedException.notSharedWith(before.request());
    }
    RegistrationRequest accepted = accept(name, request);
    if (before != null) {
      before.end();
    }
    var registration =
        new LocalRegistration(
            host,
            follow(name.ring),
            accepted,
            account,
            request.isReturning(),
            () -> local.remove(name));
    local.put(name, registration);
    return registration.renew(accepted, wait);
  }

  /**
   * Whether {@link #put} would give a new process an id that nobody holds, as far as known here.
   */
  public boolean wouldGiveOut(RegistrationRequest request) {
    return clusterKnown
        && !request.isReturning()
        && entry(new Name(request.ring(), request.id()))
            .filter(entry -> host.isHeld(entry, follow(request.ring()).ring()))
            .isEmpty();
  }

  private static boolean isSameProcess(Registrant process, RegistrationRequest request) {
    return process.incarnation().equals(request.process().incarnation());
  }

  /** Whether the request comes from a later registration that a race or partition has allowed. */
  private static boolean winsAgainst(Registrant holder, RegistrationRequest request) {
    return request.isReturning() && request.process().outranks(holder);
  }

  private void checkNewProcess(Name name, RegistrationRequest request) {
    if (left.contains(new ProcessId(name, request.process().incarnation(), request.sharedAs()))) {
      throw new RegistrationRefusedException(
          Reason.ID_TAKEN,
          "This %s has left the ring. Register with a new one."
              .formatted(request.isShared() ? "process" : "incarnation"));
    }
    if (host.stopping() || !(clusterKnown || request.isReturning())) {
      throw new RegistrationRefusedException(
          Reason.UNAVAILABLE,
          "This daemon is %s. Try again in a moment."
              .formatted(host.stopping() ? "stopping" : "starting"));
    }
    if (request.isShared()
        && local.values().stream().mapToInt(LocalRegistration::processCount).sum()
            >= MAX_PROCESSES) {
      throw tooMany(
          "This daemon has %d registered processes, which is the limit. Use fewer workers."
              .formatted(MAX_PROCESSES));
    }
  }

  /** Decides about a process that has no registration here, and dates it. */
  private RegistrationRequest accept(Name name, RegistrationRequest request) {
    RegistrationRequest dated =
        entry(name)
            .map(entry -> succeeding(entry, request))
            .orElseGet(() -> datedAfter(0, request));
    checkCounts(name);
    makeRoom(dated);
    return dated;
  }

  private RegistrationRequest succeeding(InstanceDesc entry, RegistrationRequest request) {
    Registrant holder = entry.registrant().orElseThrow();
    if (isSameProcess(holder, request)) {
      RegistrationRequest dated = request.dated(holder.registeredMillis());
      return request.isShared() ? dated : dated.notBefore(entry.state());
    }
    if (host.isHeld(entry, follow(request.ring()).ring()) && !winsAgainst(holder, request)) {
      throw RegistrationRefusedException.takenBy(entry);
    }
    return datedAfter(holder.registeredMillis(), request);
  }

  /**
   * Dates a new registration after the one that it replaces, even if that was dated by a clock that
   * is ahead.
   */
  private RegistrationRequest datedAfter(long millis, RegistrationRequest request) {
    return request.isReturning()
        ? request
        : request.dated(Math.max(host.world.now().toEpochMilli(), millis + 1));
  }

  private Optional<InstanceDesc> entry(Name name) {
    return store.get(ApplicationRingCodec.key(name.ring)).instance(name.id);
  }

  private void checkCounts(Name name) {
    if (local.size() >= MAX_REGISTRATIONS && !local.containsKey(name)) {
      local.values().stream()
          .filter(LocalRegistration::isExpired)
          .findFirst()
          .orElseThrow(() ->
              tooMany(
                  "This daemon has %d registrations, which is the limit. Use fewer processes with a higher weight."
                      .formatted(MAX_REGISTRATIONS)))
          .discard();
    }
    ApplicationRing ring = rings.get(name.ring);
    if ((ring == null || !host.hasProcess(ring))
        && rings.values().stream().filter(host::hasProcess).count() >= MAX_RINGS) {
      throw tooMany(
          "The cluster has %d rings of applications, which is the limit. Use one of them, or remove one."
              .formatted(MAX_RINGS));
    }
    if (ring == null && rings.size() >= Quota.MAX_KEYS) {
      throw tooMany(
          "%d rings of applications were in use within an hour, which is the limit. Use one of their names."
              .formatted(Quota.MAX_KEYS));
    }
  }

  /**
   * Removes entries of departed processes early if the request needs their memory, and refuses it
   * if that isn't enough. Only a request that needs more memory than its entry has can be refused.
   */
  private void makeRoom(RegistrationRequest request) {
    Name name = new Name(request.ring(), request.id());
    Optional<InstanceDesc> entry = entry(name);
    InstanceDesc base = entry.orElseGet(() -> InstanceDesc.of(request.id(), request.address(), ""));
    int more =
        base.withRegistrant(request.process()).memory() - entry.map(InstanceDesc::memory).orElse(0);
    long lacking = more > 0 ? memoryOfInstances() + more - maxBytes : 0;
    if (lacking <= 0) {
      return;
    }
    List<Departed> departed = departedExcept(name);
    if (departed.stream().mapToLong(one -> one.entry.memory()).sum() < lacking) {
      throw tooMany(
          "Rings of applications may take %d MiB, an eighth of the heap, and that is used up. Use lower weights, or raise -Xmx in JAVA_OPTS on all hosts."
              .formatted(maxBytes >> 20));
    }
    for (int i = 0; lacking > 0; i++) {
      Departed one = departed.get(i);
      forget(one.ring, one.entry.id(), "its process is gone and a new one needs the room");
      lacking -= one.entry.memory();
    }
  }

  private long memoryOfInstances() {
    return rings.values().stream().mapToLong(ring -> ring.value().totals().memory()).sum();
  }

  /**
   * Expired ones come first, because the processes of a node that is down may still run. Of each
   * kind, remnants come last.
   */
  private List<Departed> departedExcept(Name name) {
    boolean knowsWhoIsDown = liveness.reachesMost();
    List<Departed> departed = new ArrayList<>();
    for (ApplicationRing ring : rings.values()) {
      Optional<InstanceDesc> remnant = host.remnant(ring);
      for (InstanceDesc entry : ring.instances()) {
        boolean gone = knowsWhoIsDown ? !host.isHeld(entry, ring.ring()) : isExpired(entry);
        if (gone && !name.equals(new Name(ring.ring().name(), entry.id()))) {
          departed.add(new Departed(ring, entry, remnant.equals(Optional.of(entry))));
        }
      }
    }
    departed.sort(
        Comparator.comparing((Departed one) -> !isExpired(one.entry))
            .thenComparing(Departed::isRemnant)
            .thenComparingLong(one -> one.entry.timestamp()));
    return departed;
  }

  private static boolean isExpired(InstanceDesc entry) {
    return entry.registrant().orElseThrow().expired();
  }

  private static RegistrationRefusedException tooMany(String message) {
    return new RegistrationRefusedException(Reason.TOO_MANY, message);
  }

  /** {@link #delete(String, String, String, String)} for a process that doesn't share. */
  public void delete(String ring, String id, String incarnation) {
    delete(ring, id, incarnation, "");
  }

  /**
   * Removes the instance of a process that leaves, unless others still share it. Does nothing if it
   * is gone already.
   *
   * @param sharedAs see {@link RegistrationRequest#sharedAs}
   * @throws RegistrationRefusedException the id belongs to another process, or the daemon has only
   *     just started
   */
  public void delete(String ring, String id, String incarnation, String sharedAs) {
    assert host.world.loop().inside() : "outside the loop";
    Name name = new Name(ring, id);
    boolean shared = !sharedAs.isEmpty();
    LocalRegistration registration = local.get(name);
    Optional<InstanceDesc> entry = entry(name);
    if (registration != null
        && ((shared && registration.has(sharedAs))
            || registration.request().process().incarnation().equals(incarnation))) {
      if (shared != registration.request().isShared()) {
        throw RegistrationRefusedException.notSharedWith(registration.request());
      }
      if (registration.awaitsProcesses()
          && registration.processCount() == 1
          && registration.has(sharedAs)) {
        throw starting();
      }
      registration.leave(sharedAs);
    } else if (entry.isPresent()) { // this daemon has restarted, or the process has moved
      if (!entry.get().registrant().orElseThrow().incarnation().equals(incarnation)) {
        throw RegistrationRefusedException.takenBy(entry.get());
      }
      if (shared && !host.clientsReturned) { // its other processes may be about to return
        throw starting();
      }
      follow(ring).write(InstanceDesc.tombstone(id, 0));
    } else if (!clusterKnown) {
      throw starting();
    }
    left.add(new ProcessId(name, incarnation, sharedAs));
    entry.ifPresent(any -> forgetCrashedIfStopped(follow(ring)));
  }

  /** Completes when lookups in the ring show all that was written so far. */
  public CompletionStage<Void> shown(String ring) {
    ApplicationRing followed = rings.get(ring);
    return followed == null ? CompletableFuture.completedFuture(null) : followed.shown();
  }

  /**
   * If the last process has left in order, one that crashed shortly before is no cause for alarm.
   */
  private void forgetCrashedIfStopped(ApplicationRing ring) {
    if (!host.hasProcess(ring)) {
      ring.instances().stream()
          .filter(Registrar::isExpired)
          .forEach(entry -> forget(ring, entry.id(), "the ring's last process has left"));
    }
  }

  private static RegistrationRefusedException starting() {
    return new RegistrationRefusedException(
        Reason.UNAVAILABLE, "This daemon is starting. Try again in a moment.");
  }

  private void check(String name, ApplicationRing ring) {
    if (ring.stopped()) {
      return;
    }
    registrations().stream()
        .filter(one -> one.request().ring().equals(name))
        .forEach(LocalRegistration::check);
    // A node that was cut off for longer than tombstones last brings back entries of processes
    // that have left. They would count as healthy for as long as this daemon runs.
    for (InstanceDesc entry : ring.instances()) {
      if (entry.origin().node().equals(host.self)
          && !isExpired(entry)
          && !local.containsKey(new Name(name, entry.id()))) {
        ring.write(InstanceDesc.tombstone(entry.id(), 0));
      }
    }
  }

  private void sweep() {
    updateHostProblem();
    registrations().forEach(one -> one.onFirewall(liveness.oneWay()));
    Set<Name> remnants = keptRemnants();
    for (ApplicationRing ring : List.copyOf(rings.values())) {
      String name = ring.ring().name();
      forgetAbandoned(name, ring, remnants);
      if (ring.value().entries().isEmpty()
          && !kept.test(name)
          && local.keySet().stream().noneMatch(one -> one.ring.equals(name))) {
        rings.remove(name);
        ring.stop();
      }
    }
    if (rings.isEmpty()) {
      stopSweeps();
    }
  }

  private Set<Name> keptRemnants() {
    Map<Name, Long> timestamps = new LinkedHashMap<>();
    rings.forEach((name, ring) ->
        host.remnant(ring)
            .ifPresent(it -> timestamps.put(new Name(name, it.id()), it.timestamp())));
    return timestamps.entrySet().stream()
        .sorted(Map.Entry.comparingByValue(Comparator.reverseOrder()))
        .limit(MAX_REMNANTS)
        .map(Map.Entry::getKey)
        .collect(Collectors.toSet());
  }

  private void forgetAbandoned(String ringName, ApplicationRing ring, Set<Name> remnants) {
    for (Instance one : ring.unhealthyFor(LocalRegistration.KEPT_EXPIRED)) {
      Name name = new Name(ringName, one.id());
      if (host.wrote(one.desc()) && !local.containsKey(name) && !remnants.contains(name)) {
        forget(ring, one.id(), "its process hasn't returned");
      }
    }
    for (Instance one : ring.unhealthyFor(FORGET_AFTER)) {
      if (one.health().down()
          && liveness.reachesMost()
          && !remnants.contains(new Name(ringName, one.id()))) {
        forget(ring, one.id(), "it has been down for 10 minutes");
      }
    }
  }

  private static void forget(ApplicationRing ring, String id, String why) {
    ring.write(InstanceDesc.tombstone(id, 0));
    ring.note("forgotten", id, "was forgotten, because " + why);
  }

  /** A drained host's instances are failing, so they give up their keys. */
  public void drain(boolean on) {
    if (on && !drained) {
      registrations().forEach(LocalRegistration::onDrain);
    }
    drained = on;
    updateHostProblem();
  }

  /** Notes what a process has said with a request that {@link #put} has just accepted. */
  public void onHandover(RegistrationRequest request, HandoverProgress progress) {
    LocalRegistration registration = local.get(new Name(request.ring(), request.id()));
    if (registration != null) {
      registration.onHandover(progress, drained);
    }
  }

  /** The processes that a drain of this host has to wait for. */
  public List<UnfinishedHandover> unfinishedHandovers() {
    return local.values().stream().flatMap(one -> one.unfinishedHandover().stream()).toList();
  }

  /** If other nodes can't reach this one, its instances are down for them, and so they are here. */
  private void updateHostProblem() {
    String problem = liveness.unreachable().orElse(drained ? Origin.DRAINED : "");
    if (!problem.equals(host.problem)) {
      host.problem = problem;
      registrations().forEach(LocalRegistration::update);
    }
  }

  /**
   * Tells the processes and the other nodes that this daemon stops. Its instances keep their keys
   * for {@code grace}; with zero they are down as soon as this node has left. Completes when the
   * daemon can leave the mesh.
   */
  public CompletionStage<Void> depart(Duration grace) {
    host.validUntil = OptionalLong.of(host.world.nanoTime() + grace.toNanos());
    CompletableFuture<Void> announced = new CompletableFuture<>();
    if (grace.isZero() || local.isEmpty()) {
      announced.complete(null);
    } else {
      host.restart = Optional.of(new Restart(host.self.life(), grace));
      registrations().forEach(LocalRegistration::update);
      host.world.loop().after(ANNOUNCING_TIME, () -> announced.complete(null));
    }
    registrations().forEach(LocalRegistration::answerWaiting);
    return announced;
  }

  /** Stops all timers and watches. The last views remain. */
  public void stop() {
    stopSweeps();
    rings.values().forEach(ApplicationRing::stop);
    registrations().forEach(LocalRegistration::end);
  }

  private void stopSweeps() {
    if (sweeps != null) {
      sweeps.stop();
      sweeps = null;
    }
  }

  /** A copy, because a registration that ends removes itself. */
  private List<LocalRegistration> registrations() {
    return List.copyOf(local.values());
  }
}
