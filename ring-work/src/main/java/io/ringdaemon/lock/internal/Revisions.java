package io.ringdaemon.lock.internal;

import io.ringdaemon.kv.EntryMap;
import io.ringdaemon.kv.SharedList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The latest {@link Revision} that a node knows, if any, as a value that merges. Immutable. */
public final class Revisions<V extends EntryMap<?, V>> extends EntryMap<Revision<V>, Revisions<V>> {
  private Revisions(String[] ids, SharedList<Revision<V>> entries, @Nullable String version) {
    super(ids, entries, version);
  }

  static <V extends EntryMap<?, V>> Revisions<V> none() {
    return new Revisions<V>(new String[0], SharedList.of(List.of()), null);
  }

  @Override
  protected Revisions<V> create(
      String[] ids, SharedList<Revision<V>> entries, @Nullable String version) {
    return new Revisions<>(ids, entries, version);
  }

  Optional<Revision<V>> latest() {
    return entries().isEmpty() ? Optional.empty() : Optional.of(entries().getFirst());
  }
}
