package io.ringdaemon.pool.internal.placement;

import java.util.ArrayList;
import java.util.List;

/** What one worker will have once a plan is carried out. */
final class Load {
  private final Taker worker;
  private final List<Demand> movable = new ArrayList<>();
  private double weight;
  private int items;
  private int failing; // they take room, but count neither as weight nor as items

  Load(Taker worker) {
    this.worker = worker;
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
    return weight / worker.size();
  }

  /** See {@link Planner} for the cost. This is its part without zones, for another item. */
  double costOf(double otherWeight) {
    return (weight + otherWeight / 2) / worker.size();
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
