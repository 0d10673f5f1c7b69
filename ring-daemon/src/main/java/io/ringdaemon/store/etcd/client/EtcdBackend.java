package io.ringdaemon.store.etcd.client;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.Watch;
import io.etcd.jetcd.kv.GetResponse;
import io.etcd.jetcd.kv.TxnResponse;
import io.etcd.jetcd.op.Cmp;
import io.etcd.jetcd.op.CmpTarget;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.DeleteOption;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.OptionsUtil;
import io.etcd.jetcd.options.PutOption;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.watch.WatchEvent;
import io.etcd.jetcd.watch.WatchResponse;
import io.ringdaemon.kv.Hashes;
import io.ringdaemon.store.StoreException;
import io.ringdaemon.store.StoreLock;
import io.ringdaemon.store.Stored;
import io.ringdaemon.store.etcd.ClusterTrust;
import io.ringdaemon.store.etcd.EtcdConfig;
import io.ringdaemon.store.etcd.EtcdMajority;
import io.ringdaemon.store.etcd.EtcdStore;
import io.ringdaemon.store.etcd.SpaceWatch;
import io.ringdaemon.time.World;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Stores values in etcd. A write succeeds only if the key's <i>mod revision</i> is still the one
 * that was read. (dskit compares versions. They restart when a key is deleted and created again, so
 * a slow writer may overwrite a value it never read. Both can write to the same key.)
 *
 * <p><b>Threading:</b> any thread. <b>Bounds:</b> every request has the configured deadline.
 */
public final class EtcdBackend implements EtcdStore {
  /** By default etcd accepts requests of 1.5 MiB; the rest of a request is small. */
  private static final int MAX_BYTES = (3 << 19) - 4096;

  /** How many keys a request reads. */
  private static final int PAGE = 5_000;

  /** Maximum size of all keys and values below a prefix. */
  private static final long MAX_CONTENTS = 64 << 20;

  /** As the end of a range: all keys. Appended to a key: the next possible key. */
  private static final ByteSequence FIRST_KEY = ByteSequence.from(new byte[] {0});

  private final EtcdConfig config;
  private final ClusterTrust trust;
  private final EtcdMembers members;
  private final EtcdLogin login;
  private final Client client;

  /**
   * Connects at the first request. Fails with {@link IllegalArgumentException} on bad certificates.
   */
  public EtcdBackend(EtcdConfig config, ClusterTrust trust) {
    this.config = config;
    this.trust = trust;
    this.members = new EtcdMembers(config, trust);
    this.login = new EtcdLogin(config, members);
    this.client = EtcdClient.of(config.username().isEmpty() ? members : login);
  }

  @Override
  public void renewCredentials(String password) {
    if (config.tls().isPresent()) {
      members.reconnect();
    }
    login.usePassword(password);
  }

  @Override
  public SpaceWatch watchSpace() {
    return new EtcdMetrics(config, this::address);
  }

  @Override
  public CompletionStage<EtcdMajority> majority() {
    return client
        .getClusterClient()
        .listMember()
        .thenApplyAsync(
            answer -> EtcdCensus.of(answer.getMembers(), config, address()),
            blocking -> EtcdClient.threads("etcd-census").newThread(blocking).start());
  }

  /** Of the member in use. */
  EtcdAddress address() {
    return members.address();
  }

  @Override
  public StoreLock lock(World world, String prefix, String candidate) {
    return new EtcdLock(world, this, prefix, candidate);
  }

  EtcdConfig config() {
    return config;
  }

  Client client() {
    return client;
  }

  @Override
  public String name() {
    return config.toString();
  }

  @Override
  public String kind() {
    return "etcd";
  }

  @Override
  public int largestValue() {
    return MAX_BYTES;
  }

  @Override
  public CompletionStage<Stored> read(String key) {
    return convert(client.getKVClient().get(EtcdClient.bytes(key)), EtcdBackend::stored);
  }

