package io.ringdaemon.store;

import io.ringdaemon.gossip.wire.SnappyBlock;
import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.table.internal.TableBackend;
import io.ringdaemon.table.internal.TableHead;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/** The keys of one ring's fenced tables. Their values are compressed like all others. */
record RemoteTables(
    KvStore store,
    Requests requests,
    StoreLock lock,
    Consumer<String> onRestore,
    Consumer<String> onDamage)
    implements TableBackend {
  @Override
  public CompletionStage<Map<String, Value>> read(List<String> keys) {
    return requests
        .readTogether(keys)
        .thenApply(found -> {
          Map<String, Value> values = new HashMap<>();
          found.forEach((key, stored) -> values.put(key, value(stored)));
          return values;
        });
  }

  private static Value value(Stored stored) {
    try {
      return new Value(StoredForm.decompress(stored.bytes().orElseThrow()), stored.revision());
    } catch (MalformedValueException malformed) {
      // The table decides what to do about a value that it can't decode. No protobuf begins with 0.
      return new Value(new byte[] {0}, stored.revision());
    }
  }

  @Override
  public CompletionStage<List<String>> list(String prefix) {
    return requests.list(prefix);
  }

  @Override
  public CompletionStage<Long> stamp(String prefix) {
    return requests.stamp(prefix);
  }

  @Override
  public CompletionStage<Long> commit(Transaction transaction) {
    Map<String, Optional<byte[]>> changes = new LinkedHashMap<>();
    transaction
        .changes()
        .forEach((key, value) -> changes.put(key, value.map(SnappyBlock::compress)));
    return requests.commit(
        lock,
        new Transaction(
            transaction.guard(), transaction.revision(), changes, transaction.otherGuards()));
  }

  @Override
  public KvStore.Watch watch(Key<TableHead> head, Consumer<TableHead> watcher) {
    return store.watch(head, watcher);
  }

  @Override
  public void reportRestore(String table) {
    onRestore.accept("the table " + table + ", which the leader writes back");
  }

  @Override
  public void reportLoss(String table) {
    onRestore.accept("the table " + table + ", whose later copy came too late");
  }

  @Override
  public void reportDamage(String what) {
    onDamage.accept(what);
  }
}
