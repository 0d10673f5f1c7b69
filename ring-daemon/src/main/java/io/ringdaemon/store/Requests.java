package io.ringdaemon.store;

import io.ringdaemon.metrics.Latency;
import io.ringdaemon.store.Backend.WriteResult;
import io.ringdaemon.table.internal.TableBackend.Transaction;
import io.ringdaemon.time.World;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;

/** Sends requests to the backend, measures them, and returns the answers on the loop. */
final class Requests {
  private record Kind(LongAdder sent, LongAdder failed, Latency took, Latency tookToFail) {
    static Kind of(StoreMetrics metrics, String operation) {
      return new Kind(
          metrics.requests(operation),
          metrics.errors(operation),
          metrics.latency(operation, "ok"),
          metrics.latency(operation, "failed"));
    }
  }

  private final World world;
  private final Backend backend;
  private final Kind read;
  private final Kind readAll;
  private final Kind write;
  private final Kind delete;
  private final Kind list;

  Requests(World world, Backend backend, StoreMetrics metrics) {
    this.world = world;
    this.backend = backend;
    read = Kind.of(metrics, "read");
    readAll = Kind.of(metrics, "read_all");
    write = Kind.of(metrics, "write");
    delete = Kind.of(metrics, "delete");
    list = Kind.of(metrics, "list");
  }

  CompletionStage<Stored> read(String key) {
    return send(read, () -> backend.read(key));
  }

  CompletionStage<Boolean> hasRevision(String key, long revision) {
    return send(read, () -> backend.hasRevision(key, revision));
  }

  CompletionStage<Stored> readConfirmed(String key) {
    return send(read, () -> backend.readConfirmed(key));
  }

  CompletionStage<Backend.Contents> readAll(String prefix) {
    return send(readAll, () -> backend.readAll(prefix));
  }

  CompletionStage<Map<String, Stored>> readTogether(List<String> keys) {
    return send(readAll, () -> backend.readTogether(keys));
  }

  CompletionStage<Long> commit(StoreLock lock, Transaction transaction) {
    return send(write, () -> lock.commit(transaction));
  }

  CompletionStage<WriteResult> write(String key, byte[] value, long revision) {
    return send(write, () -> backend.write(key, value, revision));
  }

  CompletionStage<Stored> delete(String key) {
    return send(delete, () -> backend.delete(key));
  }

  CompletionStage<List<String>> list(String prefix) {
    return send(list, () -> backend.list(prefix));
  }

  CompletionStage<Long> stamp(String prefix) {
    return send(list, () -> backend.stamp(prefix));
  }

  private <T> CompletionStage<T> send(Kind kind, Supplier<CompletionStage<T>> request) {
    CompletableFuture<T> answer = new CompletableFuture<>();
    long startedAt = world.nanoTime();
    kind.sent.increment();
    CompletionStage<T> sent;
    try {
      sent = request.get();
    } catch (RuntimeException refused) {
      sent = CompletableFuture.failedFuture(refused);
    }
    var _ =
        sent.whenComplete((value, failure) ->
            world
                .loop()
                .execute(() -> {
                  long took = world.nanoTime() - startedAt;
                  if (failure == null) {
                    kind.took.record(took);
                    answer.complete(value);
                  } else {
                    kind.failed.increment();
                    kind.tookToFail.record(took);
                    answer.completeExceptionally(StoreException.of(failure));
                  }
                }));
    return answer;
  }
}
