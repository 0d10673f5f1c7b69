package io.ringdaemon.daemon.setup;

import io.ringdaemon.daemon.config.ConfigCheck;
import io.ringdaemon.daemon.config.ConfigSources;
import io.ringdaemon.daemon.config.DaemonConfig;
import io.ringdaemon.daemon.config.ShorthandFlags;
import io.ringdaemon.daemon.config.StoreSpec;
import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.daemon.local.LogFormat;
import io.ringdaemon.daemon.local.LogLevel;
import io.ringdaemon.daemon.local.LogSetup;
import io.ringdaemon.daemon.local.NettyLoop;
import io.ringdaemon.daemon.runtime.RingStore;
import io.ringdaemon.daemon.runtime.RingValue;
import io.ringdaemon.daemon.runtime.Stores;
import io.ringdaemon.daemon.setup.ClusterStore.Access;
import io.ringdaemon.election.LeaderLock;
import io.ringdaemon.gossip.mesh.wire.Address;
import io.ringdaemon.gossip.wire.SnappyBlock;
import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.store.Backend;
import io.ringdaemon.store.StoreException;
import io.ringdaemon.store.Stored;
import io.ringdaemon.text.Failures;
import io.ringdaemon.text.Printable;
import io.ringdaemon.time.World;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Uses a store as the daemon will, before anything on this host is changed: each address, and each
 * right. It changes no key of a cluster. Its writes have a condition that can't hold, and both
 * stores check the right before the condition. Its lock has a key of its own, which it removes.
 */
final class StoreTrial {
  private static final long IMPOSSIBLE_REVISION = Long.MAX_VALUE;
  private static final Duration STEP_TIMEOUT = Duration.ofSeconds(90);
  private static final int LOCK_ATTEMPTS = 3;
  private static final int MAX_ENTRY = 64 << 10;

  /** The first request also loads the client, which takes long on a busy host. */
  private static final String REQUEST_TIMEOUT = "45s";

  /** The stores' messages name options of the configuration. These are those of {@code init}. */
  private static final Map<String, String> FLAGS =
      Map.of(
          "etcd.username", "--store-user",
          "etcd.password", "--store-password-file",
          "consul.acl_token or acl_token_file", "--store-token-file",
          "consul.host", "--store",
          "set consul.tls_enabled", "give --store-ca or --store-tls",
          "leave out consul.tls_enabled", "leave out the options for TLS");

  /**
   * What the store has of the ring.
   *
   * @param hasData whether there are keys below the ring's, such as those of jobs and pools
   * @param peers the gossip addresses of its daemons
   * @param warnings about addresses that don't work
   */
  record Found(
      List<InstanceDesc> instances, boolean hasData, List<String> peers, List<String> warnings) {}

  private final ClusterStore store;
  private final World world;
  private final Stores stores;
  private final Path dir;
  private final Interruption interruption;

  private StoreTrial(ClusterStore store, World world, Path dir, Interruption interruption) {
    this.store = store;
    this.world = world;
    this.stores = new Stores(world, Optional.empty(), Metrics.noop());
    this.dir = dir;
    this.interruption = interruption;
  }

  /**
   * Fails with the reason why the daemon couldn't use the store.
   *
   * @param joining whether one address that works is enough, because the cluster has used all
   */
  static Found run(ClusterStore store, boolean joining, Interruption interruption)
      throws IOException {
    LogSetup.start(LogLevel.ERROR, LogFormat.TEXT); // the store's log would repeat the reason
    Path dir = Files.createTempDirectory("ring-daemon"); // only its owner can enter it
    var loop = new NettyLoop(Metrics.noop());
    var world = new World(Clock.systemUTC(), loop, new SplittableRandom());
    var trial = new StoreTrial(store, world, dir, interruption);
    try {
      for (SetupFiles.Entry file : store.files()) {
        Files.writeString(dir.resolve(file.name()), file.text());
      }
      return trial.tryAll(joining);
    } finally {
      trial.stores.stop();
      loop.stop();
      try (Stream<Path> files = Files.list(dir)) {
        for (Path file : files.toList()) {
          Files.delete(file);
        }
      }
      Files.delete(dir);
    }
  }

