package io.ringdaemon.table;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.ringdaemon.collect.BoundedMap;
import io.ringdaemon.kv.Codec;
import io.ringdaemon.kv.Difference;
import io.ringdaemon.kv.EntryMap;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.proto.TableMessage;
import io.ringdaemon.table.internal.Deltas;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Puts the entries of a batch into a {@code copy}, and takes them out again. Large entries travel
 * as a delta against the version that the receiver probably has: the one that it has last sent or
 * been sent, or else the committed one. If it has another, it answers {@code lacks_base}, and its
 * next copy has whole entries. So a wrong guess only costs time.
 *
 * <p>Pure. <b>Bounds:</b> one piece of a batch or table for each of {@link #MAX_PEERS} nodes.
 */
final class CopyEncoder<V extends EntryMap<?, V>> {
  /** Those that were heard last. Others get whole entries, until they confirm them. */
  private static final int MAX_PEERS = 16;

  private final class Peer {
    private final NodeLife life;
    private V base = codec.empty();
    private boolean lacksBase;
    private long lastWhole; // the id of the last copy that made up for a missing base

    private Peer(NodeLife life) {
      this.life = life;
    }
  }

  /** The last content that was made. Most often all receivers have the same base. */
  private record Content<V>(V base, V entries, ByteString bytes) {}

  private final Codec<V> codec;
  private final Deltas<V> deltas;
  private final Map<String, Peer> peers = BoundedMap.lru(MAX_PEERS);
  private @Nullable Content<V> last;

  CopyEncoder(Codec<V> codec) {
    this.codec = codec;
    this.deltas = Deltas.of(codec);
  }

  private Optional<Peer> peer(NodeLife node) {
    return Optional.ofNullable(peers.get(node.name())).filter(peer -> peer.life.equals(node));
  }

  /** Notes what a message says about its sender. Returns false if it needs no further handling. */
  boolean onMessage(NodeLife from, TableMessage message) {
    Peer peer = peer(from).orElseGet(() -> new Peer(from));
    peers.put(from.name(), peer);
    if (!message.hasLacksBase()) {
      return true;
    }
    // Several deltas may have been under way when the first was refused.
    boolean isNews = message.getId() >= peer.lastWhole;
    peer.lacksBase |= isNews;
    return isNews;
  }

  /** The node has shown that it has these entries. */
  void onEntries(NodeLife from, V entries) {
    peer(from).filter(any -> hasLargeEntry(entries)).ifPresent(peer -> peer.base = entries);
  }

  /** Frees the versions that only a leader needs. */
  void endTerm() {
    peers.values().forEach(peer -> peer.base = codec.empty());
    last = null;
  }

  /** Adds {@code entries} to a copy for this node. */
  TableMessage.Builder encode(NodeLife to, TableMessage copy, V entries, V committed) {
    Peer peer = peer(to).filter(it -> hasLargeEntry(entries)).orElse(null);
    V base = codec.empty();
    if (peer != null) {
      if (peer.lacksBase) {
        peer.lacksBase = false;
        peer.lastWhole = copy.getId();
      } else {
        var sent = new Difference<>(otherVersions(entries, peer.base), List.of());
        base = otherVersions(entries, committed).after(sent);
      }
      peer.base = entries;
    }
    return copy.toBuilder().setCopy(content(base, entries)).setIsDelta(!base.entries().isEmpty());
  }

  /**
   * The versions of these entries in {@code table}, if they differ. A delta would leave out an
   * equal one, and a receiver that lacks it would confirm the copy all the same.
   */
  private V otherVersions(V entries, V table) {
    return table.only(table.only(entries.content()).differenceTo(entries).entries().content());
  }

  private static boolean hasLargeEntry(EntryMap<?, ?> table) {
    return table.entries().stream().anyMatch(entry -> entry.size() > Deltas.MAX_WHOLE_ENTRY);
  }

  private ByteString content(V base, V entries) {
    Content<V> known = last;
    if (known == null || !known.entries.equals(entries) || !known.base.equals(base)) {
      ByteString bytes =
          base.entries().isEmpty()
              ? UnsafeByteOperations.unsafeWrap(codec.encode(entries))
              : deltas.between(base, entries);
      known = new Content<>(base, entries, bytes);
      last = known;
    }
    return known.bytes;
  }

  /** The entries of a copy; empty if it is a delta whose base isn't in {@code table}. */
  Optional<V> decode(TableMessage copy, V table) {
    return copy.getIsDelta()
        ? deltas.read(table, copy.getCopy()).map(Difference::entries)
        : Optional.of(codec.decode(copy.getCopy().toByteArray()));
  }
}
