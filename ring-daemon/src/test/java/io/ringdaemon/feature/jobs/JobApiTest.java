package io.ringdaemon.feature.jobs;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.LoneMember;
import io.ringdaemon.job.JobMember;
import io.ringdaemon.kv.InMemoryKvStore;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.member.RingMember;
import io.ringdaemon.proto.JobRun;
import io.ringdaemon.time.VirtualTime;
import io.ringdaemon.time.World;
import io.ringdaemon.web.FakeService;
import io.ringdaemon.web.Feature;
import io.ringdaemon.web.Site;
import io.ringdaemon.web.http.Response;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TimeZone;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** The routes of jobs on a lone node, in virtual time. */
class JobApiTest {
  private final VirtualTime time = new VirtualTime(1);
  private final VirtualTime.Node node = time.node();
  private Site site;
  private JobMember member;

  private Feature jobs;
  private RingMember ring;

  private void start() {
    World world = node.world();
    KvStore store = new InMemoryKvStore(world);
    ring = LoneMember.start(world, store);
    member = new JobMember(world, store, LoneMember.NODE, ring, null);
    jobs = JobsTest.feature(world, store, ring, member);
    site = new Site(new FakeService().with(jobs));
  }

  private CompletableFuture<Response> post(String action) {
    var response = site.begin("POST", "/api/v1/jobs/report/" + action, Map.of(), "");
    time.runFor(Duration.ofMillis(500));
    return response;
  }

  @Test
  void aLeaseIsStoredSoThatOlderLeadersWaitForItAndTheStopTime() {
    node.enter(this::start);
    time.runFor(Duration.ofSeconds(30));
    assertThat(post("begin?holder=h&lease=4s").join().status()).isEqualTo(400);
    assertThat(post("begin?every=1h&lease=15s").join().status()).isEqualTo(400);
    assertThat(post("begin?holder=h&lease=20s&stop_time=3s").join().status()).isEqualTo(200);
    JobRun run = member.table().job("report").getRuns(0);
    assertThat(List.of(run.getLease(), run.getKillDelay(), run.getStopTime()))
        .containsExactly(20_000L, 3_000L, 23_000L);
  }

  @Test
  void aDrainedHostWaitsForAnotherToRunItsServiceAndThenNamesIt() {
    node.enter(this::start);
    time.runFor(Duration.ofSeconds(30));
    post("begin?holder=h&lease=15s").join();
    post("end?holder=h&stopped").join();
    assertThat(jobs.work()).isEmpty();

    node.enter(() -> ring.drain(true));
    assertThat(jobs.work()).containsExactly("No other host runs the service report yet.");
    assertThat(jobs.strandedWork()).isEmpty();

    time.runFor(Duration.ofSeconds(30));
    assertThat(jobs.work()).isEmpty();
    assertThat(jobs.strandedWork()).singleElement().asString().contains("the service report");
  }

  @Test
  void aTurnIsShorterWhenDaylightSavingTimeBegins() {
    TimeZone usual = TimeZone.getDefault();
    TimeZone.setDefault(TimeZone.getTimeZone("Europe/Berlin"));
    try {
      node.skew(Duration.between(time.now(), Instant.parse("2027-03-28T00:10:00Z")));
      node.enter(this::start);
      time.runFor(Duration.ofSeconds(30));
      assertThat(post("begin?every=2h").join().status()).isEqualTo(200);

      time.runFor(Duration.ofHours(1)); // from 01:10 to 03:10 in local time

      assertThat(post("begin?every=2h").join().status()).isEqualTo(200);
    } finally {
      TimeZone.setDefault(usual);
    }
  }

  @Test
  void aClientThatVanishesWhileItWaitsDoesNotGetTheJob() {
    node.enter(this::start);
    time.runFor(Duration.ofSeconds(30));
    assertThat(post("begin?holder=first")).isCompletedWithValueMatching(it -> it.status() == 200);
    assertThat(post("begin?holder=vanished").cancel(false)).as("it was waiting").isTrue();
    assertThat(post("end?holder=first&stopped"))
        .isCompletedWithValueMatching(it -> it.status() == 204);
    assertThat(post("begin?holder=next")).isCompletedWithValueMatching(it -> it.status() == 200);
  }
}
