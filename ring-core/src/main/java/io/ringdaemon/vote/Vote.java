package io.ringdaemon.vote;

import io.ringdaemon.election.Majority;
import io.ringdaemon.election.Obstacle;
import io.ringdaemon.kv.DateLimit;
import io.ringdaemon.kv.ProtobufLimit;
import io.ringdaemon.node.Courier;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.proto.VoteAnswer;
import io.ringdaemon.proto.VoteMessage;
import io.ringdaemon.proto.VoteRequest;
import io.ringdaemon.text.Printable;
import io.ringdaemon.time.Loop;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * One node's part in the votes of a ring: it asks the voters, and answers if it is one of them.
 *
 * <pre>
 *   IDLE ──acquire──▶ QUESTIONING ──most would grant──▶ ASKING ──most granted──▶ HOLDING
 *     ▲                    ▲         (a new epoch)        │                        │
 *     │                    └─ not in time, or outbid ─────┘                        │
 *     └─────────────────────── released, expired or outbid ────────────────────────┘
 * </pre>
 *
 * A question stores nothing, so a node that was cut off doesn't depose the leader when it returns.
 * An idle node asks it too, less often, to know which voters answer. No epoch is asked for twice: a
 * late release would free a vote that counts.
 *
 * <p><b>Guarantees:</b> {@link #heldUntil} is never in the future on two nodes, unless elapsed time
 * stood still on one of them.
 *
 * <p><b>Threading:</b> see {@link Majority}. <b>Bounds:</b> one timer, a few fields per voter.
 */
public final class Vote implements Majority {
  private static final long MILLI = 1_000_000;
  private static final VoteTiming TIMING = VoteTiming.STANDARD;
  private static final long IDLE_INTERVAL = 5_000 * MILLI;
  private static final long MIN_RETRY = 10 * MILLI;
  private static final long MAX_RETRY = 100 * MILLI;
  private static final int MAX_PROBLEM = 300;

  private enum State {
    IDLE,
    QUESTIONING,
    ASKING,
    HOLDING
  }

  /** What this node knows about a voter. */
  private static final class Contact {
    private Optional<NodeLife> node = Optional.empty();
    private String name = ""; // of the last node that answered
    private long asked;
    private @Nullable Long unansweredSince;
    private String refusal = "";
  }

  private record Problem(String node, String text) {}

  private final World world;
  private final NodeLife self;
  private final VoterList list;
  private final long hash;
  private final Function<String, Optional<NodeLife>> nodeAt;
  private final Courier courier;
  private final String topic;
  private final DurableVoter voter;
  private final Map<String, Contact> contacts = new TreeMap<>();
  private State state = State.IDLE;
  private Ballot ballot;
  private long highest; // of all epochs known, or asked for
  private long
      timeout; // in ASKING; random, so that candidates that split the votes don't meet again
  private CompletableFuture<Void> acquired = new CompletableFuture<>();
  private Runnable lost = () -> {};
  private Loop.Timer timer;
  private volatile List<Problem> problems = List.of();

  /**
   * Starts to vote.
   *
   * @param key of the ring
   * @param nodeAt the reachable node at an address of the list
   */
  public Vote(
      World world,
      String key,
      NodeLife self,
      VoterList list,
      Function<String, Optional<NodeLife>> nodeAt,
      Courier courier,
      VoteStore store) {
    this.world = world;
    this.self = self;
    this.list = list;
    this.hash = list.hash();
    this.nodeAt = nodeAt;
    this.courier = courier;
    this.topic = Courier.topic("vote", key);
    this.voter = new DurableVoter(world, list, store);
    this.ballot = new Ballot(0, list.majority(), world.nanoTime());
    list.addresses().forEach(address -> contacts.put(address, new Contact()));
    this.timer = world.loop().after(Duration.ofNanos(TIMING.renewal()), this::tick);
    courier.receive(topic, this::received);
  }

  @Override
  public CompletionStage<Void> acquire(Runnable onLost) {
    release();
    lost = onLost;
    acquired = new CompletableFuture<>();
    begin(State.QUESTIONING, 0);
    tick();
    return acquired;
  }

  @Override
  public CompletionStage<Void> release() {
    begin(State.IDLE, 0);
    acquired.completeExceptionally(new CancellationException("released"));
    return CompletableFuture.completedFuture(null);
  }

  /** Gives back the votes of the last ballot, and begins the next. */
  private void begin(State next, long epoch) {
    if (ballot.epoch() > 0) {
      contacts.keySet().forEach(address -> send(address, VoteRequest.Kind.RELEASE));
    }
    state = next;
    ballot = new Ballot(epoch, list.majority(), world.nanoTime());
  }

  /** The election must stop saying that this node leads before the votes go back. */
  private void lose() {
    Ballot ended = ballot;
    lost.run();
    if (ballot == ended) {
      begin(State.IDLE, 0);
    }
  }

  private void tick() {
    long now = world.nanoTime();
    if (state == State.HOLDING && !ballot.isWon(now)) {
      lose();
    } else if (state == State.ASKING && ballot.age(now) > timeout) {
      begin(State.QUESTIONING, 0);
    }
    updateProblems();
    contacts.forEach(
        (address, contact) -> {
          Optional<NodeLife> node = nodeAt.apply(address);
          boolean answers =
              node.isPresent()
                  && node.equals(contact.node)
                  && contact.unansweredSince == null
                  && contact.refusal.isEmpty();
          if (state != State.IDLE || !answers || now - contact.asked >= IDLE_INTERVAL) {
            contact.node = node;
            contact.asked = now;
            contact.unansweredSince = Objects.requireNonNullElse(contact.unansweredSince, now);
            send(address, ballot.epoch() == 0 ? VoteRequest.Kind.QUESTION : VoteRequest.Kind.ASK);
          }
        });
    boolean urgent =
        (state == State.QUESTIONING || state == State.ASKING)
            && ballot.age(now) < 2 * TIMING.grant();
    long pause = urgent ? Math.min(MAX_RETRY, MIN_RETRY + ballot.age(now) / 2) : TIMING.renewal();
    timer.cancel();
    timer = world.loop().after(Duration.ofNanos(pause), this::tick);
  }

  private void send(String address, VoteRequest.Kind kind) {
    VoteMessage.Builder message = VoteMessage.newBuilder();
    message
        .getRequestBuilder()
        .setKind(kind)
        .setEpoch(ballot.epoch())
        .setLife(self.life())
        .setSent(world.nanoTime())
        .setList(hash)
        .setVoter(address);
    nodeAt
        .apply(address)
        .ifPresent(node -> courier.send(node, topic, message.build().toByteArray()));
  }

  private void received(NodeLife from, byte[] bytes) {
    VoteMessage message = ProtobufLimit.parse(bytes, VoteMessage.getDefaultInstance());
    VoteRequest request = message.getRequest();
    if (message.hasAnswer()) {
      Contact contact = contacts.get(request.getVoter());
      if (contact != null
          && request.getLife() == self.life()
          && contact.node.equals(Optional.of(from))) {
        contact.name = from.name();
        onAnswer(contact, request, message.getAnswer());
      }
      return;
    }
    Consumer<VoteAnswer.Builder> reply =
        answer ->
            courier.send(from, topic, message.toBuilder().setAnswer(answer).build().toByteArray());
    if (request.getList() != hash || ownAddress().equals(request.getVoter())) {
      voter.onRequest(from, request, reply);
    } else {
      reply.accept(
          VoteAnswer.newBuilder()
              .setProblem("is listed twice, or finds another address for this name"));
    }
  }

  /** A node has one vote, even if the list names it twice. */
  private String ownAddress() {
    return list.addresses().stream()
        .filter(address -> nodeAt.apply(address).equals(Optional.of(self)))
        .findFirst()
        .orElse("");
  }

  private void onAnswer(Contact contact, VoteRequest request, VoteAnswer answer) {
    contact.unansweredSince = null;
    contact.refusal =
        Math.max(highest, answer.getHighest()) > DateLimit.seconds(world.now())
            ? "would need an epoch more than a day ahead of this node's clock"
            : Printable.text(answer.getProblem(), MAX_PROBLEM, '?');
    updateProblems();
    if (!contact.refusal.isEmpty()) {
      return;
    }
    exceed(answer.getHighest());
    ballot.count(request, answer);
    boolean outbid = answer.getHighest() > ballot.epoch();
    boolean won = ballot.isWon(world.nanoTime());
    if (state == State.QUESTIONING && won) {
      highest = Math.max(highest, world.now().getEpochSecond()) + 1;
      timeout = world.chance().nextLong(TIMING.renewal(), 3 * TIMING.renewal());
      begin(State.ASKING, highest);
      tick();
    } else if (state == State.ASKING && outbid) {
      begin(State.QUESTIONING, 0);
    } else if (state == State.ASKING && won) {
      state = State.HOLDING;
      acquired.complete(null);
    } else if (state == State.HOLDING && outbid) {
      lose();
    }
  }

  private void updateProblems() {
    List<Problem> found = new ArrayList<>();
    contacts.forEach(
        (address, contact) -> {
          if (contact.unansweredSince != null
              && world.nanoTime() - contact.unansweredSince >= TIMING.validity()) {
            found.add(
                new Problem(
                    contact.name,
                    address
                        + (contact.node.isEmpty()
                            ? " doesn't answer (no reachable node advertises this address)"
                            : " doesn't answer")));
          } else if (!contact.refusal.isEmpty()) {
            found.add(new Problem(contact.name, address + " " + contact.refusal));
          }
        });
    problems = List.copyOf(found);
  }

  @Override
  public void exceed(long epoch) {
    highest = Math.max(highest, epoch);
  }

  @Override
  public long heldUntil() {
    return state == State.HOLDING ? ballot.wonUntil() : world.nanoTime();
  }

  @Override
  public long epoch() {
    return ballot.epoch();
  }

  @Override
  public boolean follows(long earlier) {
    return state == State.HOLDING && ballot.follows(earlier);
  }

  @Override
  public long list() {
    return hash;
  }

  @Override
  public int needed() {
    return list.majority();
  }

  @Override
  public List<NodeLife> voters() {
    return list.addresses().stream()
        .flatMap(address -> nodeAt.apply(address).stream())
        .distinct()
        .toList();
  }

  @Override
  public List<String> problems() {
    return problems.stream().map(Problem::text).toList();
  }

  @Override
  public List<String> problemsExcept(Set<String> nodes) {
    return obstacle().isPresent()
        ? problems()
        : problems.stream().filter(it -> !nodes.contains(it.node)).map(Problem::text).toList();
  }

  @Override
  public Optional<Obstacle> obstacle() {
    List<String> now = problems();
    int voters = list.addresses().size();
    return voters - now.size() >= needed()
        ? Optional.empty()
        : Optional.of(
            new Obstacle(
                Obstacle.Kind.NO_MAJORITY,
                "needs %d of %d voters, but %s"
                    .formatted(needed(), voters, String.join("; ", now))));
  }

  @Override
  public void stop() {
    timer.cancel();
    voter.stop();
    courier.stopReceiving(topic);
  }
}
