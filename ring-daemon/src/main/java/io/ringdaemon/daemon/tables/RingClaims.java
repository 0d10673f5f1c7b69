package io.ringdaemon.daemon.tables;

import io.ringdaemon.daemon.tables.RingChoice.Claim;
import io.ringdaemon.daemon.tables.RingChoice.Peer;
import io.ringdaemon.internal.ProtocolLevel;
import io.ringdaemon.kv.Hashes;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Ring;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;

/**
 * Writes and reads the claims of {@link RingChoice} as a component of an instance's {@code
 * versions} (docs/dev/formats.md).
 */
public final class RingClaims {
  /** The component of pools and elections: "pool". */
  public static final long POOLS = 0x706f6f6cL;

  /** The component of new jobs: "jobs". */
  static final long JOBS = 0x6a6f6273L;

  private static final int CLAIM_BITS = 3;
  private static final List<Claim> CLAIMS = List.of(Claim.values());

  private RingClaims() {}

  /** Small enough for JSON. */
  static long encode(String ring, Claim claim) {
    return hash(ring) << CLAIM_BITS | CLAIMS.indexOf(claim);
  }

  private static long hash(String ring) {
    return Hashes.mixed(Hashes.fnv64(ring.getBytes(StandardCharsets.UTF_8))) >>> 24;
  }

  /**
   * The latest process of each other daemon in these rings.
   *
   * @param known the keys of all rings that a claim may name
   */
  static List<Peer> read(
      Map<String, Ring> rings, long component, String self, Collection<String> known) {
    Map<Long, String> keys = new HashMap<>();
    known.forEach(key -> keys.put(hash(key), key));
    Map<String, Peer> peers = new HashMap<>();
    rings.forEach((key, ring) -> {
      for (Instance instance : ring.instances()) {
        NodeLife node = instance.desc().origin().node();
        if (!node.known() || node.name().equals(self)) {
          continue;
        }
        Peer peer = peers.get(node.name());
        if (peer == null || peer.node().life() < node.life()) {
          boolean older = !ProtocolLevel.RELEASE_0_13.isSupportedBy(instance.desc().protocol());
          long read = older && component == JOBS ? POOLS : component; // see Peer#older
          long value = instance.desc().versions().getOrDefault(read, 0L);
          int number = (int) (value & ((1 << CLAIM_BITS) - 1));
          Claim claim = number < CLAIMS.size() ? CLAIMS.get(number) : Claim.NONE;
          long hash = value >>> CLAIM_BITS;
          String claimed =
              claim == Claim.SILENT
                  ? ""
                  : keys.computeIfAbsent(hash, unknown -> "#" + Long.toHexString(unknown));
          peer = new Peer(node, instance.health().down(), older, claim, claimed, new HashSet<>());
          peers.put(node.name(), peer);
        }
        if (peer.node().equals(node)) {
          peer.memberOf().add(key);
        }
      }
    });
    return List.copyOf(peers.values());
  }
}
