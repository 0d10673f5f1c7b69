package io.ringdaemon.job;

import io.ringdaemon.collect.BoundedMap;
import io.ringdaemon.command.CommandForwarder;
import io.ringdaemon.command.Request;
import io.ringdaemon.command.Result;
import io.ringdaemon.election.Election;
import io.ringdaemon.job.JobCodec.LeaderRequest;
import io.ringdaemon.kv.Hashes;
import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.member.RingMember;
import io.ringdaemon.node.Courier;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.proto.Job;
import io.ringdaemon.proto.JobRequest;
import io.ringdaemon.proto.JobRequest.Verb;
import io.ringdaemon.proto.JobResult;
import io.ringdaemon.proto.JobResult.Decision;
import io.ringdaemon.proto.JobRun;
import io.ringdaemon.proto.JobRun.State;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.table.SharedTable;
import io.ringdaemon.table.TableDisk;
import io.ringdaemon.time.LeaseTimes;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Applies {@link JobRules} to a {@link SharedTable}. Prefers the owner of a job's name, and ends
 * runs that are no longer renewed.
 *
 * <p><b>Guarantees:</b> a service is given to another host only after its holder has reported its
 * end, or its lease and stop time are over ({@link RunTimers}). Without voters or a store, a run
 * without a lease ends sooner if its host is down, and a host that is cut off leads itself and
 * keeps its services.
 *
 * <p><b>Threading:</b> confined to the loop. <b>Bounds:</b> {@link #MAX_JOBS} names; fewer runs of
 * each if there are many.
 */
final class JobKeeper implements CommandForwarder.Executor<LeaderRequest, JobResult> {
  static final int MAX_JOBS = 10_000;

  private static final long SILENT = LeaseTimes.SILENT.toMillis();
  private static final long WITHOUT_LEASE = LeaseTimes.WITHOUT_LEASE.toMillis();
  private static final long PREFERENCE = 2_000;
  private static final long NEXT_PREFERENCE = 300;
  private static final int MAX_RUNS = 10;
  private static final int MIN_RUNS = 2;

  /** Since when, in elapsed milliseconds, something holds for this version of a job. */
  private record Since(long index, long millis) {}

  /** Hosts ask for a job that is free: since when, and when the first of them was due. */
  private record Contest(Since since, long firstDue) {}

  private final World world;
  private final KvStore store;
  private final Key<JobTable> key;
  private final NodeLife self;
  private final RingMember member;
  private final LeaderClocks clocks;
  private final SharedTable<JobTable> shared;
  private final long started;
  private final RunTimers timers = new RunTimers();

  /** Services that this node has renewed since it began to lead. */
  private final Set<String> renewed = Collections.newSetFromMap(BoundedMap.lru(MAX_JOBS));

  private final Map<String, Contest> contests = BoundedMap.fifo(MAX_JOBS);
  private boolean awake;
  private boolean sweeping;
  private boolean stopped;

  JobKeeper(
      World world,
      KvStore store,
      Key<JobTable> key,
      NodeLife self,
      RingMember member,
      @Nullable Courier courier,
      TableDisk<JobTable> disk) {
    this.world = world;
    this.store = store;
    this.key = key;
    this.self = self;
    this.member = member;
    this.clocks = new LeaderClocks(member::clockAhead);
    this.started = millis();
    var context =
        new SharedTable.Context(
            world, store, self, member::ring, member::leadership, member.majority());
    this.shared = SharedTable.open(context, courier, "jobs", key, disk, this::onLeading);
  }

  private void onLeading() {
    timers.countAnew();
    renewed.clear();
  }

  void stop() {
    stopped = true;
    shared.stop();
  }

  Optional<String> obstacle() {
    return shared.obstacle();
  }

  /** The time by the clock that dated a job. Any thread. */
  long now(Job job) {
    return world.now().toEpochMilli() + clocks.ahead(job);
  }

  /** How often a run with this lease is renewed. */
  Duration renewalInterval(Duration lease) {
    return LeaseTimes.renewalInterval(lease, shared.hasManyWriters());
  }

  @Override
  public String version() {
    return "";
  }

  @Override
  public Optional<Instance> writer(LeaderRequest command, long epoch) {
    return Optional.empty();
  }

  @Override
  public CompletionStage<?> mergeResult(Request<LeaderRequest> request, Result<JobResult> result) {
    JobTable entries =
        JobTable.of(
            result.effect().map(JobResult::getJob).filter(job -> job.getIndex() > 0).stream()
                .toList());
    return store.cas(key, held -> held.merge(entries).value());
  }

  @Override
  public CompletionStage<Result<JobResult>> execute(Request<LeaderRequest> request) {
    wake();
    JobRequest asked = request.command().request();
    long arrived = millis();
    return change(
        asked.getName(),
        table ->
            decide(
                table,
                asked.toBuilder().setWaited(asked.getWaited() + millis() - arrived).build()));
  }

  private JobResult decide(JobTable table, JobRequest request) {
    Job job = table.job(request.getName());
    Job local = request.getVerb() == Verb.BEGIN ? clocks.local(job) : job;
    JobResult result =
        JobRules.apply(
            local,
            request,
            world.now().toEpochMilli(),
            JobRules.isRunning(job) && silence(job) > SILENT);
    JobResult.Builder next = result.toBuilder();
    if (result.getJob().getRunsCount() > job.getRunsCount()) {
      if (job.getRemoved() && table.entries().size() - table.tombstones() >= MAX_JOBS) {
        return JobRules.result(
            Decision.FULL,
            job,
            "There are 10,000 jobs already. Remove some with \"ring-daemon jobs NAME --remove\".");
      }
      if (mayRunUnknown(request)) {
        return JobRules.result(
            Decision.WAIT, job, "It may still run on a host that doesn't answer.");
      }
      next.getJobBuilder().getRunsBuilder(0).setClock(self.name());
      return request.getNow()
          ? next.build()
          : preferOwner(job, request, next, result.getJob().getTurn() != local.getTurn());
    }
    if (request.getVerb() == Verb.BEGIN) {
      next.getJobBuilder().setTurn(job.getTurn()); // only a new run names another clock
    }
    if (result.getDecision() == Decision.GRANTED
        && (request.getVerb() == Verb.RENEW || request.getVerb() == Verb.BEGIN)) {
      timers.renewed(job, millis());
      // Other writers see a renewal only as a change. A leader's first one replaces a mark that an
      // earlier leader may have left on other nodes.
      if (shared.hasManyWriters() || (JobRules.hasLease(job) && renewed.add(job.getName()))) {
        next.getJobBuilder().setIndex(job.getIndex() + 1);
      }
    }
    return next.build();
  }

  /**
   * Whether the service may run unknown to this node, which has just started, beside a daemon that
   * is away. With voters or a store, the leader knows every run.
   */
  private boolean mayRunUnknown(JobRequest request) {
    JobRun run = request.getRun();
    long longest = run.getStopTime() + Math.max(0, WITHOUT_LEASE - run.getLease());
    return request.getEvery() == 0
        && millis() - started <= longest
        && shared.limitedTo().filter(member::missesNodes).isPresent();
  }

  /**
   * The owner of the name begins at once, the next instance on the ring after 2 s, and others a
   * little later.
   */
  private JobResult preferOwner(
      Job job, JobRequest request, JobResult.Builder begun, boolean newTurn) {
    Contest contest =
        contests.merge(
            job.getName(),
            new Contest(new Since(job.getIndex(), millis()), millis() - request.getWaited()),
            (old, next) ->
                old.since.index == job.getIndex() && millis() - old.since.millis < 5 * PREFERENCE
                    ? old
                    : next);
    List<String> owners =
        member.ring().liveOwners(Hashes.scattered(job.getName())).stream()
            .map(JobKeeper::nodeOf)
            .toList();
    int place = owners.indexOf(request.getRun().getNode());
    if (place != 0
        && millis() - contest.since.millis < PREFERENCE + (place == 1 ? 0 : NEXT_PREFERENCE)) {
      return JobRules.result(Decision.WAIT, job, "Another host is preferred.");
    }
    // A host that has waited since the last turn may have opened the contest.
    if (newTurn && millis() - request.getWaited() - contest.firstDue < request.getEvery() / 6) {
      begun
          .getJobBuilder()
          .setTurn(Math.max(0, world.now().toEpochMilli() - (millis() - contest.firstDue)));
    }
    return begun.build();
  }

  private static String nodeOf(Instance instance) {
    return instance.desc().origin().node().name();
  }

  private CompletionStage<Result<JobResult>> change(
      String name, Function<JobTable, JobResult> rule) {
    return shared.applyTo(
        name,
        state -> {
          JobTable table = state.table();
          JobResult result = dated(table, rule.apply(table), state.votedEpoch());
          return changes(table, result)
              ? new SharedTable.Outcome<>(
                  result,
                  table.with(new JobEntry(result.getJob())),
                  JobTable.of(List.of(result.getJob())),
                  Map.of())
              : SharedTable.Outcome.unchanged(result, state);
        });
  }

  private static boolean changes(JobTable table, JobResult result) {
    return !result.getJob().equals(table.job(result.getJob().getName()));
  }

  /**
   * Makes a changed job win over its earlier versions. What a leader by vote grants is written
   * again once, because too few may have stored it.
   */
  private JobResult dated(JobTable table, JobResult result, long term) {
    Job before = table.job(result.getJob().getName());
    if (!changes(table, result)
        && (result.getDecision() != Decision.GRANTED || term <= before.getTerm())) {
      return result;
    }
    int runs = table.entries().size() <= MAX_JOBS / MAX_RUNS ? MAX_RUNS : MIN_RUNS;
    return result.toBuilder()
        .setJob(
            result.getJob().toBuilder()
                .clearRuns()
                .addAllRuns(result.getJob().getRunsList().stream().limit(runs).toList())
                .clearSkips()
                .addAllSkips(result.getJob().getSkipsList().stream().limit(runs / 2).toList())
                .setTerm(Math.max(term, before.getTerm()))
                .setIndex(JobRules.nextIndex(before, world.now().toEpochMilli()))
                .setTimestamp(Math.max(before.getTimestamp(), world.now().getEpochSecond())))
        .build();
  }

  /** Starts the timer. A ring without jobs and voters has none, and sends no messages. */
  void wake() {
    if (!awake) {
      awake = true;
      world.loop().execute(this::tick);
    }
  }

  private void tick() {
    if (stopped) {
      return;
    }
    boolean leads = member.election().filter(Election::leads).isPresent();
    world.loop().after(Duration.ofMillis(leads ? 250 : 1_000), this::tick);
    if (member.ring().instances().stream().anyMatch(one -> one.desc().ofOlderDaemon())) {
      timers.seeOlderDaemon(millis());
    }
    store.get(key).jobs().forEach(job -> timers.see(job, millis()));
    clocks.see(store.get(key).jobs());
    shared.tick();
    if (leads) {
      shared.current().ifPresent(this::sweep);
    } else {
      store.get(key).jobs().forEach(this::silence);
    }
  }

  private void sweep(JobTable table) {
    if (sweeping) {
      return;
    }
    sweeping = true;
    var ends =
        table.jobs().stream()
            .filter(job -> isLost(job) || needsMark(job))
            .map(
                job ->
                    change(job.getName(), now -> endOrMark(now.job(job.getName())))
                        .toCompletableFuture());
    var unused =
        CompletableFuture.allOf(ends.toArray(CompletableFuture<?>[]::new))
            .whenComplete((done, failure) -> sweeping = false);
  }

  private JobResult endOrMark(Job job) {
    if (isLost(job)) {
      return JobRules.end(
          job,
          job.getRuns(0).toBuilder()
              .setState(State.LOST)
              .setReason("Its host stopped renewing it.")
              .build(),
          world.now().toEpochMilli());
    }
    return needsMark(job) ? JobRules.marked(job, true) : JobRules.result(Decision.WAIT, job, "");
  }

  /** With many writers every node sees each renewal, and counts from there. */
  private boolean needsMark(Job job) {
    return !shared.hasManyWriters() && timers.needsMark(job, millis());
  }

  private boolean isLost(Job job) {
    if (!JobRules.isRunning(job)) {
      return false;
    }
    if (JobRules.hasLease(job)) {
      return timers.isOver(job, millis());
    }
    JobRun run = job.getRuns(0);
    long silence = silence(job) - run.getStopTime();
    if (job.getEvery() > 0) {
      return silence > LeaseTimes.CRON.toMillis();
    }
    return silence > WITHOUT_LEASE
        || (silence > SILENT
            && shared.limitedTo().isPresent()
            && member.ring().instances().stream()
                .noneMatch(one -> nodeOf(one).equals(run.getNode()) && !one.health().down()));
  }

  private long silence(Job job) {
    return timers.silence(job, millis());
  }

  private long millis() {
    return world.nanoTime() / 1_000_000;
  }
}
