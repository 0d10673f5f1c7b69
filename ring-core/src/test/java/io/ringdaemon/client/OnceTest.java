package io.ringdaemon.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringdaemon.client.internal.DaemonCaller;
import io.ringdaemon.client.internal.Json;
import io.ringdaemon.client.internal.RefusedException;
import io.ringdaemon.client.internal.Timing;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The answers that a real daemon seldom gives, and the fake. LeadersIT has real daemons. */
class OnceTest {
  private static final Duration HOUR = Duration.ofHours(1);
  private static final Instant DUE = Instant.ofEpochSecond(1_800_000_000);

  private final Deque<IOException> failures = new ConcurrentLinkedDeque<>();
  private final List<String> requests = new CopyOnWriteArrayList<>();
  private final AtomicLong now = new AtomicLong();
  private final Semaphore renewals = new Semaphore(0);
  private volatile Duration renewalPause = Duration.ZERO;
  private volatile String answer = "{\"epoch\":7}";
  private volatile Consumer<String> onRequest = path -> {};

  /**
   * Fails as {@link #failures} says, and then succeeds. Only the pause between renewals takes time,
   * unless {@link #renewals} has a permit.
   */
  private Once once() {
    DaemonCaller daemon =
        new DaemonCaller() {
          @Override
          public String call(String method, String path, String json, Duration timeout)
              throws IOException {
            requests.add(path);
            onRequest.accept(path);
            if (!failures.isEmpty()) {
              throw failures.remove();
            }
            return answer;
          }

          @Override
          public void close() {}
        };
    Timing timing =
        new Timing(
            now::get,
            pause -> {
              if (pause.toSeconds() > 0) {
                renewalPause = pause;
                return renewals.tryAcquire() ? Duration.ZERO : HOUR;
              }
              now.addAndGet(pause.toNanos());
              return Duration.ofNanos(1); // a sleep of no time wouldn't notice an interrupt
            });
    return new Once(
        "report",
        HOUR,
        Optional.of(request -> new JobTurn(daemon, timing, request, Duration.ofSeconds(2))));
  }

  @Test
  void withoutALeaderItFailsInsteadOfSayingThatAnotherProcessRanIt() {
    failures.addAll(List.of(noLeader(), noLeader(), noLeader(), noLeader(), noLeader()));
    assertThatThrownBy(() -> once().run(() -> {}))
        .hasMessageContainingAll("perhaps nobody runs it", "No leader");
    failures.add(new RefusedException(404, "", "no such path"));
    assertThatThrownBy(() -> once().run(() -> {})).hasMessageContaining("no such path");
  }

