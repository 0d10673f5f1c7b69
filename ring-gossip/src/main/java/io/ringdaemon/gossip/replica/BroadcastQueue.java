package io.ringdaemon.gossip.replica;

import io.ringdaemon.node.NodeLife;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.LongAdder;

/**
 * Entries waiting to be broadcast: local changes first, then those sent least often, then the
 * oldest. The queue holds ids, not values, so the current version of an entry is sent; a newer
 * change resets its send count. An entry is not sent to a peer that already has it. Pure; confined
 * to its replica.
 *
 * <p><b>Time:</b> adding and picking take constant time. <b>Bounds:</b> {@link #MAX}; if it is
 * full, entries that were sent most often are dropped and counted; anti-entropy repairs this.
 */
final class BroadcastQueue {
  static final int MAX = 10_000;
  private static final int RANKS = 32; // above any retransmit limit
  private static final int MAX_HOLDERS = 2 * RANKS; // per entry; further peers may receive it twice

  /** An entry under a key. */
  record Name(String key, String id) {}

  /**
   * An entry to send to the first {@code receivers} of the requested peers.
   *
   * @param holders peers that have the entry, or were sent it
   */
  record Pick(Name name, int receivers, Set<NodeLife> holders) {
    /**
     * Whether to send it to the peer at this index. Call once per peer: it records the peer as
     * holder.
     */
    boolean goesTo(int place, NodeLife peer) {
      return place < receivers && holders.add(peer);
    }
  }

  private static final class Item {
    private final Name name;
    private final Set<NodeLife> holders = new HashSet<>(4);
    private boolean local;
    private int sent;

    private Item(Name name, boolean local) {
      this.name = name;
      this.local = local;
    }

    private int rank() {
      return (local ? 0 : RANKS) + Math.min(sent, RANKS - 1);
    }
  }

  private final Map<Name, Item> items = new HashMap<>();
  private final List<LinkedHashSet<Item>> ranks = new ArrayList<>();
  private volatile int size; // read by metrics
  private final LongAdder dropped = new LongAdder();

  BroadcastQueue() {
    for (int i = 0; i < 2 * RANKS; i++) {
      ranks.add(new LinkedHashSet<>());
    }
  }

  void add(String key, Collection<String> ids, boolean local) {
    ids.forEach(id -> add(new Name(key, id), local));
  }

  private void add(Name name, boolean local) {
    Item known = items.get(name);
    if (known == null) {
      if (items.size() >= MAX && !makeRoom(local)) {
        dropped.increment();
        return;
      }
      known = new Item(name, local);
      items.put(name, known);
    } else {
      ranks.get(known.rank()).remove(known);
      known.local = local || (known.local && known.sent == 0);
      known.sent = 0;
      known.holders.clear();
    }
    ranks.get(known.rank()).add(known);
    size = items.size();
  }

  /** Drops the entry that was sent most often, unless all are more important than the new one. */
  private boolean makeRoom(boolean local) {
    for (int rank = ranks.size() - 1; rank > (local ? 0 : RANKS); rank--) {
      Iterator<Item> oldest = ranks.get(rank).iterator();
      if (oldest.hasNext()) {
        items.remove(oldest.next().name);
        oldest.remove();
        dropped.increment();
        return true;
      }
    }
    return false;
  }

  /** Those of the entries that are queued. */
  List<String> waiting(String key, Collection<String> ids) {
    return ids.stream().filter(id -> items.containsKey(new Name(key, id))).toList();
  }

  /** Records that the peer has the current version of these entries. */
  void addHolder(String key, Collection<String> ids, NodeLife peer) {
    for (String id : ids) {
      Item known = items.get(new Name(key, id));
      if (known != null && known.holders.size() < MAX_HOLDERS) {
        known.holders.add(peer);
      }
    }
  }

  /** The next entries for {@code receivers} peers, of which each entry goes to {@code limit}. */
  List<Pick> next(int receivers, int limit, int most) {
    List<Item> chosen = new ArrayList<>();
    for (LinkedHashSet<Item> rank : ranks) {
      Iterator<Item> each = rank.iterator();
      while (each.hasNext() && chosen.size() < most) {
        chosen.add(each.next());
        each.remove();
      }
    }
    List<Pick> picks = new ArrayList<>(chosen.size());
    for (Item item : chosen) {
      int times = Math.min(receivers, Math.max(1, limit - item.sent));
      picks.add(new Pick(item.name, times, item.holders));
      item.sent += times;
      if (item.sent >= limit) {
        items.remove(item.name);
      } else {
        ranks.get(item.rank()).add(item);
      }
    }
    size = items.size();
    return picks;
  }

  /** How many entries wait. Any thread. */
  int size() {
    return size;
  }

  /** Whether a local change has never been sent. */
  boolean hasUnsent() {
    return !ranks.getFirst().isEmpty();
  }

  /** Entries dropped because the queue was full, since the start. Any thread. */
  long dropped() {
    return dropped.sum();
  }
}
