package io.ringdaemon.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import io.ringdaemon.FreePorts;
import io.ringdaemon.client.FakeRing;
import io.ringdaemon.client.HandoverListener;
import io.ringdaemon.client.LeaderTask;
import io.ringdaemon.client.Registration;
import io.ringdaemon.model.InstanceState;
import io.ringdaemon.ring.Instance;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.health.contributor.Status;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;
import org.springframework.scheduling.annotation.Scheduled;

/** The starter without a daemon. {@link GuideIT} has real ones. */
@Timeout(180)
@ExtendWith(OutputCaptureExtension.class)
final class StarterTest {
  private static final Duration SOON = Duration.ofMinutes(1);

  @ImportAutoConfiguration(RingDaemonAutoConfiguration.class)
  static class Plain {}

  private static ConfigurableApplicationContext start(Class<?> beans, String... properties) {
    return new SpringApplicationBuilder(Plain.class, beans)
        .web(WebApplicationType.NONE)
        .properties(properties)
        .run();
  }

  /** Notes what the ring shows at each step, and whether the port is open then. */
  @EnableAutoConfiguration
  static class Web {
    final List<String> steps = new CopyOnWriteArrayList<>();

    @Bean
    ApplicationRunner runner(Registration me) {
      return arguments -> steps.add("runner " + me.ring().ring().instances().get(0).state());
    }

    @Bean
    HandoverListener listener(Registration me, Environment environment) {
      return change -> {
        InstanceState state = change.ring().instance(me.id()).orElseThrow().state();
        int port = environment.getRequiredProperty("local.server.port", Integer.class);
        try (Socket open = new Socket(InetAddress.getLoopbackAddress(), port)) {
          steps.add("listener " + state + " " + open.isConnected());
        }
      };
    }
  }

  @Test
  void theInstanceIsInTheRingOnlyWhileItsPortIsOpen() {
    List<String> steps;
    try (var context =
        new SpringApplicationBuilder(Web.class)
            .properties(
                "ring-daemon.fake=true",
                "server.address=127.0.0.1",
                "server.port=0",
                "management.server.address=127.0.0.1",
                "management.server.port=0",
                "ring-daemon.weight=2",
                "ring-daemon.labels.version=7")
            .run()) {
      steps = context.getBean(Web.class).steps;
      Instance self = context.getBean(Registration.class).ring().owner("key");

      assertThat(self.state()).isEqualTo(InstanceState.ACTIVE);
      assertThat(self.address())
          .isEqualTo("localhost:" + context.getEnvironment().getProperty("local.server.port"));
      assertThat(self.labels()).containsEntry("version", "7");
    }
    assertThat(steps).contains("runner JOINING", "listener JOINING true", "listener LEAVING true");
  }

  static class Work {
    static final AtomicInteger RUNS = new AtomicInteger();

    @Scheduled(cron = "@daily")
    @RunOnce("report")
    void report() throws IOException {
      if (RUNS.incrementAndGet() == 2) {
        throw new IOException("the disk is full");
      }
    }

    @Bean
    LeaderTask task() {
      return term -> term.await(Duration.ofHours(1));
    }
  }

  @Test
  void aFakedApplicationOwnsAllKeysLeadsAndGetsEveryTurn() throws Exception {
    Work.RUNS.set(0);
    try (var context =
        start(Work.class, "ring-daemon.fake=true", "spring.main.lazy-initialization=true")) {
      HealthIndicator health = context.getBean(HealthIndicator.class);
      await()
          .atMost(SOON)
          .untilAsserted(
              () -> assertThat(health.health().getDetails()).containsEntry("leader", true));
      assertThat(health.health().getStatus()).isEqualTo(Status.UP);
      assertThat(context.getBean(Registration.class).isMine("key")).isTrue();
      context.getBean(Work.class).report();
      assertThatThrownBy(context.getBean(Work.class)::report)
          .isInstanceOf(IOException.class)
          .hasMessage("the disk is full");

      context.getBean(FakeRing.class).fail("self");

      assertThat(health.health().getStatus()).isEqualTo(Status.DOWN);
      assertThat(health.health().getDetails().get("problem")).asString().contains("failing");
    }
  }

