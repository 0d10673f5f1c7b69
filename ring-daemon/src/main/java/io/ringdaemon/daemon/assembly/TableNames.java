package io.ringdaemon.daemon.assembly;

import io.ringdaemon.daemon.config.DaemonConfig;
import io.ringdaemon.daemon.node.NodeContext;
import io.ringdaemon.daemon.runtime.RingRuntime;
import io.ringdaemon.daemon.runtime.RingStore;
import io.ringdaemon.daemon.runtime.RingValue;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;

/** Names the files in which a daemon keeps the tables of its rings. */
final class TableNames {
  private TableNames() {}

  /** Also the copies of tables in etcd or Consul. */
  static List<String> inUse(DaemonConfig config, Collection<RingStore> rings) {
    List<String> names = new ArrayList<>();
    for (RingStore ring : rings) {
      boolean gossips = ring.gossip().isPresent();
      if (gossips || config.memberlist().joinThroughStore()) {
        PoolFeatures.TABLES.forEach(table -> names.add(ring.ring() + "." + table));
      }
      if (gossips) {
        names.add(RingValue.JOBS.file(ring.ring()));
        names.add(ring.ring() + ".strong-locks");
      } else if (config.memberlist().joinThroughStore()) {
        names.add(RingValue.JOB_ENTRIES.file(ring.ring()));
      }
      if (gossips && config.locks().enabled()) {
        names.add(RingValue.LOCKS.file(ring.ring()));
      }
    }
    return names;
  }

  /** Those that have data of a snapshot, and that only daemons keep. */
  static Stream<String> onlyOnDisks(NodeContext node, RingRuntime ring) {
    boolean strong = node.config().locks().strong() && ring.member().majority().isPresent();
    return inUse(node.config(), List.of(ring.store())).stream()
        .filter(name -> ring.store().gossip().isPresent())
        .filter(name -> !name.endsWith(".elections") && !(strong && name.endsWith(".locks")));
  }
}
