package io.ringdaemon.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.ringdaemon.FreePorts;
import io.ringdaemon.client.FakeRing;
import io.ringdaemon.client.HandoverListener;
import io.ringdaemon.client.LeaderTask;
import io.ringdaemon.client.Registration;
import io.ringdaemon.client.Worker;
import io.ringdaemon.model.InstanceState;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.spring.base.Purges;
import jakarta.annotation.PostConstruct;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.beans.factory.InitializingBean;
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
import org.springframework.context.annotation.Scope;
import org.springframework.context.annotation.ScopedProxyMode;
import org.springframework.core.env.Environment;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.scheduling.annotation.Scheduled;

/** The starter without a daemon. {@link GuideIT} has real ones. */
@Timeout(180)
@ExtendWith(OutputCaptureExtension.class)
final class StarterTest {
  private static final Duration SOON = Duration.ofMinutes(1);

  @ImportAutoConfiguration(RingDaemonAutoConfiguration.class)
  static class Plain {}

  static ConfigurableApplicationContext start(Class<?> beans, String... properties) {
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
  void onlyFalseTurnsItOff() {
    try (var context = start(Plain.class, "ring-daemon.enabled=yes", "ring-daemon.fake=true")) {
      assertThat(context.getBeansOfType(Registration.class)).hasSize(1);
    }
  }

  @ParameterizedTest
  @CsvSource({"ring-daemon.port=9000,localhost:9000", "ring-daemon.weight=1,localhost"})
  void aServiceLinkDoesNotHideThePort(String property, String address) {
    StandardEnvironment pod = new StandardEnvironment();
    String variables = StandardEnvironment.SYSTEM_ENVIRONMENT_PROPERTY_SOURCE_NAME;
    pod.getPropertySources()
        .replace(
            variables,
            new SystemEnvironmentPropertySource(
                variables, Map.of("RING_DAEMON_PORT", "tcp://127.0.0.1:1")));
    try (var context =
        new SpringApplicationBuilder(Plain.class)
            .web(WebApplicationType.NONE)
            .environment(pod)
            .properties("ring-daemon.fake=true", property)
            .run()) {
      assertThat(context.getBean(Registration.class).ring().owner("key").address())
          .isEqualTo(address);
    }
  }

  static class OwnFake {
    @Bean
    FakeRing ring() {
      return new FakeRing();
    }
  }

  @Test
  void theFakeSaysThatEachInstanceLeads(CapturedOutput output) {
    start(Plain.class, "ring-daemon.fake=true").close();
    start(OwnFake.class).close();

    assertThat(output.getAll())
        .containsPattern("WARN.*ring-daemon.fake is true.*each instance leads")
        .containsPattern("WARN.*a bean of FakeRing.*each instance leads");
  }

  @ParameterizedTest
  @ValueSource(strings = {"ring-daemon.fake=false", "ring-daemon.url=http://127.0.0.1:1"})
  void aBeanOfTheFakeCannotOverruleAProperty(String property, CapturedOutput output) {
    assertFails(output, OwnFake.class, "asks for a real daemon", property);
  }

  @Test
  void aFakedWorkerNeedsNoDaemon() throws IOException {
    List<String> log = new CopyOnWriteArrayList<>();
    try (var context = start(Plain.class, "ring-daemon.fake=true")) {
      Worker.Builder feeds = context.getBean(RingPools.class).worker("feeds");
      try (Worker worker = feeds.log((level, text) -> log.add(text)).start(item -> {})) {
        await().atMost(SOON).until(() -> !log.isEmpty());

        assertThat(log.get(0)).contains("is a worker in the pool feeds");
        assertThat(worker.problem()).isEmpty();
        assertThat(feeds.find("news")).isEmpty();
      }
    }
  }

  private static ConfigurableApplicationContext startWithMeters(Class<?> beans) {
    return new SpringApplicationBuilder(Plain.class, beans, SimpleMeterRegistry.class)
        .web(WebApplicationType.NONE)
        .properties("ring-daemon.fake=true")
        .run();
  }

  @Test
  void turnsAreCountedByOutcome() throws Exception {
    Work.RUNS.set(0);
    try (var context = startWithMeters(Work.class)) {
      Work work = context.getBean(Work.class);
      work.report();
      assertThatThrownBy(work::report).isInstanceOf(IOException.class);
      work.report();

      assertThat(context.getBean(MeterRegistry.class).get("ringdaemon.turns").counters())
          .extracting(it -> it.getId().getTag("outcome") + " " + it.count())
          .containsExactlyInAnyOrder("succeeded 2.0", "failed 1.0", "refused 0.0", "undecided 0.0");
    }
  }

  static class Inherited extends Purges.PackagePrivate {}

  static class InheritedProtected extends Purges.Protected {}

  record Unextendable() {
    @RunOnce(value = "purge", every = "1h")
    void purge() {}
  }

  static class Infrastructure extends Purges.Protected implements AopInfrastructureBean {}

  @Test
  void aMethodThatTheProxyCannotInterceptIsRefused(CapturedOutput output) {
    assertFails(output, Inherited.class, "it is package-private", "ring-daemon.fake=true");
    assertFails(output, Unextendable.class, "can't extend that class", "ring-daemon.fake=true");
    assertFails(output, Infrastructure.class, "makes no proxy", "ring-daemon.fake=true");
  }

  static class SameName extends Purges.Protected {
    @RunOnce(value = "${name:purge}", every = "1h")
    void other() {}
  }

  static class TwoBeans extends Work {
    @Bean
    Work second() {
      return new Work();
    }
  }

  @ParameterizedTest
  @ValueSource(classes = {SameName.class, TwoBeans.class})
  void twoMethodsCannotShareAName(Class<?> beans, CapturedOutput output) {
    assertFails(output, beans, "have the same name", "ring-daemon.fake=true");
  }

  @Scope(value = "prototype", proxyMode = ScopedProxyMode.TARGET_CLASS)
  static class Overriding extends Work {
    @Override
    @RunOnce(value = "report", every = "1h")
    void report() {
      RUNS.addAndGet(CurrentRun.epoch() > 0 ? 1 : 0);
    }
  }

  @Test
  void anOverriddenMethodOfAScopedBeanIsOneMethod() {
    Work.RUNS.set(0);
    try (var context = start(Overriding.class, "ring-daemon.fake=true")) {
      context.getBean(Overriding.class).report();
      context.getBean(Overriding.class).report();

      assertThat(Work.RUNS).hasValue(2);
    }
  }

  static class Constructed {
    @PostConstruct
    @RunOnce(value = "migrate", every = "1h")
    void migrate() {}
  }

  static class Initializing implements InitializingBean {
    @Override
    @RunOnce(value = "migrate", every = "1h")
    public void afterPropertiesSet() {}
  }

  static class InitMethod {
    @Bean(initMethod = "purge")
    Purges.Protected purges() {
      return new Purges.Protected();
    }
  }

  @ParameterizedTest
  @ValueSource(classes = {Constructed.class, Initializing.class, InitMethod.class})
  void soIsALifecycleCallback(Class<?> beans, CapturedOutput output) {
    assertFails(output, beans, "without the bean's proxy", "ring-daemon.fake=true");
  }

  @Test
  void anInheritedProtectedMethodAsksForTheTurn() {
    try (var context = startWithMeters(InheritedProtected.class)) {
      Purges.call(context.getBean(InheritedProtected.class));

      MeterRegistry meters = context.getBean(MeterRegistry.class);
      assertThat(
              meters.counter("ringdaemon.turns", "name", "purge", "outcome", "succeeded").count())
          .isOne();
    }
  }

  @Test
  void actuatorIsOptional() {
    new ApplicationContextRunner()
        .withConfiguration(AutoConfigurations.of(RingDaemonAutoConfiguration.class))
        .withClassLoader(new FilteredClassLoader("org.springframework.boot.health"))
        .withPropertyValues("ring-daemon.fake=true")
        .run(context ->
            assertThat(context)
                .hasSingleBean(Registration.class)
                .doesNotHaveBean("ringDaemonHealthIndicator"));
  }

  private static void assertFails(
      CapturedOutput output, Class<?> beans, String message, String... properties) {
    assertThatThrownBy(() -> start(beans, properties)).isInstanceOf(RuntimeException.class);
    assertThat(output.getAll())
        .containsSubsequence("APPLICATION FAILED TO START", message, "Action:");
    assertThat(output.getAll().lines().filter(line -> line.contains("ring-daemon.fake=true")))
        .allMatch(line -> line.contains("each instance leads"));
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
