package io.ringdaemon.gossip.sim;

import static io.ringdaemon.gossip.sim.VotedCluster.MINUTE;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.ringdaemon.lock.LockCommand;
import io.ringdaemon.lock.LockMember;
import io.ringdaemon.lock.Operation;
import io.ringdaemon.pool.PoolKind;
import io.ringdaemon.proto.JobRequest;
import io.ringdaemon.proto.JobResult;
import io.ringdaemon.proto.JobRun;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * One wrong clock stops nothing for longer than it is wrong, and no epoch goes back. A job, a pool,
 * an election and locks are at work. The seed chooses the cluster, the host and the error.
 */
final class WrongClockStories {
  static final List<Scenario> ALL =
      List.of(
          story("one-clock-jumps", WrongClockStories::jumps),
          story("one-clock-jumps-a-little", WrongClockStories::jumpsALittle),
          story("one-clock-jumps-in-steps", WrongClockStories::jumpsInSteps),
          story("one-clock-wrong-at-a-restart", WrongClockStories::restart),
          story("one-clock-wrong-after-a-blackout", WrongClockStories::blackout),
          story("one-clock-resumes", WrongClockStories::resumes),
          story("all-clocks-corrected-in-turn", WrongClockStories::correctedInTurn),
          story("all-clocks-were-ahead", WrongClockStories::allWereAhead));

  private static final Duration YEAR = Duration.ofDays(365);
  private static final Duration PERIOD = Duration.ofSeconds(20);

  private enum Cluster {
    TWO_HOSTS(2, 2),
    ONE_OF_TWO_HOSTS(2, 1),
    THREE_VOTERS(3, 3),
    TWO_OF_THREE_VOTERS(3, 2);

    private final int hosts;
    private final int running;

    Cluster(int hosts, int running) {
      this.hosts = hosts;
      this.running = running;
    }
  }

  private final Simulation sim;
  private final SimPool pool;
  private final SimPool election;
  private final Map<String, LockMember> locks = new HashMap<>();
  private final Map<SimPool, SimPool.SimWorker> workers = new HashMap<>();
  private final Map<String, Long> epochs = new HashMap<>(); // the latest of each kind of work
  private List<String> hosts = List.of();
  private List<String> running = List.of();
  private String wrong = ""; // the host whose clock the story sets

  private WrongClockStories(Simulation sim) {
    this.sim = sim;
    this.pool = new SimPool(sim);
    this.election = new SimPool(sim, PoolKind.ELECTION);
  }

  private static Scenario story(String name, Consumer<WrongClockStories> story) {
    return new Scenario(name, 3, (sim, count) -> story.accept(new WrongClockStories(sim)));
  }

  private void jumps() {
    begin(Cluster.values());
    for (int round = 0; round < 2; round++) {
      setClock(wrong, largeError());
      allWorks();
      onlyTheWrongHostIsTold();
    }
    end();
  }

  /** Such a clock is used, so it dates epochs and turns. */
  private void jumpsALittle() {
    begin(Cluster.values());
    for (int round = 0; round < 2; round++) {
      setClock(wrong, Duration.ofMinutes(any(List.of(8, -8, 660, -660))));
      allWorks();
    }
    end();
  }

  private void jumpsInSteps() {
    begin(Cluster.values());
    int hours = any(List.of(10, -10));
    for (int step = 1; step <= 3; step++) {
      setClock(wrong, Duration.ofHours((long) step * hours));
      allWorks();
      if (step > 1) {
        onlyTheWrongHostIsTold();
      }
    }
    end();
  }

  private void restart() {
    begin(Cluster.values());
    setClock(wrong, largeError());
    sim.runFor(Duration.ofSeconds(5));
    sim.node(wrong).kill();
    start(wrong);
    allWorks();
    onlyTheWrongHostIsTold();
    if (sim.chance().nextBoolean()) {
      sim.node(wrong).kill();
      setClock(wrong, Duration.ZERO);
      start(wrong);
    }
    end();
  }

  /** A host that is alone can't tell a clock that is ahead from a long blackout. */
  private void blackout() {
    begin(Cluster.values());
    List<String> off = sim.chance().nextBoolean() ? running : List.of(wrong);
    off.forEach(host -> sim.node(host).kill());
    sim.runFor(PERIOD);
    setClock(wrong, running.size() == 1 ? largeError().abs().negated() : largeError());
    Scenarios.shuffled(sim, off).forEach(this::start);
    allWorks();
    onlyTheWrongHostIsTold();
    end();
  }

  /**
   * A virtual machine sleeps while days pass for the others. Its clock is set when it wakes up, or
   * later.
   */
  private void resumes() {
    begin(Cluster.THREE_VOTERS);
    Duration days = Duration.ofDays(3);
    SimNode sleeper = sim.node(wrong);
    sleeper.suspend(MINUTE.multipliedBy(2));
    sim.runFor(PERIOD);
    running.stream().skip(1).forEach(host -> setClock(host, days));
    allWorks();
    boolean setAtOnce = sim.chance().nextBoolean();
    setClock(wrong, setAtOnce ? days : Duration.ZERO);
    sim.node(running.get(1)).kill();
    running = List.of(wrong, running.get(2));
    sim.runUntil(MINUTE.multipliedBy(2), "it wakes up", () -> !sleeper.loop().frozen());
    allWorks();
    if (!setAtOnce) {
      onlyTheWrongHostIsTold();
    }
    endAt(days);
  }

  /** All clocks were a year behind. */
  private void correctedInTurn() {
    begin(Cluster.TWO_HOSTS, Cluster.THREE_VOTERS, Cluster.TWO_OF_THREE_VOTERS);
    for (String host : running) {
      setClock(host, YEAR);
      allWorks();
    }
    endAt(YEAR);
  }

