package io.ringdaemon.daemon.disk;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.ringdaemon.daemon.local.NettyLoop;
import io.ringdaemon.gossip.mesh.peers.PeerMemory;
import io.ringdaemon.job.KeptErrors;
import io.ringdaemon.lock.LockEntry;
import io.ringdaemon.lock.LockTable;
import io.ringdaemon.lock.LockTableCodec;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.pool.PoolCodec;
import io.ringdaemon.pool.PoolTable;
import io.ringdaemon.proto.Job;
import io.ringdaemon.proto.JobList;
import io.ringdaemon.proto.JobRun;
import io.ringdaemon.proto.LockRevision;
import io.ringdaemon.proto.PoolList;
import io.ringdaemon.proto.PoolRecord;
import io.ringdaemon.table.TableDisk.Copy;
import io.ringdaemon.table.internal.FileHeader;
import io.ringdaemon.table.internal.log.TableFormat;
import io.ringdaemon.time.World;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Clock;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The files of a data directory from one start to the next: damaged, old, or of an older release.
 */
class DamagedFilesTest {
  private static final long SEED = Long.getLong("fuzz.seed", 1);
  private static final String OLDER_VOTE =
      "epoch=7 holder=a@5 voters=a:1,b:1 stamp=7.2 configured=a:1\n";
  private static final String OLDER_PEERS = "cluster prod\n10.0.0.1:7946\nnode 10.0.0.1:7946 a\n";
  private static final LockTable LOCKS =
      LockTable.of(
          List.of(
              new LockEntry(LockEntry.key("a"), 1, new LockEntry.Removed(0)),
              new LockEntry(LockEntry.key("b"), 2, new LockEntry.Removed(9))));

  @TempDir Path folder;

  private final NettyLoop loop = new NettyLoop(Metrics.noop());
  private final World world = new World(Clock.systemUTC(), loop, new SplittableRandom(1));
  private DataDir dir;

  @AfterEach
  void close() {
    dir.close();
    loop.stop();
  }

  private void start() {
    if (dir != null) {
      dir.close();
    }
    dir = DataDir.open(folder, loop);
  }

  static byte[] withHeader(byte[] content) {
    return ByteBuffer.allocate(FileHeader.BYTES + content.length)
        .put(new FileHeader(1, 0).encode(content))
        .put(content)
        .array();
  }

  /** As an older release writes it. */
  private static byte[] content(String name) {
    var job = Job.newBuilder().setTimestamp(1).addRuns(JobRun.getDefaultInstance());
    var pool =
        PoolRecord.newBuilder()
            .setTimestamp(1)
            .addNames("door")
            .setListed(1)
            .addHolders(0)
            .addEpochs(0);
    return switch (name) {
      case "r.jobs" ->
          JobList.newBuilder()
              .addJobs(job.setName("a"))
              .addJobs(job.setName("b"))
              .setBlank(true)
              .build()
              .toByteArray();
      case "r.locks" -> LockTableCodec.INSTANCE.encode(LOCKS);
      case "r.strong-locks" ->
          LockRevision.newBuilder()
              .setEpoch(5)
              .setStrong(true)
              .setComplete(true)
              .setTable(ByteString.copyFrom(content("r.locks")))
              .build()
              .toByteArray();
      case "job-errors" -> KeptErrors.EMPTY.with("a", "holder", "failed").encode();
      case "r.vote" -> OLDER_VOTE.getBytes(StandardCharsets.UTF_8);
      case "peers" -> OLDER_PEERS.getBytes(StandardCharsets.UTF_8);
      default ->
          PoolList.newBuilder()
              .addPools(pool.setName("a"))
              .addPools(pool.setName("b"))
              .build()
              .toByteArray();
    };
  }

  private void writeAsOlderRelease(String... names) throws IOException {
    for (String name : names) {
      Files.write(folder.resolve(name), content(name));
    }
  }

  /** Tables aren't decoded, so that only the header can notice damage. */
  private Optional<?> read(String name) {
    return switch (name) {
      case "r.vote" ->
          new VoteFile(dir, name, true)
              .load()
              .exceptionally(damaged -> Optional.empty())
              .toCompletableFuture()
              .join();
      case "peers" ->
          Optional.of(new PeersFile(dir, dir.resolve(name)).load())
              .filter(it -> !it.equals(PeerMemory.Saved.NOTHING));
      default ->
          new ValueFile<>(world, dir, name, ByteString::toByteArray, ByteString::copyFrom)
              .read(1 << 20);
    };
  }

