package io.ringdaemon.gossip.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.client.Candidates;
import io.ringdaemon.client.Route;
import io.ringdaemon.client.WorkerSession;
import io.ringdaemon.client.WorkerSession.Action;
import io.ringdaemon.pool.Holder;
import io.ringdaemon.pool.Pool;
import io.ringdaemon.pool.PoolKind;
import io.ringdaemon.pool.PoolMember;
import io.ringdaemon.proto.PoolEdit;
import io.ringdaemon.proto.PoolRenewal;
import io.ringdaemon.proto.PoolRequest;
import io.ringdaemon.proto.PoolResult;
import io.ringdaemon.proto.PoolResult.Decision;
import io.ringdaemon.proto.PoolWorker;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiPredicate;
import java.util.function.ToLongFunction;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/**
 * The workers of one pool or election, each with the real {@link WorkerSession}. A watchdog that
 * never fails ends their work at the end of the lease plus the stop time, also if they are frozen
 * or killed. Work that {@link #hangs} has no watchdog, but counts only until then: afterwards the
 * epoch protects.
 *
 * <p><b>Invariants:</b> no item is worked on twice at once, and each start of an item has a higher
 * epoch than the last, except for another try after a failure. When a leader starts, no daemon says
 * that it has another one. The pool's history agrees with the {@link RealTerms}.
 */
final class SimPool {
  static final String POOL = "cameras";

  private final Simulation sim;
  private final PoolKind kind;
  private final List<SimWorker> processes = new ArrayList<>();
  private final Map<String, Work> latest = new HashMap<>();
  private final Set<String> hosts = new TreeSet<>();
  private final RealTerms terms = new RealTerms();
  private int starts;
  private long edits = 1_000; // the ID of the latest edit

  /** Whether the invariants are checked. Without voters they don't hold in a partition. */
  boolean exclusive = true;

  /** False once grants have been lost, which the pool's history then lacks. */
  boolean checksHistory = true;

  /** The longest time between the end of an item's work and its next start, in milliseconds. */
  long longestRest;

  /** Whether work stops at once, instead of sometimes taking its stop time. */
  boolean fastStops;

  /** Whether the work of a worker on an item fails. */
  BiPredicate<String, String> fails = (worker, item) -> false;

  /** After how many milliseconds the work on an item ends by itself; negative if it doesn't. */
  ToLongFunction<String> lasts = item -> -1;

  /** After how many milliseconds the work on an item kills its process; negative if it doesn't. */
  ToLongFunction<String> crashesAfter = item -> -1;

  /** Whether a host reports the death of a process, once its work has ended. */
  boolean proves;

  /** The data of the items of each list that is set from now on. */
  UnaryOperator<String> data = item -> "";

  /** How often each item has been started. */
  final Map<String, Integer> startsOf = new HashMap<>();

  /** The data with which each item was started last. */
  final Map<String, String> startedWith = new HashMap<>();

  /** For how many milliseconds the work on an item ignores a stop; 0 if it stops in time. */
  ToLongFunction<String> hangs = item -> 0;

  /** The hosts behind the one fallback that daemons name. Each request reaches any of them. */
  List<String> fallbacks = List.of();

  /** Whether each daemon names the others of those hosts one by one instead. */
  boolean namesEachFallback;

  /** What workers ask for, in milliseconds. */
  long lease = 15_000;

  /** One call for an item. */
  private static final class Work {
    private final SimWorker process;
    private final long epoch;
    private final String incarnation;
    private long until; // it has ended by then
    private boolean stopping;
    private boolean hanging;

    Work(SimWorker process, long epoch, long until) {
      this.process = process;
      this.epoch = epoch;
      this.incarnation = process.session.incarnation();
      this.until = until;
    }
  }

  SimPool(Simulation sim) {
    this(sim, PoolKind.POOL);
  }

  SimPool(Simulation sim, PoolKind kind) {
    this.kind = kind;
    this.sim = sim;
  }

  /** Starts a host's daemon with the pools on its disk. */
  SimNode startDaemon(String host) {
    SimNode node = sim.start(host);
    node.pools(kind);
    hosts.add(host);
    return node;
  }

  SimWorker hire(String id, String host, long stopTime, int max) {
    SimWorker process = new SimWorker(id, host, stopTime, max);
    processes.add(process);
    process.step();
    return process;
  }

  SimWorker hire(String id, String host) {
    return hire(id, host, 2_000, 99);
  }

  /** Sets the list, unless a fault prevents that. */
  void tryList(String host, List<String> items) {
    var _ = list(host, items);
  }

