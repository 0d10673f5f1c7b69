package io.ringdaemon.table.internal;

import com.google.protobuf.UnsafeByteOperations;
import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.kv.ProtobufLimit;
import io.ringdaemon.node.Courier;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.proto.Chunk;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/**
 * A courier for messages of any size up to {@link #MAX_MESSAGE}. One that is too large for a frame
 * travels in chunks, under its topic followed by a plus sign. The receiver asks for each next
 * chunk, because a connection drops what it can't send soon.
 *
 * <p><b>Not guaranteed:</b> as with any courier, that a message arrives, or arrives only once.
 *
 * <p><b>Threading:</b> confined to the loop. <b>Bounds:</b> {@link #MAX_TRANSFERS} large messages
 * in each direction, and one for each node and topic. Further ones are dropped.
 */
public final class ChunkingCourier implements Courier {
  public static final int MAX_MESSAGE = 16 << 20;

  /** What every release takes as one message. */
  private static final int MAX_FRAME = 768 << 10;

  private static final int CHUNK = 128 << 10;
  private static final int MAX_TRANSFERS = 2;
  private static final Duration RETRY = Duration.ofSeconds(1);
  private static final int MAX_RETRIES = 5;

  private record Route(NodeLife node, String topic) {}

  private static final class Transfer {
    private final long id;
    private final byte[] message;
    private int offset; // the bytes before this have arrived

    private Transfer(long id, byte[] message) {
      this.id = id;
      this.message = message;
    }
  }

  private final World world;
  private final Courier courier;
  private final Map<Route, Transfer> sending = new HashMap<>();
  private final Map<Route, Transfer> arriving = new HashMap<>();

  public ChunkingCourier(World world, Courier courier) {
    this.world = world;
    this.courier = courier;
  }

  @Override
  public boolean isBusy(NodeLife to, String topic) {
    return sending.containsKey(new Route(to, topic));
  }

  /** A large message takes long on any path. */
  @Override
  public void request(NodeLife to, String topic, byte[] message) {
    if (message.length <= MAX_FRAME) {
      courier.request(to, topic, message);
    } else {
      send(to, topic, message);
    }
  }

  @Override
  public void send(NodeLife to, String topic, byte[] message) {
    if (message.length <= MAX_FRAME) {
      courier.send(to, topic, message);
    } else if (sending.size() < MAX_TRANSFERS && !isBusy(to, topic)) {
      Route route = new Route(to, topic);
      Transfer transfer = new Transfer(world.chance().nextLong(), message);
      sending.put(route, transfer);
      sendChunk(route, transfer);
      watch(sending, route, 0, () -> sendChunk(route, transfer));
    }
  }

  private void sendChunk(Route route, Transfer transfer) {
    int length = Math.min(CHUNK, transfer.message.length - transfer.offset);
    send(
        route,
        Chunk.newBuilder()
            .setId(transfer.id)
            .setSize(transfer.message.length)
            .setOffset(transfer.offset)
            .setData(UnsafeByteOperations.unsafeWrap(transfer.message, transfer.offset, length)));
  }

  private void send(Route route, Chunk.Builder chunk) {
    courier.send(route.node, chunkTopic(route.topic), chunk.build().toByteArray());
  }

  private static String chunkTopic(String topic) {
    return topic + "+";
  }

  /** Calls {@code retry} while the route's transfer makes no progress, and at last drops it. */
  private void watch(Map<Route, Transfer> transfers, Route route, int retries, Runnable retry) {
    Transfer transfer = transfers.get(route);
    if (transfer == null) {
      return;
    }
    int before = transfer.offset;
    world
        .loop()
        .after(
            RETRY,
            () -> {
              if (transfers.get(route) != transfer) {
                return;
              }
              if (transfer.offset > before) {
                watch(transfers, route, 0, retry);
              } else if (retries < MAX_RETRIES) {
                retry.run();
                watch(transfers, route, retries + 1, retry);
              } else {
                transfers.remove(route);
              }
            });
  }

  @Override
  public void receive(String topic, Receiver receiver) {
    courier.receive(topic, receiver);
    courier.receive(
        chunkTopic(topic),
        (from, bytes) -> {
          Chunk chunk = ProtobufLimit.parse(bytes, Chunk.getDefaultInstance());
          if (chunk.getSize() > MAX_MESSAGE
              || chunk.getOffset() < 0
              || (long) chunk.getOffset() + chunk.getData().size() > chunk.getSize()) {
            throw new MalformedValueException("a chunk with an invalid size or offset");
          }
          if (chunk.getData().isEmpty()) {
            onRequest(new Route(from, topic), chunk);
          } else {
            onChunk(new Route(from, topic), chunk, receiver);
          }
        });
  }

  private void onRequest(Route route, Chunk request) {
    Transfer transfer = sending.get(route);
    if (transfer == null || transfer.id != request.getId()) {
      return;
    }
    if (request.getOffset() >= transfer.message.length) {
      sending.remove(route);
    } else if (request.getOffset() > transfer.offset) {
      transfer.offset = request.getOffset();
      sendChunk(route, transfer);
    }
  }

  private void onChunk(Route route, Chunk chunk, Receiver receiver) {
    Transfer transfer = arriving.get(route);
    Chunk.Builder request = chunk.toBuilder().clearData();
    if (transfer == null
        || transfer.id != chunk.getId()
        || transfer.message.length != chunk.getSize()) {
      if (chunk.getOffset() > 0) {
        // The message has been delivered or dropped. Asking for its end stops the sender.
        send(route, request.setOffset(chunk.getSize()));
        return;
      }
      if (transfer == null && arriving.size() >= MAX_TRANSFERS) {
        return; // the sender tries again
      }
      transfer = new Transfer(chunk.getId(), new byte[chunk.getSize()]);
      arriving.put(route, transfer);
      watch(arriving, route, 0, () -> {});
    }
    if (chunk.getOffset() == transfer.offset) {
      chunk.getData().copyTo(transfer.message, transfer.offset);
      transfer.offset += chunk.getData().size();
    }
    send(route, request.setOffset(transfer.offset));
    if (transfer.offset == transfer.message.length) {
      arriving.remove(route);
      receiver.received(route.node, transfer.message);
    }
  }

  @Override
  public void stopReceiving(String topic) {
    courier.stopReceiving(topic);
    courier.stopReceiving(chunkTopic(topic));
    sending.keySet().removeIf(route -> route.topic.equals(topic));
    arriving.keySet().removeIf(route -> route.topic.equals(topic));
  }
}
