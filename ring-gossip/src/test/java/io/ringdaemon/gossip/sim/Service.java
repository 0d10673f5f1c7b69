package io.ringdaemon.gossip.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.job.JobMember;
import io.ringdaemon.job.JobStatus;
import io.ringdaemon.proto.Job;
import io.ringdaemon.proto.JobRequest;
import io.ringdaemon.proto.JobRequest.Verb;
import io.ringdaemon.proto.JobResult;
import io.ringdaemon.proto.JobResult.Decision;
import io.ringdaemon.proto.JobRun;
import io.ringdaemon.time.LeaseTimes;
import java.time.Duration;
import java.time.ZoneOffset;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * A service with a lease. Each host has a {@code job}, which outlives its daemon, and a watchdog
 * that never fails. Commands ignore SIGTERM. <b>Invariants:</b> never two commands at once, and no
 * daemon calls the service healthy when no host has run it for a minute, or later with a longer
 * lease.
 */
final class Service {
  private static final long MINUTE = Duration.ofMinutes(1).toNanos();

  private final Simulation sim;
  private final Duration lease;
  private final Duration stopTime;
  private final Map<String, Holder> holders = new TreeMap<>();
  private int starts;
  private int runs;
  private long startedEpoch;
  private final Map<SimNode, Long> awakeSince = new HashMap<>();

  /**
   * How long a command takes to stop for a drain or a pause; zero if it keeps no lease for that.
   */
  Duration graceful = Duration.ZERO;

  Service(Simulation sim, Duration lease, Duration stopTime) {
    this.sim = sim;
    this.lease = lease;
    this.stopTime = stopTime;
    sim.always(this::checkStatus);
  }

  /** A daemon that has just started or woken up needs a lease's time to find out. */
  private void checkStatus() {
    long ran = holders.values().stream().mapToLong(it -> it.kill).max().orElse(0);
    for (SimNode node : sim.running()) {
      if (node.loop().frozen()) {
        awakeSince.remove(node);
      } else if (holders.containsKey(node.name())
          && now() - Math.max(ran, awakeSince.computeIfAbsent(node, any -> now())) > timeToFindOut()
          && !mayBeStarting(node.jobs())) {
        assertThat(status(node))
            .as("the status at %s of a service that hasn't run for a minute", node)
            .isNotEqualTo(Optional.of(JobStatus.HEALTHY));
      }
    }
  }

  /**
   * A minute with the default lease. A longer one may pass twice: without a leader, and after the
   * next leader's mark.
   */
  private long timeToFindOut() {
    return MINUTE + 2 * Math.max(0, lease.plus(stopTime).minus(LeaseTimes.DEFAULT).toNanos());
  }

  /** Nobody can tell at once that a granted run hasn't started. That excuse holds only twice. */
  private boolean mayBeStarting(JobMember jobs) {
    Job job = jobs.table().job("service");
    return !job.getRemoved()
        && jobs.now(job) - job.getRuns(0).getBegan() < MINUTE / 1_000_000
        && job.getRunsList().stream()
                .filter(run -> run.getEpoch() > startedEpoch && run.getState() == JobRun.State.LOST)
                .count()
            < 2;
  }

  /** Empty if the node doesn't know the service. */
  Optional<JobStatus> status(SimNode node) {
    JobMember jobs = node.jobs();
    return Optional.of(jobs.table().job("service"))
        .filter(job -> !job.getRemoved())
        .map(job -> JobStatus.of(job, jobs.now(job), ZoneOffset.UTC, jobs.isUnconfirmed(job)));
  }

  /** Starts a host's daemon with the jobs on its disk, and its {@code job} unless that runs. */
  SimNode start(String name) {
    SimNode node = sim.start(name);
    node.jobs();
    hire(name);
    return node;
  }

  /** Starts a host's {@code job} unless that runs. */
  void hire(String name) {
    holders.computeIfAbsent(name, Holder::new);
  }

  /** Kills {@code job} on all hosts, for good. */
  void stopAll() {
    holders.keySet().forEach(host -> killHolder(host, Duration.ofDays(1)));
  }

  /** How often a command has been started. */
  int starts() {
    return starts;
  }

  /** Where a command runs that hasn't been told to end. */
  Optional<String> host() {
    return holders.values().stream().filter(it -> it.term > now()).map(it -> it.host).findFirst();
  }

  void freezeHolder(String host, Duration duration) {
    holders.get(host).frozenUntil = now() + duration.toNanos();
  }

  /** The watchdog ends the command, and a supervisor starts another {@code job} later. */
  void killHolder(String host, Duration duration) {
    Holder holder = holders.get(host);
    holder.terminate();
    holder.nextRun();
    holder.frozenUntil = Math.max(holder.kill, now() + duration.toNanos());
  }

