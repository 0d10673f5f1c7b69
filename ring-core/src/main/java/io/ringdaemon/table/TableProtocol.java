package io.ringdaemon.table;

import com.google.protobuf.ByteString;
import io.ringdaemon.election.Majority;
import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.proto.TableMessage;
import io.ringdaemon.proto.TableState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a leader may change a table in gossip, and when a change counts. Pure: it takes
 * events and returns directives, which {@link LeaderTable} executes. It never sees the entries.
 *
 * <pre>
 *   a new leader ──prepare (claim)───▶ all others, which refuse earlier leaders from then on
 *                ◀─their tables (state)      enough of them: the term is settled
 *                ──replicate (copy)──▶ some others
 *                ◀─stored                    enough of them: the batch is committed
 * </pre>
 *
 * <p>Without voters, a term needs the tables of all reachable nodes, and a batch one other node, so
 * that it survives a failure of the leader. Nodes that don't answer count as down. With voters both
 * need most of them, and a voter confirms a batch only when it is on its disk. Then the next leader
 * knows every change, also in a partition and after a power loss.
 *
 * <p>A voter without a saved table is <i>blank</i> ({@link SavedTable}), and its table doesn't
 * count towards the majority. A settled leader sends it a snapshot. Blank voters suffice only if
 * all voters have answered, or in a new cluster. To be ready for the first failure, a blank voter
 * also asks the others by itself, with epoch 0: if all their tables are empty, it has lost nothing.
 *
 * <p>Only the voters of the list in use count. Before that list changes, the next one stores the
 * whole table ({@link TableTransfer}). The leader of a ring's first voters waits for the tables of
 * all nodes.
 *
 * <p><b>Time:</b> elapsed nanoseconds, passed in. <b>Bounds:</b> one batch at a time.
 */
final class TableProtocol {
  private static final long RETRY = Duration.ofMillis(300).toNanos();

  /** Reachable nodes that don't answer within this time are assumed not to keep this table. */
  private static final long TIMEOUT = Duration.ofSeconds(3).toNanos();

  /**
   * {@link #TIMEOUT} as a number of attempts. A leader that was paused has made no attempts
   * meanwhile, so it doesn't take the others for silent.
   */
  private static final int MAX_ATTEMPTS = (int) (TIMEOUT / RETRY);

  /** Longer than two writes to a slow disk. */
  private static final long STALLED = Duration.ofSeconds(10).toNanos();

  private static final int COPIES = 2;
  private static final int MAX_PARTS = 1_000;

  /** What this node currently knows. */
  interface View {
    /** The epoch with which this node leads; 0 if it doesn't. */
    long epoch();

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
  }

  /** An action that the caller must execute. */
  sealed interface Directive {
    record Send(NodeLife to, TableMessage message) implements Directive {}

    /** The term is over, and its batches have failed. The next one may have begun. */
    record EndTerm() implements Directive {}

    /** Rules may be applied from now on. */
    record Settle() implements Directive {}

    /** Write the batch to this node's disk, then call {@link #onSaved}. */
    record Save(long batch) implements Directive {}

    /**
     * Enough nodes have stored the batch, so its rules may be answered. {@code receivers} were sent
     * all of it, and needn't get it by gossip.
     */
    record Commit(Set<NodeLife> receivers) implements Directive {}

    /** Send this node's table to a new leader. */
    record AnswerPrepare(NodeLife leader, TableMessage prepare) implements Directive {}

    /** Store the leader's changes, then call {@link #onStored}. */
    record Store(NodeLife leader, TableMessage replicate) implements Directive {}

    /** Merge a part of another node's table, then call {@link #onMerged}. */
    record Merge(NodeLife from, TableMessage answer) implements Directive {}

    /**
     * Send the leader's table to a blank voter, or with {@code onDisk} for a transfer. The snapshot
     * includes pending batches, because this voter may have confirmed them before it lost its disk.
     */
    record SendSnapshot(NodeLife to, long epoch, long id, boolean onDisk) implements Directive {}

    /** Write the same to this node's disk, then call {@link #onSnapshotStored}. */
    record SaveSnapshot(long id) implements Directive {}

