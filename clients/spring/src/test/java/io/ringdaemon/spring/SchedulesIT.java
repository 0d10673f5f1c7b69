package io.ringdaemon.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.Processes;
import io.ringdaemon.client.Once;
import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * Three instances follow a regular and an uneven schedule on three voters, with late calls and
 * clocks 10 s apart. They begin with the last release's starter and are replaced one by one. Then
 * the leader's daemon is killed, {@code -Dschedules.rounds} times.
 */
@Timeout(3_600)
final class SchedulesIT {
  private static final Duration SOON = Duration.ofMinutes(3);
  private static final int ROUNDS = Integer.getInteger("schedules.rounds", 1);
  private static final int PERIOD = 20;

  /** Each run prints its job, its instance's clock, and its epoch. */
  private static final String APPLICATION =
      """
      package shop;

      import io.ringdaemon.spring.*;
      import java.time.*;
      import java.util.Random;
      import org.springframework.boot.*;
      import org.springframework.boot.autoconfigure.SpringBootApplication;
      import org.springframework.boot.task.ThreadPoolTaskSchedulerCustomizer;
      import org.springframework.context.annotation.Bean;
      import org.springframework.scheduling.annotation.*;

      @SpringBootApplication
      @EnableScheduling
      public class Schedules {
        static Clock clock;
        final Random holds = new Random(0);

        @Bean
        ThreadPoolTaskSchedulerCustomizer wrongClock() {
          return scheduler -> scheduler.setClock(clock);
        }

        @Scheduled(cron = "0/20 * * * * *")
        @RunOnce("regular")
        void regular() {
          print("regular");
        }

        @Scheduled(cron = "0/20,5/20 * * * * *")
        @RunOnce("uneven")
        void uneven() {
          print("uneven");
        }

        @Scheduled(cron = "19/20 * * * * *")
        void holdTheOnlyThread() throws InterruptedException {
          Thread.sleep(holds.nextInt(8_000));
        }

        static void print(String job) {
          System.out.println(job + " " + clock.millis() + " " + CurrentRun.epoch());
        }

        public static void main(String[] args) {
          clock = Clock.offset(Clock.systemUTC(), Duration.ofSeconds(Long.parseLong(args[0])));
          SpringApplication application = new SpringApplication(Schedules.class);
          application.setWebApplicationType(WebApplicationType.NONE);
          application.run(args);
        }
      }
      """;

  /** What the daemons have said of a job at any time, because its history is short. */
  private static final class History {
    final String job;
    final SortedMap<Long, JsonNode> runs = new TreeMap<>();
    final Set<JsonNode> skips = new HashSet<>();

    History(String job) {
      this.job = job;
    }

    void read(DaemonProcess node) throws InterruptedException {
      JsonNode answer = node.json("/api/v1/jobs/" + job);
      answer.path("runs").forEach(run -> runs.put(run.path("epoch").asLong(), run));
      answer.path("skips").forEach(skips::add);
    }

    /** The due times of the runs, by epoch. */
    SortedMap<Long, Long> dueTimes() {
      SortedMap<Long, Long> times = new TreeMap<>();
      runs.forEach((epoch, run) -> {
        if (run.hasNonNull("dueAt") && !run.path("unstarted").asBoolean(false)) {
          times.put(epoch, seconds(run.path("dueAt")));
        }
      });
      return times;
    }

    boolean hasRunDueAfter(long time) {
      return dueTimes().values().stream().anyMatch(due -> due > time);
    }

    boolean explains(long due) {
      return skips.stream()
          .filter(
              skip -> skip.hasNonNull("firstDueAt") && !skip.path("reason").asString().isEmpty())
          .anyMatch(skip ->
              seconds(skip.path("firstDueAt")) <= due && due <= seconds(skip.path("lastDueAt")));
    }

    private static long seconds(JsonNode time) {
      return Instant.parse(time.asString()).getEpochSecond();
    }
  }

  @TempDir Path folder;
  private final List<Service> services = new ArrayList<>();
  private final History regular = new History("regular");
  private final History uneven = new History("uneven");
  private Cluster cluster;

  @AfterEach
  void stopAll() {
    services.forEach(service -> Processes.kill(service.process));
    cluster.close();
  }

  @Test
  void eachDueTimeHasOneRunOrASkipWithItsCause() throws Exception {
    cluster = new Cluster(folder);
    Hosts.start(cluster, 3, folder);
    String released = application("released", releasedStarter());
    String present = application("present", System.getProperty("java.class.path"));
    cluster.settled(cluster.nodes, SOON);
    List<Service> old = List.of(start(0, released), start(1, released), start(2, released));
    for (Service service : old) {
      awaitActive(service);
    }
    until("the released starter runs the job", () -> !printed(regular, 1).isEmpty());

    for (int i = 0; i < 3; i++) {
      old.get(i).process.destroy();
      awaitActive(start(i, present));
      old.get(i).awaitEnd();
      if (i == 1 || ROUNDS > 1) {
        int runs = printed(regular, 1).size();
        until("the job runs during the deploy", () -> printed(regular, 1).size() > runs);
      }
    }
    long deployed = awaitRunsDueAfter(now() + 5);

    long end = deployed;
    for (int round = 0; round < ROUNDS; round++) {
      cluster.settled(cluster.nodes, SOON);
      DaemonProcess leader = cluster.leader();
      // The calls of the fastest clock then find no leader.
      until("a due time is near", () -> (now() + 5) % PERIOD >= PERIOD - 2);
      leader.kill();
      until(
          "another daemon leads",
          () -> {
            String agreed = Cluster.agreedLeader(cluster.others(leader));
            return agreed != null && !agreed.equals(leader.name);
          });
      leader.start();
      end = awaitRunsDueAfter(now() + 5);
    }

    assertThat(printed(regular, 1).stream().map(millis -> (millis + 1_000) / 1_000 / PERIOD))
        .as("the due times of all regular runs\n" + cluster.logs())
        .doesNotHaveDuplicates();
    assertOneRunOrSkip(regular, Set.of(0L), deployed, end);
    assertOneRunOrSkip(uneven, Set.of(0L, 5L), deployed, end);
  }

