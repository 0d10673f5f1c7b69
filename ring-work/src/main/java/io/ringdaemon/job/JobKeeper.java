package io.ringdaemon.job;

import io.ringdaemon.collect.BoundedMap;
import io.ringdaemon.command.CommandForwarder;
import io.ringdaemon.command.Request;
import io.ringdaemon.command.Result;
import io.ringdaemon.job.JobCodec.LeaderRequest;
import io.ringdaemon.kv.DateLimit;
import io.ringdaemon.kv.Hashes;
import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.member.RingMember;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.proto.Job;
import io.ringdaemon.proto.JobRequest;
import io.ringdaemon.proto.JobRequest.Verb;
import io.ringdaemon.proto.JobResult;
import io.ringdaemon.proto.JobResult.Decision;
import io.ringdaemon.proto.JobRun;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.table.DiskWait;
import io.ringdaemon.table.KeeperTimer;
import io.ringdaemon.table.SharedTable;
import io.ringdaemon.table.TableDisk;
import io.ringdaemon.table.TableStore;
import io.ringdaemon.table.VersionNumbers;
import io.ringdaemon.table.internal.Movable;
import io.ringdaemon.time.LeaseTimes;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Applies {@link JobRules} to a {@link SharedTable}, and ends runs that are no longer renewed. In
 * this package, "the leader" is the ring's {@linkplain RingMember#decider decider}.
 *
 * <p><b>Guarantees:</b> a service is given to another host only after its holder has reported its
 * end, or its lease and stop time are over ({@link RunKind}). Without voters or a store, a run
 * without a lease ends sooner if its host is down, and a host that is cut off leads itself and
 * keeps its services.
 *
 * <p><b>Threading:</b> confined to the loop. <b>Bounds:</b> {@link JobRoom}.
 */
final class JobKeeper implements CommandForwarder.Executor<LeaderRequest, JobResult> {
  private static final long SILENT = LeaseTimes.SILENT.toMillis();
  private static final long WITHOUT_LEASE = LeaseTimes.WITHOUT_LEASE.toMillis();

  /** How long an answer waits until this node has read its change from etcd or Consul. */
  private static final Duration MAX_READ_WAIT = Duration.ofMillis(500);

  private static final int MAX_SYNCS = 1_000;

  private final World world;
  private final KvStore store;
  private final Key<JobTable> key;
  private final NodeLife self;
  private final RingMember member;
  private final LeaderClocks clocks;
  private final SharedTable<JobTable> shared;
  private final DiskWait diskWait;
  private final JobRoom room;
  private final JobMove move;
  private final long started;
  private final RunTimers timers;

  /** Services that this node has renewed since it began to lead. */
  private final Set<String> renewed = Collections.newSetFromMap(BoundedMap.lru(JobRoom.MAX_JOBS));

  /**
   * The syncs for starts and ends. A request that is repeated waits for the sync of the original.
   * On a slow and busy disk, a new one for each attempt might never end in time.
   */
  private final Map<String, CompletableFuture<Optional<String>>> syncs = BoundedMap.fifo(MAX_SYNCS);

  private final RunningJobs running = new RunningJobs();
  private final ServiceHold hold = new ServiceHold();
  private volatile Optional<Instant> heldUntil = Optional.empty();
  private final Contests contests = new Contests();
  private final VersionNumbers versions = new VersionNumbers(JobRoom.MAX_JOBS);
  private JobTable surveyed = JobTable.EMPTY;
  private long highestVersion; // up to that table
  private final KeeperTimer timer;
  private final KvStore.Watch ringChanges;
  private boolean sweeping;

