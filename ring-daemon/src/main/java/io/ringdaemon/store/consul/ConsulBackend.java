package io.ringdaemon.store.consul;

import io.ringdaemon.kv.Hashes;
import io.ringdaemon.store.Backend;
import io.ringdaemon.store.StoreException;
import io.ringdaemon.store.Stored;
import io.ringdaemon.store.consul.ConsulHttp.ConsulResponse;
import io.ringdaemon.text.Failures;
import io.ringdaemon.time.World;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.StreamSupport;
import tools.jackson.databind.JsonNode;

/**
 * Stores values in Consul. A write succeeds only if the key's <i>modify index</i> is still the one
 * that was read. Consul doesn't return the new index, so each write is followed by a read.
 *
 * <p><b>Threading:</b> any thread. <b>Bounds:</b> every request has the configured deadline.
 */
public final class ConsulBackend implements Backend {
  /** Consul's default. */
  private static final int MAX_BYTES = 512 << 10;

  private final World world;
  private final ConsulConfig config;
  private final ConsulHttp http;

  /** By key. Kept when a watch ends, so that a new one can't exceed the limit. */
  private final Map<String, PollLimit> limits = new ConcurrentHashMap<>();

  /**
   * Connects at the first request. Fails with {@link IllegalArgumentException} on bad certificates.
   */
  public ConsulBackend(World world, ConsulConfig config) {
    this.world = world;
    this.config = config;
    this.http = new ConsulHttp(config);
  }

  ConsulHttp http() {
    return http;
  }

  @Override
  public String name() {
    return config.toString();
  }

  @Override
  public String kind() {
    return "consul";
  }

  @Override
  public int largestValue() {
    return MAX_BYTES;
  }

  @Override
  public CompletionStage<Stored> read(String key) {
    return read(key, config.consistentReads());
  }

  @Override
  public CompletionStage<Stored> readConfirmed(String key) {
    return read(key, true);
  }

  private CompletionStage<Stored> read(String key, boolean consistent) {
    return http.get(ConsulHttp.keyPath(key) + (consistent ? "?consistent" : ""))
        .thenApply(answer -> Entry.of(answer).stored());
  }

  @Override
  public CompletionStage<Boolean> hasRevision(String key, long revision) {
    return ConsulTransaction.hasRevision(http, key, revision);
  }

  @Override
  public CompletionStage<Map<String, Stored>> readTogether(List<String> keys) {
    return ConsulTransaction.read(http, keys);
  }

  @Override
  public CompletionStage<WriteResult> write(String key, byte[] value, long revision) {
    return http.put(ConsulHttp.keyPath(key) + "?cas=" + revision, value)
        .thenCompose(
            answer -> readAfterWrite(key).thenApply(now -> new WriteResult(answer.isTrue(), now)));
  }

  /** If this read is refused, the caller must not conclude that the write was. */
  private CompletionStage<Stored> readAfterWrite(String key) {
    return read(key)
        .exceptionally(failure -> {
          throw new StoreException(
              StoreException.Reason.UNREACHABLE, Failures.message(failure), failure);
        });
  }

  @Override
  public CompletionStage<Stored> delete(String key) {
    return http.delete(ConsulHttp.keyPath(key)).thenCompose(done -> read(key));
  }

  @Override
  public CompletionStage<List<String>> list(String prefix) {
    return http.get(ConsulHttp.keyPath(prefix) + "?keys")
        .thenApply(answer ->
            answer.found()
                ? StreamSupport.stream(Entry.json(answer).spliterator(), false)
                    .map(JsonNode::asString)
                    .sorted()
                    .toList()
                : List.of());
  }

  /** Consul's index forgets a deletion after a while, so the names count too. */
  @Override
  public CompletionStage<Long> stamp(String prefix) {
    return http.get(ConsulHttp.keyPath(prefix) + "?keys")
        .thenApply(answer -> Hashes.mixed(answer.index()) + answer.body().hashCode());
  }

  @Override
  public CompletionStage<Contents> readAll(String prefix) {
    return http.get(
            ConsulHttp.keyPath(prefix)
                + "?recurse"
                + (config.consistentReads() ? "&consistent" : ""))
        .thenApply(Entry::contents);
  }

  @Override
  public Following follow(String key, long asOf, Follower<Stored> follower) {
    String path = ConsulHttp.keyPath(key) + "?";
    return poll(key, path, asOf, follower, answer -> Entry.of(answer).stored());
  }

  /** Each answer has all keys below the prefix: Consul doesn't tell which ones changed. */
  @Override
  public Following followAll(String prefix, long asOf, Follower<Contents> follower) {
    String path = ConsulHttp.keyPath(prefix) + "?recurse&";
    return poll(prefix, path, asOf, follower, Entry::contents);
  }

  private <S> Following poll(
      String key,
      String path,
      long asOf,
      Follower<S> follower,
      Function<ConsulResponse, S> conversion) {
    PollLimit limit =
        limits.computeIfAbsent(key, name -> new PollLimit(config.watchRate(), world.nanoTime()));
    BlockingQuery<S> query =
        new BlockingQuery<>(
            world, http, path, limit, asOf, new BlockingQuery.Reader<>(conversion, follower));
    world.loop().execute(query::ask);
    return query;
  }

  @Override
  public void renewCredentials(String token) {
    http.renewCredentials(token);
  }

  @Override
  public void close() {
    http.close();
  }
}
