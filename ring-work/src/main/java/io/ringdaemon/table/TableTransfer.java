package io.ringdaemon.table;

import io.ringdaemon.election.Majority;
import io.ringdaemon.node.NodeLife;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Counts the nodes that have stored a snapshot of a table for a change of voters.
 *
 * <p>It takes two rounds. From the second on, each batch also needs enough nodes for the change, so
 * the snapshot and the later batches together are the whole table. The first round only shows that
 * those nodes can store the table. Without it, a newcomer with a full disk would stall all batches.
 *
 * <p>Pure: elapsed time is passed in. <b>Bounds:</b> two entries for each node of both lists.
 */
final class TableTransfer {
  private static final long RETRY = Duration.ofSeconds(3).toNanos();

  private final Majority.Transfer wanted;
  private final Map<NodeLife, Long> sentAt = new HashMap<>();
  private final Set<NodeLife> stored = new HashSet<>();
  private long lastEarlierId; // snapshots up to this id are from before this round
  private boolean secondRound;

  TableTransfer(Majority.Transfer wanted, long lastId) {
    this.wanted = wanted;
    this.lastEarlierId = lastId;
  }

  boolean isFor(Majority.Transfer transfer) {
    return wanted.equals(transfer);
  }

  /** The nodes that must be sent a snapshot now. Its id must be above {@code lastId}. */
  List<NodeLife> due(long lastId, long now) {
    if (!secondRound && wanted.isEnough(stored)) {
      secondRound = true;
      lastEarlierId = lastId;
      stored.clear();
      sentAt.clear();
    }
    List<NodeLife> due =
        wanted.nodes().stream()
            .filter(node -> !stored.contains(node))
            .filter(node -> now - sentAt.getOrDefault(node, now - RETRY) >= RETRY)
            .toList();
    due.forEach(node -> sentAt.put(node, now));
    return due;
  }

  /** Whether a snapshot has begun in the present round. */
  boolean counts(long snapshotId) {
    return snapshotId > lastEarlierId;
  }

  void onStored(NodeLife node, long snapshotId) {
    if (counts(snapshotId) && sentAt.containsKey(node)) {
      stored.add(node);
    }
  }

  /** Whether a batch that these nodes have stored may be committed. */
  boolean allowsCommit(Set<NodeLife> storedBy) {
    return !secondRound || wanted.isEnough(storedBy);
  }

  boolean isDone() {
    return secondRound && wanted.isEnough(stored);
  }
}
