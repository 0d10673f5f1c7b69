package io.ringdaemon.client;

import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.InvalidPathException;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A worker's connection to its daemon's Unix socket. Its end tells the daemon that this process has
 * ended, and the work moves at once (docs/pool-protocol.md).
 *
 * <p><b>Guarantee:</b> once its key is known, the channel is closed only by {@link #close}, or
 * after the daemon has closed its side. It never blocks, because an interrupt closes a channel that
 * does. <b>Threading:</b> any thread.
 */
final class ProofConnection {
  private static final Pattern PATH = Pattern.compile("/(.*/)?ring-daemon-[\\w-]+\\.sock");
  private static final Pattern KEY = Pattern.compile("[0-9a-f]{32}");
  private static final long KEY_TIMEOUT_MILLIS = 500;

  /** Keeps the channels from the garbage collector, because a task can outlive its worker. */
  private static final Set<SocketChannel> OPEN = ConcurrentHashMap.newKeySet();

  private final boolean wanted; // the worker asks for quick failover
  private @Nullable SocketChannel channel; // guarded by this
  private boolean closed; // guarded by this
  private volatile String key = ""; // of the channel

  ProofConnection(boolean wanted) {
    this.wanted = wanted;
  }

  /** What to add to the query of a renewal. */
  String query() {
    String known = key;
    return wanted ? "&proof=always" + (known.isEmpty() ? "" : "&proofKey=" + known) : "";
  }

  /** An answer has named this socket. If it can't be used, the lease decides. */
  synchronized void onOffer(String path) {
    // The offer may be an old one, or come from another daemon, so an open channel stays.
    if (!wanted || closed || !PATH.matcher(path).matches() || isOpenAtDaemon()) {
      return;
    }
    discard();
    try (Selector selector = Selector.open()) {
      SocketChannel opened = SocketChannel.open(StandardProtocolFamily.UNIX);
      channel = opened;
      OPEN.add(opened);
      opened.configureBlocking(false).register(selector, SelectionKey.OP_READ);
      ByteBuffer bytes = ByteBuffer.allocate(64);
      if (opened.connect(UnixDomainSocketAddress.of(path))) {
        selector.select(KEY_TIMEOUT_MILLIS);
        opened.read(bytes);
      }
      String text = StandardCharsets.US_ASCII.decode(bytes.flip()).toString();
      key = KEY.matcher(text).matches() ? text : "";
    } catch (IOException | InvalidPathException | UnsupportedOperationException unreachable) {
      // The daemon is on another host, for example.
    }
    if (key.isEmpty()) {
      discard();
    }
  }

  private boolean isOpenAtDaemon() {
    try {
      return channel != null && channel.read(ByteBuffer.allocate(1)) >= 0;
    } catch (IOException unknown) {
      return true;
    }
  }

  /** Must be called only once no work runs. The byte tells the daemon that this is no crash. */
  synchronized void close() {
    closed = true;
    try {
      if (channel != null) {
        channel.write(ByteBuffer.allocate(1));
      }
    } catch (IOException gone) {
      // The daemon has closed its side.
    }
    discard();
  }

  private void discard() {
    key = "";
    if (channel != null) {
      OPEN.remove(channel);
      try {
        channel.close();
      } catch (IOException gone) {
        // It is closed all the same.
      }
      channel = null;
    }
  }
}
