package io.ringdaemon.gossip.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.job.JobEntry;
import io.ringdaemon.job.JobMember;
import io.ringdaemon.job.JobTable;
import io.ringdaemon.pool.Pool;
import io.ringdaemon.proto.Job;
import io.ringdaemon.proto.JobRequest;
import io.ringdaemon.proto.JobRequest.Verb;
import io.ringdaemon.proto.JobResult;
import io.ringdaemon.proto.JobRun;
import io.ringdaemon.proto.PoolEdit;
import io.ringdaemon.proto.PoolRequest;
import io.ringdaemon.proto.PoolResult;
import io.ringdaemon.table.TableDisk;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * What was confirmed stays, or somebody is told: with bad disks, old files and any order of starts.
 */
final class DiskStories {
  static final List<Scenario> ALL =
      List.of(
          story("damaged-files", 3, DiskStories::damagedFiles),
          story("full-disks", 3, DiskStories::fullDisks),
          story("two-wiped-voters", 3, DiskStories::twoWipedVoters),
          story("overaged-tables", 3, DiskStories::overagedTables),
          story("overaged-host", 3, DiskStories::overagedHost),
          story("deleted-during-absence", 3, DiskStories::deletedDuringAbsence),
          story("missed-edits", 2, DiskStories::missedEdits),
          story("edits-on-both-sides", 2, DiskStories::editsOnBothSides),
          story("edits-while-a-host-is-off", 2, DiskStories::editsWhileAHostIsOff));

  private static final Duration LONG = Duration.ofMinutes(3);
  private static final Duration A_WHILE = Duration.ofSeconds(45);
  private static final List<String> OLD = List.of("door", "yard");
  private static final List<String> NEW = List.of("door", "gate");
  private static final String JOB = "backup";

  private final Simulation sim;
  private final SimPool pool;

  /** In the order of their roles. */
  private final List<String> hosts;

  private final String first;
  private final String second;
  private int requests;

  private static Scenario story(String name, int nodes, Consumer<DiskStories> story) {
    return new Scenario(name, nodes, (sim, count) -> story.accept(new DiskStories(sim, nodes)));
  }

  private DiskStories(Simulation sim, int count) {
    this.sim = sim;
    this.pool = new SimPool(sim);
    this.hosts = Scenarios.shuffled(sim, Simulation.names(count));
    this.first = hosts.get(0);
    this.second = hosts.get(1);
  }

  /** Two voters confirm edits. After a blackout, the files of one or of two voters are damaged. */
  private void damagedFiles() {
    setUp(true);
    kill(List.of(hosts.get(2)));
    edit(first);
    kill(hosts);
    List<String> damaged = hosts.subList(1, sim.chance().nextInt(2, 4));
    damaged.forEach(host -> sim.disk(host).tables().forEach(file -> file.damage(sim.chance())));
    start(hosts.subList(1, 3));
    assertThat(job(second, Verb.BEGIN)).as("a run without the only sound copy").isFalse();
    start(List.of(first));
    awaitEverywhere(NEW, true);
    assertThat(warning()).containsExactlyElementsOf(damaged);
  }

  private void fullDisks() {
    setUp(true);
    kill(List.of(hosts.get(2)));
    edit(first);
    hosts.forEach(host -> sim.disk(host).breakDown());
    var failed = pool.list(first, List.of("unsaved"));
    sim.runFor(Duration.ofMinutes(1));
    assertThat(failed.join().getDecision()).isEqualTo(PoolResult.Decision.WAIT);
    kill(hosts);
    hosts.forEach(host -> sim.disk(host).mend());
    Scenarios.shuffled(sim, hosts).forEach(host -> start(List.of(host)));
    awaitEverywhere(NEW, true);
    assertThat(warning()).isEmpty();
  }

  /** They begin anew, and may restart, before the survivor returns. */
  private void twoWipedVoters() {
    setUp(true);
    edit(first);
    awaitEverywhere(NEW, true);
    kill(hosts);
    List<String> wiped = hosts.subList(1, 3);
    wiped.forEach(host -> sim.disk(host).lose());
    start(wiped);
    setList(second, OLD);
    assertThat(job(second, Verb.BEGIN)).isTrue();
    if (sim.chance().nextBoolean()) {
      kill(wiped);
      start(wiped);
    }
    start(List.of(first));
    awaitEverywhere(OLD, false);
    kill(hosts);
    start(hosts);
    assertThat(warning()).containsExactly(first);
    assertThat(sim.disk(first).jobs.replaced)
        .singleElement()
        .matches(it -> it.job(JOB).getPaused());
    assertThat(sim.disk(first).pools("pools").replaced).hasSize(1);
  }

