package io.ringdaemon.whole;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.pool.PoolKind;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import tools.jackson.databind.json.JsonMapper;

/**
 * A service, a cron job, a pool, an election and a leader's command on each host of a cluster. It
 * also follows who leads.
 */
final class Workload {
  static final String POOL = "/api/v1/pools/cameras";
  static final String ELECTION = "billing-" + PoolKind.LEAD;

  private static final Duration WATCH = Duration.ofMillis(20);

  final WholeCluster cluster;
  final Ledger ledger;
  private final Set<Long> turns = new HashSet<>(); // of the cron job, by their minutes
  private final Set<Long> epochs = new HashSet<>(); // of the leaders
  private List<String> items = List.of();
  private long ledAt;
  private long longestVacancy;

  /** No program runs yet. */
  Workload(WholeCluster cluster) {
    this.cluster = cluster;
    this.ledger = new Ledger(cluster);
  }

  /** Starts the daemons and the programs, and waits until all work runs. */
  static Workload start(WholeCluster cluster) {
    Workload work = new Workload(cluster.start());
    work.begin();
    return work;
  }

  void begin() {
    ledAt = cluster.time.nanoTime();
    watchLeaders();
    setList(cluster.hosts.get(0), 0);
    ledger.expect(ELECTION);
    ledger.expect(ServiceModel.WORK);
    cluster.hosts.forEach(this::startPrograms);
    expectTurns();
    awaitAll();
  }

  /** Those that don't run yet. */
  void startPrograms(SimHost host) {
    if (host.programs.isEmpty()) {
      var started =
          List.of(
              WorkerModel.ofPool(this, host),
              WorkerModel.ofElection(this, host, WorkerModel.Times.DEFAULT),
              new ServiceModel(this, host),
              new CronModel(this, host),
              new LeadCommandModel(this, host));
      cluster.tell("%s starts %d programs".formatted(host, started.size()));
    }
  }

  /** The list that was confirmed last, or is being set. */
  List<String> items() {
    return items;
  }

  /** Sets a list of six cameras, which begins with this number. */
  void setList(SimHost through, int first) {
    items.forEach(ledger::forget);
    items = IntStream.range(first, first + 6).mapToObj("camera-%03d"::formatted).toList();
    through.change("PUT", POOL, JsonMapper.shared().writeValueAsString(Map.of("items", items)));
    items.forEach(ledger::expect);
  }

  /**
   * Hosts may lose sight of each other from now on. Without voters, each side then does all work.
   */
  void allowSplit() {
    ledger.isExclusive = cluster.layout.voters() > 0;
  }

  void awaitAll() {
    cluster.until(
        "all work runs, and all are healthy",
        () -> ledger.resting(Duration.ZERO).isEmpty() && cluster.isHealthy());
  }

  /** A turn of the cron job rests from its due time until some host begins it. */
  private void expectTurns() {
    long period = CronModel.PERIOD.toNanos();
    cluster.time.after(
        Duration.ofNanos(period - cluster.time.nanoTime() % period),
        () -> {
          ledger.expect(CronModel.WORK);
          expectTurns();
        });
  }

  void onTurn(long minute) {
    assertThat(turns.add(minute) || !ledger.isExclusive)
        .as("the only run of the cron job in minute %d", minute)
        .isTrue();
  }

  /** How many turns of the cron job have begun. */
  int turns() {
    return turns.size();
  }

  private void watchLeaders() {
    long now = cluster.time.nanoTime();
    List<SimHost> leaders = cluster.leaders();
    if (cluster.layout.voters() > 0 && leaders.size() > 1) {
      throw new AssertionError("two leaders: " + leaders);
    }
    leaders.forEach(it -> epochs.add(it.leadsIn()));
    ledAt = leaders.isEmpty() ? ledAt : now;
    longestVacancy = Math.max(longestVacancy, now - ledAt);
    cluster.time.after(WATCH, this::watchLeaders);
  }

  /** How many leaderships there have been. */
  int leaderships() {
    return epochs.size();
  }

  /** The longest time without a leader since the last call. */
  Duration takeLongestVacancy() {
    Duration longest = Duration.ofNanos(longestVacancy);
    longestVacancy = 0;
    return longest;
  }
}
