package io.ringdaemon.pool.internal.placement;

import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Queue;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.stream.Stream;

/**
 * Brings an item into its zone by swapping it with a <i>guest</i>: an item that runs there, but
 * doesn't belong there. {@link Leveller} can't, if the workers are full or a single move would
 * upset the balance.
 *
 * <p>A swap lowers the same sum as a move does, so the two can't undo each other. <b>Bounds:</b>
 * each item is compared with the two guests that are nearest in weight.
 */
final class ZoneSwaps {
  private record Placed(Demand item, Load load) {}

  private static final Comparator<Placed> BY_WEIGHT =
      Comparator.comparingDouble((Placed it) -> it.item.weight())
          .thenComparing(it -> it.item.item());

  private final Map<String, NavigableSet<Placed>> guests =
      new HashMap<>(); // by the zone of their worker
  private final Queue<Placed> away = new ArrayDeque<>(); // the guests that have a zone of their own
  private final double otherZone;

  /** {@code otherZone}: what an item costs more outside its zone. */
  ZoneSwaps(double otherZone) {
    this.otherZone = otherZone;
  }

  /** The item may be swapped, and its worker may get another. */
  void add(Demand item, Load load) {
    if (!item.zone().equals(load.worker().zone())) {
      Placed guest = new Placed(item, load);
      guestsOf(load.worker().zone()).add(guest);
      if (!item.zone().isEmpty()) {
        away.add(guest);
      }
    }
  }

  private NavigableSet<Placed> guestsOf(String zone) {
    return guests.computeIfAbsent(zone, any -> new TreeSet<>(BY_WEIGHT));
  }

  /** Makes the swaps that gain more than {@code minGain}. Returns whether there were any. */
  boolean swap(double minGain, BiConsumer<String, Load> onMove) {
    boolean swapped = false;
    while (!away.isEmpty()) {
      Placed one = away.remove();
      Optional<Placed> partner = partnerOf(one).filter(it -> gain(one, it) > minGain);
      if (partner.isPresent()) {
        move(one, partner.get().load, onMove);
        move(partner.get(), one.load, onMove);
        swapped = true;
      }
    }
    return swapped;
  }

  private Optional<Placed> partnerOf(Placed one) {
    NavigableSet<Placed> inItsZone = guestsOf(one.item.zone());
    if (inItsZone.isEmpty() || !one.equals(guestsOf(one.load.worker().zone()).floor(one))) {
      return Optional.empty(); // in the second case, it has moved as the partner of another
    }
    return Stream.concat(
            Stream.ofNullable(inItsZone.floor(one)), Stream.ofNullable(inItsZone.ceiling(one)))
        .max(Comparator.comparingDouble(it -> gain(one, it)));
  }

  /** For each unit of the first item's weight. */
  private double gain(Placed one, Placed partner) {
    boolean bothReturn =
        !partner.item.zone().isEmpty() && partner.item.zone().equals(one.load.worker().zone());
    double returning = one.item.weight() + (bothReturn ? partner.item.weight() : 0);
    double shifted = one.item.weight() - partner.item.weight();
    double slope = 0.5 / one.load.worker().size() + 0.5 / partner.load.worker().size();
    double imbalance = shifted * (partner.load.level() - one.load.level() + slope * shifted);
    return (otherZone * returning - imbalance) / one.item.weight();
  }

  private void move(Placed guest, Load to, BiConsumer<String, Load> onMove) {
    guestsOf(guest.load.worker().zone()).remove(guest);
    guest.load.remove(guest.item);
    to.add(guest.item);
    add(guest.item, to);
    onMove.accept(guest.item.item(), to);
  }
}
