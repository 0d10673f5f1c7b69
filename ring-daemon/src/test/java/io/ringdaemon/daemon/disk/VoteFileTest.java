package io.ringdaemon.daemon.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringdaemon.daemon.local.NettyLoop;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.vote.Stamp;
import io.ringdaemon.vote.VoteStore;
import io.ringdaemon.vote.VoterList;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class VoteFileTest {
  @TempDir Path folder;
  private final NettyLoop loop = new NettyLoop(Metrics.noop());

  @AfterEach
  void stop() {
    loop.stop();
  }

  @Test
  void keepsItsFormat() throws IOException {
    try (DataDir dir = DataDir.open(folder, loop)) {
      VoteFile file = new VoteFile(dir, "r.vote", false);
      assertThat(file.load().toCompletableFuture().join()).isEmpty();
      for (NodeLife holder : List.of(NodeLife.UNKNOWN, new NodeLife("a", 5))) {
        var saved = new VoteStore.Saved(7, holder, new VoterList(List.of("b:1", "[::1]:2")));
        file.save(saved).toCompletableFuture().join();
        assertThat(file.load().toCompletableFuture().join()).contains(saved);
      }
      assertThat(folder.resolve("r.vote"))
          .content()
          .startsWith("epoch=7 holder=a@5 voters=[::1]:2,b:1 crc32c=");
      Files.writeString(folder.resolve("r.vote"), "epoch=");
      assertThatThrownBy(() -> file.load().toCompletableFuture().join())
          .hasMessageContaining("r.vote is damaged");
    }
  }

  @Test
  void theStampAndTheConfiguredListFollowTheVoters() throws IOException {
    try (DataDir dir = DataDir.open(folder, loop)) {
      VoteFile file = new VoteFile(dir, "r.vote", false);
      var voters = new VoterList(List.of("b:1"));
      for (VoterList configured : List.of(VoterList.EMPTY, new VoterList(List.of("a:1", "c:1")))) {
        var saved =
            new VoteStore.Saved(
                7,
                new NodeLife("a", 5),
                voters,
                VoteStore.STANDARD_GRANT,
                new Stamp(7, 2),
                configured);
        file.save(saved).toCompletableFuture().join();
        assertThat(file.load().toCompletableFuture().join()).contains(saved);
      }
      assertThat(folder.resolve("r.vote"))
          .content()
          .startsWith("epoch=7 holder=a@5 voters=b:1 stamp=7.2 configured=a:1,c:1 crc32c=");
    }
  }

  @Test
  void aLongerGrantComesFirst() throws IOException {
    try (DataDir dir = DataDir.open(folder, loop)) {
      VoteFile file = new VoteFile(dir, "r.vote", false);
      var saved =
          new VoteStore.Saved(
              7, new NodeLife("a", 5), new VoterList(List.of("b:1")), Duration.ofSeconds(8));
      file.save(saved).toCompletableFuture().join();
      assertThat(file.load().toCompletableFuture().join()).contains(saved);
      assertThat(folder.resolve("r.vote"))
          .content()
          .startsWith("grant=8000ms epoch=7 holder=a@5 voters=b:1 crc32c=");
    }
  }

  @Test
  void needsALockedDirectory() throws IOException {
    try (DataDir dir = DataDir.open(Files.createFile(folder.resolve("file")), loop)) {
      assertThatThrownBy(
              () -> new VoteFile(dir, "r.vote", false).load().toCompletableFuture().join())
          .hasMessageContaining("can't be used");
    }
  }
}
