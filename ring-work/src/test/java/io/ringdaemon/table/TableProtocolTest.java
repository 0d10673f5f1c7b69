package io.ringdaemon.table;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.election.Majority;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.proto.TableMessage;
import io.ringdaemon.proto.TableRange;
import io.ringdaemon.table.TableProtocol.Directive;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Orders of messages that the contract of tables rarely meets. */
class TableProtocolTest {
  private static final NodeLife A = new NodeLife("a", 1);
  private static final NodeLife B = new NodeLife("b", 1);
  private static final NodeLife C = new NodeLife("c", 1);

  /** A node without voters, whose only peer is C. */
  private static final class View implements TableProtocol.View {
    private long epoch;
    private long maxEpoch = 100;

    @Override
    public long epoch() {
      return epoch;
    }

    @Override
    public long maxEpoch() {
      return maxEpoch;
    }

    @Override
    public List<NodeLife> others() {
      return List.of(C);
    }

    @Override
    public Optional<TableProtocol.Quorum> quorum() {
      return Optional.empty();
    }

    @Override
    public Optional<Majority.Transfer> transfer() {
      return Optional.empty();
    }

    @Override
    public List<NodeLife> formerWriters() {
      return List.of();
    }

    @Override
    public long digest() {
      return 0;
    }

    @Override
    public boolean isBlank() {
      return false;
    }

    @Override
    public boolean isOveraged() {
      return false;
    }

    @Override
    public boolean hasDamagedCopy() {
      return false;
    }

    @Override
    public boolean isEmpty() {
      return true;
    }

    @Override
    public boolean missesInstance(Set<NodeLife> silent) {
      return false;
    }
  }

  private final View view = new View();
  private final TableProtocol leader = new TableProtocol(B, view);
  private final TableProtocol follower = new TableProtocol(C, new View());

  private static TableMessage sent(List<Directive> todo) {
    return ((Directive.Send) todo.get(todo.size() - 1)).message();
  }

  private TableMessage lead(long epoch) {
    view.epoch = epoch;
    return sent(leader.checkLead(0));
  }

  @Test
  void theRefusalOfALateMessageDoesNotEndItsSendersNextTerm() {
    TableMessage late = lead(5);
    follower.onMessage(B, lead(6), 0);
    TableMessage refusal = sent(follower.onMessage(B, late, 0));
    assertThat(refusal.getRefused()).isTrue();
    leader.onMessage(C, refusal, 0);
    assertThat(leader.epoch()).isEqualTo(6);
  }

  private List<Directive> restored(String from, String next) {
    var range = TableRange.newBuilder().setFrom(from).setNext(next).setDigest(1);
    return follower.onRestored(B, TableProtocol.message(6, 1).setRange(range).build());
  }

  /** A connection may lead to a later life of the node that a message is for. */
  @Test
  void theLastPartOfASnapshotCompletesOnlyANodeThatHasAllOthers() {
    assertThat(restored("m", "")).doesNotContain(new Directive.Complete());
    assertThat(sent(restored("f", "m")).getRange().getNext()).as("begin again").isEmpty();
    assertThat(sent(restored("", "f")).getRange().getNext()).isEqualTo("f");
    restored("f", "m");
    restored("", "f");
    assertThat(restored("m", "")).contains(new Directive.Complete());
  }

  @Test
  void aLeaderThatIsShutOutSaysSoUntilThePromisedEpochTurnsOutToBeImpossible() {
    leader.onMessage(A, TableProtocol.message(90, 1).setClaim(0).build(), 0);
    view.epoch = 6;
    leader.onTick(0);
    long later = Duration.ofSeconds(11).toNanos();
    assertThat(leader.obstacle(0)).isEmpty();
    assertThat(leader.obstacle(later).orElseThrow()).contains("another leader has passed");

    view.maxEpoch = 50;
    leader.onTick(later);

    assertThat(leader.epoch()).isEqualTo(6);
    assertThat(leader.obstacle(later)).isEmpty();
  }

  @Test
  void aRefusalWithAnImpossibleEpochEndsNoTerm() {
    leader.onMessage(C, TableProtocol.message(101, lead(6).getId()).setRefused(true).build(), 0);

    assertThat(leader.epoch()).isEqualTo(6);
  }

  @Test
  void aTermEndsIfAnotherLeaderWithItsEpochIsPreferred() {
    follower.onMessage(A, TableProtocol.message(6, 1).setClaim(0).build(), 0);
    leader.onMessage(C, sent(follower.onMessage(B, lead(6), 0)), 0);
    assertThat(leader.epoch()).isZero();
  }
}
