package io.ringdaemon.gossip.mesh.peers;

import io.ringdaemon.collect.BoundedMap;
import io.ringdaemon.gossip.mesh.wire.Address;
import io.ringdaemon.time.Loop;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Contacts addresses that the engine never tries again: seeds that were down, and peers that were
 * removed. Each time it picks up to three addresses that no reachable peer has, from the seeds, the
 * addresses joined by hand, the lost peers, and those remembered on disk, and its {@linkplain
 * #shareOf share} of the peers that may be cut off. One contact is enough to join two halves of a
 * cluster, because they exchange all their members. It would also join two clusters. So a peer is
 * only contacted if the node at its address still has its name and {@linkplain HostIdentities
 * identity}: Kubernetes gives old addresses to other pods.
 *
 * <p><b>Time:</b> every rejoin interval ± 10 %; every 5 s while alone, or for six minutes after
 * losing a third of the peers; when alone, the first attempts come after 0.2, 0.4, 0.8 … s. Absent
 * hosts are also {@linkplain #callAbsent called} every 3 s. Confined to the loop. <b>Bounds:</b>
 * 256 joined, lost and remembered addresses each.
 */
final class Rejoin {
  static final Duration SHORT_INTERVAL = Duration.ofSeconds(5);

  /** Well within the default {@code tokens_observe_period}: see {@link #callAbsent}. */
  private static final Duration CALL_INTERVAL = Duration.ofSeconds(3);

  private static final long TRY_OWN_AGAIN = Duration.ofMinutes(1).toNanos();
  private static final long FIRST_MILLIS = 200;
  private static final int CONTACTS_PER_ATTEMPT = 3;
  private static final double MIN_JITTER = 0.9;
  private static final int MAX_JOINED = 256;
  private static final int SMALL_CLUSTER = 8;

  /** For this long, a peer that has left in order is expected back. */
  private static final Duration REBOOT_TIME = Duration.ofMinutes(10);

  private static final Resolver.Resolved NOT_RESOLVED = new Resolver.Resolved(Set.of(), "");

  /** How nodes are contacted. */
  interface Contacts {
    /** Contacts whoever has an address that the operator gave, and tells if there is one. */
    void seed(String address, Runnable reached);

    /** Contacts the node at an address if it has this name. */
    void peer(String address, String name);

    /** Whether the address may be called more often than once in a rejoin interval. */
    boolean isWorthCalling(String address);
  }

  private final World world;
  private final MeshConfig config;
  private final Resolver resolver;
  private final PeerTable peers;
  private final Problems problems;
  private final Contacts contacts;
  private final LostPeers lost = new LostPeers();
  private final Set<String> joined = Collections.newSetFromMap(BoundedMap.fifo(MAX_JOINED));

  /**
   * Addresses that led to this node, and when. That of a load balancer may lead elsewhere later.
   */
  private final Map<String, Long> ownAddresses = new LinkedHashMap<>();

  /** Addresses of seeds that lead to a peer which advertises another one, as behind a proxy. */
  private final Set<String> aliases = Collections.newSetFromMap(BoundedMap.fifo(MAX_JOINED));

  private Map<String, String> remembered = Map.of(); // names by address
  private Map<String, Resolver.Resolved> resolvedSeeds = Map.of();
  private Loop.@Nullable Timer next;
  private int attempts;
  private boolean stopped;
  private boolean pausedBefore;
  private long lastPause;
  private long lastCalls; // of absent hosts
  private long lastSweep; // when all addresses were last considered

  Rejoin(
      World world,
      MeshConfig config,
      Resolver resolver,
      PeerTable peers,
      Problems problems,
      Contacts contacts) {
    this.world = world;
    this.config = config;
    this.resolver = resolver;
    this.peers = peers;
    this.problems = problems;
    this.contacts = contacts;
  }

  void start(PeerMemory.Saved saved) {
    Map<String, String> names = new LinkedHashMap<>();
    saved.addresses().stream()
        .limit(LostPeers.MAX)
        .forEach(address -> names.put(address, saved.names().getOrDefault(address, "")));
    remembered = names;
    lastSweep = world.nanoTime();
    lastCalls = lastSweep;
    schedule();
  }

  void stop() {
    stopped = true;
    if (next != null) {
      next.cancel();
    }
  }

  /** A peer disappeared without a goodbye. */
  void lost(Member peer) {
    aliases.clear();
    lost.lost(peer.address(), peer.peer().name(), peers.reachable(), world.nanoTime());
    if (lost.lostMany(world.nanoTime()) || peers.alone()) {
      schedule();
    }
  }

  /**
   * A peer is back, or has left, so its address needs no more attempts. If it was joined by hand,
   * it is known by its name from now on.
   */
  void onSettled(String address) {
    aliases.clear();
    lost.remove(address);
    joined.remove(address);
    if (!peers.alone()) {
      attempts = 0;
    } else {
      schedule();
    }
  }

  /** The address leads to this node. */
  void addOwnAddress(String address) {
    if (ownAddresses.size() < LostPeers.MAX || ownAddresses.containsKey(address)) {
      ownAddresses.put(address, world.nanoTime());
    }
  }

  void joined(Collection<String> addresses) {
    joined.addAll(addresses);
  }

  /** Whether a configured seed leads to another node, or may do so. */
  public boolean hasSeeds(String ownAddress) {
    return config.seeds().stream()
        .map(seed -> resolvedSeeds.getOrDefault(seed, NOT_RESOLVED).addresses())
        .anyMatch(found ->
            found.isEmpty()
                || found.stream()
                    .anyMatch(it -> !it.equals(ownAddress) && !ownAddresses.containsKey(it)));
  }

  /** The addresses that the seeds had at the last attempt. */
  List<Address> seedAddresses() {
    return Resolver.addresses(resolvedSeeds);
  }

  /** What to save for the next start: the current and the lost peers. */
  PeerMemory.Saved toSave(Optional<String> cluster) {
    Map<String, String> names = reachableNames();
    lost.names(world.nanoTime()).forEach(names::putIfAbsent);
    List<String> addresses = names.keySet().stream().limit(LostPeers.MAX).sorted().toList();
    names.keySet().retainAll(addresses);
    return new PeerMemory.Saved(cluster, addresses, names);
  }

  private Map<String, String> reachableNames() {
    Map<String, String> names = new LinkedHashMap<>();
    peers.reachableMembers().forEach(peer -> names.put(peer.address(), peer.peer().name()));
    return names;
  }

  /** The time between attempts, to be shown to users. */
  Duration interval() {
    return peers.alone() || lost.lostMany(world.nanoTime())
        ? SHORT_INTERVAL
        : config.rejoinInterval();
  }

  /**
   * This node was paused, so its view is old. Contacts some peers that it believes to be alive,
   * too.
   */
  void onPause() {
    long now = world.nanoTime();
    if (pausedBefore && now - lastPause < SHORT_INTERVAL.toNanos()) {
      return; // a node that is paused often must not cause more load
    }
    // An overloaded node pauses all the time, and each contact costs it a table of all members.
    boolean isOverloaded =
        pausedBefore && now - lastPause < SHORT_INTERVAL.multipliedBy(2).toNanos();
    pausedBefore = true;
    lastPause = now;
    Map<String, String> names = reachableNames();
    List<String> reachable = new ArrayList<>(names.keySet());
    shuffle(reachable, world.chance());
    reachable.stream()
        .limit(isOverloaded ? 1 : CONTACTS_PER_ATTEMPT)
        .forEach(address -> contacts.peer(address, names.getOrDefault(address, "")));
    resolveAndContact();
  }

  /**
   * Contacts the seeds and peers that are absent, so that none leads alone when it returns. A host
   * can't call by itself if it has no seeds and has lost its disk, or is behind a firewall.
   *
   * <p>A large cluster has many addresses of hosts that are gone for good. There only seeds are
   * called, by a few nodes in each round. Must be called every second.
   */
  void callAbsent() {
    long now = world.nanoTime();
    if (now - lastCalls < CALL_INTERVAL.minusMillis(500).toNanos()) {
      return;
    }
    lastCalls = now;
    int others = peers.reachable();
    if (others >= SMALL_CLUSTER && world.chance().nextInt(others) >= SMALL_CLUSTER) {
      return;
    }
    if (others < SMALL_CLUSTER) {
      Map<String, String> names = formerNames(now);
      names.keySet().removeAll(resolvedAddresses());
      absent(names.keySet())
          .forEach(address -> contacts.peer(address, names.getOrDefault(address, "")));
    }
    boolean lacksSeed =
        resolvedSeeds.values().stream().anyMatch(seed -> seed.addresses().isEmpty())
            || !absent(resolvedAddresses()).isEmpty();
    if (lacksSeed) {
      resolveSeeds(() -> absent(resolvedAddresses()).forEach(this::contactSeed));
    }
  }

  /** The names of the peers that may return, by address. */
  private Map<String, String> formerNames(long now) {
    Map<String, String> names = new LinkedHashMap<>();
    peers.snapshot().stream()
        .filter(peer -> peer.since().plus(REBOOT_TIME).isAfter(world.now()))
        .forEach(peer -> names.put(peer.address(), peer.id().name()));
    lost.names(now).forEach(names::putIfAbsent);
    remembered.forEach(names::putIfAbsent);
    return names;
  }

  private List<String> resolvedAddresses() {
    return resolvedSeeds.values().stream()
        .flatMap(seed -> seed.addresses().stream())
        .distinct()
        .toList();
  }

  /** The first few of these addresses that lead to no running peer. */
  private List<String> absent(Collection<String> addresses) {
    return addresses.stream()
        .filter(it -> peers.reachableAt(it).isEmpty() && !aliases.contains(it))
        .filter(it -> !ownAddresses.containsKey(it) && contacts.isWorthCalling(it))
        .limit(SMALL_CLUSTER)
        .toList();
  }

  private void schedule() {
    if (stopped) {
      return;
    }
    if (next != null) {
      next.cancel();
    }
    next =
        world
            .loop()
            .after(
                delay(),
                () -> {
                  attempts++;
                  resolveAndContact();
                  schedule();
                });
  }

  private Duration delay() {
    boolean alone = peers.alone() && hasAddresses();
    if (alone && attempts < 5) {
      return Duration.ofMillis(FIRST_MILLIS << attempts); // 0.2, 0.4, 0.8, 1.6, 3.2, then 5 s
    }
    if (alone || lost.lostMany(world.nanoTime())) {
      return SHORT_INTERVAL;
    }
    double jitter = MIN_JITTER + 2 * (1 - MIN_JITTER) * world.chance().nextDouble();
    return Duration.ofNanos((long) (config.rejoinInterval().toNanos() * jitter));
  }

  private boolean hasAddresses() {
    return !config.seeds().isEmpty()
        || !joined.isEmpty()
        || !remembered.isEmpty()
        || !lost.names(world.nanoTime()).isEmpty();
  }

  private void resolveAndContact() {
    resolveSeeds(this::contactSome);
  }

  /** A seed's address may have gone to another cluster, so it is looked up before each contact. */
  private void resolveSeeds(Runnable then) {
    Set<String> seeds = new LinkedHashSet<>(config.seeds());
    seeds.addAll(joined);
    resolver
        .resolve(seeds)
        .thenAccept(found -> {
          if (!stopped) {
            problems.onResolved(found);
            resolvedSeeds = found;
            then.run();
          }
        });
  }

  private void contactSeed(String address) {
    contacts.seed(
        address,
        () -> {
          if (peers.snapshot().stream().noneMatch(peer -> peer.address().equals(address))) {
            aliases.add(address);
          }
        });
  }

  private void contactSome() {
    Set<String> skip = new LinkedHashSet<>(peers.reachableAddresses());
    ownAddresses.forEach((address, at) -> {
      if (world.nanoTime() - at < TRY_OWN_AGAIN) {
        skip.add(address);
      }
    });
    List<String> resolved = new ArrayList<>(resolvedAddresses());
    Map<String, String> names = new LinkedHashMap<>(remembered);
    names.putAll(lost.names(world.nanoTime()));
    names.keySet().removeAll(resolved);
    List<String> others = new ArrayList<>(names.keySet());
    resolved.removeIf(skip::contains);
    others.removeIf(skip::contains);
    shuffle(resolved, world.chance());
    shuffle(others, world.chance());
    List<String> seeds =
        resolved.stream()
            .limit(others.isEmpty() ? CONTACTS_PER_ATTEMPT : CONTACTS_PER_ATTEMPT - 1)
            .toList();
    seeds.forEach(this::contactSeed);
    Set<String> chosen = new LinkedHashSet<>(shareOf(mayBeCutOff(others)));
    others.stream().limit(CONTACTS_PER_ATTEMPT - seeds.size()).forEach(chosen::add);
    chosen.forEach(address -> contacts.peer(address, names.getOrDefault(address, "")));
  }

  /** Once in each rejoin interval all addresses, and in between those that were lost lately. */
  private List<String> mayBeCutOff(List<String> addresses) {
    long now = world.nanoTime();
    if (now - lastSweep >= config.rejoinInterval().toNanos() * MIN_JITTER) {
      lastSweep = now;
      return addresses;
    }
    return addresses.stream().filter(address -> lost.isRecent(address, now)).toList();
  }

  /**
   * The other side of a split may be one among a hundred addresses of hosts that are gone. So the
   * nodes of this side share the work, and together call each address about twice.
   */
  private List<String> shareOf(List<String> shuffled) {
    int nodes = 1 + peers.reachable();
    return shuffled.subList(
        0, Math.min(shuffled.size(), (2 * shuffled.size() + nodes - 1) / nodes));
  }

  private static void shuffle(List<String> list, RandomGenerator chance) {
    for (int i = list.size() - 1; i > 0; i--) {
      int j = chance.nextInt(i + 1);
      String swapped = list.get(i);
      list.set(i, list.get(j));
      list.set(j, swapped);
    }
  }
}
