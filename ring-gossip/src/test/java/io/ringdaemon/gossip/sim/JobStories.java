package io.ringdaemon.gossip.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.election.WorkLease;
import io.ringdaemon.job.JobMember;
import io.ringdaemon.proto.JobRequest;
import io.ringdaemon.proto.JobRequest.Verb;
import io.ringdaemon.proto.JobResult;
import io.ringdaemon.proto.JobResult.Decision;
import io.ringdaemon.proto.JobRun;
import io.ringdaemon.proto.JobRun.State;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

/** Every host asks for a service all the time, and for a cron job each minute, while hosts fail. */
final class JobStories {
  static final List<Scenario> ALL =
      List.of(
          new Scenario(
              "jobs-with-voters", 5, (sim, count) -> new JobStories(sim).play(count, true)),
          new Scenario(
              "jobs-without-voters", 3, (sim, count) -> new JobStories(sim).play(count, false)),
          new Scenario(
              "jobs-with-a-jumping-clock",
              3,
              (sim, count) -> new JobStories(sim).jumpingClock(count)),
          new Scenario(
              "jobs-with-a-wrong-clock", 3, (sim, count) -> new JobStories(sim).wrongClock(count)),
          new Scenario("due-times-regular", 3, (sim, count) -> new Schedule(sim, 60).play(count)),
          new Scenario(
              "due-times-uneven", 3, (sim, count) -> new Schedule(sim, 40, 140).play(count)));

  private static final Duration MINUTE = Duration.ofMinutes(1);
  private static final Duration STEP = Duration.ofMillis(250);

  private final Simulation sim;
  private long worksUntil;
  private long epoch;
  private SimNode worker;

  private JobStories(Simulation sim) {
    this.sim = sim;
  }

  private void play(int count, boolean voters) {
    List<String> names = Simulation.names(count);
    sim.voters = voters ? names.subList(0, Math.min(count, 5)) : List.of();
    for (String name : names) {
      sim.skew(name, Duration.ofMillis(sim.chance().nextInt(4_000)));
      serve(sim.start(name));
    }
    sim.runFor(Duration.ofSeconds(20));
    for (int minute = 0; minute < 5; minute++) {
      long before = epoch;
      SimNode host = worker;
      List<String> victims =
          Stream.concat(
                  sim.leading().stream().filter(any -> sim.chance().nextBoolean()),
                  Scenarios.shuffled(sim, names).stream())
              .distinct()
              .limit(voters ? (sim.voters.size() - 1) / 2 : 1)
              .toList();
      List<String> begun = new ArrayList<>();
      String holder = "h" + minute;
      for (String name : names) {
        sim.at(
            Duration.ofMillis(sim.chance().nextInt(3_000)), () -> askForTurn(name, holder, begun));
      }
      sim.at(
          Duration.ofMillis(sim.chance().nextInt(3_000)),
          () -> fail(victims, voters ? sim.chance().nextInt(3) : 0));
      sim.runFor(Duration.ofSeconds(25));
      assertThat(worksUntil).as("the service runs").isGreaterThan(sim.time().nanoTime());
      long after = epoch;
      sim.mesh().heal();
      List<String> killed = victims.stream().filter(name -> !sim.node(name).running()).toList();
      killed.forEach(name -> serve(sim.start(name)));
      sim.runFor(Duration.ofSeconds(35));
      assertThat(epoch)
          .as("only its own host's failure moves the service")
          .isEqualTo(victims.contains(host.name()) ? after : before);
      JobRun last = worker.jobs().table().job("cron").getRuns(0);
      assertThat(last.getHolder()).isEqualTo("h" + minute);
      assertThat(worker.jobs().table().job("cron").getSkipsList()).isEmpty();
      assertThat(begun)
          .as("a host may die with the answer on its way")
          .hasSizeBetween(killed.contains(last.getNode()) ? 0 : 1, 1);
    }
  }

  /** One clock is minutes off, and the leader is killed between the hosts of a turn. */
  private void wrongClock(int count) {
    List<String> names = Simulation.names(count);
    sim.voters = names.subList(0, Math.min(count, 5));
    int off = (2 + sim.chance().nextInt(8)) * (sim.chance().nextBoolean() ? 1 : -1);
    sim.skew(Scenarios.shuffled(sim, sim.voters).get(0), Duration.ofMinutes(off));
    names.forEach(name -> sim.start(name).jobs());
    sim.runFor(Duration.ofSeconds(30));
    for (int minute = 0; minute < 6; minute++) {
      List<String> begun = new ArrayList<>();
      List<String> hosts = Scenarios.shuffled(sim, names);
      askForTurn(hosts.get(0), "h" + minute, begun);
      sim.runFor(Duration.ofSeconds(8));
      List<String> leaders = List.copyOf(sim.leading());
      leaders.forEach(name -> sim.node(name).kill());
      sim.runFor(Duration.ofSeconds(15));
      hosts.stream()
          .filter(name -> !leaders.contains(name))
          .forEach(name -> askForTurn(name, "late" + sim.time().nanoTime(), begun));
      sim.runFor(Duration.ofSeconds(7));
      leaders.forEach(name -> sim.start(name).jobs());
      sim.runFor(Duration.ofSeconds(30));
      assertThat(begun).as("the runs of minute " + minute).hasSize(1);
    }
  }

