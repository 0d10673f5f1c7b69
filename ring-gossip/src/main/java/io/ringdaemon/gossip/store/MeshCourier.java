package io.ringdaemon.gossip.store;

import io.ringdaemon.gossip.mesh.Mesh;
import io.ringdaemon.gossip.replica.Message;
import io.ringdaemon.gossip.replica.Message.Direct;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.node.Courier;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.time.World;
import io.ringdaemon.time.internal.LoopLateness;
import io.ringdaemon.time.internal.WorkQueue;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiConsumer;

/**
 * Sends messages of other components over the mesh. A message to this node itself is delivered on
 * the loop, without the mesh. Messages that can't be delivered are dropped and counted.
 */
final class MeshCourier implements Courier {
  /** A request that has had no answer for this long makes the mesh test its path. */
  private static final Duration ANSWER_TIME = Duration.ofMillis(700);

  private record Route(NodeLife node, String topic) {}

  /**
   * When the oldest unanswered request was sent. An entry lasts for {@link #ANSWER_TIME} at most.
   */
  private final Map<Route, Long> unanswered = new LinkedHashMap<>();

  private boolean checkIsPlanned;
  private final World world;
  private final LoopLateness lateness;
  private final Mesh mesh;
  private final MeshLiveness liveness;
  private final BiConsumer<NodeLife, Message> sender;
  private final Map<String, Receiver> receivers = new TreeMap<>();
  private final LongAdder unreachable;
  private final LongAdder withoutReceiver;
  private final LongAdder tooLarge;

  MeshCourier(
      World world,
      Mesh mesh,
      MeshLiveness liveness,
      BiConsumer<NodeLife, Message> sender,
      Metrics metrics) {
    this.world = world;
    this.lateness = WorkQueue.of(world.loop()).lateness();
    this.mesh = mesh;
    this.liveness = liveness;
    this.sender = sender;
    this.unreachable = dropped(metrics, "unreachable");
    this.withoutReceiver = dropped(metrics, "no_receiver");
    this.tooLarge = dropped(metrics, "too_large");
  }

  private static LongAdder dropped(Metrics metrics, String reason) {
    return metrics.counter(
        "ring_daemon_gossip_direct_dropped_total",
        "Messages from node to node that were dropped: the node was out of reach, nobody here"
            + " hears their topic, or they were too large",
        "reason",
        reason);
  }

  @Override
  public void send(NodeLife to, String topic, byte[] message) {
    assert world.loop().inside() : "outside the loop";
    if (message.length > Direct.MAX_BODY) {
      tooLarge.increment();
      return;
    }
    Direct direct = new Direct(topic, message);
    if (to.equals(mesh.self().id())) {
      Direct copy = new Direct(topic, message.clone());
      world.loop().execute(() -> deliver(to, copy));
    } else if (liveness.isMember(to)) {
      sender.accept(to, direct);
    } else {
      unreachable.increment();
    }
  }

  @Override
  public void request(NodeLife to, String topic, byte[] message) {
    send(to, topic, message);
    unanswered.putIfAbsent(new Route(to, topic), world.nanoTime());
    planCheck();
  }

  /** One timer for all, because most requests are answered within a millisecond. */
  private void planCheck() {
    if (!checkIsPlanned && !unanswered.isEmpty()) {
      checkIsPlanned = true;
      long waited = world.nanoTime() - unanswered.values().iterator().next();
      world
          .loop()
          .after(
              ANSWER_TIME.minusNanos(Math.min(waited, ANSWER_TIME.toNanos())), this::checkAnswers);
    }
  }

  private void checkAnswers() {
    checkIsPlanned = false;
    long now = world.nanoTime();
    List<Route> late =
        unanswered.entrySet().stream()
            .takeWhile(it -> now - it.getValue() >= ANSWER_TIME.toNanos())
            .map(Map.Entry::getKey)
            .toList();
    late.forEach(unanswered::remove);
    planCheck();
    late.forEach(it -> mesh.testPath(it.node));
  }

  @Override
  public void receive(String topic, Receiver receiver) {
    assert world.loop().inside() : "outside the loop";
    if (receivers.putIfAbsent(topic, receiver) != null) {
      throw new IllegalStateException("topic " + topic + " already has a receiver");
    }
  }

  @Override
  public void stopReceiving(String topic) {
    receivers.remove(topic);
  }

  void deliver(NodeLife from, Direct direct) {
    unanswered.remove(new Route(from, direct.topic()));
    Receiver receiver = receivers.get(direct.topic());
    if (receiver == null) {
      withoutReceiver.increment();
    } else {
      lateness.run(direct.topic(), () -> receiver.received(from, direct.body()));
    }
  }
}