  @Override
  public CompletionStage<Boolean> hasRevision(String key, long revision) {
    return convert(
        client
            .getKVClient()
            .get(EtcdClient.bytes(key), GetOption.builder().withKeysOnly(true).build()),
        answer -> stored(answer).revision() == revision);
  }

  @Override
  public CompletionStage<Map<String, Stored>> readTogether(List<String> keys) {
    Op[] reads =
        keys.stream()
            .map(key -> Op.get(EtcdClient.bytes(key), GetOption.DEFAULT))
            .toArray(Op[]::new);
    return convert(
        client.getKVClient().txn().Then(reads).commit(),
        answer ->
            answer.getGetResponses().stream()
                .flatMap(found -> found.getKvs().stream())
                .collect(
                    Collectors.toMap(
                        found -> found.getKey().toString(StandardCharsets.UTF_8),
                        found -> stored(List.of(found), answer.getHeader().getRevision()))));
  }

  @Override
  public CompletionStage<WriteResult> write(String key, byte[] value, long revision) {
    ByteSequence name = EtcdClient.bytes(key);
    return convert(
        client
            .getKVClient()
            .txn()
            .If(new Cmp(name, Cmp.Op.EQUAL, CmpTarget.modRevision(revision)))
            .Then(Op.put(name, ByteSequence.from(value), PutOption.DEFAULT))
            .Else(Op.get(name, GetOption.DEFAULT))
            .commit(),
        answer -> outcome(answer, value));
  }

  private static WriteResult outcome(TxnResponse answer, byte[] value) {
    long revision = answer.getHeader().getRevision();
    return answer.isSucceeded()
        ? new WriteResult(true, Stored.value(value, revision, revision))
        : new WriteResult(false, stored(answer.getGetResponses().getFirst().getKvs(), revision));
  }

  private static Stored stored(GetResponse answer) {
    return stored(answer.getKvs(), answer.getHeader().getRevision());
  }

  private static Stored stored(List<KeyValue> found, long asOf) {
    return found.isEmpty()
        ? Stored.absent(asOf)
        : Stored.value(
            found.getFirst().getValue().getBytes(), found.getFirst().getModRevision(), asOf);
  }

  @Override
  public CompletionStage<Stored> delete(String key) {
    return convert(
        client.getKVClient().delete(EtcdClient.bytes(key), DeleteOption.DEFAULT),
        answer -> Stored.absent(answer.getHeader().getRevision()));
  }

  @Override
  public CompletionStage<List<String>> list(String prefix) {
    ByteSequence from = prefix.isEmpty() ? FIRST_KEY : EtcdClient.bytes(prefix);
    GetOption keys =
        prefix.isEmpty()
            ? GetOption.builder().withRange(FIRST_KEY).withKeysOnly(true).build()
            : GetOption.builder().isPrefix(true).withKeysOnly(true).build();
    return convert(
        client.getKVClient().get(from, keys),
        answer ->
            answer.getKvs().stream()
                .map(found -> found.getKey().toString(StandardCharsets.UTF_8))
                .sorted()
                .toList());
  }

  @Override
  public CompletionStage<Long> stamp(String prefix) {
    GetOption keys = GetOption.builder().isPrefix(true).withKeysOnly(true).build();
    return convert(
        client.getKVClient().get(EtcdClient.bytes(prefix), keys),
        answer ->
            answer.getKvs().stream()
                .mapToLong(found -> Hashes.mixed(found.getModRevision()))
                .sum());
  }

  private <A, T> CompletionStage<T> convert(
      CompletableFuture<A> answer, Function<A, T> conversion) {
    return answer.handle((value, failure) -> {
      if (failure != null) {
        throw EtcdFailure.of(config, failure);
      }
      return conversion.apply(value);
    });
  }

  @Override
  public Following follow(String key, long asOf, Follower<Stored> follower) {
    return watch(key, false, asOf, follower, events -> stored(events.getLast()));
  }

