package io.ringdaemon.daemon.setup;

import io.ringdaemon.gossip.mesh.security.KeyHints;
import io.ringdaemon.gossip.mesh.security.SealedSession;
import io.ringdaemon.gossip.mesh.wire.Address;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/**
 * Exchanges greetings with gossip ports, and hangs up. That tells whether a daemon runs there and
 * whether it has a key, without joining it and without sending a secret.
 */
final class Greetings {
  private static final int CONNECT_MILLIS = 2_000;
  private static final int READ_MILLIS = 5_000;
  private static final int MAX_AT_ONCE = 32;

  /** Something listens at {@code address}. {@code keys}: if it is a daemon with shared keys. */
  record Reply(Address address, Optional<KeyHints> keys) {
    boolean has(String key) {
      return keys.filter(hints -> hints.has(key)).isPresent();
    }

    boolean lacks(String key) {
      return keys.filter(hints -> hints.lacks(key)).isPresent();
    }
  }

  private Greetings() {}

  /** The replies of those addresses at which something listens. */
  static List<Reply> exchange(Collection<Address> addresses) {
    ExecutorService threads = Executors.newFixedThreadPool(MAX_AT_ONCE);
    try {
      List<CompletableFuture<Optional<Reply>>> replies = new ArrayList<>();
      addresses.forEach(to -> replies.add(CompletableFuture.supplyAsync(() -> with(to), threads)));
      return replies.stream().flatMap(reply -> reply.join().stream()).toList();
    } finally {
      threads.shutdown();
    }
  }

  static Optional<Reply> with(Address address) {
    try (var socket = new Socket()) {
      socket.connect(new InetSocketAddress(address.ip(), address.port()), CONNECT_MILLIS);
      socket.setSoTimeout(READ_MILLIS);
      return Optional.of(new Reply(address, greet(socket)));
    } catch (IOException nobody) {
      return Optional.empty();
    }
  }

  private static Optional<KeyHints> greet(Socket socket) throws IOException {
    byte[] hello = SealedSession.helloWithoutKeys();
    socket
        .getOutputStream()
        .write(ByteBuffer.allocate(4 + hello.length).putInt(hello.length).put(hello).array());
    var in = new DataInputStream(socket.getInputStream());
    try {
      return in.readInt() == hello.length
          ? SealedSession.hints(in.readNBytes(hello.length))
          : Optional.empty();
    } catch (SocketTimeoutException frozen) {
      return Optional.empty();
    }
  }
}
