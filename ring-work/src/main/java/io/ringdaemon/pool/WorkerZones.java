package io.ringdaemon.pool;

import io.ringdaemon.pool.internal.Settings;
import io.ringdaemon.proto.PoolSettings;
import io.ringdaemon.proto.PoolWorker;
import io.ringdaemon.ring.Ring;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Supplier;

/** A worker's zone is that of its own daemon. It keeps it while that daemon isn't in the ring. */
record WorkerZones(Supplier<Ring> ring) {
  /**
   * By the IDs of workers: the zones that differ from the stored ones. Only a pool with a zone
   * column stores any.
   */
  Map<String, String> changes(PoolSettings settings, Collection<PoolWorker> workers) {
    boolean used = !settings.getZoneColumn().isEmpty();
    Map<String, String> byHost = new HashMap<>();
    if (used) {
      ring.get().instances().forEach(it -> byHost.put(it.host(), it.zone()));
    }
    Map<String, String> changes = new HashMap<>();
    for (PoolWorker worker : workers) {
      String zone = used ? byHost.getOrDefault(worker.getNode(), worker.getZone()) : "";
      if (!zone.equals(worker.getZone()) && Settings.isName(zone)) {
        changes.put(worker.getId(), zone);
      }
    }
    return changes;
  }
}
