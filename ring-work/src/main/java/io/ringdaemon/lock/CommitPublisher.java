package io.ringdaemon.lock;

import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.node.Courier;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.time.Loop;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * Brings committed changes of strong locks into their gossiped copy, once for each batch. A few
 * nodes are sent them at once, and gossip skips those. Anti-entropy makes up for a lost message.
 *
 * <p>Only the leader publishes, because a revision that a voter has stored may never be committed.
 *
 * <p><b>Threading:</b> confined to the loop. <b>Bounds:</b> the entries of one batch.
 */
final class CommitPublisher {
  /** Larger changes are left to gossip, which paces them. */
  private static final int MAX_SENT_BYTES = 32 << 10;

  private final Loop loop;
  private final KvStore store;
  private final Key<LockTable> key;
  private final Courier courier;
  private final String topic;
  private final Supplier<List<NodeLife>> receivers;
  private final List<LockEntry> waiting = new ArrayList<>();
  private CompletionStage<?> published =
      CompletableFuture.completedFuture(""); // of the waiting entries

  CommitPublisher(LockContext context, Supplier<List<NodeLife>> receivers) {
    this.loop = context.world().loop();
    this.store = context.tables().kv();
    this.key = context.key();
    this.courier =
        Objects.requireNonNull(context.tables().courier(), "strong locks need a courier");
    this.receivers = receivers;
    this.topic = Courier.topic("committed", key.name());
    courier.receive(topic, (from, bytes) -> store.accept(key, key.codec().decode(bytes)));
  }

  /**
   * Completes when this node's store has the entries, so that a stale read finds the client's own
   * write.
   */
  CompletionStage<?> publish(LockTable committed) {
    LockTable held = store.get(key);
    List<LockEntry> news =
        committed.entries().stream()
            .filter(it -> !held.entry(it.id()).equals(Optional.of(it)))
            .toList();
    if (news.isEmpty()) { // as after a read
      return CompletableFuture.completedFuture("");
    }
    if (waiting.isEmpty()) { // the other changes of the batch arrive before the loop's next task
      published =
          CompletableFuture.supplyAsync(this::takeWaiting, loop).thenCompose(this::mergeAndSend);
    }
    waiting.addAll(news);
    return published;
  }

  private LockTable takeWaiting() {
    waiting.sort(Comparator.comparingLong(LockEntry::index)); // of one key, the last one counts
    LockTable entries = LockTable.of(waiting);
    waiting.clear();
    return entries;
  }

  private CompletionStage<Void> mergeAndSend(LockTable entries) {
    return store.cas(key, held -> held.merge(entries).value()).thenRun(() -> send(entries));
  }

  private void send(LockTable entries) {
    if (entries.entries().stream().mapToLong(LockEntry::size).sum() <= MAX_SENT_BYTES) {
      List<NodeLife> nodes = receivers.get();
      byte[] bytes = key.codec().encode(entries);
      nodes.forEach(node -> courier.send(node, topic, bytes));
      store.sentTo(key, entries, nodes);
    }
  }

  void stop() {
    courier.stopReceiving(topic);
  }
}
