package io.ringdaemon.whole;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.web.TextResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import tools.jackson.databind.JsonNode;

/** An ordinary event. docs/ordinary-days.md has a row with its title in each table. */
record Day(String title, Consumer<Workload> script) {
  static final List<Day> ALL =
      List.of(
          new Day("A rolling restart", Day::restartEach),
          new Day("A reload", Day::reload),
          new Day("A drain of the leader, and its undo", Day::drainAndUndo),
          new Day("A drain, reboot and undo of each host", Day::rebootEach),
          new Day("A host is added", Day::addHost),
          new Day("A host is removed", Day::removeHost),
          new Day("A deploy of the applications", Day::deploy),
          new Day("One host is loaded for 12 s of each minute, for an hour", Day::loadInBursts),
          new Day("All hosts are loaded for ten minutes", Day::loadAll),
          new Day("A path is lost for 2 s", Day::losePath),
          new Day("The leader's host is paused for 2 s", work -> pauseLeader(work, 1)),
          new Day(
              "The leader's host is paused for 2 s, four times in 30 s",
              work -> pauseLeader(work, 4)),
          new Day("Each sync of all disks takes 2 s, for ten minutes", Day::slowDisks));

  /** What a day has cost, or may cost. */
  record Cost(int changes, Duration vacancy, Duration rest, int messages) {
    Cost max(Cost other) {
      return new Cost(
          Math.max(changes, other.changes),
          Collections.max(List.of(vacancy, other.vacancy)),
          Collections.max(List.of(rest, other.rest)),
          Math.max(messages, other.messages));
    }

    boolean exceeds(Cost limit) {
      return !max(limit).equals(limit);
    }

    @Override
    public String toString() {
      return String.format(
          Locale.ROOT,
          "%d | %.2f s | %.2f s | %d",
          changes,
          vacancy.toMillis() / 1e3,
          rest.toMillis() / 1e3,
          messages);
    }
  }

  /** Plays it in a healthy cluster, and measures until two minutes after its end. */
  Cost play(Layout layout, long seed) {
    try (WholeCluster cluster = new WholeCluster(seed, layout)) {
      Workload work = Workload.start(cluster);
      cluster.runFor(cluster.between(40_000, 100_000));
      int leaderships = work.leaderships();
      work.takeLongestVacancy();
      work.ledger.takeLongestRest();

      script.accept(work);
      cluster.runFor(ofMinutes(2));
      return new Cost(
          work.leaderships() - leaderships,
          work.takeLongestVacancy(),
          work.ledger.takeLongestRest(),
          cluster.messages.size());
    }
  }

  static void restartEach(Workload work) {
    for (SimHost host : work.cluster.hosts) {
      host.stopForRestart();
      work.cluster.runFor(work.cluster.between(1_000, 3_000)); // Java starts
      host.start();
      work.cluster.until(host + " is ready", () -> host.ask("GET", "/ready", "").status() == 200);
      work.cluster.runFor(ofSeconds(5));
    }
  }

  private static void reload(Workload work) {
    for (SimHost host : work.cluster.hosts) {
      host.configure("restart_grace=40s");
      host.reload();
    }
  }

  private static void drainAndUndo(Workload work) {
    SimHost leader = work.cluster.leader();
    leader.drain();
    work.cluster.runFor(work.cluster.between(0, 10_000));
    leader.undoDrain();
  }

  /** As the recipe of docs/update-os.md does: all hosts ask at once, again and again. */
  static void rebootEach(Workload work) {
    WholeCluster cluster = work.cluster;
    List<SimHost> waiting = new ArrayList<>(cluster.hosts);
    while (!waiting.isEmpty()) {
      SimHost host = nextInTurn(cluster, waiting);
      waiting.remove(host);
      assertThat(host.awaitDrain()).as("whether %s may be turned off", host).isTrue();
      turnOff(host);
      for (int second = 0; second < 60; second += 5) {
        assertThat(askTogether(cluster, waiting))
            .as("hosts that go while %s is off", host)
            .isEmpty();
        cluster.runFor(ofSeconds(5));
      }
      host.start();
      work.startPrograms(host);
      cluster.runFor(ofSeconds(10));
      host.undoDrain();
    }
    work.awaitAll();
  }

  static SimHost nextInTurn(WholeCluster cluster, List<SimHost> waiting) {
    List<SimHost> granted = new ArrayList<>();
    cluster.until("a host gets its turn", () -> granted.addAll(askTogether(cluster, waiting)));
    assertThat(granted).as("hosts that go together").hasSize(1);
    return granted.get(0);
  }