  CompletableFuture<PoolResult> list(String host, List<String> items) {
    PoolEdit.Builder edit = PoolEdit.newBuilder().addAllItems(items);
    if (items.stream().anyMatch(item -> !data.apply(item).isEmpty())) {
      edit.addAllData(items.stream().map(data).toList());
    }
    return submit(host, PoolRequest.newBuilder().setEdit(edit));
  }

  CompletableFuture<PoolResult> submit(String host, PoolRequest.Builder request) {
    CompletableFuture<PoolResult> answer = new CompletableFuture<>();
    if (request.getEditId() == 0 && (request.hasEdit() || request.hasConfigure())) {
      request.setEditId(++edits); // as the API does
    }
    SimNode daemon = sim.node(host);
    if (daemon.running()) {
      PoolMember pools = daemon.pools(kind);
      daemon
          .loop()
          .execute(() ->
              pools.submit(
                  (request.getPool().isEmpty() ? request.setPool(POOL) : request).build(), answer));
    }
    return answer;
  }

  /** The leaders for which some daemon would answer /leader with 200. */
  List<Holder> localLeaders() {
    return hosts.stream()
        .map(sim::node)
        .filter(SimNode::running)
        .flatMap(node -> node.pools(kind).localLeader(POOL).stream())
        .toList();
  }

  /** What the running daemons have of the pool. */
  List<Pool> copies() {
    return hosts.stream()
        .map(sim::node)
        .filter(SimNode::running)
        .map(node -> node.pools(kind).table().pool(POOL))
        .toList();
  }

  /** The epoch with which an item was started last. */
  long epoch(String item) {
    return latest.get(item).epoch;
  }

  /** How often work has been started that doesn't fail. */
  int starts() {
    return starts;
  }

  /** The items that living workers work on. */
  Set<String> working() {
    return processes.stream()
        .flatMap(process -> process.items().stream())
        .collect(Collectors.toSet());
  }

  private long now() {
    return sim.time().nanoTime() / 1_000_000;
  }

  /** A worker's process: what {@code WorkerLoop} does. */
  final class SimWorker {
    final String id;
    final String host;
    final int max;
    private final long stopTime;
    private final WorkerSession session;
    private final Map<String, Work> running = new TreeMap<>();
    private final List<WorkerSession.Request> underWay = new ArrayList<>();
    private PoolResult full = PoolResult.getDefaultInstance(); // the last answer that named items
    private final Route route = new Route();
    private boolean drained; // as its own daemon's last answer said
    private long wakeAt = -1;
    private long frozenUntil;
    private boolean dead;

    private long deafUntil; // it gets no answers until then

    /** The share of its requests and answers that are late by seconds. */
    double lateness;

    /** False while its host is cut off. */
    boolean reachesFallbacks = true;

    /** Whether a fallback has given the last answer. */
    boolean usesFallback;

    /** Why the leader has refused it for good. */
    Optional<Decision> refusal = Optional.empty();

    SimWorker(String id, String host, long stopTime, int max) {
      this.id = id;
      this.host = host;
      this.stopTime = stopTime;
      this.max = max;
      String name = "p" + processes.size();
      this.session =
          kind == PoolKind.POOL
              ? new WorkerSession(name, stopTime)
              : Candidates.session(name, stopTime);
    }

    boolean isDead() {
      return dead;
    }

    List<String> items() {
      return running.keySet().stream()
          .filter(item -> !dead && !running.get(item).stopping && !fails.test(id, item))
          .toList();
    }

    /** In milliseconds. */
    long leaseLeft() {
      return session.leaseEnd() - now();
    }

    void kill() {
      dead = true;
      running.values().forEach(work -> work.until = Math.min(work.until, now() + stopTime));
      if (proves) {
        var report =
            PoolRequest.newBuilder().setLeave(worker(session.incarnation())).setCrashed(true);
        sim.at(
            Duration.ofMillis(stopTime + 1),
            () -> {
              var _ = submit(host, report);
            });
      }
    }

    void leave() {
      event(session::leave);
    }

    /** An operator has its renewals refused, which takes a stuck item. */
    CompletableFuture<PoolResult> evict() {
      return submit(host, PoolRequest.newBuilder().setEvict(worker(session.incarnation())));
    }

    /** The work on one of its items, if it has any, ends with success. */
    void finishAnItem() {
      event(() -> items().stream().findFirst().ifPresent(item -> end(item, running.get(item), "")));
    }

    void freeze(Duration duration) {
      frozenUntil = now() + duration.toMillis();
    }

    void deafen(Duration duration) {
      deafUntil = now() + duration.toMillis();
    }

    private void later(long millis, Runnable event) {
      sim.at(Duration.ofMillis(millis), () -> event(event));
    }

