package io.ringdaemon.gossip.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.job.JobRules;
import io.ringdaemon.job.JobTable;
import io.ringdaemon.proto.Job;
import io.ringdaemon.proto.JobRequest;
import io.ringdaemon.proto.JobRequest.Verb;
import io.ringdaemon.proto.JobResult;
import io.ringdaemon.proto.JobResult.Decision;
import io.ringdaemon.proto.JobRun;
import io.ringdaemon.table.SimStore;
import io.ringdaemon.table.internal.Seal;
import io.ringdaemon.time.LeaseTimes;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Jobs in etcd or Consul move from one value to entries, and back. A {@link Service} runs all the
 * time. All cron jobs are daily, so none may be granted twice, and the table must keep each run.
 */
final class JobMoveStories {
  static final List<Scenario> ALL =
      List.of(
          scenario("jobs-move-and-fold", JobMoveStories::moveAndFold),
          scenario("jobs-move-beside-a-daemon-without-gossip", JobMoveStories::withoutGossip),
          scenario("jobs-move-and-are-restored", JobMoveStories::restored),
          scenario("jobs-are-restored-and-services-wait", JobMoveStories::servicesWait),
          scenario("jobs-stay-while-a-host-reboots", JobMoveStories::hostReboots),
          scenario("jobs-move-and-a-lock-ends-early", JobMoveStories::lockEndsEarly));

  private static final String VALUE = SimNode.RING.name() + "/jobs";
  private static final Duration MINUTE = Duration.ofMinutes(1);

  private final Simulation sim;
  private final SimStore store;
  private final List<String> hosts;
  private final Service service;

  /** The holders that were granted each job. */
  private final Map<String, Set<String>> turns = new TreeMap<>();

  private int holders;

  private static Scenario scenario(String name, Consumer<JobMoveStories> story) {
    return new Scenario(name, 3, (sim, count) -> story.accept(new JobMoveStories(sim, count)));
  }

  /** Begins with daemons that know only the value, and more jobs than two transactions take. */
  private JobMoveStories(Simulation sim, int count) {
    this.sim = sim;
    this.store = new SimStore(sim.time());
    this.hosts = Simulation.names(count);
    this.service = new Service(sim, LeaseTimes.DEFAULT, Duration.ofSeconds(1));
    sim.store = store;
    sim.withOnlyValues.addAll(hosts);
    hosts.forEach(service::start);
    sim.runFor(Duration.ofSeconds(10));
    for (int i = 0; i < 130; i++) {
      askForTurn(anyHost(), "job-" + i);
      sim.runFor(Duration.ofMillis(20));
    }
    sim.runFor(Duration.ofSeconds(5));
  }

  private void moveAndFold() {
    askMeanwhile();
    upgrade();
    failDuringNextTransactions();
    check(true);
    assertThat(decide(Verb.FOLD, "all").getReason()).contains("still have jobs_as_entries");
    long written = store.bytesWritten;
    sim.runFor(Duration.ofSeconds(30));
    assertThat(store.bytesWritten).as("what a running service writes").isEqualTo(written);

    sim.withJobEntries.clear();
    hosts.forEach(this::restart);
    check(true);
    askMeanwhile();
    var _ =
        JobStories.submit(sim.node(anyHost()), request(Verb.FOLD, "all").build(), Duration.ZERO);
    failDuringNextTransactions();
    assertThat(decide(Verb.FOLD, "all").getDecision()).isEqualTo(Decision.GRANTED);
    check(false);
    int starts = service.starts();
    remove("job-1");
    sim.runFor(Duration.ofSeconds(20));
    assertThat(service.starts()).isEqualTo(starts);

    upgrade();
    check(true);
    assertThat(store.restores).isEmpty();
    assertThat(store.damages).isEmpty();
  }

  /** It returns before, during or after the move, and may have the lowest token. */
  private void withoutGossip() {
    String lone = anyHost();
    List<String> others = StoreStories.others(hosts.size(), lone);
    sim.node(lone).leave();
    sim.withJobEntries.addAll(others);
    sim.withOnlyValues.removeAll(others);
    others.forEach(this::restart);
    store.delay = node -> Duration.ofMillis(node.equals(lone) ? 2 : 100);
    sim.runUntil(MINUTE, "the copy begins", () -> store.transactions > 0);
    sim.runFor(Duration.ofMillis(sim.chance().nextInt(1_000)));
    service.start(lone);
    for (int i = 0; i < 20; i++) {
      String job = "late-" + i;
      hosts.forEach(host -> askForTurn(host, job));
      // Unlike a turn, a pause waits for no other host, so it meets the copy.
      repeat(lone, request(Verb.PAUSE, "job-" + i).build(), new CompletableFuture<>());
      sim.runFor(Duration.ofMillis(100));
    }
    store.delay = node -> Duration.ofMillis(2);
    sim.runFor(Duration.ofSeconds(20));
    restart(StoreStories.leader(sim));
    sim.runFor(MINUTE);
    if (isSealed()) {
      assertThat(sim.leading()).hasSize(1).doesNotContain(lone);
      assertThat(sim.node(others.get(0)).jobs().leftOut()).containsExactly(lone);
    }
    assertThat(service.host()).isPresent();
    upgrade();
    check(true);
    assertThat(sim.node(lone).jobs().table().jobs()).filteredOn(Job::getPaused).hasSize(20);
  }

