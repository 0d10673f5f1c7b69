package io.ringdaemon.daemon.assembly;

import io.ringdaemon.daemon.node.Gossip;
import io.ringdaemon.gossip.mesh.Peer;
import io.ringdaemon.gossip.replica.Message;
import io.ringdaemon.gossip.replica.Replica;
import io.ringdaemon.gossip.replica.Update;
import io.ringdaemon.gossip.store.GossipKvStore;
import io.ringdaemon.gossip.store.MessageHistory.Entry;
import io.ringdaemon.gossip.store.Percentiles;
import io.ringdaemon.gossip.wire.SnappyBlock;
import io.ringdaemon.internal.ComputedList;
import io.ringdaemon.kv.Codec;
import io.ringdaemon.kv.Mergeable;
import io.ringdaemon.kv.Quota;
import io.ringdaemon.model.RingCodec;
import io.ringdaemon.model.RingDesc;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.partition.PartitionRingCodec;
import io.ringdaemon.web.DaemonState.OtherRing;
import io.ringdaemon.web.GossipStatus;
import io.ringdaemon.web.KeyStatus;
import io.ringdaemon.web.MessageStatus;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;

/** The gossip store as pages see it. Any thread, but for {@link #delete}. */
final class GossipView {
  private static final System.Logger LOG = System.getLogger("io.ringdaemon");

  /** A larger value is measured and printed in parts. */
  private static final int PART_BYTES = 32 << 10;

  private static final int MAX_DOWNLOAD = 4 << 20;
  private static final int MAX_HOSTS = 3;

  private GossipView() {}

  static List<KeyStatus> keys(GossipKvStore store) {
    // A key that nobody has written has an empty value until gossip drops it, within seconds.
    return store.keyValues().stream()
        .filter(it -> it.generation() > 0 || !it.value().content().isEmpty())
        .map(GossipView::key)
        .toList();
  }

  private static <V extends Mergeable<V>> KeyStatus key(Replica.KeyValue<V> keyValue) {
    int entries = keyValue.value().content().size();
    Codec<V> codec = keyValue.key().codec();
    List<Mergeable.Piece<V>> parts = keyValue.value().pieces(PART_BYTES);
    int bytes =
        parts.size() > 1
            ? parts.stream().mapToInt(Mergeable.Piece::bytes).sum()
            : codec.encode(keyValue.value()).length;
    // Other values can contain secrets, such as the data of a pool's items.
    boolean isRing = codec.equals(RingCodec.INSTANCE) || codec.equals(PartitionRingCodec.INSTANCE);
    return new KeyStatus(
        keyValue.key().name(),
        codec.id(),
        keyValue.version(),
        bytes,
        entries,
        keyValue.value().tombstones(),
        keyValue.updated(),
        keyValue.value().isDeleted() && keyValue.generation() > 0,
        new ComputedList<>(parts.size(), i -> codec.text(parts.get(i).value())),
        () ->
            isRing && bytes <= MAX_DOWNLOAD
                ? Optional.of(SnappyBlock.compress(codec.encode(keyValue.value())))
                : Optional.empty());
  }

  /** The rings of daemons and of other programs that have this instance. */
  static List<OtherRing> ringsWith(Gossip gossip, String instance) {
    Set<NodeLife> running =
        gossip.mesh().peers().stream()
            .filter(peer -> peer.state().reachable())
            .map(Peer::id)
            .collect(Collectors.toSet());
    List<OtherRing> found = new ArrayList<>();
    for (Replica.KeyValue<?> stored : gossip.store().keyValues()) {
      if (stored.key().codec().quota() != Quota.APPLICATIONS
          && stored.value() instanceof RingDesc ring
          && ring.entry(instance).filter(it -> !it.isTombstone()).isPresent()) {
        List<String> hosts =
            ring.instances().stream()
                .map(it -> it.origin().node())
                .filter(running::contains)
                .map(NodeLife::name)
                .limit(MAX_HOSTS)
                .toList();
        found.add(new OtherRing(stored.key().name(), hosts));
      }
    }
    return found;
  }

  static GossipStatus status(GossipKvStore store) {
    Percentiles.Snapshot delay = store.delay();
    return new GossipStatus(
        delay.count(),
        delay.p50(),
        delay.p99(),
        store.queued(),
        store.routedZone(),
        store.history().newest().stream().map(GossipView::message).toList());
  }

  private static MessageStatus message(Entry entry) {
    return new MessageStatus(
        entry.id(),
        entry.at(),
        entry.sent(),
        entry.peer().name(),
        entry.message().kind(),
        entry.bytes(),
        keys(entry.message()),
        entry.changed(),
        () -> text(entry));
  }

  private static List<String> keys(Message message) {
    return switch (message) {
      case Message.Updates updates ->
          updates.all().map(update -> update.key().name()).distinct().toList();
      case Message.Summary summary -> summary.keys().stream().map(Message.KeySum::key).toList();
      case Message.EntryRequest request -> List.of(request.key());
      case Message.Buckets buckets -> List.of(buckets.key());
      case Message.Stamps stamps -> List.of(stamps.key());
      case Message.Root _, Message.Direct _ -> List.of();
    };
  }

  private static String text(Entry entry) {
    return "%s %s %s, %s, %d bytes%n%n%s%n"
        .formatted(
            entry.at(),
            entry.sent() ? "to" : "from",
            entry.peer(),
            entry.message().kind(),
            entry.bytes(),
            text(entry.message()));
  }

  private static String text(Message message) {
    return switch (message) {
      case Message.Updates updates -> {
        StringBuilder text = new StringBuilder();
        for (Update<?> update : updates.all().toList()) {
          text.append("%s (generation %d)%n".formatted(update.key(), update.generation()));
          text.append("  %s%n".formatted(update.value()));
        }
        updates.beacons().forEach(beacon -> text.append("%s%n".formatted(beacon)));
        yield text.toString();
      }
      case Message.Buckets buckets ->
          "%s (generation %d) %s"
              .formatted(buckets.key(), buckets.generation(), Arrays.toString(buckets.hashes()));
      case Message.Direct(var topic, var body) ->
          "topic %s, a body of %d bytes".formatted(topic, body.length);
      case Message.EntryRequest _, Message.Root _, Message.Summary _, Message.Stamps _ ->
          message.toString();
    };
  }

  /** On the loop. */
  static CompletionStage<Boolean> delete(GossipKvStore store, String key, String actor) {
    Optional<Replica.KeyValue<?>> known =
        store.keyValues().stream()
            .filter(keyValue -> keyValue.key().name().equals(key))
            .findFirst();
    if (known.isEmpty()) {
      return CompletableFuture.completedFuture(false);
    }
    LOG.log(Level.INFO, "A key was deleted. key={0} by={1}", key, actor);
    return store.delete(known.get().key()).thenApply(done -> true);
  }
}
