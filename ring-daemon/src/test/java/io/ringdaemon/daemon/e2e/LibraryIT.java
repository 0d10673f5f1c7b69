package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringdaemon.client.Candidate;
import io.ringdaemon.client.FakeJobs;
import io.ringdaemon.client.FakePool;
import io.ringdaemon.client.FakeRing;
import io.ringdaemon.client.LeaderTask;
import io.ringdaemon.client.Once;
import io.ringdaemon.client.Registration;
import io.ringdaemon.client.Worker;
import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import io.ringdaemon.model.Spread;
import java.io.IOException;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The Java library beside a real daemon: its fakes, and the exit of a program. */
@Tag("slow")
class LibraryIT {
  private static final Duration SOON = Duration.ofMinutes(2);

  @TempDir static Path folder;
  private static Cluster cluster;
  private static Programs programs;
  private static DaemonProcess node;
  private static String url;
  private static int cases;

  @BeforeAll
  static void startDaemon() throws IOException {
    cluster = Cluster.of(1, folder);
    programs = new Programs(cluster, folder);
    node = cluster.nodes.get(0);
    cluster.settled(cluster.nodes, SOON);
    url = "http://127.0.0.1:" + node.httpPort;
  }

  @AfterAll
  static void stop() {
    programs.close();
    cluster.close();
  }

  /** Go's fakes pass them too. */
  static Stream<String> cases() throws IOException {
    Path file = Programs.ROOT.resolve("ring-core/src/test/resources/client/fakes.txt");
    return Files.readAllLines(file).stream().filter(it -> !it.isEmpty() && !it.startsWith("#"));
  }

  @ParameterizedTest
  @MethodSource("cases")
  void theFakesAnswerAsTheDaemonDoes(String line) throws Exception {
    List<String> words = Stream.of(line.split(" ")).map(LibraryIT::decoded).toList();
    for (boolean fake : List.of(false, true)) {
      String answer;
      try {
        answer =
            accepts(fake, words.get(1), words.subList(2, words.size())) ? "accepted" : "skipped";
      } catch (IOException | IllegalArgumentException refused) {
        answer = "refused: " + refused.getMessage();
      }
      assertThat(answer).as(fake ? "the fake" : "the daemon").startsWith(words.get(0));
    }
  }

  @Test
  void anInterruptedCallLeavesItsDueTimeToTheNext() throws Exception {
    Once once = Once.of("interrupted", Duration.ofHours(1)).daemon(url);
    Instant due = Instant.now();
    FutureTask<Boolean> call = new FutureTask<>(() -> once.run(due, () -> {}));
    Thread caller = new Thread(call);
    node.signal("STOP");
    try {
      caller.start();
      cluster.until(
          SOON,
          "it waits for the answer",
          () -> Arrays.toString(caller.getStackTrace()).contains("Socket$SocketInputStream.read"));
      caller.interrupt();
    } finally {
      node.signal("CONT");
    }
    assertThatThrownBy(call::get).hasCauseInstanceOf(InterruptedException.class);

    AtomicLong epoch = new AtomicLong();
    assertThat(once.run(due, () -> epoch.set(Once.epoch()))).isTrue();
    assertThat(node.json("/api/v1/jobs/interrupted").at("/runs/0/epoch").asLong())
        .isEqualTo(epoch.get());
  }

  private static String decoded(String word) {
    String[] parts = word.split("\\*", 2);
    return URLDecoder.decode(parts[0], StandardCharsets.UTF_8)
        .repeat(parts.length == 1 ? 1 : Integer.parseInt(parts[1]));
  }

  private static boolean accepts(boolean fake, String kind, List<String> values) throws Exception {
    String name = "case-" + ++cases;
    String value = values.get(0);
    FakeJobs jobs = new FakeJobs();
    return switch (kind) {
      case "job" -> once(fake, jobs, value, "60");
      case "period" -> once(fake, jobs, name, value);
      case "turn" -> {
        assertThat(once(fake, jobs, name, value)).isTrue();
        jobs.advance(seconds(values.get(1)));
        TimeUnit.SECONDS.sleep(fake ? 0 : seconds(values.get(1)).toSeconds());
        yield once(fake, jobs, name, values.get(2));
      }
      case "due" -> {
        Instant start = Instant.now().minus(Duration.ofDays(1));
        boolean ran = false;
        for (String call : values.subList(1, values.size())) {
          ran = runAt(of(fake, jobs, name, value), start, call.split("/"));
        }
        yield ran;
      }
      case "millis" ->
          of(fake, jobs, name, "60").run(Instant.ofEpochMilli(Long.parseLong(value)), () -> {});
      case "item" -> grant(fake, value, "");
      case "data" -> grant(fake, "door", value);
      default -> register(fake, kind.equals("ring") ? value : name, kind, values);
    };
  }

