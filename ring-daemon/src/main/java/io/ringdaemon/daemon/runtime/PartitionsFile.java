package io.ringdaemon.daemon.runtime;

import io.ringdaemon.command.Result;
import io.ringdaemon.daemon.config.KvStoreConfig;
import io.ringdaemon.daemon.disk.ValueFile;
import io.ringdaemon.daemon.node.NodeContext;
import io.ringdaemon.kv.Key;
import io.ringdaemon.member.PartitionMember;
import io.ringdaemon.partition.OwnerDesc;
import io.ringdaemon.partition.PartitionEntry;
import io.ringdaemon.partition.PartitionRingCodec;
import io.ringdaemon.partition.PartitionRingDesc;
import io.ringdaemon.table.CopyAge;
import io.ringdaemon.text.Failures;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Keeps the states and locks of partitions on the disk of each owner, so that they survive a
 * restart of all daemons. Owners aren't saved, because they register again.
 *
 * <p>A ring that has instances of another program is that program's: nothing of it is saved or
 * restored.
 *
 * <p><b>Threading:</b> created off the loop, then confined to it.
 */
public final class PartitionsFile {
  private static final long MAX_BYTES = 16 << 20;
  private static final Duration RETRY = Duration.ofSeconds(1);

  private final World world;
  private final String node;
  private final RingStore store;
  private final Key<PartitionRingDesc> key;
  private final ValueFile<PartitionRingDesc> file;
  private final CopyAge age;
  private PartitionRingDesc saved;
  private boolean isSuperseded;
  private boolean follows; // from when the saved partitions are restored
  private boolean stopped;

  /** Reads the file, so it blocks. */
  public PartitionsFile(NodeContext context, RingStore store) {
    this.world = store.world();
    this.node = context.self().name();
    this.store = store;
    this.key = new Key<>(store.key(), PartitionRingCodec.INSTANCE);
    this.file = ValueFile.of(world, context.dataDir(), store.ring() + ".partitions", key.codec());
    var found = file.load(MAX_BYTES);
    this.saved = found.map(ValueFile.Saved::value).orElse(PartitionRingDesc.EMPTY);
    this.age =
        new CopyAge(
            found.map(ValueFile.Saved::until).orElseGet(world::now),
            context.config().memberlist().tombstoneRetention());
  }

  /** Restores the partitions once the instances are known, and only then starts the member. */
  void restoreAndStart(PartitionMember member) {
    Duration wait = age.isOld(world.now()) ? CopyAge.WAIT_FOR_PEERS : Duration.ZERO;
    var _ =
        member
            .instances()
            .whenLoaded()
            .thenRun(() -> world.loop().after(wait, () -> restore(member)));
  }

  private void restore(PartitionMember member) {
    if (stopped) {
      return;
    }
    var _ =
        store
            .store()
            .cas(key, held -> restored(held, member))
            .whenComplete((value, failure) -> {
              if (failure != null) {
                world.loop().after(RETRY, () -> restore(member));
              } else if (!stopped) {
                follow(member, value);
              }
            });
  }

  private PartitionRingDesc restored(PartitionRingDesc held, PartitionMember member) {
    isSuperseded =
        age.isSuperseded(
            lastChange(held) > lastChange(saved), member.instances().ring(), node, world.now());
    // etcd and Consul keep no tombstones, so there a copy could bring back a removed partition.
    boolean storeKnowsBetter =
        store.kvstore().store() != KvStoreConfig.Store.MEMBERLIST && !held.entries().isEmpty();
    return isSuperseded || storeKnowsBetter || isOfOtherProgram(member)
        ? held
        : held.merge(saved).value();
  }

  private static long lastChange(PartitionRingDesc value) {
    return value.entries().stream().mapToLong(PartitionEntry::timestamp).max().orElse(0);
  }

  private static boolean isOfOtherProgram(PartitionMember member) {
    return member.instances().ring().instances().stream().anyMatch(it -> !it.desc().ofRingDaemon());
  }

  private void follow(PartitionMember member, PartitionRingDesc restored) {
    if (isSuperseded) {
      file.setAsideAsOlderThan(age.retention());
    }
    follows = true;
    write(toSave(restored, member));
    member.listen(() -> save(member));
    member.instances().listen(() -> save(member));
    member.start();
  }

  private void save(PartitionMember member) {
    PartitionRingDesc next = toSave(store.store().get(key), member);
    if (!stopped && !next.equals(saved)) {
      write(next);
    }
  }

  private static PartitionRingDesc toSave(PartitionRingDesc value, PartitionMember member) {
    return isOfOtherProgram(member)
        ? PartitionRingDesc.EMPTY
        : PartitionRingDesc.of(
            value.entries().stream().filter(it -> !(it instanceof OwnerDesc)).toList());
  }

  private void write(PartitionRingDesc next) {
    saved = next;
    file.save(() -> next);
  }

  /** Passes on the result of a change once that is on a disk. In etcd and Consul it already is. */
  <T> CompletionStage<Result<T>> onceSaved(Result<T> result, PartitionMember member) {
    if (!follows || result.effect().isEmpty() || store.locking().isPresent()) {
      return CompletableFuture.completedFuture(result);
    }
    save(member);
    return file.sync()
        .handle((done, failure) ->
            failure == null
                ? result
                : Result.unknown(
                    result.version(),
                    "this daemon can't write to its data_dir: " + Failures.message(failure)));
  }

  /** Why the last write failed; empty if it didn't. Any thread. */
  Optional<String> failure() {
    return file.failure();
  }

  void stop() {
    stopped = true;
    file.stop();
  }
}
