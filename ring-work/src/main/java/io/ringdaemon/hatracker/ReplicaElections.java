package io.ringdaemon.hatracker;

import io.ringdaemon.collect.BoundedMap;
import io.ringdaemon.kv.Hashes;
import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.kv.ProtobufLimit;
import io.ringdaemon.kv.StoreTrouble;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.node.Courier;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.proto.HaAnswer;
import io.ringdaemon.proto.HaCandidacy;
import io.ringdaemon.proto.HaMessage;
import io.ringdaemon.proto.HaQuestion;
import io.ringdaemon.proto.HaSighting;
import io.ringdaemon.time.PeriodicTask;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Elects replicas in a store that gossips. Nothing is written while samples arrive. Before an
 * election a node asks the others when they last saw the elected replica, so it doesn't matter
 * which node a replica sends to.
 *
 * <pre>
 *   UNDECIDED ──question──▶ all peers ──answers, or no more questions──▶
 *     a peer knows a later election, or saw the elected replica  ──▶ nothing to do
 *     otherwise                                                  ──▶ elect, and gossip it
 * </pre>
 *
 * If nodes are about to elect different replicas, they tell each other, and all elect the one with
 * the smallest name. During a network partition each side elects for itself; afterwards the later
 * election wins.
 *
 * <p><b>Threading:</b> confined to the loop. <b>Bounds:</b> {@link #MAX_PENDING} elections at a
 * time.
 */
public final class ReplicaElections implements Elections {
  /** Clusters are spread over this many keys, so that an election doesn't copy all of them. */
  static final int KEYS = 64;

  private static final String TOPIC = "ha";
  private static final int MAX_PENDING = 10_000;
  private static final int MAX_LOST = 1_000;

  /** Messages with the longest names still fit into a message between nodes. */
  private static final int CLUSTERS_PER_QUESTION = 50;

  private static final int MAX_QUESTIONS = 5;

  /** Nodes that have answered before are asked until the mesh would know that they are dead. */
  private static final int MAX_REPEATED = 40;

  private static final Duration REPEAT = Duration.ofMillis(150);

  /** Elections that begin together share a question. */
  private static final Duration COLLECT = Duration.ofMillis(50);

  private static final long MAX_AGE_MILLIS = Duration.ofDays(365).toMillis();
  private static final Duration IDLE = Duration.ofMinutes(30);
  private static final Duration CLEAN_UP = Duration.ofMinutes(5);

  /**
   * How to reach the other nodes.
   *
   * @param reachable the nodes that answer, without this one
   * @param aloneAfter how long to wait after the start for a peer that knows the elections
   */
  public record Peers(
      Courier courier, Supplier<Collection<NodeLife>> reachable, Duration aloneAfter) {}

  private static final class Candidacy {
    private final String key;
    private final Arrival arrival;
    private final CompletableFuture<Void> decided = new CompletableFuture<>();
    private String replica;
    private String rival = "";
    private boolean isAnswered; // by all peers that take part

    private Candidacy(String key, String replica, Arrival arrival) {
      this.key = key;
      this.replica = replica;
      this.arrival = arrival;
    }

    /** The replica that all nodes choose that know of each other's candidates. */
    private String winner() {
      return rival.isEmpty() || replica.compareTo(rival) < 0 ? replica : rival;
    }
  }

  private final World world;
  private final KvStore store;
  private final HaTracker tracker;
  private final Peers peers;
  private final Listener listener;
  private final List<Key<ElectedReplicas>> keys;
  private final List<ElectedReplicas> values = new ArrayList<>();
  private final List<KvStore.Watch> watches = new ArrayList<>();
  private final Map<String, Candidacy> pending = new HashMap<>();
  private final List<Deque<Candidacy>> waiting = new ArrayList<>();
  private final Map<Long, Round> rounds = new HashMap<>();

  /**
   * Whether each peer answers questions, which it does if it has {@code ha} enabled. The others are
   * asked, but not waited for.
   */
  private final Map<NodeLife, Boolean> participants = new HashMap<>();

  private final Set<NodeLife> lost = Collections.newSetFromMap(BoundedMap.fifo(MAX_LOST));
  private final LongAdder elections;
  private final LongAdder malformed;
  private final PeriodicTask cleanUp;
  private long lastRound;
  private final CompletableFuture<Void> ready = new CompletableFuture<>();
  private Runnable onChange = () -> {};
  private boolean scheduled;
  private CompletableFuture<Boolean> refreshing = CompletableFuture.completedFuture(true);

  /**
   * Starts to follow elections and to answer other nodes.
   *
   * @param prefix begins the names of the keys in the store
   */
  public ReplicaElections(
      World world,
      KvStore store,
      String prefix,
      HaTracker tracker,
      Peers peers,
      Listener listener,
      Metrics metrics) {
    this.world = world;
    this.store = store;
    this.tracker = tracker;
    this.peers = peers;
    this.listener = listener;
    this.keys =
        IntStream.range(0, KEYS)
            .mapToObj(i -> new Key<>(prefix + i, ElectedReplicasCodec.INSTANCE))
            .toList();
    this.elections = counter(metrics);
    this.malformed =
        metrics.counter(
            "ring_daemon_ha_malformed_messages_total",
            "Messages about elected replicas that were dropped because they are not ours.");
    for (int i = 0; i < KEYS; i++) {
      int index = i;
      values.add(ElectedReplicas.EMPTY);
      waiting.add(new ArrayDeque<>());
      watches.add(store.watch(keys.get(i), now -> follow(index, now)));
    }
    peers.courier().receive(TOPIC, this::received);
    this.cleanUp = PeriodicTask.start(world, CLEAN_UP, 0.2, this::removeIdle);
    var _ = store.firstContact().thenRun(this::begin);
    world.loop().after(peers.aloneAfter(), this::begin);
  }

  static LongAdder counter(Metrics metrics) {
    return metrics.counter(
        "ring_daemon_ha_elections_total",
        "Elections of a Prometheus replica that this node carried out.");
  }

  /** Elections are kept on this node, too, so they are always available. */
  @Override
  public Optional<StoreTrouble> trouble() {
    return Optional.empty();
  }

  /** Stops following the store and answering other nodes. */
  @Override
  public void stop() {
    cleanUp.stop();
    watches.forEach(KvStore.Watch::cancel);
    peers.courier().stopReceiving(TOPIC);
    List.copyOf(pending.values()).forEach(this::finish);
  }

  /**
   * Lets elections survive a restart of all nodes. Otherwise a standby could be elected, and the
   * samples that the elected replica couldn't send meanwhile would be lost.
   *
   * @param saved merged once the elections of peers are known, which may be later ones
   * @param disk gets all elections from then on, after each change; it may read them on any thread
   */
  public void keep(ElectedReplicas saved, Consumer<Supplier<ElectedReplicas>> disk) {
    var _ =
        ready.thenRun(() -> {
          saved.entries().stream()
              .collect(Collectors.groupingBy(entry -> index(entry.id())))
              .forEach(this::restore);
          onChange = () -> disk.accept(snapshot());
          onChange.run();
        });
  }

  private void restore(int index, List<ElectedReplica> entries) {
    store.cas(keys.get(index), value -> value.merge(ElectedReplicas.of(entries)).value());
  }

  private Supplier<ElectedReplicas> snapshot() {
    List<ElectedReplicas> all = List.copyOf(values);
    return () -> ElectedReplicas.of(all.stream().flatMap(it -> it.entries().stream()).toList());
  }

  /** To be called when a node can't be reached any more. */
  public void lost(NodeLife peer) {
    // Once for each process, or one that comes and goes could prevent elections.
    if (participants.getOrDefault(peer, true) && lost.add(peer)) {
      tracker.lostNode(world.nanoTime());
    }
  }

  private void begin() {
    ready.complete(null);
    schedule();
  }

  private void follow(int index, ElectedReplicas now) {
    ElectedReplicas before = values.set(index, now);
    before
        .changeTo(now, world.now())
        .map(change ->
            tracker.update(change.entries(), world.nanoTime(), world.now().toEpochMilli()))
        .filter(changes -> !changes.isEmpty())
        .ifPresent(listener::changed);
    onChange.run();
  }

  /** Uses the low bits; anti-entropy sorts the entries of a key by the high ones. */
  private static int index(String key) {
    return (int) Hashes.mixed(key.hashCode()) & (KEYS - 1);
  }

  @Override
  public CompletionStage<Void> settle(
      String tenant, String cluster, String replica, Arrival arrival) {
    return settle(ClusterId.key(tenant, cluster), replica, arrival);
  }

  private CompletionStage<Void> settle(String key, String replica, Arrival arrival) {
    assert world.loop().inside() : "outside the loop";
    Candidacy known = pending.get(key);
    if (known != null) {
      known.replica = known.replica.isEmpty() ? replica : known.replica;
      return known.decided;
    }
    if (pending.size() >= MAX_PENDING) {
      return CompletableFuture.completedFuture(null);
    }
    Candidacy candidacy = new Candidacy(key, replica, arrival);
    pending.put(key, candidacy);
    waiting.get(index(key)).add(candidacy);
    schedule();
    return candidacy.decided;
  }

  /** Callers share the questions that are under way. */
  @Override
  public CompletionStage<Boolean> refresh() {
    if (refreshing.isDone()) {
      List<String> unconfirmed = tracker.unconfirmed(world.nanoTime());
      // They aren't pending, so they hold up no election.
      List<Candidacy> asked =
          unconfirmed.stream()
              .limit(MAX_PENDING)
              .map(key -> new Candidacy(key, "", new Arrival(world.nanoTime(), 0, 0)))
              .toList();
      boolean isWhole = ready.isDone() && asked.size() == unconfirmed.size();
      refreshing =
          CompletableFuture.allOf(
                  asked.stream().map(it -> it.decided).toArray(CompletableFuture<?>[]::new))
              .thenApply(done -> isWhole && asked.stream().allMatch(it -> it.isAnswered));
      asked.stream()
          .collect(
              Collectors.groupingBy(it -> index(it.key), Collectors.toCollection(ArrayDeque::new)))
          .forEach(this::startRounds);
    }
    return refreshing;
  }

  private void schedule() {
    if (ready.isDone() && !scheduled && !pending.isEmpty()) {
      scheduled = true;
      world.loop().after(COLLECT, this::startRounds);
    }
  }

  private void startRounds() {
    scheduled = false;
    for (int i = 0; i < KEYS; i++) {
      startRounds(i, waiting.get(i));
    }
  }

  private void startRounds(int index, Deque<Candidacy> queue) {
    while (!queue.isEmpty()) {
      List<Candidacy> some = new ArrayList<>();
      while (!queue.isEmpty() && some.size() < CLUSTERS_PER_QUESTION) {
        some.add(queue.remove());
      }
      Round round = new Round(++lastRound, index, some);
      rounds.put(round.number, round);
      round.ask();
    }
  }

  /** One question to all peers, about clusters of one key. */
  private final class Round {
    private final long number;
    private final int index;
    private final List<Candidacy> candidacies;
    private final byte[] question;
    private final Set<NodeLife> unanswered;
    private int questions;

    private Round(long number, int index, List<Candidacy> candidacies) {
      this.number = number;
      this.index = index;
      this.candidacies = candidacies;
      HaQuestion.Builder asked = HaQuestion.newBuilder().setNumber(number);
      for (Candidacy one : candidacies) {
        HaCandidacy.Builder entry =
            asked.addCandidaciesBuilder().setCluster(one.key).setReplica(one.replica);
        values
            .get(index)
            .entry(one.key)
            .ifPresent(known -> entry.setElected(ElectedReplicasCodec.toProto(known.desc())));
      }
      this.question = HaMessage.newBuilder().setQuestion(asked).build().toByteArray();
      this.unanswered = new HashSet<>(peers.reachable().get());
      participants.keySet().retainAll(unanswered);
    }

    private void ask() {
      if (!rounds.containsKey(number)) {
        return;
      }
      unanswered.retainAll(peers.reachable().get());
      if (questions == MAX_QUESTIONS) {
        unanswered.forEach(peer -> participants.putIfAbsent(peer, false));
      }
      if (questions == MAX_REPEATED) {
        end();
      } else if (questions == 0 || !endIfAnswered()) {
        questions++;
        unanswered.forEach(peer -> peers.courier().send(peer, TOPIC, question));
        if (!endIfAnswered()) {
          world.loop().after(REPEAT, this::ask);
        }
      }
    }

    private boolean endIfAnswered() {
      boolean answered =
          unanswered.stream().noneMatch(peer -> participants.getOrDefault(peer, true));
      if (answered) {
        end();
      }
      return answered;
    }

    private void answered(NodeLife peer) {
      if (unanswered.remove(peer)) {
        endIfAnswered();
      }
    }

    private void end() {
      rounds.remove(number);
      boolean all = unanswered.stream().noneMatch(peer -> participants.getOrDefault(peer, true));
      Map<String, Integer> added = new HashMap<>();
      List<Candidacy> due = new ArrayList<>();
      for (Candidacy one : candidacies) {
        one.isAnswered = all;
        if (one.replica.isEmpty()
            ? all && isIdle(one)
            : isVacant(one) && hasRoomFor(one.key, added)) {
          due.add(one);
        }
      }
      var _ =
          write(index, due)
              .whenComplete((done, failure) -> candidacies.forEach(ReplicaElections.this::finish));
    }
  }

  private void finish(Candidacy candidacy) {
    pending.remove(candidacy.key, candidacy);
    candidacy.decided.complete(null);
  }

  private boolean isVacant(Candidacy candidacy) {
    return tracker.isVacant(candidacy.key, candidacy.arrival);
  }

  /** Counts new clusters that are written together, by tenant. */
  private boolean hasRoomFor(String key, Map<String, Integer> added) {
    String tenant = ClusterId.parse(key).tenant();
    return tracker.election(key).isPresent()
        || tracker.hasRoomFor(tenant, added.merge(tenant, 1, Integer::sum));
  }

  private boolean isIdle(Candidacy candidacy) {
    HaTracker.Sighting last = tracker.sighting(candidacy.key, world.nanoTime());
    return last != null && world.nanoTime() - last.nanos() >= IDLE.toNanos();
  }

  private CompletionStage<?> write(int index, List<Candidacy> due) {
    if (due.isEmpty()) {
      return CompletableFuture.completedFuture(null);
    }
    Map<String, String> winners = new TreeMap<>();
    due.forEach(one -> winners.put(one.key, one.replica.isEmpty() ? "" : one.winner()));
    elections.add(winners.values().stream().filter(replica -> !replica.isEmpty()).count());
    return write(index, winners);
  }

  /** Elects replicas by the names of their clusters. An empty replica removes the cluster. */
  private CompletionStage<ElectedReplicas> write(int index, Map<String, String> replicas) {
    Instant now = world.now();
    return store.cas(
        keys.get(index),
        value -> {
          List<ElectedReplica> entries = new ArrayList<>();
          replicas.forEach((key, replica) -> entries.add(next(value, key, replica, now)));
          return value.merge(ElectedReplicas.of(entries)).value();
        });
  }

  private static ElectedReplica next(
      ElectedReplicas value, String key, String replica, Instant now) {
    long timestamp = value.timestampFor(key, now);
    @Nullable ReplicaDesc before =
        value
            .entry(key)
            .filter(entry -> !entry.isTombstone())
            .map(ElectedReplica::desc)
            .orElse(null);
    long changes =
        before == null ? 0 : before.electedChanges() + (before.replica().equals(replica) ? 0 : 1);
    ElectedReplica elected =
        ElectedReplica.elected(key, replica, timestamp, now.toEpochMilli(), changes);
    return replica.isEmpty() ? elected.tombstone(timestamp) : elected;
  }

  @Override
  public CompletionStage<Boolean> elect(ClusterId cluster, String replica) {
    return change(cluster.key(), replica);
  }

  @Override
  public CompletionStage<Boolean> forget(ClusterId cluster) {
    return change(cluster.key(), "");
  }

  private CompletionStage<Boolean> change(String key, String replica) {
    assert world.loop().inside() : "outside the loop";
    return tracker.election(key).isEmpty()
        ? CompletableFuture.completedFuture(false)
        : write(index(key), Map.of(key, replica)).thenApply(done -> true);
  }

  private void removeIdle() {
    tracker.memory(keys.stream().mapToLong(key -> store.get(key).memory()).sum());
    for (String key : tracker.idle(world.nanoTime(), IDLE)) {
      var _ = settle(key, "", new Arrival(world.nanoTime(), 0, 0));
    }
  }

  private void received(NodeLife from, byte[] bytes) {
    try {
      HaMessage message = ProtobufLimit.parse(bytes, HaMessage.getDefaultInstance());
      participants.put(from, true);
      switch (message.getKindCase()) {
        case QUESTION -> peers.courier().send(from, TOPIC, answer(message.getQuestion()));
        case ANSWER -> learn(from, message.getAnswer());
        case KIND_NOT_SET -> malformed.increment();
      }
    } catch (MalformedValueException refused) {
      malformed.increment();
    }
  }

  private byte[] answer(HaQuestion question) {
    HaAnswer.Builder answer = HaAnswer.newBuilder().setNumber(question.getNumber());
    List<ElectedReplica> newer = new ArrayList<>();
    for (int i = 0; i < Math.min(CLUSTERS_PER_QUESTION, question.getCandidaciesCount()); i++) {
      HaCandidacy asked = question.getCandidacies(i);
      String key = ElectedReplicasCodec.key(asked.getCluster());
      answer.addSightings(seen(key));
      values.get(index(key)).entry(key).filter(own -> isNewer(own, asked)).ifPresent(newer::add);
    }
    answer.setNewer(ElectedReplicasCodec.toProto(ElectedReplicas.of(newer)));
    return HaMessage.newBuilder().setAnswer(answer).build().toByteArray();
  }

  private static boolean isNewer(ElectedReplica own, HaCandidacy asked) {
    if (!asked.hasElected()) {
      return true;
    }
    var their = new ElectedReplica(own.id(), ElectedReplicasCodec.fromProto(asked.getElected()));
    return !their.join(own, Long.MAX_VALUE).equals(their);
  }

  private HaSighting seen(String key) {
    Candidacy own = pending.get(key);
    HaSighting.Builder seen =
        HaSighting.newBuilder().setCluster(key).setRival(own == null ? "" : own.replica);
    HaTracker.Sighting last = tracker.sighting(key, world.nanoTime());
    if (last != null) {
      seen.setReplica(last.replica())
          .setAgeMillis(Math.max(0, TimeUnit.NANOSECONDS.toMillis(world.nanoTime() - last.nanos())))
          .setNewestSampleMillis(last.newestSample());
    }
    long now = world.nanoTime();
    tracker
        .ownDelivery(key, now)
        .ifPresent(it ->
            seen.getDeliveryBuilder()
                .setAgeMillis(Math.max(0, TimeUnit.NANOSECONDS.toMillis(now - it.endedAt())))
                .setFailingMillis(it.failingFor().toMillis()));
    return seen.build();
  }

  private void learn(NodeLife from, HaAnswer answer) {
    Round round = rounds.get(answer.getNumber());
    if (round == null) {
      return; // late
    }
    for (HaSighting seen : answer.getSightingsList()) {
      String key = ElectedReplicasCodec.key(seen.getCluster());
      if (seen.getRival().length() > ClusterId.MAX_NAME) {
        throw new MalformedValueException("too long a name for a replica of " + key);
      }
    }
    ElectedReplicas newer =
        ElectedReplicasCodec.fromProto(answer.getNewer())
            .only(round.candidacies.stream().map(one -> one.key).toList());
    CompletionStage<?> merged =
        newer.entries().isEmpty()
            ? CompletableFuture.completedFuture(null)
            : store.cas(
                keys.get(round.index), value -> value.merge(newer, world.now()).merged().value());
    var _ =
        merged.whenComplete((done, failure) -> {
          answer.getSightingsList().forEach(this::learn);
          round.answered(from);
        });
  }

  private static Duration bounded(long millis) {
    return Duration.ofMillis(Math.clamp(millis, 0, MAX_AGE_MILLIS));
  }

  private void learn(HaSighting seen) {
    long now = world.nanoTime();
    long nanos = now - bounded(seen.getAgeMillis()).toNanos();
    if (seen.hasDelivery()) {
      tracker.attemptedElsewhere(
          seen.getCluster(),
          now - bounded(seen.getDelivery().getAgeMillis()).toNanos(),
          bounded(seen.getDelivery().getFailingMillis()),
          now);
    }
    if (!seen.getReplica().isEmpty()) {
      tracker.seenElsewhere(
          seen.getCluster(), seen.getReplica(), nanos, seen.getNewestSampleMillis());
    }
    Candidacy own = pending.get(seen.getCluster());
    String rival = seen.getRival();
    if (own != null && !rival.isEmpty()) {
      own.rival = own.rival.isEmpty() || rival.compareTo(own.rival) < 0 ? rival : own.rival;
    }
  }
}
