package io.ringdaemon.feature.pools;

import io.ringdaemon.daemon.config.KvStoreConfig;
import io.ringdaemon.daemon.disk.TableFile;
import io.ringdaemon.daemon.runtime.NodeContext;
import io.ringdaemon.daemon.runtime.RingRuntime;
import io.ringdaemon.daemon.runtime.RingStore;
import io.ringdaemon.member.RingMember;
import io.ringdaemon.node.Courier;
import io.ringdaemon.pool.PoolCodec;
import io.ringdaemon.pool.PoolMember;
import io.ringdaemon.pool.PoolTable;
import io.ringdaemon.text.Printable;
import io.ringdaemon.time.World;
import io.ringdaemon.web.http.HttpProblem;
import java.util.List;
import java.util.Optional;

/**
 * All that a daemon runs for pools. They belong to the same ring as jobs.
 *
 * <p><b>Threading:</b> any thread, except for {@link #stop}. <b>Bounds:</b> one view for each pool.
 */
final class PoolRing {
  /** A table, and the views of its pools. */
  private record Views(PoolTable table, List<PoolView> pools) {}

  private final World world;
  private final RingMember ring;
  private final PoolMember member;
  private final TableFile<PoolTable> file;
  private volatile Views views = new Views(PoolTable.EMPTY, List.of());

  PoolRing(World world, RingMember ring, PoolMember member, TableFile<PoolTable> file) {
    this.world = world;
    this.ring = ring;
    this.member = member;
    this.file = file;
  }

  /** Why a daemon can't have pools in this ring; empty if it can. */
  static Optional<String> obstacle(Optional<RingRuntime> runtime) {
    if (runtime
        .filter(it -> it.member().election().isPresent() || it.member().majority().isPresent())
        .isEmpty()) {
      return Optional.of(
          "This node has no pools. They belong to the ring \"jobs\", or else the first, which needs register and leader_election.enabled.");
    }
    RingStore place = runtime.orElseThrow().store();
    return place.kvstore().store() == KvStoreConfig.Store.MEMBERLIST
        ? Optional.empty()
        : Optional.of(
            "Pools need a ring in gossip, but the ring %s is kept in etcd or Consul. Add a ring \"jobs\" with kvstore.store: memberlist."
                .formatted(place.ring()));
  }

  /** Reads the saved pools, so it blocks. */
  static PoolRing start(NodeContext node, RingRuntime runtime) {
    RingMember ring = runtime.member();
    RingStore place = runtime.store();
    TableFile<PoolTable> file =
        new TableFile<>(
            node.world(),
            node.dataDir(),
            place.ring() + ".pools",
            PoolCodec::encodeCopy,
            PoolCodec::decodeCopy,
            ring.majority().isPresent());
    Courier courier = place.gossip().orElseThrow().courier();
    PoolMember member =
        node.create(
            () -> new PoolMember(place.world(), place.store(), node.self(), ring, courier, file));
    return new PoolRing(place.world(), ring, member, file);
  }

  World world() {
    return world;
  }

  RingMember ring() {
    return ring;
  }

  PoolMember member() {
    return member;
  }

  TableFile<PoolTable> file() {
    return file;
  }

  String name() {
    return ring.ring().name();
  }

  /** Only voters keep the sides of a partition from both assigning all items. */
  String strength() {
    return ring.majority().isPresent() ? "strong" : "advisory";
  }

  boolean hasLeader() {
    return ring.decider().flatMap(it -> it.leaderAt(world.nanoTime())).isPresent();
  }

  @SuppressWarnings(
      "ReferenceEquality") // tables are immutable, and comparing them costs as much as the views
  List<PoolView> pools() {
    Views last = views;
    PoolTable table = member.table();
    if (last.table != table) {
      last = new Views(table, table.pools().stream().map(PoolView::new).toList());
      views = last;
    }
    return last.pools;
  }

  PoolView named(String name) {
    return pools().stream()
        .filter(pool -> pool.name().equals(name))
        .findFirst()
        .orElseThrow(
            () ->
                HttpProblem.notFound(
                        "There is no pool %s. \"ring-daemon pool\" lists all."
                            .formatted(Printable.text(name, 128, '?')))
                    .ofType("unknown-pool"));
  }

  /** On the loop. */
  void stop() {
    member.stop();
    file.stop();
  }
}
