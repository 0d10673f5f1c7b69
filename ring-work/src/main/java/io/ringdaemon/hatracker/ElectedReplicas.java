package io.ringdaemon.hatracker;

import io.ringdaemon.kv.EntryMap;
import io.ringdaemon.kv.SharedList;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The elected replicas of some clusters, as gossip keeps them. */
public final class ElectedReplicas extends EntryMap<ElectedReplica, ElectedReplicas> {
  public static final ElectedReplicas EMPTY =
      new ElectedReplicas(new String[0], SharedList.of(List.of()), null);

  private ElectedReplicas(
      String[] ids, SharedList<ElectedReplica> entries, @Nullable String version) {
    super(ids, entries, version);
  }

  /** The given entries. If entries share an id, the last one counts. */
  public static ElectedReplicas of(Collection<ElectedReplica> entries) {
    return EMPTY.holding(entries);
  }

  @Override
  protected ElectedReplicas create(
      String[] ids, SharedList<ElectedReplica> entries, @Nullable String version) {
    return new ElectedReplicas(ids, entries, version);
  }
}
