package io.ringdaemon.daemon.runtime;

import io.ringdaemon.daemon.runtime.HostRow.State;
import io.ringdaemon.gossip.mesh.Mesh;
import io.ringdaemon.gossip.mesh.Peer;
import io.ringdaemon.gossip.mesh.PeerState;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * The rules of the list of hosts. A host that this daemon reaches is up, whatever a file or a peer
 * says. Of other rows, the {@linkplain HostRow#ORDER newer} one wins.
 *
 * <p>An absent host is forgotten with its last instance. One that has none is forgotten after a
 * period of absence. That time is passed from daemon to daemon, but isn't saved, so it begins again
 * only when all daemons have restarted.
 *
 * <p>Confined to the loop. <b>Bounds:</b> {@link #MAX_ROWS}, of which {@link #MAX_TOMBSTONES}.
 */
final class HostTable {
  static final int MAX_ROWS = 2 * Mesh.MAX_MEMBERS;
  static final int MAX_TOMBSTONES = 256;

  /** In this time after its start, a daemon meets the hosts that run. */
  static final Duration SEARCH = Duration.ofSeconds(15);

  /** A row, and for how long the running daemons have missed its host. */
  record Absence(HostRow row, Duration age) {}

  private final World world;
  private final String self;
  private final Map<String, HostRow> rows = new TreeMap<>();
  private final Map<String, Long> absentSince = new TreeMap<>(); // elapsed time; all that don't run
  private final Set<String> onlySaved =
      new HashSet<>(); // nothing was heard of them since the start
  private Set<String> withInstances = Set.of();
  private long version;

  HostTable(World world, String self, List<HostRow> saved) {
    this.world = world;
    this.self = self;
    saved.forEach(row -> merge(new Absence(row, Duration.ZERO)));
    onlySaved.addAll(rows.keySet());
    version = 0;
  }

  /** Increases with each change of a row. */
  long version() {
    return version;
  }

  Collection<HostRow> rows() {
    return rows.values();
  }

  /** The hosts that don't run, with the tombstones. */
  List<Absence> absent() {
    return absentSince.keySet().stream().flatMap(name -> absence(name).stream()).toList();
  }

  Optional<Absence> absence(String name) {
    return Optional.ofNullable(absentSince.get(name))
        .map(since -> new Absence(row(name), Duration.ofNanos(world.nanoTime() - since)));
  }

  /** What peers may be told. A saved row is held back until they had time to correct it. */
  List<Absence> toShare() {
    return absent().stream()
        .filter(it ->
            it.row.isTombstone()
                || !onlySaved.contains(it.row.name())
                || it.age.compareTo(SEARCH) >= 0)
        .toList();
  }

  /** {@code peer}: the process of its host that runs, or else the latest. */
  void onPeer(Peer peer) {
    String name = peer.id().name();
    boolean runs = peer.state().reachable();
    HostRow row = row(name);
    if (!hasRoomFor(name)
        || (!runs && absentSince.containsKey(name) && row.life() > peer.id().life())) {
      return;
    }
    row = row.life() == peer.id().life() ? row : row.withLife(peer.id().life());
    String http = peer.httpAddress().isEmpty() ? row.httpAddress() : peer.httpAddress();
    row = row.withAddresses(peer.address(), http);
    State seen = runs ? State.UP : peer.state() == PeerState.LEFT ? State.LEFT : State.DOWN;
    if (seen != row.state() && (runs || !row.isTombstone())) {
      row = row.withState(seen, peer.since().toEpochMilli());
    }
    if (runs) {
      absentSince.remove(name);
    } else {
      absentSince.putIfAbsent(name, world.nanoTime());
    }
    onlySaved.remove(name);
    put(row);
  }

  /** Takes what a peer knows. Returns whether that is news. */
  boolean merge(Absence theirs) {
    String name = theirs.row.name();
    HostRow own = rows.get(name);
    if (own == null ? !hasRoomFor(name) : !absentSince.containsKey(name)) {
      return false;
    }
    int order = own == null ? 1 : HostRow.ORDER.compare(theirs.row, own);
    long since = world.nanoTime() - theirs.age.toNanos();
    if (order > 0) {
      absentSince.put(name, since);
      put(theirs.row.vote().isEmpty() ? theirs.row.withVote(row(name).vote()) : theirs.row);
    } else if (own != null
        && own.life() == theirs.row.life()
        && own.state() == theirs.row.state()) {
      absentSince.merge(name, since, (one, other) -> one - other < 0 ? one : other);
    }
    if (order >= 0) {
      onlySaved.remove(name);
    }
    return order > 0;
  }

  /** A peer that ran when the list was saved has shared all its rows, so it knew the saved ones. */
  void dropSavedExcept(Set<String> shared) {
    List.copyOf(onlySaved).stream().filter(name -> !shared.contains(name)).forEach(this::remove);
  }

  /** A host has an instance in a ring that is kept by gossip, so it belongs to the cluster. */
  void onInstance(String name, long life) {
    if (!rows.containsKey(name) || row(name).life() < life) {
      merge(new Absence(row(name).withLife(life), Duration.ZERO));
    }
  }

  /** These hosts have an instance in any ring now. */
  void onInstances(Set<String> hosts) {
    for (HostRow row : List.copyOf(rows.values())) {
      boolean has = hosts.contains(row.name());
      if (has || !absentSince.containsKey(row.name())) {
        put(row.withServed(has));
      } else if (withInstances.contains(row.name())) {
        forget(row.name());
      }
    }
    withInstances = hosts;
  }

  void onVoter(String address, String name) {
    if (rows.containsKey(name)) {
      put(row(name).withVote(address));
    }
  }

  /** The name of the latest host that a list of voters means by this address; empty if none. */
  String voterAt(String address) {
    return rows.values().stream()
        .filter(row -> row.vote().equals(address) || row.address().equals(address))
        .max(Comparator.comparingLong(HostRow::life))
        .map(HostRow::name)
        .orElse("");
  }

  /** Forgets the hosts without an instance that have been absent for longer than this. */
  void forgetAbsentFor(Duration period) {
    absent().stream()
        .filter(it -> it.age.compareTo(period) > 0 && !withInstances.contains(it.row.name()))
        .forEach(it -> forget(it.row.name()));
  }

  /** A host that runs can't be forgotten. */
  void forget(String name) {
    if (absentSince.containsKey(name) && !row(name).isTombstone()) {
      put(row(name).withState(State.FORGOTTEN, world.now().toEpochMilli()));
    }
  }

  /** Drops the oldest tombstones beyond their limit, those of voters last. */
  void trim() {
    rows.values().stream()
        .filter(HostRow::isTombstone)
        .sorted(
            Comparator.comparing((HostRow row) -> !row.vote().isEmpty())
                .thenComparingLong(HostRow::changed)
                .reversed())
        .skip(MAX_TOMBSTONES)
        .toList()
        .forEach(row -> remove(row.name()));
  }

  private HostRow row(String name) {
    HostRow row = rows.get(name);
    return row == null ? HostRow.of(name) : row;
  }

  private boolean hasRoomFor(String name) {
    return !name.equals(self) && (rows.size() < MAX_ROWS || rows.containsKey(name));
  }

  private void put(HostRow row) {
    version += row.equals(rows.put(row.name(), row)) ? 0 : 1;
  }

  private void remove(String name) {
    rows.remove(name);
    absentSince.remove(name);
    onlySaved.remove(name);
    version++;
  }
}
