package io.ringdaemon.member;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.change.Change;
import io.ringdaemon.change.Effect;
import io.ringdaemon.command.Request;
import io.ringdaemon.command.Result;
import io.ringdaemon.kv.InMemoryKvStore;
import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.kv.Mergeable;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.InstanceState;
import io.ringdaemon.model.RingCodec;
import io.ringdaemon.model.RingDesc;
import io.ringdaemon.node.Liveness;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.ring.RingOptions;
import io.ringdaemon.ring.RingWatcher;
import io.ringdaemon.time.VirtualTime;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

/** What became of a change is decided on the value that was replaced, not on an earlier one. */
class RingEditorTest {
  private static final Key<RingDesc> KEY = new Key<>("ring", RingCodec.INSTANCE);

  private final VirtualTime time = new VirtualTime(1);
  private final VirtualTime.Node node = time.node();
  private final InMemoryKvStore store = new InMemoryKvStore(node.world());
  private boolean reachesMost = true;
  private final Liveness mesh =
      new Liveness() {
        @Override
        public Report of(NodeLife name) {
          return Report.UNKNOWN;
        }

        @Override
        public boolean reachesMost() {
          return reachesMost;
        }
      };

  /** Somebody else writes first: the update is applied to the old value, then to the new one. */
  private KvStore conflicting(UnaryOperator<RingDesc> first) {
    return new KvStore() {
      @Override
      public <V extends Mergeable<V>> V get(Key<V> key) {
        return store.get(key);
      }

      @Override
      public <V extends Mergeable<V>> CompletionStage<V> cas(Key<V> key, UnaryOperator<V> update) {
        assertThat(update.apply(store.get(key))).isNotNull();
        return store.cas(KEY, first).thenCompose(done -> store.cas(key, update));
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
  }

  private Result<Effect> change(KvStore through, Change change) {
    List<Result<Effect>> results = new ArrayList<>();
    node.execute(() -> {
      var options = new RingOptions("test", 1, false, Duration.ofMinutes(1));
      var watcher = new RingWatcher(node.world(), options, store, KEY, Liveness.unknown());
      var editor =
          new RingEditor(
              node.world(),
              "self",
              through,
              KEY,
              watcher,
              watcher::ring,
              mesh,
              new Journal(Instant.EPOCH, event -> {}),
              null,
              null);
      node.after(
          Duration.ofMillis(1),
          () ->
              editor
                  .execute(new Request<>("1", change, 0, List.of(), "test"))
                  .thenAccept(results::add));
    });
    time.runFor(Duration.ofMillis(10));
    assertThat(results).hasSize(1);
    return results.get(0);
  }

  private void instances(String... ids) {
    instances(Duration.ZERO, ids);
  }

  /** Instances of other programs whose last heartbeat is so old. */
  private void instances(Duration age, String... ids) {
    node.execute(() ->
        store.cas(
            KEY,
            ring -> {
              for (String id : ids) {
                ring =
                    ring.with(
                        InstanceDesc.of(id, id + ":80", "")
                            .withState(InstanceState.ACTIVE)
                            .withTimestamp(time.now().minus(age).getEpochSecond(), 1));
              }
              return ring;
            }));
    time.runFor(Duration.ofMillis(1));
  }

  @Test
  void allOrNothingForgetsNothingWhenOneWasRemovedMeanwhile() {
    instances("a", "b");
    Result<Effect> result =
        change(conflicting(ring -> ring.without("a")), new Change.Forget(List.of("a", "b"), true));
    assertThat(result.effect().orElseThrow().forgotten()).isEmpty();
    assertThat(result.effect().orElseThrow().absent()).containsExactly("a");
    assertThat(store.get(KEY).instance("b")).isPresent();
  }

  @Test
  void instancesRemovedInTheMeantimeAreNotReportedAsForgotten() {
    instances("a", "b");
    Result<Effect> result =
        change(conflicting(ring -> ring.without("a")), new Change.Forget(List.of("a", "b"), false));
    assertThat(result.effect().orElseThrow().forgotten()).containsExactly("b");
    assertThat(result.effect().orElseThrow().absent()).containsExactly("a");
  }

  @Test
  void allUnhealthyAreForgottenWhileAnotherHeartbeatIsFresh() {
    instances(Duration.ofHours(1), "dead", "gone");
    instances("alive");
    assertThat(change(store, new Change.ForgetUnhealthy(false)).effect().orElseThrow().forgotten())
        .containsExactly("dead", "gone");
  }

  @Test
  void withoutAFreshHeartbeatAllAreForgottenByForceOnly() {
    instances(Duration.ofHours(1), "a", "b");
    Result<Effect> refused = change(store, new Change.ForgetUnhealthy(false));
    assertThat(refused.outcome()).isEqualTo(Result.Outcome.REFUSED);
    assertThat(refused.why()).contains("no instance has a fresh heartbeat", "--force");
    assertThat(change(store, new Change.ForgetUnhealthy(true)).effect().orElseThrow().forgotten())
        .containsExactly("a", "b");
  }

  @Test
  void aNodeThatIsCutOffForgetsNobodyUnlessNamed() {
    instances(Duration.ofHours(1), "a", "b");
    instances("c");
    reachesMost = false;
    assertThat(change(store, new Change.ForgetUnhealthy(true)).why()).contains("can't reach most");
    assertThat(
            change(store, new Change.Forget(List.of("a"), false))
                .effect()
                .orElseThrow()
                .forgotten())
        .containsExactly("a");
  }

  @Test
  void theFlagOfAnotherProgramsInstanceIsRefused() {
    instances("loki-1");
    Result<Effect> result = change(store, new Change.SetReadOnly("loki-1", true));
    assertThat(result.outcome()).isEqualTo(Result.Outcome.REFUSED);
    assertThat(result.why()).contains("another program");
  }
}