  private static Duration seconds(String text) {
    return Duration.ofSeconds(Long.parseLong(text));
  }

  private static boolean once(boolean fake, FakeJobs jobs, String name, String every)
      throws Exception {
    return of(fake, jobs, name, every).run(() -> {});
  }

  private static Once of(boolean fake, FakeJobs jobs, String name, String every) {
    return fake ? jobs.once(name, seconds(every)) : Once.of(name, seconds(every)).daemon(url);
  }

  private static boolean runAt(Once once, Instant start, String[] times) throws Exception {
    if (times[0].equals("-")) {
      return once.run(() -> {});
    }
    Instant due = start.plus(seconds(times[0]));
    return times.length == 1
        ? once.run(due, () -> {})
        : once.run(due, start.plus(seconds(times[1])), () -> {});
  }

  private static boolean grant(boolean fake, String item, String data) throws IOException {
    if (fake) {
      try (FakePool pool = new FakePool(any -> {})) {
        pool.grant(item, data);
      }
    } else {
      Worker.of("cases").daemon(url).setItems(Map.of(item, data));
    }
    return true;
  }

  private static boolean register(boolean fake, String ring, String kind, List<String> values)
      throws Exception {
    String value = values.get(0);
    try (FakeRing fakeRing = new FakeRing(ring, 1, Spread.HOSTS)) {
      Registration.Builder options =
          fake ? fakeRing.registration("a") : Registration.builder(ring).daemon(url).id("a");
      switch (kind) {
        case "id" -> options.id(value);
        case "zone" -> options.zone(value);
        case "label" -> options.label(value, values.get(1));
        case "weight" -> options.weight(Integer.parseInt(value));
        case "replicas" -> options.replicas(Integer.parseInt(value));
        case "port" -> options.port(Integer.parseInt(value));
        case "address" -> options.address(value);
        case "ttl" -> options.ttl(seconds(value));
        default -> assertThat(kind).isEqualTo("ring");
      }
      options.register().close();
    }
    return true;
  }

  /** Leads in the background, and then ends in the way that its argument names. */
  static final class Exiting {
    private Exiting() {}

    public static void main(String[] words) throws Exception {
      String how = words[0];
      CountDownLatch leads = new CountDownLatch(1);
      LeaderTask task =
          term -> {
            if (how.equals("task-exits")) {
              System.exit(0);
            }
            leads.countDown();
            while (term.held()) {
              LockSupport.parkNanos(1_000_000);
            }
            // Unlike sleep, this outlasts the interrupt.
            new CompletableFuture<>().completeOnTimeout("", 300, TimeUnit.MILLISECONDS).join();
            System.out.println("the step is complete");
          };
      if (how.equals("main-returns")) {
        Registration me = Registration.builder(how).register();
        me.ready();
        me.lead(task);
      } else {
        Candidate.of(how).stopTime(Duration.ofMinutes(30)).start(task);
      }
      leads.await();
      if (how.equals("main-exits")) {
        System.exit(0);
      }
    }
  }

  private static String runExiting(String how) throws IOException {
    return programs.run(
        node,
        "exec '%s/bin/java' -cp '%s' '%s' %s"
            .formatted(
                System.getProperty("java.home"),
                System.getProperty("java.class.path"),
                Exiting.class.getName(),
                how));
  }

  @ParameterizedTest
  @ValueSource(strings = {"main-returns", "main-exits"})
  void aProgramThatExitsWaitsForItsTaskAndLeaves(String how) throws IOException {
    assertThat(runExiting(how)).startsWith("0 ").contains("the step is complete");
    cluster.until(
        SOON,
        "it has left",
        () -> node.json("/api/v1/elections/" + how).path("candidates").isEmpty());
  }

  @Test
  void aTaskThatCallsExitIsNotWaitedFor() throws IOException {
    assertThat(runExiting("task-exits")).startsWith("0 ");
  }
}
