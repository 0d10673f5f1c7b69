package io.ringdaemon.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.ringdaemon.client.FakeRing;
import io.ringdaemon.client.Registration;
import io.ringdaemon.client.Worker;
import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Delayed;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Primary;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;
import org.springframework.scheduling.config.CronTask;
import org.springframework.scheduling.config.ScheduledTaskHolder;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.transaction.support.DefaultTransactionStatus;

/**
 * Spring's scheduler beside a daemon that answers when the test says so. {@link SchedulesIT} has
 * real ones.
 */
@Tag("slow")
@Timeout(180)
@ExtendWith(OutputCaptureExtension.class)
final class JobCallsTest {
  private static final Duration SOON = Duration.ofMinutes(1);

  /** Far from all times of the schedules, so that only the test makes the scheduler call. */
  private static final Clock CLOCK =
      Clock.fixed(Instant.parse("2027-01-15T12:00:00Z"), ZoneId.of("Asia/Tokyo"));

  enum Answer {
    GRANT,
    REFUSE,
    FAIL
  }

  static final class SlowDaemon implements Daemon {
    final BlockingQueue<Answer> answers = new LinkedBlockingQueue<>();
    final List<Optional<DueTimes>> requests = new CopyOnWriteArrayList<>();
    final List<String> ends = new CopyOnWriteArrayList<>();
    volatile CountDownLatch hearsEnds = new CountDownLatch(0);
    private final Daemon fake = new Daemon.Fake(new FakeRing());

    @Override
    public void once(ScheduledJob job, Optional<DueTimes> times, Task task) throws Exception {
      requests.add(times);
      try {
        Answer answer = answers.take();
        if (answer == Answer.FAIL) {
          throw new IOException("no leader");
        }
        if (answer == Answer.GRANT) {
          task.run(7);
          hearsEnds.await();
          ends.add("succeeded");
        }
      } catch (Exception failure) {
        ends.add(failure.toString());
        throw failure;
      }
    }

    @Override
    public Registration.Builder registration() throws IOException {
      return fake.registration();
    }

    @Override
    public Worker.Builder worker(String pool) throws IOException {
      return fake.worker(pool);
    }

    @Override
    public Duration leaveDelay() {
      return Duration.ZERO;
    }
  }

  /** Each commit fails. */
  static final class Transactions extends AbstractPlatformTransactionManager {
    @Override
    protected Object doGetTransaction() {
      return this;
    }

    @Override
    protected void doBegin(Object transaction, TransactionDefinition definition) {}

    @Override
    protected void doCommit(DefaultTransactionStatus status) {
      throw new IllegalStateException("no commit");
    }

    @Override
    protected void doRollback(DefaultTransactionStatus status) {}
  }

  private static final List<String> RUNS = new CopyOnWriteArrayList<>();
  private static final List<Throwable> ERRORS = new CopyOnWriteArrayList<>();
  private static volatile CountDownLatch mayEnd;

  static class Jobs {
    @Scheduled(cron = "${cron:0 0,5 9 * * MON-FRI}", zone = "${zone:}")
    @RunOnce("report")
    void report() throws InterruptedException {
      RUNS.add(Thread.currentThread().getName() + " " + CurrentRun.epoch());
      mayEnd.await();
    }

    @Scheduled(cron = "@daily")
    @RunOnce(value = "throttled", every = "7d")
    void throttled() {}

    @Scheduled(cron = "@daily", scheduler = "other")
    @RunOnce("elsewhere")
    void elsewhere() {
      RUNS.add(Thread.currentThread().getName());
    }

    @Scheduled(cron = "@daily")
    @Transactional
    @RunOnce("commit")
    void commit() {}

    @Scheduled(cron = "@daily")
    @Async("other")
    @RunOnce("async")
    void async() {
      RUNS.add(Thread.currentThread().getName() + " " + CurrentRun.epoch());
    }
  }

  static class Caller {
    @Autowired Jobs jobs;

    @Scheduled(cron = "@daily")
    void indirect() throws InterruptedException {
      jobs.report();
      RUNS.add("returned");
    }
  }

  @EnableAsync
  @EnableScheduling
  @EnableTransactionManagement(proxyTargetClass = true)
  static class Application {
    @Bean
    @Primary
    SlowDaemon daemon() {
      return new SlowDaemon();
    }

    @Bean
    @Primary
    ThreadPoolTaskScheduler main() {
      ThreadPoolTaskScheduler scheduler = other();
      scheduler.setErrorHandler(ERRORS::add);
      return scheduler;
    }

