package io.ringdaemon.feature.drain;

import io.ringdaemon.daemon.node.OpenQuestions;
import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.node.Courier;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.time.World;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Sends a question to some daemons, and collects their answers. A message is a letter, {@code Q} or
 * {@code A}, the question's number in 8 bytes, and a body.
 *
 * <p><b>Threading:</b> confined to the loop. <b>Bounds:</b> a question is open for {@link #LIMIT}.
 */
final class NumberedQuestions {
  static final Duration LIMIT = Duration.ofSeconds(3);
  private static final int HEAD = 1 + Long.BYTES;

  private final World world;
  private final Courier courier;
  private final String topic;
  private final OpenQuestions<Long, byte[]> open;

  /** {@code answerer} gets the body of a question. If its stage fails, there is no answer. */
  NumberedQuestions(
      World world,
      Courier courier,
      String topic,
      Function<byte[], CompletionStage<byte[]>> answerer) {
    this.world = world;
    this.courier = courier;
    this.topic = topic;
    this.open = new OpenQuestions<>(world.loop(), LIMIT, LIMIT);
    courier.receive(
        topic,
        (from, message) -> {
          if (message.length < HEAD) {
            throw new MalformedValueException("a message of the topic " + topic);
          }
          long number = ByteBuffer.wrap(message).getLong(1);
          byte[] body = Arrays.copyOfRange(message, HEAD, message.length);
          if (message[0] == 'Q') {
            var _ = answerer.apply(body).thenAccept(answer -> send(from, 'A', number, answer));
          } else {
            open.onAnswer(number, from, body);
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
    long number = world.chance().nextLong();
    return open.ask(
            number,
            () -> nodes.forEach(it -> send(it, 'Q', number, body)),
            (from, answer) -> {
              answers.put(from.name(), decoder.apply(answer));
              return enough.test(answers.keySet());
            })
        .thenApply(any -> answers);
  }
}
