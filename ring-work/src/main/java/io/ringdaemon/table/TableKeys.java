package io.ringdaemon.table;

import io.ringdaemon.kv.Codec;
import io.ringdaemon.kv.Difference;
import io.ringdaemon.kv.EntryMap;
import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.table.internal.TableBackend;
import io.ringdaemon.table.internal.TableBackend.Transaction;
import io.ringdaemon.table.internal.TableBackend.Value;
import io.ringdaemon.table.internal.TableDigest;
import io.ringdaemon.table.internal.TableHead;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Reads and writes a table in etcd or Consul. Each entry has a key of its own, and one more key has
 * the {@link TableHead}. Each transaction checks that the head is the one that was last read or
 * written.
 *
 * <p><b>Threading:</b> confined to the loop. <b>Bounds:</b> one request at a time for each call,
 * within the default limits of both stores.
 */
final class TableKeys<V extends EntryMap<?, V>> {
  /** Consul takes 64 operations, including those for the lock, the head and the history. */
  private static final int MAX_WRITES = 60;

  /** Consul takes 512 KiB in Base64. A larger entry gets a transaction of its own. */
  private static final int MAX_WRITE_BYTES = 256 << 10;

  private static final int MAX_READS = 32;

  /** Several times the largest table. */
  private static final long MAX_MEMORY = 256 << 20;

  /** A state of the table, and its head. */
  record Snapshot<V>(TableHead head, V table) {}

  /** The head in the store, with the revision that the next transaction must name. */
  record Position(TableHead head, long revision) {}