    @Bean
    ThreadPoolTaskScheduler other() {
      ThreadPoolTaskScheduler scheduler = new ThreadPoolTaskScheduler();
      scheduler.setClock(CLOCK);
      return scheduler;
    }

    @Bean
    Transactions transactions() {
      return new Transactions();
    }

    @Bean
    Jobs jobs() {
      return new Jobs();
    }

    @Bean
    Caller caller() {
      return new Caller();
    }
  }

  private ConfigurableApplicationContext context;
  private SlowDaemon daemon;
  private ThreadPoolTaskScheduler scheduler;

  private void start() {
    start("zone=");
  }

  private void start(String property) {
    RUNS.clear();
    ERRORS.clear();
    mayEnd = new CountDownLatch(0);
    context = StarterTest.start(Application.class, "ring-daemon.fake=true", property);
    daemon = context.getBean(SlowDaemon.class);
    scheduler = context.getBean(ThreadPoolTaskScheduler.class);
  }

  @AfterEach
  void stop() {
    mayEnd.countDown();
    daemon.hearsEnds.countDown();
    context.close();
  }

  private CronTask task(String method) {
    return context.getBean(ScheduledTaskHolder.class).getScheduledTasks().stream()
        .map(it -> (CronTask) it.getTask())
        .filter(it -> it.toString().endsWith("." + method))
        .findFirst()
        .orElseThrow();
  }

  /** Lets the scheduler call the method. Completes when its thread is free again. */
  private CompletableFuture<?> tick(String method) {
    scheduler.execute(task(method).getRunnable());
    return scheduler.submitCompletable(() -> {});
  }

  private static void until(Callable<Boolean> condition) {
    await().atMost(SOON).until(condition);
  }

  private DueTimes requestOf(String method) {
    daemon.answers.add(Answer.REFUSE);
    tick(method).join();
    until(() -> !daemon.requests.isEmpty());
    return daemon.requests.remove(0).orElse(null);
  }

  @Test
  void onlyACronWithoutAPeriodHasDueTimesInTheZoneOfItsScheduler() {
    start();
    assertThat(requestOf("report"))
        .isEqualTo(
            new DueTimes(
                Instant.parse("2027-01-15T00:05:00Z"),
                Optional.of(Instant.parse("2027-01-18T00:00:00Z"))));
    assertThat(requestOf("throttled")).isNull();
  }

  @Test
  void theZoneCanBeAnExpression() {
    start("zone=#{'Europe/' + 'Berlin'}");
    assertThat(requestOf("report").due()).isEqualTo("2027-01-15T08:05:00Z");
  }

  @Test
  void aRandomScheduleIsTheOneThatSpringFollows() {
    start("cron=${random.int[0,59]} ${random.int[0,59]} 9 * * *");
    assertThat(task("report").getExpression())
        .isEqualTo(
            "%1$tS %1$tM 9 * * *"
                .formatted(requestOf("report").due().atZone(CLOCK.getZone()))
                .replaceAll("\\b0(\\d)", "$1"));
  }

