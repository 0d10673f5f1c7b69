package io.ringdaemon.pool.internal.placement;

import io.ringdaemon.kv.Hashes;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.DoubleSummaryStatistics;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Finds a worker for each item of a pool. Pure.
 *
 * <p>An item belongs where this cost is lowest. A <i>share</i> is all weights divided by all sizes.
 *
 * <pre>(the worker's other load + weight / 2) / size  +  half a share if the zones differ</pre>
 *
 * <p>Running items stay, and the others are placed, the heaviest first. Then {@link Leveller} moves
 * items to where they cost less, and {@link ZoneSwaps} exchanges some. Items of unresponsive
 * workers stay where they are.
 *
 * <p><b>Guarantees:</b> at rest, no move to a worker with room gains more than a tenth of a share,
 * unless that worker is waiting or the last choice. With equal weights no move gains anything, so
 * the counts of equal workers differ by at most one, and no more items move than that needs.
 *
 * <p>Failing items come and go, so they don't count, and no other item moves because of them.
 *
 * <p><b>Bounds:</b> a plan holds up the leader's loop. If it names the next workers, it places at
 * most {@link #MAX_PLACED} items, and leaves the lighter ones to the next plans.
 */
public final class Planner {
  /** In shares. With unequal weights, levelling starts only for a move that gains this much. */
  private static final double START = 0.10;

  /** It then makes all moves that gain this much, so that it doesn't soon start again. */
  private static final double STOP = 0.02;

  private static final double OTHER_ZONE = 0.50;
  private static final double ROUNDING = 1e-9;
  private static final int MAX_PLACED = 2_500;

  /**
   * Equal items are shuffled. Otherwise one worker would get every tenth, and those may be alike.
   */
  private static final Comparator<Demand> HEAVIEST_FIRST =
      (one, other) -> {
        int order = Double.compare(other.weight(), one.weight());
        if (order == 0) {
          order = Boolean.compare(one.grant().isPresent(), other.grant().isPresent());
        }
        return order != 0
            ? order
            : Long.compare(
                Hashes.mixed(one.item().hashCode()), Hashes.mixed(other.item().hashCode()));
      };

  /**
   * All that a plan depends on.
   *
   * @param workers of those with equal costs, the first gets the next item
   * @param levels whether running items may move for the sake of balance
   * @param namesNextWorkers whether the next plan will know {@link Moves#nextWorkers}. Only equal
   *     items on equal workers reach the planned state without them
   */
  public record Input(
      List<Demand> items, List<Taker> workers, boolean levels, boolean namesNextWorkers) {}

  private final Input input;
  private final Load[] loads;
  private final Map<String, Load> byId = new HashMap<>();

  /** The items that this plan has given a worker. Others stay, or are {@link #excess}. */
  private final Map<String, Load> places = new HashMap<>();

  /** Running items for which their worker has no room. */
  private final Set<String> excess = new HashSet<>();

  private final Set<String> zones = new HashSet<>(); // that have a worker which takes items
  private final double share;
  private final boolean hasEqualWeights;

  private Planner(Input input) {
    this.input = input;
    this.loads = input.workers.stream().map(Load::new).toArray(Load[]::new);
    Stream.of(loads).forEach(load -> byId.put(load.worker().id(), load));
    input.workers.stream().filter(it -> it.capacity() > 0).forEach(it -> zones.add(it.zone()));
    DoubleSummaryStatistics weights =
        input.items.stream().mapToDouble(Demand::weight).summaryStatistics();
    long sizes =
        input.workers.stream().filter(it -> it.capacity() > 0).mapToLong(Taker::size).sum();
    this.share = weights.getSum() / Math.max(1, sizes);
    this.hasEqualWeights = weights.getMin() >= weights.getMax();
  }

  public static Moves plan(Input input) {
    Planner planner = new Planner(input);
    boolean allPlaced = planner.place(planner.keepRunning());
    return planner.moves(allPlaced && (!input.levels || planner.level()));
  }

  private double margin(double shares) {
    return share * (ROUNDING + (hasEqualWeights ? 0 : shares));
  }

  /** Returns the items that need a worker. */
  private List<Demand> keepRunning() {
    List<Demand> others = new ArrayList<>();
    for (Demand item : input.items) {
      Load holder = item.runs() ? byId.get(item.grant().orElseThrow().worker()) : null;
      if (holder != null && holder.room() > 0) {
        add(item, holder);
      } else if (holder != null) {
        excess.add(item.item());
        others.add(item);
      } else if (!item.runs()) {
        others.add(item);
      }
    }
    return others;
  }

  /**
   * Items that are being released already count for their next worker; otherwise more items would
   * be recalled for it. If there isn't room for all, failing items must not take that of free ones.
   * Returns false if some are left to the next plan.
   */
  private boolean place(List<Demand> items) {
    List<Demand> free = new ArrayList<>();
    List<Demand> underWay = new ArrayList<>();
    for (Demand item : items.stream().filter(it -> it.failure().isEmpty()).toList()) {
      Load next = byId.get(item.nextWorker());
      if (next != null && next.room() > 0 && !next.worker().lastChoice()) {
        put(item, next);
      } else {
        (item.grant().isEmpty() ? free : underWay).add(item);
      }
    }
    if (input.namesNextWorkers) { // weights balance best if all are sorted together
      free.addAll(underWay);
      underWay.clear();
    }
    if (!spread(free)) {
      return false;
    }
    items.stream()
        .filter(it -> it.failure().isPresent() && it.grant().isEmpty())
        .forEach(this::tryAgain);
    return spread(underWay);
  }

  private boolean spread(List<Demand> items) {

    Load[] preferred =
        Stream.of(loads).filter(it -> !it.worker().lastChoice()).toArray(Load[]::new);
    List<Demand> sorted = fitting(items).sorted(HEAVIEST_FIRST).toList();
    int count = input.namesNextWorkers ? Math.min(MAX_PLACED, sorted.size()) : sorted.size();
    for (Demand item : sorted.subList(0, count)) {
      put(item, cheapest(preferred, item).or(() -> cheapest(loads, item)).orElseThrow());
    }
    return count == sorted.size();
  }

  /** If there isn't room for all, those come first whose zone has room. */
  private Stream<Demand> fitting(List<Demand> items) {
    long room = Stream.of(loads).mapToLong(Load::room).sum();
    if (room >= items.size()) {
      return items.stream();
    }
    Map<String, Integer> roomByZone = new HashMap<>();
    Stream.of(loads).forEach(it -> roomByZone.merge(it.worker().zone(), it.room(), Integer::sum));
    List<Demand> first = new ArrayList<>();
    List<Demand> others = new ArrayList<>();
    for (Demand item : items) {
      (roomByZone.merge(item.zone(), -1, Integer::sum) >= 0 ? first : others).add(item);
    }
    return Stream.concat(first.stream(), others.stream()).limit(room);
  }

  /** A worker that has just joined is preferred a little, because it won't be replaced soon. */
  private Optional<Load> cheapest(Load[] among, Demand item) {
    return Load.cheapest(
        among, item, margin(START), OTHER_ZONE * share, zones.contains(item.zone()) ? share : 0);
  }

  /**
   * The first time, an item goes to a worker on which others run. If it fails there too, it goes to
   * any, so that two broken workers can't keep it between them.
   */
  private void tryAgain(Demand item) {
    Demand.Failure failure = item.failure().orElseThrow();
    Comparator<Load> choice =
        failure.streak() <= 1
            ? Comparator.comparing((Load load) -> load.items() == 0)
                .thenComparingInt(Load::itemsWithFailing)
            : Comparator.comparingInt(
                load -> Hashes.scattered(item.item() + failure.restarts() + load.worker().id()));
    Stream.of(loads)
        .filter(load -> load.room() > 0)
        .min(
            Comparator.comparing((Load load) -> load.worker().id().equals(failure.worker()))
                .thenComparing(load -> load.worker().lastChoice())
                .thenComparing(choice))
        .ifPresent(load -> put(item, load));
  }

  private void put(Demand item, Load load) {
    add(item, load);
    places.put(item.item(), load);
  }

  private void add(Demand item, Load load) {
    load.add(item);
    if (item.failure().isEmpty() && (input.namesNextWorkers || item.runsOn(load.worker()))) {
      load.movable().add(item);
    }
  }

  /**
   * Nothing is recalled for a waiting worker, unless most workers are waiting and idle, or items of
   * its zone run elsewhere. Those would push out other items at each further step of a deploy.
   */
  private boolean level() {
    List<Load> willing = Stream.of(loads).filter(it -> it.worker().capacity() > 0).toList();
    long idle = willing.stream().filter(it -> it.worker().waiting() && it.items() == 0).count();
    Set<String> shortZones = new HashSet<>();
    willing.forEach(load ->
        load.movable().stream()
            .map(Demand::zone)
            .filter(zone -> !zone.isEmpty() && !zone.equals(load.worker().zone()))
            .forEach(shortZones::add));
    Predicate<Taker> receives =
        it ->
            !it.lastChoice()
                && (!it.waiting() || 2 * idle > willing.size() || shortZones.contains(it.zone()));
    return new Leveller(willing, receives, OTHER_ZONE * share)
            .level(margin(START), margin(STOP), places::put)
        && !swap(receives);
  }

  /** Returns whether it has swapped items. That may make further moves worthwhile. */
  private boolean swap(Predicate<Taker> receives) {
    ZoneSwaps swaps = new ZoneSwaps(OTHER_ZONE * share);
    for (Load before : loads) {
      for (Demand item : before.movable()) {
        Load load = places.getOrDefault(item.item(), before);
        if (receives.test(load.worker())) {
          swaps.add(item, load);
        }
      }
    }
    return swaps.swap(margin(START), places::put);
  }

  /** Only the difference to the grants is carried out. */
  private Moves moves(boolean complete) {
    Moves moves = new Moves(new LinkedHashMap<>(), new ArrayList<>(), new HashMap<>(), complete);
    for (Demand item : input.items) {
      Load place = places.get(item.item());
      if (item.runs()
          && (place == null ? excess.contains(item.item()) : !item.runsOn(place.worker()))) {
        moves.recalls().add(item.item());
      }
      if (place != null && item.grant().isEmpty()) {
        moves.grants().put(item.item(), place.worker().id());
      } else if (place != null && input.namesNextWorkers && !item.runsOn(place.worker())) {
        moves.nextWorkers().put(item.item(), place.worker().id());
      }
    }
    return moves;
  }
}
