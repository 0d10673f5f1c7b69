package io.ringdaemon.feature.workers;

import io.ringdaemon.pool.Pool;
import io.ringdaemon.pool.internal.WorkerState;
import io.ringdaemon.proto.PoolWorker;
import io.ringdaemon.web.Work;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.stream.Stream;

/** A pool or an election as the {@link Work} that a drain of the host {@code self} looks at. */
public record PoolWork(PoolView view, Work.Kind kind, String self) implements Work.Parts {
  /** {@code activity} makes a sentence of the number of items that this host holds, if any. */
  public Work asWork(IntFunction<String> activity) {
    int here = view.workersOn(self).mapToInt(view::count).sum();
    return new Work(
        kind,
        view.name(),
        view.isPaused() ? Work.Places.NONE : places(),
        new Work.Share(
            here > 0 ? activity.apply(here) : "",
            Work.Offer.NONE,
            view.isPaused() ? Work.Parts.NONE : this));
  }

  /** An item without a worker counts for the host that has lost it. */
  private Work.Places places() {
    Pool pool = view.pool();
    Map<String, Long> held = new HashMap<>();
    Map<String, Long> room = new HashMap<>();
    Set<String> failing = new HashSet<>();
    Map<String, Long> failedSince = workersWithFailures();
    for (PoolWorker worker : pool.workers()) {
      held.merge(worker.getNode(), (long) view.count(worker), Long::sum);
      if (keepsFailing(worker, failedSince)) {
        failing.add(worker.getNode());
      } else if (Pool.canTakeItems(worker)) {
        room.merge(worker.getNode(), (long) Pool.capacity(worker), Long::sum);
      }
    }
    view.with(PoolView.Status.UNASSIGNED).stream()
        .filter(item -> !pool.grants().containsKey(item))
        .flatMap(item -> view.formerTerms(item).stream().limit(1))
        .filter(term -> Terms.isLoss(term.cause()))
        .forEach(term -> held.merge(term.host(), 1L, Long::sum));
    held.values().removeIf(count -> count == 0);
    failing.removeAll(room.keySet());
    return new Work.Places(pool.items().size(), held, room, failing);
  }

  /**
   * The workers on which an item has failed that another worker holds now: by their IDs, the epoch
   * of the first such grant.
   */
  private Map<String, Long> workersWithFailures() {
    Pool pool = view.pool();
    Map<String, Long> failedSince = new HashMap<>();
    for (String item : pool.failing()) {
      String failedOn = pool.history(item).failedOn();
      pool.holder(item)
          .filter(it -> !it.worker().getId().equals(failedOn))
          .ifPresent(it -> failedSince.merge(failedOn, it.epoch(), Math::min));
    }
    return failedSince;
  }

  /**
   * A pool gives a worker the status "failed" only after its items have recovered elsewhere, which
   * takes a minute. Until then it counts as failing unless an item from before runs well on it. A
   * candidate has that status also when its task has only returned.
   */
  private boolean keepsFailing(PoolWorker worker, Map<String, Long> failedSince) {
    Pool pool = view.pool();
    Long since = failedSince.get(worker.getId());
    return (kind == Work.Kind.POOL && WorkerState.of(worker) == WorkerState.PAUSED)
        || (since != null
            && pool.grantsOf(worker.getId()).entrySet().stream()
                .allMatch(
                    it -> pool.failing().contains(it.getKey()) || it.getValue().epoch() >= since));
  }

  /** Leaves out the items that don't run properly here either, so that they block no drain. */
  @Override
  public Stream<String> own() {
    Stream<String> held =
        view.workersOn(self).flatMap(it -> view.pool().grantsOf(it.getId()).keySet().stream());
    boolean isDrained = view.workersOn(self).anyMatch(PoolWorker::getDrained);
    return Stream.concat(
            held, view.with(PoolView.Status.UNASSIGNED).stream().filter(any -> isDrained))
        .filter(item -> !view.pool().history(item).keepsRestarting());
  }

  /** Work that ends in order gets a new grant, which is the same run if the worker is the same. */
  @Override
  public Optional<Work.Run> runOf(String item) {
    Pool pool = view.pool();
    if (!pool.lists(item)) {
      return Optional.empty();
    }
    boolean isInTrouble = pool.failing().contains(item) || pool.history(item).keepsRestarting();
    return pool.holder(item)
        .map(it ->
            new Work.Run(
                it.worker().getNode(),
                isInTrouble ? Long.toString(it.epoch()) : it.worker().getIncarnation()))
        .or(() -> Optional.of(Work.Run.NOWHERE));
  }
}
