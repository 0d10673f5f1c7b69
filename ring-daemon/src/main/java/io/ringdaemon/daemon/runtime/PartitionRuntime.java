package io.ringdaemon.daemon.runtime;

import io.ringdaemon.change.PartitionChange;
import io.ringdaemon.command.Result;
import io.ringdaemon.daemon.config.KeyHash;
import io.ringdaemon.daemon.config.KvStoreConfig.Store;
import io.ringdaemon.daemon.config.PartitionRingConfig;
import io.ringdaemon.daemon.node.NodeContext;
import io.ringdaemon.lifecycle.LifecyclerConfig;
import io.ringdaemon.member.PartitionMember;
import io.ringdaemon.member.RingMember;
import io.ringdaemon.node.Courier;
import io.ringdaemon.partition.OwnerDesc;
import io.ringdaemon.partition.PartitionRingDesc;
import io.ringdaemon.web.Changes;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.Pairing;
import io.ringdaemon.web.PartitionRingStatus;
import io.ringdaemon.web.ProblemCode;
import io.ringdaemon.web.health.Wording;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * All that a daemon runs for one partition ring.
 *
 * <p><b>Threading:</b> confined to the loop, unless a method says otherwise.
 */
public final class PartitionRuntime {
  private final NodeContext node;
  private final RingStore store;
  private final PartitionMember member;
  private Optional<PartitionsFile> file = Optional.empty(); // set before it is shared
  private volatile Pairing pairing = Pairing.CONFIGURED;
  private List<RingMember> otherCandidates = List.of();

  /** {@code instances}: this node's part in the ring of the instances that own partitions. */
  public PartitionRuntime(
      NodeContext node, RingStore store, PartitionRingConfig options, RingMember instances) {
    this.node = node;
    this.store = store;
    if (!options.register()) {
      store.onlyObserve();
    }
    String id = instances.config().selfId();
    Optional<PartitionMember.Ownership> ownership =
        options.register()
            ? Optional.of(
                new PartitionMember.Ownership(
                    id,
                    options.partitionsOf(id),
                    options.minPartitionOwnersCount(),
                    options.minPartitionOwnersDuration(),
                    options.deleteInactivePartitionAfter(),
                    instances
                        .config()
                        .lifecycle()
                        .filter(LifecyclerConfig::unregisterOnShutdown)
                        .isPresent()))
            : Optional.empty();
    // Elsewhere the store itself puts changes in a row.
    @Nullable Courier courier =
        store.kvstore().store() == Store.MEMBERLIST
            ? node.gossip().map(it -> it.store().courier()).orElse(null)
            : null;
    this.member =
        new PartitionMember(
            store.world(),
            store.ring(),
            store.store(),
            store.key(),
            options.keyHash().function(),
            ownership,
            instances,
            courier,
            node.metrics(),
            event -> RingRuntime.log(node, store.ring(), event));
    member.adoptKeyHash(options.keyHash() != KeyHash.AUTO);
  }

  /** For an owner. It claims its partitions when those in its file are restored. */
  public void start(PartitionsFile saved) {
    file = Optional.of(saved);
    saved.restoreAndStart(member);
  }

  public void stop() {
    file.ifPresent(PartitionsFile::stop);
    member.stop();
  }

  /** For a discovered one. {@code others}: further rings that its owners may belong to. */
  public void setPairing(Pairing how, List<RingMember> others) {
    pairing = how;
    otherCandidates = others;
  }

  /**
   * Like {@link PartitionMember#change}, but it removes no owner that may be running in another
   * ring.
   */
  public CompletionStage<Result<PartitionRingDesc>> change(
      PartitionChange change, Changes.Terms terms) {
    Optional<String> doubt =
        change instanceof PartitionChange.RemoveOwner remove
            ? member
                .ring()
                .desc()
                .owner(remove.owner())
                .map(OwnerDesc::instance)
                .flatMap(this::whyItMayRun)
            : Optional.empty();
    return doubt.isPresent()
        ? CompletableFuture.completedStage(
            Result.refused(
                member.ring().version(),
                "the owner may be running, because %s. To name the ring of the owners, start with %s"
                    .formatted(doubt.get(), Wording.setDiscovered(store.ring(), "ring=NAME"))))
        : member
            .change(change, terms.id(), terms.baseVersions(), terms.actor())
            .thenCompose(result ->
                file.map(it -> it.onceSaved(result, member))
                    .orElseGet(() -> CompletableFuture.completedStage(result)));
  }

  private Optional<String> whyItMayRun(String id) {
    if (pairing == Pairing.UNKNOWN) {
      return Optional.of("its ring wasn't found");
    }
    return otherCandidates.stream()
        .map(RingMember::ring)
        .filter(ring -> ring.instance(id).filter(one -> one.health().healthy()).isPresent())
        .map(ring -> "%s is healthy in the ring %s".formatted(id, ring.name()))
        .findFirst();
  }

  /** This node's part in the partition ring. Any thread. */
  public PartitionMember member() {
    return member;
  }

  /** Any thread. */
  public PartitionRingStatus status() {
    long index = member.index(); // before the view, as in RingRuntime
    return new PartitionRingStatus(
        member.ring(),
        member.instances().ring(),
        pairing,
        node.world().now(),
        index,
        store.kvstore().store().word(),
        RingRuntime.events(member.events()),
        Stream.concat(
                store.problem().stream(),
                file.flatMap(PartitionsFile::failure).map(PartitionRuntime::unsaved).stream())
            .toList(),
        member.keyHashDiffers());
  }

  private static Finding unsaved(String why) {
    return new Finding(
        ProblemCode.DISK_FAILING,
        Finding.Level.WARNING,
        "not saved",
        "Partitions can't be saved: " + why + ".",
        "Their states and locks may be lost if all daemons stop.",
        "Fix data_dir.");
  }
}
