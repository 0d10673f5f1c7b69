package io.ringdaemon.table;

import io.ringdaemon.election.Majority;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.table.TableProtocol.Quorum;
import io.ringdaemon.table.TableProtocol.View;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Says when a change is committed, and when a new leader knows all committed changes. Pure.
 *
 * <p>With voters, a change is committed when most voters have it on disk. A new leader waits for
 * the tables of most voters, so one of them has it. Without voters, a change is committed when one
 * other node has it in memory, or when no other node answers.
 */
sealed interface CommitRule {
  /**
   * What a new leader has heard. The sets include the leader itself.
   *
   * @param heard the nodes whose tables it has
   * @param complete those of them that aren't blank
   * @param silent reachable nodes whose tables it lacks
   * @param waited whether it has waited long enough for those. That never holds while its table is
   *     empty and another is on hold
   */
  record Tables(
      Set<NodeLife> heard, Set<NodeLife> complete, Set<NodeLife> silent, boolean waited) {}

  /** Whether a batch is committed once these nodes have stored it. */
  boolean isCommitted(Set<NodeLife> storedBy, Optional<TableTransfer> transfer);

  /** Whether a leader may begin to change the table. */
  boolean isSettled(Tables tables);

  /** Whether a leader that is settled with these tables may lack one that an absent node has. */
  boolean mayLackTable(Tables tables);

  /** The nodes that can store a batch. If the leader is among them, it writes to its own disk. */
  List<NodeLife> acceptors();

  /** How many other nodes are sent a batch at a time: twice as many as it needs. */
  int copies();

  /** If not, nodes confirm from memory, and the leader goes on without those that don't answer. */
  boolean needsVotersDisks();

  Optional<String> whyUnsettled(Tables tables);

  Optional<String> whyUncommitted();

  /** Only the voters of the list in use count. */
  record WithVoters(NodeLife self, View view) implements CommitRule {
    /** While the voters are being changed, the next list must have the batch too. */
    @Override
    public boolean isCommitted(Set<NodeLife> storedBy, Optional<TableTransfer> transfer) {
      return voters().areMost(storedBy::contains)
          && transfer.map(it -> it.allowsCommit(storedBy)).orElse(true);
    }

    @Override
    public boolean isSettled(Tables tables) {
      List<NodeLife> writers = view.formerWriters();
      boolean allVoters = voters().areAll(tables.heard::contains);
      if (!writers.isEmpty()) { // these are the ring's first voters, so any node may have a change
        return allVoters && tables.heard.containsAll(writers);
      }
      return voters().areMost(tables.complete::contains) || allVoters || looksNew(tables);
    }

    /**
     * In a new cluster all voters are blank, and nothing suggests that an absent one has a table.
     */
    private boolean looksNew(Tables tables) {
      return voters().areMost(tables.heard::contains)
          && voters().count(tables.complete::contains) == 0
          && tables.waited
          && view.isEmpty()
          && !view.hasDamagedCopy()
          && !view.missesInstance(tables.silent);
    }

    @Override
    public boolean mayLackTable(Tables tables) {
      return looksNew(tables) && !voters().areAll(tables.heard::contains);
    }

    @Override
    public List<NodeLife> acceptors() {
      return view.transfer().map(Majority.Transfer::nodes).orElseGet(() -> voters().voters());
    }

    /** During a change of voters, all nodes get it. */
    @Override
    public int copies() {
      return view.transfer().isPresent()
          ? Integer.MAX_VALUE
          : 2 * (voters().needed() - voters().count(self::equals));
    }

    @Override
    public boolean needsVotersDisks() {
      return true;
    }

    @Override
    public Optional<String> whyUnsettled(Tables tables) {
      Quorum voters = voters();
      return Optional.of(
          view.formerWriters().isEmpty()
              ? "the leader needs the tables of %d voters that have kept their data_dir, or of all %s, but has %d and %d"
                  .formatted(
                      voters.needed(),
                      voters.size() == Majority.UNKNOWN_SIZE ? "voters" : voters.size(),
                      voters.count(tables.complete::contains),
                      voters.count(tables.heard::contains))
              : "the first leader with voters needs the tables of all hosts and voters, but some don't answer");
    }

    @Override
    public Optional<String> whyUncommitted() {
      return Optional.of(
          "fewer than %d voters can write to their data_dir".formatted(voters().needed()));
    }

    private Quorum voters() {
      return view.quorum().orElseThrow();
    }
  }

  /** A change survives the failure of its leader, but each side of a partition commits its own. */
  record WithoutVoters(View view) implements CommitRule {
    @Override
    public boolean isCommitted(Set<NodeLife> storedBy, Optional<TableTransfer> transfer) {
      return !storedBy.isEmpty();
    }

    @Override
    public boolean isSettled(Tables tables) {
      return tables.waited;
    }

    @Override
    public boolean mayLackTable(Tables tables) {
      return true;
    }

    @Override
    public List<NodeLife> acceptors() {
      return view.others();
    }

    @Override
    public int copies() {
      return 2;
    }

    @Override
    public boolean needsVotersDisks() {
      return false;
    }

    @Override
    public Optional<String> whyUnsettled(Tables tables) {
      return Optional.empty();
    }

    @Override
    public Optional<String> whyUncommitted() {
      return Optional.empty();
    }
  }
}
