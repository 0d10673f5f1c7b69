package io.ringdaemon.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.KvStoreContract;
import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.RingCodec;
import io.ringdaemon.table.StoredMap;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** What {@link RemoteKvStore} promises beyond a {@link io.ringdaemon.kv.KvStore}: its maps. */
public abstract class RemoteStoreContract extends KvStoreContract {
  private static final String PREFIX = "numbers/";

  /** Numbers in decimal. */
  private static final class Numbers implements StoredMap.ValueCodec<Integer> {
    @Override
    public byte[] encode(Integer value) {
      return value.toString().getBytes(StandardCharsets.UTF_8);
    }

    @Override
    public Integer decode(byte[] bytes) {
      try {
        return Integer.valueOf(new String(bytes, StandardCharsets.UTF_8));
      } catch (NumberFormatException none) {
        throw new MalformedValueException("not a number", none);
      }
    }
  }

  /** A client's map, and what its watcher was told. */
  final class Follower {
    final Client client;
    final StoredMap<Integer> map;
    private final Map<String, Integer> told = new TreeMap<>();

    Follower(String name) {
      client = client(name);
      map = on(client, () -> ((RemoteKvStore) client.store()).map(PREFIX, new Numbers(), 100_000));
      on(
          client,
          () ->
              map.watch(changes ->
                  changes.forEach((key, value) ->
                      value.ifPresentOrElse(it -> told.put(key, it), () -> told.remove(key)))));
    }

    CompletableFuture<Optional<Integer>> add(String name, int number) {
      return on(
          client,
          () ->
              map.change(name, value -> Optional.of(value.orElse(0) + number))
                  .toCompletableFuture());
    }

    Map<String, Integer> seen() {
      return on(client, this::entries);
    }

    /** On the loop. */
    private Map<String, Integer> entries() {
      Map<String, Integer> all = new TreeMap<>();
      map.forEach(all::put);
      assertThat(told).isEqualTo(all);
      return all;
    }
  }

  <T> T done(CompletableFuture<T> answer) {
    until("the store has answered", answer::isDone);
    return answer.join();
  }

  @Test
  void entriesOfAMapAreChangedIndependently() {
    Follower one = new Follower("one");
    Follower two = new Follower("two");
    for (int i = 0; i < 10; i++) {
      // Neither has seen what the other writes at the same time.
      List<CompletableFuture<?>> changes = new ArrayList<>();
      changes.add(one.add("both", 1));
      changes.add(two.add("both", 1));
      changes.add(one.add("one", 1));
      changes.add(two.add("two", 1));
      changes.forEach(this::done);
    }
    Map<String, Integer> all = Map.of("both", 20, "one", 10, "two", 10);
    until("both see all", () -> one.seen().equals(all) && two.seen().equals(all));
    // Checked as the removal completes: a watch that lags may bring the entry back for a moment.
    CompletableFuture<Map<String, Integer>> left =
        on(
            one.client,
            () -> one.map.remove("one").thenApply(gone -> one.entries()).toCompletableFuture());
    assertThat(done(left)).hasSize(2);
    until("the other sees the removal", () -> two.seen().size() == 2);
    Follower late = new Follower("late");
    until("a new client reads all", () -> late.seen().equals(one.seen()));
  }

  @Test
  void valuesOfOthersAreReportedAndNotOverwritten() {
    Follower one = new Follower("one");
    done(
        on(
            one.client,
            () ->
                one.client
                    .store()
                    .cas(
                        new Key<>(PREFIX + "ring", RingCodec.INSTANCE),
                        ring -> ring.with(InstanceDesc.of("a", "a:1", "").withTimestamp(1, 1)))
                    .toCompletableFuture()));
    until("it is reported", () -> one.map.trouble().isPresent());
    CompletableFuture<?> refused = one.add("ring", 1);
    until("the change fails", refused::isDone);
    assertThatThrownBy(refused::join).hasMessageContaining("numbers/ring can't be read");
    assertThat(done(one.add("other", 1))).contains(1);
    assertThat(one.seen()).containsOnlyKeys("other");
  }
}
