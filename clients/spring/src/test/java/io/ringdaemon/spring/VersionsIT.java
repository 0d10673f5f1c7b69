package io.ringdaemon.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.Processes;
import io.ringdaemon.client.Registration;
import io.ringdaemon.client.Worker;
import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.SpringBootVersion;
import tools.jackson.databind.JsonNode;

/** The starter's jar in applications on the oldest and the newest Spring Boot, with a daemon. */
@Timeout(900)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class VersionsIT {
  private static final Duration SOON = Duration.ofMinutes(3);

  /** What Kubernetes sets beside a service named ring-daemon. Nothing listens there. */
  private static final Map<String, String> SERVICE_LINKS =
      Map.of(
          "RING_DAEMON_PORT", "tcp://127.0.0.1:1",
          "RING_DAEMON_PORT_1_TCP", "tcp://127.0.0.1:1",
          "RING_DAEMON_PORT_1_TCP_ADDR", "127.0.0.1",
          "RING_DAEMON_PORT_1_TCP_PORT", "1",
          "RING_DAEMON_PORT_1_TCP_PROTO", "tcp",
          "RING_DAEMON_SERVICE_HOST", "127.0.0.1",
          "RING_DAEMON_SERVICE_PORT", "1",
          "RING_DAEMON_SERVICE_PORT_HTTP", "1");

  /** A second task for the guide's service, and by itself an application without a web server. */
  private static final String OUTBOX =
      """
      package shop;

      import io.ringdaemon.client.*;
      import java.time.Duration;
      import org.springframework.boot.SpringApplication;
      import org.springframework.boot.autoconfigure.SpringBootApplication;
      import org.springframework.context.ConfigurableApplicationContext;

      @SpringBootApplication
      public class Outbox implements LeaderTask {
        private final ConfigurableApplicationContext context;

        Outbox(ConfigurableApplicationContext context) {
          this.context = context;
        }

        public void run(Term term) throws Exception {
          do {
            System.out.println("sending in epoch " + term.epoch());
            if (System.in.available() > 0) {
              context.close();
            }
          } while (term.await(Duration.ofMillis(500)));
        }

        public static void main(String[] args) {
          SpringApplication.run(Outbox.class, args);
        }
      }
      """;

  private final List<Service> services = new ArrayList<>();
  private final Map<String, String> classPaths = new HashMap<>();
  private Path folder;
  private Cluster cluster;
  private DaemonProcess daemon;

  static Stream<String> supported() {
    return Stream.of("3.4.4", SpringBootVersion.getVersion());
  }

  @BeforeAll
  void startDaemon(@TempDir Path shared) throws IOException {
    folder = shared;
    cluster = Cluster.of(1, folder);
    daemon = cluster.nodes.get(0);
  }

  @BeforeEach
  void awaitDaemon() throws Exception {
    cluster.restore(SOON);
  }

  @AfterEach
  void stopServices() {
    services.forEach(service -> Processes.kill(service.process));
  }

  @AfterAll
  void stopDaemon() {
    cluster.close();
  }

  /** The starter, its own libraries, and those that Maven resolves for this Spring Boot. */
  private String libraries(String boot, boolean web) throws Exception {
    Path list = folder.resolve("libraries");
    Path log = folder.resolve("maven.log");
    Process maven =
        new ProcessBuilder(
                Path.of(System.getProperty("maven.home"), "bin", "mvn").toString(),
                "-B",
                "-Dmaven.repo.local=" + System.getProperty("maven.repo.local"),
                "-Dboot=" + boot,
                web ? "-Pweb" : "-P!web",
                "-Dmdep.outputFile=" + list,
                "dependency:build-classpath")
            .directory(new File("src/test/application"))
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    assertThat(maven.waitFor()).as(Files.readString(log)).isZero();
    List<String> all =
        new ArrayList<>(List.of(System.getProperty("starter.jar"), Files.readString(list)));
    for (Class<?> type :
        List.of(
            Registration.class,
            io.ringdaemon.proto.InstanceDesc.class,
            com.google.protobuf.Message.class)) {
      all.add(Path.of(type.getProtectionDomain().getCodeSource().getLocation().toURI()).toString());
    }
    return String.join(File.pathSeparator, all);
  }

  /** Starts the guide's classes with {@code web}, and otherwise only {@link #OUTBOX}. */
  private Service start(String boot, boolean web) throws Exception {
    String name = (web ? "shop-" : "outbox-") + boot.replace('.', '-');
    if (!classPaths.containsKey(name)) {
      List<String> sources = new ArrayList<>(web ? Guide.blocks("java") : List.of());
      sources.addAll(web ? Guide.blocks("spring-boot-reference.md", "java") : List.of());
      sources.addAll(web ? Guide.blocks("schedules.md", "java") : List.of());
      sources.add(OUTBOX);
      String libraries = libraries(boot, web);
      Guide.compile(folder.resolve(name), libraries, sources);
      classPaths.put(name, folder.resolve(name) + File.pathSeparator + libraries);
    }
    Service service =
        new Service(
            cluster,
            daemon,
            classPaths.get(name),
            SERVICE_LINKS,
            web ? "shop.Shop" : "shop.Outbox",
            "--ring-daemon.ring=" + name,
            "--ring-daemon.url=http://127.0.0.1:" + daemon.httpPort,
            "--invoices.cron=0/5,2/5 * * * * *",
            "--management.endpoint.health.probes.enabled=true",
            "--management.endpoints.web.exposure.include=health,metrics");
    services.add(service);
    return service;
  }

  private static double metric(Service service, String name) {
    String answer = service.get("/actuator/metrics/ringdaemon." + name).join();
    return answer.startsWith("200 ")
        ? DaemonProcess.JSON.readTree(answer.substring(4)).at("/measurements/0/value").asDouble()
        : -1;
  }

  /** Whether the bean, the health and the metrics all say so. */
  private static boolean reports(Service service, boolean leads) {
    String health = service.get("/actuator/health/ringDaemon").join();
    return service.get("/leads").join().equals("200 " + leads)
        && health.startsWith("200")
        && health.contains("\"leader\":" + leads)
        && metric(service, "leader") == (leads ? 1 : 0)
        && metric(service, "healthy") == 1;
  }

  private static List<String> distinctLines(Service service, String start) throws IOException {
    return service.output().lines().filter(line -> line.startsWith(start)).distinct().toList();
  }

  /** One of the two may have done all of that work. */
  private static void assertNothingInBoth(Service one, Service two, String work)
      throws IOException {
    List<String> lines = new ArrayList<>(distinctLines(one, work));
    lines.addAll(distinctLines(two, work));
    assertThat(lines).isNotEmpty().doesNotHaveDuplicates();
  }

  private static boolean runsAllTasks(Service service) throws IOException {
    return service.count("began") > service.count("ended")
        && service.count("billing") > 0
        && service.count("sending") > 0;
  }

  /** The example of docs/schedules.md. */
  private void assertInvoicesHaveDueTimes(Service one, Service two) {
    cluster.until(
        SOON,
        "a run has printed its epoch, and has a due time",
        () -> {
          JsonNode run = daemon.json("/api/v1/jobs/shop-invoices").at("/runs/0");
          String line = "invoicing in epoch " + run.path("epoch").asLong(0);
          return one.count(line) + two.count(line) == 1
              && run.path("dueAt").asString("").matches(".*:\\d[0257](\\.0+)?Z");
        });
  }

  @ParameterizedTest
  @MethodSource("supported")
  void oneOfTwoServicesLeadsAndDoesTheWork(String boot) throws Exception {
    Service one = start(boot, true);
    Service two = start(boot, true);
    assertThat(one.awaitReady().output()).contains("(v" + boot + ")").doesNotContain("fake");
    two.awaitReady();

    Service leader =
        cluster.await(
            SOON,
            "one leads and the other doesn't",
            () -> reports(one, true) ? one : two,
            it -> reports(it, true) && reports(it == one ? two : one, false));
    cluster.until(SOON, "it runs all tasks", () -> runsAllTasks(leader));
    Service other = leader == one ? two : one;
    // Only now, because a daemon that has just started can't decide yet.
    Worker.of("feeds").daemon("http://127.0.0.1:" + daemon.httpPort).setItems(List.of("a", "b"));
    cluster.until(
        SOON, "both import", () -> one.count("importing") > 0 && two.count("importing") > 0);
    for (String outcome : List.of("succeeded", "refused")) {
      String turns = "turns?tag=name:shop-report&tag=outcome:" + outcome;
      cluster.until(
          SOON, "a turn is " + outcome, () -> metric(one, turns) > 0 || metric(two, turns) > 0);
    }
    assertInvoicesHaveDueTimes(one, two);

    leader.process.destroy();
    leader.awaitEnd();

    assertThat(leader.count("ended")).as(leader.output()).isEqualTo(leader.count("began"));
    cluster.until(SOON, "the other takes over", () -> reports(other, true) && runsAllTasks(other));
    for (String work : List.of("billing", "sending", "began", "importing", "invoicing")) {
      assertNothingInBoth(one, two, work);
    }

    daemon.kill();

    cluster.until(
        SOON,
        "the health names the problem",
        () -> other.get("/actuator/health").join().matches("503 .*ringDaemon.*problem.*"));
    assertThat(metric(other, "healthy")).isZero();
    assertThat(other.get("/actuator/health/readiness").join()).startsWith("200");
  }

  /** These applications have neither Actuator nor Micrometer. */
  @ParameterizedTest
  @MethodSource("supported")
  void aLeaderWithoutAWebServerStaysUntilItIsStopped(String boot) throws Exception {
    Service first = start(boot, false);
    cluster.until(SOON, "it keeps working", () -> first.count("sending") > 4);
    Service second = start(boot, false);
    cluster.until(SOON, "the second has joined", () -> second.output().contains("is ACTIVE"));

    first.process.destroy();
    first.awaitEnd();
    cluster.until(SOON, "the second leads", () -> second.count("sending") > 0);
    second.process.getOutputStream().write('\n'); // its task closes the context
    second.process.getOutputStream().flush();
    second.awaitEnd();

    assertThat(second.process.exitValue()).isZero();
    assertNothingInBoth(first, second, "sending");
    for (Service service : List.of(first, second)) {
      assertThat(service.output()).contains("has left its ring").doesNotContain("still runs");
    }
  }

  /** Before 2.7, Spring Boot doesn't find the auto-configuration. */
  @ParameterizedTest
  @ValueSource(strings = {"3.4.3", "2.6.15"})
  void anOlderVersionIsRefusedByName(String boot) throws Exception {
    Service service = start(boot, false);

    service.awaitEnd();

    assertThat(service.output())
        .containsSubsequence("APPLICATION FAILED TO START", "3.4.4 or later", boot, "Upgrade");
  }
}