  /** The entries in the store aren't those that its head describes. */
  static final class DamagedException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private DamagedException(String prefix) {
      super(
          "the keys below "
              + prefix
              + " aren't those that a leader has written. The leader repairs them");
    }
  }

  record Read<V>(Position position, V entries) {}

  private final TableBackend backend;
  private final Codec<V> codec;
  private final String headKey;
  private final Key<V> key;
  private final String prefix;
  private final String suffix;
  private final TableDigest<V> digest;

  /** {@code suffix} follows the ID in the key of each entry. */
  TableKeys(TableBackend backend, Key<V> key, String suffix) {
    this.key = key;
    this.suffix = suffix;
    this.digest = new TableDigest<>(key.codec().empty());
    this.backend = backend;
    this.codec = key.codec();
    this.headKey = TableHead.key(key.name()).name();

    this.prefix = TableHead.entryPrefix(key.name());
  }

  Key<V> key() {
    return key;
  }

  private String keyOf(String id) {
    return prefix + id + suffix;
  }

  CompletionStage<Position> readHead() {
    return backend.read(List.of(headKey)).thenApply(this::position);
  }

  private Position position(Map<String, Value> values) {
    Value value = values.get(headKey);
    try {
      return value == null
          ? new Position(TableHead.NONE, 0)
          : new Position(TableHead.CODEC.decode(value.bytes()), value.revision());
    } catch (MalformedValueException malformed) {
      throw new MalformedValueException(
          "the value of "
              + headKey
              + " can't be read. Delete that key: the daemons write their copy back",
          malformed);
    }
  }

  /**
   * Reads the table as it is at {@code position} or later. It leaves out the entries that haven't
   * changed since {@code known}.
   */
  CompletionStage<Snapshot<V>> read(Snapshot<V> known, Position position) {
    return known.head.isEmpty() || !position.head.includes(known.head)
        ? read(known, position, Optional.empty())
        : changedSince(known.head, position.head, new TreeSet<>())
            .thenCompose(changed -> read(known, position, changed));
  }

  private CompletionStage<Snapshot<V>> read(
      Snapshot<V> known, Position position, Optional<List<String>> changed) {
    return changed
        .<CompletionStage<List<String>>>map(CompletableFuture::completedFuture)
        .orElseGet(this::storedIds)
        .thenCompose(ids -> readEntries(ids, new Read<>(position, codec.empty())))
        .thenCompose(read -> {
          V table =
              changed.isPresent()
                  ? replaced(known.table, changed.get(), read.entries)
                  : read.entries;
          TableHead last = read.position.head;
          long sum = digest.update(table);

          // Without a head, the entries count as they are.
          if (last.isEmpty() || last.describes(sum)) {
            return CompletableFuture.completedFuture(new Snapshot<>(last, table));
          }
          // A busy leader writes during every read, but mostly other entries.
          if (!position.head.isEmpty() && position.head.describes(sum)) {
            return CompletableFuture.completedFuture(new Snapshot<>(position.head, table));
          }
          if (!last.equals(position.head)) { // the leader has written meanwhile
            return read(new Snapshot<>(position.head, table), read.position);
          }
          if (changed.isPresent()) {
            return read(new Snapshot<>(TableHead.NONE, codec.empty()), position);
          }
          throw new DamagedException(prefix);
        });
  }

  /**
   * The IDs of the entries that have changed; empty if the history doesn't reach back to {@code
   * known}.
   */
  private CompletionStage<Optional<List<String>>> changedSince(
      TableHead known, TableHead head, Set<String> found) {
    found.addAll(head.changedSince(known));
    if (head.listsAllSince(known)) {
      return CompletableFuture.completedFuture(Optional.of(List.copyOf(found)));
    }
    return backend
        .read(List.of(head.historyKey(key.name())))
        .thenCompose(values ->
            values.values().stream()
                .findAny()
                .flatMap(TableKeys::earlierHead)
                .filter(head::follows)
                .map(earlier -> changedSince(known, earlier, found))
                .orElseGet(() -> CompletableFuture.completedFuture(Optional.empty())));
  }

  private static Optional<TableHead> earlierHead(Value value) {
    try {
      return Optional.of(TableHead.CODEC.decode(value.bytes()));
    } catch (MalformedValueException onlyAShortcut) {
      return Optional.empty();
    }
  }

  /** Reads the entries that can be decoded, whether the head describes them or not. */
  CompletionStage<Read<V>> readRemains() {
    return readHead()
        .thenCompose(position ->
            storedIds().thenCompose(ids -> readEntries(ids, new Read<>(position, codec.empty()))));
  }

  /** See {@link TableBackend#stamp}. */
  CompletionStage<Long> stamp() {
    return backend.stamp(key.name() + "/");
  }

  /**
   * The IDs of the entries that the store doesn't have as in {@code expected}, which it had earlier
   * in the current term. Fails if it has gone back since, or another term has begun.
   */
  CompletionStage<List<String>> differing(Snapshot<V> expected) {
    return allIds(expected.table).thenCompose(ids -> differing(expected, ids));
  }

  /** The same for these entries only. */
  CompletionStage<List<String>> differing(Snapshot<V> expected, List<String> ids) {
    return compare(ids, expected, new ArrayList<>());
  }

  private CompletionStage<List<String>> compare(
      List<String> ids, Snapshot<V> expected, List<String> found) {
    List<String> batch = firstIds(ids, expected.table);
    return readWithHead(batch)
        .thenCompose(values -> {
          TableHead head = position(values).head;
          if (head.term() != expected.head.term() || !head.includes(expected.head)) {
            throw new IllegalStateException("the store has another table now");
          }
          batch.stream()
              .filter(id ->
                  !entry(id, values)
                      .map(stored -> hash(stored, id))
                      .equals(Optional.of(hash(expected.table, id))))
              .forEach(found::add);
          return batch.size() == ids.size()
              ? CompletableFuture.completedFuture(found)
              : compare(ids.subList(batch.size(), ids.size()), expected, found);
        });
  }

  private long hash(V table, String id) {
    return table.entry(id).map(EntryMap.Entry::hash).orElse(0L);
  }

  /** Those in the store, and those of {@code table}. */
  private CompletionStage<List<String>> allIds(V table) {
    return storedIds()
        .thenApply(stored ->
            Stream.concat(stored.stream(), table.content().stream()).sorted().distinct().toList());
  }

  private CompletionStage<List<String>> storedIds() {
    return backend
        .list(prefix)
        .thenApply(keys ->
            keys.stream()
                .map(name -> name.substring(prefix.length()))
                .filter(rest -> rest.endsWith(suffix))
                .map(rest -> rest.substring(0, rest.length() - suffix.length()))
                .toList());
  }

  /** The head shows whether the store has gone back meanwhile. */
  private CompletionStage<Map<String, Value>> readWithHead(List<String> ids) {
    return backend.read(Stream.concat(Stream.of(headKey), ids.stream().map(this::keyOf)).toList());
  }

  private CompletionStage<Read<V>> readEntries(List<String> ids, Read<V> before) {
    List<String> batch = ids.subList(0, Math.min(MAX_READS, ids.size()));
    return readWithHead(batch)
        .thenCompose(values -> {
          Position position = position(values);
          if (!position.head.includes(before.position.head)) {
            throw new IllegalStateException("the store went back while it was being read");
          }
          V entries = before.entries.merge(entries(batch, values)).value();
          if (entries.memory() > MAX_MEMORY) {
            throw new MalformedValueException(
                "the keys below "
                    + prefix
                    + " have far more than any table. Delete what another program has put there");
          }
          Read<V> read = new Read<>(position, entries);
          return batch.size() == ids.size()
              ? CompletableFuture.completedFuture(read)
              : readEntries(ids.subList(batch.size(), ids.size()), read);
        });
  }

  private V entries(List<String> ids, Map<String, Value> values) {
    V entries = codec.empty();
    for (String id : ids) {
      entries = entries.merge(entry(id, values).orElse(codec.empty())).value();
    }
    return entries;
  }

  /** A table with the entry that its key has, if any; empty if the value can't be decoded. */
  private Optional<V> entry(String id, Map<String, Value> values) {
    Value value = values.get(keyOf(id));
    try {
      return Optional.of(
          value == null ? codec.empty() : codec.decode(value.bytes()).only(List.of(id)));
    } catch (MalformedValueException malformed) {
      return Optional.empty();
    }
  }

  /** {@code table}, but with these entries as {@code source} has them, or lacks them. */
  private V replaced(V table, List<String> ids, V source) {
    return table.after(
        new Difference<>(
            source.only(ids), ids.stream().filter(id -> source.entry(id).isEmpty()).toList()));
  }

  /**
   * Changes the entries with these IDs to those of {@code next}. That may take several
   * transactions, each of which leaves a head that describes the table.
   *
   * @param stored what the store has at {@code position}
   * @param onStored gets the table after each transaction
   */
  CompletionStage<Position> write(
      long term,
      Position position,
      V stored,
      V next,
      List<String> ids,
      Consumer<Snapshot<V>> onStored) {
    Map<String, Optional<byte[]>> changes = firstChanges(ids, next);
    List<String> batch = ids.subList(0, changes.size());
    boolean isLast = batch.size() == ids.size();
    V table = isLast ? next : replaced(stored, batch, next);
    TableHead head = position.head.afterChange(term, batch, digest.update(table));
    return commit(position, changes, head, Map.of())
        .thenCompose(after -> {
          onStored.accept(new Snapshot<>(head, table));
          return isLast
              ? CompletableFuture.completedFuture(after)
              : write(term, after, table, next, ids.subList(batch.size(), ids.size()), onStored);
        });
  }

  /**
   * Replaces all that the store has by {@code table}: a copy, in which entries may have changed.
   * The head comes last, so after an interruption the store is still behind that copy.
   */
  CompletionStage<Position> writeBack(long term, Position position, Snapshot<V> copy, V table) {
    List<String> changed = copy.table.differenceTo(table).entries().content();
    return allIds(table)
        .thenCompose(ids -> overwrite(position, ids, table))
        .thenCompose(done ->
            commit(
                position,
                Map.of(),
                copy.head.afterChange(term, changed, digest.update(table)),
                Map.of()));
  }

  private CompletionStage<?> overwrite(Position position, List<String> ids, V table) {
    if (ids.isEmpty()) {
      return CompletableFuture.completedFuture(position);
    }
    Map<String, Optional<byte[]>> changes = firstChanges(ids, table);
    return backend
        .commit(new Transaction(headKey, position.revision, changes))
        .thenCompose(done -> overwrite(position, ids.subList(changes.size(), ids.size()), table));
  }

  private Map<String, Optional<byte[]>> firstChanges(List<String> ids, V table) {
    Map<String, Optional<byte[]>> changes = new LinkedHashMap<>();
    for (String id : firstIds(ids, table)) {
      changes.put(keyOf(id), table.entry(id).map(any -> codec.encode(table.only(List.of(id)))));
    }
    return changes;
  }

  /** As many as fit into one transaction. */
  private List<String> firstIds(List<String> ids, V table) {
    int bytes = 0;
    int count = 0;
    for (String id : ids) {
      bytes += table.entry(id).map(EntryMap.Entry::size).orElse(0);
      if (count == MAX_WRITES || (bytes > MAX_WRITE_BYTES && count > 0)) {
        break;
      }
      count++;
    }
    return ids.subList(0, count);
  }

  /**
   * Writes a head, together with changes of any keys. See {@link Transaction} for {@code
   * otherGuards}.
   */
  CompletionStage<Position> commit(
      Position position,
      Map<String, Optional<byte[]>> changes,
      TableHead head,
      Map<String, Long> otherGuards) {
    Map<String, Optional<byte[]>> all = new LinkedHashMap<>(changes);
    if (head.follows(position.head)) {
      all.put(head.historyKey(key.name()), Optional.of(TableHead.CODEC.encode(position.head)));
    }
    all.put(headKey, Optional.of(TableHead.CODEC.encode(head)));
    return backend
        .commit(new Transaction(headKey, position.revision, all, otherGuards))
        .thenApply(revision -> new Position(head, revision));
  }
}
