package io.ringdaemon.daemon.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringdaemon.daemon.local.NettyLoop;
import io.ringdaemon.gossip.mesh.peers.PeerMemory;
import io.ringdaemon.gossip.mesh.peers.PeerMemory.Saved;
import io.ringdaemon.lifecycle.SavedInstance;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.model.InstanceDesc.ReadOnly;
import io.ringdaemon.token.Tokens;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What survives a daemon: real files. */
class FilesTest {
  @TempDir Path folder;
  private final NettyLoop loop = new NettyLoop(Metrics.noop());

  @AfterEach
  void stop() {
    loop.stop();
  }

  private static <T> T get(CompletionStage<T> stage) throws Exception {
    return stage.toCompletableFuture().get(1, TimeUnit.MINUTES);
  }

  @Test
  void tokensComeBackInDskitsForm() throws Exception {
    Path file = folder.resolve("t.json");
    try (DataDir dir = DataDir.open(folder, loop)) {
      TokensFile store = new TokensFile(dir, file);
      assertThat(get(store.load())).isEmpty();
      Tokens tokens = Tokens.of(3, 1, 4294967295L);
      get(store.save(new SavedInstance(tokens, ReadOnly.NEVER)));
      assertThat(Files.readString(file)).isEqualTo("{\"tokens\":[1,3,4294967295]}");
      assertThat(get(store.load())).hasValue(new SavedInstance(tokens, ReadOnly.NEVER));
      SavedInstance readOnly =
          new SavedInstance(
              tokens, new ReadOnly(true, 7), 18, Optional.of(Map.of("key_hash", "mixed")));
      get(store.save(readOnly));
      assertThat(Files.readString(file))
          .isEqualTo(
              "{\"tokens\":[1,3,4294967295],\"read_only\":true,\"read_only_updated_timestamp\":7,"
                  + "\"protocol_level\":18,\"settings\":{\"key_hash\":\"mixed\"}}");
      assertThat(get(store.load())).hasValue(readOnly);
    }
  }

  @Test
  void aWriteAfterTheStopFailsWithoutThrowing() {
    DataDir dir = DataDir.open(folder, loop);
    dir.close();
    CompletionStage<Void> late = dir.write(folder.resolve("f"), () -> "late");
    assertThatThrownBy(() -> get(late)).hasMessageContaining("the daemon is stopping");
  }

  @Test
  void ofManyWritesThatWaitForTheDiskOnlyTheLastIsMade() throws Exception {
    Path file = folder.resolve("f");
    AtomicInteger made = new AtomicInteger();
    CountDownLatch begun = new CountDownLatch(1);
    CountDownLatch slow = new CountDownLatch(1);
    try (DataDir dir = DataDir.open(folder, loop)) {
      List<CompletionStage<Void>> writes = new ArrayList<>();
      writes.add(
          dir.write(
              file,
              () -> {
                made.incrementAndGet();
                begun.countDown();
                awaitUninterruptibly(slow);
                return "first";
              }));
      assertThat(begun.await(1, TimeUnit.MINUTES)).isTrue();
      for (int i = 0; i < 1_500; i++) {
        String text = "text " + i;
        writes.add(
            dir.write(
                file,
                () -> {
                  made.incrementAndGet();
                  return text;
                }));
      }
      slow.countDown();
      for (CompletionStage<Void> write : writes) {
        get(write);
      }
      assertThat(made).hasValue(2);
      assertThat(Files.readString(file)).isEqualTo("text 1499");
    }
  }

  private static void awaitUninterruptibly(CountDownLatch latch) {
    try {
      latch.await();
    } catch (InterruptedException end) {
      Thread.currentThread().interrupt();
    }
  }

  @Test
  void aCorruptTokensFileIsPutAsideAndNamed() throws Exception {
    for (String text :
        List.of(
            "",
            "{",
            "[1]",
            "{\"tokens\":[-1]}",
            "{\"tokens\":[4294967296]}",
            "{\"tokens\":[null]}")) {
      Path file = Files.writeString(folder.resolve("t.json"), text);
      try (DataDir dir = DataDir.open(folder, loop)) {
        assertThatThrownBy(() -> get(new TokensFile(dir, file).load()))
            .as(text)
            .hasMessageContaining("t.json");
        assertThat(Files.exists(file)).isFalse();
        assertThat(Files.readString(folder.resolve("t.json.corrupt"))).isEqualTo(text);
      }
    }
  }

  @Test
  void aCorruptEpochFileIsNamedWithWhatToDoAndLeftAsItIs() throws Exception {
    Path file = Files.writeString(folder.resolve("default.epoch"), "twelve");
    try (DataDir dir = DataDir.open(folder, loop)) {
      assertThatThrownBy(() -> get(new EpochFile(dir, file).load()))
          .hasMessageContaining("default.epoch")
          .hasMessageContaining("twelve")
          .hasMessageContaining("remove it");
      assertThat(Files.readString(file)).isEqualTo("twelve");
    }
  }

  @Test
  void aFileWithoutAnEndIsNotReadWhole() throws Exception {
    Path endless = Files.createSymbolicLink(folder.resolve("epoch"), Path.of("/dev/zero"));
    try (DataDir dir = DataDir.open(folder, loop)) {
      assertThatThrownBy(() -> get(dir.read(endless))).hasMessageContaining("more than 16 MiB");
    }
  }

