package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.cli.EmbeddedDaemon;
import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * The examples of docs/schedules.md for APScheduler and robfig/cron, each in three processes. Only
 * the job's name and its times differ from the page: the pauses are 2 s and 4 s in turn.
 */
@Tag("slow")
class SchedulersIT {
  private static final Duration SOON = Duration.ofMinutes(2);
  private static final String SECONDS = "*/6,2-59/6";

  private static final String PYTHON =
      """
      import ringdaemon
      def send_report():
          print("epoch", ringdaemon.once_epoch(), flush=True)
      %s
      """;

  private static final String ROBFIG =
      """
      package main

      import ("context"; "fmt"; "log"; "time"; "github.com/robfig/cron/v3"; "ring-daemon.local/ringdaemon")

      func sendReport(ctx context.Context) error {
        _, err := fmt.Println("epoch", ringdaemon.OnceEpoch(ctx))
        return err
      }

      func main() {
        ctx := context.Background()
        %s
      }
      """;

  private static final String GO_SUM =
      """
      github.com/robfig/cron/v3 v3.0.1 h1:WdRxkvbJztn8LMz/QEvLN5sBU+xKpSqwwUO1Pjr4qDs=
      github.com/robfig/cron/v3 v3.0.1/go.mod h1:eQICP3HwyT7UooqI/z+Ov+PtYAWygg1TEWWzGIFLtro=
      """;

  /** Cancels calls when the request is sent, and when the grant arrives. Ends when all have run. */
  private static final String CANCELLED =
      """
      package main

      import ("context"; "fmt"; "log"; "net/http/httptrace"; "time"; "ring-daemon.local/ringdaemon")

      func once(ctx context.Context, job int) (bool, error) {
        return ringdaemon.Once(ctx, fmt.Sprint("cancelled-", job), time.Hour, func(context.Context) error { return nil }, ringdaemon.OnceOptions{})
      }

      func main() {
        for job := range 10 {
          ctx, cancel := context.WithCancel(context.Background())
          trace := httptrace.ClientTrace{GotFirstResponseByte: cancel}
          if job%2 == 0 {
            trace.WroteRequest = func(httptrace.WroteRequestInfo) { time.AfterFunc(time.Duration(job)*time.Millisecond, cancel) }
          }
          if ran, err := once(httptrace.WithClientTrace(ctx, &trace), job); ran || err == nil {
            log.Fatal("the cancelled call has returned ", ran, err)
          }
          // The daemon may still be giving back a grant that came after the call had ended.
          for ran, _ := once(context.Background(), job); !ran; ran, _ = once(context.Background(), job) {
            time.Sleep(100 * time.Millisecond)
          }
        }
      }
      """;

  @TempDir static Path folder;
  private static Cluster cluster;
  private static Programs programs;
  private static DaemonProcess node;

  @BeforeAll
  static void start() throws IOException {
    cluster = EmbeddedDaemon.cluster(1, folder);
    programs = new Programs(cluster, folder);
    node = cluster.node("ring-1");
    cluster.settled(cluster.nodes, SOON);
  }

  @AfterAll
  static void stop() {
    programs.close();
    cluster.close();
  }

  @Test
  void apschedulerRunsEachDueTimeOnce() throws Exception {
    String example = Docs.block("schedules.md", "python");
    example = replaced(example, "WHEN = .*", "WHEN = {'second': '%s'}".formatted(SECONDS));
    example = replaced(example, "jitter=20", "jitter=1");
    example = replaced(example, "\"report\", send_report, every=300", "'python', send_report, 2");
    Files.writeString(folder.resolve("reports.py"), PYTHON.formatted(example));
    Path client = Programs.ROOT.resolve("clients/python");
    PythonWebIT.install(programs, node, client.resolve("tests/requirements.txt"));

    assertEachDueTimeRunsOnce(
        "python", "env PYTHONPATH='%s' \"$(cat bin)/python\" -B reports.py".formatted(client));
  }

  @Test
  void robfigCronRunsEachDueTimeOnce() throws Exception {
    String parse =
        "cron.NewParser(cron.Second | cron.Minute | cron.Hour).Parse(\"%s * *\")"
            .formatted(SECONDS);
    String example = Docs.block("schedules.md", "go");
    example = replaced(example, "cron.ParseStandard.*", parse);
    example = replaced(example, "\"report\", 5\\*time.Minute", "\"go\", 2*time.Second");

    assertEachDueTimeRunsOnce("go", buildGo("robfig", ROBFIG.formatted(example)));
  }

