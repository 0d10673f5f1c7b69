package io.ringdaemon.whole;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.Sample;
import io.ringdaemon.web.TextResponse;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Without voters, the leader confirms only what its disk has. */
@Tag("slow")
class ConfirmedChangesTest {
  private static final String JOB = "/api/v1/jobs/invoices";
  private static final String POOL = "/api/v1/pools/cameras";
  private static final String ELECTION = "/api/v1/elections/billing";

  /** {@code confirm} returns right after the confirmation. */
  record Change(String name, Consumer<SimHost> confirm, Consumer<SimHost> check) {
    @Override
    public String toString() {
      return name;
    }
  }

  private static final List<Change> CHANGES =
      List.of(
          new Change(
              "a key",
              host -> host.change("PUT", "/v1/kv/setting", "new"),
              host ->
                  assertThat(host.change("GET", "/v1/kv/setting?raw", "").body()).isEqualTo("new")),
          new Change(
              "a lock",
              host -> assertThat(acquire(host, session(host)).body()).contains("true"),
              host -> assertThat(acquire(host, session(host)).body()).contains("false")),
          new Change(
              "a daily job",
              host -> assertThat(begin(host, "first").status()).isEqualTo(200),
              host -> assertThat(begin(host, "second").status()).isEqualTo(409)),
          new Change(
              "a list",
              host -> host.change("PUT", POOL, "{'items': ['door']}"),
              host -> assertThat(host.change("GET", POOL, "").body()).contains("door")),
          new Change(
              "the lead of an application",
              host -> assertThat(leads(host, "first")).isTrue(),
              host -> assertThat(leads(host, "second")).isFalse()));

  private static String session(SimHost host) {
    return WholeCluster.json(host.change("PUT", "/v1/session/create", "{'TTL': '10m'}"))
        .required("ID")
        .asString();
  }

  private static TextResponse acquire(SimHost host, String session) {
    return host.ask("PUT", "/v1/kv/leader?acquire=" + session, "");
  }

  private static TextResponse begin(SimHost host, String holder) {
    return host.ask("POST", JOB + "/begin?every=24h&wait=10s&holder=" + holder, "");
  }

  /** Renews until the candidate is told to lead, for up to 10 s. */
  private static boolean leads(SimHost host, String candidate) {
    String target = ELECTION + "/candidates/" + candidate + "?wait=0s";
    long seen = 0;
    for (int i = 0; i < 200; i++) {
      host.cluster.runFor(Duration.ofMillis(50));
      String renewal = "{'incarnation': 'a', 'lease': '10m', 'seen': %d}".formatted(seen);
      var answer = WholeCluster.json(host.change("POST", target, renewal));
      if (!answer.required("hold").isEmpty()) {
        return true;
      }
      seen = answer.required("version").asLong();
    }
    return false;
  }

  static Stream<Arguments> cuts() {
    return Stream.of(Layout.ONE_HOST, Layout.TWO_HOSTS)
        .flatMap(layout -> CHANGES.stream().map(change -> Arguments.of(layout, change)));
  }

  /** The disks are slow, so that a write which nobody waits for is still under way. */
  @ParameterizedTest
  @MethodSource("cuts")
  void aChangeSurvivesAPowerCutRightAfterItsConfirmation(Layout layout, Change change) {
    try (WholeCluster cluster = new WholeCluster(Sample.SEED, layout).start()) {
      cluster.hosts.forEach(host -> host.slowDisk(Duration.ofMillis(200)));
      SimHost host = cluster.any(cluster.hosts);
      host.change("PUT", "/v1/kv/earlier", "");
      host.change("PUT", "/api/v1/pools/earlier", "{'items': ['yard']}");
      host.change("POST", "/api/v1/jobs/earlier/begin?every=1h", "");
      change.confirm.accept(host);
      cluster.hosts.forEach(SimHost::powerOff);

      cluster.hosts.forEach(SimHost::start);
      cluster.runFor(ofSeconds(20));
      change.check.accept(cluster.any(cluster.hosts));
    }
  }

  @Test
  void aFailedDiskRefusesNewWorkWithTheCauseAndLetsTheRestGoOnAndEnd() {
    try (WholeCluster cluster = new WholeCluster(1, Layout.ONE_HOST)) {
      Workload work = Workload.start(cluster);
      SimHost host = cluster.leader();
      String session = session(host);
      acquire(host, session);
      begin(host, "first");
      cluster.runFor(ofSeconds(10));
      int starts = work.ledger.starts();
      host.disk.setBroken(true);

      assertThat(host.ask("POST", JOB + "/end?exit_code=0&holder=first", "").status())
          .isEqualTo(204);
      assertThat(host.ask("PUT", "/v1/kv/leader?release=" + session, "").body()).contains("true");
      assertThat(
              List.of(
                  acquire(host, session),
                  host.ask("PUT", "/v1/kv/setting", "new"),
                  host.ask("PATCH", POOL, "{'add': ['roof']}"),
                  host.ask("PATCH", POOL, "{'add': ['gate']}"),
                  host.ask("POST", JOB + "/pause", ""),
                  host.ask("POST", "/api/v1/jobs/other/begin?every=1h", "")))
          .allSatisfy(answer -> assertThat(answer.status()).isGreaterThanOrEqualTo(500))
          .allSatisfy(answer -> assertThat(answer.body()).contains("Input/output error"));
      cluster.runFor(ofMinutes(2));
      assertThat(host.ask("PUT", "/v1/session/renew/" + session, "").status()).isEqualTo(200);
      assertThat(host.ask("GET", "/v1/kv/setting?consistent", "").status()).isEqualTo(404);
      assertThat(host.get(POOL).toString()).doesNotContain("gate");
      assertThat(work.ledger.resting(Duration.ZERO)).containsExactly(CronModel.WORK);
      assertThat(work.ledger.starts()).isEqualTo(starts);

      host.disk.setBroken(false);
      assertThat(acquire(host, session).body()).contains("true");
      assertThat(host.ask("PATCH", POOL, "{'add': ['gate']}").status()).isEqualTo(200);
    }
  }

