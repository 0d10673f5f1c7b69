package io.ringdaemon.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.Processes;
import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import java.io.File;
import java.io.IOException;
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

  private final List<Service> services = new ArrayList<>();
  private Path folder;
  private Cluster cluster;

  private Service start(DaemonProcess host) throws IOException {
    return start(host, host.dataDir.resolve("worker.token").toString());
  }

  private Service start(DaemonProcess host, String tokenFile) throws IOException {
    Service service =
        new Service(
            cluster,
            host,
            folder.resolve("classes") + File.pathSeparator + System.getProperty("java.class.path"),
            Map.of(
                "RING_DAEMON_URL",
                "http://127.0.0.1:" + host.httpPort,
                "RING_DAEMON_TOKEN_FILE",
                tokenFile),
            "shop.Shop");
    services.add(service);
    return service;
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

  @BeforeAll
  void startHostsAndCompileTheGuide(@TempDir Path shared) throws Exception {
    folder = shared;
    cluster = new Cluster(folder);
    Hosts.start(cluster, 2, folder);
    Guide.compile(
        folder.resolve("classes"),
        System.getProperty("java.class.path"),
        List.of(Guide.blocks("java").get(0), SLOW));
    cluster.settled(cluster.nodes, SOON);
  }

  @AfterAll
  void stopAll() {
    services.forEach(service -> Processes.kill(service.process));
    cluster.close();
  }

  @Test
  void rollingDeploysFailNoRequestAndMoveTheReportAndTheLead() throws Exception {
    List<Service> old = List.of(start(cluster.nodes.get(0)), start(cluster.nodes.get(1)));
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
        Service next = start(stopped.host).awaitReady();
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
    Service service = start(cluster.nodes.get(0), "");

    service.awaitEnd();

    assertThat(service.output())
        .containsSubsequence(
            "APPLICATION FAILED TO START", "can't join its ring", "worker", "Action:");
  }
}
