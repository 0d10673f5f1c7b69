package io.ringdaemon.gossip.mesh.memberlist;

import java.util.PriorityQueue;
import java.util.function.LongConsumer;

/** A queue of timers. The caller supplies the time, in nanoseconds. */
final class TimerQueue {
  /** One entry. */
  static final class Entry implements Comparable<Entry> {
    private final long at;
    private final long order;
    private final LongConsumer action;
    private boolean cancelled;

    private Entry(long at, long order, LongConsumer action) {
      this.at = at;
      this.order = order;
      this.action = action;
    }

    void cancel() {
      cancelled = true;
    }

    @Override
    public int compareTo(Entry other) {
      int byTime = Long.compare(at - other.at, 0);
      return byTime != 0 ? byTime : Long.compare(order, other.order);
    }
  }

  private final PriorityQueue<Entry> entries = new PriorityQueue<>();
  private long order;

  /** Plans an action, which will be told the time. */
  Entry at(long time, LongConsumer action) {
    Entry entry = new Entry(time, order++, action);
    entries.add(entry);
    return entry;
  }

  /** Does everything that is due. */
  void advance(long now) {
    while (!entries.isEmpty() && (entries.peek().cancelled || entries.peek().at - now <= 0)) {
      Entry entry = entries.remove();
      if (!entry.cancelled) {
        entry.action.accept(now);
      }
    }
  }

  /** How long there is nothing to do. */
  long untilNext(long now) {
    return entries.isEmpty() ? Long.MAX_VALUE : Math.max(0, entries.peek().at - now);
  }
}
