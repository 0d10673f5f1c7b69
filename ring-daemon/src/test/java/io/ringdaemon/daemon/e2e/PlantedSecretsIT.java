package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.sun.net.httpserver.HttpServer;
import io.ringdaemon.FreePorts;
import io.ringdaemon.client.Once;
import io.ringdaemon.daemon.cli.EmbeddedDaemon;
import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import io.ringdaemon.daemon.harness.Requests;
import io.ringdaemon.proto.Job;
import io.ringdaemon.proto.JobEvent;
import io.ringdaemon.proto.JobList;
import io.ringdaemon.proto.JobRun;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * Plants a secret in each kind of error, output and data of an application. Only operators may find
 * it.
 */
@Tag("slow")
class PlantedSecretsIT {
  private static final Duration SOON = Duration.ofMinutes(3);
  private static final String SECRET = "PLANTED";
  private static final String URL = "postgres://app:PLANTED@db";
  private static final String TOKEN = "the-long-token-of-an-operator";
  private static final Pattern LINK = Pattern.compile("href=\"([^\"#]+)");
  private static final int MAX_PAGES = 300;
  private static final String PYTHON =
      """
      import contextlib, ringdaemon
      def fail(*arguments):
          raise ValueError("PLANTED")
      with contextlib.suppress(ValueError):
          ringdaemon.once("python", fail, every=3600)
      me = ringdaemon.register("web", on_handover=fail)
      ringdaemon.lead("billing", fail)
      """;
  private static final String GO =
      """
      package main
      import ("context"; "fmt"; "os"; "time"; "ring-daemon.local/ringdaemon")
      func main() {
        fail := func(context.Context) error { _, err := os.Open("PLANTED"); return fmt.Errorf("PLANTED: %w", err) }
        ringdaemon.Once(context.Background(), "go", time.Hour, fail, ringdaemon.OnceOptions{})
        ringdaemon.Once(context.Background(), "go-panic", time.Hour, func(context.Context) error { panic("PLANTED") }, ringdaemon.OnceOptions{})
      }
      """;
  private static final Map<String, String> REASONS =
      Map.of(
          "python",
          "ValueError",
          "java",
          "java.io.IOException",
          "go",
          "*fs.PathError",
          "go-panic",
          "panic",
          "command",
          "",
          "older-library",
          "postgres://app:***@db",
          "older-daemon",
          "postgres://app:***@db");

  @TempDir Path folder;
  private final List<String> posted = new CopyOnWriteArrayList<>();
  private DaemonProcess node;

  @Test
  void noReaderHookOrLogGetsIt() throws Exception {
    HttpServer webhook =
        HttpServer.create(
            new InetSocketAddress(InetAddress.getLoopbackAddress(), FreePorts.one()), 0);
    webhook.createContext(
        "/",
        call -> {
          posted.add(new String(call.getRequestBody().readAllBytes(), StandardCharsets.UTF_8));
          call.sendResponseHeaders(204, -1);
          call.close();
        });
    webhook.start();
    try (Cluster cluster = EmbeddedDaemon.cluster(folder);
        Programs programs = new Programs(cluster, folder)) {
      Path variables = Files.createFile(folder.resolve("variables"));
      Path accounts =
          Files.writeString(
              folder.resolve("http.auth"), "reader anonymous\noperator token admin " + TOKEN);
      storeRunOfOlderDaemon(Files.createDirectory(folder.resolve("one")));
      node =
          cluster.add(
              "one",
              FreePorts.one(),
              List.of(
                  "--set=server.auth_file=" + accounts,
                  "--set=jobs.on_failure=[{webhook: 'http://127.0.0.1:%d/'}, {command: [sh, -c, 'env | grep ^JOB_ >>%s']}]"
                      .formatted(webhook.getAddress().getPort(), variables)));
      assumeTrue(programs.run(node, "which python3 go").startsWith("0 "), "needs Python and Go");
      plant(programs);

      for (String job : REASONS.keySet()) {
        cluster.until(
            SOON,
            "both hooks have heard of " + job,
            () ->
                posted.toString().contains("Job " + job + ": failing")
                    && Files.readString(variables).contains("Job " + job + ": failing"));
        JsonNode run = node.json("/api/v1/jobs/" + job).at("/runs/0");
        assertThat(run.path("reason").asString("")).isEqualTo(REASONS.get(job));
        if (!job.startsWith("older")) {
          assertThat(
                  asOperator("GET", "/jobs/" + job + "/runs/" + run.path("epoch") + "/stderr", ""))
              .contains(SECRET);
        }
      }
      cluster.until(
          SOON,
          "the leader has failed",
          () -> asOperator("GET", "/elections/billing", "").contains(SECRET));
      cluster.until(
          SOON,
          "the item has failed",
          () -> asOperator("GET", "/pools/cameras", "").contains("output " + SECRET));

      assertThat(readEverything())
          .anyMatch(it -> it.matches(".*viewKey=.*jobs"))
          .contains("/jobs?job=older-daemon");
      assertThat(posted + Files.readString(variables) + Files.readString(node.log))
          .doesNotContain(SECRET);
    } finally {
      webhook.stop(0);
    }
  }