    /** Merge a part of a snapshot, then call {@link #onRestored}. */
    record Restore(NodeLife leader, TableMessage part) implements Directive {}

    /** Write the table to this node's disk, then send the message. */
    record Confirm(NodeLife leader, TableMessage message) implements Directive {}

    /** This node is no longer blank. */
    record Complete() implements Directive {}
  }

  /** This node's leadership under one epoch. */
  private static final class Term {
    private final long epoch;
    private final long since;
    private final long prepareId;

    /** Reachable nodes whose tables have arrived. Only they are sent changes. */
    private final Set<NodeLife> heard = new HashSet<>();

    /** Reachable nodes whose latest answer was blank. */
    private final Set<NodeLife> blank = new HashSet<>();

    /** The reachable nodes that weren't heard, and which parts of their tables have arrived. */
    private final Map<NodeLife, BitSet> awaited = new HashMap<>();

    private long preparedAt;
    private boolean settled;
    private @Nullable Batch batch; // sent, but not committed
    private @Nullable TableTransfer transfer; // the latest; see transfer()

    private Term(long epoch, long since, long prepareId) {
      this.epoch = epoch;
      this.since = since;
      this.prepareId = prepareId;
    }
  }

  private static final class Batch {
    /** The pieces that too few nodes have stored, by the id of their message. */
    private final Map<Long, Piece> pieces = new TreeMap<>();

    /** Nodes that were sent all pieces. */
    private final Set<NodeLife> receivers = new HashSet<>();

    /**
     * Nodes that were sent something since the attempts were last counted to {@link #MAX_ATTEMPTS}.
     */
    private final Set<NodeLife> tried = new HashSet<>();

    private final long id;
    private final long since;
    private long sentAt;
    private int attempts;
    private boolean saving; // this node is writing it to its own disk, or has done so

    private Batch(long id, long since) {
      this.id = id;
      this.since = since;
    }
  }

  private record Piece(TableMessage message, Set<NodeLife> storedBy) {}

  private final NodeLife self;
  private final View view;
  private long promised; // epoch of the latest leader; earlier ones are refused
  private NodeLife promisedTo = NodeLife.UNKNOWN; // that leader; the smaller name wins a tie
  private long refused; // this node's latest epoch that others refused
  private long lastId;
  private @Nullable Term term;

  /**
   * The ids of the promised leader's messages that are being written to disk. The leader repeats
   * them meanwhile, and a repetition must not start another write.
   */
  private final Set<Long> storing = new HashSet<>();

  private long snapshotId; // of the promised leader's snapshot that is arriving
  private final BitSet snapshotParts = new BitSet();

  /** The names of voters that have shown this blank node an empty table. */
  private final Set<String> empty = new HashSet<>();

  TableProtocol(NodeLife self, View view) {
    this.self = self;
    this.view = view;
  }

  /** The epoch of this node's term; 0 if it has none. */
  long epoch() {
    return term == null ? 0 : term.epoch;
  }

  boolean isSettled() {
    return term != null && term.settled;
  }

  /** The names of the reachable nodes whose tables this leader has. */
  Set<String> nodesHeard() {
    return term == null
        ? Set.of()
        : term.heard.stream().map(NodeLife::name).collect(Collectors.toSet());
  }

  /** The names of the other reachable nodes. */
  Set<String> nodesAwaited() {
    return term == null
        ? Set.of()
        : term.awaited.keySet().stream().map(NodeLife::name).collect(Collectors.toSet());
  }

  /** Why a leader by vote has made no progress for a while; empty if it has. */
  Optional<String> obstacle(long now) {
    Term current = term;
    if (current == null) {
      return Optional.empty();
    }
    if (!current.settled && now - current.since > TIMEOUT) {
      return view.quorum().map(it -> missingTables(current, it));
    }
    return current.batch != null && now - current.batch.since > STALLED
        ? view.quorum()
            .map(it -> "fewer than %d voters can write to their data_dir".formatted(it.needed))
        : Optional.empty();
  }

  private String missingTables(Term current, Quorum quorum) {
    return view.formerWriters().isEmpty()
        ? "the leader needs the tables of %d voters that have kept their data_dir, or of all %d, but has %d and %d"
            .formatted(
                quorum.needed, quorum.size, withDisk(current, quorum), answered(current, quorum))
        : "the first leader with voters needs the tables of all hosts and voters, but some don't answer";
  }