  /** All hosts were off for years, and one may be new. */
  private void overagedTables() {
    setUp(sim.chance().nextBoolean());
    kill(hosts);
    hosts.forEach(host -> setOveraged(host, true));
    if (sim.chance().nextBoolean()) {
      sim.disk(hosts.get(2)).lose();
    }
    start(hosts);
    assertThat(job(first, Verb.BEGIN)).as("a run from an empty table").isFalse();
    assertThat(pool.copies()).allMatch(Pool::isRemoved);
    assertThat(sim.node(sim.agreedLeader().orElseThrow()).jobs().obstacle().orElseThrow())
        .contains("too old");
    hosts.subList(0, 2).forEach(host -> setOveraged(host, false));
    awaitEverywhere(OLD, false);
    edit(first);
    awaitEverywhere(NEW, true);
    assertThat(warning()).isEmpty();
  }

  /** A host returns with a job that the others have no trace of. */
  private void overagedHost() {
    setUp(sim.chance().nextBoolean());
    kill(List.of(first));
    edit(second);
    SimTableFile<JobTable> file = sim.disk(first).jobs;
    JobTable saved = file.copy.orElseThrow().table();
    var deleted = new JobEntry(saved.job(JOB).toBuilder().setName("deleted").build());
    file.copy = Optional.of(new TableDisk.Copy<>(saved.with(deleted), true));
    setOveraged(first, true);
    start(List.of(first));
    awaitEverywhere(NEW, true);
    assertThat(hosts)
        .allMatch(host -> sim.disk(host).jobs.copy.orElseThrow().table().jobs().size() == 1);
    assertThat(warning()).isEmpty();
  }

  /**
   * A host is off for a week or a year. It misses the deletion of a job, and of two pools, because
   * the last deleted one keeps its tombstone anyway.
   */
  private void deletedDuringAbsence() {
    setUp(sim.chance().nextBoolean());
    kill(List.of(first));
    assertThat(job(second, Verb.REMOVE)).isTrue();
    confirm(() -> pool.submit(second, PoolRequest.newBuilder().setRemove(true)));
    sim.runFor(A_WHILE);
    confirm(() ->
        pool.submit(
            second,
            PoolRequest.newBuilder()
                .setPool("later")
                .setEdit(PoolEdit.newBuilder().addItems("door"))));
    confirm(() -> pool.submit(second, PoolRequest.newBuilder().setPool("later").setRemove(true)));
    sim.runFor(A_WHILE);

    kill(hosts);
    Duration absence = Duration.ofDays(sim.chance().nextBoolean() ? 7 : 399);
    hosts.forEach(host -> sim.skew(host, absence));
    start(hosts.subList(1, 3));
    sim.runFor(LONG); // tombstones are purged
    if (sim.chance().nextBoolean()) {
      kill(hosts);
      Scenarios.shuffled(sim, hosts).forEach(host -> start(List.of(host)));
    } else {
      start(List.of(first));
    }

    sim.runFor(A_WHILE);
    for (String host : hosts) {
      assertThat(sim.node(host).pools().table().pools()).as("the pools on " + host).isEmpty();
      assertThat(sim.node(host).jobs().table().jobs()).as("the jobs on " + host).isEmpty();
    }
    assertThat(warning()).isEmpty();
  }

  /** The second host misses edits, and then works alone, after a blackout or in a partition. */
  private void missedEdits() {
    setUp(false);
    boolean removes = sim.chance().nextInt(4) == 0;
    apart(
        () -> {
          edit(first);
          if (removes) {
            confirm(() -> pool.submit(first, PoolRequest.newBuilder().setRemove(true)));
          }
        },
        () -> {});
    if (sim.chance().nextInt(4) == 0 && !removes) {
      sim.runUntil(LONG, "the list is undone", () -> items(first).equals(OLD));
      sim.runFor(Duration.ofMillis(500));
      kill(List.of(first));
      start(List.of(first));
      assertThat(sim.disk(first).pools("pools").undone).singleElement().asString().contains("gate");
      return;
    }
    awaitEverywhere(removes ? List.of() : NEW, true);
    assertThat(warning()).isEmpty();
  }

  private void editsOnBothSides() {
    setUp(false);
    List<String> other = sim.chance().nextBoolean() ? OLD : List.of("door", "roof");
    apart(
        () -> edit(first),
        () -> {
          setList(second, other);
          assertThat(job(second, Verb.RESUME)).isTrue();
        });
    awaitEverywhere(other, false);
    assertThat(warning()).containsExactly(first);
    assertThat(sim.disk(first).pools("pools").undone)
        .singleElement()
        .asString()
        .startsWith("pool cameras")
        .contains("gate");
    assertThat(sim.disk(first).jobs.undone).singleElement().asString().contains("backup --pause");
  }

