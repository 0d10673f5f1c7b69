package io.ringdaemon.gossip.store;

import io.ringdaemon.gossip.replica.Message;
import io.ringdaemon.node.NodeLife;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;

/**
 * The last messages sent and received, for the admin pages.
 *
 * <p><b>Threading:</b> any thread. <b>Bounds:</b> {@link #MAX} messages and {@link #MAX_BYTES} on
 * the wire, in each direction.
 */
public final class MessageHistory {
  private static final int MAX = 100;
  private static final int MAX_BYTES = 128 << 10;

  /**
   * A message sent or received.
   *
   * @param id increases over both directions
   * @param sent true if sent by this node, false if received
   * @param changed keys whose value it changed on this node
   */
  public record Entry(
      long id,
      Instant at,
      boolean sent,
      NodeLife peer,
      int bytes,
      Message message,
      List<String> changed) {}

  private static final class Direction {
    private final Deque<Entry> messages = new ArrayDeque<>();
    private long bytes;

    private void add(Entry entry) {
      messages.addLast(entry);
      bytes += entry.bytes();
      while (messages.size() > MAX || (bytes > MAX_BYTES && messages.size() > 1)) {
        bytes -= messages.removeFirst().bytes();
      }
    }
  }

  private final Direction sent = new Direction();
  private final Direction received = new Direction();
  private long last;

  synchronized void sent(Instant at, NodeLife to, int bytes, Message message) {
    sent.add(new Entry(++last, at, true, to, bytes, message, List.of()));
  }

  synchronized void received(
      Instant at, NodeLife from, int bytes, Message message, List<String> changed) {
    received.add(new Entry(++last, at, false, from, bytes, message, changed));
  }

  /** Messages of both directions, newest first. */
  public synchronized List<Entry> newest() {
    List<Entry> all = new ArrayList<>();
    Iterator<Entry> sentNewestFirst = sent.messages.descendingIterator();
    sentNewestFirst.forEachRemaining(all::add);
    received.messages.descendingIterator().forEachRemaining(all::add);
    all.sort((a, b) -> Long.compare(b.id(), a.id()));
    return all;
  }
}
