package io.ringdaemon.gossip.sim;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.ringdaemon.command.Result;
import io.ringdaemon.job.JobMember;
import io.ringdaemon.kv.InMemoryKvStore;
import io.ringdaemon.kv.Key;
import io.ringdaemon.lock.LockCommand;
import io.ringdaemon.lock.LockContext;
import io.ringdaemon.lock.LockMember;
import io.ringdaemon.lock.LockResult;
import io.ringdaemon.lock.LockTable;
import io.ringdaemon.lock.LockTableCodec;
import io.ringdaemon.lock.Operation;
import io.ringdaemon.lock.SavedLocks;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.proto.JobRequest;
import io.ringdaemon.proto.JobResult;
import io.ringdaemon.proto.JobResult.Decision;
import io.ringdaemon.proto.JobRun;
import io.ringdaemon.table.NoDisk;
import io.ringdaemon.table.TableStore;
import io.ringdaemon.time.LeaseTimes;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** The table under locks and jobs keeps what it has confirmed. */
final class TableStories {
  static final List<Scenario> ALL =
      List.of(
          new Scenario(
              "keys-outlive-their-leader",
              5,
              (sim, count) -> new TableStories(sim).keysOutliveTheirLeader(count)),
          new Scenario(
              "voter-forgets-a-begin",
              3,
              (sim, count) -> new TableStories(sim).voterForgets(count)),
          new Scenario(
              "jobs-before-the-last-voter",
              3,
              (sim, count) -> new TableStories(sim).beforeTheLastVoter(count)),
          new Scenario(
              "jobs-on-slow-disks", 3, (sim, count) -> new TableStories(sim).slowDisks(count)));

  private static final Duration MINUTE = Duration.ofMinutes(1);

  private final Simulation sim;
  private final Map<String, LockMember> locks = new HashMap<>();

  private int requests;

  private TableStories(Simulation sim) {
    this.sim = sim;
  }

  /** The leader dies while it creates a key. The key is created exactly once. */
  private void keysOutliveTheirLeader(int count) {
    List<String> names = Simulation.names(count);
    names.forEach(this::startWithLocks);
    for (int round = 0; round < 3; round++) {
      sim.runUntil(MINUTE, "settled", sim::settled);
      sim.runFor(Duration.ofSeconds(10));
      sim.runUntil(MINUTE, "a leader", () -> sim.agreedLeader().isPresent());
      String leader = sim.agreedLeader().orElseThrow();
      String key = "key-" + round;
      String asking = Scenarios.shuffled(sim, names).get(0);
      var first = create(asking, key);
      sim.runFor(Duration.ofMillis(sim.chance().nextInt(20)));
      sim.tell("kills " + leader);
      sim.node(leader).kill();
      sim.runUntil(MINUTE, "the next leader", () -> !sim.leading().isEmpty());
      var later =
          names.stream().filter(it -> !it.equals(leader)).map(it -> create(it, key)).toList();
      long created = later.stream().filter(this::succeeds).count();
      if (asking.equals(leader) && !first.isDone()) {
        assertThat(created).as("creations after one without an answer").isLessThan(2);
      } else {
        assertThat(created + (succeeds(first) ? 1 : 0)).as("creations").isEqualTo(1);
      }
      startWithLocks(leader);
    }
  }

  /** These locks aren't gossiped, because that would hide faults of the table's own messages. */
  private void startWithLocks(String name) {
    SimNode node = sim.start(name);
    var world = node.store().world();
    node.loop()
        .enter(() ->
            locks.put(
                name,
                new LockMember(
                    new LockContext(
                        world,
                        new TableStore.Gossiped(new InMemoryKvStore(world), node.store().courier()),
                        new Key<>("locks", LockTableCodec.INSTANCE),
                        new NodeLife(name, node.life()),
                        1 << 20,
                        new NoDisk<>(LockTable.EMPTY),
                        SavedLocks.NONE,
                        Optional.empty()),
                    node.member(),
                    node.gauges(),
                    step -> {})));
  }

  private CompletableFuture<Result<LockResult>> create(String host, String key) {
    var create = new Operation(Operation.Verb.CAS, key, ByteString.EMPTY, 0, 0, "");
    var command = new LockCommand.Transaction(List.of(create));
    return CompletableFuture.supplyAsync(
            () -> locks.get(host).submit(command, "test"), sim.node(host).loop())
        .thenCompose(answer -> answer);
  }

  private boolean succeeds(CompletableFuture<Result<LockResult>> answer) {
    sim.runUntil(MINUTE, "answered", answer::isDone);
    return answer.join().effect().orElseThrow().done();
  }

