package io.ringdaemon.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringdaemon.client.internal.DaemonCaller;
import io.ringdaemon.client.internal.RefusedException;
import io.ringdaemon.client.internal.Timing;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/** The answers that a real daemon seldom gives, and the stand-in. LeadersIT has real daemons. */
class OnceTest {
  private static final Duration HOUR = Duration.ofHours(1);

  private final Deque<IOException> failures = new ArrayDeque<>();
  private final List<String> requests = new CopyOnWriteArrayList<>();
  private final AtomicLong now = new AtomicLong();

  /**
   * Fails as {@link #failures} says, and then succeeds. Only the pause between renewals takes time.
   */
  private Once once() {
    DaemonCaller daemon =
        new DaemonCaller() {
          @Override
          public String call(String method, String path, String json, Duration timeout)
              throws IOException {
            requests.add(path);
            if (!failures.isEmpty()) {
              throw failures.remove();
            }
            return "{}";
          }

          @Override
          public void close() {}
        };
    Timing timing =
        new Timing(
            now::get,
            pause -> {
              now.addAndGet(pause.toNanos());
              return pause.toSeconds() == 0 ? Duration.ZERO : HOUR;
            });
    return new Once(
        "report",
        HOUR,
        Optional.of(() -> new JobTurn(daemon, timing, "report", HOUR, Duration.ofSeconds(2))));
  }

  @Test
  void withoutALeaderItFailsInsteadOfSayingThatAnotherProcessRanIt() {
    failures.addAll(List.of(noLeader(), noLeader(), noLeader(), noLeader(), noLeader()));
    assertThatThrownBy(() -> once().run(() -> {}))
        .hasMessageContainingAll("perhaps nobody runs it", "No leader");
    failures.add(new RefusedException(404, "", "no such path"));
    assertThatThrownBy(() -> once().run(() -> {})).hasMessageContaining("Upgrade it");
  }

  @Test
  void aFailureIsReportedUntilTheDaemonHasItAndThrownOn() {
    failures.addAll(List.of(noLeader(), new RefusedException(409, "/problems/job-waiting", "")));
    IllegalStateException broken = new IllegalStateException("a&b");
    assertThatThrownBy(
            () ->
                once()
                    .run(
                        () -> {
                          failures.add(noLeader());
                          throw broken;
                        }))
        .isSameAs(broken);
    assertThat(requests).hasSize(5);
    assertThat(requests.get(2)).contains("/begin?", "&waited=1000ms");
    assertThat(requests.get(4))
        .contains("/end?", "exit_code=1", "a%26b", "OnceTest")
        .hasSizeLessThan(6_000);
  }

  @Test
  void aWaitForTheDaemonIsLoggedOnce() throws Exception {
    failures.addAll(List.of(noLeader(), noLeader()));
    try (CapturedLog log = new CapturedLog()) {
      assertThat(once().run(() -> {})).isTrue();
      assertThat(log.count("report yet, and will keep asking: No leader")).isOne();
    }
  }

  @Test
  void aWrongPeriodIsRefusedAtOnce() {
    assertThatThrownBy(() -> Once.of("report", Duration.ofMillis(3_600).dividedBy(10)))
        .hasMessageContaining("from 1 s to 366 days");
  }

  @Test
  void fakeJobsGiveEachTurnToOneProcess() throws Exception {
    FakeJobs jobs = new FakeJobs();
    Once one = jobs.once("report", HOUR);
    Once other = jobs.once("report", HOUR);
    assertThat(one.run(() -> {})).isTrue();
    jobs.advance(Duration.ofMinutes(49));
    assertThat(other.run(() -> {})).isFalse();
    jobs.advance(Duration.ofMinutes(1));
    assertThatThrownBy(() -> other.run(() -> Integer.parseInt("x")))
        .isInstanceOf(NumberFormatException.class);
    assertThat(jobs.runs())
        .extracting(run -> run.failure().isPresent())
        .containsExactly(false, true);
  }

  private static IOException noLeader() {
    return new RefusedException(503, "", "No leader has decided");
  }
}
