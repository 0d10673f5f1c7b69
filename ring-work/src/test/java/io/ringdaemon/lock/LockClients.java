package io.ringdaemon.lock;

import com.google.protobuf.ByteString;
import io.ringdaemon.command.Result;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Clients that create sessions, and acquire and release a few keys at random. Fails if two of them
 * hold a key at once: each new holder must have a larger {@code LockIndex}, and a session that lost
 * a key must have ended.
 */
public final class LockClients {
  private static final int KEYS = 3;
  private static final Duration TTL = Duration.ofSeconds(10);

  /** Sends a command to the node of a client. */
  public interface Node extends Function<LockCommand, CompletionStage<Result<LockResult>>> {}

  private record Grant(String session, long lockIndex, long answered) {}

  private static final class Client {
    private String session = "";
    private boolean busy;
  }

  private final List<Client> clients = new ArrayList<>();
  private final RandomGenerator chance;
  private final LongSupplier clock;
  private final Consumer<String> log;
  private final boolean repeatsAreRecognized;

  /** The latest grant of each key. */
  private final Map<String, Grant> latest = new HashMap<>();

  /** The session that holds a key, unless its client wanted to release it. */
  private final Map<String, String> holders = new HashMap<>();

  /** When others had the keys of sessions that must therefore have ended. */
  private final Map<String, Long> ended = new HashMap<>();

  private int grants;
  private int sessions;
  private @Nullable AssertionError violation; // thrown later, because futures keep what is thrown

  /**
   * @param clock tells the nanoseconds that have passed
   * @param log receives each answer
   * @param repeatsAreRecognized whether a release that fails proves that the session has lost the
   *     key
   */
  public LockClients(
      int number,
      RandomGenerator chance,
      LongSupplier clock,
      Consumer<String> log,
      boolean repeatsAreRecognized) {
    this.chance = chance;
    this.clock = clock;
    this.log = log;
    this.repeatsAreRecognized = repeatsAreRecognized;
    for (int i = 0; i < number; i++) {
      clients.add(new Client());
    }
  }

  /** How many times a key was acquired. Fails if it should not have been. */
  public int grants() {
    checkHistory();
    return grants;
  }

  private void checkHistory() {
    if (violation != null) {
      throw violation;
    }
  }

  /** The client's node was killed, so no answer will come. */
  public void restarted(int number) {
    Client client = clients.get(number);
    if (client.busy) {
      client.busy = false;
      client.session = "";
    }
  }

  /**
   * Has a client do something, unless it still waits for an answer.
   *
   * @param name of the node that its sessions depend on; empty if they don't
   */
  public void act(int number, String name, Node node) {
    checkHistory();
    Client client = clients.get(number);
    if (client.busy) {
      return;
    }
    String session = client.session;
    String key = "key-" + chance.nextInt(KEYS);
    if (session.isEmpty()) {
      String id = "session-" + sessions++;
      Session created =
          new Session("", name, Duration.ofSeconds(1), false, TTL, !name.isEmpty(), 0, 0);
      ask(client, node, new LockCommand.CreateSession(id, created), done -> client.session = id);
      return;
    }
    long asked = clock.getAsLong();
    switch (chance.nextInt(10)) {
      case 0 -> {
        client.session = "";
        holders.values().removeIf(session::equals);
        ask(client, node, new LockCommand.DestroySession(session), result -> {});
      }
      case 1, 2, 3, 4 ->
          ask(
              client,
              node,
              new LockCommand.RenewSession(session),
              result -> {
                if (result.done()) {
                  lives(session, asked);
                } else {
                  client.session = "";
                }
              });
      case 5, 6 -> {
        if (holders.remove(key, session)) {
          ask(
              client,
              node,
              one(Operation.Verb.UNLOCK, key, session),
              result -> {
                if (!result.done() && repeatsAreRecognized) {
                  ended.putIfAbsent(session, clock.getAsLong());
                }
              });
        }
      }
      default ->
          ask(
              client,
              node,
              one(Operation.Verb.LOCK, key, session),
              result -> {
                if (result.done()) {
                  LockEntry entry = result.results().get(0);
                  long lockIndex = ((LockedKey) entry.content()).lockIndex();
                  granted(key, new Grant(session, lockIndex, clock.getAsLong()), asked);
                } else if (result.failures().get(0).invalid()) {
                  client.session = "";
                }
              });
    }
  }

  private static LockCommand one(Operation.Verb verb, String key, String session) {
    return new LockCommand.Transaction(
        List.of(new Operation(verb, key, ByteString.copyFromUtf8(session), 0, 0, session)));
  }

  private void ask(Client client, Node node, LockCommand command, Consumer<LockResult> then) {
    client.busy = true;
    var _ =
        node.apply(command)
            .whenComplete((result, failure) -> {
              client.busy = false;
              boolean done = failure == null && result.outcome() == Result.Outcome.DONE;
              log.accept(command + ": " + (done ? result.effect() : "?"));
              if (done) {
                then.accept(result.effect().orElseThrow());
              } else if (command instanceof LockCommand.Transaction) {
                client.session = ""; // a late release would surprise its next lock
              }
            });
  }

  private void granted(String key, Grant next, long asked) {
    grants++;
    lives(next.session, asked);
    Grant before = latest.getOrDefault(key, new Grant("", 0, 0));
    boolean same = next.session.equals(before.session);
    boolean falls = next.lockIndex < before.lockIndex;
    if ((falls && before.answered < asked) || (!same && next.lockIndex == before.lockIndex)) {
      violated(key + " was granted to " + before + ", then to " + next);
    } else if (falls) { // an answer that took longer than the session lived
      ended.putIfAbsent(next.session, next.answered);
    } else {
      latest.put(key, next);
      String loser = holders.put(key, next.session);
      if (loser != null && !loser.equals(next.session)) {
        ended.putIfAbsent(loser, next.answered);
      }
    }
  }

  private void lives(String session, long asked) {
    Long end = ended.get(session);
    if (end != null && end < asked) {
      violated(session + " lost a key, but lives");
    }
  }

  private void violated(String how) {
    log.accept(how);
    violation = violation == null ? new AssertionError(how) : violation;
  }
}
