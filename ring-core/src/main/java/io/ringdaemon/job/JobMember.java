package io.ringdaemon.job;

import io.ringdaemon.job.JobCodec.LeaderRequest;
import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.member.LeaderCommands;
import io.ringdaemon.member.RingMember;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.node.Courier;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.proto.Job;
import io.ringdaemon.proto.JobRequest;
import io.ringdaemon.proto.JobRequest.Verb;
import io.ringdaemon.proto.JobResult;
import io.ringdaemon.proto.JobResult.Decision;
import io.ringdaemon.proto.JobRun;
import io.ringdaemon.proto.JobRun.State;
import io.ringdaemon.table.TableDisk;
import io.ringdaemon.text.Failures;
import io.ringdaemon.time.LeaseTimes;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One node's part in the jobs of a ring. It passes requests to the {@link JobKeeper} and repeats
 * them until they are decided. It answers the renewals of this host's runs by itself and has the
 * keeper confirm them now and then, so that a change of leader stops no service. A service's lease
 * counts from before the last request that was confirmed; the answer says how much of it is left.
 *
 * <p><b>Threading:</b> confined to the loop, except for methods that say otherwise. <b>Bounds:</b>
 * one entry for each run on this host.
 */
public final class JobMember {
  private static final long HOLD = LeaseTimes.HOLD.toMillis();
  private static final long LOCAL = LeaseTimes.LOCAL.toMillis();
  private static final Duration POLL = Duration.ofMillis(250);
  private static final String DRAINED = "This host is drained.";

  /** A run on this host. Times are elapsed milliseconds. */
  private static final class Lease {
    private final JobRequest renewal;
    private final JobRun run; // as it was granted
    private final long length; // from the leader; 0 for a run without a lease
    private JobResult last; // the keeper's latest answer
    private long asked; // by the holder
    private long sent; // to the keeper
    private long confirmed; // when the request of the latest answer was sent

    private Lease(JobRequest renewal, JobResult last, long sent) {
      this.renewal = renewal;
      this.last = last;
      this.run = last.getJob().getRuns(0);
      this.length = JobRules.hasLease(last.getJob()) ? run.getLease() : 0;
      this.sent = sent;
      this.confirmed = sent;
    }
  }

  private final World world;
  private final NodeLife self;
  private final RingMember member;
  private final JobKeeper keeper;
  private final LeaderCommands<LeaderRequest, JobResult> commands;
  private final KvStore.Watch watch;
  private final Map<String, Lease> leases = new ConcurrentHashMap<>(); // by job and holder
  private volatile JobTable table = JobTable.EMPTY;

  /** Starts to take part, without a disk. */
  public JobMember(
      World world, KvStore store, NodeLife self, RingMember member, @Nullable Courier courier) {
    this(world, store, self, member, courier, TableDisk.none(JobTable.EMPTY));
  }

  /** Starts to take part. {@code courier} is null if the store orders changes itself. */
  public JobMember(
      World world,
      KvStore store,
      NodeLife self,
      RingMember member,
      @Nullable Courier courier,
      TableDisk<JobTable> disk) {
    Key<JobTable> key = key(member);
    this.world = world;
    this.self = self;
    this.member = member;
    this.keeper = new JobKeeper(world, store, key, self, member, courier, disk);
    // Renewals aren't changes of the ring, so they aren't counted as such.
    this.commands =
        member.commands(
            key.name(),
            courier,
            keeper,
            new JobCodec.Commands(),
            result -> new JobEntry(result.getJob()).memory(),
            Metrics.noop());
    this.watch =
        store.watch(
            key,
            value -> {
              table = value;
              // Voters get the empty table before the first job, so that a lost disk shows.
              if (!value.entries().isEmpty() || member.majority().isPresent()) {
                keeper.wake();
              }
            });
  }

  /** Where the jobs of a ring are stored. */
  public static Key<JobTable> key(RingMember member) {
    return new Key<>(member.config().key() + "/jobs", JobCodec.INSTANCE);
  }

  public void stop() {
    watch.cancel();
    commands.stop();
    keeper.stop();
  }

  /** Any thread. */
  public JobTable table() {
    return table;
  }

  /** The time by the clock that dated a job, in Unix milliseconds. Any thread. */
  public long now(Job job) {
    return keeper.now(job);
  }

  /** Why this node leads but can't decide on jobs; empty if it can. Any thread. */
  public Optional<String> obstacle() {
    return keeper.obstacle();
  }

  /** The names of the jobs that run on this host. Any thread. */
  public List<String> running() {
    Stream<String> recorded =
        table.jobs().stream()
            .filter(job -> JobRules.isRunning(job) && job.getRuns(0).getNode().equals(self.name()))
            .map(Job::getName);
    boolean led =
        member
            .leadership()
            .flatMap(it -> it.leaderAt(world.nanoTime()))
            .isPresent(); // else no end is recorded
    return Stream.concat(
            leases.values().stream().map(lease -> lease.renewal.getName()),
            led ? recorded : Stream.empty())
        .distinct()
        .sorted()
        .toList();
  }

