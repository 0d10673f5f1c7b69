package io.ringdaemon.daemon.runtime;

import io.ringdaemon.client.internal.HostDialer;
import io.ringdaemon.collect.BoundedMap;
import io.ringdaemon.daemon.config.HostPort;
import io.ringdaemon.daemon.config.RingConfig;
import io.ringdaemon.daemon.disk.VoteFile;
import io.ringdaemon.daemon.node.Gossip;
import io.ringdaemon.daemon.node.NodeContext;
import io.ringdaemon.election.Leadership;
import io.ringdaemon.gossip.mesh.Mesh;
import io.ringdaemon.gossip.mesh.Peer;
import io.ringdaemon.gossip.mesh.wire.Address;
import io.ringdaemon.member.RingMember;
import io.ringdaemon.node.Courier;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.text.Printable;
import io.ringdaemon.time.World;
import io.ringdaemon.vote.FirstVoters;
import io.ringdaemon.vote.StampedList;
import io.ringdaemon.vote.Vote;
import io.ringdaemon.vote.VoteStore;
import io.ringdaemon.vote.VoterAdoption;
import io.ringdaemon.vote.VoterList;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * Finds the nodes at the addresses of a ring's voters. Host names are looked up every few seconds,
 * off the loop.
 */
public final class Voters {
  private static final Duration LOOK_UP = Duration.ofSeconds(2);

  /** A name that nobody has asked for in this time is no longer in a list. */
  private static final Duration UNUSED = Duration.ofMinutes(10);

  /** Debian gives a host's own name this address. */
  private static final String OWN_NAME = "127.0.1.1";

  private static final int MAX_LOOKUPS = 32;

  /** A voter's node, and what it was found in. Each change of a table asks for it several times. */
  private record Lookup(
      boolean isName,
      List<String> addresses,
      Peer self,
      List<Peer> peers,
      Optional<NodeLife> node) {}

  private final World world;
  private final Executor lookupThreads;
  private final Mesh mesh;
  private final Address own;
  private final Map<String, List<String>> resolved = new ConcurrentHashMap<>();
  private final Map<String, Long> lastAsked = new ConcurrentHashMap<>(); // by name
  private final Map<String, Lookup> lookups =
      Collections.synchronizedMap(BoundedMap.lru(MAX_LOOKUPS));

  private Voters(NodeContext node, Mesh mesh) {
    this.world = node.world();
    this.lookupThreads = node.threads().each("voter-address");
    this.mesh = mesh;
    this.own = Address.canonical(mesh.self().address()).orElseThrow();
  }

  /** What this node has saved about a ring's voters; empty if that can't be read. Blocks. */
  public static Optional<VoteStore.Saved> saved(NodeContext node, String ring) {
    VoteFile file = file(node, ring);
    Optional<VoteStore.Saved> saved =
        node.threads().await(file.load().exceptionally(unreadable -> Optional.empty()));
    if (saved.isEmpty() || !node.threads().await(file.isKept())) {
      return saved;
    }
    if (!isTurnedOff(node, ring)) {
      return Optional.of(saved.get().withConfigured(VoterList.EMPTY));
    }
    // Saved, so that the voters stay off if the empty list is removed later.
    VoteStore.Saved off = saved.get().withConfigured(saved.get().voters());
    node.threads().await(file.save(off).exceptionally(untilTheNextStart -> null));
    return Optional.of(off);
  }

  /** Whether the configuration says {@code voters: []}. */
  private static boolean isTurnedOff(NodeContext node, String ring) {
    return Optional.ofNullable(node.config().rings().get(ring))
        .map(RingConfig::leaderElection)
        .filter(it -> it.voters().isEmpty() && !it.leavesOutVoters())
        .isPresent();
  }

  private static VoteFile file(NodeContext node, String ring) {
    return new VoteFile(node.dataDir(), ring + ".vote", !isTurnedOff(node, ring));
  }

  /** Keeps the member from leading while it waits for the voters of other hosts. */
  private static VoterAdoption adoptionBy(RingMember member, World world) {
    VoterAdoption adoption = new VoterAdoption();
    member
        .election()
        .ifPresent(election -> {
          Runnable check =
              () -> {
                Optional<String> leader =
                    election
                        .decider()
                        .leaderAt(world.nanoTime())
                        .map(Leadership.Leader::instanceId);
                election.abstain(adoption.onChange(member.ring(), leader));
              };
          member.listen(check);
          member.listenToEntries(check);
        });
    return adoption;
  }

  /** Starts to wait for a ring's first voters. On the loop. */
  static FirstVoters awaitFirst(
      NodeContext node,
      RingStore store,
      RingMember member,
      Optional<VoteStore.Saved> saved,
      Runnable promised) {
    Gossip gossip = node.gossip().orElseThrow();
    var context =
        new FirstVoters.Context(
            store.world(),
            member::ring,
            new Voters(node, gossip.mesh())::nodeAt,
            gossip.store().courier(),
            file(node, store.ring()),
            isTurnedOff(node, store.ring())
                ? Optional.empty()
                : Optional.of(adoptionBy(member, store.world())),
            promised);
    return new FirstVoters(store.key(), context, saved);
  }