  @Test
  void aCancelledCallInGoLeavesItsTurnToTheNext() throws Exception {
    assertThat(programs.run(node, "exec " + buildGo("cancelled", CANCELLED)))
        .startsWith("0 ")
        .contains("gives its turn back");
  }

  private static String replaced(String example, String pattern, String replacement) {
    assertThat(example).containsPattern(pattern);
    return example.replaceFirst(pattern, replacement);
  }

  /** Returns the command. */
  private static String buildGo(String name, String source) throws IOException {
    Path module = Files.createDirectory(folder.resolve(name));
    Files.writeString(module.resolve("main.go"), source);
    Files.writeString(module.resolve("go.sum"), GO_SUM);
    String get =
        Docs.block("client-go.md", "shell").replace("../ring-daemon", "'" + Programs.ROOT + "'");
    String build =
        "set -e; cd %1$s; go mod init %1$s; go mod edit -require github.com/robfig/cron/v3@v3.0.1\n%2$sgo build .";
    assertThat(programs.run(node, build.formatted(name, get))).startsWith("0 ");
    return name + "/" + name;
  }

  /** In between, all processes are frozen through two due times, so their next calls are late. */
  private static void assertEachDueTimeRunsOnce(String name, String command) throws Exception {
    String path = "/api/v1/jobs/" + name;
    List<Process> processes = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      processes.add(programs.start(node, "exec " + command));
    }
    String ids = processes.stream().map(it -> " " + it.pid()).collect(Collectors.joining());
    awaitRunAfter(path, 0);
    assertThat(programs.run(node, "kill -STOP" + ids)).isEqualTo("0 ");
    long thaw = following(following(Instant.now().getEpochSecond())) + 1;
    cluster.until(SOON, "two due times pass", () -> Instant.now().getEpochSecond() >= thaw);
    assertThat(programs.run(node, "kill -CONT" + ids)).isEqualTo("0 ");
    JsonNode job = awaitRunAfter(path, thaw);
    StringBuilder output = new StringBuilder();
    for (Process process : processes) {
      process.destroy();
      output.append(programs.result(process));
    }

    List<Long> ran = job.path("runs").valueStream().map(it -> second(it.path("dueAt"))).toList();
    List<Long> scheduled = new ArrayList<>();
    for (long due = ran.get(ran.size() - 1); due <= ran.get(0); due = following(due)) {
      scheduled.add(due);
    }
    assertThat(ran).doesNotHaveDuplicates().isSubsetOf(scheduled);
    assertThat(scheduled)
        .as("each has run or is a skip: %s", job)
        .allMatch(due -> ran.contains(due) || isSkip(job, due));
    assertThat(second(job.path("nextDueAt"))).isGreaterThanOrEqualTo(following(ran.get(0)));
    for (JsonNode run : job.path("runs")) {
      assertThat(run.path("application").asString()).isEqualTo("shop");
      assertThat(output).containsOnlyOnce("epoch " + run.path("epoch") + "\n");
    }
  }

  /** Returns in the longer pause, where the next due time doesn't follow from the period. */
  private static JsonNode awaitRunAfter(String path, long second) {
    cluster.until(SOON, "the job exists", () -> node.status(path) == 200);
    return cluster.await(
        SOON,
        "a later run has ended",
        () -> node.json(path),
        job ->
            second(job.path("runs").path(0).path("dueAt")) > second
                && job.path("runs").path(0).path("state").asString().equals("succeeded")
                && second(job.path("runs").path(0).path("dueAt")) % 6 == 2);
  }

  private static boolean isSkip(JsonNode job, long due) {
    return job.path("skips")
        .valueStream()
        .anyMatch(
            it -> second(it.path("firstDueAt")) <= due && due <= second(it.path("lastDueAt")));
  }

  /** The first time of the schedule after this one, in Unix seconds. */
  private static long following(long second) {
    return second - second % 6 + (second % 6 < 2 ? 2 : 6);
  }

  private static long second(JsonNode time) {
    Instant instant = Instant.parse(time.asString());
    assertThat(instant.getNano()).as("%s is a time of the schedule", time).isZero();
    return instant.getEpochSecond();
  }
}
