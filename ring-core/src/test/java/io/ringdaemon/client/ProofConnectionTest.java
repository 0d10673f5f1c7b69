package io.ringdaemon.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Who asks for quick failover, and when the connection for it ends. */
@Timeout(60)
class ProofConnectionTest {
  private final ProofConnection proof = new ProofConnection(true);

  /** Returns the daemon's end. On a slow machine the client may give up, and is asked again. */
  private SocketChannel connect(ServerSocketChannel daemon, Path path, String key)
      throws IOException {
    while (true) {
      var offer = CompletableFuture.runAsync(() -> proof.onOffer(path.toString()));
      SocketChannel accepted = daemon.accept();
      try {
        accepted.write(StandardCharsets.US_ASCII.encode(key));
      } catch (IOException late) {
        // the query shows it
      }
      offer.join();
      if (proof.query().equals("&proof=always&proofKey=" + key)) {
        return accepted;
      }
      accepted.close();
    }
  }

  @Test
  void itOutlastsOffersAndInterruptsUntilTheDaemonClosesIt(@TempDir Path folder) throws Exception {
    Path path = folder.resolve("ring-daemon-a.sock");
    proof.onOffer(path.toString());
    assertThat(proof.query()).isEqualTo("&proof=always");
    try (ServerSocketChannel daemon = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
      daemon.bind(UnixDomainSocketAddress.of(path));
      try (SocketChannel first = connect(daemon, path, "a".repeat(32))) {
        Thread.currentThread().interrupt();
        proof.onOffer(path.toString());
        assertThat(Thread.interrupted()).isTrue();
        first.configureBlocking(false);
        assertThat(first.read(ByteBuffer.allocate(1))).isZero();
      }
      try (SocketChannel second = connect(daemon, path, "b".repeat(32))) {
        proof.close();
        assertThat(second.read(ByteBuffer.allocate(2))).isOne();
        assertThat(second.read(ByteBuffer.allocate(2))).isNegative();
      }
    }
  }

  private static PoolTransport noting(CompletableFuture<String> query) {
    return (method, path, json, timeout) -> {
      query.complete(path.replaceFirst(".*wait=.s", ""));
      return new PoolTransport.Response(503, "{}");
    };
  }

  private static String queryOf(UnaryOperator<Candidate.Builder> options) throws IOException {
    var query = new CompletableFuture<String>();
    Candidate.Builder builder = Candidate.of("a").log((level, text) -> {}).transport(noting(query));
    Candidate candidate = options.apply(builder).start();
    try (candidate) {
      return query.join();
    }
  }

  @Test
  void nobodyAsksByDefault() throws IOException {
    assertThat(queryOf(it -> it)).isEmpty();
    assertThat(queryOf(it -> it.quickFailover(false))).isEmpty();
    assertThat(queryOf(it -> it.quickFailover(true))).isEqualTo("&proof=always");
    assertThat(queryOf(it -> it.stopTime(Duration.ZERO).quickFailover(true)))
        .isEqualTo("&proof=always");
    var query = new CompletableFuture<String>();
    Worker worker =
        Worker.of("a").log((level, text) -> {}).transport(noting(query)).start(item -> {});
    try (worker) {
      assertThat(query.join()).isEmpty();
    }
  }
}
