package io.ringdaemon.table;

import io.ringdaemon.command.Result;
import io.ringdaemon.election.Leadership;
import io.ringdaemon.election.Majority;
import io.ringdaemon.kv.EntryMap;
import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.table.internal.Movable;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.LongPredicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/**
 * A table that the nodes of a ring change by rules: in gossip on the leader ({@link LeaderTable}),
 * in etcd and Consul on any node ({@link StoreTable}) or on the leader ({@link FencedTable}), or
 * first the one and then the other ({@link MovableTable}).
 *
 * <p><b>Guarantees</b> ({@code SharedTableContract}): a rule sees all changes that were answered
 * before it, and is answered once its changes and all that it saw are stored ({@link Batches}). A
 * rule that is refused or fails may have taken effect. If it isn't {@linkplain Rule#isRepeatable
 * repeatable}, the answer says so. An owner that promises more uses a {@link DiskWait}.
 *
 * <p>Only the table knows where it is kept; its owner asks it for what follows from that.
 *
 * <p><b>Threading:</b> confined to the loop. <b>Bounds:</b> the rules limit the table.
 */
public interface SharedTable<V> {
  /** What a table needs from its environment. */
  record Context(
      World world,
      TableStore tables,
      NodeLife self,
      Supplier<Ring> ring,
      Supplier<Optional<Leadership>> leadership,
      Optional<Majority> voters) {
    public KvStore store() {
      return tables.kv();
    }

    /** The epoch in which this node leads now; 0 if it doesn't. */
    long ownEpoch() {
      long now = world.nanoTime();
      return leadership
          .get()
          .filter(current -> current.selfLeads(now))
          .flatMap(current -> current.leaderAt(now))
          .map(Leadership.Leader::epoch)
          .orElse(0L);
    }

    /** Whether this node's lead with this epoch is neither confirmed nor lost. */
    boolean isLapsed(long epoch) {
      return leadership
          .get()
          .filter(it -> it.epoch() == epoch && it.isLapsed(world.nanoTime()))
          .isPresent();
    }
  }

  /** Whoever applies rules to the table. */
  interface Owner<V> {
    /** This node is about to make its first change as the leader. */
    void onLeading();

    /**
     * Precedes the first {@link #onLeading} of each epoch in gossip. All leases that earlier
     * leaders have confirmed are at least this old.
     */
    default void onTakeover(Duration leaseAge) {}

    /** Whether the store has what this node had saved. Until then, leaders aren't sent it. */
    default boolean restored() {
      return true;
    }

    /** Whether a change of voters must carry the table over. */
    default boolean inUse() {
      return true;
    }

    /** Whether the table has data that leaders before {@code epoch} have written. */
    default boolean hasDataBefore(V table, long epoch) {
      return false;
    }

    /** How long work may go on that was granted from this table, if nothing is renewed. */
    default Duration longestLease(V table) {
      return Duration.ZERO;
    }

    default void onPrepared() {}

    /** The table has changed, or its protocol has work to do. So it needs ticks for a while. */
    default void wake() {}

    /** Empty unless the table can move between one value and entries in etcd or Consul. */
    default Optional<Movable<V>> movable() {
      return Optional.empty();
    }

    /** The term goes on after a lapse of this length, in which nothing could be renewed. */
    default void onResumed(Duration lapse) {}

    /** What a store gets back after a restore, of the table that this node had {@code seen}. */
    default V toWriteBack(V restored, V seen) {
      return seen;
    }

    /** From now on rules see these entries, which other nodes may have written. */
    default void onMerged(V entries) {}
  }

  /** Decides what a request does. It may be applied again, to a later table. */
  interface Rule<V, R> {
    Outcome<V, R> apply(State<V> state);

    /**
     * Whether it may be applied again if a store's answer is lost, and it may have taken effect.
     */
    default boolean isRepeatable() {
      return true;
    }

    /** The same rule, but not repeatable. */
    static <V, R> Rule<V, R> atMostOnce(Rule<V, R> rule) {
      return new Rule<>() {
        @Override
        public Outcome<V, R> apply(State<V> state) {
          return rule.apply(state);
        }

        @Override
        public boolean isRepeatable() {
          return false;
        }
      };
    }
  }

  /**
   * What a rule decides on.
   *
   * @param votedEpoch the epoch that voters or the store's lock granted this node; otherwise 0
   * @param executed whether a transaction is known to have been executed
   */
  record State<V>(V table, long votedEpoch, LongPredicate executed) {}