  /**
   * Starts this node's part in the votes, with the list that it has promised, if any. On the loop.
   */
  static Vote start(
      NodeContext node,
      RingStore store,
      List<String> configured,
      Optional<StampedList> promised,
      int patience,
      UnaryOperator<Courier> observed) {
    Gossip gossip = node.gossip().orElseThrow();
    Voters voters = new Voters(node, gossip.mesh());
    VoterList inFile = list(configured, gossip.mesh().self().address());
    StampedList first = promised.orElse(StampedList.configured(inFile));
    first.voters().addresses().forEach(voters::follow);
    Vote vote =
        new Vote(
            new Vote.Context(
                store.world(),
                store.key(),
                node.self(),
                voters::nodeAt,
                observed.apply(gossip.store().courier()),
                file(node, store.ring()),
                patience),
            first,
            inFile);
    node.metrics()
        .gauge(
            "ring_daemon_voters_missing",
            "Voters that don't answer this node, or don't vote",
            () -> vote.problems().size(),
            "name",
            store.ring());
    return vote;
  }

  /** The form in which all nodes compare a list, for a node with the gossip address {@code own}. */
  public static VoterList list(List<String> configured, String own) {
    int port = HostPort.parse(own).orElseThrow().port();
    return new VoterList(
        configured.stream()
            .map(text -> HostPort.parse(text).orElse(new HostPort(text, port)))
            .map(it ->
                Address.literal(it.host(), it.port()).map(Address::toString).orElse(it.toString()))
            .toList());
  }

  /** The same for addresses that somebody has typed. Fails with a sentence about a wrong one. */
  public static VoterList parse(List<String> typed, String own) {
    List<String> addresses = new ArrayList<>();
    for (String text : typed) {
      String address = HostPort.address(HostPort.host(text)).toLowerCase(Locale.ROOT);
      if (!HostPort.isHost(address) && HostPort.parse(address).isEmpty()) {
        throw new IllegalArgumentException(
            "\"%s\" isn't HOST or HOST:PORT.".formatted(Printable.text(text, 300, '?')));
      }
      addresses.add(address);
    }
    return list(addresses, own);
  }

  /** Empty for an IP address. */
  private static Optional<HostPort> nameOf(String voter) {
    return HostPort.parse(voter).filter(it -> Address.literal(it.host(), it.port()).isEmpty());
  }

  /** Begins to look up a name, or goes on with it. */
  private void follow(String voter) {
    Optional<HostPort> name = nameOf(voter);
    if (name.isPresent() && lastAsked.put(voter, world.nanoTime()) == null) {
      lookUp(name.get());
    }
  }

  private void lookUpAgain(HostPort voter) {
    String name = voter.toString();
    if (world.nanoTime() - lastAsked.getOrDefault(name, 0L) < UNUSED.toNanos()) {
      lookUp(voter);
    } else {
      lastAsked.remove(name);
      resolved.remove(name);
    }
  }

  /**
   * While a name has no address, the last ones are used: an outage of DNS must not end the lead.
   */
  private void lookUp(HostPort voter) {
    lookupThreads.execute(() -> {
      List<String> found =
          HostDialer.addresses(voter.host()).stream()
              .map(ip ->
                  Address.of(ip.getHostAddress().equals(OWN_NAME) ? own.ip() : ip, voter.port())
                      .toString())
              .toList();
      if (!found.isEmpty()) {
        resolved.put(voter.toString(), found);
      }
      world.loop().after(LOOK_UP, () -> lookUpAgain(voter));
    });
  }

  /** A name that stands for several nodes is no voter. */
  @SuppressWarnings("ReferenceEquality") // the mesh makes a new list whenever a peer changes
  private Optional<NodeLife> nodeAt(String voter) {
    List<Peer> peers = mesh.peers();
    Lookup last = lookups.get(voter);
    boolean isName = last == null ? nameOf(voter).isPresent() : last.isName;
    if (isName) {
      follow(voter);
    }
    List<String> addresses = resolved.getOrDefault(voter, List.of(voter));
    Peer self = mesh.self();
    if (last == null
        || last.peers != peers
        || last.self != self
        || !last.addresses.equals(addresses)) {
      last = new Lookup(isName, addresses, self, peers, find(addresses, self, peers));
      lookups.put(voter, last);
    }
    return last.node;
  }

  private static Optional<NodeLife> find(List<String> addresses, Peer self, List<Peer> peers) {
    List<Peer> found =
        Stream.concat(Stream.of(self), peers.stream())
            .filter(peer -> addresses.contains(peer.address()))
            .toList();
    return found.stream().map(Peer::address).distinct().count() > 1
        ? Optional.empty()
        : found.stream().filter(peer -> peer.state().reachable()).map(Peer::id).findFirst();
  }
}
