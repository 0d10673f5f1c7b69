package io.ringdaemon.gossip.replica;

import io.ringdaemon.gossip.replica.BroadcastQueue.Name;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Entries that this node has just requested from a peer. Several peers offer the same new entry at
 * almost the same time, and only one has to send it. Confined to its replica. <b>Bounds:</b> {@link
 * #MAX}; the oldest are dropped first.
 */
final class RequestedEntries {
  private static final int MAX = 20_000;
  private static final long TIMEOUT = TimeUnit.MILLISECONDS.toNanos(800);

  private final LinkedHashMap<Name, Long> requestedAt = new LinkedHashMap<>();

  /** Returns the ids that were not requested recently, and marks them as requested. */
  List<String> toRequest(String key, Collection<String> ids, long nanos) {
    List<String> due = new ArrayList<>();
    for (String id : ids) {
      Name name = new Name(key, id);
      Long previous = requestedAt.remove(name);
      boolean waiting = previous != null && nanos - previous < TIMEOUT;
      requestedAt.put(name, waiting ? previous : Long.valueOf(nanos));
      if (!waiting) {
        due.add(id);
      }
    }
    while (requestedAt.size() > MAX) {
      requestedAt.remove(requestedAt.keySet().iterator().next());
    }
    return due;
  }

  /** Entries arrived, from any peer. Returns how many of them had been requested. */
  int received(String key, Collection<String> ids) {
    int requestedEntries = 0;
    for (String id : ids) {
      requestedEntries += requestedAt.remove(new Name(key, id)) == null ? 0 : 1;
    }
    return requestedEntries;
  }
}
