package io.ringdaemon.pool;

import io.ringdaemon.pool.internal.WorkerState;
import io.ringdaemon.proto.PoolHost;
import io.ringdaemon.proto.PoolRecord;
import io.ringdaemon.proto.PoolWorker;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * The part of a {@link PoolDraft} that notices a host whose workers keep crashing. Pure.
 *
 * <p>A crash counts if the worker had joined after the last crash on its host. So a host that fails
 * with ten workers has one crash. After three, its <i>new</i> workers, those that have joined since
 * the first, are the last choice for a while: they get only items that no other worker can take.
 * One that stays alive for that time gets its share. If it crashes then, the next ones wait four
 * times as long.
 *
 * <p>A host is forgotten when a new worker has outlasted its {@linkplain #probation probation} or
 * leaves in order, or when an item turns out to be the cause.
 *
 * <p><b>Bounds:</b> the latest hosts that fit into {@link #MAX_BYTES}.
 */
final class HostCrashes {
  private static final int TOO_MANY = 3;
  private static final long FIRST_PAUSE = Duration.ofMinutes(2).toMillis();
  private static final long MAX_PAUSE = Duration.ofHours(1).toMillis();
  private static final int MAX_BYTES = 1_024;

  private final long version;
  private final List<PoolHost> hosts; // the latest first
  private final Map<String, PoolWorker> workers;

  /** {@code workers}: those of the draft, by ID. This class begins and ends their pauses. */
  HostCrashes(Pool before, long version, Map<String, PoolWorker> workers) {
    this.version = version;
    this.hosts = new ArrayList<>(before.record().getHostsList());
    this.workers = workers;
  }

  /** For how long a worker must keep an item to prove that its host is in order again. */
  static Duration probation(PoolHost host) {
    return History.NONE.suspected(0, host.getLasted()).probation();
  }

  /** Whether the worker has joined on this host since the last crash there. */
  static boolean isSuccessor(PoolHost host, PoolWorker worker) {
    return host.getNode().equals(worker.getNode()) && worker.getJoined() > host.getLastCrash();
  }

  private Optional<PoolHost> hostOf(PoolWorker worker) {
    return hosts.stream().filter(it -> it.getNode().equals(worker.getNode())).findFirst();
  }

  private boolean isNew(PoolWorker worker) {
    return hostOf(worker).filter(it -> worker.getJoined() > it.getFirstCrash()).isPresent();
  }

  /** Returns the worker as it joins. */
  PoolWorker onJoin(PoolWorker asking) {
    PoolWorker worker = asking.toBuilder().setJoined(version).build();
    return hostOf(worker).map(host -> paused(worker, host)).orElse(worker);
  }

  private PoolWorker paused(PoolWorker worker, PoolHost host) {
    return host.getPause() == 0
        ? worker
        : worker.toBuilder().setPaused(version).setPause(host.getPause()).build();
  }

  /**
   * A worker has crashed or fallen silent at the date {@code died}. Silence counts, because its
   * restarted successors would take most items before its lease has ended.
   */
  void onLost(PoolWorker worker, Collection<Grant> held, long died) {
    long date = Math.max(died, worker.getJoined());
    PoolHost before =
        hostOf(worker)
            .orElse(PoolHost.newBuilder().setNode(worker.getNode()).setFirstCrash(date).build());
    if (!isSuccessor(before, worker) || Pool.capacity(worker) == 0) {
      return;
    }

    PoolHost.Builder next =
        before.toBuilder().setCrashes(before.getCrashes() + 1).setLastCrash(date);
    held.stream()
        .mapToInt(grant -> Setbacks.secondsSince(grant, date))
        .max()
        .ifPresent(next::setLasted);
    if (next.getCrashes() >= TOO_MANY && (before.getPause() == 0 || worker.getPaused() == 0)) {
      next.setPause(Math.clamp(4 * before.getPause(), FIRST_PAUSE, MAX_PAUSE));
    }
    PoolHost host = next.build();
    hosts.remove(before);
    hosts.add(0, host);
    if (host.getPause() > before.getPause()) {
      workers.replaceAll((id, other) -> isSuccessor(host, other) ? paused(other, host) : other);
    }
  }

  /**
   * Whether the host may be the cause of this worker's crash, and a worker that isn't in doubt can
   * show that by running the same items.
   */
  boolean mayExplain(PoolWorker crashed, Predicate<PoolWorker> hasRoom) {
    return isNew(crashed)
        && workers.values().stream()
            .anyMatch(
                it -> WorkerState.of(it) == WorkerState.ACTIVE && !isNew(it) && hasRoom.test(it));
  }

  /** Whoever stops a new worker has probably repaired or replaced it. */
  void onLeft(PoolWorker worker) {
    hostOf(worker).filter(host -> isSuccessor(host, worker)).ifPresent(this::forget);
  }

  /** Does nothing if the host has had another crash meanwhile. */
  void forget(PoolHost host) {
    if (hosts.remove(host) && host.getPause() > 0) {
      workers.replaceAll((id, it) ->
          it.getNode().equals(host.getNode()) && it.getJoined() > host.getFirstCrash()
              ? it.toBuilder().clearPaused().clearPause().build()
              : it);
    }
  }

  void forgetAll() {
    List.copyOf(hosts).forEach(this::forget);
  }

  void addTo(PoolRecord.Builder head) {
    int bytes = 0;
    for (PoolHost host : hosts) {
      bytes += host.getSerializedSize() + 4;
      if (bytes <= MAX_BYTES) {
        head.addHosts(host);
      }
    }
  }
}
