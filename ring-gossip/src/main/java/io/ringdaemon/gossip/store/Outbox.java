package io.ringdaemon.gossip.store;

import io.ringdaemon.gossip.mesh.Mesh;
import io.ringdaemon.gossip.replica.Message;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Stream;
import java.util.zip.CRC32C;

/**
 * Gives messages to the mesh, so that large ones delay no vote and no renewal on a thin link.
 *
 * <ul>
 *   <li>Small messages leave at once. Large ones wait here, and only {@link #WINDOW} bytes are on
 *       their way to a peer. That keeps the queues of routers short.
 *   <li>Topics take turns, so a change of one table doesn't wait for the whole copy of another.
 *   <li>Protocols repeat what isn't answered soon. A repetition is dropped while its original is
 *       under way, and for a while afterwards. Otherwise repetitions would fill the link.
 * </ul>
 *
 * <p><b>Threading:</b> confined to the loop. <b>Bounds:</b> {@link #MAX_TOPIC_BYTES} for each peer
 * and topic, and {@link #MAX_BYTES} for all. Beyond these, only a topic's first message is
 * accepted.
 */
final class Outbox {
  /** A message of this size takes more than one packet in any network. */
  static final int LARGE_MESSAGE = 10_000;

  private static final int WINDOW = 128 << 10;
  private static final int MAX_TOPIC_BYTES = 3 << 20;
  private static final int MAX_BYTES = 8 << 20;

  /** What a message takes besides its bytes. This also limits the number of those in a window. */
  private static final int OVERHEAD = 2 << 10;

  /** A message isn't repeated for so many times as long as it has taken to arrive. */
  private static final int PAUSE_FACTOR = 4;

  private static final long MAX_PAUSE = Duration.ofSeconds(2).toNanos();

  /** Stands for the topic of all messages between replicas. */
  private static final String GOSSIP = "";

  /** The topics of {@code CommandForwarder} begin with this. */
  private static final String COMMANDS = "change/";

  /** Equal for a message and its repetitions. */
  private record Fingerprint(NodeLife to, String topic, int length, long checksum) {}

  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Queued(Fingerprint fingerprint, byte[] bytes) {
    int size() {
      return bytes.length + OVERHEAD;
    }
  }

  private static final class PeerQueue {
    /** By topic. The first has the next turn, and none is empty. */
    private final Map<String, Deque<Queued>> waiting = new LinkedHashMap<>();

    /** Of the messages that wait or are under way. */
    private final Map<String, Integer> bytesByTopic = new HashMap<>();

    private int bytesUnderWay;
  }

  private final World world;
  private final Mesh mesh;
  private final LongAdder dropped;
  private final Map<NodeLife, PeerQueue> queues = new HashMap<>(); // none is empty
  private final Set<Fingerprint> recent = new HashSet<>();
  private long allBytes;

  Outbox(World world, Mesh mesh, Metrics metrics) {
    this.world = world;
    this.mesh = mesh;
    this.dropped =
        metrics.counter(
            "ring_daemon_gossip_bulk_dropped_total",
            "Large messages that were dropped, because too many waited or their connection failed");
  }

  boolean isEmpty() {
    return queues.isEmpty();
  }

  /** {@code bytes} are the encoded message. Returns false if it is dropped at once. */
  boolean send(NodeLife to, Message message, byte[] bytes) {
    String topic = message instanceof Message.Direct direct ? direct.topic() : GOSSIP;
    int ahead = queues.containsKey(to) ? queues.get(to).bytesByTopic.getOrDefault(topic, 0) : 0;
    if (bytes.length < LARGE_MESSAGE && (ahead == 0 || mayOvertake(message))) {
      mesh.send(to, bytes);
      return true;
    }
    // The encoded message has the time of sending, so only the body of a repetition is the same.
    Queued next =
        new Queued(
            fingerprint(
                to, topic, message instanceof Message.Direct direct ? direct.body() : bytes),
            bytes);
    if (recent.contains(next.fingerprint)) {
      return false;
    }
    if (ahead > 0
        && (ahead + next.size() > MAX_TOPIC_BYTES || allBytes + next.size() > MAX_BYTES)) {
      dropped.increment();
      return false;
    }
    recent.add(next.fingerprint);
    PeerQueue queue = queues.computeIfAbsent(to, any -> new PeerQueue());
    queue.waiting.computeIfAbsent(topic, any -> new ArrayDeque<>()).add(next);
    queue.bytesByTopic.merge(topic, next.size(), Integer::sum);
    allBytes += next.size();
    fillWindow(queue);
    return true;
  }

  /**
   * Whether a small message may arrive before large ones of its topic. Commands don't depend on
   * each other, but the deltas of a table do. And a digest that overtook entries would make the
   * peer ask for them again.
   */
  private static boolean mayOvertake(Message message) {
    return switch (message) {
      case Message.Direct direct -> direct.topic().startsWith(COMMANDS);
      case Message.Summary summary -> !summary.answer();
      case Message.Stamps _, Message.Buckets _ -> false;
      case Message.Updates _, Message.EntryRequest _, Message.Root _ -> true;
    };
  }

  private static Fingerprint fingerprint(NodeLife to, String topic, byte[] content) {
    CRC32C checksum = new CRC32C();
    checksum.update(content);
    return new Fingerprint(to, topic, content.length, checksum.getValue());
  }

  private void fillWindow(PeerQueue queue) {
    while (!queue.waiting.isEmpty()) {
      Deque<Queued> ofTopic = queue.waiting.values().iterator().next();
      if (queue.bytesUnderWay > 0 && queue.bytesUnderWay + ofTopic.element().size() > WINDOW) {
        return;
      }
      Queued next = ofTopic.remove();
      queue.waiting.remove(next.fingerprint.topic);
      if (!ofTopic.isEmpty()) {
        queue.waiting.put(next.fingerprint.topic, ofTopic);
      }
      queue.bytesUnderWay += next.size();
      long sentAt = world.nanoTime();
      var _ =
          mesh.sendBulk(next.fingerprint.to, next.bytes)
              .thenAccept(
                  hasArrived -> onEnded(queue, next, hasArrived, world.nanoTime() - sentAt));
    }
  }

  private void onEnded(PeerQueue queue, Queued sent, boolean hasArrived, long took) {
    queue.bytesUnderWay -= sent.size();
    if (hasArrived) {
      remove(queue, sent, Math.min(MAX_PAUSE, PAUSE_FACTOR * took));
      fillWindow(queue);
      return;
    }
    List<Queued> lost =
        Stream.concat(Stream.of(sent), queue.waiting.values().stream().flatMap(Deque::stream))
            .toList();
    queue.waiting.clear();
    dropped.add(lost.size());
    lost.forEach(message -> remove(queue, message, 0));
  }

  /** The message may be repeated after {@code pause} nanoseconds. */
  private void remove(PeerQueue queue, Queued message, long pause) {
    Fingerprint fingerprint = message.fingerprint;
    allBytes -= message.size();
    queue.bytesByTopic.merge(fingerprint.topic, -message.size(), Integer::sum);
    queue.bytesByTopic.remove(fingerprint.topic, 0);
    if (queue.bytesByTopic.isEmpty()) {
      queues.remove(fingerprint.to);
    }
    if (pause == 0) {
      recent.remove(fingerprint);
    } else {
      world.loop().after(Duration.ofNanos(pause), () -> recent.remove(fingerprint));
    }
  }
}
