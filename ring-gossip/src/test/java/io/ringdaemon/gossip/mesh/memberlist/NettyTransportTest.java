package io.ringdaemon.gossip.mesh.memberlist;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.ringdaemon.gossip.mesh.security.ConnectionFailure;
import io.ringdaemon.gossip.mesh.wire.Address;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Connections share a limited amount of memory. Each that ends gives its part back. */
@Tag("slow")
class NettyTransportTest {
  private static final InetAddress HOST = InetAddress.getLoopbackAddress();
  private static final StreamMessage STATE =
      new StreamMessage.PushPull(false, List.of(), ByteString.copyFrom(new byte[1 << 20]));

  /** So many states are more than all connections may hold. */
  private static final int MANY = 3 * (NettyTransport.MAX_BYTES >> 20) + 5;

  private final NettyTransport transport = new NettyTransport(true);

  private static final class Echo implements NettyTransport.Receiver {
    @Override
    public void packet(byte[] packet, Endpoint from) {}

    @Override
    public void stream(
        StreamMessage message, String host, Consumer<Optional<StreamMessage>> answer) {
      answer.accept(Optional.of(message));
    }

    @Override
    public void failed(String host, ConnectionFailure failure) {}
  }

  @AfterEach
  void end() {
    transport.close().toCompletableFuture().orTimeout(1, TimeUnit.MINUTES).join();
  }

  /** Returns "answered", or why the exchange failed. */
  private String exchange(int port) {
    CompletableFuture<String> outcome = new CompletableFuture<>();
    transport.ask(
        Address.of(HOST, port),
        STATE,
        Duration.ofMinutes(1),
        new NettyTransport.ReplyHandler() {
          @Override
          public void answered(StreamMessage answer) {
            outcome.complete("answered");
          }

          @Override
          public void failed(String why, boolean refused) {
            outcome.complete(why);
          }
        });
    return outcome.orTimeout(2, TimeUnit.MINUTES).join();
  }

  @Test
  void exchangesThatWereAnsweredMakeRoomForOthers() {
    int port = transport.bind(HOST.getHostAddress(), 0, new Echo()).toCompletableFuture().join();
    for (int i = 0; i < MANY; i++) {
      assertThat(exchange(port)).isEqualTo("answered");
    }
  }

  @Test
  void exchangesThatFailedMakeRoomForOthers() throws IOException {
    try (Socket notListening = new Socket()) {
      notListening.bind(new InetSocketAddress(HOST, 0));
      for (int i = 0; i < MANY; i++) {
        assertThat(exchange(notListening.getLocalPort())).isEqualTo("connection refused");
      }
    }
  }
}