  private Found tryAll(boolean joining) throws IOException {
    List<RingStore> working = new ArrayList<>();
    List<CommandFailure> failures = new ArrayList<>();
    Map<RingStore, CompletableFuture<?>> reads = new LinkedHashMap<>();
    for (String address : store.address().addresses()) {
      RingStore member = open(address, store.key());
      reads.put(member, start(() -> backend(member).read(store.key())));
    }
    var _ =
        interruption.await(
            STEP_TIMEOUT, () -> reads.values().stream().allMatch(CompletableFuture::isDone));
    reads.forEach((member, read) -> {
      try {
        await(member, "read " + store.key(), read);
        working.add(member);
      } catch (CommandFailure failure) {
        failures.add(failure);
      }
    });
    if (working.isEmpty() || (!joining && !failures.isEmpty())) {
      throw failures.getFirst();
    }
    RingStore ring = working.getFirst();
    String below = store.key() + "/";
    String own = "init-" + HexFormat.of().toHexDigits(world.chance().nextLong());
    tryWrite(ring, store.key());
    tryWrite(ring, below + own);
    tryWrite(ring, RingStore.LOCKS + below + own);
    // Beside the ring's lock, because a key below it would make this a candidate.
    tryLock(ring, store.key() + "." + own, working);
    List<InstanceDesc> instances = instances(ring);
    return new Found(
        instances,
        !call(ring, "list " + below, () -> backend(ring).list(below)).isEmpty(),
        peers(ring, instances),
        failures.stream().map(failure -> String.valueOf(failure.getMessage())).toList());
  }

  /** A client for one address, made from the same lines as the daemon's. */
  private RingStore open(String address, String key) throws IOException {
    var one = new StoreSpec(store.address().store(), List.of(address));
    Path file = dir.resolve(NodeSetup.CONFIG);
    Files.writeString(
        file,
        "node_name: init\nrings:\n  default:\n"
            + String.join("\n", store.with(one, Map.of()).configuration(dir)));
    String timeout =
        "rings.default.kvstore.%s.request_timeout=%s"
            .formatted(one.store().word(), REQUEST_TIMEOUT);
    DaemonConfig config =
        new ConfigSources(Optional.of(file), false, List.of(timeout), ShorthandFlags.NONE)
            .resolve(Map.of());
    ConfigCheck.refuseUnstartable(config);
    try {
      return stores.open(
          "default", key, Objects.requireNonNull(config.rings().get("default")).kvstore());
    } catch (IllegalArgumentException unusable) {
      throw new CommandFailure(ExitCode.NO, "Can't use " + store + ": " + unusable.getMessage());
    }
  }

  private static Backend backend(RingStore ring) {
    return ring.locking().orElseThrow();
  }

  private void tryWrite(RingStore ring, String key) {
    interruption.check();
    var _ =
        call(
            ring,
            "write " + key,
            () -> backend(ring).write(key, new byte[] {0}, IMPOSSIBLE_REVISION));
  }

  /** While the lock is held, all members must show its key. Otherwise they aren't one store. */
  private void tryLock(RingStore ring, String key, List<RingStore> members) {
    RingStore own = stores.open("default", key, ring.kvstore());
    LeaderLock lock = Objects.requireNonNull(own.lock("init"));
    String prefix = RingStore.LOCKS + key + "/";
    try {
      acquire(ring, lock);
      for (RingStore member : members) {
        if (call(member, "list " + prefix, () -> backend(member).list(prefix)).isEmpty()) {
          throw new CommandFailure(
              ExitCode.NO,
              "%s doesn't have the keys of %s. Give --store the members of one cluster."
                  .formatted(backend(member).name(), backend(ring).name()));
        }
      }
    } finally {
      call(ring, "release a lock", lock::release);
      for (String left : call(ring, "list " + prefix, () -> backend(ring).list(prefix))) {
        call(ring, "delete " + left, () -> backend(ring).delete(left)); // Consul keeps the key
      }
    }
  }

