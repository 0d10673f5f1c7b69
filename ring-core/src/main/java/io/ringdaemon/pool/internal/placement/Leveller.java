package io.ringdaemon.pool.internal.placement;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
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
      Comparator.comparingInt((Move it) -> -it.group.kind.suspicion)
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

  private record Kind(int zone, int suspicion) {}

  /** The items of one worker that differ only in their weights. Never empty. */
  private record Group(Kind kind, NavigableMap<Double, Queue<Held>> byWeight) {}

  private record Move(Held item, Group group, Bin from, Bin to, double benefit) {}

  /** A worker with its movable items. */
  private static final class Bin {
    private final Load load;
    private final int position;
    private final int zone;
    private final int sort; // equal for workers with the same zone and size
    private final Map<Kind, Group> groups = new LinkedHashMap<>();
    private double level; // that of the load; it changes only while the bin isn't in "busiestFirst"

    private Bin(Load load, int position, int zone, int sort) {
      this.load = load;
      this.position = position;
      this.zone = zone;
      this.sort = sort;
      this.level = load.level();
    }
  }

  private final Map<String, Integer> zones = new HashMap<>();
  private final Map<List<Integer>, Integer> sorts = new HashMap<>();
  private final Set<Bin> busiestFirst =
      new TreeSet<>(
          (one, other) ->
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
      return true; // the usual case needn't sort the items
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
    bin.groups
        .computeIfAbsent(new Kind(zone, item.suspicion()), kind -> new Group(kind, new TreeMap<>()))
        .byWeight
        .computeIfAbsent(item.weight(), any -> new PriorityQueue<>(1))
        .add(new Held(item, since));
  }

  private void make(Move move) {
    Demand item = move.item.demand;
    Queue<Held> equal = Objects.requireNonNull(move.group.byWeight.get(item.weight()));
    equal.remove();
    if (equal.isEmpty()) {
      move.group.byWeight.remove(item.weight());
    }
    if (move.group.byWeight.isEmpty()) {
      move.from.groups.remove(move.group.kind);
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
      from.groups.values().forEach(group -> findMoves(group, from, idlest, minGain, moves));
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
   * item is one of the two next to its peak.
   */
  private void findMoves(
      Group group, Bin from, List<Bin> idlest, double minGain, List<Move> found) {
    double lightest = group.byWeight.firstKey();
    effort += 1 + idlest.size();
    for (Bin to : idlest) {
      double gap = from.level - to.level + penalty(group, from) - penalty(group, to);
      double slope = 0.5 / from.load.worker().size() + 0.5 / to.load.worker().size();
      double tooHeavy = (gap - minGain) / slope;
      if (lightest < tooHeavy) {
        effort += SEARCH_EFFORT;
        double ideal = Math.min(tooHeavy, gap / slope / 2);
        for (var near :
            Arrays.asList(group.byWeight.lowerEntry(ideal), group.byWeight.ceilingEntry(ideal))) {
          if (near != null && near.getKey() < tooHeavy) {
            double benefit = near.getKey() * (gap - slope * near.getKey());
            found.add(new Move(near.getValue().element(), group, from, to, benefit));
          }
        }
      }
    }
  }

  private double penalty(Group group, Bin bin) {
    return group.kind.zone == bin.zone ? 0 : otherZone;
  }
}
