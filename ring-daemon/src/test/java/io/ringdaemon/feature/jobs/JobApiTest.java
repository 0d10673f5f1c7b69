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
import io.ringdaemon.web.Site;
import io.ringdaemon.web.http.Response;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** The routes of jobs on a lone node, in virtual time. */
class JobApiTest {
  private final VirtualTime time = new VirtualTime(1);
  private final VirtualTime.Node node = time.node();
  private Site site;
  private JobMember member;

  private void start() {
    World world = node.world();
    KvStore store = new InMemoryKvStore(world);
    RingMember ring = LoneMember.start(world, store);
    member = new JobMember(world, store, LoneMember.NODE, ring, null);
    site = new Site(new FakeService().with(JobsTest.feature(world, store, ring, member)));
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
