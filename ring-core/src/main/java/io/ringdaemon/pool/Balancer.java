package io.ringdaemon.pool;

import io.ringdaemon.proto.PoolWorker;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Decides which items to grant and to recall. Pure.
 *
 * <p><b>Guarantees:</b> once all recalled items are released and granted again, the counts differ
 * by at most one among the responsive workers that have room and aren't paused. No more items move
 * than that needs. Items of unresponsive workers stay where they are. No item is recalled for the
 * worker that has given it up, so a failing item can delay the balance until it recovers.
 */
final class Balancer {
  /** {@code grants}: from free items to the IDs of workers. */
  record Moves(Map<String, String> grants, List<String> recalls) {}

  /** A responsive worker. */
  private static final class Share {
    private final PoolWorker worker;
    private final Deque<String> kept = new ArrayDeque<>();

    /** The kept items, and those that it is about to get. */
    private int load;

    private Share(PoolWorker worker) {
      this.worker = worker;
    }

    private boolean isPaused() {
      return worker.getPaused() != 0;
    }
  }

  private final Map<String, Share> shares = new LinkedHashMap<>();
  private final Moves moves = new Moves(new LinkedHashMap<>(), new ArrayList<>());

  /**
   * Listed items that are being released. They already count for their next worker; otherwise more
   * items would be recalled for it.
   */
  private int underWay;

  private Balancer() {}

  /** {@code gaveUp}: from items to the worker that failed on them last. */
  static Moves plan(
      List<String> listed,
      Collection<PoolWorker> workers,
      Map<String, Grant> grants,
      Map<String, String> gaveUp) {
    Balancer balancer = new Balancer();
    workers.stream()
        .filter(Pool::isResponsive)
        .forEach(it -> balancer.shares.put(it.getId(), new Share(it)));
    Set<String> wanted = new HashSet<>(listed);
    grants.forEach((item, grant) -> balancer.count(item, grant, wanted.contains(item)));
    // If there isn't room for all items, those that have failed must not take that of others.
    for (String item : listed.stream().sorted(Comparator.comparing(gaveUp::containsKey)).toList()) {
      if (!grants.containsKey(item)) {
        balancer
            .place(gaveUp.getOrDefault(item, ""))
            .ifPresent(id -> balancer.moves.grants.put(item, id));
      }
    }
    for (int i = 0; i < balancer.underWay; i++) {
      balancer.place("");
    }
    balancer.level(gaveUp);
    return balancer.moves;
  }

  private void count(String item, Grant grant, boolean listed) {
    Share share = shares.get(grant.worker());
    if (grant.recalled()) {
      underWay += listed ? 1 : 0;
    } else if (!listed) {
      moves.recalls.add(item);
    } else if (share != null && share.load >= Pool.capacity(share.worker)) {
      moves.recalls.add(item);
      underWay++;
    } else if (share != null) {
      share.kept.addFirst(item);
      share.load++;
    }
  }

  /** Counts one more item for the best worker, and returns its ID. */
  private Optional<String> place(String lastChoice) {
    Optional<Share> best = poorest(lastChoice);
    best.ifPresent(share -> share.load++);
    return best.map(share -> share.worker.getId());
  }

  private Optional<Share> poorest(String lastChoice) {
    return shares.values().stream()
        .filter(share -> share.load < Pool.capacity(share.worker))
        .min(
            Comparator.comparing((Share share) -> share.worker.getId().equals(lastChoice))
                .thenComparing(Share::isPaused)
                .thenComparingInt(share -> share.load));
  }

  private void level(Map<String, String> gaveUp) {
    while (true) {
      Optional<Share> poor = poorest("").filter(share -> !share.isPaused());
      Optional<Share> rich =
          shares.values().stream()
              .filter(it -> !it.kept.isEmpty())
              .max(Comparator.comparingInt(it -> it.load));
      if (poor.isEmpty() || rich.isEmpty() || rich.get().load - poor.get().load < 2) {
        return;
      }
      // Skip items that the receiver has given up: they would go to a third worker, and be recalled
      // again.
      String receiver = poor.get().worker.getId();
      Optional<String> item =
          rich.get().kept.stream().filter(it -> !receiver.equals(gaveUp.get(it))).findFirst();
      if (item.isEmpty()) {
        return;
      }
      rich.get().kept.remove(item.get());
      moves.recalls.add(item.get());
      rich.get().load--;
      poor.get().load++;
    }
  }
}
