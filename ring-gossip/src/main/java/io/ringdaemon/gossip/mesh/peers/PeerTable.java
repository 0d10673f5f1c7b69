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
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * The other nodes, and whether they are alive. If several processes with the same node name answer,
 * only one is shown as reachable: the newest, unless {@link NameConflicts} prefers another. Of
 * several at the same address it is the one that was in contact last. The others are DEAD.
 *
 * <p>Confined to the loop, except {@link #snapshot}. <b>Bounds:</b> 1,000 peers that are DEAD or
 * LEFT; the oldest are dropped.
 */
public final class PeerTable {
  static final int MAX_GONE = 1_000;

  /** If two processes with the same name both send for this long, it isn't a restart. */
  private static final Duration RESTART_TIME = Duration.ofSeconds(2);

  private static final class Entry {
    private final Member member;
    private final NodeLife id;
    private PeerState state;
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
      state = PeerState.ALIVE;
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
  private final Map<String, Hello> introductions = // by member id, oldest first
      BoundedMap.lru(Mesh.MAX_MEMBERS);
  private final Map<String, Preferred> preferred = BoundedMap.fifo(Mesh.MAX_MEMBERS); // by name
  private volatile List<Peer> snapshot = List.of();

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
    Entry entry = byMember.computeIfAbsent(member.id(), key -> new Entry(member, hello, now));
    entry.state = PeerState.ALIVE;
    entry.hello = hello;
    entry.added = now;
    entry.lastContact = now;
    List<Member> replaced = new ArrayList<>();
    for (Entry other : List.copyOf(byMember.values())) {
      if (other != entry
          && other.state.reachable()
          && other.member.address().equals(member.address())) {
        other.state = PeerState.DEAD;
        replaced.add(other.member);
        publish(other.id.name());
      }
    }
    publish(member.peer().name());
    return replaced;
  }

  /** The earliest process with this name that is ALIVE at another address. */
  Optional<Member> earliest(String name, String otherThan) {
    return byMember.values().stream()
        .filter(entry -> entry.id.name().equals(name) && entry.state == PeerState.ALIVE)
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
    entry.state = state;
    publish(entry.id.name());
  }

  /** The member is suspected, or refuted that. Has no effect on members that are gone. */
  public void updateState(String memberId, PeerState state) {
    Entry entry = byMember.get(memberId);
    if (entry != null && entry.state.reachable() && entry.state != state) {
      entry.state = state;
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

  /** The member sent a message. */
  public void onMessage(String memberId) {
    Entry entry = byMember.get(memberId);
    if (entry != null) {
      entry.lastContact = world.now();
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
    for (Entry entry : byMember.values()) {
      if (entry.id.equals(id) && entry.published.reachable()) {
        return Optional.of(entry.member.address());
      }
    }
    return Optional.empty();
  }

  /** The last known address of this peer. */
  public Optional<String> lastAddress(NodeLife id) {
    return byMember.values().stream()
        .filter(entry -> entry.id.equals(id))
        .map(entry -> entry.member.address())
        .reduce((older, newer) -> newer);
  }

  /** Addresses of all members that answer, including those shown as DEAD. */
  public Set<String> reachableAddresses() {
    Set<String> addresses = new TreeSet<>();
    for (Entry entry : byMember.values()) {
      if (entry.state.reachable()) {
        addresses.add(entry.member.address());
      }
    }
    return addresses;
  }

  /** The member that answers at this address. */
  public Optional<Member> reachableAt(String address) {
    return reachableMembers().stream()
        .filter(member -> member.address().equals(address))
        .findFirst();
  }

  /** All members that answer, including those shown as DEAD. */
  public List<Member> reachableMembers() {
    return byMember.values().stream()
        .filter(entry -> entry.state.reachable())
        .map(entry -> entry.member)
        .toList();
  }

  public int reachable() {
    return (int) byMember.values().stream().filter(entry -> entry.state.reachable()).count();
  }

  public boolean alone() {
    return byMember.values().stream().noneMatch(entry -> entry.state.reachable());
  }

  public void forget(NodeLife id) {
    if (byMember.values().removeIf(entry -> entry.id.equals(id) && !entry.state.reachable())) {
      refresh();
    }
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
            .ifPresent(
                winner ->
                    problems.add(
                        duplicate(
                            entry.id.name(), winner.member.address(), entry.member.address())));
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
    Map<NodeLife, Peer> peers = new LinkedHashMap<>();
    byMember.values().stream()
        .filter(entry -> !entry.id.equals(self))
        .map(Entry::peer)
        .sorted(Comparator.comparing(Peer::id))
        .forEach(peer -> peers.merge(peer.id(), peer, (a, b) -> a.state().reachable() ? a : b));
    snapshot = List.copyOf(peers.values());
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
    return byMember.values().stream()
        .filter(entry -> entry.id.name().equals(name) && entry.state.reachable())
        .max(
            Comparator.comparing((Entry entry) -> entry.id)
                .thenComparing(entry -> entry.member.id()));
  }

  /** Updates the published states of all processes with this name, and notifies the listener. */
  private void publish(String name) {
    Optional<Entry> winner = current(name);
    List<Peer> changes = new ArrayList<>();
    for (Entry entry : byMember.values()) {
      if (!entry.id.name().equals(name)) {
        continue;
      }
      boolean hidden = entry.state.reachable() && winner.filter(best -> best == entry).isEmpty();
      PeerState published = hidden ? PeerState.DEAD : entry.state;
      if (published != entry.published || !entry.announced) {
        entry.announced = true;
        entry.published = published;
        entry.since = world.now();
        changes.add(entry.peer());
      }
    }
    prune();
    refresh();
    changes.stream().filter(peer -> !peer.id().equals(self)).forEach(changed);
  }

  /** Processes that still answer count if they are shown as DEAD, but are never dropped. */
  private void prune() {
    long tooMany =
        byMember.values().stream().filter(entry -> !entry.published.reachable()).count() - MAX_GONE;
    if (tooMany > 0) {
      byMember.values().stream()
          .filter(entry -> !entry.state.reachable())
          .sorted(Comparator.comparing((Entry entry) -> entry.since))
          .limit(tooMany)
          .toList()
          .forEach(oldest -> byMember.remove(oldest.member.id()));
    }
  }
}
