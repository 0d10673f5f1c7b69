package io.ringdaemon.daemon.tables;

import io.ringdaemon.daemon.runtime.RingValue;
import io.ringdaemon.kv.Codec;
import io.ringdaemon.kv.EntryMap;
import io.ringdaemon.kv.Key;
import io.ringdaemon.table.internal.TableHead;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * Tables that share a choice of their ring: those of pools and elections, of locks, or of jobs.
 *
 * @param title such as "locks"
 * @param component of an instance's {@code versions}, in which its daemon announces the ring
 * @param tables their names in keys and files
 * @param fenced whether etcd and Consul keep them as fenced tables, and not as one value each
 * @param reader reads a file in the data directory, and blocks
 * @param contents describes the entries of a table that aren't removed
 */
public record TableKind<V extends EntryMap<?, V>>(
    String title,
    long component,
    Codec<V> codec,
    List<String> tables,
    boolean fenced,
    Function<String, Optional<V>> reader,
    Function<V, List<String>> contents) {

  /** Whether all entries stay in the ring of the first. Jobs don't: each is found by its name. */
  boolean staysTogether() {
    return component != RingClaims.JOBS;
  }

  List<Key<V>> keys(String ringKey) {
    return tables.stream().map(table -> new RingValue<>(table, codec).key(ringKey)).toList();
  }

  /** The keys that have a value in etcd or Consul once the ring has had entries. */
  List<Key<?>> storedKeys(String ringKey) {
    return keys(ringKey).stream()
        .<Key<?>>map(it -> fenced ? TableHead.key(it.name()) : it)
        .toList();
  }

  /** The key of the ring that has this table; empty if it is another kind of value. */
  Optional<String> ringOf(Key<?> key) {
    int slash = key.name().lastIndexOf('/');
    return key.codec().equals(codec) && slash > 0
        ? Optional.of(key.name().substring(0, slash))
        : Optional.empty();
  }
}