  /**
   * The store goes back to before the move, is emptied, or loses only the seal. The option may be
   * gone by then.
   */
  private void restored() {
    var before = store.snapshot();
    upgrade();
    askMeanwhile();
    check(true);
    remove("job-1");
    decide(Verb.PAUSE, "job-2");
    if (sim.chance().nextBoolean()) {
      sim.withJobEntries.clear();
      hosts.forEach(this::restart);
    }
    sim.runFor(Duration.ofSeconds(30));
    switch (sim.chance().nextInt(4)) {
      case 0 -> store.restore(Map.of(), false);
      case 1 -> store.put(VALUE, Optional.empty());
      case 2 -> store.put(VALUE, Optional.of(before.get(VALUE).bytes()));
      default -> store.restore(before, sim.chance().nextBoolean());
    }
    if (sim.chance().nextBoolean()) {
      sim.running().forEach(SimNode::kill);
      sim.runFor(Duration.ofMillis(50));
      hosts.forEach(service::start);
    }
    askAgain();
    check(true);
    assertThat(store.restores).contains("jobs");
    assertThat(sim.node(anyHost()).jobs().table().job("job-2").getPaused()).isTrue();
  }

  /** The leader is cut off from all, and goes on renewing the service of its own host. */
  private void lockEndsEarly() {
    upgrade();
    check(true);
    String leader = StoreStories.leader(sim);
    List<String> others = StoreStories.others(hosts.size(), leader);
    others.forEach(host -> service.killHolder(host, Duration.ofSeconds(30)));
    sim.runFor(Duration.ofSeconds(35));
    assertThat(service.host()).contains(leader);
    sim.mesh().cutBetween(List.of(leader), others);
    sim.runFor(Duration.ofMillis(sim.chance().nextInt(8_000)));
    store.cut.add(leader);
    store.endLock();
    sim.runFor(Duration.ofSeconds(40));
    assertThat(service.host()).get().isIn(others);
  }

  /**
   * There are more services than a head lists as changed. They have ended, and take five minutes to
   * stop.
   */
  private void servicesWait() {
    upgrade();
    check(true);
    String leader = StoreStories.leader(sim);
    for (Verb verb : List.of(Verb.BEGIN, Verb.END)) {
      for (int i = 0; i < 70; i++) {
        var _ = askForService(leader, verb, "slow-" + i);
      }
      sim.runFor(Duration.ofSeconds(10));
    }

    store.restore(Map.of(), false);
    sim.runFor(Duration.ofSeconds(8));
    askForTurn(anyHost(), "after");
    decide(Verb.PAUSE, "slow-1");
    remove("slow-2");
    remove("slow-3");
    sim.runFor(Duration.ofSeconds(5));

    assertThat(turns.get("after")).hasSize(1);
    assertThat(sim.running())
        .allMatch(it ->
            it.jobs().servicesWaitUntil().isPresent()
                && it.jobs().table().job("slow-2").getRemoved());
    var waiting =
        Stream.of("slow-0", "slow-2", "unknown")
            .map(job -> askForService(anyHost(), Verb.BEGIN, job))
            .toList();
    restart(leader);
    sim.runFor(Duration.ofSeconds(290));
    assertThat(waiting).noneMatch(CompletableFuture::isDone);
    check(true);
    assertThat(waiting).allMatch(it -> it.isDone() && it.join().getDecision() == Decision.GRANTED);
    JobTable table = sim.node(anyHost()).jobs().table();
    assertThat(table.job("slow-1").getPaused()).isTrue();
    assertThat(table.entry("slow-3").orElseThrow().isTombstone()).isTrue();
    assertThat(store.damages).isEmpty();
  }

  private CompletableFuture<JobResult> askForService(String host, Verb verb, String job) {
    JobRequest.Builder request = request(verb, job);
    request
        .getRunBuilder()
        .setHolder("slow")
        .setLease(15_000)
        .setKillDelay(300_000)
        .setStopTime(315_000)
        .setState(verb == Verb.END ? JobRun.State.STOPPED : JobRun.State.RUNNING);
    return repeat(host, request.build(), new CompletableFuture<>()).toCompletableFuture();
  }

