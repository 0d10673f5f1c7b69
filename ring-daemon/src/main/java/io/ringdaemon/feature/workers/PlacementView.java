package io.ringdaemon.feature.workers;

import io.ringdaemon.pool.Grant;
import io.ringdaemon.pool.Pool;
import io.ringdaemon.pool.internal.ItemColumns;
import io.ringdaemon.pool.internal.Settings;
import io.ringdaemon.proto.PoolSettings;
import io.ringdaemon.proto.PoolWorker;
import io.ringdaemon.text.Passwords;
import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;

/** How the weights of a pool's items are spread over its workers and zones. Immutable. */
public final class PlacementView {
  private final Pool pool;
  private final PoolSettings settings;
  private final Map<String, Double> loads = new HashMap<>();
  private final Set<String> zonesWithoutWorker = new TreeSet<>();
  private final List<PoolWorker> takers;
  private final long sizes;
  private double total;
  private int outsideZone;
  private int heaviest; // its position

  PlacementView(Pool pool) {
    this.pool = pool;
    this.settings = pool.settings();
    this.takers = pool.workers().stream().filter(Pool::canTakeItems).toList();
    this.sizes = takers.stream().mapToLong(it -> Settings.size(settings, it)).sum();
    if (showsLoads()) {
      IntStream.range(0, pool.items().size()).forEach(this::count);
    }
    zonesWithoutWorker.remove("");
    takers.forEach(worker -> zonesWithoutWorker.remove(worker.getZone()));
  }

  private void count(int position) {
    double weight = pool.weightAt(position);
    String zone = pool.zoneAt(position);
    total += weight;
    heaviest = weight > pool.weightAt(heaviest) ? position : heaviest;
    zonesWithoutWorker.add(zone);
    Grant grant = pool.grants().get(pool.items().get(position));
    if (grant != null) {
      loads.merge(grant.worker(), weight, Double::sum);
      if (!zone.isEmpty() && !zone.equals(pool.worker(grant.worker()).orElseThrow().getZone())) {
        outsideZone++;
      }
    }
  }

  public boolean hasWeights() {
    return !settings.getWeightColumn().isEmpty();
  }

  public boolean hasZones() {
    return !settings.getZoneColumn().isEmpty();
  }

  /** Otherwise the number of a worker's items says all. */
  public boolean showsLoads() {
    return Settings.affectPlacement(settings);
  }

  /** The weights of the listed items that a worker holds. */
  public BigDecimal load(PoolWorker worker) {
    return rounded(loads.getOrDefault(worker.getId(), 0.0));
  }

  /** The load that it would have in perfect balance; 0 if it can't take items. */
  public BigDecimal share(PoolWorker worker) {
    return rounded(Pool.canTakeItems(worker) ? total * Settings.size(settings, worker) / sizes : 0);
  }

  /** To four digits, or to a whole number. */
  private static BigDecimal rounded(double weight) {
    return weight >= 1_000
        ? new BigDecimal(Math.rint(weight))
        : plain(new BigDecimal(weight, new MathContext(4)));
  }

  /** Without an exponent for trailing zeros. */
  private static BigDecimal plain(BigDecimal number) {
    BigDecimal bare = number.stripTrailingZeros();
    return bare.setScale(Math.max(0, bare.scale()), RoundingMode.UNNECESSARY);
  }

  /** As the item's data has it; empty if it has none. */
  public Optional<BigDecimal> weight(String item) {
    return hasWeights()
        ? row(item).weight().stream().mapToObj(it -> plain(BigDecimal.valueOf(it))).findAny()
        : Optional.empty();
  }

  /** Empty if the item has none. */
  public String zone(String item) {
    return hasZones() ? Passwords.masked(row(item).zone()) : "";
  }

  private ItemColumns.Row row(String item) {
    return ItemColumns.row(pool.data(item), settings);
  }

  /** How many items have a worker in another zone than their own. */
  public int outsideZone() {
    return outsideZone;
  }

  /** The zones of items in which no worker can take any, although others can. */
  public List<String> zonesWithoutWorker() {
    return takers.isEmpty()
        ? List.of()
        : zonesWithoutWorker.stream().map(Passwords::masked).toList();
  }

  /** The heaviest item, if it outweighs every share although there are more items than workers. */
  public Optional<String> oversizedItem() {
    boolean found =
        hasWeights()
            && !takers.isEmpty()
            && pool.items().size() > takers.size()
            && takers.stream().allMatch(it -> share(it).doubleValue() < pool.weightAt(heaviest));
    return found ? Optional.of(pool.items().get(heaviest)) : Optional.empty();
  }
}
