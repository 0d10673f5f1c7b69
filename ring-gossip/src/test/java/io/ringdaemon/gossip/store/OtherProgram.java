package io.ringdaemon.gossip.store;

import static io.ringdaemon.gossip.store.GossipNet.RING;

import io.ringdaemon.gossip.mesh.Mesh;
import io.ringdaemon.gossip.mesh.Peer;
import io.ringdaemon.gossip.replica.Message.Updates;
import io.ringdaemon.gossip.replica.Replica;
import io.ringdaemon.gossip.replica.Update;
import io.ringdaemon.gossip.wire.DskitCodec;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.InstanceState;
import io.ringdaemon.model.RingCodec;
import io.ringdaemon.model.RingDesc;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.time.VirtualTime;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * A member that merges a ring as dskit does: the later timestamp wins, and tombstones are kept for
 * five minutes. It sends everything to everybody every 30 s.
 */
final class OtherProgram implements Mesh.Listener {
  private static final DskitCodec CODEC =
      new DskitCodec(List.of(RingCodec.INSTANCE), Duration.ofMinutes(5));

  /** Our codec reads later times as this one. In Go the latest ones overflow. */
  private static final long OVERFLOWING = 1L << 53;

  final VirtualTime.Node loop;
  final TestMesh.End end;
  final Map<String, InstanceDesc> entries = new TreeMap<>();

  OtherProgram(GossipNet net, String name) {
    this.loop = net.time.node();
    this.end = net.mesh.joinOther(name, loop);
    loop.execute(() -> {
      end.start(this);
      share();
    });
  }

  private void share() {
    dropTombstones();
    if (!entries.isEmpty()) {
      Updates all = new Updates(List.of(new Update<>(RING, RingDesc.of(entries.values()))));
      for (Peer peer : end.peers()) {
        CODEC.encode(all).forEach(bytes -> end.send(peer.id(), bytes));
      }
    }
    loop.after(Duration.ofSeconds(30), this::share);
  }

  /** Its value gets an entry with this timestamp. */
  void write(String id, long timestamp) {
    loop.execute(() ->
        merge(
            InstanceDesc.of(id, id + ":80", "")
                .withState(InstanceState.ACTIVE)
                .withTimestamp(timestamp, 0)));
  }

  /** Everything, as it answers a whole state. */
  byte[] state() {
    RingDesc ring = RingDesc.of(entries.values());
    Instant now = loop.world().now();
    return CODEC.encode(List.of(new Replica.KeyValue<>(RING, ring, 1, now, 0, false)), now);
  }

  boolean sees(String id) {
    return entries.containsKey(id) && !entries.get(id).isTombstone();
  }

  private void merge(InstanceDesc entry) {
    InstanceDesc held = entries.get(entry.id());
    long before = held == null ? 0 : held.timestamp();
    if (entry.timestamp() > before || (entry.timestamp() == before && entry.isTombstone())) {
      entries.put(entry.id(), entry);
    }
    dropTombstones();
  }

  private void dropTombstones() {
    long expiry = loop.world().now().minus(Duration.ofMinutes(5)).getEpochSecond();
    entries
        .values()
        .removeIf(one ->
            one.isTombstone() && (one.timestamp() < expiry || one.timestamp() >= OVERFLOWING));
  }

  @Override
  public void peerChanged(Peer peer) {}

  /** Messages to it have the form of dskit. */
  @Override
  public void received(NodeLife from, byte[] message) {
    receivedFromOthers(from, message);
  }

  @Override
  public void receivedFromOthers(NodeLife from, byte[] message) {
    for (Update<?> update : CODEC.decode(message).updates()) {
      ((RingDesc) update.value()).entries().forEach(this::merge);
    }
  }
}
