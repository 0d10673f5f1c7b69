package io.ringdaemon.daemon.disk;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.local.NettyLoop;
import io.ringdaemon.lock.LockEntry;
import io.ringdaemon.lock.LockTable;
import io.ringdaemon.lock.LockTableCodec;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.time.VirtualTime;
import io.ringdaemon.time.World;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A value on disk. */
class ValueFileTest {
  private static final Duration MAX_AGE = Duration.ofDays(2);

  @TempDir Path folder;
  private final NettyLoop loop = new NettyLoop(Metrics.noop());
  private final VirtualTime time = new VirtualTime(1);
  private DataDir dir;
  private ValueFile<LockTable> file;
  private Path path;

  @BeforeEach
  void open() {
    dir = DataDir.open(folder, loop);
    file =
        ValueFile.of(
            new World(Clock.systemUTC(), loop, new SplittableRandom(1)),
            dir,
            "ring.locks",
            LockTableCodec.INSTANCE);
    path = folder.resolve("ring.locks");
  }

  @AfterEach
  void close() {
    loop.stop();
    dir.close();
  }

  private static LockTable table(long index) {
    return LockTable.of(
        List.of(new LockEntry(LockEntry.key("a"), index, new LockEntry.Removed(0))));
  }

  @Test
  void aChangeDuringThePauseIsWrittenAfterIt() {
    loop.execute(() -> {
      file.save(() -> table(1));
      file.save(() -> table(2));
    });
    Awaitility.await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> file.load(MAX_AGE, 100).filter(it -> it.value().equals(table(2))).isPresent());
  }

  @Test
  void aFlushEndsOnTheDiskAndNoEarlierValueFollows() {
    saveInVirtualTime(table(1));
    loop.execute(() -> file.save(() -> table(2)));
    CompletableFuture.supplyAsync(() -> file.flush(() -> table(3)), loop)
        .thenCompose(it -> it)
        .join();
    assertThat(path).binaryContent().endsWith(LockTableCodec.INSTANCE.encode(table(3)));
    pass(1);
    assertThat(path).binaryContent().endsWith(LockTableCodec.INSTANCE.encode(table(3)));
  }

  @Test
  void theLastChangeIsWrittenAtAStop() {
    CompletableFuture.runAsync(
            () -> {
              file.save(() -> table(1));
              file.save(() -> table(2));
              file.stop();
              loop.stop();
            },
            loop)
        .join();
    Awaitility.await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> file.load(MAX_AGE, 100).filter(it -> it.value().equals(table(2))).isPresent());
  }

  @Test
  void aFailureIsReportedUntilAWriteSucceeds() throws IOException {
    Files.createDirectory(path);
    loop.execute(() -> file.save(() -> table(1)));
    Awaitility.await().atMost(Duration.ofMinutes(1)).until(() -> file.failure().isPresent());
    Files.delete(path);
    loop.execute(() -> file.save(() -> table(2)));
    Awaitility.await().atMost(Duration.ofMinutes(1)).until(() -> file.failure().isEmpty());
  }

  @Test
  void aFailedWriteIsRepeatedWithoutAnotherChange() throws IOException {
    Files.createDirectory(path);
    saveInVirtualTime(table(1));
    pass(11);
    assertThat(file.failure()).isPresent();

    Files.delete(path);
    pass(11);

    assertThat(file.failure()).isEmpty();
    assertThat(path).binaryContent().endsWith(LockTableCodec.INSTANCE.encode(table(1)));
  }

  @Test
  void aFileIsKeptCurrentWhileTheNodeRuns() throws IOException {
    saveInVirtualTime(table(1));
    pass(30);
    assertThat(Files.getLastModifiedTime(path).toInstant()).isEqualTo(time.now());

    Files.delete(path);
    pass(21);
    assertThat(path).binaryContent().endsWith(LockTableCodec.INSTANCE.encode(table(1)));

    loop.execute(() -> file.save(() -> table(2)));
    pass(1);
    assertThat(path).binaryContent().endsWith(LockTableCodec.INSTANCE.encode(table(2)));
  }

  @Test
  void aDiskHangsOnlyWhenItHasEndedNothingFor20Seconds() {
    Semaphore mayEnd = new Semaphore(0);
    var otherWrites =
        Stream.generate(() -> dir.run(mayEnd::acquireUninterruptibly)).limit(4).toList();
    try {
      saveInVirtualTime(table(1));
      for (CompletionStage<?> other : otherWrites.subList(0, 3)) {
        passWithoutDisk(8);
        mayEnd.release();
        other.toCompletableFuture().join();
      }
      passWithoutDisk(19);
      assertThat(file.failure()).isEmpty();

      passWithoutDisk(2);
      assertThat(file.failure()).contains("the disk hasn't answered for 20 s");
    } finally {
      mayEnd.release(otherWrites.size());
    }
  }

  private void passWithoutDisk(int seconds) {
    CompletableFuture.runAsync(() -> time.runFor(Duration.ofSeconds(seconds)), loop).join();
  }

  private void saveInVirtualTime(LockTable table) {
    file = ValueFile.of(time.node().world(), dir, "ring.locks", LockTableCodec.INSTANCE);
    loop.execute(() -> file.save(() -> table));
  }

  /** Virtual time passes on the loop, and waits for the disk after each second. */
  private void pass(int seconds) {
    for (int i = 0; i < seconds; i++) {
      passWithoutDisk(1);
      dir.read(folder.resolve("none")).toCompletableFuture().join();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"old", "large", "damaged"})
  void aFileThatCantBeUsedIsKeptUnderAnotherName(String fault) throws IOException {
    byte[] bytes =
        fault.equals("damaged")
            ? new byte[] {-1}
            : DamagedFilesTest.withHeader(LockTableCodec.INSTANCE.encode(table(1)));
    Files.write(path, bytes);
    if (fault.equals("old")) {
      Files.setLastModifiedTime(path, FileTime.from(Instant.now().minus(MAX_AGE.plusHours(1))));
    }
    assertThat(file.load(MAX_AGE, fault.equals("large") ? 1 : 100)).isEmpty();
    assertThat(folder.resolve(fault.equals("old") ? "ring.locks.unused" : "ring.locks.damaged"))
        .hasBinaryContent(bytes);
  }
}