  /**
   * After each turn one clock jumps by minutes, the leader changes, and perhaps a node restarts.
   */
  private void jumpingClock(int count) {
    List<String> names = Simulation.names(count);
    sim.voters = names.subList(0, Math.min(count, 5));
    names.forEach(name -> sim.start(name).jobs());
    sim.runFor(Duration.ofSeconds(30));
    String jumps = Scenarios.shuffled(sim, names).get(0);
    for (int minute = 0; minute < 6; minute++) {
      List<String> begun = new ArrayList<>();
      List<String> hosts = Scenarios.shuffled(sim, names);
      askForTurn(hosts.get(0), "h" + minute, begun);
      sim.runFor(Duration.ofSeconds(5));
      sim.leading().stream()
          .map(sim::node)
          .forEach(it -> it.loop().execute(() -> it.member().election().orElseThrow().resign()));
      sim.node(jumps).skew(Duration.ofMinutes(sim.chance().nextInt(-1, 2) * 5L));
      if (sim.chance().nextBoolean()) {
        sim.node(hosts.get(1)).kill();
        sim.start(hosts.get(1)).jobs();
      }
      sim.runFor(Duration.ofSeconds(25));
      askForTurn(hosts.get(2), "late" + minute, begun);
      sim.runFor(Duration.ofSeconds(30));
      assertThat(begun).as("the runs of minute " + minute).hasSize(1);
    }
  }

  private void askForTurn(String host, String holder, List<String> begun) {
    JobRequest cron =
        JobRequest.newBuilder()
            .setName("cron")
            .setEvery(MINUTE.toMillis())
            .setRun(JobRun.newBuilder().setHolder(holder).setState(State.BEGUN))
            .build();
    submit(sim.node(host), cron, MINUTE)
        .thenAccept(result -> {
          if (result.getDecision() == Decision.GRANTED) {
            begun.add(host);
          }
        });
  }

  private void fail(List<String> victims, int how) {
    sim.tell("fault " + how + " at " + victims);
    switch (how) {
      case 0 -> victims.forEach(name -> sim.node(name).kill());
      case 1 -> victims.forEach(name -> sim.node(name).freeze(Duration.ofSeconds(22)));
      default ->
          sim.mesh()
              .cutBetween(
                  victims,
                  sim.running().stream()
                      .map(SimNode::name)
                      .filter(name -> !victims.contains(name))
                      .toList());
    }
  }

  static CompletionStage<JobResult> submit(SimNode node, JobRequest request, Duration wait) {
    CompletableFuture<JobResult> answer = new CompletableFuture<>();
    JobMember jobs = node.jobs();
    node.loop().execute(() -> jobs.submit(request, wait, answer));
    return answer;
  }

  private void serve(SimNode node) {
    ask(
        node,
        JobRequest.newBuilder()
            .setName("service")
            .setRun(JobRun.newBuilder().setHolder("h" + sim.time().nanoTime()))
            .build());
  }

  /** The service works for as long as any lease allows. */
  private void ask(SimNode node, JobRequest request) {
    long asked = sim.time().nanoTime();
    var _ =
        submit(node, request, MINUTE)
            .whenComplete((result, failure) ->
                sim.at(
                    Duration.ZERO,
                    () -> {
                      if (failure != null || result.getDecision() != Decision.GRANTED) {
                        sim.at(STEP, () -> serve(node));
                        return;
                      }
                      if (request.getVerb() == Verb.RENEW) {
                        long its = result.getJob().getRuns(0).getEpoch();
                        if (its != epoch && (its < epoch || worksUntil > sim.time().nanoTime())) {
                          throw new AssertionError(
                              "the service runs on " + worker + " and " + node);
                        }
                        epoch = its;
                        worker = node;
                        worksUntil = asked + WorkLease.LEASE.toNanos();
                      }
                      sim.at(
                          STEP, () -> ask(node, request.toBuilder().setVerb(Verb.RENEW).build()));
                    }));
  }
}
