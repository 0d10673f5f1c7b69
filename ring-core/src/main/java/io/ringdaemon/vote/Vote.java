package io.ringdaemon.vote;

import io.ringdaemon.election.LeaderRecord;
import io.ringdaemon.election.LeaderRecord.Claim;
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
import java.util.HashSet;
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
 * late release would free a vote that counts. A candidate waits for voters that are saving its
 * epoch, because a new epoch would only need another write.
 *
 * <p>The list of voters can be {@linkplain #configure changed} while it runs. As in a restart, the
 * node then gives up the lead, and its voter keeps its last grant.
 *
 * <p><b>Guarantees:</b> {@link #heldUntil} is never in the future on two nodes, unless elapsed time
 * stood still on one of them.
 *
 * <p><b>Threading:</b> see {@link Majority}. <b>Bounds:</b> one timer, a few fields per voter.
 */
public final class Vote implements Majority {
  private static final long MILLI = 1_000_000;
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
    private Optional<NodeLife> heard = Optional.empty(); // the last node that answered
    private String name = ""; // of that node
    private long asked;
    private @Nullable Long unansweredSince;
    private String refusal = "";
    private VoteAnswer answer = VoteAnswer.getDefaultInstance(); // the last to arrive
    private long answered; // when the request of that answer was sent
  }

  /** {@code renews}: the voter still renews the leader's vote, but can't elect another. */
  private record Problem(String node, String text, boolean renews) {}

  private final World world;
  private final NodeLife self;
  private final int patience;
  private final VoteTiming timing;
  private final Function<String, Optional<NodeLife>> nodeAt;
  private final Courier courier;
  private final String topic;
  private final DurableVoter voter;
  private final Map<String, Contact> contacts = new TreeMap<>();
  private final Timeouts timeouts = new Timeouts();
  private volatile VoterList list; // in use
  private volatile long hash;
  private volatile VoterList configured;
  private @Nullable ListChange change; // while the two lists differ
  private volatile Optional<String> changeObstacle = Optional.empty();
  private volatile boolean elected; // a leader is known to have won with the list in use
  private long listUnprovenAt; // the last tick at which no such leader was known
  private Runnable listChanged = () -> {};
  private State state = State.IDLE;
  private Ballot ballot;
  private long highest; // of all epochs known, or asked for
  private long deadline; // of ASKING
  private long renewed; // in HOLDING: when the majority was last extended
  private @Nullable Long drainedSince;
  private CompletableFuture<Void> acquired = new CompletableFuture<>();
  private Runnable lost = () -> {};
  private Loop.Timer timer;
  private volatile List<Problem> problems = List.of();
  private volatile List<VoterStatus> statuses = List.of();
  private volatile Optional<String> advice = Optional.empty();

  /** Starts to vote, with a patience of 1. */
  public Vote(
      World world,
      String key,
      NodeLife self,
      VoterList list,
      Function<String, Optional<NodeLife>> nodeAt,
      Courier courier,
      VoteStore store) {
    this(world, key, self, list, 1, nodeAt, courier, store);
  }

  /**
   * Starts to vote.
   *
   * @param key of the ring
   * @param patience see {@link Majority#patience}; nodes may differ in it
   * @param nodeAt the reachable node at an address of the list
   */
  public Vote(
      World world,
      String key,
      NodeLife self,
      VoterList list,
      int patience,
      Function<String, Optional<NodeLife>> nodeAt,
      Courier courier,
      VoteStore store) {
    this.world = world;
    this.self = self;
    this.list = list;
    this.hash = list.hash();
    this.configured = list;
    this.listUnprovenAt = world.nanoTime();
    this.patience = patience;
    this.timing = VoteTiming.of(patience);
    this.nodeAt = nodeAt;
    this.courier = courier;
    this.topic = Courier.topic("vote", key);
    this.voter = new DurableVoter(world, list, store, timing.grant());
    this.ballot = new Ballot(0, list.majority(), world.nanoTime());
    list.addresses().forEach(address -> contacts.put(address, new Contact()));
    this.timer = world.loop().after(Duration.ofNanos(timing.renewal()), this::tick);
    courier.receive(topic, this::received);
    voter.load(this::use);
  }

  /** Sets the list to change to. {@link ListChange} decides when it is used. */
  public void configure(VoterList next) {
    if (next.equals(configured)) {
      return;
    }
    configured = next;
    if (voter.hasStarted()) {
      planChange();
    } else {
      use(next); // the voter will compare it with its disk
    }
    tick();
  }

  /**
   * Uses the configured list at once, if most voters don't vote for this node. There can be two
   * leaders if they still run elsewhere. Returns whether the configured list is in use now.
   */
  public boolean forceChange() {
    voter.force();
    if (change != null && obstacle().isPresent()) {
      use(configured);
      tick();
    }
    return change == null;
  }

  private void planChange() {
    change = configured.equals(list) ? null : new ListChange(list, configured);
    changeObstacle = change == null ? Optional.empty() : Optional.of(ListChange.NO_ANSWERS);
  }

  private void continueChange() {
    long now = world.nanoTime();
    if (!elected) {
      listUnprovenAt = now;
    }
    if (change != null) {
      boolean proven = elected && now - listUnprovenAt >= ListChange.STEP_PAUSE.toNanos();
      changeObstacle = change.obstacle(proven, nodeAt, now);
      if (changeObstacle.isEmpty()) {
        use(configured);
      }
    }
  }

  /** No vote that was given for the old list counts for the new one. */
  private void use(VoterList next) {
    if (state == State.HOLDING) {
      lose();
    }
    begin(state == State.IDLE ? State.IDLE : State.QUESTIONING, 0);
    list = next;
    hash = next.hash();
    elected = false;
    listUnprovenAt = world.nanoTime();
    ballot = new Ballot(0, next.majority(), world.nanoTime());
    contacts.keySet().retainAll(next.addresses());
    for (String address : next.addresses()) {
      Contact contact = contacts.computeIfAbsent(address, any -> new Contact());
      contact.node = Optional.empty(); // so that it is asked with the next tick
      contact.refusal = "";
    }
    voter.use(next);
    planChange();
    updateProblems();
    listChanged.run();
  }

  /** The list in the configuration. Any thread. */
  public VoterList configured() {
    return configured;
  }

  /** The list that this node votes with. Any thread. */
  public VoterList inUse() {
    return list;
  }

  /** Whether a leader is known to have been elected with the list in use. Any thread. */
  public boolean hasElected() {
    return elected;
  }

  @Override
  public Optional<String> changeObstacle() {
    return changeObstacle;
  }

  @Override
  public void onListChange(Runnable listener) {
    listChanged = listener;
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
    long now = world.nanoTime();
    if (state == State.HOLDING && (!ballot.isWon(now) || now - renewed > timing.validity() / 2)) {
      timeouts.add(now);
    }
    if (ballot.epoch() > 0) {
      contacts.keySet().forEach(address -> send(address, VoteRequest.Kind.RELEASE));
    }
    state = next;
    ballot = new Ballot(epoch, list.majority(), now);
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
    continueChange();
    long now = world.nanoTime();
    if (state == State.HOLDING && !ballot.isWon(now)) {
      lose();
    } else if (state == State.ASKING && now - deadline > 0) {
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
          boolean idle = state == State.IDLE && drainedSince == null && change == null;
          if (!idle || !answers || now - contact.asked >= IDLE_INTERVAL) {
            contact.node = node;
            contact.asked = now;
            contact.unansweredSince = Objects.requireNonNullElse(contact.unansweredSince, now);
            send(address, ballot.epoch() == 0 ? VoteRequest.Kind.QUESTION : VoteRequest.Kind.ASK);
          }
        });
    if (change != null) {
      change.added().forEach(address -> send(address, VoteRequest.Kind.QUESTION));
    }
    boolean urgent =
        (state == State.QUESTIONING || state == State.ASKING)
            && ballot.age(now) < 2 * timing.grant();
    long pause = urgent ? Math.min(MAX_RETRY, MIN_RETRY + ballot.age(now) / 2) : timing.renewal();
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
        .setElected(elected)
        .setVoter(address);
    nodeAt
        .apply(address)
        .ifPresent(node -> courier.send(node, topic, message.build().toByteArray()));
  }

  private void received(NodeLife from, byte[] bytes) {
    VoteMessage message = ProtobufLimit.parse(bytes, VoteMessage.getDefaultInstance());
    VoteRequest request = message.getRequest();
    if (message.hasAnswer()) {
      if (request.getLife() == self.life() && request.getList() == hash) {
        onAnswer(from, request, message.getAnswer());
      }
      return;
    }
    elected |= request.getList() == hash && request.getElected();
    Consumer<VoteAnswer.Builder> reply =
        answer -> {
          answer
              .setStarting(voter.isStarting())
              .setDrained(drainedSince != null)
              .setTimeouts(timeouts.recent(world.nanoTime()))
              .setConfigured(configured.hash())
              .setElected(elected ? hash : 0);
          courier.send(from, topic, message.toBuilder().setAnswer(answer).build().toByteArray());
        };
    if (request.getList() != hash || ownAddress().equals(request.getVoter())) {
      voter.onRequest(from, request, reply);
    } else {
      reply.accept(
          VoteAnswer.newBuilder()
              .setProblem("is listed twice, or finds another address for this name"));
    }
  }

  /** Whether the list in use names this node. */
  public boolean isVoter() {
    return !ownAddress().isEmpty();
  }

  /** A node has one vote, even if the list names it twice. */
  private String ownAddress() {
    return list.addresses().stream()
        .filter(address -> nodeAt.apply(address).equals(Optional.of(self)))
        .findFirst()
        .orElse("");
  }

  private void onAnswer(NodeLife from, VoteRequest request, VoteAnswer answer) {
    elected |= answer.getElected() == hash;
    if (change != null && nodeAt.apply(request.getVoter()).equals(Optional.of(from))) {
      change.onAnswer(request.getVoter(), answer, request.getSent());
    }
    Contact contact = contacts.get(request.getVoter());
    if (contact != null && contact.node.equals(Optional.of(from))) {
      contact.heard = Optional.of(from);
      contact.name = from.name();
      count(contact, request, answer);
    }
  }

  private void count(Contact contact, VoteRequest request, VoteAnswer answer) {
    contact.unansweredSince = null;
    contact.answer = answer;
    contact.answered = request.getSent();
    contact.refusal =
        Math.max(highest, answer.getHighest()) > DateLimit.seconds(world.now())
            ? "would need an epoch more than a day ahead of this node's clock"
            : Printable.text(answer.getProblem(), MAX_PROBLEM, '?');
    updateProblems();
    if (!contact.refusal.isEmpty()) {
      return;
    }
    exceed(answer.getHighest());
    long wonUntil = ballot.wonUntil();
    ballot.count(request, answer);
    if (ballot.wonUntil() != wonUntil) {
      renewed = world.nanoTime();
    }
    if (answer.getSaving() && request.getEpoch() == ballot.epoch()) {
      setDeadline();
    }
    boolean outbid = answer.getHighest() > ballot.epoch();
    boolean won = ballot.isWon(world.nanoTime());
    if (state == State.QUESTIONING && won) {
      highest = Math.max(highest, world.now().getEpochSecond()) + 1;
      setDeadline();
      begin(State.ASKING, highest);
      tick();
    } else if (state == State.ASKING && outbid) {
      begin(State.QUESTIONING, 0);
    } else if (state == State.ASKING && won) {
      state = State.HOLDING;
      elected = true;
      acquired.complete(null);
    } else if (state == State.HOLDING && outbid) {
      lose();
    }
  }

  /** It is random, so that candidates that split the votes don't meet again. */
  private void setDeadline() {
    deadline = world.nanoTime() + world.chance().nextLong(timing.renewal(), 3 * timing.renewal());
  }

  private void updateProblems() {
    List<Problem> found = new ArrayList<>();
    List<VoterStatus> all = new ArrayList<>();
    contacts.forEach(
        (address, contact) -> {
          boolean silent =
              contact.unansweredSince != null
                  && world.nanoTime() - contact.unansweredSince
                      >= VoteTiming.validityOf(contact.answer);
          String refusal = silent ? silence(contact) : contact.refusal;
          String problem =
              refusal.isEmpty()
                  ? Printable.text(contact.answer.getWarning(), MAX_PROBLEM, '?')
                  : refusal;
          if (!problem.isEmpty()) {
            String who =
                contact.name.isEmpty() || contact.name.equals(address)
                    ? address
                    : contact.name + " at " + address;
            found.add(new Problem(contact.name, who + " " + problem, refusal.isEmpty()));
          }
          all.add(new VoterStatus(address, contact.name, problem));
        });
    problems = List.copyOf(found);
    statuses = List.copyOf(all);
    long ofOthers =
        contacts.values().stream()
            .filter(this::isOtherNode)
            .mapToLong(contact -> contact.answer.getTimeouts())
            .sum();
    advice = Timeouts.advice(timeouts.recent(world.nanoTime()) + ofOthers, patience);
  }

  /** A daemon without voters in its configuration ignores requests. */
  private static String silence(Contact contact) {
    if (contact.node.isEmpty()) {
      return "doesn't answer (no reachable node advertises this address)";
    }
    return contact.node.equals(contact.heard)
        ? "doesn't answer"
        : "is in the cluster, but doesn't vote yet (it needs the same leader_election.voters)";
  }

  private boolean isOtherNode(Contact contact) {
    return contact.node.filter(node -> !node.equals(self)).isPresent();
  }

  @Override
  public void drain(boolean on) {
    drainedSince = on ? Objects.requireNonNullElse(drainedSince, world.nanoTime()) : null;
  }

  /**
   * Only answers to requests since this node was drained count. So of two nodes that are drained at
   * the same time, at least one knows of the other.
   */
  @Override
  public Departure departure(Set<String> leaving) {
    List<String> warnings = new ArrayList<>();
    Set<String> missing = new HashSet<>();
    for (Problem problem : problems) {
      if (!problem.node.equals(self.name())) {
        missing.add(problem.node);
        warnings.add(problem.text);
      }
    }
    List<String> going = new ArrayList<>();
    int staying = 0;
    int undecided = 0;
    for (Map.Entry<String, Contact> entry : contacts.entrySet()) {
      Contact contact = entry.getValue();
      if (entry.getKey().equals(ownAddress()) || missing.contains(contact.name)) {
        continue;
      }
      if (drainedSince == null || contact.name.isEmpty() || contact.answered - drainedSince < 0) {
        undecided++;
      } else if (contact.answer.getDrained() || leaving.contains(contact.name)) {
        going.add(entry.getKey() + " is drained or restarting");
      } else if (contact.answer.getStarting()) {
        undecided++;
      } else {
        staying++;
      }
    }
    boolean safe = ownAddress().isEmpty() || staying >= needed();
    boolean waits = !safe && staying + undecided >= needed();
    if (!safe && !waits) {
      warnings.addAll(going);
      warnings.add("has too few without this host. Leave it on");
    }
    return new Departure(waits, warnings);
  }

  @Override
  public int patience() {
    return patience;
  }

  @Override
  public Optional<String> advice() {
    return advice;
  }

  @Override
  public void exceed(long epoch) {
    highest = Math.max(highest, epoch);
  }

  @Override
  public void onRecord(LeaderRecord record) {
    record
        .claim()
        .filter(Claim::released)
        .ifPresent(claim -> voter.release(claim.epoch(), new NodeLife(claim.node(), claim.life())));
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
  public int size() {
    return list.addresses().size();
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
  public List<VoterStatus> statuses() {
    return statuses;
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
    List<String> now = problems.stream().filter(it -> !it.renews).map(Problem::text).toList();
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
