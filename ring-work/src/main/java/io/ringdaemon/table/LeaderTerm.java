package io.ringdaemon.table;

import static io.ringdaemon.table.TableProtocol.message;

import io.ringdaemon.election.Majority;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.proto.TableMessage;
import io.ringdaemon.proto.TableRange;
import io.ringdaemon.proto.TableState;
import io.ringdaemon.table.TableProtocol.Directive;
import io.ringdaemon.table.TableProtocol.View;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * This node's leadership of a table under one epoch. It collects the tables of the other nodes
 * until the {@link CommitRule} says that it is settled. Then it replicates batches, and sends
 * snapshots to blank nodes and for a change of voters ({@link TableTransfer}). It repeats whatever
 * isn't answered.
 *
 * <p>Pure: methods add their directives to {@code todo}. <b>Bounds:</b> one batch at a time, of
 * which {@link #WINDOW} pieces are under way.
 */
final class LeaderTerm {
  private static final long RETRY = Duration.ofMillis(300).toNanos();

  /** Reachable nodes that don't answer within this time are assumed not to keep this table. */
  private static final long TIMEOUT = Duration.ofSeconds(3).toNanos();

  /**
   * {@link #TIMEOUT} as a number of attempts. A leader that was paused has made no attempts
   * meanwhile, so it doesn't take the others for silent.
   */
  private static final int MAX_ATTEMPTS = (int) (TIMEOUT / RETRY);

  /** Longer than two writes to a slow disk. */
  static final long STALLED = Duration.ofSeconds(10).toNanos();

  private static final int WINDOW = 2;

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
    private long since; // its beginning, or when the last piece was stored
    private List<NodeLife> targets = List.of(); // of the latest attempt
    private long lastSent; // the pieces up to this id have been sent
    private long sentAt;
    private int attempts;
    private boolean saving; // this node is writing it to its own disk, or has done so

    private Batch(long id, long since) {
      this.id = id;
      this.since = since;
    }
  }

  private record Piece(int number, TableMessage message, Set<NodeLife> storedBy) {}

  private final NodeLife self;
  private final View view;
  private final CommitRule rule;
  private final long epoch;
  private final long prepareId;
  private final Map<NodeLife, PeerProgress> peers = new HashMap<>(); // the reachable ones
  private long lastId;
  private long since; // its beginning, or the last progress of a table that has several parts
  private long preparedAt;
  private long lastAnswer; // to its claim, until it is settled; its beginning if there is none
  private boolean settled;
  private @Nullable Batch pending; // sent, but not committed
  private @Nullable TableTransfer lastTransfer;

  /** All its messages have higher ids than {@code lastId}. */
  LeaderTerm(NodeLife self, View view, CommitRule rule, long epoch, long lastId, long now) {
    this.self = self;
    this.view = view;
    this.rule = rule;
    this.epoch = epoch;
    this.prepareId = lastId + 1;
    this.lastId = prepareId;
    this.since = now;
    this.lastAnswer = now;
  }

  long epoch() {
    return epoch;
  }

  long lastId() {
    return lastId;
  }

  boolean isSettled() {
    return settled;
  }

  /** A node that led has stopped before it answered the claim. */
  long lastAnswer() {
    return lastAnswer;
  }

  boolean hasBatch() {
    return pending != null;
  }

  Set<NodeLife> nodes(Predicate<PeerProgress> wanted) {
    return peers.values().stream()
        .filter(wanted)
        .map(PeerProgress::node)
        .collect(Collectors.toCollection(HashSet::new));
  }

  Optional<String> obstacle(long now) {
    if (!settled && now - since > TIMEOUT) {
      return nodeOnHold()
          .map(
              "the saved table of %s is too old to be used unasked. \"ring-daemon status\" there says how to accept it"
                  ::formatted)
          .or(() -> rule.whyUnsettled(tables(now)));
    }
    return pending != null && now - pending.since > STALLED
        ? rule.whyUncommitted()
        : Optional.empty();
  }

  /**
   * A refusal names the epoch that its sender has promised. If a message of an earlier term arrives
   * late, that can be the epoch of this very term.
   */
  boolean isEndedBy(TableMessage refusal) {
    long promised = refusal.getEpoch();
    return promised == epoch
        ? refusal.getId() >= prepareId
        : promised > epoch && promised <= view.maxEpoch();
  }

  void begin(long now, List<Directive> todo) {
    prepare(now, todo);
    settle(now, todo);
  }

  void onTick(long now, List<Directive> todo) {
    prepare(now, todo);
    settle(now, todo);
    continueTransfer(now, todo);
    continueSnapshots(now, todo);
    if (pending != null) {
      commitIfStored(pending, now, todo); // the voters may have changed
    }
    if (pending != null && now - pending.sentAt >= RETRY) {
      send(pending, now, todo);
    }
  }

  /** For a {@code state}, a {@code stored} or a {@code lacks_base}. */
  void onAnswer(NodeLife from, TableMessage answer, long now, List<Directive> todo) {
    if (answer.getEpoch() != epoch) {
      return;
    }
    if (answer.hasStored() && (answer.getOnDisk() || answer.hasRange())) {
      onSnapshotAnswer(from, answer, now, todo);
    } else if (answer.hasStored()) {
      onPieceStored(from, answer.getId(), now, todo);
    } else if (answer.hasLacksBase()) {
      repeatFor(from, todo);
    } else if (answer.getId() == prepareId) {
      todo.add(new Directive.Merge(from, answer));
    }
  }

  /** Asks new nodes for their tables, and again those that haven't answered or are blank. */
  private void prepare(long now, List<Directive> todo) {
    Set<NodeLife> others = new HashSet<>(view.others());
    peers.keySet().retainAll(others);
    boolean anyNew = false;
    for (NodeLife node : others) {
      PeerProgress peer = peers.computeIfAbsent(node, PeerProgress::new);
      anyNew |= peer.await(now);
      askForNextPart(peer, now, todo);
    }
    Set<NodeLife> asked = nodes(peer -> peer.needsClaim(settled));
    long pause = settled ? TIMEOUT : RETRY;
    if (!asked.isEmpty() && (anyNew || now - preparedAt >= pause)) {
      preparedAt = now;
      TableMessage prepare = claim(view.digest(), "");
      asked.forEach(node -> todo.add(new Directive.Send(node, prepare)));
    }
  }

  private void askForNextPart(PeerProgress peer, long now, List<Directive> todo) {
    peer.takeDuePart(now)
        .ifPresent(from -> todo.add(new Directive.Send(peer.node(), claim(0, from))));
  }

  /** Only a request for the first part needs the digest. */
  private TableMessage claim(long digest, String from) {
    return message(epoch, prepareId)
        .setClaim(digest)
        .setRange(TableRange.newBuilder().setFrom(from))
        .build();
  }

  /** A part of another node's table is in this node's store. */
  void onMerged(NodeLife from, TableMessage answer, long now, List<Directive> todo) {
    PeerProgress peer = peers.get(from);
    if (peer == null || answer.getId() != prepareId) {
      return;
    }
    lastAnswer = settled ? lastAnswer : now;
    TableState state = answer.getState();
    peer.onAnswer(
        answer, state.getOveraged() || (state.getBlank() && rule.needsVotersDisks()), settled);
    if (settled && peer.isBlank()) {
      beginSnapshot(peer, now, todo);
    }
    if (!peer.onPart(answer, now)) {
      return;
    }
    if (peer.isHeard()) {
      settle(now, todo);
    } else {
      since = now;
      askForNextPart(peer, now, todo);
    }
  }

  private void settle(long now, List<Directive> todo) {
    if (settled || !rule.isSettled(tables(now))) {
      return;
    }
    settled = true;
    if (view.isEmpty() && rule.mayLackTable(tables(now))) {
      todo.add(new Directive.Found(epoch));
    }
    todo.add(new Directive.Settle());
    todo.add(new Directive.Complete());
    peers.values().stream()
        .filter(PeerProgress::isBlank)
        .forEach(peer -> beginSnapshot(peer, now, todo));
  }

  private CommitRule.Tables tables(long now) {
    Set<NodeLife> heard = nodes(PeerProgress::isHeard);
    Set<NodeLife> complete = nodes(peer -> peer.isHeard() && !peer.isBlank());
    Set<NodeLife> silent = nodes(PeerProgress::isAwaited);
    if (!view.isOveraged()) {
      heard.add(self);
    }
    if (!view.isBlank()) {
      complete.add(self);
    }
    boolean waited = silent.isEmpty() || now - since >= TIMEOUT;
    boolean onlyTableIsOnHold = view.isEmpty() && nodeOnHold().isPresent();
    return new CommitRule.Tables(heard, complete, silent, waited && !onlyTableIsOnHold);
  }

  private Optional<String> nodeOnHold() {
    return view.isOveraged()
        ? Optional.of(self.name())
        : nodes(PeerProgress::isOnHold).stream().map(NodeLife::name).sorted().findFirst();
  }

  void replicate(int pieces, Map<Long, Long> transactions, long now, List<Directive> todo) {
    Batch batch = new Batch(++lastId, now);
    pending = batch;
    for (int piece = 0; piece < pieces; piece++) {
      TableMessage.Builder replicate = message(epoch, ++lastId).setOnDisk(rule.needsVotersDisks());
      // A node with only some of the pieces must not treat the transactions as executed.
      replicate.putAllTransactions(pieces == 1 ? transactions : Map.of());
      batch.pieces.put(lastId, new Piece(piece, replicate.build(), new HashSet<>()));
    }
    send(batch, now, todo);
  }

  /** Each attempt begins with the next node. */
  private void send(Batch batch, long now, List<Directive> todo) {
    if (!rule.needsVotersDisks() && batch.attempts % MAX_ATTEMPTS == 0) {
      // These nodes haven't answered for three seconds. If only their link to this node is cut,
      // they never count as down, so stop waiting for them until they have sent their tables again.
      batch.tried.stream().map(peers::get).filter(Objects::nonNull).forEach(PeerProgress::leaveOut);
      batch.tried.clear();
    }
    List<NodeLife> acceptors = rule.acceptors();
    List<NodeLife> others = acceptors.stream().filter(this::isHeard).toList();
    if (batch.pieces.isEmpty() || (others.isEmpty() && !rule.needsVotersDisks())) {
      commit(batch, todo);
      return;
    }
    batch.targets =
        IntStream.range(0, Math.min(rule.copies(), others.size()))
            .mapToObj(i -> others.get((batch.attempts + i) % others.size()))
            .toList();
    batch.tried.addAll(batch.targets);
    if (batch.attempts == 0) {
      batch.receivers.addAll(batch.targets);
    }
    sendPieces(batch, 0, todo);
    batch.sentAt = now;
    batch.attempts++;
    if (!batch.saving && acceptors.contains(self)) {
      batch.saving = true;
      todo.add(new Directive.Save(batch.id));
    }
  }

  private boolean isHeard(NodeLife node) {
    PeerProgress peer = peers.get(node);
    return peer != null && peer.isHeard();
  }

  /** Sends those of the first missing pieces whose id is above {@code after}. */
  private static void sendPieces(Batch batch, long after, List<Directive> todo) {
    for (Piece piece : batch.pieces.values().stream().limit(WINDOW).toList()) {
      long id = piece.message.getId();
      if (id > batch.lastSent) {
        batch.lastSent = id;
        batch.receivers.retainAll(batch.targets);
      }
      if (id > after) {
        batch.targets.stream()
            .filter(to -> !piece.storedBy.contains(to))
            .forEach(to -> todo.add(new Directive.SendPiece(to, piece.message, piece.number)));
      }
    }
  }

  /** Sends a node the first piece that it lacks again. */
  private void repeatFor(NodeLife node, List<Directive> todo) {
    Batch batch = pending;
    if (batch != null && batch.targets.contains(node)) {
      batch.pieces.values().stream()
          .limit(WINDOW)
          .filter(piece -> !piece.storedBy.contains(node))
          .findFirst()
          .ifPresent(piece -> todo.add(new Directive.SendPiece(node, piece.message, piece.number)));
    }
  }

  /** This node has written a batch to its own disk, or has failed to. */
  void onSaved(long id, boolean saved, long now, List<Directive> todo) {
    Batch batch = pending;
    if (batch != null && batch.id == id) {
      batch.saving = saved;
      if (saved) {
        batch.pieces.values().forEach(piece -> piece.storedBy.add(self));
        commitIfStored(batch, now, todo);
      }
    }
  }

  private void onPieceStored(NodeLife from, long id, long now, List<Directive> todo) {
    Batch batch = pending;
    Piece piece = batch == null ? null : batch.pieces.get(id);
    if (batch != null && piece != null) {
      piece.storedBy.add(from);
      batch.tried.remove(from);
      commitIfStored(batch, now, todo);
    }
  }

  private void commitIfStored(Batch batch, long now, List<Directive> todo) {
    boolean progress =
        batch.pieces.values().removeIf(piece -> rule.isCommitted(piece.storedBy, transfer()));
    if (batch.pieces.isEmpty()) {
      commit(batch, todo);
    } else if (progress) {
      batch.since = now;
      batch.sentAt = now;
      sendPieces(batch, batch.lastSent, todo);
    }
  }

  private void commit(Batch batch, List<Directive> todo) {
    pending = null;
    todo.add(new Directive.Commit(batch.receivers));
  }

  private void beginSnapshot(PeerProgress blank, long now, List<Directive> todo) {
    if (!blank.hasSnapshot()) {
      blank.beginSnapshot(++lastId, false, now);
    }
    continueSnapshots(now, todo);
  }

  private void continueSnapshots(long now, List<Directive> todo) {
    boolean votersChange = view.transfer().isPresent();
    peers
        .values()
        .forEach(peer -> peer.continueSnapshot(epoch, votersChange, now).ifPresent(todo::add));
  }

  /** A node has merged a part of a snapshot, or has the whole on its disk. */
  private void onSnapshotAnswer(
      NodeLife from, TableMessage answer, long now, List<Directive> todo) {
    if (answer.getOnDisk()) {
      onSnapshotStored(from, answer.getId());
    }
    PeerProgress peer = peers.get(from);
    if (peer != null && peer.onSnapshotAnswer(answer, now)) {
      continueSnapshots(now, todo);
    }
  }

  void onSnapshotStored(NodeLife node, long id) {
    transfer().ifPresent(it -> it.onStored(node, id));
  }

  boolean isStored(Majority.Transfer wanted) {
    return transfer().filter(it -> it.isFor(wanted) && it.isDone()).isPresent();
  }

  /** The transfer that is under way. */
  private Optional<TableTransfer> transfer() {
    return Optional.ofNullable(lastTransfer)
        .filter(it -> view.transfer().filter(it::isFor).isPresent());
  }

  private void continueTransfer(long now, List<Directive> todo) {
    Optional<Majority.Transfer> wanted = view.transfer();
    if (wanted.isEmpty() || !settled) {
      return;
    }
    TableTransfer transfer = transfer().orElseGet(() -> new TableTransfer(wanted.get(), lastId));
    lastTransfer = transfer;
    for (NodeLife node : transfer.due(lastId, now)) {
      PeerProgress peer = peers.get(node);
      if (node.equals(self)) {
        todo.add(new Directive.SaveSnapshot(++lastId));
      } else if (peer != null && !peer.hasSnapshotFor(transfer)) {
        peer.beginSnapshot(++lastId, true, now);
      }
    }
  }
}
