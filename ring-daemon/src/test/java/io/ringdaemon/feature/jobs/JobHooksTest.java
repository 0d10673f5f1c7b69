package io.ringdaemon.feature.jobs;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.LoneMember;
import io.ringdaemon.daemon.config.HookConfig;
import io.ringdaemon.daemon.hooks.ChatServices;
import io.ringdaemon.kv.InMemoryKvStore;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.member.RingMember;
import io.ringdaemon.proto.Job;
import io.ringdaemon.proto.JobRun;
import io.ringdaemon.proto.JobRun.State;
import io.ringdaemon.text.PercentEncoding;
import io.ringdaemon.time.VirtualTime;
import io.ringdaemon.web.Site;
import io.ringdaemon.whole.LoneDaemon;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class JobHooksTest {
  private static final String JOB = "/api/v1/jobs/nightly";
  private static final long MINUTE = 60_000;

  @ParameterizedTest
  @CsvSource({
    // period and age in minutes, runs from the latest, failures, reported: status, event
    "60, 1, SUCCEEDED, 0, '', healthy, ",
    "60, 1, FAILED, 1, '', failing, failure",
    "60, 1, FAILED FAILED, 2, failure, failing, ",
    "60, 1, LOST, 0, '', lost, failure",
    "60, 1, STOPPED, 0, recovery, stopped, failure",
    "60, 1, RUNNING LOST, 0, failure, lost, ",
    "60, 1, SUCCEEDED LOST, 0, failure, healthy, recovery",
    "60, 150, SUCCEEDED, 0, '', overdue, overdue",
    "60, 150, FAILED, 1, failure, failing, overdue",
    "60, 1, RUNNING SUCCEEDED, 0, overdue, healthy, ",
    "60, 1, BEGUN BEGUN, 0, overdue, healthy, recovery",
    "0, 0, LOST, 0, '', lost, ",
    "0, 0, SUCCEEDED, 0, '', stopped, ",
    "0, 0, STOPPED, 0, overdue, stopped, ",
    "0, 2, STOPPED, 0, '', overdue, overdue",
    "0, 2, FAILED, 3, failure, failing, ",
    "0, 0, RUNNING LOST, 0, overdue, healthy, recovery",
    "0, 9, RUNNING FAILED, 1, failure, failing, ",
    "0, 10, RUNNING FAILED, 1, failure, healthy, recovery"
  })
  void statusAndEvent(
      long every,
      long age,
      String runs,
      int failures,
      String reported,
      String status,
      String event) {
    Job.Builder job =
        Job.newBuilder().setEvery(every * MINUTE).setFailures(failures).setReported(reported);
    for (String state : runs.split(" ", -1)) {
      job.addRuns(JobRun.newBuilder().setState(State.valueOf(state)));
    }
    VirtualTime.Node loop = new VirtualTime(1).node();
    KvStore store = new InMemoryKvStore(loop.world());
    AtomicReference<RingMember> member = new AtomicReference<>();
    loop.enter(() -> member.set(LoneMember.start(loop.world(), store)));
    var ring =
        new JobRing(
            member.get(),
            store,
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            "",
            Optional::empty);
    var now = new JobView(job.build(), ring, age * MINUTE, false);

    assertThat(now.status().word()).isEqualTo(status);
    assertThat(JobEvents.due(now).map(JobEvents.Kind::word)).isEqualTo(Optional.ofNullable(event));
    assertThat(JobEvents.due(new JobView(job.setPaused(true).build(), ring, age * MINUTE, false)))
        .isEmpty();
  }

  @Test
  @Tag("slow")
  void commandsRunOnceAndOneThatFailsIsReported(@TempDir Path folder) throws IOException {
    Path log = Files.createFile(folder.resolve("log"));
    String note =
        "{command: [sh, -c, 'echo $JOB_EVENT $JOB_NAME $JOB_HOST $JOB_EXIT_CODE >> %s']}"
            .formatted(log);
    try (var node =
        new LoneDaemon(
            "jobs.on_failure=[{command: [sh, -c, exit 9]}, %s]".formatted(note),
            "jobs.on_recovery=[%s]".formatted(note))) {
      Site site = node.site();

      site.postJson(JOB + "/begin?every=1h", "");
      site.postJson(JOB + "/end?exit_code=3", "");
      node.runUntil(() -> log.toFile().length() > 0);
      long first = Files.size(log);
      site.postJson(JOB + "/begin?every=1h&now", "");
      site.postJson(JOB + "/end?exit_code=0", "");
      node.runUntil(() -> log.toFile().length() > first);

      assertThat(Files.readAllLines(log))
          .containsExactly("failure nightly host-1 3", "recovery nightly host-1 0");
      assertThat(site.get("/api/v1/health").body()).contains("jobs.on_failure sh: failed");
    }
  }

  @Test
  @Tag("slow")
  void everyKindOfEventArrivesInEveryChatAndItsReasonMentionsNobody() {
    try (ChatServices chats = new ChatServices();
        var node = withHooksForAllEvents(chats.hooks())) {
      Site site = node.site();

      post(site, JOB + "/begin?every=1h");
      post(site, JOB + "/end?exit_code=3&reason=" + PercentEncoding.encode(ChatServices.MENTIONS));
      awaitInEveryChat(node, chats, "exit code 3. " + ChatServices.MENTIONS);
      post(site, JOB + "/begin?every=1h&now");
      post(site, JOB + "/end?exit_code=0");
      awaitInEveryChat(node, chats, "Job nightly: healthy.");
      post(site, "/api/v1/jobs/often/begin?every=1s&overdue=2s");
      post(site, "/api/v1/jobs/often/end?exit_code=0");
      awaitInEveryChat(node, chats, "Job often: overdue.");
    }
  }

  private static void post(Site site, String target) {
    var response = site.postJson(target, "");
    assertThat(response.status()).as(response.body()).isBetween(200, 204);
  }

  private static void awaitInEveryChat(LoneDaemon node, ChatServices chats, String text) {
    node.runUntil(() -> chats.channels().stream().allMatch(it -> it.toString().contains(text)));
  }

  private static LoneDaemon withHooksForAllEvents(List<HookConfig> webhooks) {
    List<String> hooks =
        webhooks.stream()
            .map(it ->
                "{webhook: '%s', format: %s}"
                    .formatted(it.webhook(), it.format().name().toLowerCase(Locale.ROOT)))
            .toList();
    return new LoneDaemon(
        "jobs.on_failure=" + hooks, "jobs.on_overdue=" + hooks, "jobs.on_recovery=" + hooks);
  }
}
