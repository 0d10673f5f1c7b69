package io.ringdaemon.model;

import io.ringdaemon.kv.EntryMap;
import io.ringdaemon.kv.SharedList;
import io.ringdaemon.node.NodeLife;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** A ring's value: an entry per instance, tombstones among them. */
public final class RingDesc extends EntryMap<InstanceDesc, RingDesc> {
  public static final RingDesc EMPTY = new RingDesc(new String[0], SharedList.of(List.of()), null);

  private RingDesc(String[] ids, SharedList<InstanceDesc> entries, @Nullable String version) {
    super(ids, entries, version);
  }

  /** The given entries. If entries share an id, the last one counts. */
  public static RingDesc of(Collection<InstanceDesc> entries) {
    return EMPTY.holding(entries);
  }

  @Override
  protected RingDesc create(
      String[] ids, SharedList<InstanceDesc> entries, @Nullable String version) {
    return new RingDesc(ids, entries, version);
  }

  /** Every instance, by id. */
  public List<InstanceDesc> instances() {
    return entries().stream().filter(entry -> !entry.isTombstone()).toList();
  }

  /** The instance, unless it is unknown or removed. */
  public Optional<InstanceDesc> instance(String id) {
    return entry(id).filter(entry -> !entry.isTombstone());
  }

  @Override
  public Map<String, NodeLife> restarts() {
    Map<String, NodeLife> restarts = new TreeMap<>();
    for (InstanceDesc entry : entries()) {
      entry.origin().restarting().ifPresent(process -> restarts.put(entry.id(), process));
    }
    return restarts;
  }

  @Override
  public List<String> writtenByOthers() {
    return instances().stream()
        .filter(instance -> !instance.ofRingDaemon())
        .map(InstanceDesc::id)
        .toList();
  }
}
