package io.ringdaemon.gossip.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.job.JobMember;
import io.ringdaemon.job.JobStatus;
import io.ringdaemon.proto.Job;
import io.ringdaemon.proto.JobRequest;
import io.ringdaemon.proto.JobRequest.Verb;
import io.ringdaemon.proto.JobResult;
import io.ringdaemon.proto.JobResult.Decision;
import io.ringdaemon.proto.JobRun.State;
import io.ringdaemon.proto.JobSkip;
import io.ringdaemon.proto.JobSkip.Cause;
import java.time.Duration;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * An instance on each host follows one schedule, with clocks 10 s apart and late calls. At first
 * they send no due times, and then they are replaced one by one.
 *
 * <p>After that deploy each due time has exactly one run, or a skip with its true cause. During it,
 * none has two runs if the schedule is regular.
 */
final class Schedule {
  private static final String JOB = "report";
  private static final long SECOND = 1_000;
  private static final int DEPLOYED = 4; // the first due time at which all instances send it
  private static final int TIMES = 16;

  /** What happens at a due time. */
  private enum Event {
    NOTHING,
    ALL_ARE_LATE,
    LEADER_IS_KILLED,
    LONG_RUN,
    CALLS_BY_HAND,
    FIRST_GIVES_BACK,
    NOBODY_ASKS
  }

  private static final class DueTime {
    final long at;
    final long pause;
    final Event event;
    int runs;

    DueTime(long at, long pause, Event event) {
      this.at = at;
      this.pause = pause;
      this.event = event;
    }
  }

  private final Simulation sim;
  private final int[] pauses;
  private final long every;
  private final List<DueTime> times = new ArrayList<>();
  private final Set<JobSkip> skips = new LinkedHashSet<>(); // the table keeps only the latest
  private int holders;

  /** {@code pauses}: the seconds between due times, which repeat. */
  Schedule(Simulation sim, int... pauses) {
    this.sim = sim;
    this.pauses = pauses;
    this.every = IntStream.of(pauses).min().orElseThrow() * SECOND;
  }

  void play(int count) {
    List<String> names = Simulation.names(count);
    sim.voters = names.subList(0, Math.min(count, 5));
    List<String> hosts = Scenarios.shuffled(sim, names); // the last one's clock is 10 s ahead
    hosts.forEach(host -> sim.skew(host, Duration.ofMillis(skew(hosts, host))));
    names.forEach(name -> sim.start(name).jobs());
    long at = now() + 45 * SECOND;
    List<String> deploy = Scenarios.shuffled(sim, names);
    for (int i = 0; i < TIMES; i++) {
      DueTime time = new DueTime(at, pauses[i % pauses.length] * SECOND, event(i));
      times.add(time);
      plan(time, hosts, deploy.subList(0, Math.min(count, i * count / DEPLOYED)));
      at += time.pause;
    }
    for (int i = 0; i < TIMES; i++) {
      DueTime time = times.get(i);
      sim.runFor(Duration.ofMillis(time.at + time.pause - 12 * SECOND - now()));
      JobMember jobs = sim.running().get(0).jobs();
      Job job = jobs.table().job(JOB);
      skips.addAll(job.getSkipsList());
      if (i > DEPLOYED && time.runs > 0) {
        assertThat(JobStatus.isOverdue(job, jobs.now(job), ZoneOffset.UTC))
            .as("overdue after the run of due time " + i)
            .isFalse();
      }
    }
    IntStream.range(0, TIMES).forEach(this::check);
  }

  private static long skew(List<String> hosts, String host) {
    return 10 * SECOND * hosts.indexOf(host) / (hosts.size() - 1);
  }

  /** The last due time has a run, which records what was missed before. */
  private Event event(int index) {
    List<Event> events =
        index <= DEPLOYED
            ? List.of(Event.NOTHING, Event.ALL_ARE_LATE, Event.LEADER_IS_KILLED)
            : List.of(Event.values());
    return index >= TIMES - 2 ? Event.NOTHING : events.get(sim.chance().nextInt(events.size()));
  }

  private void check(int index) {
    DueTime time = times.get(index);
    String what =
        "due time %d (%d, %s), with the skips %s".formatted(index, time.at, time.event, skips);
    if (index <= DEPLOYED) { // the turn before it may have no due time
      assertThat(pauses.length > 1 || time.runs <= 1).as("one run at most of " + what).isTrue();
      return;
    }
    List<Cause> causes =
        skips.stream()
            .filter(it -> it.getFirstDue() <= time.at && time.at <= it.getLastDue())
            .map(JobSkip::getCause)
            .toList();
    boolean afterLongRun = times.get(index - 1).event == Event.LONG_RUN;
    if (time.event == Event.NOBODY_ASKS) {
      assertThat(causes).as(what).containsAnyOf(Cause.MISSED, Cause.STILL_RUNNING);
    } else if (afterLongRun && time.runs == 0) {
      assertThat(causes).as(what).contains(Cause.STILL_RUNNING);
    } else {
      assertThat(time.runs).as("the runs of " + what).isOne();
    }
  }