  /** Begins or ends a term if the lead has changed. */
  List<Directive> checkLead(long now) {
    List<Directive> todo = new ArrayList<>();
    long epoch = view.epoch();
    if (epoch == 0 || epoch <= refused || !isLatest(epoch, self)) {
      endTerm(todo);
    } else if (epoch != epoch()) {
      endTerm(todo);
      promise(epoch, self);
      Term begun = new Term(epoch, now, ++lastId);
      term = begun;
      prepare(begun, now, todo);
      settle(begun, now, todo);
    }
    return todo;
  }

  List<Directive> onTick(long now) {
    List<Directive> todo = checkLead(now);
    Term current = term;
    if (current != null) {
      prepare(current, now, todo);
      settle(current, now, todo);
      continueTransfer(current, now, todo);
      if (current.batch != null) {
        commitIfStored(current, current.batch, todo); // the voters may have changed
      }
      if (current.batch != null && now - current.batch.sentAt >= RETRY) {
        send(current, current.batch, now, todo);
      }
    }
    if (view.isBlank() && view.isEmpty() && isVoter(self)) {
      var question = message(0, 0).setClaim(view.digest()).build();
      view.others().stream()
          .filter(node -> !empty.contains(node.name()))
          .forEach(node -> todo.add(new Directive.Send(node, question)));
    }
    return todo;
  }

  private boolean isVoter(NodeLife node) {
    return view.quorum().filter(it -> it.voters.contains(node)).isPresent();
  }

  /** The transfer that is under way. */
  private Optional<TableTransfer> transfer(Term current) {
    return Optional.ofNullable(current.transfer)
        .filter(it -> view.transfer().filter(it::isFor).isPresent());
  }

  private void continueTransfer(Term current, long now, List<Directive> todo) {
    Optional<Majority.Transfer> wanted = view.transfer();
    if (wanted.isEmpty() || !current.settled) {
      return;
    }
    TableTransfer transfer =
        transfer(current).orElseGet(() -> new TableTransfer(wanted.get(), lastId));
    current.transfer = transfer;
    for (NodeLife node : transfer.due(lastId, now)) {
      todo.add(
          node.equals(self)
              ? new Directive.SaveSnapshot(++lastId)
              : new Directive.SendSnapshot(node, current.epoch, ++lastId, true));
    }
  }

  void onSnapshotStored(NodeLife node, long id) {
    if (term != null) {
      transfer(term).ifPresent(transfer -> transfer.onStored(node, id));
    }
  }

  /** See {@link Majority.Table#isStored}. */
  boolean isStored(Majority.Transfer wanted) {
    return term != null && transfer(term).filter(it -> it.isFor(wanted) && it.isDone()).isPresent();
  }

  List<Directive> stop() {
    List<Directive> todo = new ArrayList<>();
    endTerm(todo);
    return todo;
  }

  private void endTerm(List<Directive> todo) {
    if (term != null) {
      term = null;
      todo.add(new Directive.EndTerm());
    }
  }

  /** Asks new nodes for their tables, and again those that haven't answered or are blank. */
  private void prepare(Term current, long now, List<Directive> todo) {
    Set<NodeLife> others = new HashSet<>(view.others());
    current.awaited.keySet().retainAll(others);
    current.heard.retainAll(others);
    current.blank.retainAll(others);
    boolean anyNew = false;
    for (NodeLife node : others) {
      anyNew |=
          !current.heard.contains(node) && current.awaited.putIfAbsent(node, new BitSet()) == null;
    }
    Set<NodeLife> asked = new HashSet<>(current.awaited.keySet());
    if (current.settled) {
      asked.addAll(current.blank);
    }
    long pause = current.settled ? TIMEOUT : RETRY;
    if (!asked.isEmpty() && (anyNew || now - current.preparedAt >= pause)) {
      current.preparedAt = now;
      var prepare = message(current.epoch, current.prepareId).setClaim(view.digest()).build();
      asked.forEach(node -> todo.add(new Directive.Send(node, prepare)));
    }
  }

