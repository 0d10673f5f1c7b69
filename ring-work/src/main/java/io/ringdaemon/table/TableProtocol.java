package io.ringdaemon.table;

import io.ringdaemon.election.Majority;
import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.proto.TableMessage;
import io.ringdaemon.proto.TableState;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * One node's part in the protocol of a table in gossip (docs/dev/reference/tables.md). Pure: it
 * takes events and returns directives, which {@link LeaderTable} executes. It never sees the
 * entries.
 *
 * <pre>
 *   a new leader ──prepare (claim)───▶ all others, which refuse earlier leaders from then on
 *                ◀─their tables (state)      enough of them: the term is settled
 *                ──replicate (copy)──▶ some others
 *                ◀─stored                    enough of them: the batch is committed
 * </pre>
 *
 * <p>This class begins and ends terms, and passes each event to its role: every node is an {@link
 * Acceptor}, and the leader also has a {@link LeaderTerm}. {@link CommitRule} says what is enough.
 *
 * <p><b>Time:</b> elapsed nanoseconds, passed in.
 */
final class TableProtocol {
  private static final int MAX_PARTS = 1_000;

  /** What this node currently knows. */
  interface View {
    /** The epoch with which this node leads; 0 if it doesn't. */
    long epoch();

    /** Whether this node's lead with this epoch is neither confirmed nor lost. */
    default boolean isLapsed(long epoch) {
      return false;
    }

    /** The highest epoch that a leader can have. */
    long maxEpoch();

    /**
     * The nodes whose tables a leader asks for, without this node: the voters, former writers and
     * nodes of a transfer, or without voters the nodes of the ring that may be alive.
     */
    List<NodeLife> others();

    Optional<Quorum> quorum();

    /** See {@link Majority#transfer}. */
    Optional<Majority.Transfer> transfer();

    /** See {@link Majority#formerWriters}. */
    List<NodeLife> formerWriters();

    /** Hash of the stored table. */
    long digest();

    boolean isBlank();

    /** Whether the saved table is on hold. Such a node is also blank. */
    boolean isOveraged();

    /** See {@link io.ringdaemon.table.internal.Lineage#hasDamagedCopy}. */
    boolean hasDamagedCopy();

    /** Whether the stored table has no entries. */
    boolean isEmpty();

    /** Whether the ring has an instance whose node may be down, or is one of these. */
    boolean missesInstance(Set<NodeLife> silent);
  }

  /** How many voters there are, how many are a majority, and which are reachable. */
  record Quorum(int size, int needed, List<NodeLife> voters) {
    int count(Predicate<NodeLife> counts) {
      return (int) voters.stream().filter(counts).count();
    }

    boolean areMost(Predicate<NodeLife> counts) {
      return count(counts) >= needed;
    }

    boolean areAll(Predicate<NodeLife> counts) {
      return count(counts) >= size;
    }
  }

  /** An action that the caller must execute. */
  sealed interface Directive {
    record Send(NodeLife to, TableMessage message) implements Directive {}

    /** Add the entries of this piece of the batch to the {@code copy}, and send it. */
    record SendPiece(NodeLife to, TableMessage copy, int piece) implements Directive {}

    /** The term is over, and its batches have failed. The next one may have begun. */
    record EndTerm() implements Directive {}

    /** The term begins with an empty table, although an absent node may have entries. */
    record Found(long epoch) implements Directive {}

    /** Rules may be applied from now on. */
    record Settle() implements Directive {}

    /** Write the batch to this node's disk, then call {@link #onSaved}. */
    record Save(long batch) implements Directive {}

    /**
     * Enough nodes have stored the batch, so its rules may be answered. {@code receivers} were sent
     * all of it, and needn't get it by gossip.
     */
    record Commit(Set<NodeLife> receivers) implements Directive {}

    /** Send this node's table to a new leader, or the part that it asks for. */
    record AnswerPrepare(NodeLife leader, TableMessage prepare) implements Directive {}

    /** Store the leader's changes, then call {@link #onStored}. */
    record Store(NodeLife leader, TableMessage replicate) implements Directive {}

    /** Merge a part of another node's table, then call {@link #onMerged}. */
    record Merge(NodeLife from, TableMessage answer) implements Directive {}

