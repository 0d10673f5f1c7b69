package io.ringdaemon.feature.registrations;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ringdaemon.collect.BoundedMap;
import io.ringdaemon.daemon.node.OpenQuestions;
import io.ringdaemon.node.Courier;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.time.World;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/**
 * Keeps two daemons of one host from giving out the same default ID, {@code HOSTNAME-N}, before
 * gossip has told one of the other's. A daemon first reserves the ID at the <i>arbiter</i>, the
 * node with the lowest name (docs/dev/formats.md, "Reserved IDs"). If another daemon was faster,
 * the process is refused and tries the next number.
 *
 * <p><b>Not guaranteed:</b> an arbiter that doesn't answer reserves nothing. Then the later
 * registration keeps the ID, as after any other race.
 *
 * <p><b>Threading:</b> confined to the loop. <b>Bounds:</b> {@link #MAX_RESERVATIONS}, and one open
 * question for each waiting request.
 */
final class NumberedIds {
  private static final System.Logger LOG = System.getLogger("io.ringdaemon");
  private static final String TOPIC = "ids";
  private static final int MAX_RESERVATIONS = 1_024;
  private static final int MAX_MESSAGE = 1_024;
  private static final Duration REPEAT = Duration.ofMillis(250);

  /** Well below the 5 s for which clients wait for an answer. */
  private static final Duration MAX_WAIT = Duration.ofSeconds(2);

  /** By then gossip has spread the registration. */
  private static final Duration RESERVED_FOR = Duration.ofSeconds(10);

  private static final char RESERVE = 'R';
  private static final char FREE = 'F';
  private static final char YES = 'Y';
  private static final char NO = 'N';

  private record Reservation(String node, long at) {}

  private final World world;
  private final Courier courier;
  private final Supplier<NodeLife> arbiter;
  private final Optional<Pattern> numbered;
  private final Map<String, Reservation> reservations = BoundedMap.lru(MAX_RESERVATIONS);
  private final Map<String, CompletableFuture<Boolean>> answers =
      new HashMap<>(); // that are awaited
  private final OpenQuestions<String, Boolean> questions;

  NumberedIds(World world, Courier courier, Supplier<NodeLife> arbiter, Optional<String> hostName) {
    this.world = world;
    this.courier = courier;
    this.arbiter = arbiter;
    this.questions = new OpenQuestions<>(world.loop(), MAX_WAIT, REPEAT);
    this.numbered = hostName.map(host -> Pattern.compile(Pattern.quote(host) + "-\\d{1,3}"));
    courier.receive(TOPIC, this::received);
  }

  /** Completes on the loop with whether this daemon may give out the ID. */
  CompletableFuture<Boolean> reserve(String ring, String id) {
    if (!isNumbered(id)) {
      return CompletableFuture.completedFuture(true);
    }
    String name = ring + "/" + id;
    CompletableFuture<Boolean> shared = answers.get(name);
    if (shared != null) {
      return shared;
    }
    CompletableFuture<Boolean> answer = new CompletableFuture<>();
    answers.put(name, answer);
    var _ =
        questions
            .ask(
                name,
                () -> send(arbiter.get(), RESERVE, name),
                (from, reserved) -> conclude(name, reserved))
            .thenAccept(isAnswered -> {
              if (!isAnswered) {
                LOG.log(
                    Level.INFO,
                    "{0} is given out without a reservation, because {1} hasn''t answered",
                    name,
                    arbiter.get().name());
                conclude(name, true);
              }
            });
    return answer;
  }

  /** The process has left, so the next one may have its ID at any daemon. */
  void free(String ring, String id) {
    if (isNumbered(id)) {
      send(arbiter.get(), FREE, ring + "/" + id);
    }
  }

  private boolean isNumbered(String id) {
    return numbered.filter(pattern -> pattern.matcher(id).matches()).isPresent();
  }

  private boolean conclude(String name, boolean reserved) {
    Optional.ofNullable(answers.remove(name)).ifPresent(answer -> answer.complete(reserved));
    return true;
  }

  private void send(NodeLife to, char kind, String name) {
    courier.send(to, TOPIC, (kind + name).getBytes(UTF_8));
  }

  private void received(NodeLife from, byte[] message) {
    if (message.length == 0 || message.length > MAX_MESSAGE) {
      LOG.log(Level.WARNING, "A message about an ID can''t be read. peer={0}", from.name());
      return;
    }
    String name = new String(message, 1, message.length - 1, UTF_8);
    switch ((char) message[0]) {
      case RESERVE -> send(from, decide(name, from.name()) ? YES : NO, name);
      case FREE ->
          reservations.computeIfPresent(
              name, (any, held) -> held.node.equals(from.name()) ? null : held);
      case YES -> questions.onAnswer(name, from, true);
      case NO -> questions.onAnswer(name, from, false);
      default -> LOG.log(Level.DEBUG, "{0} has sent a newer message about an ID", from.name());
    }
  }

  private boolean decide(String name, String node) {
    long now = world.nanoTime();
    Reservation held = reservations.get(name);
    if (held != null && !held.node.equals(node) && now - held.at < RESERVED_FOR.toNanos()) {
      return false;
    }
    reservations.put(name, new Reservation(node, now));
    return true;
  }
}
