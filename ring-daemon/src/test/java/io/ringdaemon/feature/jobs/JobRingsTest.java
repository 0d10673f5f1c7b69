package io.ringdaemon.feature.jobs;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.LoopbackConfig;
import io.ringdaemon.daemon.assembly.Daemon;
import io.ringdaemon.daemon.assembly.Startup;
import io.ringdaemon.store.etcd.EtcdServer;
import io.ringdaemon.web.FakeService;
import io.ringdaemon.web.Site;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.Callable;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** One job has had its turn and one is paused. No change of the rings lets either begin. */
@Tag("slow")
class JobRingsTest {
  private static final String JOBS = "/api/v1/jobs/";

  @TempDir Path folder;
  private Daemon daemon;
  private Site site;

  @BeforeEach
  void runTwoJobs() {
    restart();
    assertThat(begin("backup")).isEqualTo(200);
    assertThat(begin("purge")).isEqualTo(200);
    await(() -> status("POST", "purge/pause") == 204);
  }

  @AfterEach
  void stop() {
    if (daemon != null) {
      daemon.leave().toCompletableFuture().join();
      daemon = null;
    }
  }

  private void restart(String... settings) {
    stop();
    daemon = Startup.start(LoopbackConfig.of(folder, "one", settings), true);
    FakeService service = new FakeService();
    daemon.features().forEach(service::with);
    site = new Site(service);
  }

  private static void await(Callable<Boolean> condition) {
    Awaitility.await().atMost(Duration.ofMinutes(2)).until(condition);
  }

  private int status(String method, String path) {
    return site.begin(method, JOBS + path, Map.of(), "").join().status();
  }

  private int begin(String job) {
    return status("POST", job + "/begin?every=24h&wait=2m");
  }

  private void assertBothAreKnown() {
    assertThat(begin("backup")).isEqualTo(409);
    assertThat(begin("purge")).isEqualTo(409);
    await(() -> site.get(JOBS + "purge").body().contains("\"paused\""));
  }

  private String ringOf(String job) {
    await(() -> site.get(JOBS + job).status() == 200);
    return site.get(JOBS + job).body().replaceAll("(?s).*\"ring\": ?\"(\\w+)\".*", "$1");
  }

  @Test
  void aJobStaysInItsRingUntilItIsRemoved() {
    restart("rings.default.register=true", "rings.jobs.tokens_observe_period=0s");
    assertBothAreKnown();
    assertThat(ringOf("backup")).isEqualTo("default");
    assertThat(begin("report")).isEqualTo(200);
    assertThat(ringOf("report")).isEqualTo("jobs");

    await(() -> status("DELETE", "backup") != 503);
    assertThat(begin("backup")).isEqualTo(200);
    await(() -> ringOf("backup").equals("jobs"));
  }

  @Test
  void jobsOfARingThatIsNoLongerConfiguredDoNotBegin() throws Exception {
    stop();
    Files.move(folder.resolve("one/default.jobs"), folder.resolve("one/former.jobs"));
    restart();
    assertThat(begin("report")).isEqualTo(200);
    var refusal = site.postJson(JOBS + "purge/begin?every=24h", "");
    assertThat(refusal.status()).isEqualTo(404);
    assertThat(refusal.body()).contains("left behind in the gossip ring former", "former.jobs");
    assertThat(site.get("/api/v1/health").body())
        .contains("Jobs were left behind in the ring former: backup and purge.");
  }

  @Test
  void jobsMoveWithTheirRingAndDoNotBeginBefore() throws Exception {
    try (EtcdServer etcd = EtcdServer.start(folder)) {
      String kvstore = "rings.default.kvstore.";
      String endpoints = kvstore + "etcd.endpoints=['" + etcd.endpoint() + "']";
      restart(endpoints, kvstore + "store=etcd");
      assertThat(begin("backup")).as("the store is empty").isEqualTo(404);

      restart(
          endpoints,
          kvstore + "store=multi",
          kvstore + "multi={primary: memberlist, secondary: etcd, mirror_enabled: true}");
      assertThat(begin("report")).as("two stores").isEqualTo(404);
      await(() -> etcd.get("collectors/default/jobs").isPresent());

      restart(endpoints, kvstore + "store=etcd");
      assertBothAreKnown();
      await(() -> !Files.exists(folder.resolve("one/default.jobs")));
      stop();
    }
  }
}
