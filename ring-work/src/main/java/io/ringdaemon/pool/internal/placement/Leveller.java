package io.ringdaemon.pool.internal.placement;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Moves items to where they cost less, from the busiest worker first. {@link Planner} has the cost.
 *
 * <p>A move lowers the sum of {@code load * load / (2 * size)} over all workers and of {@code
 * weight * penalty} over all items. It lowers it by its gain times its weight, so levelling ends.
 * Of one worker's moves, the one that lowers it most comes first.
 *
 * <p><b>Bounds:</b> a plan holds up the leader's loop, so it leaves the rest to the next one after
 * {@link #MAX_EFFORT}.
 */
final class Leveller {
  /** In comparisons of two workers. */
  private static final int MAX_EFFORT = 250_000;

  /** Of one search among the items of a worker. */
  private static final int SEARCH_EFFORT = 30;

  /** For an item that costs the same in the zones of all workers. */
  private static final int NO_ZONE = -1;

  /** Suspects of a crash move last, or they would always stay together. */
  private static final Comparator<Move> PREFERENCE =
      Comparator.comparingInt((Move it) -> -it.group.suspicion)
          .thenComparingDouble(Move::benefit)
          .thenComparingLong(it -> it.item.since);

  /**
   * Of equal items the latest moves first. So in a deploy, the items of a worker that has left go
   * on to its successor.
   *
   * @param since the epoch if it runs on this worker; otherwise the highest value
   */
  private record Held(Demand demand, long since) implements Comparable<Held> {
    @Override
    public int compareTo(Held other) {
      return Long.compare(other.since, since);
    }
  }

  /**
   * The items of one worker that differ only in their weights. Never empty. They are sorted only if
   * one of them can move, because sorting all would take a third of a plan's time.
   */
  private static final class Group {
    private final int zone;
    private final int suspicion;
    private final List<Held> unsorted = new ArrayList<>();
    private final NavigableMap<Double, Queue<Held>> sorted = new TreeMap<>();
    private double lightest = Double.MAX_VALUE;
    private double heaviest;

    private Group(int zone, int suspicion) {
      this.zone = zone;
      this.suspicion = suspicion;
    }

    private void add(Held item) {
      unsorted.add(item);
      lightest = Math.min(lightest, item.demand.weight());
      heaviest = Math.max(heaviest, item.demand.weight());
    }

    private NavigableMap<Double, Queue<Held>> byWeight() {
      for (Held item : unsorted) {
        sorted.computeIfAbsent(item.demand.weight(), any -> new PriorityQueue<>(1)).add(item);
      }
      unsorted.clear();
      return sorted;
    }

    /** Removes the first item with this weight. Returns whether any item is left. */
    private boolean removeFirst(double weight) {
      Queue<Held> equal = Objects.requireNonNull(byWeight().get(weight));
      equal.remove();
      if (equal.isEmpty()) {
        sorted.remove(weight);
      }
      if (sorted.isEmpty()) {
        return false;
      }
      lightest = sorted.firstKey();
      heaviest = sorted.lastKey();
      return true;
    }
  }

  private record Move(Held item, Group group, Bin from, Bin to, double benefit) {}

  /** A worker with its movable items. */
  private static final class Bin {
    private final Load load;
    private final int position;
    private final int zone;
    private final int sort; // equal for workers with the same zone and size
    private final List<Group> groups = new ArrayList<>();
    private double level; // that of the load; it changes only while the bin isn't in "busiestFirst"

    private Bin(Load load, int position, int zone, int sort) {
      this.load = load;
      this.position = position;
      this.zone = zone;
      this.sort = sort;
      this.level = load.level();
    }

    private Group groupFor(int itemZone, int suspicion) {
      for (Group group : groups) {
        if (group.zone == itemZone && group.suspicion == suspicion) {
          return group;
        }
      }
      Group added = new Group(itemZone, suspicion);
      groups.add(added);
      return added;
    }
  }

  private final Map<String, Integer> zones = new HashMap<>();
  private final Map<List<Integer>, Integer> sorts = new HashMap<>();
  private final Set<Bin> busiestFirst =
      new TreeSet<>((one, other) ->
          one.level != other.level
              ? Double.compare(other.level, one.level)
              : one.position - other.position);
  private final Bin[] receivers;
  private final double otherZone;
  private int effort;

  /** {@code otherZone}: what an item costs more outside its zone. */
  Leveller(List<Load> loads, Predicate<Taker> receives, double otherZone) {
    this.otherZone = otherZone;
    List<Bin> bins = new ArrayList<>();
    for (Load load : loads) {
      int zone = zones.computeIfAbsent(load.worker().zone(), any -> zones.size());
      int sort = sorts.computeIfAbsent(List.of(zone, load.worker().size()), any -> sorts.size());
      bins.add(new Bin(load, bins.size(), zone, sort));
    }
    this.receivers =
        bins.stream().filter(it -> receives.test(it.load.worker())).toArray(Bin[]::new);

    busiestFirst.addAll(bins);
  }

  /**
   * If some move gains {@code start}, makes all that gain {@code stop}. Returns false if it has
   * left some to the next plan.
   */
  boolean level(double start, double stop, BiConsumer<String, Load> onMove) {
    double idlest = Stream.of(receivers).mapToDouble(it -> it.level).min().orElse(Double.MAX_VALUE);
    if (zones.size() == 1 && busiestFirst.iterator().next().level - idlest <= start) {
      return true; // the usual case needn't look at the items
    }
    busiestFirst.forEach(bin -> bin.load.movable().forEach(item -> hold(item, bin)));
    Optional<Move> next = bestMove(start).flatMap(any -> bestMove(stop));
    while (next.isPresent()) {
      make(next.get());
      onMove.accept(next.get().item.demand.item(), next.get().to.load);
      if (effort > MAX_EFFORT) {
        return false;
      }
      next = bestMove(stop);
    }
    return true;
  }

  private void hold(Demand item, Bin bin) {
    int zone = item.zone().isEmpty() ? NO_ZONE : zones.getOrDefault(item.zone(), NO_ZONE);
    long since =
        item.runsOn(bin.load.worker()) ? item.grant().orElseThrow().epoch() : Long.MAX_VALUE;
    bin.groupFor(zone, item.suspicion()).add(new Held(item, since));
  }

  private void make(Move move) {
    Demand item = move.item.demand;
    if (!move.group.removeFirst(item.weight())) {
      move.from.groups.remove(move.group);
    }
    move.from.load.remove(item);
    move.to.load.add(item);
    hold(item, move.to);
    for (Bin bin : List.of(move.from, move.to)) {
      busiestFirst.remove(bin);
      bin.level = bin.load.level();
      busiestFirst.add(bin);
    }
  }

  private Optional<Move> bestMove(double minGain) {
    List<Bin> idlest = idlestOfEachSort();
    List<Move> moves = new ArrayList<>();
    for (Bin from : busiestFirst) {
      from.groups.forEach(group -> findMoves(group, from, idlest, minGain, moves));
      if (!moves.isEmpty()) {
        return Optional.of(Collections.max(moves, PREFERENCE));
      }
    }
    return Optional.empty();
  }

  /** Every item costs more on the other receivers. */
  private List<Bin> idlestOfEachSort() {
    Bin[] idlest = new Bin[sorts.size()];
    for (Bin bin : receivers) {
      if ((idlest[bin.sort] == null || bin.level < idlest[bin.sort].level) && bin.load.room() > 0) {
        idlest[bin.sort] = bin;
      }
    }
    effort += receivers.length;
    return Stream.of(idlest).filter(Objects::nonNull).toList();
  }

  /**
   * An item gains {@code gap - slope * weight}. Times the weight, that is a parabola, so the best
   * item is one of the two next to its peak. A receiver is skipped if even the best weight would
   * gain less than a move that is known.
   */
  private void findMoves(
      Group group, Bin from, List<Bin> idlest, double minGain, List<Move> found) {
    double highest = 0; // of the benefits so far
    effort += 1 + idlest.size();
    for (Bin to : idlest) {
      double gap = from.level - to.level + penalty(group, from) - penalty(group, to);
      double slope = 0.5 / from.load.worker().size() + 0.5 / to.load.worker().size();
      double tooHeavy = (gap - minGain) / slope;
      double ideal = Math.min(tooHeavy, gap / slope / 2);
      double nearest = Math.min(ideal, group.heaviest);
      if (group.lightest < tooHeavy && nearest * (gap - slope * nearest) >= highest) {
        effort += SEARCH_EFFORT;
        NavigableMap<Double, Queue<Held>> items = group.byWeight();
        for (var near : Arrays.asList(items.lowerEntry(ideal), items.ceilingEntry(ideal))) {
          if (near != null && near.getKey() < tooHeavy) {
            double benefit = near.getKey() * (gap - slope * near.getKey());
            highest = Math.max(highest, benefit);
            found.add(new Move(near.getValue().element(), group, from, to, benefit));
          }
        }
      }
    }
  }

  private double penalty(Group group, Bin bin) {
    return group.zone == bin.zone ? 0 : otherZone;
  }
}
