package io.ringdaemon.web.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.ring.Ring;
import io.ringdaemon.web.FakeService;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.Finding.Level;
import io.ringdaemon.web.Predecessor;
import io.ringdaemon.web.RingStatus;
import io.ringdaemon.web.Views;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class VerdictTest {
  private static final String HEALTHY = "a:ACTIVE:10 b:ACTIVE:2000000000 c:ACTIVE:4000000000";

  private static Verdict of(FakeService service) {
    return Verdict.of(service.rings().get(0), service.snapshot().node());
  }

  private static Verdict led(String line) {
    return of(new FakeService().with(Views.ring(line), "a"));
  }

  @Test
  void healthyRingNamesItsLeader() {
    Verdict verdict = led(HEALTHY);

    assertThat(verdict.findings()).hasSize(1);
    assertThat(verdict.first().level()).isEqualTo(Level.WELL);
    assertThat(verdict.first().what()).contains("a is the leader");
    assertThat(verdict.first().effect()).contains("3 instances", "3 replicas");
    assertThat(verdict.alarm()).isEmpty();
  }

  @Test
  void instanceThatIsDownIsNamedWithCauseTimeEffectAndRemedy() {
    FakeService service = new FakeService();
    service.predecessor = Optional.of(new Predecessor("c", 6, Views.NOW, false));
    Verdict verdict = of(service.with(Views.ring(HEALTHY + "::dead"), "a"));

    assertThat(verdict.first().level()).isEqualTo(Level.ALARM);
    assertThat(verdict.first().what()).isEqualTo("c is down.");
    assertThat(verdict.first().effect())
        .contains("08:57:00 UTC (3 min ago)", "stopped answering", "a took over", "2 of 3")
        .contains("there may be two leaders");
    assertThat(verdict.first().forget()).containsExactly("c");
    assertThat(verdict.alarm()).isEqualTo("1 down");
  }

  @Test
  void aFormerLeaderThatHadHandedOverIsNoSecondLeader() {
    FakeService service = new FakeService();
    service.predecessor = Optional.of(new Predecessor("c", 6, Views.NOW, true));

    assertThat(of(service.with(Views.ring(HEALTHY + "::dead"), "a")).first().effect())
        .doesNotContain("took over", "two leaders");
  }

  @Test
  void aLeaderThatHasLedForLongDidNotTakeOverFromOneThatWentDownNow() {
    FakeService service = new FakeService();
    service.predecessor =
        Optional.of(new Predecessor("c", 6, Views.NOW.minus(Duration.ofHours(1)), false));

    assertThat(of(service.with(Views.ring(HEALTHY + "::dead"), "a")).first().effect())
        .doesNotContain("took over");
  }

  @Test
  void aStoreThatFailsComesFirstAndNoRestartIsAdvisedForMissingHeartbeats() {
    FakeService service = new FakeService();
    service.own = new RingStatus.OwnFailures("", true);
    Ring ring = Views.ring(HEALTHY + "::heartbeat");
    Verdict verdict = of(service.put(ring, Optional.empty(), List.of(), "etcd is full"));

    assertThat(verdict.first().what()).contains("etcd is full");
    assertThat(verdict.others().get(0).action())
        .contains("Repair the store")
        .doesNotContain("Restart");
    assertThat(verdict.others().get(0).forget()).isEmpty();
  }

  @Test
  void missingLeaderComesFirstWhileMostInstancesAreUp() {
    FakeService service =
        new FakeService().with(Views.ring(HEALTHY + " d:ACTIVE:3000000000::dead"), "nobody");

    assertThat(of(service).first().what()).contains("No leader", "5 min");
    assertThat(of(service).alarm()).isEqualTo("no leader, 1 down");
  }

  @Test
  void mostInstancesDownAreTheCauseAndForgettingThemIsNotOffered() {
    Verdict verdict =
        of(
            new FakeService()
                .with(
                    Views.ring("a:ACTIVE:10 b:ACTIVE:2000000000::dead c:ACTIVE:4000000000::dead"),
                    "nobody"));

    assertThat(verdict.first().what()).contains("2 of 3", "b and c");
    assertThat(verdict.first().effect())
        .contains("lookups still work", "fewer than 2 of 3", "there may be two leaders");
    assertThat(verdict.first().action()).contains("this node's network", "Restart b and c");
    assertThat(verdict.first().forget()).isEmpty();
    assertThat(verdict.others()).extracting(Finding::tag).contains("no leader");
  }

  @Test
  void allInstancesDownMeansThatNoKeyHasAnOwner() {
    Verdict verdict = led("a:ACTIVE:10::dead b:ACTIVE:20::dead");

    assertThat(verdict.first().what()).contains("Both instances are down");
    assertThat(verdict.first().effect()).contains("No key has a healthy owner");
    assertThat(verdict.replicas().lookups()).isFalse();
  }

  @Test
  void zoneIsNamedIfAllOfItIsDown() {
    Verdict verdict =
        led("a:ACTIVE:1:x b:ACTIVE:2:x c:ACTIVE:3:x d:ACTIVE:4:y:dead e:ACTIVE:5:y:dead");

    assertThat(verdict.first().what()).contains("2 of 5", "zone y");
    assertThat(verdict.first().effect()).doesNotContain("two leaders");
    assertThat(verdict.first().action()).contains("Check zone y");
  }

  @Test
  void claimThatIsNoLongerConfirmedIsNoLeadership() {
    FakeService service = new FakeService();
    service.confirmed = false;
    service.with(Views.ring(HEALTHY), "a");

    assertThat(of(service).alarm()).isEqualTo("no leader");
    assertThat(of(service).first().what()).isEqualTo("This daemon is late in confirming its lead.");
    assertThat(of(service).first().level()).isEqualTo(Finding.Level.WARNING);
  }

  @Test
  void ringWithoutElectionMissesNoLeader() {
    assertThat(of(new FakeService().with(Views.ring(HEALTHY))).first().level())
        .isEqualTo(Level.WELL);
  }

  @Test
  void instancesWhoseHeartbeatsMayHaveBeenMissedAreNoAlarm() {
    Verdict verdict = led("a:ACTIVE:10::unheard b:ACTIVE:20::unheard c:ACTIVE:30::unheard");

    assertThat(verdict.first().level()).isEqualTo(Level.WARNING);
    assertThat(verdict.first().what()).isEqualTo("Waiting for heartbeats of a, b and c.");
    assertThat(verdict.others()).noneMatch(one -> one.what().contains("answering"));
  }

  @Test
  void aRestartIsNoProblem() {
    Verdict verdict = led(HEALTHY + "::restarting");

    assertThat(verdict.findings()).hasSize(1);
    assertThat(verdict.first().level()).isEqualTo(Level.NOTICE);
    assertThat(verdict.first().what()).isEqualTo("c is restarting.");
    assertThat(verdict.first().effect()).contains("keeps its keys");
    assertThat(verdict.alarm()).isEmpty();
  }

  @Test
  void suspectAndFailingInstancesAreWarnings() {
    Verdict suspect = led(HEALTHY + "::suspected");
    Verdict failing = led(HEALTHY + "::check");

    assertThat(suspect.first().level()).isEqualTo(Level.WARNING);
    assertThat(suspect.first().effect()).contains("can't lead");
    assertThat(failing.findings())
        .anySatisfy(finding -> {
          assertThat(finding.level()).isEqualTo(Level.WARNING);
          assertThat(finding.tag()).isEqualTo("1 failing");
          assertThat(finding.effect()).contains("disk full");
        });
  }

  @Test
  void anInstanceThatWaitsForItsCheckIsExplainedOnce() {
    assertThat(led(HEALTHY + " new:JOINING:::check").findings())
        .singleElement()
        .satisfies(finding -> {
          assertThat(finding.level()).isEqualTo(Level.WARNING);
          assertThat(finding.what()).contains("new stays JOINING until its health check");
          assertThat(finding.effect()).contains("disk full");
        });
    assertThat(led("a:JOINING:::check b:JOINING:::check").alarm()).contains("lookups failing");
  }

  @Test
  void fewerInstancesThanReplicasIsANoticeAndFewerThanAQuorumAWarning() {
    assertThat(led("a:ACTIVE:10 b:ACTIVE:20").first().level())
        .as("two hosts with the defaults")
        .isEqualTo(Level.WELL);
    Ring ofFive = Views.ring("default", 5, "a:ACTIVE:10 b:ACTIVE:20 c:ACTIVE:30");
    assertThat(of(new FakeService().with(ofFive, "a")).first().level()).isEqualTo(Level.NOTICE);
    Verdict one = led("a:ACTIVE:10");

    assertThat(one.first().level()).isEqualTo(Level.WARNING);
    assertThat(one.first().effect()).contains("lookups work", "need 2");
  }

  @Test
  void nobodyHearsOfReplicasWhoHasNotAskedForThem() {
    FakeService service = new FakeService();
    service.usesReplicas = false;

    assertThat(of(service.with(Views.ring("a:ACTIVE:10"), "a")).first().level())
        .isEqualTo(Level.WELL);
    assertThat(of(service.with(Views.ring("a:ACTIVE:10 b:ACTIVE:20::dead"), "a")).findings())
        .singleElement()
        .satisfies(it -> assertThat(it.effect()).doesNotContainIgnoringCase("replica"));
  }

  @Test
  void firstDaemonIsNoAlarmAndNamesTheCommandForTheSecond() {
    FakeService service = new FakeService();
    service.secondDaemon = "ring-daemon run --join=127.0.0.1:7946";
    Verdict verdict = of(service.with(Views.ring("a:ACTIVE:10"), "a"));

    assertThat(verdict.findings()).hasSize(1);
    assertThat(verdict.first().level()).isEqualTo(Level.NOTICE);
    assertThat(verdict.first().command()).isEqualTo(service.secondDaemon);
    assertThat(verdict.alarm()).isEmpty();
  }

  @Test
  void ringInWhichNobodyServesIsAnAlarm() {
    Verdict verdict = led("a:ACTIVE:10::check b:LEAVING:20");

    assertThat(verdict.first().level()).isEqualTo(Level.ALARM);
    assertThat(verdict.first().tag()).isEqualTo("lookups failing");
  }

  @Test
  void shareOfKeysWithTooFewReplicasIsNamed() {
    Verdict verdict =
        led(
            "a:ACTIVE:500000000 b:ACTIVE:1000000000 c:ACTIVE:2000000000::dead"
                + " d:ACTIVE:3000000000::dead e:ACTIVE:3500000000");

    assertThat(verdict.first().effect()).containsPattern("about [0-9.]+% of keys have fewer");
  }

  @Test
  void clockSkewIsNamed() {
    Verdict verdict = led(HEALTHY.replace("b:ACTIVE:2000000000", "b:ACTIVE:2000000000::ahead"));

    assertThat(verdict.first().what()).contains("clock of b");
    assertThat(verdict.alarm()).isEqualTo("clock skew");
  }

  @Test
  void clockOfThisNodeIsWrongIfMostOthersDiffer() {
    Verdict verdict = led("a:ACTIVE:10 b:ACTIVE:20::ahead c:ACTIVE:30::ahead");

    assertThat(verdict.first().what()).contains("clock of this node");
    assertThat(verdict.first().effect()).contains("b and c");
  }

  @Test
  void alertsOfRingAndNodeAreAlarms() {
    FakeService service = new FakeService();
    service.put(Views.ring(HEALTHY), Optional.empty(), List.of(), "two nodes are called ring-1");
    service.alerts.add("data_dir is full");

    assertThat(of(service).findings())
        .extracting(Finding::what)
        .containsExactly("two nodes are called ring-1.", "This node: data_dir is full.");
  }

  @Test
  void joiningAndLeavingAreNotices() {
    Verdict verdict = led(HEALTHY + " d:JOINING:77 e:LEAVING:99");

    assertThat(verdict.alarm()).isEmpty();
    assertThat(verdict.findings())
        .extracting(Finding::what)
        .containsExactly("e is leaving.", "d is joining.");
  }

  @Test
  void emptyRingIsANotice() {
    Ring empty = Views.ring("");

    assertThat(of(new FakeService().with(empty, "")).first().level()).isEqualTo(Level.NOTICE);
  }
}
