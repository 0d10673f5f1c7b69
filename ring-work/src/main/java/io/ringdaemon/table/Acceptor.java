package io.ringdaemon.table;

import static io.ringdaemon.table.TableProtocol.message;

import io.ringdaemon.node.NodeLife;
import io.ringdaemon.proto.TableMessage;
import io.ringdaemon.proto.TableRange;
import io.ringdaemon.table.TableProtocol.Directive;
import io.ringdaemon.table.TableProtocol.View;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * What every node does for a table: it obeys the latest leader that it knows, and refuses earlier
 * ones. Pure.
 *
 * <p>A voter without a saved table is <i>blank</i> ({@link SavedTable}) until a leader has sent it
 * a whole snapshot. To be ready for the first failure of a new cluster, it also asks the other
 * voters by itself: if all their tables are empty, it has lost nothing.
 */
final class Acceptor {
  /** The epoch of a blank voter's question and of its answers. Nobody promises anything for it. */
  static final long NO_LEADER = 0;

  private final NodeLife self;
  private final View view;
  private long promised; // epoch of the latest leader; earlier ones are refused
  private NodeLife promisedTo = NodeLife.UNKNOWN; // that leader; the smaller name wins a tie

  /**
   * The ids of the promised leader's messages that are being written to disk. The leader repeats
   * them meanwhile, and a repetition must not start another write.
   */
  private final Set<Long> storing = new HashSet<>();

  private long snapshotId; // of the promised leader's snapshot that is arriving
  private String snapshotEnd = ""; // its entries below this ID have arrived

  /** The names of voters that have shown this blank node an empty table. */
  private final Set<String> empty = new HashSet<>();

  Acceptor(NodeLife self, View view) {
    this.self = self;
    this.view = view;
  }

  /** Whether this node knows no leader later than {@code leader}. */
  boolean accepts(long epoch, NodeLife leader) {
    return epoch > promised
        || (epoch == promised && (!promisedTo.known() || leader.compareTo(promisedTo) <= 0));
  }

  void promise(long epoch, NodeLife leader) {
    if (epoch != promised || !leader.equals(promisedTo)) {
      promised = epoch;
      promisedTo = leader;
      storing.clear();
      expectSnapshot(0);
    }
  }

  void forgetPromiseAbove(long maxEpoch) {
    if (promised > maxEpoch) {
      promise(NO_LEADER, NodeLife.UNKNOWN);
    }
  }

  Directive refuse(NodeLife leader, TableMessage request) {
    return new Directive.Send(leader, message(promised, request.getId()).setRefused(true).build());
  }

  /** For a claim, a copy or a snapshot of a leader that this node {@link #accepts}. */
  List<Directive> obey(NodeLife leader, TableMessage request) {
    promise(request.getEpoch(), leader);
    return switch (request.getKindCase()) {
      case CLAIM -> List.of(new Directive.AnswerPrepare(leader, request));
      case COPY ->
          storing.add(request.getId()) ? List.of(new Directive.Store(leader, request)) : List.of();
      case SNAPSHOT -> List.of(new Directive.Restore(leader, request));
      default -> throw new IllegalArgumentException("no request of a leader");
    };
  }

  /** Confirms the changes. If the write failed, it is tried again when the leader repeats them. */
  List<Directive> onStored(NodeLife leader, TableMessage replicate, boolean stored) {
    storing.remove(replicate.getId());
    List<Directive> todo = new ArrayList<>();
    if (stored) {
      var answer = message(replicate.getEpoch(), replicate.getId()).setStored(true);
      todo.add(new Directive.Send(leader, answer.build()));
      if (!replicate.getOnDisk()) {
        // A leader without voters sends no snapshot. This node gets the table by gossip instead.
        todo.add(new Directive.Complete());
      }
    }
    return todo;
  }

  private void expectSnapshot(long id) {
    snapshotId = id;
    snapshotEnd = "";
  }

  List<Directive> onRestored(NodeLife leader, TableMessage part) {
    if (part.getId() != snapshotId) {
      expectSnapshot(part.getId());
    }
    TableMessage.Builder answer = message(part.getEpoch(), part.getId()).setStored(true);
    TableRange range = part.getRange();
    boolean whole;
    if (range.getFrom().compareTo(snapshotEnd) > 0) {
      // The earlier parts went to a former life of this node, so the leader must begin again.
      whole = false;
      answer.getRangeBuilder().setFrom(range.getFrom());
    } else {
      // Usually gossip has brought the table already, and the other parts aren't needed.
      whole =
          range.getNext().isEmpty()
              || (range.getFrom().isEmpty() && range.getDigest() == view.digest());
      snapshotEnd = range.getNext().compareTo(snapshotEnd) > 0 ? range.getNext() : snapshotEnd;
      answer.getRangeBuilder().setFrom(range.getFrom()).setNext(whole ? "" : range.getNext());
    }
    List<Directive> todo = new ArrayList<>();
    if (whole) {
      todo.add(new Directive.Complete());
    }
    if (whole && part.getOnDisk()) {
      todo.add(new Directive.Confirm(leader, answer.setOnDisk(true).build()));
    } else {
      todo.add(new Directive.Send(leader, answer.build()));
    }
    return todo;
  }

  /** The questions of a blank voter whose own table is empty. */
  List<Directive> askWhetherAllAreEmpty() {
    if (!view.isBlank() || !view.isEmpty() || view.isOveraged() || !isVoter(self)) {
      return List.of();
    }
    TableMessage question = message(NO_LEADER, 0).setClaim(view.digest()).build();
    return view.others().stream()
        .filter(node -> !empty.contains(node.name()))
        .<Directive>map(node -> new Directive.Send(node, question))
        .toList();
  }

  /** An answer without parts means that the other table is empty, too. */
  List<Directive> onAnswerWhetherEmpty(NodeLife from, TableMessage answer) {
    if (!answer.hasState()
        || answer.getState().getParts() != 0
        || answer.getState().getOveraged()
        || !isVoter(from)) {
      return List.of();
    }
    empty.add(from.name());
    return view.quorum()
            .orElseThrow()
            .areAll(node -> node.equals(self) || empty.contains(node.name()))
        ? List.of(new Directive.Complete())
        : List.of();
  }

  private boolean isVoter(NodeLife node) {
    return view.quorum().filter(it -> it.voters().contains(node)).isPresent();
  }
}
