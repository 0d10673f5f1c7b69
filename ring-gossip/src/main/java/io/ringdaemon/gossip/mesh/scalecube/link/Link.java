package io.ringdaemon.gossip.mesh.scalecube.link;

import io.ringdaemon.gossip.mesh.wire.Address;
import io.ringdaemon.gossip.mesh.wire.Loss;
import io.ringdaemon.gossip.mesh.wire.Wire;
import io.ringdaemon.proto.Frame;
import io.ringdaemon.proto.Hello;
import io.ringdaemon.time.Loop;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * One connection to a peer, from the attempt to the end.
 *
 * <pre>
 *   DIALING ──connected──▶ GREETING ──Hello fits──▶ OPEN ──▶ CLOSED (from anywhere)
 *                accepted ───▲
 * </pre>
 *
 * Frames that are sent before it is open wait here. Confined to the loop, except {@link #arrived}
 * and {@link #handled}. <b>Bounds:</b> 256 frames and 1 MiB wait to be sent; reading pauses while 4
 * MiB wait to be handled, or 16 MiB on all links.
 */
public final class Link {
  /**
   * The purpose of a connection. Pings never wait behind updates, and neither of them behind large
   * messages.
   */
  public enum Lane {
    MEMBERSHIP,
    GOSSIP,
    BULK,
    /** For one probe, which shows whether the peer or only the connection has stopped answering. */
    SPARE,
    /** Always direct. It shows whether a broken path works again, and carries nothing. */
    TRIAL,
    /** Made by the peer. Sending on this lane never opens a connection. */
    INBOUND
  }

  enum State {
    DIALING,
    GREETING,
    OPEN,
    CLOSED
  }

  private static final class Waiting {
    private final byte[] frame;
    private final Wire.Delivery delivery;

    private Waiting(byte[] frame, Wire.Delivery delivery) {
      this.frame = frame;
      this.delivery = delivery;
    }
  }

  private static final int MAX_WAITING = 256;
  private static final long MAX_UNHANDLED = 4L << 20;
  private static final long MAX_UNHANDLED_OF_ALL = 16L << 20;

  /** Memory that a frame takes while it waits for the loop, in addition to its bytes. */
  private static final int FRAME_MEMORY = 256;

  final Lane lane;

  final String address;

  Optional<String> relay = Optional.empty(); // the address of the peer that it was dialed through
  State state;
  Wire.@Nullable Pipe pipe;
  @Nullable Hello peer; // known from OPEN on
  Loop.@Nullable Timer deadline; // of the handshake
  long lastUsed;
  long lastOfMembership; // when a ping, or another frame about members, arrived last
  long framesReceived;
  private final Deque<Waiting> waiting = new ArrayDeque<>();
  private long waitingBytes;
  private final String host;
  private final long began;
  private final AtomicLong unhandled = new AtomicLong();
  private final AtomicLong unhandledOfAll;

  /** {@code unhandledOfAll} counts the bytes that wait for the loop, on all links. */
  Link(Lane lane, String address, State state, long now, AtomicLong unhandledOfAll) {
    this.lane = lane;
    this.address = address;
    this.host = hostOf(address);
    this.unhandledOfAll = unhandledOfAll;
    this.state = state;
    this.began = now;
    this.lastUsed = now;
    this.lastOfMembership = now - Links.IDLE_TIMEOUT.toNanos();
  }

  /** The address dialed; for callers, the address of their socket. */
  public String address() {
    return address;
  }

  public Lane lane() {
    return lane;
  }

  /** The address of the peer through which this node has dialed it; empty if it is direct. */
  public Optional<String> relay() {
    return relay;
  }

  /** When it was dialed or accepted, in the loop's nanoseconds. */
  public long began() {
    return began;
  }

  /** Whether both sides have introduced themselves, and neither has closed the connection. */
  public boolean isOpen() {
    return state == State.OPEN;
  }

  /** The number of frames that have arrived. */
  public long framesReceived() {
    return framesReceived;
  }

  Optional<Hello> peer() {
    return Optional.ofNullable(peer);
  }

  /** The address without the port, which differs for each connection of a caller. */
  public String host() {
    return host;
  }

  private static String hostOf(String address) {
    String bare = address.startsWith("/") ? address.substring(1) : address;
    return Address.written(bare).map(Address.Written::host).orElse(bare);
  }

  public boolean outbound() {
    return lane != Lane.INBOUND;
  }

  /** Sends now, or when open. */
  void send(byte[] frame, Wire.Delivery delivery, long now) {
    lastUsed = now;
    if (state == State.OPEN && pipe != null) {
      pipe.send(frame, delivery);
      return;
    }
    if (state == State.CLOSED) {
      delivery.lost(Loss.UNREACHABLE);
      return;
    }
    boolean full = waiting.size() >= MAX_WAITING || waitingBytes + frame.length > Wire.MAX_FRAME;
    if (full && !waiting.isEmpty()) {
      delivery.lost(Loss.NOT_WRITABLE);
      return;
    }
    waiting.add(new Waiting(frame, delivery));
    waitingBytes += frame.length;
  }

  /** As {@link Wire.Pipe#certificateMismatch}, for an advertised address. */
  Optional<String> certificateMismatch(String claimed) {
    Wire.Pipe on = pipe;
    return on == null
        ? Optional.empty()
        : Address.canonical(claimed)
            .flatMap(at -> on.certificateMismatch(at.ip().getHostAddress()));
  }

  /** The peer's introduction was accepted. */
  void introduced() {
    if (pipe != null) {
      pipe.introduced();
    }
  }

  /** Sends a frame of the handshake, before all frames that wait. */
  void greet(Frame frame) {
    if (pipe != null) {
      pipe.send(frame.toByteArray(), Wire.Delivery.IGNORED);
    }
  }

  void open(Hello theirs) {
    peer = theirs;
    state = State.OPEN;
    cancelDeadline();
    Wire.Pipe out = pipe;
    for (Waiting next = waiting.poll(); next != null; next = waiting.poll()) {
      if (out == null) {
        next.delivery.lost(Loss.UNREACHABLE);
      } else {
        out.send(next.frame, next.delivery);
      }
    }
    waitingBytes = 0;
  }

  /** Closes the connection. Frames that wait are lost. Returns false if it was closed already. */
  boolean close() {
    if (state == State.CLOSED) {
      return false;
    }
    state = State.CLOSED;
    cancelDeadline();
    if (pipe != null) {
      pipe.close();
    }
    for (Waiting next = waiting.poll(); next != null; next = waiting.poll()) {
      next.delivery.lost(Loss.UNREACHABLE);
    }
    return true;
  }

  /**
   * A frame has arrived and waits for the loop. Returns false if there is no memory for it,
   * although reading was paused long ago. On the wire's thread.
   */
  boolean arrived(Wire.Pipe from, int bytes) {
    long memory = FRAME_MEMORY + (long) bytes;
    long all = unhandledOfAll.addAndGet(memory);
    if (all > 2 * MAX_UNHANDLED_OF_ALL) {
      unhandledOfAll.addAndGet(-memory);
      return false;
    }
    if (unhandled.addAndGet(memory) > MAX_UNHANDLED || all > MAX_UNHANDLED_OF_ALL) {
      from.reading(false);
    }
    return true;
  }

  /** The loop has handled a frame. */
  void handled(Wire.Pipe from, int bytes) {
    long memory = FRAME_MEMORY + (long) bytes;
    unhandledOfAll.addAndGet(-memory);
    if (unhandled.addAndGet(-memory) == 0) {
      from.reading(true); // it may have been paused
    }
  }

  private void cancelDeadline() {
    if (deadline != null) {
      deadline.cancel();
      deadline = null;
    }
  }
}
