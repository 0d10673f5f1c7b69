package io.ringdaemon.gossip.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.proto.PoolEdit;
import io.ringdaemon.proto.PoolRequest;
import io.ringdaemon.proto.PoolResult;
import io.ringdaemon.vote.Stamp;
import io.ringdaemon.vote.StampedList;
import io.ringdaemon.vote.Vote;
import io.ringdaemon.vote.VoterChange;
import io.ringdaemon.vote.VoterChange.Progress;
import io.ringdaemon.vote.VoterChange.Status;
import io.ringdaemon.vote.VoterList;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;

/**
 * Hosts whose voters are changed, each with its own configuration, and a pool to which items are
 * added.
 *
 * <p>A list is <i>electable</i> if some host has it, and most of its voters would accept it after a
 * restart. <b>Invariants</b>, unless force was used or a disk was lost: all majorities of electable
 * lists overlap, and each of them has every confirmed item on a disk.
 */
final class VotedCluster {
  static final Duration MINUTE = Duration.ofMinutes(1);
  private static final Duration POLL = Duration.ofMillis(500);

  final List<String> names;
  final SimPool pool;
  final Set<String> confirmed = new TreeSet<>();
  boolean checked = true;
  private final Simulation sim;
  private final List<String> first;
  private final Map<String, List<String>> files = new HashMap<>();
  private int items;

  /** A running {@code ring-daemon voters}. */
  final class Command {
    Progress progress = Progress.waiting("");
    boolean interrupted;

    private void poll(String host, VoterChange change, boolean force) {
      if (interrupted || progress.status() == Status.DONE) {
        return;
      }
      SimNode node = sim.node(host);
      node.loop()
          .execute(() ->
              progress =
                  node.member().majority().isPresent()
                      ? vote(node).changes().request(change, force)
                      : node.firstVoters().request(change));
      sim.at(POLL, () -> poll(host, change, force));
    }

    void awaitDone() {
      sim.runUntil(MINUTE, "the change is done", () -> progress.status() == Status.DONE);
    }

    /** Lets it try for longer than force waits. */
    void assertRefused(String reason) {
      sim.runFor(Duration.ofSeconds(20));
      interrupted = true;
      assertThat(progress.status()).as(progress.reason()).isEqualTo(Status.REFUSED);
      assertThat(progress.reason()).contains(reason);
    }
  }

  /** Starts the hosts, of which the first ones are voters, and creates the pool. */
  VotedCluster(Simulation sim, int count, int voters) {
    this.sim = sim;
    this.names = Simulation.names(count);
    this.first = names.subList(0, voters);
    this.pool = new SimPool(sim);
    names.forEach(this::start);
    sim.runUntil(MINUTE, "a leader", () -> sim.agreedLeader().isPresent());
    sim.runFor(Duration.ofSeconds(5));
    assertThat(await(pool.list(names.get(0), List.of("first")))).isTrue();
    sim.always(this::check);
  }

  static Vote vote(SimNode node) {
    return (Vote) node.member().majority().orElseThrow();
  }

  /** The hosts with these numbers. */
  List<String> hosts(int... numbers) {
    return Arrays.stream(numbers).mapToObj(names::get).toList();
  }

  SimNode node(int number) {
    return sim.node(names.get(number));
  }

  List<String> file(String host) {
    return files.getOrDefault(host, first);
  }

  SimNode start(String host) {
    sim.voters = file(host);
    SimNode node = pool.startDaemon(host);
    node.jobs();
    return node;
  }

  void restart(String host) {
    sim.node(host).kill();
    sim.runFor(Duration.ofMillis(50));
    start(host);
  }

  /** Writes a host's configuration, and reloads it if the daemon runs. */
  void edit(String host, List<String> voters) {
    files.put(host, List.copyOf(voters));
    SimNode node = sim.node(host);
    node.loop().execute(() -> vote(node).configure(new VoterList(file(host))));
  }

