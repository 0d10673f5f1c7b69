package io.ringdaemon.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringdaemon.Sample;
import io.ringdaemon.command.Request;
import io.ringdaemon.command.Result;
import io.ringdaemon.internal.UnknownOutcomeException;
import io.ringdaemon.kv.Key;
import io.ringdaemon.lock.LockClients;
import io.ringdaemon.lock.LockCommand;
import io.ringdaemon.lock.LockContext;
import io.ringdaemon.lock.LockKeeper;
import io.ringdaemon.lock.LockResult;
import io.ringdaemon.lock.LockTable;
import io.ringdaemon.lock.LockTableCodec;
import io.ringdaemon.lock.Operation;
import io.ringdaemon.lock.SavedLocks;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.ring.RingOptions;
import io.ringdaemon.table.NoDisk;
import io.ringdaemon.table.TableStore;
import io.ringdaemon.time.VirtualTime;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Clients compete for locks kept in etcd or Consul, while nodes lose the store or are frozen. */
class StoredLocksTest {
  private static final int OPERATIONS = 2_500;
  private static final int NODES = 4;
  private static final Duration LIMIT = Duration.ofMinutes(1);
  private static final Key<LockTable> KEY = new Key<>("locks", LockTableCodec.INSTANCE);

  static LongStream seeds() {
    String replay = System.getProperty("seed");
    return replay == null ? Sample.seeds(0, 4) : LongStream.of(Long.parseLong(replay));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  @Tag("slow")
  void atMostOneSessionHoldsAKeyAlsoDuringPartitions(long seed) {
    VirtualTime time = new VirtualTime(seed);
    SplittableRandom chance = new SplittableRandom(seed);
    MemoryBackend backend = new MemoryBackend(time);
    List<Node> nodes = new ArrayList<>();
    for (int i = 0; i < NODES; i++) {
      nodes.add(new Node(time, new Line(time, backend), "node-" + i));
    }
    List<String> history = new ArrayList<>();
    LockClients clients =
        new LockClients(2 * NODES, chance, time::nanoTime, text -> history.add(text), false);
    for (int i = 0; i < OPERATIONS; i++) {
      Node faulty = nodes.get(chance.nextInt(NODES));
      switch (chance.nextInt(100)) {
        case 0, 1 -> faulty.line.cut();
        case 2, 3, 4 -> faulty.line.mend();
        case 5 -> faulty.loop.freeze(Duration.ofMillis(chance.nextInt(20_000)));
        default -> {}
      }
      int client = chance.nextInt(2 * NODES);
      Node node = nodes.get(client % NODES);
      clients.act(
          client,
          "",
          command ->
              CompletableFuture.supplyAsync(
                      () ->
                          node.keeper.execute(
                              new Request<>(
                                  "request-" + history.size(), command, 0, List.of(), "")),
                      node.loop)
                  .thenCompose(result -> result));
      time.runFor(Duration.ofMillis(chance.nextInt(200)));
    }
    assertThat(clients.grants()).as("locks were granted").isGreaterThan(50);
  }

  @ParameterizedTest
  @CsvSource({"DELETE, SET", "DELETE_TREE, SET", "SET, DELETE", "CAS, DELETE"})
  void aWriteWhoseAnswerIsLostIsNeitherRepeatedNorRefused(
      Operation.Verb verb, Operation.Verb opposite) {
    VirtualTime time = new VirtualTime(1);
    MemoryBackend backend = new MemoryBackend(time);
    Node one = new Node(time, new Line(time, backend), "one");
    Node two = new Node(time, new Line(time, backend), "two");
    var first = one.change(opposite);
    time.runUntil(LIMIT, first::isDone);
    int before = backend.writes;

    backend.losesAnswers = true;
    var unanswered = one.change(verb);
    time.runUntil(LIMIT, () -> backend.writes > before);
    backend.losesAnswers = false;
    var later = two.change(opposite);
    time.runFor(LIMIT);

    assertThat(later).isCompleted();
    assertThat(backend.writes).isEqualTo(before + 2);
    assertThatThrownBy(() -> unanswered.getNow(null))
        .hasCauseInstanceOf(UnknownOutcomeException.class);
  }

  @Test
  void aWriteThatNeverArrivedIsSentAgain() {
    VirtualTime time = new VirtualTime(1);
    MemoryBackend backend = new MemoryBackend(time);
    Node one = new Node(time, new Line(time, backend), "one");
    time.runFor(Duration.ofSeconds(1));

    one.line.cut();
    var write = one.change(Operation.Verb.CAS);
    time.runFor(Duration.ofSeconds(3));
    one.line.mend();
    time.runUntil(LIMIT, write::isDone);

    assertThat(write.join().effect().orElseThrow().done()).isTrue();
    assertThat(backend.writes).isEqualTo(1);
  }

  private static final class Node {
    private final VirtualTime.Node loop;
    private final Line line;
    private LockKeeper keeper;

    private Node(VirtualTime time, Line line, String name) {
      this.loop = time.node();
      this.line = line;
      Ring nobody =
          Ring.of(
              new RingOptions("test", 3, false, Duration.ofMinutes(1)),
              "0",
              Instant.EPOCH,
              List.of());
      loop.enter(() -> {
        var store =
            new RemoteKvStore(loop.world(), line, RemoteKvStore.Settings.DEFAULTS, Metrics.noop());
        keeper =
            new LockKeeper(
                new LockContext(
                    loop.world(),
                    new TableStore.Values(store, store),
                    KEY,
                    new NodeLife(name, 1),
                    1 << 20,
                    new NoDisk<>(LockTable.EMPTY),
                    SavedLocks.NONE,
                    Optional.empty()),
                () -> nobody,
                Optional::empty);
      });
    }

    private CompletableFuture<Result<LockResult>> change(Operation.Verb verb) {
      LockCommand command = new LockCommand.Transaction(List.of(Operation.of(verb, "key")));
      return CompletableFuture.supplyAsync(
              () -> keeper.execute(new Request<>("id", command, 0, List.of(), "")), loop)
          .thenCompose(result -> result);
    }
  }

  /** A node's connection to the store. While it is cut, questions or answers are lost. */
  private static final class Line implements Backend {
    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    private final VirtualTime time;
    private final Backend backend;
    private final Map<Follower<?>, Following> followers = new HashMap<>();
    private boolean cut;

    private Line(VirtualTime time, Backend backend) {
      this.time = time;
      this.backend = backend;
    }

    void cut() {
      cut = true;
    }

    void mend() {
      cut = false;
    }

    private static StoreException lost() {
      return new StoreException(StoreException.Reason.UNREACHABLE, "no answer");
    }

    private <T> CompletionStage<T> ask(Supplier<CompletionStage<T>> question) {
      CompletableFuture<T> answer = new CompletableFuture<>();
      time.after(TIMEOUT, () -> answer.completeExceptionally(lost()));
      if (!cut) {
        question
            .get()
            .thenAccept(found -> {
              if (!cut) {
                answer.complete(found);
              }
            });
      }
      return answer;
    }

    private Following follow(Follower<Stored> follower, Supplier<Following> begin) {
      followers.put(follower, cut ? () -> {} : begin.get());
      time.after(TIMEOUT, () -> check(follower));
      return () -> {
        Following following = followers.remove(follower);
        if (following != null) {
          following.cancel();
        }
      };
    }

    private void check(Follower<Stored> follower) {
      Following following = followers.get(follower);
      if (following != null && cut) {
        followers.remove(follower);
        following.cancel();
        follower.failed(lost());
      } else if (following != null) {
        time.after(TIMEOUT, () -> check(follower));
      }
    }

    @Override
    public String name() {
      return backend.name();
    }

    @Override
    public String kind() {
      return backend.kind();
    }

    @Override
    public int largestValue() {
      return backend.largestValue();
    }

    @Override
    public CompletionStage<Stored> read(String key) {
      return ask(() -> backend.read(key));
    }

    @Override
    public CompletionStage<Map<String, Stored>> readTogether(List<String> keys) {
      return ask(() -> backend.readTogether(keys));
    }

    @Override
    public CompletionStage<WriteResult> write(String key, byte[] value, long revision) {
      return ask(() -> backend.write(key, value, revision));
    }

    @Override
    public CompletionStage<Stored> delete(String key) {
      return ask(() -> backend.delete(key));
    }

    @Override
    public CompletionStage<List<String>> list(String prefix) {
      return ask(() -> backend.list(prefix));
    }

    @Override
    public CompletionStage<Long> stamp(String prefix) {
      return ask(() -> backend.stamp(prefix));
    }

    @Override
    public CompletionStage<Contents> readAll(String prefix) {
      return ask(() -> backend.readAll(prefix));
    }

    @Override
    public Following follow(String key, long asOf, Follower<Stored> follower) {
      Follower<Stored> behindTheLine =
          new Follower<>() {
            @Override
            public void changed(Stored now) {
              if (!cut) {
                follower.changed(now);
              }
            }

            @Override
            public void failed(Throwable why) {
              follower.failed(why);
            }
          };
      return follow(follower, () -> backend.follow(key, asOf, behindTheLine));
    }

    @Override
    public Following followAll(String prefix, long asOf, Follower<Contents> follower) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void renewCredentials(String secret) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void close() {}
  }
}