  private List<String> warnings() {
    dir.kept().check();
    return dir.kept().all().stream().map(it -> it.file().getFileName().toString()).toList();
  }

  @Test
  void aDeletedTableIsDamagedUntilItsStandInIsDeletedToo() throws IOException {
    writeAsOlderRelease("r.pools");
    start();
    assertThat(read("r.pools")).isPresent();
    assertThat(read("r.jobs")).isEmpty();
    Files.delete(folder.resolve("r.pools"));

    for (int restarts = 0; restarts < 2; restarts++) {
      start();
      assertThat(read("r.pools")).isEmpty();
      assertThat(read("r.jobs")).isEmpty();
      assertThat(warnings()).containsExactly("r.pools.damaged");
    }
    Files.delete(folder.resolve("r.pools.damaged"));
    start();
    assertThat(read("r.pools")).isEmpty();
    assertThat(warnings()).isEmpty();
  }

  @Test
  void aTableThatTheDaemonHasSetAsideIsNotMissed() throws IOException {
    writeAsOlderRelease("r.pools");
    start();
    read("r.pools");
    dir.kept().setAsideUnused(folder.resolve("r.pools"), "it is too old");

    start();
    assertThat(read("r.pools")).isEmpty();
    assertThat(warnings()).isEmpty();
  }

  /** At every position: a cut, a flipped bit, and a run of zeros or ones. */
  private static List<byte[]> damages(byte[] whole) {
    SplittableRandom chance = new SplittableRandom(SEED);
    List<byte[]> all = new ArrayList<>();
    for (int at = 0; at < whole.length; at++) {
      all.add(Arrays.copyOf(whole, at));
      byte[] flipped = whole.clone();
      flipped[at] ^= (byte) (1 << chance.nextInt(8));
      all.add(flipped);
      byte[] overwritten = whole.clone();
      Arrays.fill(
          overwritten,
          at,
          chance.nextInt(at, whole.length) + 1,
          (byte) (chance.nextBoolean() ? 0 : 0xff));
      all.add(overwritten);
    }
    all.add(Arrays.copyOf(whole, whole.length + 4_096));
    all.removeIf(it -> Arrays.equals(it, whole));
    return all;
  }

  @Tag("slow")
  @ParameterizedTest
  @ValueSource(
      strings = {
        "r.jobs",
        "r.pools",
        "r.elections",
        "r.large-pools",
        "r.pool-pieces",
        "r.locks",
        "r.strong-locks",
        "job-errors",
        "r.vote",
        "peers"
      })
  void damageAnywhereIsReportedAndTheFileIsKept(String name) throws IOException {
    writeAsOlderRelease(name);
    start();
    assertThat(read(name)).isPresent();
    String kept = name.equals("r.vote") ? name : name + ".damaged";

    for (byte[] damaged : damages(Files.readAllBytes(folder.resolve(name)))) {
      Files.write(folder.resolve(name), damaged);
      start();

      assertThat(read(name)).as("seed %d: %s", SEED, HexFormat.of().formatHex(damaged)).isEmpty();
      assertThat(warnings()).containsExactly(kept);
      assertThat(folder.resolve(kept)).hasBinaryContent(damaged);
      Files.delete(folder.resolve(kept));
      assertThat(warnings()).isEmpty();
    }
  }

  @Test
  void warningsOutlastRestartsAndTheirFilesAreLimited() throws IOException {
    start();
    for (int i = 0; i <= KeptFiles.MAX_COPIES; i++) {
      Files.writeString(folder.resolve("r.pools"), "damage " + i);
      assertThat(read("r.pools")).isEmpty();
    }
    start();

    assertThat(warnings()).hasSize(KeptFiles.MAX_COPIES);
    assertThat(folder.resolve("r.pools.damaged")).hasContent("damage 0");
  }

  @ParameterizedTest
  @ValueSource(strings = {"r.vote", "peers", "r.jobs"})
  void anEmptyFileIsAnEmptyTableOnlyIfAnOlderReleaseHasRun(String rewritten) throws IOException {
    Files.write(folder.resolve("r.pools"), new byte[0]);
    start();
    assertThat(pools().atStart()).contains(new Copy<>(PoolTable.EMPTY, true));

    Files.write(folder.resolve("r.pools"), new byte[0]);
    writeAsOlderRelease(rewritten);
    start();
    assertThat(pools().atStart()).contains(new Copy<>(PoolTable.EMPTY, true));

    Files.write(folder.resolve("r.pools"), new byte[0]);
    start();
    assertThat(pools().atStart()).isEmpty();
    assertThat(warnings()).containsExactly("r.pools.damaged");
  }

