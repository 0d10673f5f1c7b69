package io.ringdaemon.feature.jobs;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.LoneMember;
import io.ringdaemon.daemon.config.Defaults;
import io.ringdaemon.daemon.config.JobsConfig;
import io.ringdaemon.daemon.hooks.EventHooks;
import io.ringdaemon.daemon.hooks.HookThread;
import io.ringdaemon.daemon.hooks.RealHooks;
import io.ringdaemon.daemon.local.RealThreads;
import io.ringdaemon.daemon.work.GuardWatch;
import io.ringdaemon.job.JobEntry;
import io.ringdaemon.job.JobMember;
import io.ringdaemon.job.JobTable;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.member.RingMember;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.proto.Job;
import io.ringdaemon.time.World;
import io.ringdaemon.web.Feature;
import io.ringdaemon.web.Site;
import io.ringdaemon.whole.LoneDaemon;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

public class JobsTest {
  private static final String JOB = "/api/v1/jobs/nightly";

  static Feature feature(World world, KvStore store, RingMember ring, JobMember member) {
    return feature(world, store, ring, member, Defaults.CONFIG.jobs());
  }

  private static Feature feature(
      World world, KvStore store, RingMember ring, JobMember member, JobsConfig hooks) {
    return feature(
        world,
        store,
        ring,
        member,
        hooks,
        new HookThread(world, "jobs", RealHooks.RUN, Metrics.noop()));
  }

  static Feature feature(
      World world,
      KvStore store,
      RingMember ring,
      JobMember member,
      JobsConfig hooks,
      EventHooks runner) {
    var jobs =
        new JobRing(
            ring,
            store,
            Optional.of(member),
            Optional.empty(),
            Optional.empty(),
            "",
            Optional::empty);
    var rings =
        new JobRings(
            world, List.of(jobs), List.of(), List.of(), Optional.empty(), Optional.empty(), false);
    return new Jobs(
        LoneMember.NODE.name(),
        rings,
        new JobErrors(world, LoneMember.NODE.name(), Optional.empty(), Optional.empty()),
        new JobHooks(rings, hooks, runner),
        new RefusedJobs(world::nanoTime, ""),
        new GuardWatch(false, (pause, task) -> {}),
        RealThreads.INSTANCE::uuid);
  }

  @Test
  void failuresAppearOnThePageInTheHealthAndInMetrics() {
    try (LoneDaemon node = new LoneDaemon()) {
      Site site = node.site();
      for (String more : List.of("", "&now")) {
        assertThat(site.postJson(JOB + "/begin?every=1d" + more, "").status()).isEqualTo(200);
        assertThat(site.postJson(JOB + "/begin?every=24h", "").status()).isEqualTo(409);
        assertThat(site.postJson(JOB + "/end?exit_code=3&reason=%3Cb%3Efull", "").status())
            .isEqualTo(204);
        assertThat(site.get("/api/v1/health").body()).contains("Jobs that are failing: nightly.");
      }
      assertThat(site.page("/jobs").body()).contains("failed on host-1", "jobs?job=nightly");
      assertThat(site.page("/jobs?job=nightly").body()).contains("Exit code 3. &lt;b&gt;full.");
      assertThat(site.get("/metrics").body())
          .contains("ring_daemon_job_failures{name=\"nightly\"} 2");
      site.form("/jobs", "job", "nightly", "action", "pause");
      assertThat(site.get("/api/v1/health").body())
          .contains("The job nightly was paused at")
          .doesNotContain("warning");
      assertThat(site.get("/metrics").body()).contains("ring_daemon_node_alerts 0");
    }
  }

  @Test
  void aLineThatSharesItsNameIsRefusedWithTheReasonAndIsAWarning() {
    try (LoneDaemon node = new LoneDaemon()) {
      Site site = node.site();
      site.postJson(JOB + "/begin?every=1h", "");
      assertThat(site.postJson(JOB + "/begin?every=24h", "").body())
          .containsPattern("\"skipped\": ?true")
          .contains("Give each its own name.");
      assertThat(site.get(JOB).body()).containsPattern("\"cause\": ?\"conflict\"");
      assertThat(site.get("/api/v1/health").body()).contains("in conflict: nightly.");
      assertThat(site.get("/metrics").body())
          .contains("ring_daemon_job_warning{name=\"nightly\"} 1");
    }
  }

  @Test
  void standardErrorHasItsOwnRouteAndIsNotInTheSharedValue() {
    try (LoneDaemon node = new LoneDaemon()) {
      Site site = node.site();
      site.postJson(JOB + "/begin?every=1h", "");
      site.postJson(JOB + "/end?exit_code=1&stderr=hush", "");
      Job job = node.create(() -> node.store.get(JobMember.key(node.member))).job("nightly");
      assertThat(site.get(JOB + "/runs/" + job.getRuns(0).getEpoch() + "/stderr").body())
          .contains("hush");
      assertThat(job + site.get(JOB).body()).doesNotContain("hush");
    }
  }

  @Test
  @Tag("slow")
  void theNumberOfNamesIsLimited() {
    try (LoneDaemon node = new LoneDaemon()) {
      Site site = node.site();
      site.postJson(JOB + 0 + "/begin?every=1h", "");
      node.await(node.create(() -> node.store.cas(JobMember.key(node.member), JobsTest::filled)));
      assertThat(site.postJson(JOB + 9_999 + "/begin?every=1h", "").status()).isEqualTo(200);
      assertThat(site.postJson(JOB + "/begin?every=1h", "").status()).isEqualTo(422);
      site.delete(JOB + 0);
      assertThat(site.postJson(JOB + "/begin?every=1h", "").status()).isEqualTo(200);
    }
  }

  /** Copies its only job until one name is left. */
  private static JobTable filled(JobTable table) {
    Job first = table.jobs().get(0);
    JobTable filled = table;
    for (int i = 1; i < 9_999; i++) {
      filled = filled.with(new JobEntry(first.toBuilder().setName("nightly" + i).build()));
    }
    return filled;
  }
}
