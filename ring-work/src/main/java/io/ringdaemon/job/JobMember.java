package io.ringdaemon.job;

import io.ringdaemon.collect.BoundedMap;
import io.ringdaemon.command.Result;
import io.ringdaemon.election.Leadership;
import io.ringdaemon.internal.UnknownOutcomeException;
import io.ringdaemon.job.JobCodec.LeaderRequest;
import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.member.LeaderCommands;
import io.ringdaemon.member.RingMember;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.proto.Job;
import io.ringdaemon.proto.JobRequest;
import io.ringdaemon.proto.JobRequest.Verb;
import io.ringdaemon.proto.JobResult;
import io.ringdaemon.proto.JobResult.Decision;
import io.ringdaemon.proto.SnapshotRequest;
import io.ringdaemon.proto.SnapshotResult;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.snapshot.internal.SnapshotPort;
import io.ringdaemon.table.Attempts;
import io.ringdaemon.table.TableDisk;
import io.ringdaemon.table.TableStore;
import io.ringdaemon.table.internal.UndoneEdits;
import io.ringdaemon.text.Failures;
import io.ringdaemon.time.LeaseTimes;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * One node's part in the jobs of a ring. It passes requests to the leader's {@link JobKeeper} and
 * repeats them until they are decided. Renewals are answered at once by a {@link LocalRun}.
 *
 * <p><b>Threading:</b> confined to the loop, except for methods that say otherwise. <b>Bounds:</b>
 * one entry for each run on this host, and {@link #MAX_GIVEN_BACK} turns that were given back.
 */
public final class JobMember {
  /** The name of the jobs as entries in etcd or Consul, in keys and files. */
  public static final String ENTRIES = "job-table";

  private static final Duration POLL = Duration.ofMillis(250);
  private static final Duration WATCH_INTERVAL = Duration.ofSeconds(1);

  /**
   * The time that a leader gets to record the end of a run, before the run counts as unconfirmed.
   */
  private static final long TIME_TO_RECORD = 3_000;

  private static final int MAX_GIVEN_BACK = 256;

  private final World world;
  private final KvStore store;
  private final NodeLife self;
  private final RingMember member;
  private final JobKeeper keeper;
  private final LeaderCommands<LeaderRequest, JobResult> commands;
  private final SnapshotPort snapshots;
  private final KvStore.Watch watch;
  private final LeaderContact contact;
  private final UndoneEdits<Job> undone;
  private final Map<String, LocalRun> runs = new ConcurrentHashMap<>(); // by job and holder

  /** The requests that gave a turn back, by job and holder. One may overtake its grant. */
  private final Map<String, JobRequest> givenBack = BoundedMap.fifo(MAX_GIVEN_BACK);

  private volatile JobTable table = JobTable.EMPTY;
  private volatile Set<String> unconfirmed = Set.of(); // by job and epoch
  private volatile double fullness;
  private volatile boolean moved;
  private long heardEpoch; // of the latest leader
  private long heardSince; // when that leader was first heard, or heard again after a silence
  private boolean watching;
  private boolean stopped;

  /** Starts to take part. */
  public JobMember(
      World world, TableStore tables, NodeLife self, RingMember member, TableDisk<JobTable> disk) {
    Key<JobTable> key = key(member);
    this.world = world;
    this.store = tables.kv();
    this.self = self;
    this.member = member;
    this.keeper = new JobKeeper(world, tables, key, self, member, disk);
    this.commands =
        member.deciderCommands(
            key.name(),
            tables.courier(),
            keeper,
            new JobCodec.Commands(),
            result -> new JobEntry(result.getJob()).memory());
    this.snapshots =
        new SnapshotPort(
            world, member, key.name(), tables.courier(), new JobSnapshots(world, self, keeper));
    this.contact = new LeaderContact(world, this::send, () -> member.ring().instances().size());
    this.undone =
        new UndoneEdits<>(
            world.loop(), keeper.shared()::reportUndoneEdits, new JobEdits(this::send));
    disk.atStart().ifPresent(copy -> seeEdits(copy.table()));
    this.watch =
        store.watch(
            key,
            value -> {
              seeEdits(value);
              table = value;
              moved = keeper.shared().isSealed();
              fullness = keeper.room().fullness(value);
              // Voters get the empty table before the first job, so that a lost disk shows.
              if (!value.entries().isEmpty() || member.majority().isPresent() || hasMoved()) {
                keeper.start();
              }
              if (!value.entries().isEmpty() && !watching) {
                watching = true;
                world.loop().execute(this::watchServices);
              }
            });
  }

  private void seeEdits(JobTable next) {
    if (keeper.stampsEdits()) {
      undone.see(table, next, entry -> Optional.of(entry.job()));
    }
  }

  /** Where the jobs of a ring are stored. */
  public static Key<JobTable> key(RingMember member) {
    return new Key<>(member.config().key() + "/jobs", JobCodec.INSTANCE);
  }

  /** Has the leader take one step of saving or restoring a snapshot. This is no stable API. */
  public CompletionStage<Result<SnapshotResult>> transfer(SnapshotRequest step) {
    return snapshots.submit(step);
  }

  public void stop() {
    stopped = true;
    watch.cancel();
    undone.stop();
    commands.stop();
    snapshots.stop();
    keeper.stop();
  }

  /** Any thread. */
  public JobTable table() {
    return table;
  }

  /** How much of its nearest limit the table takes; 1 if it is full. Any thread. */
  public double fullness() {
    return fullness;
  }

  /** Whether the jobs have moved to entries in etcd or Consul. Any thread. */
  public boolean hasMoved() {
    return moved;
  }

  /**
   * The running instances whose daemons can't use the jobs since they {@link #hasMoved have moved}.
   * Any thread.
   */
  public List<String> leftOut() {
    return member.ring().instances().stream()
        .filter(one -> hasMoved() && !one.health().down() && JobMove.needsValue(one))
        .map(Instance::id)
        .toList();
  }

  /**
   * Until about when no service begins, because the store was restored; otherwise empty. Any
   * thread.
   */
  public Optional<Instant> servicesWaitUntil() {
    return keeper.heldUntil();
  }

  /** The time by the clock that dated a job, in Unix milliseconds. Any thread. */
  public long now(Job job) {
    return keeper.now(job);
  }

  /** Why this node leads but can't decide on jobs; empty if it can. Any thread. */
  public Optional<String> obstacle() {
    return keeper.obstacle();
  }

  /**
   * Whether the table says that a service runs, although its lease may have ended long ago: this
   * node has heard no leader that could have recorded its end. Any thread.
   */
  public boolean isUnconfirmed(Job job) {
    return JobRules.isRunning(job) && unconfirmed.contains(latestRun(job));
  }

  private static String latestRun(Job job) {
    return job.getName() + " " + job.getRuns(0).getEpoch();
  }

  /** The names of the jobs that run on this host. Any thread. */
  public List<String> running() {
    // Without a leader no end is recorded, so the table alone proves nothing.
    boolean led = member.decider().flatMap(it -> it.leaderAt(world.nanoTime())).isPresent();
    Stream<String> recorded =
        table.jobs().stream()
            .filter(job -> JobRules.isRunning(job) && job.getRuns(0).getNode().equals(self.name()))
            .filter(job -> led && !isUnconfirmed(job))
            .map(Job::getName);
    return Stream.concat(runs.values().stream().map(LocalRun::name), recorded)
        .distinct()
        .sorted()
        .toList();
  }

  private void watchServices() {
    if (stopped) {
      return;
    }
    world.loop().after(WATCH_INTERVAL, this::watchServices);
    List<Job> services = keeper.running().stream().filter(JobRules::isService).toList();
    // In one value every node sees each renewal, and needn't ask.
    contact.watch(
        services.stream().filter(any -> !keeper.isOneValue()).map(Job::getName).findFirst());
    long epoch = member.decider().map(Leadership::epoch).orElse(0L);
    if (epoch != heardEpoch || services.stream().anyMatch(this::isUnheard)) {
      heardEpoch = epoch;
      heardSince = millis();
    }
    unconfirmed =
        services.stream()
            .filter(job -> isUnheard(job) || (isUnconfirmed(job) && awaitsNewLeader(job)))
            .map(JobMember::latestRun)
            .collect(Collectors.toUnmodifiableSet());
  }

  /**
   * Whether the run has had no known renewal for longer than a leader needs to end it. The age of
   * its mark counts even while a leader answers, because a leader that keeps restarting never
   * finishes waiting for the lease.
   */
  private boolean isUnheard(Job job) {
    long silence =
        keeper.isOneValue()
            ? keeper.silence(job)
            : Math.max(contact.silence(), keeper.sinceMark(job));
    return silence > RunKind.of(job).timeout() + TIME_TO_RECORD;
  }

  /**
   * Whether the run stays unconfirmed although a leader answers again. That leader needs a few
   * seconds to notice a run that nobody renews. It then marks the run, and later ends it.
   */
  private boolean awaitsNewLeader(Job job) {
    return !keeper.isOneValue()
        && (job.getRuns(0).getSilent()
            || millis() - heardSince < LeaseTimes.SILENT.toMillis() + TIME_TO_RECORD);
  }

  /**
   * Completes {@code answer} with the decision, or with WAIT after {@code wait}. Fails it with a
   * {@link TimeoutException} if nobody has decided. If an edit may have been made, its cause is an
   * {@link UnknownOutcomeException}. Stops asking when it is cancelled.
   */
  public void submit(JobRequest asked, Duration wait, CompletableFuture<JobResult> answer) {
    JobRequest request =
        asked.toBuilder().setRun(asked.getRun().toBuilder().setNode(self.name())).build();
    LocalRun run = request.getVerb() == Verb.END ? runs.remove(id(request)) : runs.get(id(request));
    if (request.getRun().getUnstarted()) {
      givenBack.put(id(request), request);
    }
    if (run != null && request.getVerb() == Verb.RENEW && !request.getRun().getExiting()) {
      answer.complete(renew(run));
    } else if (JobEdits.isEdit(request)) {
      new EditAttempts(world, commands, request, table.job(request.getName()), wait, answer)
          .submit();
    } else {
      new RunAttempts(request, wait.toMillis(), answer).submit();
    }
  }

  /** Asks for a run, renews or ends it. The leader recognizes each repeat by the run's holder. */
  private final class RunAttempts extends Attempts<JobResult> {
    private final JobRequest first;
    private final long began = millis();
    private final long wait;
    private final CompletableFuture<JobResult> answer;
    private JobRequest request; // of the latest attempt
    private long sent;

    RunAttempts(JobRequest first, long wait, CompletableFuture<JobResult> answer) {
      super(world.loop(), () -> "");
      this.first = first;
      this.request = first;
      this.wait = wait;
      this.answer = answer;
    }

    void submit() {
      var _ = run().thenAccept(this::report);
    }

    @Override
    protected CompletionStage<JobResult> send(String id) {
      if (answer.isDone()) {
        return CompletableFuture.failedStage(new CancellationException());
      }
      sent = millis();
      request = first.toBuilder().setWaited(first.getWaited() + sent - began).build();
      return knownAnswer(request)
          .map(CompletableFuture::completedStage)
          .orElseGet(() ->
              request.getVerb() == Verb.BEGIN
                  ? begin(request, answer)
                  : JobMember.this.send(request));
    }

    @Override
    protected boolean isUnknown(Attempt<JobResult> attempt) {
      return attempt.failure().isPresent();
    }

    @Override
    protected Optional<Duration> pauseAfter(Attempt<JobResult> attempt) {
      boolean waits = attempt.answer().filter(it -> it.getDecision() != Decision.WAIT).isEmpty();
      return Optional.of(POLL)
          .filter(
              any -> waits && !answer.isDone() && giveBack().isEmpty() && millis() - began < wait);
    }

    /** The end that the client has reported while it still asked to begin. */
    private Optional<JobRequest> giveBack() {
      return Optional.ofNullable(givenBack.get(id(first)))
          .filter(any -> first.getVerb() == Verb.BEGIN);
    }

    private void report(Attempt<JobResult> last) {
      if (giveBack().isPresent()) {
        new RunAttempts(giveBack().orElseThrow(), TIME_TO_RECORD, new CompletableFuture<>())
            .submit();
        answer.complete(
            JobRules.result(Decision.REFUSED, table.job(request.getName()), JobRules.GIVEN_BACK));
      } else {
        last.answer().ifPresent(this::onDecision);
        last.failure()
            .ifPresent(
                it -> answer.completeExceptionally(new TimeoutException(Failures.message(it))));
      }
    }

    private void onDecision(JobResult result) {
      if (result.getDecision() == Decision.GRANTED
          && (request.getVerb() == Verb.BEGIN || request.getVerb() == Verb.RENEW)
          && JobRules.isRunning(result.getJob())) {
        LocalRun run = new LocalRun(request, result, sent, millis());
        runs.put(id(request), run);
        expire(id(request), run);
        answer.complete(run.answer(member.drained(), millis()));
      } else {
        answer.complete(result.toBuilder().setLeaseLeft(LeaseTimes.LOCAL.toMillis()).build());
      }
    }
  }

  /** Sends the request once the leader has been heard, unless its client has gone by then. */
  private CompletionStage<JobResult> begin(JobRequest request, Future<JobResult> answer) {
    long asked = millis();
    return contact
        .confirm(request.getName())
        .thenCompose(heard ->
            answer.isDone()
                ? CompletableFuture.failedStage(new CancellationException())
                : send(
                    request.toBuilder().setWaited(request.getWaited() + millis() - asked).build()));
  }

  /**
   * Hosts that wait for a run to end needn't ask the leader, unless it has something to note, or
   * their copy doesn't follow the store.
   */
  private Optional<JobResult> knownAnswer(JobRequest request) {
    if (request.getVerb() != Verb.BEGIN) {
      return Optional.empty();
    }
    Job job = table.job(request.getName());
    if (member.drained()) {
      return Optional.of(
          JobRules.result(
                  JobRules.isService(request) ? Decision.WAIT : Decision.REFUSED,
                  job,
                  LocalRun.DRAINED)
              .toBuilder()
              .setDrained(true)
              .build());
    }
    return Optional.of(JobRules.apply(job, request, world.now().toEpochMilli(), false))
        .filter(it -> it.getDecision() == Decision.WAIT && it.getJob().equals(job))
        .filter(any -> store.trouble(member.config().key()).isEmpty());
  }

  private CompletionStage<JobResult> send(JobRequest request) {
    return commands
        .submit(new LeaderRequest(request), "", List.of(), "")
        .thenApply(
            result -> result.effect().orElseThrow(() -> new IllegalStateException(result.why())));
  }

  /** Forgets a holder that no longer asks. */
  private void expire(String id, LocalRun run) {
    long left = run.untilTimeout(millis());
    if (left > 0 && run.equals(runs.get(id))) {
      long pause =
          Math.min(left, LeaseTimes.HOLD.toMillis()); // an ended run leaves no timer behind
      world.loop().after(Duration.ofMillis(pause), () -> expire(id, run));
    } else if (runs.remove(id, run)) {
      var _ = run.endAfterTimeout().map(this::send);
    }
  }

  private JobResult renew(LocalRun run) {
    long now = millis();
    run.onRenewal(keeper.isOneValue(), now)
        .ifPresent(renewal -> send(renewal).thenAccept(answer -> run.onAnswer(answer, now)));
    return run.answer(member.drained(), now);
  }

  private static String id(JobRequest request) {
    return request.getName() + " " + request.getRun().getHolder();
  }

  private long millis() {
    return world.nanoTime() / 1_000_000;
  }
}