  /** Nothing can keep the epochs then, so somebody must be told. */
  private void allWereAhead() {
    begin(Cluster.TWO_HOSTS, Cluster.THREE_VOTERS);
    running.forEach(host -> setClock(host, YEAR));
    allWorks();
    pool.exclusive = false;
    election.exclusive = false;
    running.forEach(host -> setClock(host, Duration.ZERO));
    sim.runFor(MINUTE);
    for (String host : running) {
      assertThat(warnings(host)).anyMatch(it -> it.contains("Epochs will fall"));
    }
  }

  private void begin(Cluster... choices) {
    Cluster cluster = any(List.of(choices));
    sim.tell("the cluster is " + cluster);
    sim.voters = cluster.hosts == 3 ? Simulation.names(3) : List.of();
    hosts = Scenarios.shuffled(sim, Simulation.names(cluster.hosts));
    running = hosts.subList(0, cluster.running);
    wrong = running.get(0);
    hosts.forEach(this::start);
    sim.runUntil(MINUTE, "settled", sim::settled);
    sim.runFor(PERIOD);
    PoolStories.list(sim, pool, 1);
    hosts.stream().skip(cluster.running).forEach(host -> sim.node(host).kill());
    allWorks();
  }

  private void end() {
    endAt(Duration.ZERO);
  }

  /** All clocks are set to the same time, and the host that was down returns. */
  private void endAt(Duration skew) {
    hosts.forEach(host -> setClock(host, skew));
    allWorks();
    hosts.stream().filter(host -> !running.contains(host)).forEach(this::start);
    running = hosts;
    allWorks();
    sim.endsWell();
    hosts.forEach(host -> assertThat(warnings(host)).noneMatch(it -> it.contains("clock")));
  }

  private void start(String host) {
    SimNode node = pool.startDaemon(host);
    node.pools(PoolKind.ELECTION);
    node.jobs();
    node.loop()
        .enter(() -> {
          var strong = node.member().majority().map(any -> node.strongLocks(true));
          locks.put(host, node.locks(strong, step -> {}));
        });
  }

  private <T> T any(List<T> choices) {
    return choices.get(sim.chance().nextInt(choices.size()));
  }

  private Duration largeError() {
    Duration almostADay = Duration.ofDays(1).minusSeconds(10);
    return any(List.of(almostADay, Duration.ofDays(2), YEAR, YEAR.multipliedBy(55)))
        .multipliedBy(any(List.of(1, -1)));
  }

  private void setClock(String host, Duration skew) {
    sim.tell("the clock of " + host + " is off by " + skew);
    sim.node(host).skew(skew);
  }

  private List<String> warnings(String host) {
    SimNode node = sim.node(host);
    return Stream.concat(node.member().alerts().stream(), node.store().clockWarnings().stream())
        .toList();
  }

  private void onlyTheWrongHostIsTold() {
    assertThat(running)
        .filteredOn(host -> warnings(host).stream().anyMatch(it -> it.contains("Set the clock")))
        .containsExactly(wrong);
  }

  /** Soon each kind of work is granted anew, with a higher epoch. */
  private void allWorks() {
    sim.runFor(PERIOD.multipliedBy(2));
    String host = any(running.stream().filter(it -> !sim.node(it).loop().frozen()).toList());
    sim.runUntil(PERIOD, "a leader", () -> sim.agreedLeader().isPresent());
    long epoch = sim.node(host).leadership().epoch();
    assertThat(epochs.merge("leader", epoch, Math::max)).as("the leader's epoch").isEqualTo(epoch);
    rises("job", runJob(host));
    rises("lock", writeKey(host));
    rises("pool", work(pool, host));
    rises("election", work(election, host));
  }

  private void rises(String work, long epoch) {
    assertThat(epoch).as("the epoch of the " + work).isGreaterThan(epochs.getOrDefault(work, 0L));
    epochs.put(work, epoch);
  }

  private long runJob(String host) {
    var run = JobRun.newBuilder().setHolder("h" + sim.time().nanoTime());
    var request =
        JobRequest.newBuilder()
            .setName("cron")
            .setEvery(PERIOD.toMillis())
            .setRun(run.setState(JobRun.State.BEGUN));
    JobResult result =
        await(JobStories.submit(sim.node(host), request.build(), PERIOD).toCompletableFuture());
    assertThat(result.getDecision()).as(result.getReason()).isEqualTo(JobResult.Decision.GRANTED);
    return result.getJob().getRuns(0).getEpoch();
  }

  private long writeKey(String host) {
    var set =
        new Operation(Operation.Verb.SET, "k", ByteString.EMPTY, sim.time().nanoTime(), 0, "");
    var command = new LockCommand.Transaction(List.of(set));
    var answer =
        CompletableFuture.supplyAsync(
            () -> locks.get(host).submit(command, "test"), sim.node(host).loop());
    return await(answer.thenCompose(it -> it)).effect().orElseThrow().results().get(0).index();
  }

  /** The worker takes over from the last one, and works through the next fault. */
  private long work(SimPool of, String host) {
    Optional.ofNullable(workers.get(of)).ifPresent(SimPool.SimWorker::leave);
    SimPool.SimWorker worker = of.hire("w" + sim.time().nanoTime(), host);
    workers.put(of, worker);
    sim.runUntil(PERIOD, "a new worker works", () -> !worker.items().isEmpty());
    return of.epoch(worker.items().get(0));
  }

  private <T> T await(CompletableFuture<T> answer) {
    sim.runUntil(MINUTE, "an answer", answer::isDone);
    return answer.join();
  }
}