  JobKeeper(
      World world,
      TableStore tables,
      Key<JobTable> key,
      NodeLife self,
      RingMember member,
      TableDisk<JobTable> disk) {
    this.world = world;
    this.store = tables.kv();
    this.key = key;
    this.self = self;
    this.member = member;
    this.timers = new RunTimers(member.silenceClock());
    this.clocks =
        new LeaderClocks(
            world,
            node -> node.equals(self.name()) ? OptionalLong.of(0) : member.clockAhead(node),
            this::otherNodes);
    this.started = millis();
    this.move = new JobMove(member);
    this.timer =
        new KeeperTimer(
            world.loop(),
            () -> Duration.ofMillis(member.decides() ? 250 : 1_000),
            this::isBusy,
            this::tick);
    this.ringChanges = member.listen(this::wake);
    var context =
        new SharedTable.Context(
            world, tables, self, member::ring, member::decider, member.majority());
    this.shared = SharedTable.open(context, "jobs", key, disk, new TableOwner());
    this.diskWait = new DiskWait(List.of(shared));
    this.room = new JobRoom(shared);
    member.election().ifPresent(it -> it.bar(this::mustNotLead));
  }

  private final class TableOwner implements SharedTable.Owner<JobTable>, Movable<JobTable> {
    @Override
    public Optional<Movable<JobTable>> movable() {
      return Optional.of(this);
    }

    @Override
    public String entriesKey() {
      return member.config().key() + "/" + JobMember.ENTRIES;
    }

    @Override
    public boolean wantsEntries() {
      move.see(millis());
      return move.isWanted();
    }

    @Override
    public JobTable reconciled(JobTable entries, JobTable value) {
      return JobMove.reconciled(entries, value);
    }

    @Override
    public Duration longestLease(JobTable table) {
      return Duration.ofMillis(ServiceHold.longestLease(table));
    }

    @Override
    public JobTable withLeasesHeld(JobTable copy) {
      return ServiceHold.begin(
          copy, world.now().toEpochMilli(), job -> nextVersion(copy, job, floor(), 0));
    }

    @Override
    public void wake() {
      JobKeeper.this.wake();
    }

    @Override
    public void onTakeover(Duration leaseAge) {
      timers.onTakeover(running(), leaseAge, millis());
    }

    @Override
    public void onLeading() {
      timers.countAnew();
      timers.awaitFormerLeader(millis() + shared.leaderOverlap().toMillis());
      renewed.clear();
    }

    @Override
    public boolean hasDataBefore(JobTable table, long epoch) {
      return table.jobs().stream().anyMatch(job -> job.getTerm() < epoch);
    }
  }

  /**
   * A node that needs the value itself bars nobody, or a ring of such nodes would have no leader.
   */
  private boolean mustNotLead(Instance instance) {
    return shared.isSealed() && !isOneValue() && JobMove.needsValue(instance);
  }

  void stop() {
    timer.stop();
    ringChanges.cancel();
    shared.stop();
  }

  SharedTable<JobTable> shared() {
    return shared;
  }

  JobRoom room() {
    return room;
  }

  Optional<String> obstacle() {
    return shared.obstacle();
  }

  /** The time by the clock that dated a job. Any thread. */
  long now(Job job) {
    return world.now().toEpochMilli() + clocks.ahead(job);
  }

  /** Whether each renewal is a write to etcd or Consul, which all nodes see. */
  boolean isOneValue() {
    return shared.hasManyWriters();
  }

  /** Whether another leader can miss an edit: in gossip without voters. */
  boolean stampsEdits() {
    return shared.limitedTo().isPresent();
  }

  /**
   * The time since a run was renewed. Known on the leader, and on all nodes if {@link #isOneValue}.
   */
  long silence(Job job) {
    return timers.silence(job, millis());
  }

  /** For how long this node has seen the run marked as not renewed; 0 without a mark. */
  long sinceMark(Job job) {
    return timers.sinceMark(job, millis()).orElse(0);
  }

  @Override
  public boolean runsOnAnyNode() {
    return isOneValue();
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
    if (shared.isGossiped()) {
      return store.cas(key, held -> held.merge(entries).value());
    }
    // A holder's lease must not wait for the store. Other clients may look at their change next.
    boolean isUrgent =
        List.of(Verb.RENEW, Verb.PING).contains(request.command().request().getVerb());
    return isUrgent || store.get(key).only(entries.content()).merge(entries).change().isEmpty()
        ? CompletableFuture.completedFuture("")
        : readLatest();
  }

