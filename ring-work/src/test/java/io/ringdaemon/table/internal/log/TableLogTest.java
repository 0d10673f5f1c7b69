package io.ringdaemon.table.internal.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringdaemon.job.JobCodec;
import io.ringdaemon.job.JobEntry;
import io.ringdaemon.job.JobTable;
import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.pool.PoolCodec;
import io.ringdaemon.pool.PoolTable;
import io.ringdaemon.proto.Job;
import io.ringdaemon.proto.JobRun;
import io.ringdaemon.proto.PoolList;
import io.ringdaemon.table.TableDisk.Copy;
import io.ringdaemon.table.internal.FileHeader;
import io.ringdaemon.table.internal.log.TableFormat.Content;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class TableLogTest {
  private static final TableFormat<JobTable> FORMAT =
      new TableFormat<>(JobCodec.INSTANCE, JobCodec::encodeCopy, JobCodec::decodeCopy);

  /** Room for about five changes. */
  private static final int LOG_SIZE = 400;

  private final SplittableRandom chance = new SplittableRandom(1);
  private MemoryFiles files = new MemoryFiles(chance);
  private TableLog<Content<JobTable>> log = start();
  private JobTable table = JobTable.EMPTY;
  private int changes;

  private TableLog<Content<JobTable>> start() {
    return new TableLog<>(files, FORMAT, chance::nextLong, LOG_SIZE);
  }

  /** Changes one of so many jobs. Returns whether that is confirmed. */
  private boolean change(int jobs) {
    Job.Builder job = Job.newBuilder().setName("job-" + changes++ % jobs).setTimestamp(1);
    table = table.with(new JobEntry(job.setIndex(changes).addRuns(JobRun.newBuilder()).build()));
    try {
      log.append(Content.of(table), new FileHeader(changes, 7));
      return true;
    } catch (IOException failed) {
      return false;
    }
  }

  private TableLog.Saved<Content<JobTable>> read() throws IOException {
    return start().read(files.readSnapshot().orElseThrow());
  }

  /** One or two steps fail, and the power goes at a later one. A second life then does the same. */
  @Test
  @Tag("slow")
  void whatWasConfirmedSurvivesFailuresAndAPowerLossAtEveryStep() throws IOException {
    for (int lossAt = 0; lossAt < 40; lossAt++) {
      for (int failureAt = 0; failureAt <= lossAt; failureAt++) {
        for (int failures = 1; failures <= 2; failures++) {
          files = new MemoryFiles(chance);
          table = JobTable.EMPTY;
          start().snapshot(Content.of(table), new FileHeader(0, 7));
          liveUntilPowerLoss(failureAt, failures, lossAt);
          liveUntilPowerLoss(chance.nextInt(12), failures, chance.nextInt(12));
        }
      }
    }
  }

  private void liveUntilPowerLoss(int failureAt, int failures, int lossAt) throws IOException {
    int[] steps = {-1};
    files.fails =
        () -> ++steps[0] >= lossAt || (steps[0] >= failureAt && steps[0] < failureAt + failures);
    log = start();
    List<JobTable> possible = new ArrayList<>(List.of(table));
    while (steps[0] < lossAt) {
      if (change(3)) {
        possible.clear();
      }
      possible.add(table);
    }
    files.losePower();

    Copy<JobTable> saved = read().value().copy();
    assertThat(saved.table()).as("failure at %d, loss at %d", failureAt, lossAt).isIn(possible);
    assertThat(saved.complete()).isTrue();
    table = saved.table();
  }

  @Test
  @Tag("slow")
  void aLargeTableIsWrittenInPartsThatEveryReleaseReadsAsOne() throws IOException {
    PoolList.Builder list = PoolList.newBuilder();
    for (int i = 0; i < 5_000; i++) {
      list.addPoolsBuilder()
          .setName("piece-" + i)
          .setTimestamp(1)
          .addNames("a")
          .addData("x".repeat(1_000))
          .addHolders(0)
          .addEpochs(0);
    }
    list.addPoolsBuilder().setName("gone").setTimestamp(1).setRemoved(true);
    PoolTable pieces = PoolCodec.INSTANCE.decode(list.build().toByteArray());
    var format =
        new TableFormat<>(PoolCodec.INSTANCE, PoolCodec::encodeCopy, PoolCodec::decodeCopy, true);
    var large = new TableLog<>(files, format, chance::nextLong, LOG_SIZE);
    assertThat(format.encode(Content.of(pieces))).allMatch(part -> part.length < 2_000);

    for (int write = 0; write < 2; write++) { // the first makes the snapshot, the second the log
      large.append(Content.of(pieces), new FileHeader(1, 7));
      byte[] file = files.readSnapshot().orElseThrow();
      assertThat(large.read(file).value()).isEqualTo(Content.of(pieces));
      assertThat(PoolCodec.decodeCopy(file)).isEqualTo(new Copy<>(pieces, true));
    }
  }

  @Test
  void aSnapshotFoldsTheLogIn() throws IOException {
    List.of(1, 2, 3).forEach(any -> change(3));

    assertThat(read())
        .isEqualTo(new TableLog.Saved<>(Content.of(table), new FileHeader(3, 7), true, false));

    log.snapshot(Content.of(table), new FileHeader(4, 7));

    assertThat(JobCodec.decodeCopy(files.readSnapshot().orElseThrow()))
        .isEqualTo(new Copy<>(table, true));
    assertThat(files.readLog()).isEmpty();
  }

  @Test
  void aLogIsOnlyReplayedOntoTheSnapshotThatNamesIt() throws IOException {
    List.of(1, 2, 3).forEach(any -> change(3));
    byte[] earlier = files.readLog().orElseThrow();
    log = start();
    change(3);
    files.damageLog(earlier);
    assertThat(read().value()).isEqualTo(Content.of(table));

    change(3);
    files.damageLog(earlier);
    assertThatThrownBy(this::read).hasMessageContaining("belongs to another snapshot");
    files.damageLog(null);
    assertThatThrownBy(this::read).hasMessage("its log is missing");
  }

  @Test
  void aCutOrAFlippedBitAnywhereInASealedLogNeverYieldsOtherData() throws IOException {
    List.of(1, 2, 3, 4).forEach(any -> change(3));
    log.seal();
    byte[] whole = files.readLog().orElseThrow();
    int refused = 0;
    for (int at = 0; at < whole.length; at++) {
      files.damageLog(Arrays.copyOf(whole, at));
      assertThatThrownBy(this::read).isInstanceOf(MalformedValueException.class);

      byte[] flipped = whole.clone();
      flipped[at] ^= (byte) (1 << chance.nextInt(8));
      files.damageLog(flipped);
      try {
        assertThat(read().value()).isEqualTo(Content.of(table));
        assertThat(read().isTorn()).isTrue();
      } catch (MalformedValueException noticed) {
        refused++;
      }
    }
    assertThat(refused).isGreaterThan(100);
  }

  @Test
  void aLogNeverTakesTheRoomThatASnapshotNeeds() throws IOException {
    change(1);
    int snapshot = files.readSnapshot().orElseThrow().length;
    for (files.room = 2 * snapshot + 10; files.room < 4 * snapshot + LOG_SIZE; files.room++) {
      for (int i = 0; i < 10; i++) {
        assertThat(change(1)).as("with %d bytes", files.room).isTrue();
      }
      assertThat(read().value()).isEqualTo(Content.of(table));
    }
  }

  @Test
  void aChangeWritesNoMoreInATableOfTenTimesTheSize() {
    long[] written = new long[2];
    for (int i = 0; i < 2; i++) {
      int jobs = i == 0 ? 30 : 300;
      while (table.entries().size() < jobs) {
        change(jobs);
      }
      files.written = 0;
      for (int count = 0; count < 3_000; count++) {
        change(jobs);
      }
      written[i] = files.written;
    }
    assertThat(written[1]).isLessThan(written[0] * 5 / 4);
  }
}
