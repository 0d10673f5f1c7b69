package io.ringdaemon.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.FreePorts;
import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** The service of docs/spring-boot.md, on two hosts that {@code init} has set up. */
@Timeout(900)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class GuideIT {
  private static final Path ROOT = Path.of(System.getProperty("project.root"));
  private static final Duration SOON = Duration.ofMinutes(3);
  private static final String REPORT = "writing the report";
  private static final String BILLING = "billing in epoch ";

  /** Beside the guide's class: a request that takes 4 s, and needs the ring after that. */
  private static final String SLOW =
      """
      package shop;

      import org.springframework.web.bind.annotation.*;

      @RestController
      record Slow(Shop shop) {
        @GetMapping("/slow/{user}")
        String slow(@PathVariable String user) throws Exception {
          System.out.println("slow request for " + user);
          Thread.sleep(4_000);
          return shop.cart(user);
        }
      }
      """;

  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final List<Service> services = new ArrayList<>();
  private Path folder;
  private Cluster cluster;

  /** One run of the application, with {@code server.port=0}. */
  private final class Service {
    final DaemonProcess host;
    final Path log = folder.resolve("shop-" + services.size() + ".log");
    final Process process;
    int port;

    Service(DaemonProcess host) throws IOException {
      this(host, host.dataDir.resolve("worker.token").toString());
    }

    Service(DaemonProcess host, String tokenFile) throws IOException {
      this.host = host;
      List<String> command =
          List.of(
              Path.of(System.getProperty("java.home"), "bin", "java").toString(),
              "-Xmx128m",
              "-XX:TieredStopAtLevel=1",
              "-XX:+UseSerialGC",
              "-cp",
              folder.resolve("classes")
                  + File.pathSeparator
                  + System.getProperty("java.class.path"),
              "shop.Shop",
              "--server.address=127.0.0.1",
              "--server.port=0",
              "--report.cron=*/2 * * * * *",
              "--management.endpoint.health.show-details=always");
      ProcessBuilder builder =
          new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile());
      builder
          .environment()
          .putAll(
              Map.of(
                  "RING_DAEMON_URL",
                  "http://127.0.0.1:" + host.httpPort,
                  "RING_DAEMON_TOKEN_FILE",
                  tokenFile));
      process = builder.start();
      services.add(this);
      cluster.otherLogs.add(log);
    }

    Service awaitReady() throws IOException {
      Pattern started = Pattern.compile("Tomcat started on port (\\d+)");
      cluster.until(
          SOON, "its port is open", () -> started.matcher(output()).find() || !process.isAlive());
      Matcher found = started.matcher(output());
      assertThat(found.find()).as(output()).isTrue();
      port = Integer.parseInt(found.group(1));
      cluster.until(
          SOON, "it is ready", () -> get("/actuator/health/readiness").join().startsWith("200"));
      return this;
    }

    String output() throws IOException {
      return Files.readString(log);
    }

    long count(String text) throws IOException {
      return output().lines().filter(line -> line.startsWith(text)).count();
    }

    /** The status and the body, or the failure. */
    CompletableFuture<String> get(String path) {
      HttpRequest request =
          HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
              .timeout(SOON)
              .build();
      return http.sendAsync(request, HttpResponse.BodyHandlers.ofString())
          .handle(
              (answer, failure) ->
                  failure == null ? answer.statusCode() + " " + answer.body() : failure.toString());
    }

    void awaitEnd() {
      cluster.until(SOON, "it ends", () -> !process.isAlive());
    }
  }

  /** Sends requests to its backends, as a load balancer does, and notes each wrong answer. */
  private static final class Load implements AutoCloseable {
    final List<Service> backends = new CopyOnWriteArrayList<>();
    final List<String> failures = new CopyOnWriteArrayList<>();
    final AtomicInteger sent = new AtomicInteger();
    private final ReadWriteLock requests = new ReentrantReadWriteLock(true);
    private final AtomicBoolean closed = new AtomicBoolean();

    Load(List<Service> first) {
      backends.addAll(first);
      for (int i = 0; i < 2; i++) {
        new Thread(this::run).start();
      }
    }

    private void run() {
      while (!closed.get()) {
        requests.readLock().lock();
        try {
          int number = sent.incrementAndGet();
          String answer =
              backends.get(number % backends.size()).get("/carts/user-" + number).join();
          if (!answer.equals("200 the cart of user-" + number)) {
            failures.add(answer);
          }
        } finally {
          requests.readLock().unlock();
        }
        LockSupport.parkNanos(10_000_000); // leaves processor time to the service that starts
      }
    }

    /** Returns when no request is on its way to it. */
    void remove(Service backend) {
      requests.writeLock().lock();
      try {
        backends.remove(backend);
      } finally {
        requests.writeLock().unlock();
      }
    }

    @Override
    public void close() {
      closed.set(true);
    }
  }

  private static String block(String language) throws IOException {
    Matcher block =
        Pattern.compile("\n```" + language + "\n(.*?\n)```", Pattern.DOTALL)
            .matcher(Files.readString(ROOT.resolve("docs/spring-boot.md")));
    assertThat(block.find()).isTrue();
    return block.group(1);
  }

  @BeforeAll
  void startHostsAndCompileTheGuide(@TempDir Path shared) throws Exception {
    folder = shared;
    cluster = new Cluster(folder);
    int ports = FreePorts.run(4);
    for (int i = 0; i < 2; i++) {
      String name = "host-" + i;
      String init =
          "\"$0\" init --dir=%s --node-name=%s --address=127.0.0.1:%d --http-port=%d "
              .formatted(name, name, ports + i, ports + 2 + i);
      shell(
          i == 0
              ? init + "--hosts=127.0.0.1:%d,127.0.0.1:%d".formatted(ports, ports + 1)
              : "\"$0\" init --print-token --dir=host-0 | " + init + "--join");
      String config = "--config.file=" + folder.resolve(name).resolve("ring-daemon.yaml");
      DaemonProcess node =
          new DaemonProcess(
              name,
              ports + 2 + i,
              ports + i,
              folder,
              List.of(),
              usual -> List.of(usual.get(0), "run", config));
      cluster.nodes.add(node);
      cluster.until(SOON, name + " answers", () -> node.status("/api/v1/members") == 200);
    }
    Path classes = Files.createDirectory(folder.resolve("classes"));
    Files.writeString(classes.resolve("application.properties"), block("properties"));
    String shop = Files.writeString(folder.resolve("Shop.java"), block("java")).toString();
    String slow = Files.writeString(folder.resolve("Slow.java"), SLOW).toString();
    String classPath = System.getProperty("java.class.path");
    assertThat(
            ToolProvider.getSystemJavaCompiler()
                .run(
                    null,
                    null,
                    null,
                    "-parameters",
                    "-cp",
                    classPath,
                    "-d",
                    classes.toString(),
                    shop,
                    slow))
        .isZero();
    cluster.settled(cluster.nodes, SOON);
  }

  /** {@code $0} is the command {@code ring-daemon}. */
  private void shell(String line) throws Exception {
    Path log = folder.resolve("shell.log");
    Process shell =
        new ProcessBuilder("sh", "-c", line, ROOT.resolve("scripts/ring-daemon").toString())
            .directory(folder.toFile())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    assertThat(shell.waitFor()).as(Files.readString(log)).isZero();
  }

  @AfterAll
  void stopAll() {
    services.forEach(service -> service.process.destroyForcibly().onExit().join());
    cluster.close();
  }

  @Test
  void rollingDeploysFailNoRequestAndMoveTheReportAndTheLead() throws Exception {
    List<Service> old =
        List.of(new Service(cluster.nodes.get(0)), new Service(cluster.nodes.get(1)));
    for (Service service : old) {
      service.awaitReady();
    }
    List<Service> all = new ArrayList<>(old);
    try (Load load = new Load(old)) {
      for (Service stopped : old) {
        int sent = load.sent.get();
        cluster.until(SOON, "there is load", () -> load.sent.get() > sent + 50);
        load.remove(stopped);
        CompletableFuture<String> slow = stopped.get("/slow/ann");
        cluster.until(SOON, "the slow request runs", () -> stopped.count("slow request") == 1);
        stopped.process.destroy();

        Service survivor = load.backends.get(0);
        long reports = survivor.count(REPORT);
        long bills = survivor.count(BILLING);
        assertThat(slow.join()).as(cluster.logs()).isEqualTo("200 the cart of ann");
        stopped.awaitEnd();
        cluster.until(
            SOON,
            "the survivor reports and leads",
            () -> survivor.count(REPORT) > reports && survivor.count(BILLING) > bills);
        Service next = new Service(stopped.host).awaitReady();
        all.add(next);
        load.backends.add(next);
      }
      cluster.until(
          SOON, "both are healthy, and one leads", () -> healthyLeaders(load.backends) == 1);
      assertThat(load.failures).as(cluster.logs()).isEmpty();
    }
    assertEachEpochHadOneLeader(all);
    assertEachTurnRunsOnce(all.subList(2, 4));
  }

  private static long healthyLeaders(List<Service> running) {
    List<String> health = running.stream().map(one -> one.get("/actuator/health").join()).toList();
    return health.stream().allMatch(one -> one.startsWith("200") && one.contains("ringDaemon"))
        ? health.stream().filter(one -> one.contains("\"leader\":true")).count()
        : 0;
  }

  private static void assertEachEpochHadOneLeader(List<Service> all) throws IOException {
    List<String> epochs = new ArrayList<>();
    for (Service service : all) {
      service
          .output()
          .lines()
          .filter(line -> line.startsWith(BILLING))
          .distinct()
          .forEach(epochs::add);
    }
    assertThat(epochs).hasSizeGreaterThan(1).doesNotHaveDuplicates();
  }

  /** Each instance asks every 2 s, so two that both ran would write twice as many reports. */
  private void assertEachTurnRunsOnce(List<Service> two) throws IOException {
    long began = System.nanoTime();
    long before = two.get(0).count(REPORT) + two.get(1).count(REPORT);
    cluster.until(
        SOON,
        "six more reports",
        () -> two.get(0).count(REPORT) + two.get(1).count(REPORT) >= before + 6);
    assertThat(Duration.ofNanos(System.nanoTime() - began)).isGreaterThan(Duration.ofMillis(6_500));
    cluster.until(
        SOON,
        "the job has a history",
        () -> {
          JsonNode job = cluster.nodes.get(0).json("/api/v1/jobs/shop-report");
          return job.path("every").asString("").equals("2s")
              && job.path("runs").toString().contains("succeeded");
        });
  }

  @Test
  void aMissingRoleFailsTheStartWithTheNextStep() throws Exception {
    Service service = new Service(cluster.nodes.get(0), "");

    service.awaitEnd();

    assertThat(service.output())
        .containsSubsequence(
            "APPLICATION FAILED TO START", "can't join its ring", "worker", "Action:");
  }
}
