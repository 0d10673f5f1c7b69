package io.ringdaemon.daemon.peers;

import io.ringdaemon.daemon.config.DaemonConfig;
import io.ringdaemon.gossip.mesh.Peer;
import io.ringdaemon.gossip.mesh.wire.Address;
import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.kv.StoreTrouble;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.store.RemoteKvStore;
import io.ringdaemon.table.StoredMap;
import io.ringdaemon.text.Failures;
import io.ringdaemon.text.Printable;
import java.lang.System.Logger.Level;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * The gossip addresses of a ring's daemons in one etcd or Consul: a key for each node below {@code
 * <ring key>/gossip/} (docs/dev/formats.md). Nothing is written while they are right.
 *
 * <p><b>Threading:</b> confined to the loop. <b>Bounds:</b> {@link #MAX_MEMORY}.
 */
final class StoredAddresses {
  /** Also limits the writes of two daemons that have the same name, and so the same key. */
  static final Duration WRITE_PAUSE = Duration.ofSeconds(5);

  /** A daemon that has said goodbye may be restarting. */
  static final Duration KEEP_LEFT = Duration.ofSeconds(10);

  /** One that has vanished may still run, and then writes its key again each time. */
  static final Duration KEEP_VANISHED = Duration.ofMinutes(10);

  private static final System.Logger LOG = System.getLogger("io.ringdaemon.store");

  /** Enough for twice the nodes that a mesh can have. */
  private static final long MAX_MEMORY = 2 << 20;

  private static final int MAX_REMOVALS = 10;

  /**
   * @param instance its ID in the ring; empty if the daemon only observes
   * @param withoutStore the start of a process that has said that it can't use the store; otherwise
   *     0
   */
  record Entry(String address, String instance, long withoutStore) {
    Entry(String address, String instance) {
      this(address, instance, 0);
    }

    Entry withoutStore(NodeLife process) {
      return new Entry(address, instance, process.life());
    }
  }

  /** Two or three lines of text. Further lines are left to later releases. */
  static final StoredMap.ValueCodec<Entry> CODEC =
      new StoredMap.ValueCodec<>() {
        @Override
        public byte[] encode(Entry entry) {
          String third = entry.withoutStore == 0 ? "" : entry.withoutStore + "\n";
          return (entry.address + "\n" + entry.instance + "\n" + third)
              .getBytes(StandardCharsets.UTF_8);
        }

        @Override
        public Entry decode(byte[] bytes) {
          String[] lines = new String(bytes, StandardCharsets.UTF_8).split("\n", 4);
          if (lines.length < 3
              || Address.canonical(lines[0]).isEmpty()
              || lines[1].length() > InstanceDesc.MAX_ID) {
            throw new MalformedValueException("not an IP address with a port, and an instance");
          }
          return new Entry(
              lines[0], lines[1], lines[2].matches("\\d{1,18}") ? Long.parseLong(lines[2]) : 0);
        }
      };

  private final StoredMap<Entry> map;
  private final Map<String, Entry> entries = new TreeMap<>();
  private final Map<String, Long> goneSince = new HashMap<>(); // only names of entries
  private long nextWrite;
  private int removals; // under way

  StoredAddresses(RemoteKvStore store, String ringKey, long now) {
    this.map = store.mapOfHosts(ringKey + "/gossip/", CODEC, MAX_MEMORY);
    this.nextWrite = now;
    var _ = map.watch(changes -> changes.forEach(this::onChange));
  }

  private void onChange(String node, Optional<Entry> entry) {
    goneSince.remove(node);
    entries.remove(node);
    entry.filter(any -> DaemonConfig.isNodeName(node)).ifPresent(it -> entries.put(node, it));
  }

  /** By node name. */
  Map<String, Entry> entries() {
    return Collections.unmodifiableMap(entries);
  }

  /** Why the keys can't be read or written, or haven't been read yet. */
  Optional<StoreTrouble> trouble() {
    return map.trouble();
  }

  /** Writes this node's key if it is missing or wrong. A failure shows in {@link #trouble}. */
  void publish(String self, Entry own, long now) {
    if (!own.equals(entries.get(self)) && now - nextWrite >= 0) {
      nextWrite = now + WRITE_PAUSE.toNanos();
      var _ =
          map.change(self, held -> Optional.of(own).filter(it -> !held.equals(Optional.of(it))));
    }
  }

  /**
   * Writes for a peer that it can't use the store. It undoes that when it next publishes its key.
   */
  void markWithoutStore(Peer peer) {
    var _ =
        map.change(
            peer.id().name(),
            held ->
                Optional.of(held.orElse(new Entry(peer.address(), "")).withoutStore(peer.id()))
                    .filter(it -> !held.equals(Optional.of(it))));
  }

  /**
   * Removes the keys of nodes that have been gone for a while.
   *
   * @param present the nodes that run, as far as the ring or gossip show
   * @param left those that have said goodbye
   * @param mayRemove whether it is this node's turn. The others only count the time
   */
  void removeGone(Set<String> present, Set<String> left, boolean mayRemove, long now) {
    goneSince.keySet().removeAll(present);
    for (String node : List.copyOf(entries.keySet())) {
      if (present.contains(node)) {
        continue;
      }
      long gone = now - goneSince.computeIfAbsent(node, any -> now);
      Duration keep = left.contains(node) ? KEEP_LEFT : KEEP_VANISHED;
      if (mayRemove && gone >= keep.toNanos() && removals < MAX_REMOVALS) {
        goneSince.put(node, now); // a removal that fails waits as long again
        remove(node);
      }
    }
  }

  private void remove(String node) {
    removals++;
    var _ =
        map.remove(node)
            .whenComplete((done, failure) -> {
              removals--;
              if (failure != null) {
                LOG.log(
                    Level.WARNING,
                    "A gossip address can''t be removed, and is tried again later: {1}. node={0}",
                    node,
                    Printable.text(String.valueOf(Failures.unwrapped(failure).getMessage())));
              }
            });
  }
}
