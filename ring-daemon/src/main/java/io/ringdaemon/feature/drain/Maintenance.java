package io.ringdaemon.feature.drain;

import io.ringdaemon.daemon.disk.CheckedLines;
import io.ringdaemon.daemon.node.Gossip;
import io.ringdaemon.daemon.node.NodeContext;
import io.ringdaemon.daemon.runtime.RingRuntime;
import io.ringdaemon.election.Majority;
import io.ringdaemon.feature.drain.Absences.State;
import io.ringdaemon.gossip.mesh.Mesh;
import io.ringdaemon.gossip.mesh.Peer;
import io.ringdaemon.gossip.mesh.PeerState;
import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Keeps the {@link Absences} beside the ring that has the jobs, and on this daemon's disk. Lets
 * this host take the maintenance, which only one host has at a time.
 *
 * <p>A host first writes its own entry, and then reads those of the others, both at its witnesses:
 * the store, a majority of the voters, or else the first running daemons by name. Two hosts have a
 * witness in common, so at least one of them sees the other, and gives way. Without voters or a
 * store, the sides of a split have different witnesses.
 *
 * <p><b>Threading:</b> confined to the loop, except {@link #known}.
 */
final class Maintenance {
  private static final int WITNESSES_WITHOUT_VOTERS = 5;

  private final World world;
  private final NodeLife self;
  private final Mesh mesh;
  private final RingRuntime ring;
  private final KvStore store;
  private final Key<Absences> key;
  private final CheckedLines file;
  private final NumberedQuestions questions;
  private volatile Absences known;

  /** {@code saved}: what {@code file} has. */
  Maintenance(
      NodeContext node, Gossip gossip, RingRuntime ring, CheckedLines file, Absences saved) {
    this.world = node.clusterWorld();
    this.self = node.self();
    this.mesh = gossip.mesh();
    this.ring = ring;
    this.store = ring.store().store();
    this.key = new Key<>(ring.store().key() + "/maintenance", Absences.CODEC);
    this.file = file;
    this.known = saved;
    this.questions =
        new NumberedQuestions(node.world(), gossip.store().courier(), "maintenance", this::witness);
    if (isGossiped() && !saved.isEmpty()) {
      var _ = merge(saved);
    }
    store.watch(
        key,
        value -> {
          if (!value.equals(known) && !(isGossiped() && value.isEmpty())) {
            known = value;
            var _ = save();
          }
        });
  }

  /** Any thread. */
  Absences known() {
    return known;
  }

  private boolean isGossiped() {
    return ring.store().gossip().isPresent();
  }

  /** Also tests the disk. */
  CompletionStage<Void> save() {
    return file.write(known.lines());
  }

  private CompletionStage<Absences> merge(Absences other) {
    return store.cas(key, held -> held.merge(other.corrected(world.now())).value());
  }

  private CompletionStage<byte[]> witness(byte[] question) {
    return merge(Absences.CODEC.decode(question))
        .thenCompose(merged -> {
          known = store.get(key);
          return save();
        })
        .thenApply(done -> Absences.CODEC.encode(known));
  }

  CompletionStage<Absences> write(String host, State state, Duration length) {
    return store.cas(key, held -> held.with(host, state, world.now(), length));
  }

  /** Ends the host's claim or maintenance. Completes with whether it had one. */
  CompletionStage<Boolean> end(String host) {
    Absences.Entry entry = store.get(key).byHost().get(host);
    return entry == null || entry.state() == State.ENDED
        ? CompletableFuture.completedFuture(false)
        : write(host, State.ENDED, Duration.ZERO).thenApply(done -> true);
  }

  /** Ends the entry of a host that has left one other behind, once a later host has joined. */
  void endOutdated() {
    known
        .in(State.LEFT_ONE)
        .forEach((host, left) -> {
          if (mesh.peers().stream()
              .anyMatch(it -> it.state().reachable() && it.id().life() > left.toEpochMilli())) {
            var _ = end(host);
          }
        });
  }

  /** This host leaves for good. */
  CompletionStage<Absences> retire() {
    long others =
        mesh.peers().stream()
            .filter(it -> it.state() != PeerState.LEFT)
            .map(it -> it.id().name())
            .distinct()
            .count();
    return announce(others == 1 ? State.LEFT_ONE : State.ENDED, Duration.ZERO);
  }

  /** The other hosts that have the maintenance, or ask for it. */
  List<String> rivals(Absences seen, State state) {
    return seen.in(state).entrySet().stream()
        .filter(it -> state != State.CLAIMED || it.getValue().isAfter(world.now()))
        .map(Map.Entry::getKey)
        .filter(it -> !it.equals(self.name()))
        .toList();
  }

  /**
   * Writes this host's entry. Completes with all entries, as the witnesses had them afterwards.
   * Fails if too few have saved it.
   */
  CompletionStage<Absences> announce(State state, Duration length) {
    CompletionStage<Absences> written = write(self.name(), state, length);
    return isGossiped() ? written.thenCompose(this::askWitnesses) : written;
  }

  private CompletionStage<Absences> askWitnesses(Absences own) {
    List<NodeLife> running =
        Stream.concat(
                Stream.of(mesh.self()), mesh.peers().stream().filter(it -> it.state().reachable()))
            .map(Peer::id)
            .filter(it -> !Mesh.isOtherProgram(it))
            .sorted()
            .toList();
    Optional<Majority> votes = ring.member().majority();
    List<NodeLife> witnesses =
        votes
            .map(Majority::voters)
            .orElse(running.stream().limit(WITNESSES_WITHOUT_VOTERS).toList());
    Set<String> names = witnesses.stream().map(NodeLife::name).collect(Collectors.toSet());
    int needed = votes.map(Majority::needed).orElse(witnesses.size());
    // The only voter needs a second copy too.
    Stream<NodeLife> another = running.stream().filter(it -> !it.equals(self)).limit(1);
    Predicate<Set<String>> enough =
        answered ->
            answered.stream().filter(names::contains).count() >= needed
                && answered.stream().anyMatch(it -> !it.equals(self.name()));
    return questions
        .ask(
            Stream.concat(witnesses.stream(), another).distinct().toList(),
            Absences.CODEC.encode(own),
            Absences.CODEC::decode,
            enough)
        .thenCompose(answers ->
            enough.test(answers.keySet())
                ? merge(
                    answers.values().stream().reduce(own, (one, other) -> one.merge(other).value()))
                : CompletableFuture.failedFuture(
                    new IllegalStateException("too few hosts have answered, or their disks fail")));
  }
}
