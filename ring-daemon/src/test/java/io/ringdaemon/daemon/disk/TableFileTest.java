package io.ringdaemon.daemon.disk;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.local.NettyLoop;
import io.ringdaemon.job.JobCodec;
import io.ringdaemon.job.JobTable;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.table.TableDisk.Copy;
import io.ringdaemon.table.internal.log.TableFormat;
import io.ringdaemon.time.World;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TableFileTest {
  @TempDir Path folder;
  private final NettyLoop loop = new NettyLoop(Metrics.noop());
  private DataDir dir;

  @BeforeEach
  void open() {
    dir = DataDir.open(folder, loop);
  }

  @AfterEach
  void close() {
    loop.stop();
    dir.close();
  }

  private TableFile<JobTable> file() {
    return new TableFile<>(
        new World(Clock.systemUTC(), loop, new SplittableRandom(1)),
        dir,
        "ring.jobs",
        new TableFormat<>(JobCodec.INSTANCE, JobCodec::encodeCopy, JobCodec::decodeCopy),
        true);
  }

  private boolean flush(TableFile<JobTable> file, boolean complete) {
    return CompletableFuture.supplyAsync(
            () -> file.flush(new Copy<>(JobTable.EMPTY, complete)), loop)
        .thenCompose(written -> written)
        .handle((done, failure) -> failure == null)
        .join();
  }

  @Test
  void theNextProcessKnowsWhetherTheTableWasComplete() {
    assertThat(file().atStart()).isEmpty();
    for (boolean complete : new boolean[] {false, true}) {
      assertThat(flush(file(), complete)).isTrue();
      assertThat(file().atStart()).contains(new Copy<>(JobTable.EMPTY, complete));
    }
  }

  @Test
  void aSyncUsesTheReserveAndThenFailsWithTheCause() throws Exception {
    Path obstacle = Files.createDirectory(folder.resolve("ring.jobs"));
    TableFile<JobTable> file = file();
    loop.execute(() -> file.save(new Copy<>(JobTable.EMPTY, true)));

    assertThat(CompletableFuture.supplyAsync(file::sync, loop).thenCompose(it -> it))
        .failsWithin(Duration.ofMinutes(1))
        .withThrowableThat()
        .withMessageContaining("Is a directory");
    assertThat(folder.resolve("ring.jobs.reserve")).doesNotExist();
    Files.delete(obstacle);
    assertThat(CompletableFuture.supplyAsync(file::sync, loop).thenCompose(it -> it))
        .succeedsWithin(Duration.ofMinutes(1));
    assertThat(file.failure()).isEmpty();
  }

  @Test
  void theReserveIsFreedBeforeTheWriteThatFollowsAFailure() throws Exception {
    Path reserve = folder.resolve("ring.jobs.reserve");
    Path obstacle = Files.createDirectory(folder.resolve("ring.jobs"));
    TableFile<JobTable> file = file();
    assertThat(reserve).hasSize(256 << 10);
    assertThat(flush(file, true)).isFalse();
    Files.delete(obstacle);
    assertThat(flush(file, true)).isTrue();
    assertThat(reserve).doesNotExist();
    assertThat(file.usesReserve()).isTrue();
  }
}