  private CompletionStage<Void> readLatest() {
    CompletableFuture<Void> done = new CompletableFuture<>();
    var timeout = world.loop().after(MAX_READ_WAIT, () -> done.complete(null));
    var _ = store.latest(key).whenComplete((table, failure) -> done.complete(null));
    return done.thenRun(timeout::cancel);
  }

  @Override
  public CompletionStage<Result<JobResult>> execute(Request<LeaderRequest> request) {
    start();
    JobRequest asked = request.command().request();
    Optional<String> obstacle = obstacle();
    if (asked.getVerb() == Verb.PING && obstacle.isPresent()) {
      return CompletableFuture.completedFuture(Result.refused("", obstacle.get()));
    }
    if (asked.getVerb() == Verb.FOLD) {
      return move.fold(shared, asked).thenApply(result -> Result.done("", result));
    }
    if (JobEdits.isEdit(asked)) {
      return edit(asked);
    }
    long arrived = millis();
    Supplier<CompletionStage<Result<JobResult>>> change =
        () ->
            change(
                asked.getName(),
                table -> {
                  long waited = asked.getWaited() + millis() - arrived;
                  return withLeaseCut(
                      asked, decide(table, asked.toBuilder().setWaited(waited).build()));
                });
    return switch (asked.getVerb()) {
      case BEGIN ->
          diskWait
              .ifWritable(change)
              .thenCompose(it -> DiskWait.onceSaved(it, () -> sync(asked, it)));
      // A run can end even if the disk fails.
      case END, FAIL -> change.get().thenCompose(it -> sync(asked, it).thenApply(failure -> it));
      default -> change.get();
    };
  }

  /** See {@link DiskWait#sync}. Only a request that was granted waits. */
  private CompletionStage<Optional<String>> sync(JobRequest asked, Result<JobResult> result) {
    JobResult granted =
        result.effect().filter(it -> it.getDecision() == Decision.GRANTED).orElse(null);
    if (granted == null) {
      return CompletableFuture.completedFuture(Optional.empty());
    }
    String id =
        asked.getVerb()
            + " "
            + asked.getName()
            + " "
            + asked.getRun().getHolder()
            + " "
            + latestEpoch(granted.getJob());
    var sync = syncs.get(id);
    if (sync == null || sync.getNow(Optional.empty()).isPresent()) {
      sync = diskWait.sync().toCompletableFuture();
      syncs.put(id, sync);
    }
    return sync;
  }

  private CompletionStage<Result<JobResult>> edit(JobRequest asked) {
    Function<JobTable, JobResult> decision =
        table -> {
          Job job = table.job(asked.getName());
          if (JobEdits.mayUndoOthers(job, asked)) {
            return JobRules.result(Decision.REFUSED, job, "The job has changed meanwhile.");
          }
          return stampsEdits()
              ? JobEdits.apply(job, asked, self, world.now().toEpochMilli())
              : decide(table, asked);
        };
    return diskWait.confirm(
        () -> shared.applyTo(asked.getName(), SharedTable.Rule.atMostOnce(ruleOf(decision))));
  }

  private JobResult withLeaseCut(JobRequest asked, JobResult result) {
    boolean confirmsLease =
        (asked.getVerb() == Verb.BEGIN || asked.getVerb() == Verb.RENEW)
            && result.getDecision() == Decision.GRANTED
            && JobRules.hasLease(result.getJob());
    return member
        .majority()
        .filter(any -> confirmsLease)
        .map(votes -> result.toBuilder().setLeaseCut(votes.leaseCut().toMillis()).build())
        .orElse(result);
  }