  private void settle(Term current, long now, List<Directive> todo) {
    if (current.settled) {
      return;
    }
    boolean waited = current.awaited.isEmpty() || now - current.since >= TIMEOUT;
    if (view.quorum().map(it -> hasAllChanges(current, it, waited)).orElse(waited)) {
      current.settled = true;
      todo.add(new Directive.Settle());
      todo.add(new Directive.Complete());
      current.blank.forEach(node -> sendSnapshot(current, node, todo));
    }
  }

  /**
   * Whether this leader has every committed change. That is so if a majority of voters that kept
   * their disks has sent its tables, or all voters have. In a new cluster all voters are blank;
   * then a majority is enough, as long as nothing suggests that a silent voter has a table.
   */
  private boolean hasAllChanges(Term current, Quorum quorum, boolean waited) {
    int answered = answered(current, quorum);
    List<NodeLife> writers = view.formerWriters();
    if (!writers.isEmpty()) {
      return answered >= quorum.size && writers.stream().allMatch(node -> hasTable(current, node));
    }
    int withDisk = withDisk(current, quorum);
    return withDisk >= quorum.needed
        || answered >= quorum.size
        || (answered >= quorum.needed
            && withDisk == 0
            && waited
            && view.isEmpty()
            && !view.missesInstance(current.awaited.keySet()));
  }

  private boolean hasTable(Term current, NodeLife node) {
    return node.equals(self) || current.heard.contains(node);
  }

  private int answered(Term current, Quorum quorum) {
    return quorum.count(node -> hasTable(current, node));
  }

  /** How many of the voters that have answered aren't blank. */
  private int withDisk(Term current, Quorum quorum) {
    return quorum.count(
        node ->
            node.equals(self)
                ? !view.isBlank()
                : current.heard.contains(node) && !current.blank.contains(node));
  }

  private void sendSnapshot(Term current, NodeLife to, List<Directive> todo) {
    todo.add(new Directive.SendSnapshot(to, current.epoch, ++lastId, false));
  }

  /** Sends a batch. The term must be settled, and the last batch committed. */
  List<Directive> replicate(List<ByteString> pieces, Map<Long, Long> transactions, long now) {
    Term current = term;
    if (current == null || !current.settled || current.batch != null) {
      throw new IllegalStateException("no term, or a batch is under way");
    }
    Batch batch = new Batch(++lastId, now);
    current.batch = batch;
    for (ByteString piece : pieces) {
      TableMessage.Builder replicate =
          message(current.epoch, ++lastId).setCopy(piece).setOnDisk(view.quorum().isPresent());
      // A node with only some of the pieces must not treat the transactions as executed.
      replicate.putAllTransactions(pieces.size() == 1 ? transactions : Map.of());
      batch.pieces.put(lastId, new Piece(replicate.build(), new HashSet<>()));
    }
    List<Directive> todo = new ArrayList<>();
    send(current, batch, now, todo);
    return todo;
  }

  /**
   * Sends the batch to twice as many nodes as it needs, or to all nodes of a transfer. Each attempt
   * begins with the next node.
   */
  private void send(Term current, Batch batch, long now, List<Directive> todo) {
    if (view.quorum().isEmpty() && batch.attempts % MAX_ATTEMPTS == 0) {
      // These nodes haven't answered for three seconds. If only their link to this node is cut,
      // they never count as down, so stop waiting for them until they have sent their tables again.
      current.heard.removeAll(batch.tried);
      batch.tried.clear();
    }
    List<NodeLife> nodes =
        view.transfer()
            .map(Majority.Transfer::nodes)
            .or(() -> view.quorum().map(Quorum::voters))
            .orElseGet(view::others);
    List<NodeLife> others = nodes.stream().filter(current.heard::contains).toList();
    if (batch.pieces.isEmpty() || (others.isEmpty() && view.quorum().isEmpty())) {
      commit(current, batch, todo);
      return;
    }
    int needed = view.quorum().map(it -> it.needed - it.count(self::equals)).orElse(1);
    int wanted = view.transfer().isPresent() ? others.size() : COPIES * needed;
    for (int i = 0; i < Math.min(wanted, others.size()); i++) {
      NodeLife to = others.get((batch.attempts + i) % others.size());
      batch.pieces.values().forEach(piece -> todo.add(new Directive.Send(to, piece.message)));
      batch.tried.add(to);
      if (batch.attempts == 0) {
        batch.receivers.add(to);
      }
    }
    batch.sentAt = now;
    batch.attempts++;
    if (!batch.saving && nodes.contains(self)) {
      batch.saving = true;
      todo.add(new Directive.Save(batch.id));
    }
  }