  /**
   * Completes {@code answer} with the decision, or with WAIT after {@code wait}. Fails it with a
   * {@link TimeoutException} if nobody has decided. Stops asking when it is cancelled.
   */
  public void submit(JobRequest asked, Duration wait, CompletableFuture<JobResult> answer) {
    JobRequest request =
        asked.toBuilder().setRun(asked.getRun().toBuilder().setNode(self.name())).build();
    Lease lease =
        request.getVerb() == Verb.END ? leases.remove(id(request)) : leases.get(id(request));
    if (lease != null && request.getVerb() == Verb.RENEW) {
      answer.complete(renew(lease));
    } else {
      attempt(request, millis(), wait.toMillis(), answer);
    }
  }

  private void attempt(
      JobRequest first, long began, long wait, CompletableFuture<JobResult> answer) {
    if (answer.isDone()) {
      return;
    }
    long sent = millis();
    JobRequest request = first.toBuilder().setWaited(first.getWaited() + sent - began).build();
    knownAnswer(request)
        .map(CompletableFuture::completedStage)
        .orElseGet(() -> send(request))
        .whenComplete(
            (result, failure) -> {
              if ((failure != null || result.getDecision() == Decision.WAIT)
                  && millis() - began < wait) {
                world.loop().after(POLL, () -> attempt(first, began, wait, answer));
              } else if (failure != null) {
                answer.completeExceptionally(new TimeoutException(Failures.message(failure)));
              } else if (result.getDecision() == Decision.GRANTED
                  && (request.getVerb() == Verb.BEGIN || request.getVerb() == Verb.RENEW)
                  && JobRules.isRunning(result.getJob())) {
                Lease lease =
                    new Lease(request.toBuilder().setVerb(Verb.RENEW).build(), result, sent);
                hold(lease);
                answer.complete(withTimeLeft(lease));
              } else {
                answer.complete(result.toBuilder().setLeaseLeft(LOCAL).build());
              }
            });
  }

  /** Hosts that wait for a run to end needn't ask the leader. */
  private Optional<JobResult> knownAnswer(JobRequest request) {
    if (request.getVerb() != Verb.BEGIN) {
      return Optional.empty();
    }
    Job job = table.job(request.getName());
    if (member.drained()) {
      return Optional.of(
          JobRules.result(
              request.getEvery() == 0 ? Decision.WAIT : Decision.REFUSED, job, DRAINED));
    }
    return Optional.of(JobRules.apply(job, request, world.now().toEpochMilli(), false))
        .filter(it -> it.getDecision() == Decision.WAIT);
  }

  private CompletionStage<JobResult> send(JobRequest request) {
    return commands
        .submit(new LeaderRequest(request), "", List.of(), "")
        .thenApply(
            result -> result.effect().orElseThrow(() -> new IllegalStateException(result.why())));
  }

  private void hold(Lease lease) {
    lease.asked = millis();
    leases.put(id(lease.renewal), lease);
    expire(
        lease,
        lease.last.getJob().getEvery() == 0
            ? LOCAL + lease.run.getStopTime()
            : LeaseTimes.CRON.toMillis());
  }

  /**
   * Forgets a holder that no longer asks. Its local lease is over, so others needn't wait for the
   * keeper's timeout. Only the keeper ends a lease that it has granted.
   */
  private void expire(Lease lease, long timeout) {
    long left = lease.asked + timeout - millis();
    if (left > 0 && leases.get(id(lease.renewal)) == lease) {
      world.loop().after(Duration.ofMillis(Math.min(left, HOLD)), () -> expire(lease, timeout));
    } else if (leases.remove(id(lease.renewal), lease)
        && lease.last.getJob().getEvery() == 0
        && lease.length == 0) {
      JobRequest.Builder end = lease.renewal.toBuilder().setVerb(Verb.END);
      end.getRunBuilder()
          .setEpoch(lease.run.getEpoch())
          .setState(State.LOST)
          .setReason("Its lease expired.");
      var unused = send(end.build());
    }
  }

  private JobResult renew(Lease lease) {
    long now = millis();
    lease.asked = now;
    if (now - lease.sent >= keeper.renewalInterval(Duration.ofMillis(lease.length)).toMillis()) {
      lease.sent = now;
      send(lease.renewal)
          .thenAccept(
              result -> {
                if (now > lease.confirmed) {
                  lease.last = result;
                  lease.confirmed = now;
                }
              });
    }
    Job job = lease.last.getJob();
    long limit = lease.length == 0 ? HOLD : lease.length;
    boolean drained = member.drained() && !lease.renewal.getGraceful();
    if (job.getEvery() == 0 && (drained || now - lease.confirmed >= limit)) {
      return JobRules.result(
          Decision.REFUSED,
          job,
          drained ? DRAINED : "No leader has confirmed it for %d s.".formatted(limit / 1_000));
    }
    return withTimeLeft(lease);
  }

  /** A grant has a reason only if a graceful holder must stop its service. */
  private JobResult withTimeLeft(Lease lease) {
    long left = lease.length == 0 ? LOCAL : lease.confirmed + lease.length - millis();
    JobResult.Builder result = lease.last.toBuilder().setLeaseLeft(Math.max(0, left));
    if (lease.renewal.getGraceful() && result.getDecision() == Decision.GRANTED) {
      result.setReason(
          member.drained() ? DRAINED : result.getJob().getPaused() ? "The job is paused." : "");
    }
    return result.build();
  }

  private static String id(JobRequest request) {
    return request.getName() + " " + request.getRun().getHolder();
  }

  private long millis() {
    return world.nanoTime() / 1_000_000;
  }
}