  /** Lets the daemon answer at once, or only when the scheduler has stopped waiting. */
  private void tick(String method, Answer answer, boolean late) {
    if (late) {
      tick(method).join();
      daemon.answers.add(answer);
    } else {
      daemon.answers.add(answer);
      tick(method).join();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theSchedulerRunsTheMethodAndGetsItsFailures(boolean late) {
    start();
    tick("report", Answer.GRANT, late);
    until(() -> daemon.ends.size() == 1);
    tick("commit", Answer.GRANT, late);
    until(() -> ERRORS.size() == 1 && daemon.ends.size() == 2);
    tick("report", Answer.FAIL, late);
    until(() -> ERRORS.size() == 2);

    assertThat(RUNS).containsExactly("main-1 7");
    assertThat(daemon.ends).startsWith("succeeded", "java.lang.IllegalStateException: no commit");
    assertThat(ERRORS.get(0)).hasMessage("no commit");
    assertThat(ERRORS.get(1)).hasStackTraceContaining("no leader");
    assertThatThrownBy(CurrentRun::epoch).hasMessageContaining("no turn");
  }

  @Test
  void aLateRunGoesToTheSchedulerThatTheMethodNames() {
    start();
    tick("elsewhere", Answer.GRANT, true);
    until(() -> RUNS.equals(List.of("other-1")));
  }

  @Test
  void anEndThatIsNotHeardDoesNotHoldTheScheduler() {
    start();
    daemon.hearsEnds = new CountDownLatch(1);
    tick("report", Answer.GRANT, false);
    until(() -> RUNS.size() == 1);
    scheduler.submitCompletable(() -> {}).join();
    assertThat(daemon.ends).isEmpty();
  }

  @Test
  void aDeferredCallIsTheOnlyOneUntilItsMethodHasEnded(CapturedOutput output) {
    start();
    scheduler.setPoolSize(2);
    mayEnd = new CountDownLatch(1);
    Runnable report = task("report").getRunnable();
    report.run();
    report.run();
    daemon.answers.add(Answer.GRANT);
    until(() -> RUNS.size() == 1);
    report.run();

    assertThat(daemon.requests).hasSize(1);
    assertThat(output.getAll().lines())
        .filteredOn(it -> it.matches(".*WARN.*report at 2027.*had to wait for the daemon.*"))
        .hasSize(2);
    mayEnd.countDown();
    until(() -> daemon.ends.size() == 1);
    tick("report", Answer.GRANT, false);
    until(() -> RUNS.size() == 2);
  }

  @Test
  void anAsyncMethodWaitsAndRunsOnItsExecutor() {
    start();
    tick("async", Answer.GRANT, true);
    until(() -> RUNS.equals(List.of("other-1 7")));
    assertThat(daemon.requests.get(0)).isPresent();
  }

  @Test
  void anyOtherCallerWaitsForTheMethod(CapturedOutput output) throws Exception {
    start();
    CompletableFuture<?> indirect = tick("indirect");
    await().during(Duration.ofSeconds(2)).atMost(SOON).until(() -> !indirect.isDone());
    daemon.answers.addAll(List.of(Answer.GRANT, Answer.FAIL, Answer.REFUSE));
    indirect.join();
    assertThat(RUNS).containsExactly("main-1 7", "returned");

    Jobs jobs = context.getBean(Jobs.class);
    assertThatThrownBy(jobs::report).hasStackTraceContaining("no leader");
    jobs.report();
    assertThat(output).containsPattern("WARN.*didn't get the turn of report");
  }

  @Test
  void anInterruptReachesTheRequest() {
    start();
    FutureTask<?> call =
        new FutureTask<>(() -> {
          context.getBean(Jobs.class).report();
          return null;
        });
    Thread caller = new Thread(call);
    caller.start();
    until(() -> daemon.requests.size() == 1);
    caller.interrupt();

    assertThatThrownBy(call::get).hasCauseInstanceOf(InterruptedException.class);
    until(() -> daemon.ends.equals(List.of("java.lang.InterruptedException")));
  }

  @Test
  void aStoppingInstanceTakesNoTurnAndWaitsForItsRun(CapturedOutput output) throws Exception {
    start();
    Jobs jobs = context.getBean(Jobs.class);
    mayEnd = new CountDownLatch(1);
    daemon.answers.add(Answer.GRANT);
    new Thread(task("report").getRunnable()).start(); // as with virtual threads
    until(() -> RUNS.size() == 1);
    tick("commit").join();

    CompletableFuture<?> closed = CompletableFuture.runAsync(context::close);
    until(() -> output.getAll().contains("has left its ring"));
    jobs.throttled();

    until(() -> daemon.ends.equals(List.of("java.lang.InterruptedException")));
    assertThat(daemon.requests).hasSize(2);
    assertThat(output)
        .containsPattern("WARN.*no longer asks for the turn of commit")
        .containsPattern("WARN.*turn of throttled, because it is stopping");
    await().during(Duration.ofSeconds(1)).atMost(SOON).until(() -> !closed.isDone());
    mayEnd.countDown();
    closed.join();
    assertThat(daemon.ends).endsWith("succeeded");
  }

  @Test
  void aLateTurnThatFindsNoThreadBeforeTheStopIsAFailedRun() {
    start();
    tick("report").join();
    CompletableFuture<?> busy = new CompletableFuture<>();
    scheduler.execute(busy::join);
    daemon.answers.add(Answer.GRANT);
    until(() ->
        scheduler.getScheduledThreadPoolExecutor().getQueue().stream()
                    .filter(it -> ((Delayed) it).getDelay(TimeUnit.SECONDS) <= 0)
                    .count()
                == 1
            && scheduler.getActiveCount() == 1);

    CompletableFuture<?> stopped = CompletableFuture.runAsync(context::stop);
    until(() -> daemon.ends.size() == 1);
    busy.complete(null);
    stopped.join();
    context.start();
    tick("elsewhere", Answer.GRANT, false);

    until(() -> daemon.ends.size() == 2);
    assertThat(daemon.ends.get(0)).contains("report doesn't run, because the instance stopped");
    assertThat(RUNS).hasSize(1).doesNotContain("main-1 7");
  }
}