    private void event(Runnable event) {
      if (frozenUntil > now()) {
        later(frozenUntil - now(), event);
      } else if (!dead) {
        event.run();
        if (!dead) {
          step();
        }
      }
    }

    private void step() {
      session.advance(now()).forEach(this::execute);
      running.values().stream()
          .filter(work -> !work.stopping || work.hanging)
          .filter(work -> work.incarnation.equals(session.incarnation()))
          .forEach(work -> work.until = session.leaseEnd() + stopTime);
      if (session.hasLeft()) {
        dead = true;
        delete(fallbacks.isEmpty() ? 1 : 4);
        return;
      }
      long wake = session.advanceAt();
      if (underWay.isEmpty()
          || (session.hasNews() && underWay.size() == 1 && underWay.get(0).waits())) {
        if (session.requestAt() <= now()) {
          ask(session.request(now()));
        } else {
          wake = Math.min(wake, session.requestAt());
        }
      }
      if (wake != WorkerSession.NEVER && (wakeAt <= now() || wake < wakeAt)) {
        wakeAt = wake;
        later(Math.max(0, wake - now()), () -> {});
      }
    }

    private void delete(int attempts) {
      Route.Attempt attempt = route.next(false, now());
      var leave = PoolRequest.newBuilder().setLeave(worker(session.incarnation()));
      String to = hostOf(attempt);
      long takes = sim.node(to).running() ? attempt.timeout() : 0;
      var answer = submit(to, leave.setStandIn(!attempt.isOwn()));
      if (attempts > 1) {
        sim.at(
            Duration.ofMillis(takes),
            () -> {
              if (!answer.isDone() || answer.join().getDecision() == Decision.WAIT) {
                attempt.onMiss(now() - takes, now());
                delete(attempts - 1);
              }
            });
      }
    }

    private String hostOf(Route.Attempt attempt) {
      if (attempt.isOwn()) {
        return host;
      }
      return namesEachFallback
          ? attempt.url()
          : fallbacks.get(sim.chance().nextInt(fallbacks.size()));
    }

    private void execute(Action action) {
      switch (action.kind()) {
        case START -> start(action.item(), action.epoch());
        case STOP -> stop(action.item(), running.get(action.item()));
        case OVERDUE -> {}
      }
    }

    private void stop(String item, Work work) {
      long hang = hangs.applyAsLong(item);
      work.stopping = true;
      work.hanging = hang > 0;
      if (!work.hanging) {
        long takes = sim.chance().nextBoolean() ? 0 : stopTime * 99 / 100;
        work.until = Math.min(work.until, now() + (fastStops ? 0 : takes));
      }
      later(work.hanging ? hang : Math.max(0, work.until - now()), () -> end(item, work, ""));
    }

    @SuppressWarnings("ReferenceEquality")
    private void start(String item, long epoch) {
      Work last = latest.get(item);
      if (last != null && exclusive) {
        assertThat(last.until)
            .as("two workers for %s: %s and %s", item, last.process.id, id)
            .isLessThanOrEqualTo(now());
        assertThat(localLeaders()).as("leaders of daemons").allMatch(it -> it.epoch() == epoch);
        boolean again = kind == PoolKind.POOL && last.process == this && fails.test(id, item);
        assertThat(epoch)
            .as("the epoch of %s", item)
            .isGreaterThan(again ? last.epoch - 1 : last.epoch);
        longestRest = Math.max(longestRest, now() - last.until);
      }
      if (exclusive && checksHistory) {
        terms.onStart(item, epoch, this, copies());
      }
      Work work = new Work(this, epoch, session.leaseEnd() + stopTime);
      latest.put(item, work);
      running.put(item, work);
      startsOf.merge(item, 1, Integer::sum);
      startedWith.put(item, full.getDataOrDefault(item, ""));
      if (fails.test(id, item)) {
        later(Math.max(10, lasts.applyAsLong(item)), () -> end(item, work, "broken"));
        return;
      }
      starts++;
      if (lasts.applyAsLong(item) >= 0) {
        later(lasts.applyAsLong(item), () -> end(item, work, ""));
      }
      if (crashesAfter.applyAsLong(item) >= 0) {
        later(
            crashesAfter.applyAsLong(item),
            () -> {
              if (running.get(item) == work) {
                kill();
              }
            });
      }
    }

    private void end(String item, Work work, String failure) {
      if (running.remove(item, work)) {
        work.until = Math.min(work.until, now());
        session.onReturned(item, failure, now());
      }
    }