  @Test
  void aConversionThatFailsIsContinuedAndLosesNothing() throws IOException {
    writeAsOlderRelease("r.jobs", "r.strong-locks", "r.vote");
    Files.write(folder.resolve("s.pools"), new byte[0]);
    Path obstacle = Files.createDirectories(folder.resolve("r.vote.tmp/in-the-way"));
    for (int starts = 0; starts < 3; starts++) {
      start();
      assertThat(List.of("r.jobs", "r.strong-locks", "r.vote", "s.pools"))
          .allMatch(it -> read(it).isPresent());
      assertThat(dir.isLeftByOlderRelease("s.pools")).isEqualTo(starts < 2);
      Files.deleteIfExists(obstacle);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "r.vote, false",
    "r.locks, false",
    "r.vote r.strong-locks, true",
    "other.pools, true"
  })
  void strongLocksGiveWayOnlyToAReleaseWithoutThem(String rewritten, boolean stay)
      throws IOException {
    writeAsOlderRelease("r.strong-locks", "r.vote", "r.jobs");
    Files.setLastModifiedTime(folder.resolve("r.strong-locks"), FileTime.fromMillis(0));
    start();
    writeAsOlderRelease(rewritten.split(" ", -1));
    start();

    assertThat(read("r.strong-locks").isPresent()).isEqualTo(stay);
    assertThat(Files.exists(folder.resolve("r.strong-locks.unused"))).isNotEqualTo(stay);
  }

  private TableFile<PoolTable> pools() {
    return new TableFile<>(
        world,
        dir,
        "r.pools",
        new TableFormat<>(PoolCodec.INSTANCE, PoolCodec::encodeCopy, PoolCodec::decodeCopy),
        false);
  }

  @Test
  void theModificationTimeDoesNotAgeATable() throws IOException {
    writeAsOlderRelease("r.pools");
    start();
    Files.setLastModifiedTime(folder.resolve("r.pools"), FileTime.fromMillis(0));
    start();

    assertThat(pools().isOveraged()).isFalse();
  }

  @Test
  void anOveragedTableIsAcceptedByRemovingItsHold() throws IOException {
    Files.write(folder.resolve("r.pools"), withHeader(content("r.pools")));
    start();
    TableFile<PoolTable> file = pools();
    CompletableFuture.runAsync(() -> file.beginHold(() -> {}), loop).join();
    assertThat(warnings()).containsExactly("r.pools.hold");
    assertThat(file.isOveraged()).isTrue();

    Files.delete(folder.resolve("r.pools.hold"));

    assertThat(warnings()).isEmpty();
    assertThat(file.isOveraged()).isFalse();
    assertThat(file.atStart().orElseThrow().table().pools()).hasSize(2);
  }

  @Test
  void aTableIsNotOverwrittenBeforeItsCopyIsKept() throws IOException {
    writeAsOlderRelease("r.pools");
    start();
    TableFile<PoolTable> file = pools();
    Path obstacle = Files.createDirectories(folder.resolve("r.pools.replaced.tmp/in-the-way"));
    Copy<PoolTable> saved = file.atStart().orElseThrow();
    file.keepReplaced(saved.table());
    Supplier<Boolean> overwrite =
        () ->
            CompletableFuture.supplyAsync(() -> file.flush(new Copy<>(PoolTable.EMPTY, true)), loop)
                .thenCompose(it -> it)
                .handle((done, failure) -> failure == null)
                .join();

    assertThat(overwrite.get()).isFalse();
    assertThat(pools().atStart()).contains(saved);
    Files.delete(obstacle);
    assertThat(overwrite.get()).isTrue();
    assertThat(file.atStart()).as("the replaced table in memory").isEmpty();
    assertThat(warnings()).containsExactly("r.pools.replaced");
    assertThat(folder.resolve("r.pools.replaced")).binaryContent().endsWith(content("r.pools"));
  }

  @Test
  void editsThatWerePendingAtTheEndAreUndone() {
    start();
    pools().notePendingEdits("pool cameras\n\ngate\n");
    assertThat(warnings()).isEmpty();
    start();

    assertThat(dir.kept().all())
        .containsExactly(
            new KeptFiles.Kept(
                KeptFiles.Kind.UNDONE, folder.resolve("r.pools.undone"), "pool cameras"));
  }
}
