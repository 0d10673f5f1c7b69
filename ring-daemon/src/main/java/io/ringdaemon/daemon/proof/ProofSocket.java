package io.ringdaemon.daemon.proof;

import io.ringdaemon.daemon.local.Background;
import io.ringdaemon.text.Failures;
import java.io.Closeable;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A Unix socket that tells when a client's process has ended (docs/pool-protocol.md). Each
 * connection gets a random key. The client never closes it while work may run, so the kernel does
 * that only when the process and its forks have ended.
 *
 * <p><b>Guarantees:</b> anyone may connect, but a connection means nothing until it is {@linkplain
 * #claim claimed} with its key. Only the end of the stream is proof: not an error, and not a
 * connection that this side closes.
 *
 * <p><b>Threading:</b> any thread. The socket and its thread exist from the first {@link #offer}.
 * <b>Bounds:</b> a new connection beyond the limit replaces the oldest unclaimed one, or is closed.
 */
final class ProofSocket {
  private static final System.Logger LOG = System.getLogger("io.ringdaemon");

  private static final class Connection {
    private final SocketChannel channel;
    private final String key;
    private @Nullable Runnable onProof; // null until it is claimed

    private Connection(SocketChannel channel, String key) {
      this.channel = channel;
      this.key = key;
    }
  }

  private final Path path;
  private final int maxConnections;

  // All guarded by this:
  private final Map<String, Connection> connections = new LinkedHashMap<>(); // by key, oldest first
  private @Nullable Selector selector;
  private @Nullable ServerSocketChannel listener;
  private @Nullable Object boundFile; // the identity of the listener's file
  private boolean warned; // since it last began to listen
  private boolean closed;

  ProofSocket(Path path, int maxConnections) {
    this.path = path;
    this.maxConnections = maxConnections;
  }

  /**
   * Runs {@code onProof} when the other end of this connection has ended, in place of what an
   * earlier claim gave. Returns false if no connection has the key.
   */
  synchronized boolean claim(String key, Runnable onProof) {
    Connection connection = connections.get(key);
    if (connection != null) {
      connection.onProof = onProof;
    }
    return connection != null;
  }

  /** Where a client can connect; empty if this daemon can't listen. */
  synchronized Optional<Path> offer() {
    if (closed) {
      return Optional.empty();
    }
    try {
      // After a clean-up of /tmp, the name may be missing, or belong to another user.
      if (listener == null || !hasOwnFile()) {
        listen();
      }
      return Optional.of(path);
    } catch (IOException e) {
      onFailure(e);
      return Optional.empty();
    }
  }

  private void listen() throws IOException {
    stopListening();
    if (selector == null) {
      Selector opened = Selector.open();
      selector = opened;
      Background.thread("proof-socket", () -> watch(opened)).start();
    }
    Files.deleteIfExists(path); // a daemon that was killed has left it
    listener = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
    listener.bind(UnixDomainSocketAddress.of(path), maxConnections);
    boundFile = fileKey();
    Files.setPosixFilePermissions(path, PosixFilePermissions.fromString("rw-rw-rw-"));
    listener.configureBlocking(false).register(selector, SelectionKey.OP_ACCEPT);
    selector.wakeup();
    warned = false;
  }

  private Object fileKey() throws IOException {
    return Files.readAttributes(path, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS)
        .fileKey();
  }

  private boolean hasOwnFile() {
    try {
      return fileKey().equals(boundFile);
    } catch (IOException missing) {
      return false;
    }
  }

  private void stopListening() {
    if (hasOwnFile()) {
      closeQuietly(() -> Files.delete(path));
    }
    closeQuietly(listener);
    listener = null;
    boundFile = null;
  }

  /** The next offer tries again. */
  private synchronized void onFailure(Exception failure) {
    stopListening();
    if (!warned) {
      warned = true;
      LOG.log(
          Level.WARNING,
          "Can't listen on %s, so the work of a program that crashes moves only when its lease ends: %s. Set RUNTIME_DIRECTORY to a directory that this daemon can write to."
              .formatted(path, Failures.message(failure)));
    }
  }

  private void watch(Selector opened) {
    try (opened) {
      while (!isClosed()) {
        List<SelectionKey> ready = new ArrayList<>();
        opened.select(ready::add);
        ready.forEach(key -> onReady(key).ifPresent(Runnable::run));
      }
    } catch (IOException | RuntimeException e) {
      onFailure(e);
      close();
    }
  }

  private synchronized boolean isClosed() {
    return closed;
  }

  /** Returns what to run if there is proof. */
  private synchronized Optional<Runnable> onReady(SelectionKey ready) {
    if (!(ready.attachment() instanceof Connection connection)) {
      accept(ready.selector());
      return Optional.empty();
    }
    try {
      // A client that has left writes a byte before it closes.
      boolean ended = connection.channel.read(ByteBuffer.allocate(1)) < 0;
      return ended ? Optional.ofNullable(connection.onProof) : Optional.empty();
    } catch (IOException noProof) {
      return Optional.empty();
    } finally {
      drop(connection);
    }
  }

  private void accept(Selector opened) {
    SocketChannel channel;
    try {
      channel = listener == null ? null : listener.accept();
    } catch (IOException e) { // such as too many open files
      onFailure(e);
      return;
    }
    if (channel == null || !makeRoom()) {
      closeQuietly(channel);
      return;
    }
    byte[] bytes = new byte[16];
    new SecureRandom().nextBytes(bytes);
    Connection connection = new Connection(channel, HexFormat.of().formatHex(bytes));
    connections.put(connection.key, connection);
    try {
      channel.configureBlocking(false).register(opened, SelectionKey.OP_READ, connection);
      channel.write(StandardCharsets.US_ASCII.encode(connection.key));
    } catch (IOException gone) {
      drop(connection);
    }
  }

  private boolean makeRoom() {
    if (connections.size() >= maxConnections) {
      connections.values().stream()
          .filter(it -> it.onProof == null)
          .findFirst()
          .ifPresent(this::drop);
    }
    return connections.size() < maxConnections;
  }

  private void drop(Connection connection) {
    connections.remove(connection.key);
    closeQuietly(connection.channel);
  }

  synchronized void close() {
    closed = true;
    stopListening();
    List.copyOf(connections.values()).forEach(this::drop);
    if (selector != null) {
      selector.wakeup();
    }
  }

  private static void closeQuietly(@Nullable Closeable resource) {
    try {
      if (resource != null) {
        resource.close();
      }
    } catch (IOException gone) {
      // nothing is left to release
    }
  }
}