    /**
     * Send the leader's table to a blank voter, or with {@code onDisk} for a transfer. The snapshot
     * includes pending batches, because this voter may have confirmed them before it lost its disk.
     *
     * @param from where the one part to send begins
     */
    record SendSnapshot(NodeLife to, long epoch, long id, boolean onDisk, String from)
        implements Directive {}

    /** Write the same to this node's disk, then call {@link #onSnapshotStored}. */
    record SaveSnapshot(long id) implements Directive {}

    /** Merge a part of a snapshot, then call {@link #onRestored}. */
    record Restore(NodeLife leader, TableMessage part) implements Directive {}

    /** Write the table to this node's disk, then send the message. */
    record Confirm(NodeLife leader, TableMessage message) implements Directive {}

    /** This node is no longer blank. */
    record Complete() implements Directive {}
  }

  private final NodeLife self;
  private final View view;
  private final CommitRule rule;
  private final Acceptor acceptor;
  private @Nullable LeaderTerm term;
  private long lastId; // of the messages of ended terms; the next term continues from it
  private long refused; // this node's latest epoch that others refused
  private @Nullable Long refusedSince; // while this node leads the ring, but may have no term

  TableProtocol(NodeLife self, View view) {
    this.self = self;
    this.view = view;
    this.rule =
        view.quorum().isPresent()
            ? new CommitRule.WithVoters(self, view)
            : new CommitRule.WithoutVoters(view);
    this.acceptor = new Acceptor(self, view);
  }

  /** The epoch of this node's term; 0 if it has none. */
  long epoch() {
    return term == null ? 0 : term.epoch();
  }

  /** The term then rests: it repeats no message, and counts no answer of a voter. */
  boolean isLapsed() {
    return term != null && view.isLapsed(term.epoch());
  }

  boolean isSettled() {
    return term != null && term.isSettled();
  }

  /** The time since the last node that has answered this leader's claim can have led. */
  long sinceLastAnswer(long now) {
    return term == null ? 0 : now - term.lastAnswer();
  }

  /** The names of the reachable nodes whose tables this leader has. */
  Set<String> nodesHeard() {
    return names(PeerProgress::isHeard);
  }

  /** The names of the other reachable nodes. */
  Set<String> nodesAwaited() {
    return names(PeerProgress::isAwaited);
  }

  private Set<String> names(Predicate<PeerProgress> wanted) {
    return term == null
        ? Set.of()
        : term.nodes(wanted).stream().map(NodeLife::name).collect(Collectors.toSet());
  }

  /** Why a leader has made no progress for a while; empty if it has. */
  Optional<String> obstacle(long now) {
    if (term != null) {
      return term.obstacle(now);
    }
    return refusedSince != null && now - refusedSince > LeaderTerm.STALLED
        ? Optional.of(
            "this node leads with an epoch that another leader has passed. If that lasts, check the clocks, and restart the daemons")
        : Optional.empty();
  }

  /** See {@link Majority.Table#isStored}. */
  boolean isStored(Majority.Transfer wanted) {
    return term != null && term.isStored(wanted);
  }

  /** Begins or ends a term if the lead has changed. */
  List<Directive> checkLead(long now) {
    List<Directive> todo = new ArrayList<>();
    forgetImpossibleEpochs();
    long confirmed = view.epoch();
    long epoch = confirmed == 0 && isLapsed() ? epoch() : confirmed;
    if (epoch == 0 || epoch <= refused || !acceptor.accepts(epoch, self)) {
      todo.addAll(stop());
    } else if (epoch != epoch()) {
      todo.addAll(stop());
      acceptor.promise(epoch, self);
      term = new LeaderTerm(self, view, rule, epoch, lastId, now);
      term.begin(now, todo);
    }
    if (epoch == 0 || term != null) {
      refusedSince = null;
    } else if (refusedSince == null) {
      refusedSince = now;
    }
    return todo;
  }

  /** A wrong clock must not shut out all later leaders. */
  private void forgetImpossibleEpochs() {
    long maxEpoch = view.maxEpoch();
    acceptor.forgetPromiseAbove(maxEpoch);
    if (refused > maxEpoch) {
      refused = 0;
    }
  }

  /** Ends this node's term, if it has one. */
  List<Directive> stop() {
    if (term == null) {
      return List.of();
    }
    lastId = term.lastId();
    term = null;
    return List.of(new Directive.EndTerm());
  }

