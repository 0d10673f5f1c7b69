package io.ringdaemon.member;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.change.Change;
import io.ringdaemon.change.ChangeCodec;
import io.ringdaemon.change.Effect;
import io.ringdaemon.command.CommandForwarder;
import io.ringdaemon.command.Request;
import io.ringdaemon.command.Result;
import io.ringdaemon.kv.InMemoryKvStore;
import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.kv.Mergeable;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.model.RingCodec;
import io.ringdaemon.model.RingDesc;
import io.ringdaemon.node.Courier;
import io.ringdaemon.node.Liveness;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.ring.RingOptions;
import io.ringdaemon.ring.RingWatcher;
import io.ringdaemon.time.VirtualTime;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class ChangesTest {
  private static final Key<RingDesc> KEY = new Key<>("ring", RingCodec.INSTANCE);
  private static final Courier NOBODY =
      new Courier() {
        @Override
        public void send(NodeLife to, String topic, byte[] message) {}

        @Override
        public void receive(String topic, Receiver receiver) {}

        @Override
        public void stopReceiving(String topic) {}
      };

  private final VirtualTime time = new VirtualTime(1);
  private final VirtualTime.Node node = time.node();
  private final InMemoryKvStore store = new InMemoryKvStore(node.world());
  private final CompletableFuture<Void> storeAnswers = new CompletableFuture<>();
  private @Nullable CommandForwarder<Change, Effect> changes;

  private final KvStore slowStore =
      new KvStore() {
        @Override
        public <V extends Mergeable<V>> V get(Key<V> key) {
          return store.get(key);
        }

        @Override
        public <V extends Mergeable<V>> CompletionStage<V> cas(
            Key<V> key, UnaryOperator<V> update) {
          return storeAnswers.thenCompose(now -> store.cas(key, update));
        }

        @Override
        public <V extends Mergeable<V>> Watch watch(Key<V> key, Consumer<V> watcher) {
          return store.watch(key, watcher);
        }

        @Override
        public CompletionStage<Void> firstContact() {
          return store.firstContact();
        }
      };

  private void start() {
    var options = new RingOptions("test", 1, false, Duration.ofMinutes(1));
    var watcher = new RingWatcher(node.world(), options, store, KEY, Liveness.unknown());
    var editor =
        new RingEditor(
            node.world(),
            "self",
            slowStore,
            KEY,
            watcher,
            watcher::ring,
            Liveness.unknown(),
            new Journal(Instant.EPOCH, event -> {}),
            null,
            null);
    changes =
        new CommandForwarder<>(
            node.world(),
            "ring",
            new NodeLife("self", 1),
            watcher,
            Optional::empty,
            NOBODY,
            editor,
            ChangeCodec.INSTANCE,
            Effect::memory,
            Metrics.noop());
  }

  private CompletableFuture<Result<Effect>> ask() {
    CompletableFuture<Result<Effect>> answer = new CompletableFuture<>();
    Request<Change> request =
        new Request<>("1", new Change.Forget(List.of("x"), false), 0, List.of(), "test");
    node.execute(() ->
        changes
            .submit(request)
            .whenComplete((result, failure) -> {
              if (failure == null) {
                answer.complete(result);
              } else {
                answer.completeExceptionally(failure);
              }
            }));
    return answer;
  }

  @Test
  void aRetryAfterATimeoutReturnsTheResult() {
    node.execute(this::start);
    CompletableFuture<Result<Effect>> first = ask();
    time.runFor(Duration.ofSeconds(5));
    assertThat(first).isCompletedExceptionally();
    CompletableFuture<Result<Effect>> again = ask();
    time.runFor(Duration.ofSeconds(1));
    assertThat(again).isNotDone();
    node.execute(() -> storeAnswers.complete(null));
    time.runFor(Duration.ofSeconds(1));
    assertThat(again.join().outcome()).isEqualTo(Result.Outcome.DONE);
  }
}