  /** No edit is missed, however many leaders make them. So none is made again, or kept. */
  private void editsWhileAHostIsOff() {
    setUp(false);
    edit(first);
    awaitEverywhere(NEW, true);
    kill(List.of(first));
    for (int round = sim.chance().nextInt(12); round >= 0; round--) {
      kill(List.of(second));
      start(List.of(second));
      if (sim.chance().nextInt(3) == 0) {
        confirm(() -> pool.submit(second, PoolRequest.newBuilder().setRemove(true)));
        sim.runFor(Duration.ofSeconds(sim.chance().nextInt(10)));
      }
      chooseSize();
      setList(second, List.of("item-" + round));
      assertThat(job(second, Verb.RESUME)).isTrue();
    }
    start(List.of(first));
    awaitEverywhere(List.of("item-0"), false);
    assertThat(warning()).isEmpty();
  }

  private void apart(Runnable onFirst, Runnable onSecond) {
    boolean blackout = sim.chance().nextBoolean();
    if (blackout) {
      kill(List.of(second));
      sim.disk(first).slow(Duration.ofMillis(sim.chance().nextInt(100)));
    } else {
      sim.mesh().split(first + " | " + second);
    }
    sim.runFor(A_WHILE);
    onFirst.run();
    if (blackout) {
      kill(List.of(first));
      start(List.of(second));
    }
    sim.runFor(A_WHILE);
    onSecond.run();
    pool.hire("worker", second);
    sim.runUntil(LONG, "work on the second host", () -> pool.working().contains("door"));
    assertThat(job(second, Verb.BEGIN)).isTrue();
    sim.mesh().heal();
    if (blackout) {
      pool.startDaemon(first).jobs();
    }
  }

  private void setUp(boolean voters) {
    sim.voters = voters ? Simulation.names(3) : List.of();
    pool.exclusive = voters;
    start(hosts);
    chooseSize();
    setList(first, OLD);
    assertThat(job(first, Verb.BEGIN)).isTrue();
    awaitEverywhere(OLD, false);
  }

  /** A list with data makes its pool a large one, which has three tables. */
  private void chooseSize() {
    boolean large = sim.chance().nextBoolean();
    pool.data = item -> large ? "{\"url\":\"" + item + "\"}" : "";
  }

  private void edit(String host) {
    assertThat(job(host, Verb.PAUSE)).isTrue();
    chooseSize();
    setList(host, NEW);
  }

  private void setList(String host, List<String> items) {
    confirm(() -> pool.list(host, items));
  }

  private void confirm(Supplier<CompletableFuture<PoolResult>> request) {
    for (int attempt = 0; ; attempt++) {
      var answer = request.get();
      sim.runUntil(LONG, "answered", answer::isDone);
      if (answer.join().getDecision() == PoolResult.Decision.DONE) {
        return;
      }
      assertThat(attempt).as(answer.join().getReason()).isLessThan(20);
    }
  }

  /** Whether it is granted. */
  private boolean job(String host, Verb verb) {
    JobRequest request =
        JobRequest.newBuilder()
            .setName(JOB)
            .setVerb(verb)
            .setEvery(10_000)
            .setRun(JobRun.newBuilder().setHolder("h" + ++requests).setState(JobRun.State.BEGUN))
            .build();
    CompletableFuture<JobResult> answer = new CompletableFuture<>();
    JobMember jobs = sim.node(host).jobs();
    sim.node(host).loop().execute(() -> jobs.submit(request, A_WHILE, answer));
    sim.runUntil(LONG, "answered", answer::isDone);
    return !answer.isCompletedExceptionally()
        && answer.join().getDecision() == JobResult.Decision.GRANTED;
  }

  private void start(List<String> names) {
    sim.tell("starts " + names);
    names.forEach(name -> pool.startDaemon(name).jobs());
    sim.runFor(A_WHILE);
  }

  private void kill(List<String> names) {
    sim.tell("kills " + names);
    names.stream().map(sim::node).filter(SimNode::running).forEach(SimNode::kill);
    sim.runFor(Duration.ofSeconds(1));
  }

  private void setOveraged(String host, boolean overaged) {
    sim.disk(host).tables().forEach(file -> file.overaged = overaged);
  }

  private List<String> items(String host) {
    return sim.node(host).pools().table().pool(SimPool.POOL).items();
  }

  private void awaitEverywhere(List<String> items, boolean paused) {
    sim.runFor(A_WHILE);
    for (String host : hosts) {
      assertThat(items(host)).as("the list on " + host).isEqualTo(items);
      assertThat(sim.node(host).jobs().table().jobs())
          .as("the job on " + host)
          .extracting(Job::getPaused)
          .containsExactly(paused);
    }
  }

  private List<String> warning() {
    return hosts.stream()
        .filter(host -> sim.disk(host).tables().stream().anyMatch(SimTableFile::warns))
        .toList();
  }
}
