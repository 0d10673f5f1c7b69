package io.ringdaemon.gossip.mesh.wire;

import io.ringdaemon.gossip.mesh.security.ConnectionFailure;
import io.ringdaemon.proto.Hello;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * The network below {@code Links}: connections that carry frames, and blocking tasks. {@code
 * NettyWire} uses TCP; tests use memory and virtual time.
 *
 * <p><b>Threading:</b> methods may be called from any thread, and don't block unless noted.
 * Callbacks run on the wire's thread, in order for each pipe. Once a pipe is {@linkplain
 * Pipe#introduced introduced}, that may be the loop's.
 */
public interface Wire extends NetworkServices {
  /** Maximum size of a frame before encryption. */
  int MAX_FRAME = 1 << 20;

  int WIRE_VERSION = 1;
  int OLDEST_WIRE_VERSION = 1;

  /** For how long a ticket of {@link #allowRelay} can be used. */
  Duration TICKET_LIFE = Duration.ofSeconds(3);

  /** An introduction with our wire versions; the caller adds the data about the node. */
  static Hello.Builder hello() {
    return Hello.newBuilder()
        .setWireVersion(WIRE_VERSION)
        .setOldestWireVersion(OLDEST_WIRE_VERSION);
  }

  /** Listens on an IP literal; completes with the port bound. {@code accepted} sees each caller. */
  CompletionStage<Integer> bind(String host, int port, Function<Pipe, PipeListener> accepted);

  /** Connects, then calls {@code connected}, or {@code failed} with the reason. */
  void dial(
      Address to,
      Duration timeout,
      Function<Pipe, PipeListener> connected,
      Consumer<Unreachable> failed);

  /**
   * Connects to {@code to} through a peer that has given this ticket. That peer only copies bytes,
   * so the connection is protected like a direct one. A failure never says that a port is closed.
   */
  void dialThrough(
      Address relay,
      long ticket,
      Address to,
      Duration timeout,
      Function<Pipe, PipeListener> connected,
      Consumer<Unreachable> failed);

  /** Connects one caller that shows this ticket to {@code to}. False if there are too many. */
  boolean allowRelay(long ticket, Address to);

  /** Runs {@code task} after {@code delay}, once the introduced pipes have been read again. */
  void later(Duration delay, Runnable task);

  /**
   * Why no connection was made.
   *
   * @param reason for operators
   * @param portClosed the host answers, but no process listens at the port
   */
  record Unreachable(String reason, boolean portClosed) {
    public static final Unreachable PORT_CLOSED = new Unreachable("connection refused", true);
    public static final Unreachable NO_DETOUR = new Unreachable("no connection through a peer");

    public Unreachable(String reason) {
      this(reason, false);
    }
  }

  /** One connection, as its owner sees it. */
  interface Pipe {
    /** Sends a frame. It is lost if the peer reads too slowly. */
    void send(byte[] frame, Delivery delivery);

    /** Whether a frame sent now would be accepted. */
    boolean writable();

    /** Closes the connection after all earlier frames were sent. */
    void close();

    /**
     * The hosts that the peer's certificate names, if {@code host}, which the peer advertises,
     * isn't one of them. Always empty without TLS.
     */
    Optional<String> certificateMismatch(String host);

    /** The peer's introduction was accepted, so it may send large frames. On the loop, once. */
    void introduced();

    /** Pauses or resumes reading. */
    void reading(boolean on);

    /** The other side, for logs. */
    String remote();
  }

  /** Receives the events of a connection. */
  interface PipeListener {
    void frame(byte[] frame);

    /**
     * The connection can't be used, and the owner must close it. Only {@link #closed} is called
     * afterwards.
     */
    void broken(ConnectionFailure failure);

    void closed();
  }

  /** Reports whether a frame was sent. Exactly one of the two methods is called, on any thread. */
  interface Delivery {
    Delivery IGNORED = of(() -> {}, why -> {});

    static Delivery of(Runnable written, Consumer<Loss> lost) {
      return new Delivery() {
        @Override
        public void written() {
          written.run();
        }

        @Override
        public void lost(Loss why) {
          lost.accept(why);
        }
      };
    }

    void written();

    void lost(Loss why);
  }
}
