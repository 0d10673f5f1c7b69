package io.ringdaemon.daemon.node;

import io.ringdaemon.collect.BoundedMap;
import io.ringdaemon.gossip.mesh.Mesh;
import io.ringdaemon.gossip.mesh.Peer;
import io.ringdaemon.gossip.mesh.PeerState;
import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.node.Courier;
import io.ringdaemon.node.NodeLife;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The other daemons of the mesh, and messages to them that consist of words.
 *
 * <p><b>Threading:</b> confined to the loop.
 *
 * @param saved the names of the peers that this daemon had before its start
 */
public record OtherDaemons(
    Courier courier, Supplier<List<Peer>> peers, Supplier<List<String>> saved) {
  /** A daemon without gossip has none. */
  public static OtherDaemons of(NodeContext node) {
    return node.gossip()
        .map(it -> new OtherDaemons(it.store().courier(), it.mesh()::peers, it.mesh()::savedPeers))
        .orElseGet(() -> new OtherDaemons(new Nobody(), List::of, List::of));
  }

  /** One word that stands for a text of any length. */
  public static String word(String text) {
    return Long.toHexString(
        UUID.nameUUIDFromBytes(text.getBytes(StandardCharsets.UTF_8)).getLeastSignificantBits());
  }

  private Stream<Peer> daemons() {
    return peers.get().stream().filter(it -> !Mesh.isOtherProgram(it.id()));
  }

  public List<Peer> running() {
    return daemons().filter(it -> it.state().reachable()).toList();
  }

  /** The names of those that haven't left, whether they answer or not. */
  public SortedSet<String> members() {
    return daemons()
        .filter(it -> it.state() != PeerState.LEFT)
        .map(it -> it.id().name())
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /** The saved peers that the mesh doesn't list. */
  public SortedSet<String> unmet() {
    SortedSet<String> names = new TreeSet<>(saved.get());
    peers.get().forEach(it -> names.remove(it.id().name()));
    return names;
  }

  /** A collection becomes one word, with commas. */
  public void send(NodeLife to, String topic, Object... words) {
    String text =
        Stream.of(words)
            .map(it -> it instanceof Collection<?> list ? joined(list) : it.toString())
            .collect(Collectors.joining(" "));
    courier.send(to, topic, text.getBytes(StandardCharsets.UTF_8));
  }

  public static String joined(Collection<?> list) {
    return list.isEmpty()
        ? "-"
        : list.stream().map(Object::toString).collect(Collectors.joining(","));
  }

  public static List<String> split(String word) {
    return word.equals("-") ? List.of() : List.of(word.split(","));
  }

  /** A message whose words are missing or invalid is counted as malformed. */
  public void receive(String topic, BiConsumer<NodeLife, List<String>> receiver) {
    courier.receive(
        topic,
        (from, message) -> {
          try {
            receiver.accept(from, List.of(new String(message, StandardCharsets.UTF_8).split(" ")));
          } catch (IllegalArgumentException | IndexOutOfBoundsException wrong) {
            throw new MalformedValueException("a message of the topic " + topic);
          }
        });
  }

  /** Chooses the peers in turn, so that a cluster of any size gets few messages at a time. */
  public static final class Turns {
    private final Map<NodeLife, Long> chosenAt = BoundedMap.lru(Mesh.MAX_MEMBERS);

    /**
     * Up to {@code count} peers that weren't chosen within {@code pause}, the longest ago first.
     */
    public List<Peer> next(List<Peer> peers, long now, int count, Duration pause) {
      ToLongFunction<Peer> age = it -> now - chosenAt.getOrDefault(it.id(), now - Long.MAX_VALUE);
      List<Peer> due =
          peers.stream()
              .filter(it -> age.applyAsLong(it) >= pause.toNanos())
              .sorted(Comparator.comparingLong(age).reversed())
              .limit(count)
              .toList();
      due.forEach(it -> chosenAt.put(it.id(), now));
      return due;
    }
  }

  private static final class Nobody implements Courier {
    @Override
    public void send(NodeLife to, String topic, byte[] message) {}

    @Override
    public void receive(String topic, Courier.Receiver receiver) {}

    @Override
    public void stopReceiving(String topic) {}
  }
}
