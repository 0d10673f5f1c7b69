package io.ringdaemon.pool;

import io.ringdaemon.kv.Hashes;
import io.ringdaemon.pool.internal.WorkerState;
import io.ringdaemon.proto.PoolWorker;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.stream.Stream;

/**
 * Decides which items to grant and to recall. Pure.
 *
 * <p><b>Guarantees:</b> once all recalled items are released and granted again, the counts differ
 * by at most one among the responsive workers that have room and aren't paused. No more items move
 * than that needs. Items of unresponsive workers stay where they are.
 *
 * <p>Failing items come and go, so they don't count, and no other item moves because of them. While
 * there are any, the counts are only levelled when the workers or the list change.
 */
final class Balancer {
  private record Kept(String item, long epoch, int suspicion) {}

  /** A responsive worker. */
  private static final class Share {
    private final PoolWorker worker;

    /**
     * The items that count, in the order in which they are recalled. The latest grants come first,
     * so in a deploy the items of a worker that has left go to its successor, and none moves more
     * than twice. Suspects of a crash come last, or they would always stay together.
     */
    private final Queue<Kept> kept =
        new PriorityQueue<>(
            Comparator.comparingInt(Kept::suspicion).thenComparingLong(it -> -it.epoch));

    /** The kept items, and those that it is about to get. */
    private int load;

    private int failing;

    private Share(PoolWorker worker) {
      this.worker = worker;
    }

    private boolean isPaused() {
      return WorkerState.of(worker) == WorkerState.PAUSED;
    }

    private boolean hasRoom() {
      return load + failing < Pool.capacity(worker);
    }
  }

  private final Map<String, Share> shares = new LinkedHashMap<>();
  private final Moves moves = new Moves(new LinkedHashMap<>(), new ArrayList<>());
  private final Setbacks setbacks;

  /**
   * Listed items that are being released. They already count for their next worker; otherwise more
   * items would be recalled for it.
   */
  private int underWay;

  private Balancer(Setbacks setbacks) {
    this.setbacks = setbacks;
  }

  /**
   * @param workers of those with equal counts, the first gets the next item
   * @param changed whether the list or the workers that can take items have just changed
   */
  static Moves plan(
      ItemList listed,
      List<PoolWorker> workers,
      Map<String, Grant> grants,
      Setbacks setbacks,
      boolean changed) {
    Balancer balancer = new Balancer(setbacks);
    workers.stream()
        .filter(Pool::isResponsive)
        .forEach(it -> balancer.shares.put(it.getId(), new Share(it)));
    grants.forEach((item, grant) -> balancer.count(item, grant, listed.contains(item)));
    List<String> free =
        listed.names().stream()
            .filter(item -> !grants.containsKey(item) && setbacks.of(item).pausedAt() == 0)
            .toList();
    balancer.spread(free.stream().filter(item -> !setbacks.failing().contains(item)).toList());
    // If there isn't room for all items, those that have failed must not take that of others.
    free.stream().filter(setbacks.failing()::contains).forEach(balancer::tryAgain);
    for (int i = 0; i < balancer.underWay; i++) {
      balancer.poorest().ifPresent(share -> share.load++);
    }
    if (changed || setbacks.failing().isEmpty()) {
      balancer.level();
    }
    return balancer.moves;
  }

  private void count(String item, Grant grant, boolean listed) {
    Share share = shares.get(grant.worker());
    boolean counts = listed && !setbacks.failing().contains(item);
    if (grant.recalled()) {
      underWay += counts ? 1 : 0;
    } else if (!listed || (share != null && !share.hasRoom())) {
      moves.recalls().add(item);
      underWay += counts ? 1 : 0;
    } else if (share != null && counts) {
      share.kept.add(new Kept(item, grant.epoch(), setbacks.of(item).suspicion()));
      share.load++;
    } else if (share != null) {
      share.failing++;
    }
  }

  /**
   * Shuffles the items first. Otherwise one worker would get every tenth, and those may be alike.
   */
  private void spread(List<String> items) {
    long room =
        withRoom()
            .mapToLong(share -> Pool.capacity(share.worker) - share.load - share.failing)
            .sum();
    for (String item :
        items.stream()
            .limit(room)
            .sorted(Comparator.comparingLong(it -> Hashes.mixed(it.hashCode())))
            .toList()) {
      Share share = poorest().orElseThrow();
      share.load++;
      moves.grants().put(item, share.worker.getId());
    }
  }

  /**
   * The first time, an item goes to a worker on which others run. If it fails there too, it goes to
   * any, so that two broken workers can't keep it between them.
   */
  private void tryAgain(String item) {
    History history = setbacks.of(item);
    Comparator<Share> choice =
        history.streak() <= 1
            ? Comparator.comparing((Share share) -> share.load == 0)
                .thenComparingInt(share -> share.load + share.failing)
            : Comparator.comparingInt(
                share -> Hashes.scattered(item + history.restarts() + share.worker.getId()));
    withRoom()
        .min(
            Comparator.comparing((Share share) -> share.worker.getId().equals(history.failedOn()))
                .thenComparing(Share::isPaused)
                .thenComparing(choice))
        .ifPresent(
            share -> {
              share.failing++;
              moves.grants().put(item, share.worker.getId());
            });
  }

  private Stream<Share> withRoom() {
    return shares.values().stream().filter(Share::hasRoom);
  }

  private Optional<Share> poorest() {
    return withRoom()
        .min(Comparator.comparing(Share::isPaused).thenComparingInt(share -> share.load));
  }

  private void level() {
    while (true) {
      Optional<Share> poor = poorest().filter(share -> !share.isPaused());
      Optional<Share> rich =
          shares.values().stream()
              .filter(it -> !it.kept.isEmpty())
              .max(Comparator.comparingInt(it -> it.load));
      if (poor.isEmpty() || rich.isEmpty() || rich.get().load - poor.get().load < 2) {
        return;
      }
      moves.recalls().add(rich.get().kept.remove().item);
      rich.get().load--;
      poor.get().load++;
    }
  }
}
