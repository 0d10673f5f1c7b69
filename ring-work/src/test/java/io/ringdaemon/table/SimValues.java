package io.ringdaemon.table;

import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.Mergeable;
import io.ringdaemon.kv.Watchers;
import io.ringdaemon.table.internal.Seal;
import io.ringdaemon.table.internal.SealedValues;
import io.ringdaemon.table.internal.SharedRead;
import io.ringdaemon.table.internal.TableBackend.Value;
import io.ringdaemon.time.PeriodicTask;
import io.ringdaemon.time.VirtualTime;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/**
 * The plain values of a {@link SimStore}, for one process. Its watches are a second late at most,
 * as in Consul.
 */
final class SimValues implements SealedValues {
  private static final Value NONE = new Value(new byte[0], 0);
  private static final int MAX_BYTES = 512 << 10;

  private final SimStore.Client client;
  private final VirtualTime.Node loop;
  private final Map<String, Slot<?>> slots = new HashMap<>();
  private CompletionStage<?> lastChange = CompletableFuture.completedFuture("");

  SimValues(SimStore.Client client, VirtualTime.Node loop) {
    this.client = client;
    this.loop = loop;
  }

  private final class Slot<V extends Mergeable<V>> {
    private final Key<V> key;
    private final Watchers<V> watchers = new Watchers<>(loop);
    private final SharedRead<V> reads = new SharedRead<>(this::read);
    private Value stored = NONE;
    private V view;

    Slot(Key<V> key) {
      this.key = key;
      this.view = key.codec().empty();
      PeriodicTask.start(loop.world(), Duration.ofSeconds(1), 0.1, reads::get);
    }

    private CompletionStage<V> read() {
      return client
          .read(List.of(key.name()))
          .thenApply(found -> {
            Value before = stored;
            stored = found.getOrDefault(key.name(), NONE);
            if (!Arrays.equals(stored.bytes(), before.bytes())) {
              view = isSealed(key) ? key.codec().empty() : key.codec().decode(stored.bytes());
              watchers.tell(view);
            }
            return view;
          });
    }
  }

  @SuppressWarnings("unchecked")
  private <V extends Mergeable<V>> Slot<V> slot(Key<V> key) {
    return (Slot<V>) slots.computeIfAbsent(key.name(), name -> new Slot<>(key));
  }

  @Override
  public <V extends Mergeable<V>> CompletionStage<V> cas(Key<V> key, UnaryOperator<V> update) {
    CompletionStage<V> next =
        lastChange
            .handleAsync((done, failure) -> key, loop)
            .thenCompose(same -> attempt(key, update));
    lastChange = next;
    return next;
  }

  private <V extends Mergeable<V>> CompletionStage<V> attempt(Key<V> key, UnaryOperator<V> update) {
    if (isSealed(key)) {
      return CompletableFuture.failedFuture(new IllegalStateException(Seal.refusal(key.name())));
    }
    V next = update.apply(get(key));
    return next.equals(get(key))
        ? CompletableFuture.completedFuture(next)
        : client
            .write(
                key.name(),
                key.codec().encode(key.codec().stored(next)),
                slot(key).stored.revision())
            .thenCompose(written ->
                written ? latest(key) : latest(key).thenCompose(read -> attempt(key, update)));
  }

  @Override
  public <V extends Mergeable<V>> V get(Key<V> key) {
    return slot(key).view;
  }

  @Override
  public <V extends Mergeable<V>> CompletionStage<V> latest(Key<V> key) {
    return slot(key).reads.get();
  }

  @Override
  public <V extends Mergeable<V>> Watch watch(Key<V> key, Consumer<V> watcher) {
    watcher.accept(get(key));
    return slot(key).watchers.add(watcher);
  }

  @Override
  public boolean isSealed(Key<?> key) {
    return Seal.matches(slot(key).stored.bytes());
  }

  @Override
  public CompletionStage<Void> firstContact() {
    return CompletableFuture.completedFuture(null);
  }

  @Override
  public Instant lostUntil(String key) {
    return Instant.EPOCH;
  }

  @Override
  public <V extends Mergeable<V>> Optional<V> takeLost(Key<V> key) {
    return Optional.empty();
  }

  @Override
  public long storedBytes(Key<?> key) {
    return slot(key).stored.bytes().length;
  }

  @Override
  public long maxBytes(Key<?> key) {
    return MAX_BYTES;
  }

  @Override
  public <V extends Mergeable<V>> Optional<String> tooLarge(Key<V> key, V value, double share) {
    return Optional.of("it is too large")
        .filter(any -> key.codec().encode(value).length > share * MAX_BYTES);
  }
}
