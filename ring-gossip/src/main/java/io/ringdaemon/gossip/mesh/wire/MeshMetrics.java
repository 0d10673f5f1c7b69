package io.ringdaemon.gossip.mesh.wire;

import io.ringdaemon.gossip.mesh.Peer;
import io.ringdaemon.gossip.mesh.PeerState;
import io.ringdaemon.metrics.Metrics;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Metrics of the mesh. Any thread. */
public final class MeshMetrics {
  /** Shown from the start; {@link #dropped} adds others. */
  private static final List<String> REASONS =
      List.of(
          "malformed",
          "oversized",
          "handshake_refused",
          "handshake_timeout",
          "label",
          "plaintext", // plain text where TLS or shared keys are required
          "encrypted", // TLS or encryption where plain text is expected
          "tls", // the TLS handshake failed
          "http", // the address is that of an HTTP server
          "impostor", // introduced itself as another node
          "key", // one side doesn't have the key of the other
          "unauthentic", // encrypted, but altered, repeated, reordered or truncated
          "not_writable",
          "unreachable",
          "memory", // too many bytes wait to be received, handled or sent
          "limit");

  public final LongAdder sentBytes;
  public final LongAdder receivedBytes;

  /** Exceptions in callbacks, which are always bugs. */
  public final LongAdder failures;

  public final AtomicInteger connections = new AtomicInteger();
  private final Metrics metrics;
  private final Map<String, LongAdder> dropped = new ConcurrentHashMap<>();

  public MeshMetrics(Metrics metrics, Supplier<List<Peer>> peers) {
    this.metrics = metrics;
    sentBytes =
        metrics.counter(
            "ring_daemon_mesh_sent_bytes_total", "Bytes the membership layer itself sent");
    receivedBytes =
        metrics.counter(
            "ring_daemon_mesh_received_bytes_total", "Bytes the membership layer itself received");
    failures =
        metrics.counter(
            "ring_daemon_mesh_failures_total", "Exceptions in callbacks of the mesh: bugs");
    REASONS.forEach(this::counter);
    metrics.gauge(
        "ring_daemon_mesh_connections", "Open gossip connections, both ways", connections::get);
    Stream.of(PeerState.values())
        .forEach(state ->
            metrics.gauge(
                "ring_daemon_mesh_peers",
                "Peers by state",
                () -> peers.get().stream().filter(peer -> peer.state() == state).count(),
                "state",
                state.name().toLowerCase(Locale.ROOT)));
  }

  /** Counts a frame or connection. {@code reason} is never text from the network. */
  public void dropped(String reason) {
    counter(reason).increment();
  }

  public void dropped(Loss loss) {
    dropped(loss.label());
  }

  private LongAdder counter(String reason) {
    return dropped.computeIfAbsent(
        reason,
        label ->
            metrics.counter(
                "ring_daemon_mesh_dropped_frames_total",
                "Frames not sent or not accepted, and connections refused",
                "reason",
                label));
  }
}