  /** The last host without the option leaves the ring. */
  private void hostReboots() {
    String lone = anyHost();
    List<String> others = StoreStories.others(hosts.size(), lone);
    sim.withJobEntries.addAll(others);
    sim.withOnlyValues.removeAll(others);
    others.forEach(this::restart);
    sim.runFor(MINUTE);

    sim.node(lone).leave();

    sim.runFor(Duration.ofMinutes(9));
    assertThat(isSealed()).isFalse();
    sim.runUntil(Duration.ofMinutes(2), "the jobs move", this::isSealed);
  }

  private void upgrade() {
    sim.withOnlyValues.clear();
    sim.withJobEntries.addAll(hosts);
    Scenarios.shuffled(sim, hosts).forEach(this::restart);
  }

  private void restart(String host) {
    sim.runFor(Duration.ofSeconds(4));
    sim.node(host).kill();
    sim.runFor(Duration.ofMillis(200));
    service.start(host);
  }

  /** The leader dies, loses its lock, or gets its answers too late. */
  private void failDuringNextTransactions() {
    int before = store.transactions;
    store.delay = node -> Duration.ofMillis(60);
    sim.runUntil(MINUTE, "a transaction", () -> store.transactions > before);
    sim.runFor(Duration.ofMillis(sim.chance().nextInt(500)));
    int fault = sim.chance().nextInt(3);
    sim.tell("fault %d after %d transactions".formatted(fault, store.transactions - before));
    switch (fault) {
      case 0 -> List.copyOf(sim.leading()).forEach(host -> sim.node(host).kill());
      case 1 -> store.endLock();
      default -> store.delay = node -> Duration.ofMillis(1_100);
    }
    sim.runFor(Duration.ofMillis(sim.chance().nextInt(500, 9_000)));
    store.delay = node -> Duration.ofMillis(2);
    hosts.stream().filter(host -> !sim.node(host).running()).forEach(service::start);
  }

  /** For the next half minute, all hosts ask for two new jobs a second. */
  private void askMeanwhile() {
    for (int i = 0; i < 60; i++) {
      String job = "new-" + holders++;
      hosts.forEach(host ->
          sim.at(Duration.ofMillis(sim.chance().nextInt(30_000)), () -> askForTurn(host, job)));
    }
  }

  private void askAgain() {
    List.copyOf(turns.keySet()).forEach(job -> askForTurn(anyHost(), job));
  }

  private void askForTurn(String host, String job) {
    JobRequest.Builder request = request(Verb.BEGIN, job).setEvery(Duration.ofDays(1).toMillis());
    request.getRunBuilder().setHolder("h" + holders++).setState(JobRun.State.BEGUN);
    turns.putIfAbsent(job, new TreeSet<>());
    repeat(host, request.build(), new CompletableFuture<>())
        .thenAccept(result -> {
          if (result.getDecision() == Decision.GRANTED) {
            turns.get(job).add(request.getRun().getHolder());
          }
        });
  }

  /** Asks until there is a decision, also across restarts of the daemon, as the libraries do. */
  private CompletionStage<JobResult> repeat(
      String host, JobRequest request, CompletableFuture<JobResult> decided) {
    if (!decided.isDone()) {
      if (sim.node(host).running()) {
        JobStories.submit(sim.node(host), request, Duration.ofSeconds(3))
            .thenAccept(result -> {
              if (result.getDecision() != Decision.WAIT) {
                decided.complete(result);
              }
            });
      }
      sim.at(Duration.ofSeconds(4), () -> repeat(host, request, decided));
    }
    return decided;
  }

  private JobResult decide(Verb verb, String job) {
    CompletableFuture<JobResult> decided = new CompletableFuture<>();
    repeat(anyHost(), request(verb, job).build(), decided);
    sim.runUntil(MINUTE, verb + " is decided", decided::isDone);
    return decided.join();
  }

  private void remove(String job) {
    assertThat(decide(Verb.REMOVE, job).getDecision()).isEqualTo(Decision.GRANTED);
    turns.remove(job);
  }

  private static JobRequest.Builder request(Verb verb, String job) {
    return JobRequest.newBuilder().setVerb(verb).setName(job);
  }

  private void check(boolean sealed) {
    sim.runFor(MINUTE);
    askAgain();
    sim.runFor(Duration.ofSeconds(10));
    assertThat(isSealed()).as("sealed").isEqualTo(sealed);
    assertThat(service.host()).isPresent();
    turns.forEach((job, granted) -> assertThat(granted).as("the runs of " + job).hasSize(1));
    for (SimNode node : sim.running()) {
      assertThat(
              node.jobs().table().jobs().stream()
                  .filter(job -> !JobRules.isService(job))
                  .collect(
                      Collectors.toMap(Job::getName, job -> Set.of(job.getRuns(0).getHolder()))))
          .as("the jobs at " + node)
          .containsExactlyInAnyOrderEntriesOf(turns);
    }
  }

  private boolean isSealed() {
    return Seal.matches(store.value(VALUE).bytes());
  }

  private String anyHost() {
    return hosts.get(sim.chance().nextInt(hosts.size()));
  }
}
