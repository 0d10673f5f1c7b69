package io.ringdaemon.daemon.proof;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What counts as proof that a client's process has ended, and what doesn't. */
@Timeout(60)
class ProofSocketTest {
  private final List<String> proved = new CopyOnWriteArrayList<>();
  private Path path;
  private ProofSocket socket;

  @BeforeEach
  void start(@TempDir Path folder) {
    path = folder.resolve("s");
    socket = new ProofSocket(path, 2);
  }

  @AfterEach
  void stop() {
    socket.close();
  }

  private SocketChannel connect() throws IOException {
    return SocketChannel.open(UnixDomainSocketAddress.of(socket.offer().orElseThrow()));
  }

  /** Empty at the end of the stream. */
  private static String read(SocketChannel channel) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(64);
    channel.read(bytes);
    return StandardCharsets.US_ASCII.decode(bytes.flip()).toString();
  }

  private void claim(String key, String worker) {
    assertThat(socket.claim(key, () -> proved.add(worker))).isTrue();
  }

  @Test
  void theEndOfAConnectionIsProofForItsLatestClaimUnlessTheClientHasLeft() throws IOException {
    try (SocketChannel left = connect();
        SocketChannel killed = connect()) {
      claim(read(left), "left");
      String key = read(killed);
      claim(key, "first incarnation");
      claim(key, "second incarnation");
      assertThat(socket.claim("0".repeat(32), () -> proved.add("unknown key"))).isFalse();
      left.write(ByteBuffer.allocate(1));
      assertThat(read(left)).isEmpty();
    }
    await().atMost(Duration.ofMinutes(1)).until(() -> !proved.isEmpty());
    assertThat(proved).containsExactly("second incarnation");
  }

  @Test
  void theLimitAndAStopCloseConnectionsWithoutProof() throws IOException {
    try (SocketChannel first = connect();
        SocketChannel unclaimed = connect()) {
      claim(read(first), "first");
      String lostKey = read(unclaimed);
      try (SocketChannel second = connect()) {
        claim(read(second), "second");
        assertThat(read(unclaimed)).isEmpty();
        assertThat(socket.claim(lostKey, () -> proved.add("lost"))).isFalse();
        try (SocketChannel third = connect()) {
          assertThat(read(third)).isEmpty();
        }
        socket.close();
        assertThat(read(first) + read(second)).isEmpty();
      }
    }
    assertThat(proved).isEmpty();
    assertThat(socket.offer()).isEmpty();
    assertThat(path).doesNotExist();
  }

  @Test
  void aFileThatIsLeftOverOrRemovedIsMadeAnewForAllUsers() throws IOException {
    Files.createFile(path);
    try (SocketChannel before = connect()) {
      String key = read(before);
      Files.delete(path);
      try (SocketChannel after = connect()) {
        assertThat(read(after)).hasSize(32).isNotEqualTo(key);
      }
      claim(key, "before");
    }
    assertThat(Files.getPosixFilePermissions(path)).contains(PosixFilePermission.OTHERS_WRITE);
  }

  @Test
  void nothingIsOfferedWithoutAPlaceForTheSocket() {
    socket = new ProofSocket(path.resolve("missing/s"), 2);
    assertThat(socket.offer()).isEmpty();
  }

  @Test
  void eachDaemonHasAPathOfItsOwnThatFits() {
    Path one = CrashedClients.path("/run/a:/run/b", "pools", List.of("one", "/data"));
    assertThat(one.toString()).matches("/run/a/ring-daemon-pools-[0-9a-f]{8}\\.sock");
    assertThat(CrashedClients.path("/run/a", "pools", List.of("two", "/data"))).isNotEqualTo(one);
    assertThat(CrashedClients.path("/long".repeat(20), "pools", List.of("one", "/data")))
        .isEqualTo(Path.of("/tmp").resolve(one.getFileName()));
  }
}
