package io.ringdaemon.table;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.election.Majority;
import io.ringdaemon.node.NodeLife;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class TableTransferTest implements Majority.Transfer {
  private static final NodeLife VOTER = new NodeLife("voter", 1);
  private static final NodeLife NEWCOMER = new NodeLife("newcomer", 1);

  private final TableTransfer transfer = new TableTransfer(this, 0);

  @Override
  public List<NodeLife> nodes() {
    return List.of(VOTER, NEWCOMER);
  }

  @Override
  public boolean isEnough(Set<NodeLife> nodes) {
    return nodes.containsAll(nodes());
  }

  @Test
  void batchesWaitForTheNextListFromTheSnapshotThatCounts() {
    assertThat(transfer.due(0, 0)).containsExactly(VOTER, NEWCOMER);
    transfer.onStored(VOTER, 1);
    assertThat(transfer.due(2, 1)).isEmpty();
    assertThat(transfer.due(2, Duration.ofSeconds(3).toNanos())).containsExactly(NEWCOMER);
    transfer.onStored(NEWCOMER, 3);
    assertThat(transfer.allowsCommit(Set.of(VOTER))).isTrue();
    assertThat(transfer.isDone()).isFalse();

    assertThat(transfer.due(3, Duration.ofSeconds(4).toNanos())).containsExactly(VOTER, NEWCOMER);
    assertThat(transfer.allowsCommit(Set.of(VOTER))).isFalse();
    transfer.onStored(VOTER, 4);
    transfer.onStored(NEWCOMER, 2);
    assertThat(transfer.isDone()).as("a late answer from the first round").isFalse();
    transfer.onStored(NEWCOMER, 5);
    assertThat(transfer.isDone()).isTrue();
  }
}