  @Override
  public CompletionStage<Contents> readAll(String prefix) {
    return readPages(prefix, EtcdClient.bytes(prefix), new Contents(new HashMap<>(), true, 0), 0);
  }

  /** Reads the keys from {@code from} on, all at the revision of the first answer. */
  private CompletionStage<Contents> readPages(
      String prefix, ByteSequence from, Contents found, long length) {
    GetOption page =
        GetOption.builder()
            .withRange(OptionsUtil.prefixEndOf(EtcdClient.bytes(prefix)))
            .withLimit(PAGE)
            .withRevision(found.asOf())
            .build();
    return convert(client.getKVClient().get(from, page), answer -> answer)
        .thenCompose(answer -> {
          long total = length;
          for (KeyValue entry : answer.getKvs()) {
            total += entry.getKey().size() + entry.getValue().size();
            found
                .byKey()
                .put(
                    entry.getKey().toString(StandardCharsets.UTF_8),
                    stored(List.of(entry), entry.getModRevision()));
          }
          if (total > MAX_CONTENTS) {
            throw new StoreException(
                StoreException.Reason.TOO_LARGE,
                "there are more than %d MB below %s".formatted(MAX_CONTENTS >> 20, prefix));
          }
          long asOf = found.asOf() == 0 ? answer.getHeader().getRevision() : found.asOf();
          Contents all = new Contents(found.byKey(), true, asOf);
          if (!answer.isMore()) {
            return CompletableFuture.completedFuture(all);
          }
          ByteSequence last = answer.getKvs().getLast().getKey();
          return readPages(prefix, last.concat(FIRST_KEY), all, total);
        });
  }

  @Override
  public Following followAll(String prefix, long asOf, Follower<Contents> follower) {
    return watch(prefix, true, asOf, follower, EtcdBackend::contents);
  }

  private static Contents contents(List<WatchEvent> events) {
    Map<String, Stored> changed = new HashMap<>();
    for (WatchEvent event : events) {
      changed.put(event.getKeyValue().getKey().toString(StandardCharsets.UTF_8), stored(event));
    }
    long asOf = events.getLast().getKeyValue().getModRevision();
    return new Contents(changed, false, asOf);
  }

  private static Stored stored(WatchEvent event) {
    KeyValue now = event.getKeyValue();
    long revision = now.getModRevision();
    return event.getEventType() == WatchEvent.EventType.DELETE
        ? Stored.absent(revision)
        : Stored.value(now.getValue().getBytes(), revision, revision);
  }

  private <S> Following watch(
      String key,
      boolean prefix,
      long asOf,
      Follower<S> follower,
      Function<List<WatchEvent>, S> conversion) {
    WatchOption option =
        WatchOption.builder()
            .isPrefix(prefix)
            .withRevision(asOf + 1)
            .withRequireLeader(true)
            .build();
    Runnable stopListening =
        members.onMove(() -> follower.failed(new IllegalStateException("its member is silent")));
    Watch.Watcher watcher =
        client
            .getWatchClient()
            .watch(EtcdClient.bytes(key), option, new Listener<>(trust, follower, conversion));
    return () -> {
      stopListening.run();
      watcher.close();
    };
  }

  /** Reports each error, so that the key is read and watched again. */
  private record Listener<S>(
      ClusterTrust trust, Follower<S> follower, Function<List<WatchEvent>, S> conversion)
      implements Watch.Listener {
    @Override
    public void onNext(WatchResponse response) {
      List<WatchEvent> events = response.getEvents();
      Optional<String> refusal = trust.refusal(response.getHeader().getClusterId());
      if (refusal.isPresent()) {
        follower.failed(new IllegalStateException(refusal.get()));
      } else if (!events.isEmpty()) {
        follower.changed(conversion.apply(events));
      }
    }

    @Override
    public void onError(Throwable failure) {
      follower.failed(failure);
    }

    @Override
    public void onCompleted() {
      follower.failed(new IllegalStateException("the watch ended"));
    }
  }

  @Override
  public void close() {
    client.close();
    members.close();
  }
}