    private PoolWorker.Builder worker(String incarnation) {
      return PoolWorker.newBuilder()
          .setId(id)
          .setIncarnation(incarnation)
          .setLease(lease)
          .setStopTime(stopTime);
    }

    private long delay() {
      return sim.chance().nextDouble() < lateness ? sim.chance().nextInt(7_000) : 1;
    }

    private void ask(WorkerSession.Request request) {
      PoolResult known = full;
      Route.Attempt attempt =
          underWay.isEmpty() ? route.next(request.waits(), now()) : route.beside(now());
      String to = hostOf(attempt);
      PoolRequest renewal =
          PoolRequest.newBuilder()
              .setPool(POOL)
              .setStandIn(!attempt.isOwn())
              .setRenewal(
                  PoolRenewal.newBuilder()
                      .setWorker(
                          worker(request.incarnation())
                              .setMax(request.leaving() ? 0 : max)
                              .setNode(host)
                              .setDrained(drained))
                      .setPrevious(request.previous())
                      .setSeen(request.seen())
                      .setKnown(known.getDigest())
                      .putAllReleased(request.released())
                      .putAllFailed(request.failed()))
              .build();
      underWay.add(request);
      CompletableFuture<PoolResult> answer = new CompletableFuture<>();
      var _ =
          answer.thenAccept(result ->
              sim.at(
                  Duration.ZERO,
                  () ->
                      later(delay(), () -> onResult(request, attempt, completed(result, known)))));
      sim.at(Duration.ofMillis(delay()), () -> deliver(to, attempt, renewal, answer));
      if (sim.chance().nextDouble() < lateness) { // a proxy repeats it
        sim.at(
            Duration.ofMillis(sim.chance().nextInt(12_000)),
            () -> deliver(to, attempt, renewal, new CompletableFuture<>()));
      }
      later(attempt.timeout(), () -> onResult(request, attempt, PoolResult.getDefaultInstance()));
    }

    private static PoolResult completed(PoolResult result, PoolResult known) {
      return result.getUnchanged()
          ? known.toBuilder().setVersion(result.getVersion()).setLease(result.getLease()).build()
          : result;
    }

    private void deliver(
        String to,
        Route.Attempt attempt,
        PoolRequest renewal,
        CompletableFuture<PoolResult> answer) {
      if (!attempt.isOwn() && !reachesFallbacks) {
        return;
      }
      SimNode daemon = sim.node(to);
      if (!daemon.running()) {
        answer.complete(PoolResult.getDefaultInstance());
        return;
      }
      PoolMember pools = daemon.pools(kind);
      daemon
          .loop()
          .execute(() -> pools.renew(renewal, Duration.ofSeconds(attempt.waits() ? 3 : 0), answer));
      watchConnection(daemon, answer);
    }

    /** The connection breaks when either end is killed. */
    private void watchConnection(SimNode daemon, CompletableFuture<PoolResult> answer) {
      if (dead || !daemon.running()) {
        answer.complete(PoolResult.getDefaultInstance());
      } else if (!answer.isDone()) {
        sim.at(Duration.ofMillis(300), () -> watchConnection(daemon, answer));
      }
    }

    @SuppressWarnings("ReferenceEquality") // two requests can be equal
    private void onResult(WorkerSession.Request request, Route.Attempt attempt, PoolResult result) {
      if (!underWay.removeIf(it -> it == request)) {
        return;
      }
      Decision decision = deafUntil > now() ? Decision.WAIT : result.getDecision();
      if (decision != Decision.DONE && decision != Decision.ENDED && !attempt.isOwn()) {
        decision = Decision.WAIT; // a fallback can't refuse
      }
      if (decision == Decision.WAIT) {
        attempt.onMiss(request.sent(), now());
      } else {
        attempt.onAnswer();
      }
      if (decision == Decision.DONE) {
        usesFallback = !attempt.isOwn();
        route.onLease(request.sent(), result.getLease());
        if (attempt.isOwn() && !fallbacks.isEmpty()) {
          route.nameFallbacks(
              namesEachFallback
                  ? fallbacks.stream().filter(it -> !it.equals(host)).toList()
                  : List.of("service"));
          drained = sim.node(host).member().drained();
        }
        full = result.getVersion() >= full.getVersion() ? result : full;
        session.onAnswer(
            request,
            new WorkerSession.Answer(
                result.getVersion(),
                result.getLease(),
                result.getHoldMap(),
                result.getReleaseMap()),
            now());
        return;
      }
      session.onFailure(request, decision == Decision.ENDED, now());
      if (decision != Decision.WAIT && decision != Decision.ENDED) {
        refusal = Optional.of(decision);
        session.leave();
      }
    }
  }
}