  /** Returns those that got the maintenance. */
  static List<SimHost> askTogether(WholeCluster cluster, List<SimHost> hosts) {
    var answers =
        hosts.stream()
            .map(it -> it.send("PUT", "/api/v1/drain?safe=true", "", ofSeconds(30)))
            .toList();
    cluster.time.runUntil(ofMinutes(1), () -> answers.stream().allMatch(CompletableFuture::isDone));
    return hosts.stream()
        .filter(it ->
            WholeCluster.json(answers.get(hosts.indexOf(it)).join())
                .path("drained")
                .asBoolean(false))
        .toList();
  }

  static void turnOff(SimHost host) {
    host.stopPrograms();
    host.stop();
    host.powerOff();
  }

  private static void addHost(Workload work) {
    SimHost host = work.cluster.addHost();
    host.start();
    work.startPrograms(host);
    work.awaitAll();
  }

  /** As docs/remove-host.md says. A voter first gives its vote to a new host. */
  private static void removeHost(Workload work) {
    WholeCluster cluster = work.cluster;
    SimHost old = cluster.leader();
    if (cluster.layout.voters() > 0) {
      addHost(work);
      List<SimHost> voters = cluster.others(old);
      String change =
          "{'remove': ['%s'], 'add': ['%s']}".formatted(old.address(), voters.get(2).address());
      cluster.until(
          "the vote has moved",
          () ->
              old.change("POST", "/api/v1/rings/default/voters", change)
                  .body()
                  .contains("\"done\""));
      for (SimHost host : cluster.hosts) {
        host.configure(
            "rings.default.leader_election.voters="
                + voters.stream().map(it -> "'" + it.address() + "'").toList());
        host.reload();
      }
    }
    old.drainSafely("1h");
    old.change("POST", "/api/v1/retire", "");
    turnOff(old);
    cluster.hosts.remove(old);
  }

  static void deploy(Workload work) {
    for (SimHost host : work.cluster.hosts) {
      host.stopPrograms();
      work.cluster.runFor(ofSeconds(2));
      work.startPrograms(host);
      work.cluster.runFor(ofSeconds(10));
    }
  }

  private static void load(Workload work, SimHost host, Duration duration) {
    work.allowSplit();
    work.cluster.stallRepeatedly(host::freeze, ofMillis(600), ofSeconds(1), duration);
  }

  private static void loadInBursts(Workload work) {
    SimHost first = work.cluster.leader();
    for (int minute = 0; minute < 60; minute++) {
      load(work, first, ofSeconds(12));
      work.cluster.runFor(ofMinutes(1));
    }
  }

  private static void loadAll(Workload work) {
    WholeCluster cluster = work.cluster;
    cluster.hosts.forEach(host ->
        cluster.time.after(cluster.between(0, 1_000), () -> load(work, host, ofMinutes(10))));
    cluster.runFor(ofMinutes(10));
  }

  private static void losePath(Workload work) {
    SimHost leader = work.cluster.leader();
    work.allowSplit();
    work.cluster.cut(leader, work.cluster.any(work.cluster.others(leader)));
    work.cluster.runFor(ofSeconds(2));
    work.cluster.repairNetwork();
  }

  private static void pauseLeader(Workload work, int times) {
    SimHost first = work.cluster.leader();
    work.allowSplit();
    for (int i = 0; i < times; i++) {
      first.freeze(ofSeconds(2));
      work.cluster.runFor(ofSeconds(9));
    }
  }

  /** Meanwhile clients make changes. Each must succeed at its first attempt. */
  private static void slowDisks(Workload work) {
    WholeCluster cluster = work.cluster;
    int starts = work.ledger.starts();
    int turns = work.turns();
    long end = cluster.time.nanoTime() + ofMinutes(10).toNanos();
    cluster.hosts.forEach(host -> host.slowDisk(ofSeconds(2)));
    for (int round = 0; cluster.time.nanoTime() < end; round++) {
      SimHost host = cluster.any(cluster.hosts);
      String session = succeed(host, "PUT", "/v1/session/create", "{}").path("ID").asString();
      assertThat(succeed(host, "PUT", "/v1/kv/lock?acquire=" + session, "").asBoolean()).isTrue();
      assertThat(succeed(host, "PUT", "/v1/kv/lock?release=" + session, "").asBoolean()).isTrue();
      succeed(host, "PUT", "/api/v1/pools/spare", "{'items': ['item-%d']}".formatted(round));
      succeed(host, "DELETE", "/api/v1/pools/spare", "");
      cluster.runFor(cluster.between(0, 10_000));
    }
    cluster.hosts.forEach(host -> host.slowDisk(Duration.ZERO));
    assertThat(work.ledger.starts() - starts)
        .as("starts, of which each is the cron job's")
        .isEqualTo(work.turns() - turns);
  }

  private static JsonNode succeed(SimHost host, String method, String target, String body) {
    TextResponse answer = host.ask(method, target, body);
    assertThat(answer.status()).as("%s %s: %s", method, target, answer.body()).isBetween(200, 299);
    return WholeCluster.json(answer);
  }

  @Override
  public String toString() {
    return title;
  }
}