  void powerOff(String host, Duration duration) {
    Holder holder = holders.get(host);
    holder.kill = Math.min(holder.kill, now());
    killHolder(host, duration);
    sim.node(host).kill();
  }

  private long now() {
    return sim.time().nanoTime();
  }

  /** What {@code ServiceLoop} and {@code LeasedCommand} do. */
  private final class Holder {
    private final String host;
    private String run;
    private boolean granted;
    private boolean started;
    private long term; // when the command gets SIGTERM
    private long kill;
    private long frozenUntil;
    private long stoppedAt; // when a graceful stop ends; 0 unless one has begun
    private boolean lapsed;

    Holder(String host) {
      this.host = host;
      nextRun();
      later(this::step);
    }

    private void nextRun() {
      run = "run-" + ++runs;
      granted = false;
      started = false;
      stoppedAt = 0;
      lapsed = true;
    }

    private void later(Runnable next) {
      Duration left = Duration.ofNanos(term - now()).plus(LeaseTimes.TERM_BEFORE_END);
      sim.at(LeaseTimes.poll(left), () -> awake(next));
    }

    private void awake(Runnable next) {
      if (frozenUntil > now()) {
        sim.at(Duration.ofNanos(frozenUntil - now()), () -> awake(next));
      } else {
        next.run();
      }
    }

    private void step() {
      long asked = now();
      if (stoppedAt > 0 && stoppedAt <= asked && term > asked) {
        lapsed = false;
        term = asked;
        kill = asked;
      }
      if (!granted) {
        ask(
            Verb.BEGIN,
            Duration.ofSeconds(5),
            it -> granted = it.getDecision() == Decision.GRANTED);
      } else if (!started || term > asked) {
        ask(Verb.RENEW, LeaseTimes.REQUEST_TIMEOUT, result -> onRenewal(result, asked));
      } else if (kill <= asked) {
        ask(Verb.END, Duration.ofSeconds(5), result -> nextRun());
      } else {
        later(this::step);
      }
    }

    private void onRenewal(JobResult result, long asked) {
      long nextTerm =
          asked
              + Duration.ofMillis(result.getLeaseLeft())
                  .minus(LeaseTimes.TERM_BEFORE_END)
                  .toNanos();
      if (result.getDecision() != Decision.GRANTED || nextTerm <= now()) {
        lapsed = result.getDecision() == Decision.GRANTED || (started && term <= now());
        terminate();
        started = true;
      } else if (!started || term > now()) {
        if (!started) {
          startCommand();
          startedEpoch = result.getJob().getRuns(0).getEpoch();
        }
        if (stoppedAt == 0 && !result.getReason().isEmpty()) {
          stoppedAt = now() + graceful.toNanos();
        }
        term = nextTerm;
        kill = term + LeaseTimes.KILL_AFTER_TERM.plus(stopTime).toNanos();
      }
    }

    private void startCommand() {
      sim.tell("the service starts on " + host);
      for (Holder other : holders.values()) {
        if (other.kill > now()) {
          throw new AssertionError("two commands: on " + other.host + " and " + host);
        }
      }
      started = true;
      starts++;
    }

    private void terminate() {
      term = Math.min(term, now());
      kill = Math.min(kill, term + LeaseTimes.KILL_AFTER_TERM.plus(stopTime).toNanos());
    }

    /** Continues with the next step after the answer, or after {@code limit}. */
    private void ask(Verb verb, Duration limit, Consumer<JobResult> onAnswer) {
      String asking = run;
      CompletableFuture<JobResult> answer = new CompletableFuture<>();
      var _ =
          answer.whenComplete((result, failure) ->
              sim.at(
                  Duration.ZERO,
                  () ->
                      awake(() -> {
                        if (failure == null && asking.equals(run)) {
                          onAnswer.accept(result);
                        }
                        later(this::step);
                      })));
      SimNode daemon = sim.node(host);
      if (daemon.running()) {
        JobMember jobs = daemon.jobs();
        JobRequest request = request(verb);
        Duration wait = verb == Verb.RENEW ? Duration.ZERO : limit.minusSeconds(1);
        daemon.loop().execute(() -> jobs.submit(request, wait, answer));
      }
      sim.at(daemon.running() ? limit : Duration.ZERO, () -> answer.cancel(false));
    }

    private JobRequest request(Verb verb) {
      JobRun.Builder asking = JobRun.newBuilder().setHolder(run);
      if (verb == Verb.BEGIN) {
        asking
            .setLease(lease.toMillis())
            .setKillDelay(stopTime.toMillis())
            .setStopTime(lease.plus(stopTime).toMillis());
      } else if (verb == Verb.END) {
        asking.setState(lapsed ? JobRun.State.LOST : JobRun.State.STOPPED);
      }
      return JobRequest.newBuilder()
          .setVerb(verb)
          .setName("service")
          .setGraceful(!graceful.isZero())
          .setRun(asking)
          .build();
    }
  }
}