  private void plan(DueTime time, List<String> hosts, List<String> sendDueTimes) {
    String first = hosts.get(hosts.size() - 1);
    for (String host : hosts) {
      JobRequest.Builder request = request(hosts.indexOf(host));
      if (sendDueTimes.contains(host)) {
        request.getRunBuilder().setDue(time.at).setNext(time.at + time.pause);
      }
      long onTime = time.at - skew(hosts, host);
      long late = sim.chance().nextLong(time.pause * 4 / 10);
      switch (time.event) {
        case NOBODY_ASKS -> {}
        case ALL_ARE_LATE -> at(onTime + time.pause * 4 / 10, () -> call(host, request, time));
        case FIRST_GIVES_BACK -> {
          if (host.equals(first)) {
            at(onTime, () -> cancelledCall(host, request));
          } else {
            at(time.at + late, () -> call(host, request, time));
          }
        }
        default ->
            at(onTime + (sim.chance().nextInt(3) == 0 ? late : 0), () -> call(host, request, time));
      }
      if (time.event == Event.CALLS_BY_HAND) {
        at(time.at + time.pause * 4 / 10, () -> call(host, request, time));
      }
    }
    if (time.event == Event.CALLS_BY_HAND) {
      DueTime extra = new DueTime(0, 0, Event.NOTHING);
      at(time.at + time.pause / 2, () -> call(first, request(0).setNow(true), extra));
    } else if (time.event == Event.LEADER_IS_KILLED) {
      at(time.at - sim.chance().nextLong(11 * SECOND), this::restartLeader);
    }
  }

  private JobRequest.Builder request(int instance) {
    JobRequest.Builder request =
        JobRequest.newBuilder().setName(JOB).setEvery(every).setPolling(true);
    request.getRunBuilder().setProcess(instance + 1);
    return request;
  }

  private void restartLeader() {
    for (String name : List.copyOf(sim.leading())) {
      sim.tell("kills the leader " + name);
      sim.node(name).kill();
      sim.at(Duration.ofSeconds(5), () -> sim.start(name).jobs());
    }
  }

  private JobRequest withHolder(JobRequest.Builder request) {
    request.getRunBuilder().setHolder("h" + holders++);
    return request.build();
  }

  private void call(String host, JobRequest.Builder request, DueTime time) {
    JobRequest begin = withHolder(request);
    ask(
        host,
        begin,
        now(),
        result -> {
          if (result.getDecision() == Decision.GRANTED) {
            time.runs++;
            long end = time.event == Event.LONG_RUN ? time.at + time.pause + every / 3 : now();
            run(host, begin, end + sim.chance().nextLong(3 * SECOND));
          }
        });
  }

  /** The turn is given back at any moment before or after its grant. */
  private void cancelledCall(String host, JobRequest.Builder request) {
    JobRequest begin = withHolder(request);
    var _ = JobStories.submit(sim.node(host), begin, Duration.ofSeconds(5));
    JobRequest.Builder end = begin.toBuilder().setVerb(Verb.END);
    end.getRunBuilder().setState(State.STOPPED).setUnstarted(true);
    long delay = sim.chance().nextLong(sim.chance().nextBoolean() ? 10 : 3 * SECOND);
    at(now() + delay, () -> ask(host, end.build(), now(), result -> {}));
  }

  private void run(String host, JobRequest begin, long until) {
    if (now() >= until) {
      JobRequest.Builder end = begin.toBuilder().setVerb(Verb.END);
      end.getRunBuilder().setState(State.SUCCEEDED);
      ask(host, end.build(), now(), result -> {});
      return;
    }
    if (sim.node(host).running()) {
      var _ =
          JobStories.submit(
              sim.node(host), begin.toBuilder().setVerb(Verb.RENEW).build(), Duration.ZERO);
    }
    at(now() + SECOND, () -> run(host, begin, until));
  }

  /** Repeats the request until it is decided, as the libraries do. */
  private void ask(String host, JobRequest request, long since, Consumer<JobResult> decided) {
    AtomicBoolean over = new AtomicBoolean();
    SimNode node = sim.node(host);
    if (node.running()) {
      JobStories.submit(
              node, request.toBuilder().setWaited(now() - since).build(), Duration.ofSeconds(3))
          .thenAccept(result -> {
            if (result.getDecision() != Decision.WAIT && !over.getAndSet(true)) {
              sim.at(Duration.ZERO, () -> decided.accept(result));
            }
          });
    }
    at(
        now() + 4 * SECOND,
        () -> {
          if (!over.getAndSet(true)) {
            ask(host, request, since, decided);
          }
        });
  }

  private void at(long time, Runnable task) {
    sim.at(Duration.ofMillis(time - now()), task);
  }

  private long now() {
    return sim.time().now().toEpochMilli();
  }
}
