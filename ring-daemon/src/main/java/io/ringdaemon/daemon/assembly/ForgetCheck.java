package io.ringdaemon.daemon.assembly;

import io.ringdaemon.change.Change;
import io.ringdaemon.daemon.node.OpenQuestions;
import io.ringdaemon.gossip.mesh.Mesh;
import io.ringdaemon.gossip.mesh.Peer;
import io.ringdaemon.node.Courier;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.time.World;
import io.ringdaemon.web.Sighting;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * Asks the other nodes over the mesh whether they still show instances that were forgotten, and
 * answers when they ask (docs/dev/formats.md). A question is repeated until all say that none is
 * left, for at most {@link #LIMIT}; loss costs a repetition. Nothing is changed by it.
 *
 * <p><b>Threading:</b> confined to the loop. <b>Bounds:</b> a question names as many instances as a
 * change may, and is dropped after {@link #LIMIT}.
 */
final class ForgetCheck {
  private static final System.Logger LOG = System.getLogger("io.ringdaemon");
  private static final Duration LIMIT = Duration.ofSeconds(3);
  private static final Duration PAUSE = Duration.ofMillis(150);
  private static final String TOPIC = "gone";
  private static final byte ASK = 1;
  private static final byte ANSWER = 2;
  private static final int NO_SUCH_RING = -1;

  private final World world;
  private final Mesh mesh;
  private final Courier courier;
  private final Function<String, Optional<Ring>> rings;

  /**
   * An answer has the instances that a node still shows; it is empty if the node lacks the ring.
   */
  private final OpenQuestions<Long, Optional<List<String>>> open;

  private long questions;

  ForgetCheck(World world, Mesh mesh, Courier courier, Function<String, Optional<Ring>> rings) {
    this.world = world;
    this.mesh = mesh;
    this.courier = courier;
    this.rings = rings;
    this.open = new OpenQuestions<>(world.loop(), LIMIT, PAUSE);
    courier.receive(TOPIC, this::received);
  }

  /** What every reachable peer says, by name; those without that ring are left out. */
  CompletionStage<List<Sighting>> gone(String ring, List<String> ids) {
    long number = ++questions;
    long began = world.nanoTime();
    byte[] message =
        written(out -> {
          out.writeByte(ASK);
          out.writeLong(number);
          out.writeUTF(ring);
          out.writeInt(ids.size());
          for (String id : ids) {
            out.writeUTF(id);
          }
        });
    Map<NodeLife, Sighting> peers = new LinkedHashMap<>();
    mesh.peers().stream()
        .filter(peer -> peer.state().reachable())
        .map(Peer::id)
        .forEach(id -> peers.put(id, new Sighting(id.name(), false, List.of(), LIMIT)));
    if (peers.isEmpty()) {
      return CompletableFuture.completedFuture(List.of());
    }
    return open.ask(
            number,
            () ->
                peers.entrySet().stream()
                    .filter(it -> !it.getValue().gone())
                    .forEach(it -> courier.send(it.getKey(), TOPIC, message)),
            (from, still) -> {
              Duration after = Duration.ofNanos(world.nanoTime() - began);
              peers.computeIfPresent(
                  from,
                  (id, last) ->
                      last.gone()
                          ? last
                          : still.map(it -> new Sighting(id.name(), true, it, after)).orElse(null));
              return peers.values().stream().allMatch(Sighting::gone);
            })
        .thenApply(any -> List.copyOf(peers.values()));
  }

  private void received(NodeLife from, byte[] message) {
    try (DataInputStream in = new DataInputStream(new ByteArrayInputStream(message))) {
      byte kind = in.readByte();
      long number = in.readLong();
      if (kind == ASK) {
        String ring = in.readUTF();
        List<String> ids = ids(in, in.readInt());
        courier.send(from, TOPIC, answer(number, ring, ids));
      } else if (kind == ANSWER) {
        int count = in.readInt();
        List<String> still = ids(in, Math.max(0, count));
        open.onAnswer(number, from, Optional.of(still).filter(any -> count != NO_SUCH_RING));
      }
    } catch (IOException unreadable) {
      LOG.log(
          Level.WARNING,
          "A message about sightings can''t be read: {1}. peer={0}",
          from.name(),
          unreadable);
    }
  }

  private static List<String> ids(DataInputStream in, int count) throws IOException {
    if (count < 0 || count > Change.MAX_IDS) {
      throw new IOException(count + " instances, " + Change.MAX_IDS + " are allowed");
    }
    List<String> ids = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      ids.add(in.readUTF());
    }
    return ids;
  }

  private byte[] answer(long number, String ring, List<String> ids) {
    Optional<Ring> known = rings.apply(ring);
    List<String> still =
        known.map(view -> ids.stream().filter(view::hasInstance).toList()).orElse(List.of());
    return written(out -> {
      out.writeByte(ANSWER);
      out.writeLong(number);
      out.writeInt(known.isEmpty() ? NO_SUCH_RING : still.size());
      for (String id : still) {
        out.writeUTF(id);
      }
    });
  }

  /** What writes a message. */
  private interface Content {
    void writeTo(DataOutputStream out) throws IOException;
  }

  private static byte[] written(Content content) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (DataOutputStream out = new DataOutputStream(bytes)) {
      content.writeTo(out);
    } catch (IOException impossible) { // into memory
      throw new UncheckedIOException(impossible);
    }
    return bytes.toByteArray();
  }
}