  @Test
  void aContextThatIsStartedAgainJoinsAgain() {
    try (var context = start(Plain.class, "ring-daemon.fake=true")) {
      context.stop();
      assertThat(context.getBean(Registration.class).isMine("key")).isFalse();
      context.start();
      assertThat(context.getBean(Registration.class).isMine("key")).isTrue();
    }
  }

  @Test
  void itCanBeTurnedOff() throws Exception {
    Work.RUNS.set(0);
    try (var context = start(Work.class, "ring-daemon.enabled=false")) {
      context.getBean(Work.class).report();

      assertThat(Work.RUNS).hasValue(1);
      assertThat(context.getBeansOfType(Registration.class)).isEmpty();
    }
  }

  @Test
  void actuatorIsOptional() {
    new ApplicationContextRunner()
        .withConfiguration(AutoConfigurations.of(RingDaemonAutoConfiguration.class))
        .withClassLoader(new FilteredClassLoader("org.springframework.boot.health"))
        .withPropertyValues("ring-daemon.fake=true")
        .run(
            context ->
                assertThat(context)
                    .hasSingleBean(Registration.class)
                    .doesNotHaveBean("ringDaemonHealthIndicator"));
  }

  private static void assertFails(
      CapturedOutput output, Class<?> beans, String message, String... properties) {
    assertThatThrownBy(() -> start(beans, properties)).isInstanceOf(RuntimeException.class);
    assertThat(output.getAll())
        .containsSubsequence("APPLICATION FAILED TO START", message, "Action:");
  }

  @ParameterizedTest
  @CsvSource({
    "ring-daemon.ring=, ring has no name",
    "ring-daemon.wieght=2, ring-daemon.wieght",
    "ring-daemon.spread=racks, ring-daemon.spread",
    "ring-daemon.leave-delay=-1s, from 0s to 1m",
    "ring-daemon.url=ftp://127.0.0.1, must look like",
    "ring-daemon.ca-file=missing.pem, missing.pem",
    "ring-daemon.ttl=1, can't register"
  })
  void wrongPropertiesFailTheStart(String property, String message, CapturedOutput output) {
    String nobodyListens = "ring-daemon.url=http://127.0.0.1:" + FreePorts.one();
    assertFails(output, Plain.class, message, "ring-daemon.ring=shop", nobodyListens, property);
  }

  @Test
  void anOldDaemonIsNamed(CapturedOutput output) throws IOException {
    HttpServer noRoutes =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    noRoutes.createContext(
        "/",
        exchange -> {
          exchange.getResponseHeaders().add("X-Ring-Daemon", "1");
          exchange.sendResponseHeaders(404, -1);
          exchange.close();
        });
    noRoutes.start();
    try {
      String url = "ring-daemon.url=http://127.0.0.1:" + noRoutes.getAddress().getPort();
      assertFails(output, Plain.class, "upgrade the daemon", "ring-daemon.ring=shop", url);
    } finally {
      noRoutes.stop(0);
    }
  }

  static class TooEarly {
    @Bean
    String id(Registration me) {
      return me.id();
    }
  }

  @Test
  void aRegistrationCannotBeUsedWhileBeansAreCreated(CapturedOutput output) {
    assertFails(output, TooEarly.class, "used before", "ring-daemon.fake=true");
  }

  static class FailingListener {
    @Bean
    HandoverListener listener() {
      return change -> {
        throw new IOException("no peer answers");
      };
    }
  }

  @Test
  void aHandoverThatNeverEndsFailsTheStart(CapturedOutput output) {
    assertFails(
        output,
        FailingListener.class,
        "isn't ready",
        "ring-daemon.fake=true",
        "ring-daemon.handover-timeout=500ms");
  }
}
