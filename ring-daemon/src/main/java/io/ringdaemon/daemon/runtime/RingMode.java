package io.ringdaemon.daemon.runtime;

import io.ringdaemon.daemon.config.KvStoreConfig.Store;
import io.ringdaemon.daemon.config.RingConfig;
import io.ringdaemon.daemon.node.NodeContext;
import io.ringdaemon.daemon.peers.StorePeers;
import io.ringdaemon.election.LeaderLock;
import io.ringdaemon.member.RingMember;
import io.ringdaemon.store.StoreLock;
import io.ringdaemon.table.TableStore;
import io.ringdaemon.vote.FirstVoters;
import io.ringdaemon.vote.StampedList;
import io.ringdaemon.vote.Vote;
import io.ringdaemon.vote.VoteStore;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Where a ring is kept, and who confirms its leader: nobody, voters, or etcd or Consul.
 *
 * <p><b>Threading:</b> created on the loop, and then any thread.
 */
sealed interface RingMode {
  /**
   * The mode that the configuration and the last vote ask for.
   *
   * @param found the ring was discovered, and not configured
   * @param lastVote see {@link Voters#saved}
   */
  static RingMode of(
      NodeContext node,
      RingStore store,
      RingConfig options,
      boolean found,
      Optional<VoteStore.Saved> lastVote) {
    if (options.kvstore().store() != Store.MEMBERLIST) {
      return new InStore(node, store, options);
    }
    RingConfig.LeaderElection election = options.leaderElection();
    if (!election.voters().isEmpty()) {
      return new Voted(node, store, election.voters(), Optional.empty(), election.patience());
    }
    boolean mayGetVoters = !found && election.enabled();
    Optional<StampedList> promised = lastVote.flatMap(FirstVoters::promisedIn);
    return mayGetVoters && promised.isPresent()
        ? new Voted(node, store, List.of(), promised, lastVote.orElseThrow().patience())
        : new Unvoted(node, store, mayGetVoters, lastVote);
  }

  /** What an instance must hold to lead. */
  @Nullable LeaderLock lock();

  /** See {@link RingRuntime#leaderTables}. */
  Optional<TableStore> leaderTables();

  /** Begins to wait for the ring's first voters, if it can get any. On the loop. */
  default Optional<FirstVoters> awaitVoters(RingMember member, Runnable onPromised) {
    return Optional.empty();
  }

  /** Begins to look for the other daemons in the ring's store, if they meet there. On the loop. */
  default Optional<StorePeers> findPeers(RingMember member) {
    return Optional.empty();
  }

  default Optional<String> whyNotReady() {
    return Optional.empty();
  }

  /** In gossip, without voters. */
  record Unvoted(
      NodeContext node, RingStore store, boolean mayGetVoters, Optional<VoteStore.Saved> lastVote)
      implements RingMode {
    @Override
    public @Nullable LeaderLock lock() {
      return null;
    }

    @Override
    public Optional<TableStore> leaderTables() {
      return Optional.of(store.tables());
    }

    @Override
    public Optional<FirstVoters> awaitVoters(RingMember member, Runnable onPromised) {
      return mayGetVoters
          ? Optional.of(Voters.awaitFirst(node, store, member, lastVote, onPromised))
          : Optional.empty();
    }
  }

  /** In gossip, with the configured voters or those that this node has promised to use. */
  final class Voted implements RingMode {
    private final TableStore tables;
    private final VoteContact contact;
    private final Vote vote;

    private Voted(
        NodeContext node,
        RingStore store,
        List<String> configured,
        Optional<StampedList> promised,
        int patience) {
      this.tables = store.tables();
      this.contact = new VoteContact(node, store.ring());
      this.vote = Voters.start(node, store, configured, promised, patience, contact::observe);
      if (node.config().server().readyNeedsVoter()) {
        contact.watch(vote);
      }
    }

    @Override
    public LeaderLock lock() {
      return vote;
    }

    @Override
    public Optional<TableStore> leaderTables() {
      return Optional.of(tables);
    }

    @Override
    public Optional<String> whyNotReady() {
      return contact.problem();
    }
  }

  /** In etcd or Consul, or in two stores while it moves. */
  final class InStore implements RingMode {
    private final NodeContext node;
    private final RingStore store;
    private final @Nullable StoreLock lock;
    private final Optional<TableStore> fenced;

    private InStore(NodeContext node, RingStore store, RingConfig options) {
      this.node = node;
      this.store = store;
      this.lock = store.lock(options.instanceIdOr(node.self().name()));
      this.fenced =
          lock != null && node.config().memberlist().joinThroughStore()
              ? Optional.of(store.fenced(lock, node.gossip().orElseThrow().store()))
              : Optional.empty();
    }

    @Override
    public @Nullable LeaderLock lock() {
      return lock;
    }

    @Override
    public Optional<TableStore> leaderTables() {
      return fenced;
    }

    @Override
    public Optional<StorePeers> findPeers(RingMember member) {
      if (!node.config().memberlist().joinThroughStore() || !store.kvstore().usesEtcdOrConsul()) {
        return Optional.empty();
      }
      return node.gossip()
          .map(it ->
              new StorePeers.Node(node.world(), node.self(), node.config(), it.mesh(), it.store()))
          .map(it -> new StorePeers(it, store.store(), store.remotes(), member));
    }
  }
}
