package io.ringdaemon.store.multi;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.kv.InMemoryKvStore;
import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.kv.KvStoreContract;
import io.ringdaemon.kv.Mergeable;
import io.ringdaemon.kv.VirtualClient;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.InstanceState;
import io.ringdaemon.model.RingDesc;
import io.ringdaemon.time.VirtualTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

/** Two stores in memory behind one. */
class MultiKvStoreTest extends KvStoreContract {
  private static final Duration LIMIT = Duration.ofSeconds(2);

  private final VirtualTime time = new VirtualTime(3);
  private final VirtualTime.Node node = time.node();
  private final KvStore left = new InMemoryKvStore(node.world());
  private final KvStore right = new InMemoryKvStore(node.world());
  private Optional<CompletableFuture<Void>> fault = Optional.empty();

  /** The right store as it is reached: while there is a fault, a write has its outcome. */
  private final KvStore line =
      new KvStore() {
        @Override
        public <V extends Mergeable<V>> V get(Key<V> key) {
          return right.get(key);
        }

        @Override
        public <V extends Mergeable<V>> CompletionStage<V> cas(
            Key<V> key, UnaryOperator<V> update) {
          return fault.isPresent()
              ? fault.get().thenApply(done -> right.get(key))
              : right.cas(key, update);
        }

        @Override
        public CompletionStage<Void> delete(Key<?> key) {
          return fault.isPresent() ? fault.get().copy() : right.delete(key);
        }

        @Override
        public CompletionStage<List<String>> list(String prefix) {
          return right.list(prefix);
        }

        @Override
        public <V extends Mergeable<V>> Watch watch(Key<V> key, Consumer<V> watcher) {
          return right.watch(key, watcher);
        }

        @Override
        public CompletionStage<Void> firstContact() {
          return right.firstContact();
        }
      };

  private final MultiKvStore both = both(new MultiKvStore.Settings("left", true, LIMIT));
  private final VirtualClient client = new VirtualClient(time, node, both, VirtualClient.Line.NONE);

  private MultiKvStore both(MultiKvStore.Settings settings) {
    Map<String, KvStore> stores = new LinkedHashMap<>();
    stores.put("left", left);
    stores.put("right", line);
    return new MultiKvStore(node.world(), stores, settings, Metrics.noop());
  }

  @Override
  protected Client client(String name) {
    return client;
  }

  @Override
  protected void until(String what, BooleanSupplier condition) {
    time.runUntil(Duration.ofMinutes(2), condition);
  }

  @Override
  protected <T> T on(Client client, Supplier<T> work) {
    return ((VirtualClient) client).on(work);
  }

  @Override
  protected OptionalInt largestValue() {
    return OptionalInt.empty();
  }

  private void put(KvStore store, String id) {
    client
        .<CompletionStage<RingDesc>>on(() ->
            store.cas(
                KEY,
                ring ->
                    ring.with(
                        InstanceDesc.of(id, id + ":80", "")
                            .withState(InstanceState.ACTIVE)
                            .withTimestamp(ring.timestampFor(id, client.world().now()), 1))))
        .toCompletableFuture()
        .join();
  }

  private List<String> ids(KvStore store) {
    return client.on(() -> store.get(KEY)).instances().stream().map(InstanceDesc::id).toList();
  }

  private void use(String primary, boolean mirror) {
    client
        .on(() -> both.use(new MultiKvStore.Settings(primary, mirror, LIMIT)))
        .toCompletableFuture()
        .join();
  }

  @Test
  void changesRemovalsAndDeletionsAreMirrored() {
    put(both, "a");
    put(both, "b");
    assertThat(ids(right)).containsExactly("a", "b");
    client.on(() -> both.cas(KEY, ring -> ring.without("a")));
    assertThat(ids(right)).containsExactly("b");
    client.on(() -> both.delete(KEY));
    assertThat(ids(right)).isEmpty();
  }

  @Test
  void whatTheSecondaryKnowsBesidesIsKept() {
    put(right, "switched-already");
    put(both, "a");
    assertThat(ids(right)).containsExactly("a", "switched-already");
  }

  @Test
  void withoutMirroringTheSecondaryIsLeftAlone() {
    use("left", false);
    put(both, "a");
    time.runFor(Duration.ofMinutes(2));
    assertThat(ids(right)).isEmpty();
  }

  @Test
  void whatOthersWroteIntoThePrimaryFollowsWithTheNextComparison() {
    put(both, "a");
    put(left, "foreign");
    until("it has come over", () -> ids(right).equals(List.of("a", "foreign")));
  }

  @Test
  void aSecondaryThatDoesNotAnswerIsWrittenToAgain() {
    fault = Optional.of(new CompletableFuture<>());
    put(both, "a");
    put(both, "b");
    time.runFor(LIMIT.multipliedBy(2));
    assertThat(ids(right)).isEmpty();

    fault = Optional.empty();
    put(both, "c");

    assertThat(ids(right)).containsExactly("a", "b", "c");
  }

  @Test
  void aDeletionSucceedsThoughTheSecondaryDoesNotAnswer() {
    put(both, "a");
    fault = Optional.of(new CompletableFuture<>());

    CompletionStage<Void> deletion = client.on(() -> both.delete(KEY));
    time.runFor(LIMIT.multipliedBy(2));

    assertThat(deletion).isCompleted();
    assertThat(ids(both)).isEmpty();
  }

  @Test
  void whatChangesDuringAMirroredWriteFollowsAtOnce() {
    CompletableFuture<Void> slow = new CompletableFuture<>();
    fault = Optional.of(slow);
    put(both, "a");
    fault = Optional.empty();
    put(both, "b");
    assertThat(ids(right)).isEmpty();

    client.on(() -> slow.complete(null));

    assertThat(ids(right)).containsExactly("a", "b");
  }

  @Test
  void aSwitchThatFailsChangesNothingAndCanBeRepeated() {
    put(both, "a");
    fault = Optional.of(CompletableFuture.failedFuture(new IllegalStateException("unreachable")));
    MultiKvStore.Settings right = new MultiKvStore.Settings("right", true, LIMIT);
    assertThat(client.on(() -> both.use(right)).toCompletableFuture()).isCompletedExceptionally();
    assertThat(both.settings().primary()).isEqualTo("left");

    fault = Optional.empty();
    use("right", true);

    assertThat(both.settings().primary()).isEqualTo("right");
  }

  @Test
  void aSwitchBringsTheValueAlongAndMovesTheWatches() {
    use("left", false);
    put(both, "a");
    List<Integer> told = new ArrayList<>();
    client.on(() -> both.watch(KEY, ring -> told.add(ring.instances().size())));
    use("right", false);
    assertThat(ids(right)).containsExactly("a");
    put(right, "b");
    assertThat(told).startsWith(1).endsWith(2);
    put(left, "unseen");
    put(left, "unseen-too");
    assertThat(ids(both)).containsExactly("a", "b");
    assertThat(told).endsWith(2);
  }

  @Test
  void switchedBackNothingIsLost() {
    put(both, "a");
    use("right", true);
    put(both, "b");
    use("left", true);
    put(both, "c");
    assertThat(ids(left)).containsExactly("a", "b", "c");
    assertThat(ids(right)).containsExactly("a", "b", "c");
  }
}
