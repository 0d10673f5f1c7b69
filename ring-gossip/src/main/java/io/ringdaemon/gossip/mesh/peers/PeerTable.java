package io.ringdaemon.gossip.mesh.peers;

import io.ringdaemon.collect.BoundedMap;
import io.ringdaemon.gossip.mesh.Mesh;
import io.ringdaemon.gossip.mesh.Peer;
import io.ringdaemon.gossip.mesh.PeerState;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.proto.Hello;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * The other nodes, and whether they are alive. If several processes with the same node name answer,
 * only one is shown as reachable: the newest, unless {@link NameConflicts} prefers another. Of
 * several at the same address it is the one that was in contact last. The others are DEAD.
 *
 * <p>A change of one member touches only the entries of its name, and copies the snapshot's array.
 *
 * <p>Confined to the loop, except {@link #snapshot} and {@link #reachable}. <b>Bounds:</b> 1,000
 * peers that are DEAD or LEFT; the oldest are dropped.
 */
public final class PeerTable {
  static final int MAX_GONE = 1_000;

  /** If two processes with the same name both send for this long, it isn't a restart. */
  private static final Duration RESTART_TIME = Duration.ofSeconds(2);

  private static final class Entry {
    private final Member member;
    private final NodeLife id;
    private PeerState state = PeerState.DEAD; // changed only by setState
    private PeerState published = PeerState.DEAD; // until first published
    private boolean announced;
    private Instant since;
    private Instant added;
    private Instant lastContact;
    private Hello hello;

    private Entry(Member member, Hello hello, Instant now) {
      this.member = member;
      this.id = member.peer();
      this.hello = hello;
      since = now;
      added = now;
      lastContact = now;
    }

    private Peer peer() {
      return new Peer(
          id,
          member.address(),
          published,
          since,
          lastContact,
          hello.getZone(),
          hello.getHttpAddress(),
          hello.getRelease());
    }
  }

  private record Preferred(String memberId, boolean confirmed) {}

  private final World world;
  private final NodeLife self;
  private final Consumer<Peer> changed;
  private final Map<String, Entry> byMember = new LinkedHashMap<>();
  private final Map<String, List<Entry>> byName = new TreeMap<>(); // each list oldest first
  private final Map<String, Entry> reachableByAddress = new HashMap<>();
  private final Set<Entry> gone = new LinkedHashSet<>(); // DEAD or LEFT, oldest first
  private final Map<String, Hello> introductions = // by member id, oldest first
      BoundedMap.lru(2 * Mesh.MAX_MEMBERS);
  private final Map<String, Preferred> preferred = BoundedMap.fifo(Mesh.MAX_MEMBERS); // by name
  private volatile List<Peer> snapshot = List.of();
  private volatile int reachable; // the size of reachableByAddress
  private int shownReachable; // entries whose published state is reachable

  public PeerTable(World world, NodeLife self, Consumer<Peer> changed) {
    this.world = world;
    this.self = self;
    this.changed = changed;
  }

  /** All others, by name and life. Any thread. */
  public List<Peer> snapshot() {
    return snapshot;
  }

  /**
   * There was contact with this member. Returns other members at the same address, which are now
   * DEAD.
   */
  public List<Member> onContact(Member member) {
    Instant now = world.now();
    Hello hello = introductions.getOrDefault(member.id(), Hello.getDefaultInstance());
    Optional<Entry> replaced =
        Optional.ofNullable(reachableByAddress.get(member.address()))
            .filter(other -> !other.member.id().equals(member.id()));
    replaced.ifPresent(other -> setState(other, PeerState.DEAD));
    Entry entry = byMember.get(member.id());
    if (entry == null) {
      entry = new Entry(member, hello, now);
      byMember.put(member.id(), entry);
      byName.computeIfAbsent(entry.id.name(), name -> new ArrayList<>(1)).add(entry);
    }
    setState(entry, PeerState.ALIVE);
    entry.hello = introductions.getOrDefault(member.id(), entry.hello);
    entry.added = now;
    entry.lastContact = now;
    replaced.ifPresent(other -> publish(other.id.name()));
    publish(member.peer().name());
    return replaced.map(other -> other.member).stream().toList();
  }

  /** The earliest process with this name that is ALIVE at another address. */
  Optional<Member> earliest(String name, String otherThan) {
    return named(name).stream()
        .filter(entry -> entry.state == PeerState.ALIVE)
        .filter(entry -> !entry.member.address().equals(otherThan))
        .min(Comparator.comparing(entry -> entry.id))
        .map(entry -> entry.member);
  }

  /**
   * Shows this process as the reachable one of its name, until it is gone. Otherwise the newest is
   * shown. {@code confirmed}: there are certainly several nodes with this name.
   */
  void prefer(String name, String memberId, boolean confirmed) {
    preferred.put(name, new Preferred(memberId, confirmed));
    publish(name);
  }

  /** The engine removed the member, or it left. LEFT never changes to DEAD. */
  public void onGone(String memberId, PeerState state) {
    Entry entry = byMember.get(memberId);
    if (entry == null || entry.state == PeerState.LEFT) {
      return;
    }
    setState(entry, state);
    publish(entry.id.name());
  }

  /** The member is suspected, or refuted that. Has no effect on members that are gone. */
  public void updateState(String memberId, PeerState state) {
    Entry entry = byMember.get(memberId);
    if (entry != null && entry.state.reachable() && entry.state != state) {
      setState(entry, state);
      publish(entry.id.name());
    }
  }

  /** A handshake with the member succeeded, perhaps before the engine knows it. */
  public void onHello(Hello hello) {
    introductions.put(hello.getMemberId(), hello);
    Entry entry = byMember.get(hello.getMemberId());
    if (entry != null) {
      entry.hello = hello;
      entry.lastContact = world.now();
    }
  }

  /** Another node says how a member introduces itself. The member's own word takes precedence. */
  public void onReportedHello(Hello hello) {
    introductions.putIfAbsent(hello.getMemberId(), hello);
  }

  /** See {@link HostIdentities}. */
  long identityOf(String memberId) {
    return introductions.getOrDefault(memberId, Hello.getDefaultInstance()).getIdentity();
  }

  /** The introduction of a member that is ALIVE. */
  public Optional<Hello> helloIfAlive(String memberId) {
    return Optional.ofNullable(byMember.get(memberId))
        .filter(entry -> entry.state == PeerState.ALIVE)
        .map(entry -> entry.hello);
  }

  /**
   * Whether a member is new, and conflicts with nobody: only earlier processes have its name or
   * address, and these are gone. One that has both may also be a suspect, as after a reboot.
   */
  public boolean isUndisputed(Member member) {
    NodeLife id = member.peer();
    Entry atAddress = reachableByAddress.get(member.address());
    boolean rebooted =
        atAddress != null
            && atAddress.state == PeerState.SUSPECT
            && atAddress.id.name().equals(id.name());
    return !knows(member.id())
        && !id.name().equals(self.name())
        && (atAddress == null || rebooted)
        && named(id.name()).stream()
            .allMatch(other ->
                other.id.life() < id.life() && (other == atAddress || !other.state.reachable()));
  }

  /** The member sent a message. */
  public void onMessage(String memberId) {
    Entry entry = byMember.get(memberId);
    if (entry != null) {
      entry.lastContact = world.now();
    }
  }

  /** A peer has the same members. That counts as contact with those that nobody suspects. */
  public void onAllConfirmed() {
    Instant now = world.now();
    for (Entry entry : reachableByAddress.values()) {
      if (entry.published == PeerState.ALIVE) {
        entry.lastContact = now;
      }
    }
  }

  public boolean knows(String memberId) {
    return byMember.containsKey(memberId);
  }

  /** Whether the member has left. */
  public boolean left(String memberId) {
    Entry entry = byMember.get(memberId);
    return entry != null && entry.state == PeerState.LEFT;
  }

  public Optional<Member> member(String memberId) {
    return Optional.ofNullable(byMember.get(memberId)).map(entry -> entry.member);
  }

  /** The address of this peer, if it is reachable. */
  public Optional<String> reachableAddress(NodeLife id) {
    for (Entry entry : named(id.name())) {
      if (entry.id.equals(id) && entry.published.reachable()) {
        return Optional.of(entry.member.address());
      }
    }
    return Optional.empty();
  }

  /** The last known address of this peer. */
  public Optional<String> lastAddress(NodeLife id) {
    return named(id.name()).stream()
        .filter(entry -> entry.id.equals(id))
        .map(entry -> entry.member.address())
        .reduce((older, newer) -> newer);
  }

  /** Addresses of all members that answer, including those shown as DEAD. */
  public Set<String> reachableAddresses() {
    return new TreeSet<>(reachableByAddress.keySet());
  }

  /** The member that answers at this address. */
  public Optional<Member> reachableAt(String address) {
    return Optional.ofNullable(reachableByAddress.get(address)).map(entry -> entry.member);
  }

  /** All members that answer, including those shown as DEAD. */
  public List<Member> reachableMembers() {
    return byMember.values().stream()
        .filter(entry -> entry.state.reachable())
        .map(entry -> entry.member)
        .toList();
  }

  /** The number of members that answer. Any thread. */
  public int reachable() {
    return reachable;
  }

  public boolean alone() {
    return reachable == 0;
  }

  public void forget(NodeLife id) {
    List.copyOf(named(id.name())).stream()
        .filter(entry -> entry.id.equals(id) && !entry.state.reachable())
        .forEach(this::remove);
  }

  /** Describes node names that two running nodes use. */
  List<String> duplicates(String ownAddress) {
    List<String> problems = new ArrayList<>();
    for (Entry entry : byMember.values()) {
      if (!entry.state.reachable()) {
        continue;
      }
      if (entry.id.name().equals(self.name())) {
        problems.add(duplicate(self.name(), ownAddress, entry.member.address()));
      } else if (!entry.published.reachable()) {
        current(entry.id.name())
            .filter(winner -> severalNodes(entry, winner))
            .ifPresent(winner ->
                problems.add(
                    duplicate(entry.id.name(), winner.member.address(), entry.member.address())));
      }
    }
    return problems;
  }

  /** If the earlier process keeps sending, the later one isn't a restart of it. */
  private boolean severalNodes(Entry hidden, Entry winner) {
    Preferred now = preferred.get(hidden.id.name());
    return (now != null && now.confirmed)
        || hidden.lastContact.isAfter(winner.added.plus(RESTART_TIME));
  }

  /**
   * If a replaced process keeps sending, there are two nodes, and the earlier one is shown again.
   */
  public void showDuplicates() {
    for (Entry entry : List.copyOf(byMember.values())) {
      if (entry.state.reachable() && !entry.published.reachable()) {
        current(entry.id.name())
            .filter(winner -> entry.id.life() < winner.id.life() && severalNodes(entry, winner))
            .ifPresent(winner -> prefer(entry.id.name(), entry.member.id(), true));
      }
    }
  }

  /** Makes a new snapshot, with the latest contacts. */
  public void refresh() {
    List<Peer> all = new ArrayList<>(byMember.size());
    byName.values().forEach(entries -> all.addAll(shown(entries)));
    snapshot = Collections.unmodifiableList(all);
  }

  /** Makes a new snapshot in which only the processes with this name differ. */
  private void refresh(String name) {
    List<Peer> all = new ArrayList<>(snapshot);
    int from = Peer.indexOf(all, new NodeLife(name, Long.MIN_VALUE));
    int to = from;
    while (to < all.size() && all.get(to).id().name().equals(name)) {
      to++;
    }
    all.subList(from, to).clear();
    all.addAll(from, shown(named(name)));
    snapshot = Collections.unmodifiableList(all);
  }

  /** One peer for each life among the entries of a name, in order. */
  private Collection<Peer> shown(List<Entry> entries) {
    Map<NodeLife, Peer> peers = new TreeMap<>();
    for (Entry entry : entries) {
      if (!entry.id.equals(self)) {
        peers.merge(entry.id, entry.peer(), (a, b) -> a.state().reachable() ? a : b);
      }
    }
    return peers.values();
  }

  private List<Entry> named(String name) {
    return byName.getOrDefault(name, List.of());
  }

  private void setState(Entry entry, PeerState state) {
    entry.state = state;
    if (state.reachable()) {
      gone.remove(entry);
      reachableByAddress.put(entry.member.address(), entry);
    } else {
      gone.add(entry);
      reachableByAddress.remove(entry.member.address(), entry);
    }
    reachable = reachableByAddress.size();
  }

  /** Drops an entry that is gone. */
  private void remove(Entry entry) {
    String name = entry.id.name();
    gone.remove(entry);
    byMember.remove(entry.member.id());
    named(name).remove(entry);
    byName.remove(name, List.of());
    shownReachable -= entry.published.reachable() ? 1 : 0;
    refresh(name);
  }

  private static String duplicate(String name, String address, String otherAddress) {
    return "two nodes call themselves \""
        + name
        + "\": one at "
        + address
        + ", one at "
        + otherAddress
        + "; give one of them another node_name";
  }

  /** The reachable process to show for this name: the preferred one, or the newest. */
  private Optional<Entry> current(String name) {
    Preferred wanted = preferred.get(name);
    Entry entry = wanted == null ? null : byMember.get(wanted.memberId);
    if (entry != null && entry.state.reachable()) {
      return Optional.of(entry);
    }
    preferred.remove(name);
    return newest(name);
  }

  private Optional<Entry> newest(String name) {
    return named(name).stream()
        .filter(entry -> entry.state.reachable())
        .max(
            Comparator.comparing((Entry entry) -> entry.id)
                .thenComparing(entry -> entry.member.id()));
  }

  /** Updates the published states of all processes with this name, and notifies the listener. */
  private void publish(String name) {
    Optional<Entry> winner = current(name);
    List<Peer> changes = new ArrayList<>();
    for (Entry entry : named(name)) {
      boolean hidden = entry.state.reachable() && winner.filter(best -> best == entry).isEmpty();
      PeerState published = hidden ? PeerState.DEAD : entry.state;
      if (published != entry.published || !entry.announced) {
        entry.announced = true;
        shownReachable += (published.reachable() ? 1 : 0) - (entry.published.reachable() ? 1 : 0);
        entry.published = published;
        entry.since = world.now();
        changes.add(entry.peer());
      }
    }
    prune();
    refresh(name);
    changes.stream().filter(peer -> !peer.id().equals(self)).forEach(changed);
  }

  /** Processes that still answer count if they are shown as DEAD, but are never dropped. */
  private void prune() {
    while (byMember.size() - shownReachable > MAX_GONE && !gone.isEmpty()) {
      remove(gone.iterator().next());
    }
  }
}