  /** There is a later leader, so this node begins no other term with its present epoch. */
  private List<Directive> stepDown() {
    refused = Math.max(refused, epoch());
    return stop();
  }

  List<Directive> onTick(long now) {
    List<Directive> todo = checkLead(now);
    if (term != null && !isLapsed()) {
      term.onTick(now, todo);
    }
    todo.addAll(acceptor.askWhetherAllAreEmpty());
    return todo;
  }

  /** Sends a batch. The term must be settled, and the last batch committed. */
  List<Directive> replicate(int pieces, Map<Long, Long> transactions, long now) {
    if (term == null || !term.isSettled() || term.hasBatch()) {
      throw new IllegalStateException("no term, or a batch is under way");
    }
    List<Directive> todo = new ArrayList<>();
    term.replicate(pieces, transactions, now, todo);
    return todo;
  }

  List<Directive> onMessage(NodeLife from, TableMessage message, long now) {
    if (message.getEpoch() == Acceptor.NO_LEADER) {
      // A leader doesn't answer while it has a batch, because its stored table may still be empty.
      return message.hasClaim() && (term == null || !term.hasBatch())
          ? List.of(new Directive.AnswerPrepare(from, message))
          : acceptor.onAnswerWhetherEmpty(from, message);
    }
    return switch (message.getKindCase()) {
      case CLAIM, COPY -> fromLeader(from, message);
      case SNAPSHOT -> isValid(message.getSnapshot()) ? fromLeader(from, message) : List.of();
      case STATE, STORED, LACKS_BASE, REFUSED -> onAnswer(from, message, now);
      case KIND_NOT_SET -> throw new MalformedValueException("an unknown kind of message");
    };
  }

  private static boolean isValid(TableState state) {
    return state.getPart() >= 0
        && state.getPart() <= state.getParts()
        && state.getParts() <= MAX_PARTS;
  }

  private List<Directive> fromLeader(NodeLife leader, TableMessage message) {
    if (message.getEpoch() > view.maxEpoch()) {
      return List.of(); // promising an impossible epoch would shut out all later leaders
    }
    forgetImpossibleEpochs();
    if (!acceptor.accepts(message.getEpoch(), leader)) {
      return List.of(acceptor.refuse(leader, message));
    }
    List<Directive> todo = new ArrayList<>(stepDown());
    todo.addAll(acceptor.obey(leader, message));
    return List.copyOf(todo);
  }

  private List<Directive> onAnswer(NodeLife from, TableMessage answer, long now) {
    // A voter that has restarted has forgotten its promise to a later leader, and may confirm a
    // batch of this one. So first check that this node still has the votes.
    List<Directive> todo =
        term != null && rule.needsVotersDisks() ? checkLead(now) : new ArrayList<>();
    if (term == null) {
      return todo;
    }
    if (answer.hasRefused()) {
      todo.addAll(term.isEndedBy(answer) ? stepDown() : List.of());
    } else if (isValid(answer.getState()) && !(isLapsed() && rule.needsVotersDisks())) {
      // Without voters, two hosts that stall in turn get each other's answers only during a lapse.
      term.onAnswer(from, answer, now, todo);
    }
    return todo;
  }

  List<Directive> onSaved(long batch, boolean saved, long now) {
    List<Directive> todo = checkLead(now);
    if (term != null) {
      term.onSaved(batch, saved, now, todo);
    }
    return todo;
  }

  List<Directive> onMerged(NodeLife from, TableMessage answer, long now) {
    List<Directive> todo = new ArrayList<>();
    if (term != null) {
      term.onMerged(from, answer, now, todo);
    }
    return todo;
  }

  void onSnapshotStored(NodeLife node, long id) {
    if (term != null) {
      term.onSnapshotStored(node, id);
    }
  }

  List<Directive> onStored(NodeLife leader, TableMessage replicate, boolean stored) {
    return acceptor.onStored(leader, replicate, stored);
  }

  List<Directive> onRestored(NodeLife leader, TableMessage part) {
    return acceptor.onRestored(leader, part);
  }

  static TableMessage.Builder message(long epoch, long id) {
    return TableMessage.newBuilder().setEpoch(epoch).setId(id);
  }
}