  @Test
  void aFailureIsReportedUntilTheDaemonHasItAndThrownOn() {
    failures.addAll(List.of(noLeader(), new RefusedException(409, "/problems/job-waiting", "")));
    IllegalStateException broken = new IllegalStateException("a&b");
    assertThatThrownBy(() ->
            once()
                .run(() -> {
                  failures.add(noLeader());
                  throw broken;
                }))
        .isSameAs(broken);
    assertThat(requests).hasSize(5);
    assertThat(requests.get(2)).contains("/begin?", "&waited=1000ms");
    assertThat(requests.get(4))
        .contains("/end?", "&epoch=7", "&waited=500ms", "exit_code=1", "a%26b", "OnceTest")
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

  @Test
  void onlyTheRequestToBeginNamesTheScheduleAndEachCallTheSameProcess() throws Exception {
    once().application("my shop").run(DUE, DUE.plus(HOUR), () -> {});
    once().run(() -> {});

    assertThat(requests.get(0))
        .contains("&due=1800000000000&next=1800003600000&application=my%20shop");
    assertThat(requests.subList(1, 4)).noneMatch(it -> it.matches(".*&(due|next|application)=.*"));
    assertThat(requests.get(2)).contains(requests.get(0).replaceAll(".*(&process=[^&]+).*", "$1"));
  }

  @ParameterizedTest
  @CsvSource({
    "0,1800000000000,must be after 1970",
    "1800000000,1800000000000,looks like Unix seconds",
    "1800000000000,1800000000000000,next due time of report must be after",
    "1800000000000,1800000000000,must be later than its due time 2027-01-15T08:00:00Z"
  })
  void aMalformedTimeIsNamedAndTakesNoTurn(long due, long next, String cause) {
    assertThatThrownBy(
            () -> once().run(Instant.ofEpochMilli(due), Instant.ofEpochMilli(next), () -> {}))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining(cause);
    assertThat(requests).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          {"detail":"Paused.","skipped":true}                      | 1
          {"detail":"Drained.","skipped":false,"drained":true}     | 1
          {"detail":"Had its turn.","warning":"Check the clocks."} | 1
          {"detail":"Had its turn.","drained":false}               | 0
          """)
  void aRefusalIsLoggedUnlessAnotherProcessHasTheTurn(String problem, int lines) throws Exception {
    failures.add(refusal(problem));
    try (CapturedLog log = new CapturedLog()) {
      assertThat(once().run(() -> {})).isFalse();
      assertThat(log.count("report")).isEqualTo(lines);
    }
    assertThat(requests).hasSize(1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void anInterruptedCallGivesItsTurnBack(boolean answered) {
    onRequest =
        path -> {
          if (path.contains("/begin?")) {
            Thread.currentThread().interrupt();
          }
        };
    if (!answered) {
      failures.add(new IOException("the connection broke"));
    }
    try (CapturedLog log = new CapturedLog()) {
      assertThatThrownBy(() -> once().run(() -> requests.add("ran")))
          .isInstanceOf(InterruptedException.class);
      assertThat(log.count("gave back the turn of report")).isOne();
    }
    assertThat(requests).hasSize(2);
    assertThat(requests.get(1)).contains("/end?", "&unstarted=true&stopped=true");
  }

  @Test
  void soDoesOneThatHasGivenUp() {
    failures.addAll(Collections.nCopies(5, noLeader()));
    assertThatThrownBy(() -> once().run(() -> {})).isInstanceOf(IOException.class);
    assertThat(requests.get(5)).contains("/end?", "&unstarted=true");
  }

  @Test
  void anOverlappedRunIsStillRenewedEverySecondAndIsLoggedOnce() throws Exception {
    IOException overlapped = refusal("{\"detail\":\"A later run began on b.\"}");
    CountDownLatch renewed = new CountDownLatch(3);
    onRequest =
        path -> {
          if (path.contains("/renew?")) {
            renewed.countDown();
            if (renewed.getCount() > 0) {
              failures.add(overlapped);
            }
          }
        };
    renewals.release(3);
    try (CapturedLog log = new CapturedLog()) {
      assertThat(once().run(() -> assertThat(renewed.await(1, TimeUnit.MINUTES)).isTrue()))
          .isTrue();
      assertThat(log.count("may overlap with another run: A later run began on b.")).isOne();
      assertThat(renewalPause).hasSeconds(1);
    }
  }

  @Test
  void aRunThatWasNeverRenewedIsLoggedAtItsEnd() throws Exception {
    try (CapturedLog log = new CapturedLog()) {
      once()
          .run(() -> {
            now.addAndGet(Duration.ofMillis(30_001).toNanos());
            answer = "{\"warning\":\"Another run began.\"}";
          });
      assertThat(log.count("report: its run wasn't renewed for 30 s")).isOne();
      assertThat(log.count("report: Another run began.")).isOne();
    }
  }

  @Test
  void aTaskLearnsTheEpochOfItsOwnRun() throws Exception {
    Once inner = new FakeJobs().once("inner", HOUR);
    List<Long> epochs = new ArrayList<>();
    once()
        .run(() -> {
          inner.run(DUE, () -> epochs.add(Once.epoch()));
          inner.run(DUE.plus(HOUR), () -> epochs.add(Once.epoch()));
          epochs.add(Once.epoch());
        });
    assertThat(epochs).containsExactly(1L, 2L, 7L);
    assertThatThrownBy(Once::epoch).hasMessageContaining("in the task");
  }

  private static IOException refusal(String problem) throws IOException {
    Json.Fields fields = Json.object(problem);
    return new RefusedException(409, "/problems/job-refused", fields.text("detail"), fields);
  }

  private static IOException noLeader() {
    return new RefusedException(503, "", "No leader has decided");
  }
}