  /** A lock's requests have a short time limit of their own, which a busy host can miss. */
  private void acquire(RingStore ring, LeaderLock lock) {
    String what = store.isEtcd() ? "hold a lock with a lease" : "hold a lock with a session";
    for (int attempt = 1; ; attempt++) {
      try {
        call(ring, what, () -> lock.acquire(() -> {}));
        return;
      } catch (CommandFailure failure) {
        if (attempt == LOCK_ATTEMPTS || !failure.temporary()) {
          throw failure;
        }
        call(ring, "release a lock", lock::release);
      }
    }
  }

  private List<InstanceDesc> instances(RingStore ring) {
    List<InstanceDesc> instances =
        call(
                ring,
                "read " + store.key(),
                () -> ring.store().latest(RingValue.INSTANCES.key(store.key())))
            .instances();
    if (instances.isEmpty() && ring.trouble().isPresent()) {
      throw new CommandFailure(
          ExitCode.NO,
          Printable.text(
              "Can't use %s: %s. For another key, give --store-prefix."
                  .formatted(store, ring.trouble().orElseThrow().text())));
    }
    return instances;
  }

  /** Those with the latest heartbeats come first, because only some are tried. */
  private List<String> peers(RingStore ring, List<InstanceDesc> instances) {
    String prefix = store.key() + "/gossip/"; // docs/dev/formats.md has the format
    Map<String, Long> heartbeats = new HashMap<>();
    instances.forEach(it -> heartbeats.put(prefix + it.origin().node().name(), it.timestamp()));
    Map<String, Stored> keys =
        call(ring, "read " + prefix, () -> backend(ring).readAll(prefix)).byKey();
    return keys.entrySet().stream()
        .sorted(Comparator.comparingLong(key -> -heartbeats.getOrDefault(key.getKey(), 0L)))
        .flatMap(key -> key.getValue().bytes().stream())
        .flatMap(value -> address(value).stream())
        .map(Address::toString)
        .distinct()
        .toList();
  }

  /** Empty if the value is damaged. Daemons skip such a key, too. */
  private static Optional<Address> address(byte[] value) {
    try {
      String text = new String(SnappyBlock.decompress(value, MAX_ENTRY), StandardCharsets.UTF_8);
      return text.lines().findFirst().flatMap(Address::canonical);
    } catch (MalformedValueException damaged) {
      return Optional.empty();
    }
  }

  private <T> T call(RingStore ring, String what, Supplier<CompletionStage<T>> request) {
    return await(ring, what, start(request));
  }

  private <T> CompletableFuture<T> start(Supplier<CompletionStage<T>> request) {
    return CompletableFuture.supplyAsync(request, world.loop())
        .thenCompose(answer -> answer)
        .orTimeout(STEP_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
  }

  /** Its failure is temporary unless the store has refused. */
  private <T> T await(RingStore ring, String what, CompletableFuture<T> answer) {
    try {
      return answer.join();
    } catch (CompletionException failed) {
      Throwable cause = Failures.unwrapped(failed);
      boolean refused =
          cause instanceof StoreException known
              && known.reason() != StoreException.Reason.UNREACHABLE;
      String why =
          cause instanceof TimeoutException
              ? "no answer in time"
              : String.valueOf(cause.getMessage());
      for (Map.Entry<String, String> flag : FLAGS.entrySet()) {
        why = why.replace(flag.getKey(), flag.getValue());
      }
      throw new CommandFailure(
          ExitCode.NO,
          Printable.text(
              "Can't %s in %s: %s%s"
                  .formatted(what, backend(ring).name(), why, refused ? "" : advice())),
          !refused);
    }
  }

  /** Both clients report a failed handshake in many ways, so this names all that can be wrong. */
  private String advice() {
    if (!store.access().containsKey(Access.TLS)) {
      return " (Check the address. If the store uses TLS, give --store-ca.)";
    }
    return " (Check the address, that the store uses TLS, --store-ca, --store-server-name, and %s.)"
        .formatted(
            store.access().containsKey(Access.CERT)
                ? "that the store accepts --store-cert"
                : "whether it wants --store-cert");
  }
}
