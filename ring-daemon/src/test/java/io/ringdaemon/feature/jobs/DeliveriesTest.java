package io.ringdaemon.feature.jobs;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.LoneMember;
import io.ringdaemon.daemon.config.HookConfig;
import io.ringdaemon.daemon.config.JobsConfig;
import io.ringdaemon.daemon.hooks.EventHooks;
import io.ringdaemon.job.JobMember;
import io.ringdaemon.job.JobTable;
import io.ringdaemon.kv.InMemoryKvStore;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.member.RingMember;
import io.ringdaemon.table.NoDisk;
import io.ringdaemon.table.TableStore;
import io.ringdaemon.table.internal.ValueStore;
import io.ringdaemon.time.VirtualTime;
import io.ringdaemon.web.FakeService;
import io.ringdaemon.web.Feature;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.Site;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/** Events reach a chat that is away for a while, in virtual time. */
class DeliveriesTest implements EventHooks {
  private static final Duration TIMEOUT = Duration.ofSeconds(10);
  private static final HookConfig CHAT =
      new HookConfig("chat", List.of(), "http://chat/x", HookConfig.Format.AUTO, TIMEOUT, 3);
  private static final HookConfig LOG =
      new HookConfig("log", List.of("logger"), "", HookConfig.Format.AUTO, TIMEOUT, 3);

  private final VirtualTime time = new VirtualTime(1);
  private final VirtualTime.Node node = time.node();
  private final KvStore store = new InMemoryKvStore(node.world());
  private final List<String> heard = new ArrayList<>();
  private final List<JsonNode> attempts = new ArrayList<>(); // at the chat
  private Predicate<JsonNode> refuses = event -> true;
  private Duration retryAfter = Duration.ZERO;
  private RingMember ring;
  private Feature jobs;
  private Site site;

  @Override
  public CompletionStage<Optional<Failure>> attempt(Event event, HookConfig hook) {
    JsonNode body = event.body();
    if (hook.equals(CHAT)) {
      attempts.add(body);
      if (refuses.test(body)) {
        return CompletableFuture.completedStage(Optional.of(new Failure("status 429", retryAfter)));
      }
    }
    heard.add(
        hook.name() + " " + body.path("event").asString() + " " + body.path("job").asString());
    return CompletableFuture.completedStage(Optional.empty());
  }

  @Override
  public void stop() {}

  @BeforeEach
  void start() {
    node.enter(() -> ring = LoneMember.start(node.world(), store));
    restartLeader();
  }

  /** The next one knows only what is in the store. */
  private void restartLeader() {
    if (jobs != null) {
      node.enter(jobs::stop);
    }
    node.enter(() -> {
      var member =
          new JobMember(
              node.world(),
              new TableStore.Values(store, ValueStore.IN_MEMORY),
              LoneMember.NODE,
              ring,
              new NoDisk<>(JobTable.EMPTY));
      var config = new JobsConfig(List.of(CHAT, LOG), List.of(), List.of(CHAT));
      jobs = JobsTest.feature(node.world(), store, ring, member, config, this);
    });
    site = new Site(new FakeService().with(jobs));
    time.runFor(Duration.ofSeconds(30));
  }

  private void run(String job, int exitCode) {
    for (String action : List.of("begin?every=24h&now", "end?exit_code=" + exitCode)) {
      var _ = site.begin("POST", "/api/v1/jobs/" + job + "/" + action, Map.of(), "");
      time.runFor(Duration.ofSeconds(2));
    }
  }

  private List<String> problems() {
    return jobs.summary().orElseThrow().problems().stream().map(Finding::what).toList();
  }

  @Test
  void aFailureAndItsRecoveryArriveInOrderAfterFiveMinutesAndARestartOfTheLeader() {
    run("backup", 1);
    time.runFor(Duration.ofMinutes(2));
    run("backup", 0);
    restartLeader();
    time.runFor(Duration.ofMinutes(3));
    assertThat(problems()).singleElement().asString().contains("hasn't heard", "backup");

    refuses = event -> false;
    time.runFor(Duration.ofMinutes(2));

    assertThat(heard)
        .containsExactly(
            "log job_failure backup", "chat job_failure backup", "chat job_recovery backup");
    assertThat(Set.copyOf(attempts)).as("each event keeps its id and time").hasSize(2);
    assertThat(attempts.stream().map(it -> it.path("id")).distinct()).hasSize(2);
    assertThat(problems()).isEmpty();
  }

  @Test
  void retryAfterHoldsForAllEvents() {
    retryAfter = Duration.ofMinutes(2);
    run("backup", 1);
    run("report", 1);
    time.runFor(Duration.ofSeconds(100));
    assertThat(attempts).hasSize(1);

    refuses = event -> false;
    time.runFor(Duration.ofSeconds(25));
    assertThat(attempts).hasSize(3);
  }

  @Test
  @Tag("slow")
  void anEventThatIsAlwaysRefusedHoldsUpNoOtherAndIsGivenUpAfterAnHour() {
    refuses = event -> event.path("job").asString().equals("backup");
    run("backup", 1);
    time.runFor(Duration.ofMinutes(10));
    run("report", 1);
    time.runFor(Duration.ofMinutes(2));
    assertThat(heard).contains("chat job_failure report");

    time.runFor(Duration.ofMinutes(45));
    assertThat(problems()).anyMatch(it -> it.contains("hasn't heard"));
    time.runFor(Duration.ofMinutes(4));
    int made = attempts.size();
    time.runFor(Duration.ofMinutes(10));

    assertThat(attempts).hasSize(made);
    assertThat(problems())
        .noneMatch(it -> it.contains("hasn't heard"))
        .contains("A hook of jobs failed: status 429");
  }
}