  private static void storeRunOfOlderDaemon(Path dataDir) throws IOException {
    long now = System.currentTimeMillis();
    JobRun.Builder run =
        JobRun.newBuilder()
            .setEpoch(now)
            .setBegan(now)
            .setEnded(now)
            .setNode("one")
            .setState(JobRun.State.FAILED)
            .setReason(URL);
    Job.Builder job =
        Job.newBuilder()
            .setName("older-daemon")
            .setEvery(3_600_000)
            .setIndex(now)
            .setTimestamp(now / 1_000)
            .setFailures(1)
            .addRuns(run)
            .setReported("failure")
            .addUndelivered(
                JobEvent.newBuilder()
                    .setId(now)
                    .setTime(now)
                    .setKind("failure")
                    .setStatus("failing")
                    .setReason(URL));
    Files.write(
        dataDir.resolve("default.jobs"), JobList.newBuilder().addJobs(job).build().toByteArray());
  }

  private void plant(Programs programs) throws Exception {
    asOperator(
        "PUT",
        "/pools/cameras",
        "{\"items\": [{\"name\": \"" + URL + "\", \"data\": \"PLANTED\"}]}");
    asOperator("POST", "/jobs/older-library/begin?every=1h&holder=a", "");
    asOperator("POST", "/jobs/older-library/end?holder=a&exit_code=0&reason=" + URL, "");
    Once once =
        Once.of("java", Duration.ofHours(1))
            .daemon("http://127.0.0.1:" + node.httpPort)
            .token(TOKEN);
    assertThatThrownBy(() ->
            once.run(() -> {
              throw new IOException(SECRET);
            }))
        .hasMessage(SECRET);

    Files.writeString(node.dataDir.resolve("worker.token"), TOKEN);
    Files.writeString(folder.resolve("app.py"), PYTHON);
    Files.writeString(folder.resolve("main.go"), GO);
    Files.writeString(folder.resolve("fail.sh"), "echo output $1; echo output $1 >&2; exit 3");
    programs.startAsWorker(node, "python3 app.py");
    programs.startAsWorker(
        node,
        "sh -c 'go build -C %s -o %2$s/app %2$s/main.go && ./app'"
            .formatted(Programs.ROOT.resolve("clients/go"), folder));
    programs.startAsWorker(node, "ring-daemon job command --every=1h -- sh fail.sh PLANTED");
    programs.startAsWorker(node, "ring-daemon work cameras -- sh fail.sh PLANTED");
  }

  private String asOperator(String method, String path, String body) throws Exception {
    return Requests.send(
            node.to("/api/v1" + path).header("Authorization", "Bearer " + TOKEN), method, body)
        .body();
  }

  /** Asks every route without a token, and follows the links of pages. Returns what it has read. */
  private Set<String> readEverything() throws Exception {
    Deque<String> unread = new ArrayDeque<>();
    for (String route : node.json("/api/v1/openapi.json").path("paths").propertyNames()) {
      for (String job : REASONS.keySet()) {
        unread.add(
            route
                .replace("{job}", job)
                .replace("{pool}", "cameras")
                .replace("{election}", "billing")
                .replaceAll("\\{.*?}", "web"));
      }
    }
    Set<String> read = new HashSet<>();
    while (!unread.isEmpty() && read.size() < MAX_PAGES) {
      String path = unread.remove();
      if (!path.matches("/(watch|docs|README|CHANGELOG|clients).*|.*[?&](sort|refresh)=.*")
          && read.add(path)) {
        HttpResponse<String> answer = node.ask(node.to(path)).orElseThrow();
        assertThat(answer.headers() + answer.body()).as(path).doesNotContain(SECRET);
        LINK.matcher(answer.body())
            .results()
            .map(link -> link.group(1).replace("&amp;", "&"))
            .map(link ->
                link.startsWith("?")
                    ? answer.uri().getRawPath() + link
                    : URI.create(path).resolve(link).toString())
            .filter(link -> link.startsWith("/"))
            .forEach(unread::add);
      }
    }
    return read;
  }
}
