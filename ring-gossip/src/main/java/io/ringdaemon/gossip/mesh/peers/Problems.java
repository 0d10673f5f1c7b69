package io.ringdaemon.gossip.mesh.peers;

import io.ringdaemon.collect.BoundedMap;
import io.ringdaemon.gossip.mesh.JoinResult;
import io.ringdaemon.gossip.mesh.MeshProblem;
import io.ringdaemon.gossip.mesh.wire.Address;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Describes current connection problems: seeds that don't answer, refused connections, and
 * duplicate node names.
 *
 * <p>Confined to the loop, except {@link #current}. <b>Bounds:</b> 64 refusals, each kept for twice
 * the rejoin interval (at least 2 minutes) and logged once a minute and address.
 */
public final class Problems {
  private static final int MAX_REFUSALS = 64;
  private static final String FIRST_NODE =
      ". If this is the first node of a new cluster, start it once with --bootstrap";

  public static final String DIAL_BACK = "dial-back ";
  private static final JoinResult EXCLUDED = new JoinResult(JoinResult.Kind.EXCLUDED, "refused");
  private static final long MIN_RETENTION = Duration.ofMinutes(2).toNanos();
  private static final Logger LOG = LoggerFactory.getLogger(Problems.class);

  private record Refused(String text, long at) {}

  private final World world;
  private final MeshConfig config;
  private final Map<String, String> seedOf = new LinkedHashMap<>(); // address → as written
  private final Map<String, JoinResult> failures = new LinkedHashMap<>(); // seed as written → why
  private final Map<String, Refused> refusals = BoundedMap.fifo(MAX_REFUSALS); // by address
  private final Set<String> excluding = new HashSet<>(); // keys of seedOf; a seed may have many
  private final LogLimiter logLimiter = new LogLimiter();
  private volatile List<MeshProblem> current = List.of();
  private boolean aloneReported;

  public Problems(World world, MeshConfig config) {
    this.world = world;
    this.config = config;
  }

  /** Any thread. */
  public List<MeshProblem> current() {
    return current;
  }

  /** The seeds were resolved. */
  public void onResolved(Map<String, Resolver.Resolved> found) {
    // A seed's last failure may have been at an address that it no longer has.
    seedOf.forEach((address, seed) -> {
      if (found.containsKey(seed) && !found.get(seed).addresses().contains(address)) {
        failures.remove(seed);
      }
    });
    seedOf.clear();
    found.forEach((seed, resolved) -> {
      resolved.addresses().forEach(address -> seedOf.put(address, seed));
      if (resolved.addresses().isEmpty() && config.seeds().contains(seed)) {
        failures.put(seed, JoinResult.failed(resolved.problem()));
      }
    });
    failures.keySet().retainAll(found.keySet());
    excluding.retainAll(seedOf.keySet());
  }

  /** No node answered at this address. */
  public void unreachable(String address, String why) {
    failed(address, JoinResult.failed(why));
  }

  private void failed(String address, JoinResult why) {
    String seed = seedOf.get(address);
    if (seed != null) {
      failures.put(seed, why);
      if (why.kind() == JoinResult.Kind.EXCLUDED) {
        excluding.add(address);
      } else {
        excluding.remove(address);
      }
    }
  }

  /** A node answered at this address. */
  public void answered(String address) {
    String seed = seedOf.get(address);
    if (seed != null) {
      failures.remove(seed);
    }
    excluding.remove(address);
    refusals.remove(address);
    refusals.remove(DIAL_BACK + address);
    Address.written(address).ifPresent(one -> refusals.remove(one.host())); // of callers
  }

  /**
   * This node refused the node at this address, or was refused. {@code excluded}: because they
   * can't belong to the same cluster as configured.
   */
  void refused(String address, String why, boolean excluded) {
    if (logLimiter.allows(address, world.nanoTime())) {
      LOG.warn("No connection with a peer: {}. peer={}", why, address);
    }
    store(address, "no connection with " + address + ": " + why);
    failed(address, excluded ? EXCLUDED : JoinResult.failed(why));
  }

  /** Whether any address of a seed excluded this node when it was last contacted. */
  boolean excludedBySeed() {
    return !excluding.isEmpty();
  }

  /** Reports another problem; it is kept as long as a refusal. */
  public void report(String key, String text) {
    long now = world.nanoTime();
    if (logLimiter.allows(key, now)) {
      LOG.warn("{}", text);
    }
    store(key, text);
  }

  /** The problem that was reported with this key is solved. */
  public void solved(String key) {
    refusals.remove(key);
  }

  private void store(String key, String text) {
    refusals.put(key, new Refused(text, world.nanoTime()));
  }

  /** Updates {@link #current}. {@code canLead}: whether this node may lead while it is alone. */
  public void refresh(PeerTable peers, String ownAddress, Duration retryInterval, boolean canLead) {
    List<MeshProblem> now = new ArrayList<>();
    noSeed(peers, retryInterval, canLead, now);
    long retention = Math.max(MIN_RETENTION, 2 * config.rejoinInterval().toNanos());
    refusals.values().removeIf(refusal -> world.nanoTime() - refusal.at > retention);
    refusals.forEach((address, refusal) -> {
      if (!repeated(address, refusal)) {
        now.add(MeshProblem.failing(refusal.text));
      }
    });
    for (String duplicate : peers.duplicates(ownAddress)) {
      if (logLimiter.allows(duplicate, world.nanoTime())) {
        LOG.warn("{}", duplicate);
      }
      now.add(MeshProblem.failing(duplicate));
    }
    current = List.copyOf(now);
  }

  /** Whether the same is known of a port of this host: callers are known by their host only. */
  private boolean repeated(String host, Refused refusal) {
    return refusals.entrySet().stream()
        .filter(other -> other.getKey().startsWith(host + ":"))
        .anyMatch(
            other -> other.getValue().text.replace(other.getKey(), host).equals(refusal.text));
  }

  private void noSeed(
      PeerTable peers, Duration retryInterval, boolean canLead, List<MeshProblem> now) {
    if (!peers.alone()) {
      aloneReported = false;
      return;
    }
    if (failures.isEmpty()) {
      return;
    }
    List<String> tried = new ArrayList<>();
    failures.forEach((seed, why) -> tried.add(seed + " (" + why.reason() + ")"));
    String line =
        "can't reach any seed node, tried "
            + String.join(", ", tried)
            + "; running alone"
            + (canLead ? "" : " and not leading")
            + ", retrying every "
            + retryInterval.toSeconds()
            + " s";
    now.add(new MeshProblem(MeshProblem.Kind.NO_SEED, line));
    if (!aloneReported) {
      aloneReported = true;
      LOG.warn("{}{}", line, canLead || config.hasVoters() ? "" : FIRST_NODE);
    }
  }
}
