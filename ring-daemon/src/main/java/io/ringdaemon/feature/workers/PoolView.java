package io.ringdaemon.feature.workers;

import io.ringdaemon.internal.ComputedList;
import io.ringdaemon.pool.Grant;
import io.ringdaemon.pool.Pool;
import io.ringdaemon.pool.PoolKind;
import io.ringdaemon.pool.internal.FailureReasons;
import io.ringdaemon.pool.internal.PoolEvent;
import io.ringdaemon.pool.internal.Term;
import io.ringdaemon.pool.internal.WorkerState;
import io.ringdaemon.proto.PoolFailure;
import io.ringdaemon.proto.PoolWorker;
import io.ringdaemon.text.Passwords;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.health.SharedNames;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A pool as people see it: the status of each item and worker. Immutable. */
public final class PoolView {
  /** The status of an item. */
  public enum Status {
    HELD("held", Finding.Level.WELL),
    /** Its worker has been told to release it. */
    MOVING("moving", Finding.Level.NOTICE),
    /** The same, but its work has outlasted the stop time. */
    STUCK("stuck", Finding.Level.WARNING),
    /** It has no worker, or one that doesn't renew its lease. */
    UNASSIGNED("unassigned", Finding.Level.WARNING),
    /** It has no worker, because an operator has paused the pool. */
    PAUSED("paused", Finding.Level.NOTICE),
    FAILING("failing", Finding.Level.WARNING),
    /** Its work ends at once without a failure, again and again. */
    RESTARTING("restarting", Finding.Level.WARNING);

    private final String word;
    private final Finding.Level level;

    Status(String word, Finding.Level level) {
      this.word = word;
      this.level = level;
    }

    public String word() {
      return word;
    }

    public Finding.Level level() {
      return level;
    }
  }

  /** {@code worker} and {@code epoch} are those of its grant, if it has one. */
  public record ItemView(
      String name,
      Status status,
      Optional<PoolWorker> worker,
      long epoch,
      int restarts,
      Optional<PoolFailure> failure) {
    /** When its worker got it. */
    public Optional<Instant> since() {
      return worker.map(any -> Instant.ofEpochMilli(epoch));
    }

    /** For people, without a password. */
    public String shown() {
      return Passwords.masked(name);
    }

    /** Whether the leader has found that it fails for this cause. */
    public boolean failsBy(FailureReasons.Cause cause) {
      return failure
          .flatMap(it -> FailureReasons.Cause.parse(it.getReason()))
          .equals(Optional.of(cause));
    }

    /** For everybody, so without the worker's own words. Empty unless the item is failing. */
    public String reason() {
      return reason(false);
    }

    /** {@code forOperator}: whether it has the worker's own words, which may contain secrets. */
    public String reason(boolean forOperator) {
      UnaryOperator<String> shown = forOperator ? Passwords::masked : FailureReasons::forReaders;
      return failure.map(it -> it.getWorker() + ": " + shown.apply(it.getReason())).orElse("");
    }
  }

  private final Pool pool;
  private final PlacementView placement;
  private final Map<String, List<String>> stuckByWorker = new LinkedHashMap<>();
  private final Set<String> stuck = new HashSet<>();
  private final Map<String, PoolFailure> failures = new HashMap<>();
  private final Map<Status, List<String>> byStatus = new EnumMap<>(Status.class);

  private volatile @Nullable Map<String, List<Term>> terms; // null until they are needed

  public PoolView(Pool pool) {
    this.pool = pool;
    this.placement = new PlacementView(pool);
    // The items of a silent or evicted worker move when its lease ends, so they aren't stuck.
    for (PoolWorker worker : pool.workers()) {
      if (Pool.isResponsive(worker)) {
        stuckByWorker.put(worker.getId(), pool.stuckOf(worker.getId()));
      }
    }
    stuckByWorker.values().forEach(stuck::addAll);
    pool.failures().forEach(failure -> failures.putIfAbsent(failure.getItem(), failure));
    for (String name : pool.items()) {
      byStatus.computeIfAbsent(view(name).status, any -> new ArrayList<>()).add(name);
    }
  }

