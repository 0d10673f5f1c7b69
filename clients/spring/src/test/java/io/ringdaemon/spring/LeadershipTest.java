package io.ringdaemon.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ringdaemon.client.Candidate;
import io.ringdaemon.client.LeaderTask;
import io.ringdaemon.client.Registration;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Primary;
import org.springframework.context.annotation.Scope;
import org.springframework.context.annotation.ScopedProxyMode;
import org.springframework.context.event.EventListener;

/** Tasks, events and {@link RingLeadership} on the fake ring, whose first term has the epoch 2. */
@Timeout(180)
@ExtendWith(OutputCaptureExtension.class)
final class LeadershipTest {
  private static final Duration SOON = Duration.ofMinutes(1);
  private static final List<String> STEPS = new CopyOnWriteArrayList<>();

  @BeforeEach
  void forgetSteps() {
    STEPS.clear();
  }

  private static ConfigurableApplicationContext start(Class<?> beans, boolean lazy) {
    return StarterTest.start(
        beans, "ring-daemon.fake=true", "spring.main.lazy-initialization=" + lazy);
  }

  private static void awaitSteps(String... steps) {
    await().atMost(SOON).untilAsserted(() -> assertThat(STEPS).contains(steps));
  }

  private static void runUntil(String step, ConfigurableApplicationContext context) {
    try (context) {
      awaitSteps(step);
    }
  }

  private static void note(LeadershipChangedEvent event) {
    STEPS.add((event.held() ? "began " : "ended ") + event.epoch());
  }

  static class Annotated {
    @EventListener
    void onChange(LeadershipChangedEvent event) {
      note(event);
    }
  }

  static class Implemented implements ApplicationListener<LeadershipChangedEvent> {
    @Override
    public void onApplicationEvent(LeadershipChangedEvent event) {
      note(event);
    }
  }

  static class Lambda {
    @Bean
    ApplicationListener<LeadershipChangedEvent> listener() {
      return LeadershipTest::note;
    }
  }

  @ParameterizedTest
  @ValueSource(classes = {Annotated.class, Implemented.class, Lambda.class})
  void aListenerMakesTheApplicationACandidate(Class<?> listener) {
    for (boolean lazy : List.of(false, true)) {
      STEPS.clear();
      runUntil("began 2", start(listener, lazy));
      assertThat(STEPS).containsExactly("began 2", "ended 2");
    }
  }

  record Asking(RingLeadership leadership) {}

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void soDoesTheBean(boolean lazy) {
    try (var context = start(Asking.class, lazy)) {
      RingLeadership leadership = context.getBean(Asking.class).leadership();
      await().atMost(SOON).until(leadership::held);
      assertThat(leadership.epoch()).isEqualTo(2);

      context.stop();
      assertThat(leadership.held()).isFalse();

      context.start();
      await().atMost(SOON).until(() -> leadership.epoch() == 3);
    }
  }

  static class Unrelated {
    @EventListener
    void onObject(Object event) {}

    @Bean
    ApplicationListener<ApplicationEvent> all() {
      return event -> {};
    }

    @Bean
    ApplicationListener<?> unknown() {
      return event -> {};
    }
  }

  @Test
  void anyOtherApplicationCanStillLeadByItself() throws IOException {
    try (var context = start(Unrelated.class, false)) {
      Candidate own = context.getBean(Registration.class).lead(term -> term.await(SOON));

      await().atMost(SOON).until(own::held);
    }
  }

  /** Only asks {@code held}, so an interrupt alone doesn't stop it. */
  private static LeaderTask polling(String name) {
    return term -> {
      STEPS.add(name + " " + term.epoch());
      while (term.held()) {
        Thread.interrupted();
        LockSupport.parkNanos(10_000_000);
      }
      STEPS.add(name + " stopped " + term.epoch());
    };
  }

  static class Tasks extends Annotated {
    final Semaphore end = new Semaphore(0);
    volatile boolean fails;

    @Bean
    @Primary
    LeaderTask billing() {
      return polling("billing");
    }

    @Bean
    LeaderTask outbox() {
      return term -> {
        STEPS.add("outbox " + term.epoch());
        end.acquire();
        if (fails) {
          throw new IOException("the disk is full");
        }
      };
    }
  }

  @Test
  void aCandidateNamesItsTasksInALabel() {
    Map.of(Tasks.class, "billing,outbox", Annotated.class, "(none)", Unrelated.class, "no label")
        .forEach((beans, tasks) -> {
          try (var context = start(beans, false)) {
            var labels = context.getBean(Registration.class).ring().owner("key").labels();
            assertThat(labels.getOrDefault("leader-tasks", "no label")).isEqualTo(tasks);
          }
        });
  }

  static class Delegating {
    @Bean
    LeaderTask billing() {
      return term -> {
        STEPS.add("waits");
        new CompletableFuture<>().get();
      };
    }
  }

  @Test
  void aTaskThatWaitsForAnotherThreadKeepsTheLeadForTheStopTime() {
    try (var context = start(Delegating.class, false)) {
      awaitSteps("waits");
      long began = System.nanoTime();
      context.getBean(Registration.class).close();
      assertThat(Duration.ofNanos(System.nanoTime() - began))
          .isGreaterThan(Duration.ofMillis(1900));
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aTaskThatEndsEndsTheTermForAll(boolean fails, CapturedOutput output) {
    try (var context = start(Tasks.class, false)) {
      awaitSteps("began 2", "billing 2", "outbox 2");

      context.getBean(Tasks.class).fails = fails;
      context.getBean(Tasks.class).end.release();

      awaitSteps("began 3", "billing 3", "outbox 3");
      assertThat(STEPS.subList(3, 5)).containsExactlyInAnyOrder("billing stopped 2", "ended 2");
    }
    assertThat(output.getAll())
        .contains(fails ? "has failed: The task outbox: the disk is full" : "outbox has returned")
        .doesNotContain("failed in term 3");
  }

  static class TwoNames {
    @Bean
    @Scope(proxyMode = ScopedProxyMode.INTERFACES)
    LeaderTask billing() {
      return polling("billing");
    }

    @Bean
    LeaderTask same(LeaderTask billing) {
      return billing;
    }
  }

  @Test
  void aTaskWithSeveralNamesRunsOnce() {
    runUntil("billing 2", start(TwoNames.class, false));

    assertThat(STEPS).containsExactly("billing 2", "billing stopped 2");
  }

  static class Stuck {
    final Semaphore end = new Semaphore(0);

    @EventListener
    void onChange(LeadershipChangedEvent event) {
      note(event);
      if (event.held() && event.epoch() == 2) {
        throw new IllegalStateException("no consumer");
      }
    }

    @Bean
    LeaderTask deaf() {
      return term -> end.acquireUninterruptibly();
    }
  }

  @Test
  void aFailingListenerEndsTheTermAndADeafTaskIsNamed(CapturedOutput output) {
    try (var context = start(Stuck.class, false)) {
      HealthIndicator health = context.getBean(HealthIndicator.class);
      await().atMost(SOON).until(() -> output.getAll().contains("The task deaf still runs"));

      assertThat(health.health().getDetails().get("problem")).asString().contains("deaf");
      assertThat(STEPS).containsExactly("began 2", "ended 2");

      context.getBean(Stuck.class).end.release(Integer.MAX_VALUE);

      awaitSteps("began 3");
      assertThat(output.getAll()).contains("LeadershipChangedEvent: no consumer");
    }
  }
}
