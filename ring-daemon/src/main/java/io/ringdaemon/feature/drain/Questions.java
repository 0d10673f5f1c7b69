package io.ringdaemon.feature.drain;

import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.node.Courier;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.time.World;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Sends a question to some daemons, and collects their answers. A message is a letter, {@code Q} or
 * {@code A}, the question's number in 8 bytes, and a body.
 *
 * <p><b>Threading:</b> confined to the loop. <b>Bounds:</b> a question is open for {@link #LIMIT}.
 */
final class Questions {
  static final Duration LIMIT = Duration.ofSeconds(3);
  private static final int HEAD = 1 + Long.BYTES;

  private final World world;
  private final Courier courier;
  private final String topic;
  private final Map<Long, BiConsumer<NodeLife, byte[]>> open = new HashMap<>();

  /** {@code answerer} gets the body of a question. If its stage fails, there is no answer. */
  Questions(
      World world,
      Courier courier,
      String topic,
      Function<byte[], CompletionStage<byte[]>> answerer) {
    this.world = world;
    this.courier = courier;
    this.topic = topic;
    courier.receive(
        topic,
        (from, message) -> {
          if (message.length < HEAD) {
            throw new MalformedValueException("a message of the topic " + topic);
          }
          long number = ByteBuffer.wrap(message).getLong(1);
          byte[] body = Arrays.copyOfRange(message, HEAD, message.length);
          if (message[0] == 'Q') {
            var unused = answerer.apply(body).thenAccept(answer -> send(from, 'A', number, answer));
          } else if (open.containsKey(number)) {
            open.get(number).accept(from, body);
          }
        });
  }

  private void send(NodeLife to, char kind, long number, byte[] body) {
    courier.send(
        to,
        topic,
        ByteBuffer.allocate(HEAD + body.length).put((byte) kind).putLong(number).put(body).array());
  }

  /** Completes with the answers by name, when they are {@code enough} or the time is over. */
  <T> CompletionStage<Map<String, T>> ask(
      List<NodeLife> nodes,
      byte[] body,
      Function<byte[], T> decoder,
      Predicate<Set<String>> enough) {
    Map<String, T> answers = new TreeMap<>();
    CompletableFuture<Map<String, T>> done = new CompletableFuture<>();
    long number = world.chance().nextLong();
    Runnable end =
        () -> {
          open.remove(number);
          done.complete(answers);
        };
    open.put(
        number,
        (from, answer) -> {
          answers.put(from.name(), decoder.apply(answer));
          if (enough.test(answers.keySet())) {
            end.run();
          }
        });
    world.loop().after(LIMIT, end);
    nodes.forEach(it -> send(it, 'Q', number, body));
    return done;
  }
}
