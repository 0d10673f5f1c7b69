package io.ringdaemon.store;

import io.ringdaemon.kv.Hashes;
import io.ringdaemon.time.VirtualTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** A backend in virtual time that can be down, or deaf: it answers, but its watches are silent. */
public final class MemoryBackend implements Backend {
  /** One key, or all that begin with it. */
  private record Watching(
      String key, boolean all, BiConsumer<String, Stored> changed, Follower<?> follower) {
    private boolean covers(String other) {
      return all ? other.startsWith(key) : other.equals(key);
    }
  }

  private static final Duration WAY = Duration.ofMillis(1);

  private final VirtualTime time;
  private final TreeMap<String, Stored> values = new TreeMap<>();
  private final List<Watching> watches = new ArrayList<>();
  final List<Long> requests = new ArrayList<>();
  boolean down;
  boolean deaf;
  boolean losesAnswers; // requests take effect, and then time out
  boolean refusesWrites;
  StoreException.Reason refusal = StoreException.Reason.REFUSED;
  Duration answerDelay = WAY;
  Duration watchDelay = WAY;

  /** How much longer than others a request takes that is being sent now. */
  Supplier<Duration> distance = () -> Duration.ZERO;

  long revision = 1;
  public int writes;
  int largestRead;

  /** Including those that another write has overtaken. */
  int attempts;

  public int largestValue = 1 << 20;

  /** A limit that its operator has set, and that clients don't know. */
  public int configuredLimit = Integer.MAX_VALUE;

  public MemoryBackend(VirtualTime time) {
    this.time = time;
  }

  void fail() {
    down = true;
    List<Watching> open = List.copyOf(watches);
    watches.clear();
    open.forEach(one -> one.follower.failed(new IllegalStateException("the line broke")));
  }

  /** Its watches have ended, and nobody was told. */
  void loseWatches() {
    watches.clear();
  }

  int watches() {
    return watches.size();
  }

  /** Another one takes its place, that has nothing but as many revisions behind it. */
  void replaceByAnEmptyOne() {
    fail();
    values.clear();
    down = false;
  }

  /** Returns a task that restores the present keys, with their revisions, and raises its own. */
  Runnable backup() {
    Map<String, Stored> saved = new HashMap<>(values);
    return () -> {
      replaceByAnEmptyOne();
      values.putAll(saved);
      revision += 1000;
    };
  }

  private <T> CompletionStage<T> answer(Supplier<T> request) {
    requests.add(time.nanoTime());
    CompletableFuture<T> answer = new CompletableFuture<>();
    time.after(
        WAY.plus(distance.get()),
        () -> {
          if (down) {
            answer.completeExceptionally(
                new StoreException(StoreException.Reason.UNREACHABLE, "it is down"));
          } else {
            T now = request.get();
            if (losesAnswers) {
              time.after(
                  Duration.ofSeconds(2),
                  () ->
                      answer.completeExceptionally(
                          new StoreException(StoreException.Reason.UNREACHABLE, "no answer")));
            } else {
              time.after(answerDelay, () -> answer.complete(now));
            }
          }
        });
    return answer;
  }

  private Stored now(String key) {
    Stored held = values.get(key);
    return held == null
        ? Stored.absent(revision)
        : Stored.value(held.bytes().orElseThrow(), held.revision(), revision);
  }

  private void tell(String key, Stored now) {
    if (!deaf) {
      watches.stream()
          .filter(one -> one.covers(key))
          .forEach(one -> time.after(watchDelay, () -> one.changed.accept(key, now)));
    }
  }

  @Override
  public String name() {
    return "memory";
  }

  @Override
  public String kind() {
    return "memory";
  }

  @Override
  public int largestValue() {
    return largestValue;
  }

  @Override
  public CompletionStage<Stored> read(String key) {
    largestRead = Math.max(largestRead, now(key).bytes().map(it -> it.length).orElse(0));
    return answer(() -> now(key));
  }

  @Override
  public CompletionStage<Boolean> hasRevision(String key, long expected) {
    return answer(() -> now(key).revision() == expected);
  }

  @Override
  public CompletionStage<Map<String, Stored>> readTogether(List<String> keys) {
    return answer(() ->
        keys.stream().filter(values::containsKey).collect(Collectors.toMap(key -> key, this::now)));
  }

  @Override
  public CompletionStage<WriteResult> write(String key, byte[] value, long expected) {
    attempts++;
    if (value.length > configuredLimit) {
      return CompletableFuture.failedFuture(
          new StoreException(StoreException.Reason.TOO_LARGE, "it is too large"));
    }
    if (refusesWrites) {
      return CompletableFuture.failedFuture(
          new StoreException(refusal, "writing is not permitted"));
    }
    return answer(() -> {
      Stored held = now(key);
      if (held.revision() != expected) {
        return new WriteResult(false, held);
      }
      writes++;
      revision++;
      Stored written = Stored.value(value, revision, revision);
      values.put(key, written);
      tell(key, written);
      return new WriteResult(true, written);
    });
  }

  @Override
  public CompletionStage<Stored> delete(String key) {
    return answer(() -> {
      revision++;
      values.remove(key);
      Stored gone = Stored.absent(revision);
      tell(key, gone);
      return gone;
    });
  }

  @Override
  public CompletionStage<List<String>> list(String prefix) {
    return answer(() -> values.keySet().stream().filter(key -> key.startsWith(prefix)).toList());
  }

  @Override
  public CompletionStage<Long> stamp(String prefix) {
    return answer(() ->
        values.entrySet().stream()
            .filter(it -> it.getKey().startsWith(prefix))
            .mapToLong(it -> Hashes.mixed(it.getValue().revision()))
            .sum());
  }

  @Override
  public CompletionStage<Contents> readAll(String prefix) {
    return answer(() -> {
      Map<String, Stored> found = new HashMap<>(values);
      found.keySet().removeIf(key -> !key.startsWith(prefix));
      return new Contents(found, true, revision);
    });
  }

  @Override
  public Following followAll(String prefix, long asOf, Follower<Contents> follower) {
    Watching watching =
        new Watching(
            prefix,
            true,
            (key, now) -> follower.changed(new Contents(Map.of(key, now), false, now.asOf())),
            follower);
    watches.add(watching);
    values.forEach((key, now) -> {
      if (!deaf && watching.covers(key) && now.revision() > asOf) {
        time.after(WAY, () -> watching.changed.accept(key, now));
      }
    });
    return () -> watches.remove(watching);
  }

  @Override
  public Following follow(String key, long asOf, Follower<Stored> follower) {
    Watching watching = new Watching(key, false, (same, now) -> follower.changed(now), follower);
    watches.add(watching);
    Stored now = now(key);
    if (!deaf && now.bytes().isPresent() && now.revision() > asOf) {
      time.after(WAY, () -> follower.changed(now));
    }
    return () -> watches.remove(watching);
  }

  @Override
  public void renewCredentials(String secret) {
    throw new UnsupportedOperationException();
  }

  @Override
  public void close() {}
}