  List<Directive> onSaved(long id, boolean saved, long now) {
    List<Directive> todo = checkLead(now);
    Term current = term;
    if (current != null && current.batch != null && current.batch.id == id) {
      current.batch.saving = saved;
      if (saved) {
        List.copyOf(current.batch.pieces.keySet()).forEach(it -> count(current, self, it, todo));
      }
    }
    return todo;
  }

  private static void commit(Term current, Batch batch, List<Directive> todo) {
    current.batch = null;
    todo.add(new Directive.Commit(batch.receivers));
  }

  List<Directive> onMessage(NodeLife from, TableMessage message, long now) {
    if (message.getEpoch() == 0) {
      return withoutLeader(from, message);
    }
    return switch (message.getKindCase()) {
      case CLAIM -> fromLeader(from, message, new Directive.AnswerPrepare(from, message));
      case COPY -> fromLeader(from, message, new Directive.Store(from, message));
      case SNAPSHOT ->
          isValid(message.getSnapshot())
              ? fromLeader(from, message, new Directive.Restore(from, message))
              : List.of();
      case STATE, STORED, REFUSED -> onAnswer(from, message, now);
      case KIND_NOT_SET -> throw new MalformedValueException("an unknown kind of message");
    };
  }

  /**
   * A message with epoch 0: a blank voter with an empty table asks for the table of this node, or
   * this node is that voter and gets an answer. An answer without parts means that the other table
   * is empty, too.
   */
  private List<Directive> withoutLeader(NodeLife from, TableMessage message) {
    if (message.hasClaim() && (term == null || term.batch == null)) {
      return List.of(new Directive.AnswerPrepare(from, message));
    }
    if (message.hasState() && message.getState().getParts() == 0 && isVoter(from)) {
      empty.add(from.name());
      Predicate<NodeLife> isEmpty = node -> node.equals(self) || empty.contains(node.name());
      if (view.quorum().filter(it -> it.count(isEmpty) >= it.size).isPresent()) {
        return List.of(new Directive.Complete());
      }
    }
    return List.of();
  }

  /** Obeys the latest leader known here, and refuses earlier ones from then on. */
  private List<Directive> fromLeader(NodeLife from, TableMessage message, Directive obey) {
    if (message.getEpoch() > view.maxEpoch()) {
      return List.of(); // promising an impossible epoch would shut out all later leaders
    }
    if (!isLatest(message.getEpoch(), from)) {
      return List.of(
          new Directive.Send(from, message(promised, message.getId()).setRefused(true).build()));
    }
    promise(message.getEpoch(), from);
    refused = Math.max(refused, epoch());
    List<Directive> todo = stop();
    if (!message.hasCopy() || storing.add(message.getId())) {
      todo.add(obey);
    }
    return todo;
  }

  private void promise(long epoch, NodeLife leader) {
    if (epoch != promised || !leader.equals(promisedTo)) {
      promised = epoch;
      promisedTo = leader;
      storing.clear();
      snapshotParts.clear();
    }
  }

  /** Whether this node knows no leader later than {@code leader}. */
  private boolean isLatest(long epoch, NodeLife leader) {
    return epoch > promised
        || (epoch == promised && (!promisedTo.known() || leader.compareTo(promisedTo) <= 0));
  }

  /** Confirms the changes. If the write failed, it is tried again when the leader repeats them. */
  List<Directive> onStored(NodeLife leader, TableMessage replicate, boolean stored) {
    storing.remove(replicate.getId());
    List<Directive> todo = new ArrayList<>();
    if (stored) {
      var answer = message(replicate.getEpoch(), replicate.getId()).setStored(true);
      todo.add(new Directive.Send(leader, answer.build()));
      if (!replicate.getOnDisk()) {
        // An older leader never sends a snapshot. This node gets the table by gossip instead.
        todo.add(new Directive.Complete());
      }
    }
    return todo;
  }