  private JobResult decide(JobTable table, JobRequest asked) {
    Job job = table.job(asked.getName());
    if (asked.getVerb() == Verb.BEGIN && !JobRules.isService(asked)) {
      contests.onAsked(job, asked.getRun().getNode(), owners(job));
    }
    boolean mayAddRun = asked.getVerb() == Verb.BEGIN || asked.getVerb() == Verb.FAIL;
    JobRequest request = mayAddRun ? signed(asked) : asked;
    Job local =
        mayAddRun
            ? clocks.local(job).toBuilder().setIndex(Math.max(job.getIndex(), floor())).build()
            : job;
    boolean silent = JobRules.isRunning(job) && silence(job) > SILENT;
    JobResult result = JobRules.apply(local, request, world.now().toEpochMilli(), silent);
    JobResult.Builder next = result.toBuilder();
    if (mayAddRun && latestEpoch(result.getJob()) != latestEpoch(job)) {
      return admit(table, request, next, result.getJob().getTurn() != local.getTurn());
    }
    if (mayAddRun) {
      // The stored turn is by the clock that the latest run names, and that run is still the same.
      next.getJobBuilder().setTurn(job.getTurn()).setIndex(job.getIndex());
    }
    if (result.getDecision() == Decision.GRANTED
        && (request.getVerb() == Verb.RENEW || request.getVerb() == Verb.BEGIN)) {
      timers.renewed(job, millis());
      if (mustStoreRenewal(job)) {
        next.getJobBuilder().setIndex(job.getIndex() + 1);
      }
    }
    return next.build();
  }

  /**
   * A number that the next version and epoch of every job must exceed. In a store that is the
   * highest of all jobs, so that the first change after a restore also lifts those of nodes that
   * didn't notice the restore.
   */
  long floor() {
    if (shared.isGossiped()) {
      return 0;
    }
    long limit = DateLimit.millis(world.now());
    if (highestVersion >= limit) { // this node's clock was set back
      surveyed = JobTable.EMPTY;
      highestVersion = 0;
    }
    highestVersion =
        surveyed.differenceTo(store.get(key)).entries().entries().stream()
            .mapToLong(entry -> entry.job().getIndex())
            .filter(index -> index < limit)
            .reduce(highestVersion, Math::max);
    surveyed = store.get(key);
    return Math.max(highestVersion, shared.lostUntil());
  }

  private JobRequest signed(JobRequest request) {
    JobRequest.Builder signed = request.toBuilder();
    clocks.sign(signed.getRunBuilder(), self.name());
    return signed.build();
  }

  private static long latestEpoch(Job job) {
    return job.getRemoved() ? 0 : job.getRuns(0).getEpoch();
  }

  /**
   * With many writers each renewal is stored, because other nodes see it only as a new version. A
   * leader stores only the first renewal that it gets. That version replaces a mark that an earlier
   * leader may have sent to only some nodes.
   */
  private boolean mustStoreRenewal(Job job) {
    return shared.hasManyWriters() || (JobRules.hasLease(job) && renewed.add(job.getName()));
  }

  /** The rules allow a new run. Decides whether there is room for it, and whether it must wait. */
  private JobResult admit(
      JobTable table, JobRequest request, JobResult.Builder begun, boolean newTurn) {
    Job job = table.job(request.getName());
    Optional<String> full = job.getRemoved() ? room.refusal(table) : Optional.empty();
    if (full.isPresent()) {
      return JobRules.result(Decision.FULL, job, full.get());
    }
    if (request.getVerb() == Verb.FAIL) {
      return begun.build();
    }
    if (ServiceHold.delays(table, request)) {
      return JobRules.result(
          Decision.WAIT,
          job,
          "The store was restored, so it may still run on an unknown host. See \"ring-daemon status\".");
    }
    if (mayRunUnknown(request)) {
      return JobRules.result(Decision.WAIT, job, "It may still run on a host that doesn't answer.");
    }
    return request.getNow() ? begun.build() : preferOwner(job, request, begun, newTurn);
  }

  /**
   * Whether the service may be running although this node's table doesn't show it. That is possible
   * without voters, if this node has just started and the daemon of another host is away: the
   * command there goes on until its lease ends.
   */
  private boolean mayRunUnknown(JobRequest request) {
    JobRun run = request.getRun();
    long longest = run.getStopTime() + Math.max(0, WITHOUT_LEASE - run.getLease());
    return JobRules.isService(request)
        && millis() - started <= longest
        && shared.limitedTo().filter(member::missesNodes).isPresent();
  }

