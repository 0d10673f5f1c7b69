package io.ringdaemon.table;

import io.ringdaemon.node.NodeLife;
import io.ringdaemon.proto.TableMessage;
import io.ringdaemon.proto.TableRange;
import io.ringdaemon.table.TableProtocol.Directive;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * What a leader knows about one reachable node during its term. Pure.
 *
 * <pre>
 *   UNASKED ──claim──▶ AWAITED ──its whole table has arrived──▶ HEARD
 *      ▲                                                          │
 *      └────────── without voters: it confirms no batch ──────────┘
 * </pre>
 *
 * <p><b>Bounds:</b> one part of a table is under way in each direction.
 */
final class PeerProgress {
  private enum State {
    UNASKED,
    AWAITED,
    /** Only such a node is sent batches. */
    HEARD
  }

  private record Snapshot(long id, boolean onDisk, Cursor cursor) {}

  private final NodeLife node;
  private State state = State.UNASKED;
  private boolean hasAnswered;
  private Cursor arriving = new Cursor(0); // how far its table has come, while it is awaited
  private @Nullable Snapshot snapshot; // the leader's table on its way to the node
  private boolean blank; // it needs a snapshot, and its table doesn't count towards the majority
  private boolean onHold; // its latest answer lacked a saved table, because that is overaged

  PeerProgress(NodeLife node) {
    this.node = node;
  }

  NodeLife node() {
    return node;
  }

  boolean isAwaited() {
    return state == State.AWAITED;
  }

  boolean isHeard() {
    return state == State.HEARD;
  }

  boolean isBlank() {
    return blank;
  }

  boolean isOnHold() {
    return onHold;
  }

  /** Begins to wait for its table, unless that was done before. Returns whether it has. */
  boolean await(long now) {
    if (state != State.UNASKED) {
      return false;
    }
    state = State.AWAITED;
    arriving = new Cursor(now);
    return true;
  }

  /** It gets no batch until it has sent its table again. */
  void leaveOut() {
    if (isHeard()) {
      state = State.UNASKED;
    }
  }

  /**
   * A settled leader keeps asking a blank node, because only an answer shows that it no longer is.
   */
  boolean needsClaim(boolean settled) {
    return (isAwaited() && arriving.from().isEmpty()) || (settled && blank && snapshot == null);
  }

  /** Where the part begins that must be asked for now, unless that is the first. */
  Optional<String> takeDuePart(long now) {
    return isAwaited() && !arriving.from().isEmpty() && arriving.takeTurn(now)
        ? Optional.of(arriving.from())
        : Optional.empty();
  }

  /** Until the term is settled, a table counts as blank if any of its parts was. */
  void onAnswer(TableMessage answer, boolean saysBlank, boolean settled) {
    hasAnswered = true;
    onHold = answer.getState().getOveraged() && !settled;
    if (!onHold) {
      blank = saysBlank || (blank && !settled);
    }
  }

  /** Counts a part of its table. Returns false if that isn't the awaited one. */
  boolean onPart(TableMessage answer, long now) {
    TableRange range = answer.getRange();
    // A node on hold is asked again, because an operator may accept its table.
    if (!isAwaited() || onHold || !range.getFrom().equals(arriving.from())) {
      return false;
    }
    if (!range.getNext().isEmpty()) {
      arriving.advance(range.getNext(), now);
    } else {
      state = State.HEARD;
    }
    return true;
  }

  boolean hasSnapshot() {
    return snapshot != null;
  }

  boolean hasSnapshotFor(TableTransfer transfer) {
    return snapshot != null && snapshot.onDisk && transfer.counts(snapshot.id);
  }

  /** {@code onDisk}: it is for a change of voters. */
  void beginSnapshot(long id, boolean onDisk, long now) {
    snapshot = new Snapshot(id, onDisk, new Cursor(now));
  }

  /** What must be sent of the snapshot now. One for a change of voters ends with that change. */
  Optional<Directive> continueSnapshot(long epoch, boolean votersChange, long now) {
    if (snapshot != null && snapshot.onDisk && !votersChange) {
      snapshot = null;
    }
    Snapshot due = snapshot;
    if (due == null || !hasAnswered || !due.cursor.takeTurn(now)) {
      return Optional.empty();
    }
    return Optional.of(
        new Directive.SendSnapshot(node, epoch, due.id, due.onDisk, due.cursor.from()));
  }

  /** The node has merged a part of a snapshot. Returns whether the next one is due. */
  boolean onSnapshotAnswer(TableMessage answer, long now) {
    TableRange range = answer.getRange();
    if (snapshot == null || snapshot.id != answer.getId()) {
      return false;
    }
    if (range.getNext().isEmpty()) {
      snapshot = null;
      return false;
    }
    boolean awaited = range.getFrom().equals(snapshot.cursor.from());
    if (awaited) {
      snapshot.cursor.advance(range.getNext(), now);
    }
    return awaited;
  }
}
