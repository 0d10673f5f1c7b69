package io.ringdaemon.command;

import io.ringdaemon.collect.BoundedMap;
import java.time.Duration;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.ToLongFunction;

/**
 * Results of recent commands, kept for {@link #RETENTION} so that a retry isn't executed again.
 * <b>Bounds:</b> a number of results and {@link #MAX_BYTES}; the oldest are dropped first. Confined
 * to the loop.
 */
public final class RecentResults<C extends Command, T> {
  public static final Duration RETENTION = Duration.ofSeconds(60);
  static final long MAX_BYTES = 16 << 20;

  /** The approximate memory of a result without its effect. */
  private static final int BASE_BYTES = 300;

  private record Entry<C, T>(C command, Result<T> result, long at, long bytes) {}

  private final int most;
  private final ToLongFunction<T> memory;
  private final Map<String, Entry<C, T>> byId = new LinkedHashMap<>();

  /** The dropped commands that aren't repeatable, and when they were executed. */
  private final Map<String, Long> dropped;

  private long bytes;
  private long evicted;

  public RecentResults(int most, ToLongFunction<T> memory) {
    this.most = most;
    this.dropped = BoundedMap.fifo(most);
    this.memory = memory;
  }

  /** The result of the request with this id. If the id was used for another command: a refusal. */
  public Optional<Result<T>> find(String id, C command, long now) {
    expire(now);
    Long executedAt = dropped.get(id);
    if (executedAt != null && now - executedAt < RETENTION.toNanos()) {
      return Optional.of(Result.unknown("", "the leader no longer has its result"));
    }
    return Optional.ofNullable(byId.get(id))
        .map(entry ->
            entry.command.equals(command)
                ? entry.result
                : Result.refused(
                    entry.result.version(),
                    "this key was used for another change in the last minute"));
  }

  /** Stores a result, unless the outcome is unknown and a retry may be executed. */
  public void add(String id, C command, Result<T> result, long now) {
    expire(now);
    if (result.outcome() == Result.Outcome.UNANSWERED && command.isRepeatable()) {
      return;
    }
    Entry<C, T> entry = new Entry<>(command, result, now, command.memory() + size(result));
    Entry<C, T> previous = byId.put(id, entry);
    bytes += entry.bytes - (previous == null ? 0 : previous.bytes);
    Iterator<Map.Entry<String, Entry<C, T>>> oldest = byId.entrySet().iterator();
    while (byId.size() > most || bytes > MAX_BYTES) {
      Map.Entry<String, Entry<C, T>> next = oldest.next();
      bytes -= next.getValue().bytes;
      if (!next.getValue().command.isRepeatable()) {
        dropped.put(next.getKey(), next.getValue().at);
      }
      oldest.remove();
      evicted++;
    }
  }

  boolean isEmpty() {
    return byId.isEmpty();
  }

  void expire(long now) {
    Iterator<Entry<C, T>> oldest = byId.values().iterator();
    while (oldest.hasNext()) {
      Entry<C, T> entry = oldest.next();
      if (now - entry.at < RETENTION.toNanos()) {
        return;
      }
      bytes -= entry.bytes;
      oldest.remove();
    }
  }

  long size(Result<T> result) {
    return BASE_BYTES + result.effect().map(memory::applyAsLong).orElse(0L);
  }

  long evicted() {
    return evicted;
  }
}