  /**
   * One voter is cut off while a job begins on another. Then that one is cut off instead, and the
   * third restarts after its disk was lost or full.
   */
  private void voterForgets(int count) {
    List<String> names = Simulation.names(count);
    sim.voters = names.subList(0, 3);
    List<String> roles = Scenarios.shuffled(sim, sim.voters);
    String host = roles.get(0);
    String forgetful = roles.get(1);
    String late = roles.get(2);
    names.forEach(name -> sim.start(name).jobs());
    sim.runUntil(MINUTE, "a leader", () -> sim.agreedLeader().isPresent());
    sim.runFor(Duration.ofSeconds(sim.chance().nextInt(2) * 5L)); // it may never get the table
    cutOffOnly(late, names);
    sim.runFor(Duration.ofSeconds(15));
    boolean full = sim.chance().nextBoolean();
    if (full) {
      sim.disk(forgetful).breakDown();
    }
    boolean begun = begin(host, "backup").equals(Optional.of(Decision.GRANTED));
    sim.tell("the job has begun: " + begun);
    sim.node(forgetful).kill();
    if (full) {
      sim.disk(forgetful).mend();
    } else {
      sim.disk(forgetful).lose();
    }
    cutOffOnly(host, names);
    for (int starts = 0; starts < 2; starts++) { // the second start finds files of the first
      sim.node(forgetful).kill();
      sim.runFor(Duration.ofSeconds(1));
      sim.start(forgetful).jobs();
      sim.runFor(Duration.ofSeconds(20));
      boolean again = begin(late, "backup").equals(Optional.of(Decision.GRANTED));
      assertThat(begun && again).as("the job has begun twice").isFalse();
      begun |= again;
    }
    sim.mesh().heal();
    sim.runFor(MINUTE);
    sim.node(host).kill();
    assertThat(begin(late, "other")).as("the voter has the table again").contains(Decision.GRANTED);
  }

  /** A new cluster runs jobs as soon as most voters are there, of which one is a witness. */
  private void beforeTheLastVoter(int count) {
    List<String> names = Simulation.names(count);
    sim.voters = names.subList(0, 3);
    sim.witnesses = Set.of(names.get(1));
    names.subList(0, 2).forEach(name -> sim.start(name).jobs());
    assertThat(begin(names.get(0), "backup")).contains(Decision.GRANTED);
    names.subList(2, count).forEach(name -> sim.start(name).jobs());
    sim.runFor(Duration.ofSeconds(20));
    names.forEach(name -> sim.node(name).kill());
    sim.runFor(Duration.ofSeconds(1));
    names.subList(1, count).forEach(name -> sim.start(name).jobs());
    assertThat(begin(names.get(2), "backup")).contains(Decision.REFUSED);
  }

  /** Each fsync takes a second. Jobs begin one after the other, and a service goes on meanwhile. */
  private void slowDisks(int count) {
    List<String> names = Simulation.names(count);
    sim.voters = names.subList(0, 3);
    var service = new Service(sim, LeaseTimes.DEFAULT, Duration.ZERO);
    names.forEach(name -> sim.disk(name).slow(Duration.ofSeconds(1)));
    names.forEach(service::start);
    sim.runUntil(MINUTE, "the service runs", () -> service.host().isPresent());
    sim.always(() -> assertThat(service.host()).isPresent());
    for (int job = 0; job < 10; job++) {
      assertThat(begin(names.get(job % count), "job-" + job)).contains(Decision.GRANTED);
    }
  }

  private void cutOffOnly(String name, List<String> names) {
    sim.tell("only " + name + " is cut off");
    sim.mesh().heal();
    sim.mesh().cutBetween(List.of(name), names.stream().filter(it -> !it.equals(name)).toList());
  }

  /** Asks for a daily job's turn. Empty if nobody has decided within 40 s. */
  private Optional<Decision> begin(String host, String job) {
    JobRequest request =
        JobRequest.newBuilder()
            .setName(job)
            .setEvery(Duration.ofDays(1).toMillis())
            .setRun(JobRun.newBuilder().setHolder("h" + ++requests).setState(JobRun.State.BEGUN))
            .build();
    CompletableFuture<JobResult> answer = new CompletableFuture<>();
    JobMember jobs = sim.node(host).jobs();
    sim.node(host).loop().execute(() -> jobs.submit(request, Duration.ofSeconds(40), answer));
    sim.runUntil(MINUTE, "answered", answer::isDone);
    return answer
        .handle((result, failure) -> Optional.ofNullable(result).map(JobResult::getDecision))
        .join();
  }
}