  List<Directive> onRestored(NodeLife leader, TableMessage part) {
    if (part.getId() != snapshotId) {
      snapshotId = part.getId();
      snapshotParts.clear();
    }
    snapshotParts.set(part.getSnapshot().getPart());
    List<Directive> todo = new ArrayList<>();
    if (snapshotParts.cardinality() >= part.getSnapshot().getParts()) {
      todo.add(new Directive.Complete());
      if (part.getOnDisk()) {
        var answer = message(part.getEpoch(), part.getId()).setStored(true).setOnDisk(true);
        todo.add(new Directive.Confirm(leader, answer.build()));
      }
    }
    return todo;
  }

  private List<Directive> onAnswer(NodeLife from, TableMessage answer, long now) {
    // A voter that has restarted has forgotten its promise to a later leader, and may confirm a
    // batch of this one. So first check that this node still has the votes.
    List<Directive> todo =
        term != null && view.quorum().isPresent() ? checkLead(now) : new ArrayList<>();
    Term current = term;
    if (current == null) {
      return todo;
    }
    if (answer.hasRefused()) {
      // A refusal names the epoch that its sender has promised. If a message of an earlier term
      // arrives late, that can be the epoch of this very term.
      boolean ofThisTerm = answer.getId() >= current.prepareId;
      if (answer.getEpoch() > current.epoch || (answer.getEpoch() == current.epoch && ofThisTerm)) {
        refused = current.epoch;
        endTerm(todo);
      }
    } else if (answer.getEpoch() == current.epoch) {
      if (answer.hasStored() && answer.getOnDisk()) {
        onSnapshotStored(from, answer.getId());
      } else if (answer.hasStored()) {
        count(current, from, answer.getId(), todo);
      } else if (answer.getId() == current.prepareId && isValid(answer.getState())) {
        todo.add(new Directive.Merge(from, answer));
      }
    }
    return todo;
  }

  private static boolean isValid(TableState state) {
    return state.getPart() >= 0
        && state.getPart() <= state.getParts()
        && state.getParts() <= MAX_PARTS;
  }

  private void count(Term current, NodeLife from, long id, List<Directive> todo) {
    Batch batch = current.batch;
    Piece piece = batch == null ? null : batch.pieces.get(id);
    if (batch != null && piece != null) {
      piece.storedBy.add(from);
      commitIfStored(current, batch, todo);
    }
  }

  private void commitIfStored(Term current, Batch batch, List<Directive> todo) {
    batch.pieces.values().removeIf(piece -> isEnough(current, piece.storedBy));
    if (batch.pieces.isEmpty()) {
      commit(current, batch, todo);
    }
  }

  private boolean isEnough(Term current, Set<NodeLife> storedBy) {
    return view.quorum()
            .map(quorum -> quorum.count(storedBy::contains) >= quorum.needed)
            .orElse(!storedBy.isEmpty())
        && transfer(current).map(it -> it.allowsCommit(storedBy)).orElse(true);
  }

  List<Directive> onMerged(NodeLife from, TableMessage answer, long now) {
    List<Directive> todo = new ArrayList<>();
    Term current = term;
    if (current == null || answer.getId() != current.prepareId) {
      return todo;
    }
    TableState state = answer.getState();
    if (state.getBlank() && view.quorum().isPresent()) {
      current.blank.add(from);
      if (current.settled && state.getPart() == 0) {
        sendSnapshot(current, from, todo);
      }
    } else if (current.settled) {
      current.blank.remove(from);
    }
    BitSet parts = current.awaited.get(from);
    if (parts != null) {
      parts.set(state.getPart());
      if (parts.cardinality() >= state.getParts()) {
        current.awaited.remove(from);
        current.heard.add(from);
        settle(current, now, todo);
      }
    }
    return todo;
  }

  static TableMessage.Builder message(long epoch, long id) {
    return TableMessage.newBuilder().setEpoch(epoch).setId(id);
  }
}
