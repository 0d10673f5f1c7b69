package io.ringdaemon.gossip.replica;

import io.ringdaemon.collect.BoundedMap;
import io.ringdaemon.gossip.replica.BroadcastQueue.Name;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Entries that this node has just requested from a peer. Several peers offer the same new entry at
 * almost the same time, and only one has to send it. An entry is requested again when nothing of
 * its request has arrived for 800 ms, so a long download isn't repeated while it makes progress.
 *
 * <p>Confined to its replica. <b>Bounds:</b> {@link #MAX}; the oldest are dropped first.
 */
final class RequestedEntries {
  private static final int MAX = 20_000;
  private static final long TIMEOUT = TimeUnit.MILLISECONDS.toNanos(800);

  /** Entries that were requested together. */
  private static final class Request {
    private int size; // if it repeats the rest of a larger request, the size of that one
    private long activeAt; // when it was sent, or when one of its entries arrived last
  }

  private final Map<Name, Request> requests = BoundedMap.lru(MAX);

  /** Returns the ids that were not requested recently, and marks them as requested. */
  List<String> toRequest(String key, Collection<String> ids, long nanos) {
    List<String> due = new ArrayList<>();
    Request request = new Request();
    request.activeAt = nanos;
    for (String id : ids) {
      Name name = new Name(key, id);
      Request previous = requests.get(name);
      if (previous == null || nanos - previous.activeAt >= TIMEOUT) {
        requests.put(name, request);
        due.add(id);
        request.size = Math.max(request.size, previous == null ? 0 : previous.size);
      }
    }
    request.size = Math.max(request.size, due.size());
    return due;
  }

  /**
   * Entries arrived, from any peer. Returns how many entries were requested together with them; 0
   * if none of them was requested.
   */
  int received(String key, Collection<String> ids, long nanos) {
    int size = 0;
    for (String id : ids) {
      Request request = requests.remove(new Name(key, id));
      if (request != null) {
        request.activeAt = nanos;
        size = Math.max(size, request.size);
      }
    }
    return size;
  }
}