  private ItemView view(String name) {
    Optional<Grant> grant = Optional.ofNullable(pool.grants().get(name));
    Optional<PoolWorker> worker = grant.flatMap(it -> pool.worker(it.worker()));
    Status status;
    if (stuck.contains(name)) {
      status = Status.STUCK;
    } else if (isPaused()) {
      status = grant.isPresent() ? Status.MOVING : Status.PAUSED;
    } else if (pool.failing().contains(name)) {
      status = Status.FAILING;
    } else if (pool.history(name).keepsRestarting()) {
      status = Status.RESTARTING;
    } else if (worker.filter(Pool::isResponsive).isEmpty()) {
      status = Status.UNASSIGNED;
    } else {
      status = grant.orElseThrow().recalled() ? Status.MOVING : Status.HELD;
    }
    return new ItemView(
        name,
        status,
        worker,
        grant.map(Grant::epoch).orElse(0L),
        pool.history(name).restarts(),
        Optional.ofNullable(failures.get(name)));
  }

  public Pool pool() {
    return pool;
  }

  public PlacementView placement() {
    return placement;
  }

  public boolean isPaused() {
    return pool.settings().getPaused();
  }

  public String name() {
    return pool.name();
  }

  /** Each is made when it is read. */
  public List<ItemView> items() {
    return new ComputedList<>(pool.items().size(), i -> view(pool.items().get(i)));
  }

  public Optional<ItemView> item(String name) {
    return Optional.of(name).filter(pool::lists).map(this::view);
  }

  /** An item's terms that have ended, the latest first, as far as they are known. */
  public List<Term> formerTerms(String item) {
    Map<String, List<Term>> known = terms;
    if (known == null) {
      known = pool.timeline().terms(pool.items());
      terms = known;
    }
    return List.copyOf(known.getOrDefault(item, List.of()));
  }

  /** The latest first. */
  public List<PoolEvent> events() {
    return pool.timeline().events();
  }

  /** The names of the items with a status. */
  public List<String> with(Status status) {
    return byStatus.getOrDefault(status, List.of());
  }

  /** A worker's stuck items, also those that were taken off the list. */
  public List<String> stuck(PoolWorker worker) {
    return stuckByWorker.getOrDefault(worker.getId(), List.of());
  }

  /** The number of stuck items, also of those that were taken off the list. */
  public int stuckCount() {
    return stuck.size();
  }

  public boolean warns() {
    return !stuck.isEmpty()
        || !with(Status.FAILING).isEmpty()
        || !with(Status.RESTARTING).isEmpty()
        || !with(Status.UNASSIGNED).isEmpty();
  }

  public String status() {
    if (pool.isClosing()) {
      return "closing";
    }
    if (!stuck.isEmpty()) {
      return "stuck";
    }
    if (isPaused()) {
      return "paused";
    }
    if (!with(Status.FAILING).isEmpty()) {
      return "failing";
    }
    if (!with(Status.RESTARTING).isEmpty()) {
      return "restarting";
    }
    return warns() ? "incomplete" : "healthy";
  }

  public int count(PoolWorker worker) {
    return pool.grantsOf(worker.getId()).size();
  }

  public static String status(PoolWorker worker) {
    return switch (WorkerState.of(worker)) {
      case EVICTED -> "evicted";
      case SILENT -> "silent";
      case JOINING -> "joining";
      case DRAINED -> "drained";
      case UNWILLING -> "leaving";
      case PAUSED -> "failed";
      case ACTIVE -> "active";
    };
  }

  /** Empty unless its workers have several accounts. */
  public Optional<Finding> sharedName(PoolKind kind) {
    return SharedNames.notice(
        kind.singular() + " " + name(), pool.workers().stream().map(PoolWorker::getAccount));
  }

  public Stream<PoolWorker> workersOn(String node) {
    return pool.workers().stream().filter(worker -> worker.getNode().equals(node));
  }

  /** Whether the responsive workers have room for all items. */
  public boolean hasRoom() {
    return pool.workers().stream().filter(Pool::isResponsive).mapToLong(Pool::capacity).sum()
        >= pool.items().size();
  }
}