  private JobResult preferOwner(
      Job job, JobRequest request, JobResult.Builder begun, boolean newTurn) {
    OptionalLong firstDue = contests.enter(job, request, owners(job), millis());
    if (firstDue.isEmpty()) {
      return JobRules.result(Decision.WAIT, job, "Another host is preferred.");
    }
    // A turn counts from when its first host was due. A host that was due much earlier than this
    // one has been waiting since the last turn, and must not date the new one.
    long sinceFirstDue = millis() - firstDue.getAsLong();
    if (newTurn && sinceFirstDue - request.getWaited() < request.getEvery() / 6) {
      begun.getJobBuilder().setTurn(Math.max(0, world.now().toEpochMilli() - sinceFirstDue));
    }
    return begun.build();
  }

  private List<String> owners(Job job) {
    return member.ring().liveOwners(Hashes.scattered(job.getName())).stream()
        .map(JobKeeper::nodeOf)
        .toList();
  }

  private Stream<String> otherNodes() {
    Stream<String> voters =
        member.majority().stream().flatMap(it -> it.voters().stream()).map(NodeLife::name);
    return Stream.concat(voters, member.ring().instances().stream().map(JobKeeper::nodeOf))
        .filter(node -> !node.equals(self.name()))
        .distinct();
  }

  private static String nodeOf(Instance instance) {
    return instance.desc().origin().node().name();
  }

  private CompletionStage<Result<JobResult>> change(
      String name, Function<JobTable, JobResult> decision) {
    return shared.applyTo(name, ruleOf(decision));
  }

  private SharedTable.Rule<JobTable, JobResult> ruleOf(Function<JobTable, JobResult> decision) {
    return state -> {
      JobTable table = state.table();
      JobResult result = asNewVersion(table, decision.apply(table), state.votedEpoch());
      return changes(table, result)
          ? writing(result, state)
          : SharedTable.Outcome.unchanged(result, state);
    };
  }

  /** Writes the job of a result, and the jobs that must make room for it. */
  private SharedTable.Outcome<JobTable, JobResult> writing(
      JobResult result, SharedTable.State<JobTable> state) {
    Job job = result.getJob();
    JobTable grown = state.table().withJobs(List.of(job));
    List<Job> shortened =
        room.shortened(grown).stream()
            .map(it -> nextVersion(grown, it, floor(), state.votedEpoch()))
            .toList();
    JobTable next = grown.withJobs(shortened);
    return new SharedTable.Outcome<>(
        result.toBuilder().setJob(next.job(job.getName())).build(),
        next,
        JobTable.of(List.of(job)).withJobs(shortened),
        Map.of());
  }

  /** Applies a rule about the whole table, at most once. */
  <R> CompletionStage<Result<R>> applyToAll(SharedTable.Rule<JobTable, R> rule) {
    start();
    return diskWait.confirm(() -> shared.apply(SharedTable.Rule.atMostOnce(rule)));
  }

  private static boolean changes(JobTable table, JobResult result) {
    return !result.getJob().equals(table.job(result.getJob().getName()));
  }

  /**
   * Gives a changed job its next version. A leader with voters also writes an unchanged job before
   * its first grant: the version that it has found may exist on too few voters to survive the next
   * election.
   */
  private JobResult asNewVersion(JobTable table, JobResult result, long term) {
    Job before = table.job(result.getJob().getName());
    if (!changes(table, result)
        && (result.getDecision() != Decision.GRANTED || term <= before.getTerm())) {
      return result;
    }
    return result.toBuilder().setJob(nextVersion(table, result.getJob(), floor(), term)).build();
  }