  @Test
  void anEpochComesBack() throws Exception {
    try (DataDir dir = DataDir.open(folder, loop)) {
      EpochFile store = new EpochFile(dir, folder.resolve("default.epoch"));
      assertThat(get(store.load())).isEmpty();
      get(store.save(17));
      assertThat(get(store.load())).hasValue(17);
    }
  }

  @Test
  void aDirectoryIsHeldByOneDaemonOnly() {
    try (DataDir dir = DataDir.open(folder, loop)) {
      assertThat(dir.trouble()).isEmpty();
      assertThatThrownBy(() -> DataDir.open(folder, loop)).hasMessageContaining("--data-dir");
    }
    try (DataDir again = DataDir.open(folder, loop)) {
      assertThat(again.trouble()).isEmpty();
    }
  }

  @Test
  void aDirectoryThatCannotBeMadeIsATroubleAndWritingToItFails() throws Exception {
    Path inTheWay = Files.writeString(folder.resolve("file"), "");
    try (DataDir dir = DataDir.open(inTheWay.resolve("data"), loop)) {
      assertThat(dir.trouble()).contains("data_dir");
      assertThatThrownBy(() -> get(new EpochFile(dir, dir.resolve("x.epoch")).save(1)))
          .hasMessageContaining("x.epoch");
    }
  }

  @Test
  void peersFileHoldsTheClusterAndAddresses() throws Exception {
    try (DataDir dir = DataDir.open(folder, loop)) {
      PeersFile peers = new PeersFile(dir, folder.resolve("peers"));
      assertThat(peers.load()).isEqualTo(Saved.NOTHING);
      Saved saved =
          new Saved(
              Optional.of("my cluster"),
              List.of("127.0.0.1:1", "127.0.0.1:2"),
              Map.of("127.0.0.1:1", "my node"));
      peers.save(saved);
      assertThat(folder.resolve("peers"))
          .hasContent(
              "crc32c 3c962e2d\ncluster my cluster\n127.0.0.1:1\n127.0.0.1:2\nnode 127.0.0.1:1 my node\n");
      assertThat(peers.load()).isEqualTo(saved);
      Files.writeString(folder.resolve("peers"), "127.0.0.1:1\n");
      assertThat(peers.load())
          .isEqualTo(new Saved(Optional.empty(), List.of("127.0.0.1:1"), Map.of()));
    }
  }

  @Test
  void peersFileHoldsSeedsFormerPeersAndIdentities() {
    try (DataDir dir = DataDir.open(folder, loop)) {
      PeersFile peers = new PeersFile(dir, folder.resolve("peers"));
      for (List<String> seeds : List.of(List.<String>of(), List.of("a:1", "dns+b:2"))) {
        Saved saved =
            new Saved(
                Optional.empty(),
                List.of(),
                Map.of(),
                Optional.of(seeds),
                Map.of("10.0.0.1:1", "old node"),
                new PeerMemory.Identities(-5, Map.of("10.0.0.2:1", 7L)));
        peers.save(saved);
        assertThat(peers.load()).isEqualTo(saved);
      }
      assertThat(folder.resolve("peers"))
          .hasContent(
              "crc32c c9acedf4\nseeds a:1 dns+b:2\nformer 10.0.0.1:1 old node\nself -5\nidentity 10.0.0.2:1 7\n");
    }
  }

  @Test
  void bootstrapRecordsTheClusterOnce() {
    try (DataDir dir = DataDir.open(folder, loop)) {
      PeersFile peers = new PeersFile(dir, folder.resolve("peers"));
      assertThat(peers.bootstrap("a")).isTrue();
      assertThat(peers.load().cluster()).contains("a");
      peers.save(new Saved(Optional.of("a"), List.of("127.0.0.1:1"), Map.of()));
      assertThat(peers.bootstrap("a")).isFalse();
      assertThat(peers.load().addresses()).containsExactly("127.0.0.1:1");
    }
  }

  @Test
  void onlyTheDaemonsUserMayReadWhatItWrites() throws Exception {
    Path data = folder.resolve("a/data");
    try (DataDir dir = DataDir.open(data, loop)) {
      get(new EpochFile(dir, dir.resolve("x.epoch")).save(1));
      assertThat(mode(data)).isEqualTo("rwx------");
      assertThat(mode(data.resolve("x.epoch"))).isEqualTo("rw-------");
      assertThat(mode(data.resolve("lock"))).isEqualTo("rw-------");
    }
  }

  private static String mode(Path file) throws IOException {
    return PosixFilePermissions.toString(Files.getPosixFilePermissions(file));
  }

  @Test
  void aSymbolicLinkInTheWayIsReplacedNotFollowed() throws Exception {
    Path precious = Files.writeString(folder.resolve("precious"), "untouched");
    Path data = Files.createDirectory(folder.resolve("data"));
    Files.createSymbolicLink(data.resolve("x.epoch.tmp"), precious);
    try (DataDir dir = DataDir.open(data, loop)) {
      EpochFile epoch = new EpochFile(dir, dir.resolve("x.epoch"));
      get(epoch.save(7));
      assertThat(get(epoch.load())).hasValue(7);
      assertThat(Files.readString(precious)).isEqualTo("untouched");
    }
  }
}
