package io.ringdaemon.table;

import io.ringdaemon.kv.Difference;
import io.ringdaemon.kv.EntryMap;
import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.table.TableKeys.Position;
import io.ringdaemon.table.TableKeys.Snapshot;
import io.ringdaemon.table.internal.Seal;
import io.ringdaemon.table.internal.TableBackend.Value;
import io.ringdaemon.table.internal.TableHead;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.BinaryOperator;
import java.util.stream.Stream;

/**
 * The transactions that move a table between its one value and its entries, at the start of one
 * term. The last one writes the value and the head together, and checks the revisions of both.
 * Until then the move has no effect, and the next term goes on with the entries that still differ.
 *
 * <p><b>Threading:</b> confined to the loop.
 *
 * @param key of the value
 * @param value as it was read after {@code position}; without bytes if it doesn't exist
 * @param known what the store has at {@code position}
 */
record TableMove<V extends EntryMap<?, V>>(
    Key<V> key, Value value, TableCopy<V> copy, V known, long term, Position position) {

  /**
   * Makes the entries equal to the value, and seals that. Entries from before a fold are outdated.
   */
  CompletionStage<Position> seal(Instant now) {
    return finish(
        Seal.matches(value.bytes()) ? known : key.codec().decode(value.bytes()),
        Seal.bytes(),
        now.getEpochSecond());
  }

  /**
   * Seals a value again that was restored, deleted or overwritten. What was removed since the move
   * doesn't return.
   */
  CompletionStage<Position> sealAgain(BinaryOperator<V> reconcile) {
    long movedAt = position.head().record().getSealed();
    V restored = restored();
    List<String> ids =
        restored.entries().stream()
            .filter(it -> it.timestamp() > movedAt || known.entry(it.id()).isPresent())
            .map(it -> it.id())
            .toList();
    return finish(reconcile.apply(known, restored.only(ids)), Seal.bytes(), movedAt);
  }

  private V restored() {
    try {
      return key.codec().decode(value.bytes());
    } catch (MalformedValueException nobodyHasUsedIt) {
      return key.codec().empty();
    }
  }

  /**
   * The head stays, so that a node that has missed this doesn't take it for a restore. So do the
   * entries that it describes.
   */
  CompletionStage<Position> fold(V table) {
    return finish(known, key.codec().encode(key.codec().stored(table)), 0);
  }

  private CompletionStage<Position> finish(V entries, byte[] nextValue, long sealedAt) {
    Difference<V> difference = known.differenceTo(entries);
    V next = known.after(difference);
    List<String> ids =
        Stream.concat(difference.entries().content().stream(), difference.dropped().stream())
            .toList();
    return copy.keys()
        .write(term, position, known, next, ids, copy::advance)
        .thenCompose(copied -> {
          TableHead head =
              copied
                  .head()
                  .afterChange(term, List.of(), copied.head().record().getDigest())
                  .sealedAt(sealedAt);
          return copy.keys()
              .commit(
                  copied,
                  Map.of(key.name(), Optional.of(nextValue)),
                  head,
                  Map.of(key.name(), value.revision()));
        })
        .thenApply(moved -> {
          copy.advance(new Snapshot<>(moved.head(), next));
          return moved;
        });
  }
}
