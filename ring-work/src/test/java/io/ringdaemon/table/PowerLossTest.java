package io.ringdaemon.table;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.model.RingCodec;
import io.ringdaemon.model.RingDesc;
import io.ringdaemon.table.TableDisk.Copy;
import io.ringdaemon.table.internal.FileHeader;
import io.ringdaemon.table.internal.TableHead;
import io.ringdaemon.table.internal.log.MemoryFiles;
import io.ringdaemon.table.internal.log.TableFormat;
import io.ringdaemon.table.internal.log.TableFormat.Content;
import io.ringdaemon.table.internal.log.TableLog;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Three voters with logs lose their power together, at each write and each sync in turn. */
class PowerLossTest {
  /** Enough for each voter to fold two logs in. */
  private static final int STEPS = 110;

  private static final int LOG_SIZE = 250;

  private static final TableFormat<RingDesc> FORMAT = TableFormat.of(RingCodec.INSTANCE);

  /** What happens besides, to one of the voters. */
  enum Fault {
    NONE,
    /** For a while before the power loss. */
    FULL_DISK,
    /** It never returns. */
    LOST_HOST,
    /** It returns without its files. */
    LOST_DISK,
    /** The disk of one is full for a while, and another never returns. */
    FULL_DISK_AND_LOST_HOST
  }

  @ParameterizedTest
  @EnumSource
  @Tag("slow")
  void everyAnsweredChangeSurvives(Fault fault) {
    for (int lossAt = 0; lossAt < STEPS; lossAt++) {
      Run run = new Run(fault, lossAt);
      int answered = run.changeUntilPowerLoss();
      assertThat(run.entriesAfterRestart())
          .as("loss at %d", lossAt)
          .isBetween(answered, answered + 1);
    }
  }

  private static final class Run {
    private final SplittableRandom chance;
    private final List<MemoryFiles> disks = new ArrayList<>();
    private final List<TableLog<Content<RingDesc>>> logs = new ArrayList<>();
    private final GossipedTables cluster =
        new GossipedTables(3, true) {
          @Override
          void onWritten(int node, Copy<RingDesc> copy) {
            try {
              logs.get(node).append(new Content<>(copy, TableHead.NONE), new FileHeader(1, 0));
            } catch (IOException failed) {
              throw new UncheckedIOException(failed);
            }
          }
        };
    private final Fault fault;
    private final int victim;
    private int stepsLeft = Integer.MAX_VALUE;

    Run(Fault fault, int lossAt) {
      this.fault = fault;
      this.chance = new SplittableRandom(lossAt);
      this.victim = chance.nextInt(3);
      for (int node = 0; node < 3; node++) {
        disks.add(new MemoryFiles(chance));
        logs.add(open(node));
        cluster.nodes.get(node).writeTime = Duration.ofMillis(chance.nextInt(1, 6));
      }
      cluster.runFor(1); // the voters find that they are new
      boolean fills = fault == Fault.FULL_DISK || fault == Fault.FULL_DISK_AND_LOST_HOST;
      int fullFrom = chance.nextInt(lossAt + 1);
      int fullUntil = fullFrom - chance.nextInt(40);
      for (int node = 0; node < 3; node++) {
        boolean isFull = fills && node == (victim + 1) % 3;
        disks.get(node).fails =
            () -> --stepsLeft < 0 || (isFull && stepsLeft <= fullFrom && stepsLeft >= fullUntil);
      }
      stepsLeft = lossAt;
    }

    private TableLog<Content<RingDesc>> open(int node) {
      return new TableLog<>(disks.get(node), FORMAT, chance::nextLong, LOG_SIZE);
    }

    int changeUntilPowerLoss() {
      SharedTableContract.Writer writer = cluster.writer(0);
      int answered = 0;
      while (stepsLeft >= 0) {
        var change = writer.apply(cluster.add(1));
        cluster.time.runUntil(Duration.ofSeconds(10), () -> change.isDone() || stepsLeft < 0);
        answered = change.isDone() ? change.join().effect().orElseThrow() : answered;
      }
      return answered;
    }

    int entriesAfterRestart() {
      cluster.leader = -1;
      stepsLeft = Integer.MAX_VALUE;
      for (int node = 0; node < 3; node++) {
        disks.get(node).losePower();
        if (fault == Fault.LOST_DISK && node == victim) {
          disks.set(node, new MemoryFiles(chance));
        }
        logs.set(node, open(node));
        cluster.nodes.get(node).onDisk = read(node);
        cluster.restart(node);
      }
      if (fault == Fault.LOST_HOST || fault == Fault.FULL_DISK_AND_LOST_HOST) {
        cluster.down.add(victim);
        cluster.deaf.add(victim);
      }
      return cluster.done(cluster.writer((victim + 1) % 3).apply(SharedTableContract.READ));
    }

    private Optional<Copy<RingDesc>> read(int node) {
      try {
        Optional<byte[]> snapshot = disks.get(node).readSnapshot();
        return snapshot.isEmpty()
            ? Optional.empty()
            : Optional.of(logs.get(node).read(snapshot.get()).value().copy());
      } catch (IOException impossible) {
        throw new UncheckedIOException(impossible);
      }
    }
  }
}