  @ParameterizedTest
  @CsvSource({"saved, 200", "done, 500", "'', 500"})
  void aReleaseFreesItsLockButConfirmsNoUnsavedValue(String value, int status) {
    try (WholeCluster cluster = new WholeCluster(1, Layout.ONE_HOST).start()) {
      SimHost host = cluster.leader();
      String session = session(host);
      host.change("PUT", "/v1/kv/import?acquire=" + session, "saved");
      host.disk.setBroken(true);

      assertThat(host.ask("PUT", "/v1/kv/import?release=" + session, value).status())
          .isEqualTo(status);
      assertThat(host.ask("GET", "/v1/kv/import", "").body()).doesNotContain(session);
    }
  }

  @Test
  void aReleaseDoesNotConfirmTheValueOfAnEarlierWriteThatFailed() {
    try (WholeCluster cluster = new WholeCluster(1, Layout.ONE_HOST).start()) {
      SimHost host = cluster.leader();
      String session = session(host);
      acquire(host, session);
      host.disk.setBroken(true);

      assertThat(host.ask("PUT", "/v1/kv/leader", "done").status()).isEqualTo(500);
      assertThat(host.ask("PUT", "/v1/kv/leader?release=" + session, "done").body())
          .contains("Input/output error");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"first", "second"})
  void aStartThatTheDiskHasFailedCostsNoTurnAndIsNoLostRun(String nextHolder) {
    try (WholeCluster cluster = new WholeCluster(1, Layout.ONE_HOST).start()) {
      SimHost host = cluster.leader();
      host.disk.setBroken(true);
      assertThat(begin(host, "first").status()).isGreaterThanOrEqualTo(500);
      cluster.runFor(ofSeconds(50));
      if (nextHolder.equals("second")) {
        assertThat(host.ask("POST", JOB + "/end?unstarted&holder=first", "").status())
            .isEqualTo(204);
      }
      host.disk.setBroken(false);

      assertThat(begin(host, nextHolder).status()).isEqualTo(200);
      assertThat(host.get(JOB).required("runs").findValuesAsString("state"))
          .startsWith("running")
          .doesNotContain("lost");
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aLeaderWhoseDiskFailsHandsOverOnceAndNoWorkStops(boolean hangs) {
    try (WholeCluster cluster = new WholeCluster(1, Layout.TWO_HOSTS)) {
      Workload work = Workload.start(cluster);
      SimHost first = cluster.leader();
      int leaderships = work.leaderships();
      int others = work.ledger.starts() - work.turns();
      first.disk.setBroken(!hangs);
      first.hangDisk(hangs ? ofMinutes(5) : Duration.ZERO);
      cluster.runFor(ofMinutes(4));

      assertThat(cluster.leader()).isNotSameAs(first);
      assertThat(work.leaderships()).isEqualTo(leaderships + 1);
      assertThat(work.turns()).isEqualTo(4);
      assertThat(work.ledger.starts() - work.turns())
          .as("only the leader's command has moved")
          .isEqualTo(others + 1);
      assertThat(first.ask("PUT", "/v1/kv/setting", "new").status()).isEqualTo(200);

      first.disk.setBroken(false);
      cluster.until("the lowest token is back", () -> first.leadsIn() > 0);
    }
  }

  /** Nothing asks the disk again here, so the sync that hangs must fail by itself. */
  @Test
  void aGrantThatWaitsForAHangingDiskMovesTheLead() {
    try (WholeCluster cluster = new WholeCluster(1, Layout.TWO_HOSTS).start()) {
      SimHost first = cluster.leader();
      Workload work = new Workload(cluster);
      first.hangDisk(ofMinutes(10));
      WorkerModel.ofElection(work, first, WorkerModel.Times.DEFAULT);

      cluster.until("it is elected", () -> !work.ledger.holdersOf(Workload.ELECTION).isEmpty());
      assertThat(cluster.leader()).isNotSameAs(first);
    }
  }

  @Test
  void aLeaderStaysIfNoOtherDiskWorks() {
    try (WholeCluster cluster = new WholeCluster(1, Layout.TWO_HOSTS)) {
      Workload work = Workload.start(cluster);
      int leaderships = work.leaderships();
      cluster.hosts.forEach(host -> host.disk.setBroken(true));
      cluster.runFor(ofMinutes(4));

      assertThat(work.leaderships()).isEqualTo(leaderships);
      assertThat(work.ledger.resting(Duration.ZERO)).containsExactly(CronModel.WORK);
    }
  }

  @Test
  void aDiskThatHangsConfirmsNothingAndIsNamed() {
    try (WholeCluster cluster = new WholeCluster(1, Layout.ONE_HOST).start()) {
      SimHost host = cluster.leader();
      host.hangDisk(ofMinutes(2));

      assertThat(host.ask("PUT", "/v1/kv/setting", "new").status()).isEqualTo(500);
      assertThat(host.ask("PUT", "/v1/kv/setting", "newer").body())
          .contains("the disk hasn't answered");
      cluster.runFor(ofMinutes(2));
      assertThat(host.ask("PUT", "/v1/kv/setting", "newest").status()).isEqualTo(200);
    }
  }
}