  private static long now() {
    return Instant.now().getEpochSecond();
  }

  /** Returns a due time that both jobs have reached. */
  private long awaitRunsDueAfter(long time) {
    until("both jobs run", () -> regular.hasRunDueAfter(time) && uneven.hasRunDueAfter(time));
    return Stream.of(regular, uneven)
        .mapToLong(job -> job.dueTimes().get(job.dueTimes().lastKey()))
        .min()
        .orElseThrow();
  }

  private void assertOneRunOrSkip(History job, Set<Long> seconds, long from, long to)
      throws IOException {
    SortedMap<Long, Long> dueTimes = job.dueTimes();
    dueTimes.values().removeIf(due -> due < from || due > to);
    until("the runs have begun", () -> printed(job, 2).containsAll(dueTimes.keySet()));
    String evidence = job.runs.values() + "\n" + job.skips + "\n" + cluster.logs();
    assertThat(dueTimes.values())
        .as(evidence)
        .isNotEmpty()
        .doesNotHaveDuplicates()
        .allMatch(due -> seconds.contains(due % PERIOD));
    assertThat(printed(job, 2))
        .as("the epochs in which the method ran\n" + evidence)
        .filteredOn(epoch -> epoch >= dueTimes.firstKey() && epoch <= dueTimes.lastKey())
        .containsExactlyInAnyOrderElementsOf(dueTimes.keySet());
    int skipped = 0;
    for (long due = from; due <= to; due++) {
      if (seconds.contains(due % PERIOD) && !dueTimes.containsValue(due)) {
        assertThat(job.explains(due)).as("%s\n%s", Instant.ofEpochSecond(due), evidence).isTrue();
        skipped++;
      }
    }
    assertThat(job.runs.get(dueTimes.lastKey()).path("application").asString()).isEqualTo("shop");
    System.out.printf("%s: %d runs and %d skips%n", job.job, dueTimes.size(), skipped);
  }

  /** Reads the histories while it waits. */
  private void until(String what, Callable<Boolean> condition) {
    cluster.until(
        SOON,
        what,
        () -> {
          DaemonProcess node =
              cluster.nodes.stream().filter(DaemonProcess::running).findFirst().orElseThrow();
          regular.read(node);
          uneven.read(node);
          return condition.call();
        });
  }

  /** That word of each line that a run of the job has printed. */
  private List<Long> printed(History job, int word) throws IOException {
    List<Long> numbers = new ArrayList<>();
    for (Service service : services) {
      service
          .output()
          .lines()
          .filter(line -> line.matches(job.job + " \\d+ \\d+"))
          .forEach(line -> numbers.add(Long.parseLong(line.split(" ", 3)[word])));
    }
    return numbers;
  }

  private Service start(int number, String classPath) throws IOException {
    DaemonProcess host = cluster.nodes.get(number);
    Service service =
        new Service(
            cluster,
            host,
            classPath,
            Map.of("RING_DAEMON_TOKEN_FILE", host.dataDir.resolve("worker.token").toString()),
            "shop.Schedules",
            Integer.toString(5 - 5 * number),
            "--ring-daemon.url=http://127.0.0.1:" + host.httpPort,
            "--ring-daemon.id=shop-" + services.size());
    services.add(service);
    return service;
  }

  private void awaitActive(Service service) {
    until("it has started", () -> service.output().contains("is ACTIVE"));
  }

  /** Returns its class path. */
  private String application(String name, String libraries) throws IOException {
    Guide.compile(folder.resolve(name), libraries, List.of(APPLICATION));
    return folder.resolve(name) + File.pathSeparator + libraries;
  }

  /** The class path with the release's starter and client library, built from the git history. */
  private String releasedStarter() throws Exception {
    Path root = Files.createDirectory(folder.resolve("release"));
    Hosts.shell(
        root,
        """
        set -e
        last=$('%1$s/scripts/dev/released' --list | tail -n 1)
        git -C '%1$s' archive -o "$PWD/sources.tar" "$last" clients/spring/src ring-core/src/main
        tar -xf sources.tar
        """
            .formatted(System.getProperty("project.root")));
    List<Path> present = new ArrayList<>();
    for (Class<?> type : List.of(RunOnce.class, Once.class)) {
      present.add(Path.of(type.getProtectionDomain().getCodeSource().getLocation().toURI()));
    }
    String others =
        Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
            .filter(entry -> !present.contains(Path.of(entry)))
            .collect(Collectors.joining(File.pathSeparator));
    Path classes = root.resolve("clients/spring/src/main/resources");
    List<String> arguments =
        new ArrayList<>(List.of("-parameters", "-proc:none", "-encoding", "UTF-8", "-cp", others));
    arguments.addAll(List.of("-sourcepath", root + "/ring-core/src/main/java", "-d", "" + classes));
    for (String sources : List.of("main/java", "micrometer/java")) {
      try (Stream<Path> files = Files.walk(root.resolve("clients/spring/src").resolve(sources))) {
        files.filter(Files::isRegularFile).forEach(file -> arguments.add(file.toString()));
      }
    }
    assertThat(
            ToolProvider.getSystemJavaCompiler()
                .run(null, null, null, arguments.toArray(String[]::new)))
        .isZero();
    return classes + File.pathSeparator + others;
  }
}