  /**
   * The job as a version above {@code floor} that wins over the one in the table, without its
   * oldest runs.
   */
  Job nextVersion(JobTable table, Job job, long floor, long term) {
    Job before = table.job(job.getName());

    long version =
        versions.next(
            job.getName(), Math.max(before.getIndex(), floor), world.now().toEpochMilli());
    // What a store's restore has lost is only known by its timestamps.
    long timestamp = isOneValue() ? version / 1_000 : world.now().getEpochSecond();
    return JobRoom.withUsualHistory(table, job).toBuilder()
        .setTerm(Math.max(term, before.getTerm()))
        .setIndex(version)
        .setTimestamp(Math.max(before.getTimestamp(), timestamp))
        .build();
  }

  /** Starts the timer. A ring without jobs and voters has none, and sends no messages. */
  void start() {
    timer.start();
  }

  private void wake() {
    timer.wake();
  }

  private boolean isBusy() {
    return !store.get(key).entries().isEmpty() || !shared.isGossiped() || obstacle().isPresent();
  }

  private void tick() {
    boolean leads = member.decides();
    running().forEach(job -> timers.see(job, millis()));
    clocks.see(store.get(key));
    move.see(millis());
    watchHold();
    shared.tick();
    if (leads) {
      shared.current().ifPresent(this::sweep);
    } else {
      running().forEach(this::silence);
    }
  }

  /** The jobs that run, according to this node's copy. */
  List<Job> running() {
    return running.in(store.get(key)).stream().filter(it -> !ServiceHold.isHeld(it)).toList();
  }

  /** When the {@link ServiceHold} ends by this node's count; empty without one. Any thread. */
  Optional<Instant> heldUntil() {
    return heldUntil;
  }

  private void watchHold() {
    Optional<Job> held =
        running.in(store.get(key)).stream().filter(ServiceHold::isHeld).findFirst();
    heldUntil = held.map(entry -> world.now().plusMillis(hold.left(entry, millis())));
    if (held.filter(entry -> hold.left(entry, millis()) == 0).isPresent()
        && shared.current().isPresent()) {
      var _ = shared.apply(this::endHold);
    }
  }

  private SharedTable.Outcome<JobTable, String> endHold(SharedTable.State<JobTable> state) {
    List<Job> released =
        state.table().entries().stream()
            .map(JobEntry::job)
            .filter(entry -> ServiceHold.isHeld(entry) && hold.left(entry, millis()) == 0)
            .map(entry ->
                nextVersion(state.table(), ServiceHold.jobIn(entry), floor(), state.votedEpoch()))
            .toList();
    return new SharedTable.Outcome<>(
        "", state.table().withEntries(released), JobTable.of(released), Map.of());
  }

  private void sweep(JobTable table) {
    if (sweeping) {
      return;
    }
    sweeping = true;
    var ends =
        running().stream()
            .map(job -> table.job(job.getName()))
            .filter(job -> isLost(job) || needsMark(job))
            .map(job ->
                change(job.getName(), now -> endOrMark(now.job(job.getName())))
                    .toCompletableFuture());
    var _ =
        CompletableFuture.allOf(ends.toArray(CompletableFuture<?>[]::new))
            .whenComplete((done, failure) -> sweeping = false);
  }

  private JobResult endOrMark(Job job) {
    if (isLost(job)) {
      return JobRules.end(job, JobRules.expired(job.getRuns(0)), world.now().toEpochMilli());
    }
    return needsMark(job) ? JobRules.marked(job, true) : JobRules.result(Decision.WAIT, job, "");
  }

  /** With many writers every node sees each renewal, and counts from there. */
  private boolean needsMark(Job job) {
    return !shared.hasManyWriters() && timers.needsMark(job, millis());
  }

  private boolean isLost(Job job) {
    return JobRules.isRunning(job) && timers.isLost(job, hostGone(job), millis());
  }

  /** With voters or a store, a host that seems to be down may only be cut off from this node. */
  private boolean hostGone(Job job) {
    String host = job.getRuns(0).getNode();
    return silence(job) > SILENT
        && shared.limitedTo().isPresent()
        && member.ring().instances().stream()
            .noneMatch(one -> nodeOf(one).equals(host) && !one.health().down());
  }

  private long millis() {
    return world.nanoTime() / 1_000_000;
  }
}
