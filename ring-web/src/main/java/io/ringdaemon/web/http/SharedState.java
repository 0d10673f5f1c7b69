package io.ringdaemon.web.http;

import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.GlobalEventExecutor;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.time.internal.WorkQueue;
import java.util.Collections;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * State that all connections of a server share.
 *
 * <p><b>Threading:</b> any thread. Connections are closed without holding the lock, each on its own
 * event loop. The memory of a connection counts until it is closed.
 */
final class SharedState {
  private static final int SMALL_REQUEST = 4 << 10;
  private static final int MAX_HANDSHAKES = 128;

  /** How many connections may exceed the limit while others are being closed. */
  private static final int MAX_EXCESS_CONNECTIONS = 128;

  final HttpHandler handler;
  final HttpLimits limits;
  final BooleanSupplier stopping;
  final LongAdder badRequests;
  final LongAdder refusedConnections;
  final LongAdder droppedStreams;
  private final ChannelGroup connections = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE);

  /** Connections that wait for a request or its body, the one that has waited longest first. */
  final Map<HttpConnection, ChannelHandlerContext> waiting = new LinkedHashMap<>();

  /** Unfinished TLS handshakes with the addresses of their clients, the oldest first. */
  private final Map<Channel, String> handshaking = new LinkedHashMap<>();

  private final Map<EventExecutor, WorkQueue> readQueues = new ConcurrentHashMap<>();
  private final SharedBodies bodies =
      new SharedBodies(this, ByteBufAllocator.DEFAULT::directBuffer);

  /**
   * Memory of large requests, and the part of it that belongs to connections that are being closed.
   */
  private long requestMemory;

  private long closingMemory;

  /** Bytes of responses that are queued for clients. */
  final AtomicLong unsent = new AtomicLong();

  /** Number of responses that are being sent in chunks. */
  final AtomicInteger chunkedResponses = new AtomicInteger();

  /** Number of {@linkplain StreamedBody streamed bodies} that are being sent. */
  final AtomicInteger streamedBodies = new AtomicInteger();

  /** For streamed bodies, and for pages that take long to make. */
  final CpuShare longAnswers = new CpuShare(4);

  final AtomicInteger streams = new AtomicInteger();

  SharedState(HttpHandler handler, HttpLimits limits, Metrics metrics, BooleanSupplier stopping) {
    this.handler = handler;
    this.limits = limits;
    this.stopping = stopping;
    this.badRequests =
        metrics.counter(
            "ring_daemon_http_bad_requests_total",
            "Requests refused as malformed, too large or too slow.");
    this.refusedConnections =
        metrics.counter(
            "ring_daemon_http_refused_connections_total",
            "Connections closed because too many were open, or held too much memory.");
    this.droppedStreams =
        metrics.counter(
            "ring_daemon_http_dropped_streams_total",
            "Event streams closed because the client did not read.");
    metrics.gauge("ring_daemon_http_streams", "Clients that are sent events.", () -> streams.get());
    metrics.gauge(
        "ring_daemon_http_connections",
        "Open HTTP connections.",
        () -> Math.max(0, connections.size() - 1));
  }

  ChannelGroup connections() {
    return connections;
  }

  /**
   * For requests that only read, so that urgent ones don't wait for many of them. It has at most
   * one for each connection.
   */
  WorkQueue readQueue(EventExecutor loop) {
    return readQueues.computeIfAbsent(loop, thread -> new WorkQueue(new HttpLoop(thread)));
  }

  /**
   * Adds a new connection. Called on the thread that accepts connections. If too many are open,
   * closes the one that has waited longest for a request or its body. Returns false if the new
   * connection must be refused.
   */
  @SuppressWarnings("FutureReturnValueIgnored") // nothing depends on the result of close()
  boolean admit(Channel accepted) {
    int excess = connections.size() - limits.connections(); // one of them is the listening channel
    if (excess > 0) {
      refusedConnections.increment();
      ChannelHandlerContext oldest =
          excess > MAX_EXCESS_CONNECTIONS ? null : removeLongestWaiting();
      if (oldest == null) {
        return false;
      }
      oldest.close();
    }
    connections.add(accepted);
    return true;
  }

  private synchronized @Nullable ChannelHandlerContext removeLongestWaiting() {
    Iterator<ChannelHandlerContext> oldest = waiting.values().iterator();
    if (!oldest.hasNext()) {
      return null;
    }
    ChannelHandlerContext removed = oldest.next();
    oldest.remove();
    return removed;
  }

  synchronized void beginWaiting(HttpConnection client, ChannelHandlerContext ctx) {
    waiting.put(client, ctx);
  }

  synchronized void endWaiting(HttpConnection client) {
    waiting.remove(client);
  }

  /**
   * Adds an unfinished TLS handshake. If there are more than 128, closes the oldest one of the
   * address that has most, so that one address can't block others.
   */
  @SuppressWarnings("FutureReturnValueIgnored") // nothing depends on the result of close()
  void beginHandshake(Channel channel, String address) {
    Channel oldest = null;
    synchronized (this) {
      handshaking.put(channel, address);
      if (handshaking.size() > MAX_HANDSHAKES) {
        oldest = oldestOfBusiestAddress();
        handshaking.remove(oldest);
      }
    }
    ChannelHandlerContext first = oldest == null ? null : oldest.pipeline().firstContext();
    if (first != null) {
      refusedConnections.increment();
      first.close(); // at once, without a TLS close_notify
    }
  }

  private Channel oldestOfBusiestAddress() {
    Map<String, Integer> counts = new HashMap<>();
    handshaking.values().forEach(address -> counts.merge(address, 1, Integer::sum));
    String busiest = Collections.max(counts.entrySet(), Map.Entry.comparingByValue()).getKey();
    return handshaking.entrySet().stream()
        .filter(entry -> entry.getValue().equals(busiest))
        .findFirst()
        .orElseThrow()
        .getKey();
  }

  synchronized void endHandshake(Channel channel) {
    handshaking.remove(channel);
  }

  /**
   * Sets the memory that {@code connection} uses for requests. Called on its event loop. If large
   * requests exceed the limit, refuses those that have been arriving for longest. Returns false if
   * the limit is exceeded nevertheless. The first 4 KiB of each connection don't count, because the
   * number of connections is limited.
   *
   * <p>Other event loops free the memory of refused requests a moment later. Until then, requests
   * may take a quarter more than the limit.
   */
  boolean updateMemory(HttpConnection connection, long bytes) {
    long large = Math.max(0, bytes - SMALL_REQUEST);
    long growth = large - connection.countedMemory;
    if (growth == 0) {
      return true;
    }
    Map<HttpConnection, ChannelHandlerContext> toRefuse;
    synchronized (this) {
      connection.countedMemory = large;
      requestMemory += growth;
      closingMemory += connection.closing ? growth : 0;
      toRefuse = growth > 0 ? chooseToRefuse(connection) : Map.of();
    }
    toRefuse.forEach(HttpConnection::makeRoom);
    return growth < 0 || isWithinLimit();
  }

  private synchronized boolean isWithinLimit() {
    return requestMemory - Math.min(closingMemory, limits.requests() / 4) <= limits.requests();
  }

  /**
   * Chooses the connections to refuse, those that have waited longest first, but none that has
   * waited for a shorter time than {@code connection}.
   */
  private Map<HttpConnection, ChannelHandlerContext> chooseToRefuse(HttpConnection connection) {
    Map<HttpConnection, ChannelHandlerContext> chosen = new LinkedHashMap<>();
    Iterator<Map.Entry<HttpConnection, ChannelHandlerContext>> all = waiting.entrySet().iterator();
    while (requestMemory - closingMemory > limits.requests() && all.hasNext()) {
      Map.Entry<HttpConnection, ChannelHandlerContext> next = all.next();
      HttpConnection client = next.getKey();
      if (client == connection) {
        break;
      }
      if (client.countedMemory > 0 && !client.closing) {
        all.remove();
        client.closing = true;
        closingMemory += client.countedMemory;
        chosen.put(client, next.getValue());
      }
    }
    return chosen;
  }

  /**
   * Counts {@code bytes} as queued for clients if there is room. If nothing is queued, there always
   * is.
   */
  boolean reserve(int bytes) {
    long before = unsent.getAndAdd(bytes);
    boolean hasRoom = before == 0 || before + bytes <= limits.unsent();
    if (!hasRoom) {
      unsent.addAndGet(-bytes);
    }
    return hasRoom;
  }

  /** Splits a long body into chunks; null if too much is queued for slow clients. */
  ChunkedResponse.@Nullable Chunks chunks(Body body) {
    if (body instanceof Body.Bytes bytes) {
      return bodies.chunks(bytes);
    }
    ChunkedResponse.Chunks chunks = null;
    boolean hasRoom =
        streamedBodies.incrementAndGet() <= StreamedChunks.MAX && unsent.get() < limits.unsent();
    try {
      chunks = hasRoom ? new StreamedChunks(this, (StreamedBody) body) : null;
      return chunks;
    } finally {
      if (chunks == null) { // no room, or the body failed to begin
        streamedBodies.decrementAndGet();
      }
    }
  }

  /** Memory of large requests that aren't answered yet. */
  synchronized long requestMemory() {
    return requestMemory;
  }
}
