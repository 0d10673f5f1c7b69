package io.ringdaemon.daemon.disk;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.local.NettyLoop;
import io.ringdaemon.job.JobCodec;
import io.ringdaemon.job.JobEntry;
import io.ringdaemon.job.JobTable;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.proto.Job;
import io.ringdaemon.proto.JobRun;
import io.ringdaemon.table.TableDisk.Copy;
import io.ringdaemon.table.internal.log.TableFormat;
import io.ringdaemon.table.internal.log.TableLog;
import io.ringdaemon.time.World;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Clock;
import java.util.Arrays;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A table with its log, from one start to the next. It begins with three changes. */
class TableLogFilesTest {
  @TempDir Path folder;
  private final NettyLoop loop = new NettyLoop(Metrics.noop());
  private DataDir dir;
  private TableFile<JobTable> file;
  private JobTable table = JobTable.EMPTY;
  private Path snapshot;
  private Path log;

  @BeforeEach
  void writeALog() {
    snapshot = folder.resolve("r.jobs");
    log = folder.resolve("r.jobs.log");
    start();
    for (int i = 0; i < 3; i++) {
      change();
    }
    assertThat(log).hasSize(TableLog.MIN_SIZE);
  }

  @AfterEach
  void close() {
    loop.stop();
    dir.close();
  }

  /** Without a stop before it, that is a crash. */
  private void start() {
    if (dir != null) {
      dir.close();
    }
    dir = DataDir.open(folder, loop);
    file = open();
  }

  private TableFile<JobTable> open() {
    return new TableFile<>(
        new World(Clock.systemUTC(), loop, new SplittableRandom(1)),
        dir,
        "r.jobs",
        new TableFormat<>(JobCodec.INSTANCE, JobCodec::encodeCopy, JobCodec::decodeCopy),
        false);
  }

  private void change() {
    Job.Builder job = Job.newBuilder().setName("job-" + table.entries().size()).setTimestamp(1);
    table = table.with(new JobEntry(job.addRuns(JobRun.getDefaultInstance()).build()));
    CompletableFuture.supplyAsync(() -> file.flush(new Copy<>(table, true)), loop)
        .thenCompose(written -> written)
        .join();
  }

  private void assertFoldedIn() throws IOException {
    assertThat(JobCodec.decodeCopy(Files.readAllBytes(snapshot)))
        .isEqualTo(new Copy<>(table, true));
    assertThat(log).doesNotExist();
  }

  @Test
  void aStopFoldsItIn() throws IOException {
    CompletableFuture.runAsync(file::stop, loop).join();
    dir.close();
    assertFoldedIn();
  }

  @Test
  void theStartAfterACrashFoldsItIn() throws IOException {
    var modified = Files.getLastModifiedTime(snapshot);
    start();

    assertThat(file.atStart()).contains(new Copy<>(table, true));
    assertFoldedIn();
    assertThat(Files.getLastModifiedTime(snapshot)).isEqualTo(modified);
  }

  @Test
  void anotherReaderLeavesALogThatIsInUse() {
    assertThat(open().atStart()).contains(new Copy<>(table, true));
    change();
    start();
    assertThat(file.atStart()).contains(new Copy<>(table, true));
  }

  @ParameterizedTest
  @CsvSource({
    "r.jobs.log, removed",
    "r.jobs.log, emptied",
    "r.jobs.log, replaced",
    "r.jobs, removed",
    "r.jobs, emptied"
  })
  void aFileThatIsAlteredMeanwhileIsWrittenAnewWithTheNextChange(String name, String how)
      throws IOException {
    Path altered = folder.resolve(name);
    switch (how) {
      case "removed" -> Files.delete(altered);
      case "emptied" -> Files.write(altered, new byte[0]);
      default ->
          Files.move(
              Files.write(folder.resolve("zeros"), new byte[TableLog.MIN_SIZE]),
              altered,
              StandardCopyOption.REPLACE_EXISTING);
    }
    change();

    assertFoldedIn();
  }

  @Test
  void aChangeOfAnotherTableWritesItAnewTooUnlessItIsNoLongerInUse() throws IOException {
    var other =
        ValueFile.of(
            new World(Clock.systemUTC(), loop, new SplittableRandom(1)),
            dir,
            "other.jobs",
            JobCodec.INSTANCE);
    Runnable changeOther =
        () ->
            CompletableFuture.supplyAsync(() -> other.flush(() -> table), loop)
                .thenCompose(written -> written)
                .join();
    Files.write(log, new byte[0]);
    changeOther.run();
    assertFoldedIn();

    CompletableFuture.runAsync(file::stop, loop).join();
    dir.delete(snapshot).toCompletableFuture().join();
    changeOther.run();
    assertThat(snapshot).doesNotExist();
  }

  @ParameterizedTest
  @ValueSource(strings = {"missing", "empty", "cut", "zeros", "flipped"})
  void aDamagedLogIsSetAsideWithItsSnapshot(String damage) throws IOException {
    byte[] whole = Files.readAllBytes(log);
    switch (damage) {
      case "missing" -> Files.delete(log);
      case "empty" -> Files.write(log, new byte[0]);
      case "cut" -> Files.write(log, Arrays.copyOf(whole, 4_096));
      case "zeros" -> Files.write(log, new byte[whole.length]);
      default -> {
        whole[20] ^= 1;
        Files.write(log, whole);
      }
    }
    start();

    assertThat(file.atStart()).isEmpty();
    assertThat(file.hasDamagedCopy()).isTrue();
    assertThat(dir.kept().all().get(0).detail()).contains("its log");
    assertThat(Files.exists(folder.resolve("r.jobs.log.damaged")))
        .isNotEqualTo(damage.equals("missing"));
  }
}
