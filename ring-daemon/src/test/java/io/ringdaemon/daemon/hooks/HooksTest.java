package io.ringdaemon.daemon.hooks;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.LoneMember;
import io.ringdaemon.SteppedLoop;
import io.ringdaemon.daemon.config.Defaults;
import io.ringdaemon.daemon.config.HookConfig;
import io.ringdaemon.daemon.config.RingConfig;
import io.ringdaemon.kv.InMemoryKvStore;
import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.member.RingMember;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.RingCodec;
import io.ringdaemon.model.RingDesc;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Real commands, while the only node of a ring gains and loses the lead in virtual time. */
class HooksTest {
  private static final Duration LONG = Duration.ofMinutes(1);
  private static final String NOTE = "echo $LEADER_EVENT $LEADER_EPOCH >>";
  private static final Key<RingDesc> KEY = new Key<>(LoneMember.KEY, RingCodec.INSTANCE);

  @TempDir Path folder;
  private final SteppedLoop loop = new SteppedLoop();
  private final KvStore store = new InMemoryKvStore(loop.world());
  private RingMember member;
  private Hooks hooks;
  private boolean mayStart = true;
  private String afterStopNote = "";

  private HookConfig hook(String script) {
    return new HookConfig("", List.of("sh", "-c", script), "", HookConfig.Format.AUTO, LONG, 0);
  }

  private HookConfig note() {
    return hook(NOTE + folder.resolve("notes"));
  }

  private List<String> notes() {
    try {
      Path file = folder.resolve("notes");
      return Files.exists(file) ? Files.readAllLines(file) : List.of();
    } catch (IOException unreadable) {
      throw new UncheckedIOException(unreadable);
    }
  }

  private void start(HookConfig... onStart) {
    start(List.of(onStart), List.of(hook(NOTE + folder.resolve("notes") + afterStopNote)));
  }

  private void start(List<HookConfig> onStart, List<HookConfig> onStop) {
    RingConfig.LeaderElection usual = Defaults.RING.leaderElection();
    RingConfig.LeaderElection config =
        new RingConfig.LeaderElection(
            true,
            usual.policy(),
            usual.takeOverDelay(),
            usual.minVisible(),
            usual.votersOption(),
            1,
            onStart,
            onStop);
    loop.execute(() -> {
      member = LoneMember.start(loop.world(), store);
      hooks =
          new Hooks(loop.world(), config, member, epoch -> mayStart, RealHooks.RUN, Metrics.noop());
    });
    loop.until("it leads", () -> member != null && member.election().orElseThrow().leads());
  }

  private long epoch() {
    return member.leadership().orElseThrow().epoch();
  }

  private void resign() {
    loop.execute(() -> member.election().orElseThrow().resign());
  }

  @Test
  void hooksRunAtTheBeginningAndTheEndOfEachLead() {
    start(note());
    long first = epoch();
    List<String> expected = new ArrayList<>(List.of("start " + first));
    loop.until("the start hook has run", () -> notes().equals(expected));

    resign();
    loop.until("it leads again", () -> notes().size() == 3);

    assertThat(notes()).containsExactly("start " + first, "stop " + first, "start " + epoch());
  }

  @Test
  @Tag("slow")
  void bothEventsArriveInEveryChat() {
    try (ChatServices chats = new ChatServices()) {
      start(chats.hooks(), chats.hooks());
      long first = epoch();
      loop.until("the start arrives", () -> chats.channels().stream().noneMatch(List::isEmpty));
      resign();
      loop.until("the stop arrives", () -> chats.channels().stream().allMatch(it -> it.size() > 1));

      for (List<String> channel : chats.channels()) {
        assertThat(channel.get(0)).endsWith(" is now the leader (epoch " + first + ").");
        assertThat(channel.get(1)).endsWith(" is no longer the leader (epoch " + first + ").");
      }
    }
  }

  @Test
  void aHookThatFailsDoesNotKeepTheNextFromRunning() {
    start(hook("exit 1"), note());

    loop.until("the second hook has run", () -> notes().size() == 1);
  }

  @Test
  void aFailureIsReportedUntilThisNodesPartChanges() {
    start(hook("exit 1"));
    loop.until("it is reported", () -> hooks.failures().size() == 1);
    assertThat(hooks.failures().get(0)).startsWith("on_leader_start sh: failed");

    mayStart = false;
    resign();
    loop.until("the stop hook has run", () -> notes().size() == 1);
    assertThat(hooks.failures()).isEmpty();
  }

  @Test
  void aStartHookIsEndedWithTheLead() {
    start(hook("echo begun >>" + folder.resolve("notes") + "; sleep 60"));
    loop.until("it runs", () -> notes().size() == 1);

    resign();

    loop.until("the stop hook has run", () -> notes().size() >= 2);
  }

  @Test
  void aNodeThatLeavesRunsItsStopHooks() {
    start(note());
    loop.until("the start hook has run", () -> notes().size() == 1);
    CompletableFuture<Void> left = new CompletableFuture<>();

    loop.execute(() -> {
      member.leave();
      hooks.part(Duration.ofDays(1)).thenAccept(left::complete);
      holdTimeUntil(left);
    });
    loop.until("it has left", left::isDone);

    assertThat(notes()).hasSize(2);
  }

  /** Otherwise any limit in virtual time can be over before a real command has run. */
  private void holdTimeUntil(CompletableFuture<?> end) {
    if (!end.isDone()) {
      loop.execute(() -> holdTimeUntil(end));
    }
  }

  @Test
  void aStopHookThatHangsDoesNotKeepANodeFromLeaving() {
    afterStopNote = "; sleep 60";
    start(note());
    loop.until("the start hook has run", () -> notes().size() == 1);
    mayStart = false;
    resign();
    loop.until("the stop hook runs", () -> notes().size() == 2);
    CompletableFuture<Void> left = new CompletableFuture<>();

    loop.execute(() -> hooks.part(Duration.ofSeconds(3)).thenAccept(left::complete));

    loop.until("it has left", left::isDone);
  }

  /** The process stood still, and a change of the ring arrives before the lead is confirmed. */
  @Test
  void aLeadThatOutlastsAStallRunsNoHooks() {
    start(note());
    loop.until("the start hook has run", () -> notes().size() == 1);

    loop.execute(() -> {
      loop.standStill(Duration.ofSeconds(2));
      store.cas(KEY, ring -> ring.with(InstanceDesc.of("a", "a:80", "").withTimestamp(1, 1)));
    });

    loop.runFor(Duration.ofSeconds(1));
    loop.until("it leads again", () -> member.election().orElseThrow().leads() && !hooks.busy());
    assertThat(notes()).hasSize(1);
  }

  @Test
  void startHooksWaitUntilEarlierWorkHasEnded() {
    mayStart = false;
    start(note());
    loop.runFor(Duration.ofSeconds(3));
    assertThat(hooks.busy()).isFalse();
    assertThat(notes()).isEmpty();
    mayStart = true;
    loop.until("the start hook has run", () -> notes().size() == 1);
  }
}