  /**
   * What a rule has decided.
   *
   * @param table the same object as in the state if nothing changed
   * @param changes the entries that differ; may contain others
   * @param transactions the ids of the transactions that made the changes; the keys give their
   *     order
   */
  record Outcome<V, R>(R result, V table, V changes, Map<Long, Long> transactions) {
    public static <V, R> Outcome<V, R> unchanged(R result, State<V> state) {
      return new Outcome<>(result, state.table, state.table, Map.of());
    }
  }

  /**
   * Starts to take part.
   *
   * @param kind the beginning of the topic of its messages
   * @param disk used only where the leader alone changes the table
   */
  static <V extends EntryMap<?, V>> SharedTable<V> open(
      Context context, String kind, Key<V> key, TableDisk<V> disk, Owner<V> owner) {
    return context.tables.open(context, kind, key, disk, owner);
  }

  /** Applies a rule. Refuses if this node may not change the table; fails if the store does. */
  <R> CompletionStage<Result<R>> apply(Rule<V, R> rule);

  /** The same for a rule about one entry. It doesn't wait for changes of other entries. */
  default <R> CompletionStage<Result<R>> applyTo(String id, Rule<V, R> rule) {
    return apply(rule);
  }

  /** Why this node leads but can't change the table, in words; empty if it can. Any thread. */
  default Optional<String> obstacle() {
    return Optional.empty();
  }

  /** The table as the next rule would probably see it; empty unless this node may change it. */
  Optional<V> current();

  /**
   * Whether all nodes apply rules. Then they learn of signs of life, such as renewals, only from
   * the store. Otherwise the leader can keep these in its memory.
   */
  boolean hasManyWriters();

  /**
   * If a partition can hide changes from this node: the names of the other nodes whose changes it
   * has. Empty if it has all changes.
   */
  Optional<Set<String>> limitedTo();

  /**
   * The names of reachable nodes that haven't sent this leader their table. They may not know it.
   */
  default Set<String> silentNodes() {
    return Set.of();
  }

  /**
   * Whether nodes merge entries into their own copies. Otherwise these only follow etcd or Consul.
   */
  boolean isGossiped();

  /**
   * For how long a former leader may still answer after {@link Owner#onLeading}, because a store
   * can end a lock before its holder knows.
   */
  Duration leaderOverlap();

  /**
   * A time after the dates of all changes that a restored store has lost for good, in Unix
   * milliseconds; 0 if none are known. New versions must exceed it, because the lost ones may have
   * been dated by a clock that was ahead.
   */
  long lostUntil();

  /**
   * A quick estimate of the share of the store's largest value that this table would take with
   * {@code moreBytes}. It is exact for the stored table, and 0 unless the table is one value in
   * etcd or Consul.
   */
  double fullness(V table, long moreBytes);

  /**
   * Why this table doesn't fit into a {@code share} of that value; empty if it does. This is exact,
   * and encodes the table.
   */
  Optional<String> tooLarge(V table, double share);

  /**
   * Completes when the answered changes are on a disk, and fails if this node's disk does. With
   * voters or a store, they are there already.
   */
  default CompletionStage<Void> sync() {
    return CompletableFuture.completedFuture(null);
  }

  /** Whether {@link #sync} needs this node's disk, and the last write to it has failed. */
  default boolean hasDiskFailed() {
    return false;
  }

  /**
   * Keeps edits that a merge has undone for the operator, in words. Only for a table that is {@link
   * #limitedTo} some nodes.
   *
   * @param lost those that are lost for good; may be empty
   * @param pending all that are being made again; may be empty
   */
  default void reportUndoneEdits(String lost, String pending) {
    throw new IllegalStateException("no merge can undo an edit in this table");
  }

  /**
   * Whether the table has moved from one value to entries, so that only nodes that know both can
   * use it.
   */
  default boolean isSealed() {
    return false;
  }

  /**
   * Makes a sealed table one value again, and completes with why that isn't possible; empty if it
   * is one. Fails if that is unknown.
   *
   * @param forms ways to shorten the table, of which the first that fits is used
   */
  default CompletionStage<Optional<String>> fold(List<UnaryOperator<V>> forms) {
    return CompletableFuture.completedFuture(Optional.empty());
  }

  /** Must be called several times a second while the table is in use. */
  void tick();

  void stop();
}
