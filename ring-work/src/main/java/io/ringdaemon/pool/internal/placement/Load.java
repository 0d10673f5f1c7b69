package io.ringdaemon.pool.internal.placement;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** What one worker will have once a plan is carried out. */
final class Load {
  private final Taker worker;
  private final double size;
  private final boolean waiting;
  private final List<Demand> movable = new ArrayList<>();
  private double weight;
  private int items;
  private int failing; // they take room, but count neither as weight nor as items

  Load(Taker worker) {
    this.worker = worker;
    this.size = worker.size();
    this.waiting = worker.waiting();
  }

  Taker worker() {
    return worker;
  }

  int items() {
    return items;
  }

  int itemsWithFailing() {
    return items + failing;
  }

  int room() {
    return worker.capacity() - items - failing;
  }

  /** The weight for each unit of the worker's size. */
  double level() {
    return weight / size;
  }

  /**
   * Where the item costs least, among the workers with room; see {@link Planner} for the cost. The
   * loop has up to a million rounds in a daemon's first plan, before Java has optimized it. So it
   * reads fields, which is then much faster than calls.
   *
   * @param bonus what it costs less on a waiting worker
   * @param otherZone what it costs more outside its zone
   * @param reserved the level that an idle waiting worker keeps free for the items of its own zone
   */
  static Optional<Load> cheapest(
      Load[] loads, Demand item, double bonus, double otherZone, double reserved) {
    double half = item.weight() / 2;
    String zone = item.zone();
    Load best = null;
    double lowest = Double.POSITIVE_INFINITY;
    for (Load load : loads) {
      double cost = (load.weight + half) / load.size - (load.waiting ? bonus : 0);
      if (cost < lowest && load.room() > 0) {
        if (!zone.isEmpty() && !zone.equals(load.worker.zone())) {
          cost += otherZone + (load.waiting && load.items == 0 ? reserved : 0);
        }
        if (cost < lowest) {
          best = load;
          lowest = cost;
        }
      }
    }
    return Optional.ofNullable(best);
  }

  /** The items that {@link Leveller} may take away. */
  List<Demand> movable() {
    return movable;
  }

  void add(Demand item) {
    if (item.failure().isPresent()) {
      failing++;
    } else {
      items++;
      weight += item.weight();
    }
  }

  /** Only for an item that isn't failing. */
  void remove(Demand item) {
    items--;
    weight -= item.weight();
  }
}