  Command change(String host, List<String> remove, List<String> add) {
    return command(host, remove, add, false);
  }

  Command force(String host, List<String> remove) {
    return command(host, remove, List.of(), true);
  }

  private Command command(String host, List<String> remove, List<String> add, boolean force) {
    sim.tell("%s removes %s and adds %s%s".formatted(host, remove, add, force ? " by force" : ""));
    Command command = new Command();
    command.poll(host, new VoterChange(new VoterList(add), new VoterList(remove)), force);
    return command;
  }

  boolean allUse(List<String> voters) {
    return sim.running().stream()
        .allMatch(node ->
            node.member().majority().isPresent()
                && vote(node).inUse().equals(new VoterList(voters)));
  }

  void awaitAllUse(List<String> voters) {
    sim.runUntil(
        MINUTE, "all use " + voters, () -> allUse(voters) && sim.agreedLeader().isPresent());
  }

  CompletableFuture<PoolResult> addItem(String host) {
    String item = "item-" + items++;
    var edit = PoolEdit.newBuilder().setVerb(PoolEdit.Verb.ADD).addItems(item);
    return pool.submit(host, PoolRequest.newBuilder().setEdit(edit))
        .whenComplete((result, failure) -> {
          if (result.getDecision() == PoolResult.Decision.DONE) {
            confirmed.add(item);
          }
        });
  }

  /** Whether a change of the pool is confirmed within a few seconds. */
  boolean await(CompletableFuture<PoolResult> answer) {
    sim.runFor(Duration.ofSeconds(5));
    return answer.isDone() && answer.join().getDecision() == PoolResult.Decision.DONE;
  }

  /** The pool can be changed again, and then has all confirmed items on every running host. */
  void assertNothingIsLost() {
    for (int attempt = 0; !await(addItem(sim.running().get(0).name())); attempt++) {
      assertThat(attempt).as("attempts to change the pool").isLessThan(20);
    }
    sim.runUntil(
        MINUTE,
        "all have the confirmed items",
        () ->
            sim.running().stream()
                .allMatch(node ->
                    Set.copyOf(node.pools().table().pool(SimPool.POOL).items())
                        .containsAll(confirmed)));
  }

  private Optional<StampedList> onDisk(String host) {
    return sim.disk(host).vote().map(saved -> new StampedList(saved.voters(), saved.stamp()));
  }

  private boolean isElectable(StampedList list) {
    return list.voters().addresses().stream()
            .map(voter -> onDisk(voter).map(StampedList::stamp).orElse(Stamp.CONFIGURED))
            .filter(stamp -> stamp.compareTo(list.stamp()) <= 0)
            .count()
        >= list.voters().majority();
  }

  private void check() {
    if (!checked) {
      return;
    }
    Set<StampedList> lists = new LinkedHashSet<>();
    names.forEach(host -> onDisk(host).ifPresent(lists::add));
    sim.running().forEach(node -> lists.add(vote(node).stamped()));
    lists.removeIf(list -> !isElectable(list));
    for (StampedList list : lists) {
      for (StampedList other : lists) {
        if (!list.voters().isOneStepFrom(other.voters())) {
          throw new AssertionError("two leaders are possible, with " + list + " and " + other);
        }
      }
      long lacking =
          list.voters().addresses().stream()
              .filter(voter -> !Set.copyOf(sim.disk(voter).items()).containsAll(confirmed))
              .count();
      if (lacking >= list.voters().majority() && !confirmed.isEmpty()) {
        confirmed.forEach(item -> checkStored(list, item));
      }
    }
  }

  private void checkStored(StampedList list, String item) {
    List<String> lacking =
        list.voters().addresses().stream()
            .filter(voter -> !sim.disk(voter).items().contains(item))
            .toList();
    if (lacking.size() >= list.voters().majority()) {
      throw new AssertionError(lacking + " lack " + item + ", and are a majority of " + list);
    }
  }
}
