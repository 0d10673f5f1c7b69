package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.FreePorts;
import io.ringdaemon.daemon.cli.EmbeddedDaemon;
import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The programs of docs/python-web.md under real servers. */
@Tag("slow")
class PythonWebIT {
  private static final Duration SOON = Duration.ofMinutes(2);
  private static final Path EXAMPLES = Programs.ROOT.resolve("docs/examples");
  private static final Path CLIENT = Programs.ROOT.resolve("clients/python");
  private static final String UVICORN = "uvicorn --no-access-log --port $PORT ";
  private static final String GUNICORN =
      "gunicorn -k uvicorn_worker.UvicornWorker -w 2 --no-control-socket -b 127.0.0.1:$PORT ";

  /** Installs the pinned versions once for each content of the file, and notes their folder. */
  private static final String INSTALL =
      """
      set -e
      venv=${XDG_CACHE_HOME:-$HOME/.cache}/ring-daemon/python-$(cksum <'%1$s' | cut -d ' ' -f 1)
      mkdir -p "$(dirname "$venv")"
      exec 9>"$venv.lock"
      flock 9 # another test may be installing the same
      if [ ! -e "$venv/complete" ]; then
        python3 -m venv --clear "$venv"
        "$venv/bin/pip" install -q --disable-pip-version-check -r '%1$s'
        touch "$venv/complete"
      fi
      echo "$venv/bin" >bin
      """;

  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final List<Server> behindBalancer = new CopyOnWriteArrayList<>();
  private final List<String> failures = new CopyOnWriteArrayList<>();
  private final AtomicInteger answered = new AtomicInteger();
  private volatile boolean loading = true;
  private Cluster cluster;
  private Programs programs;

  /** One instance of the service. */
  private final class Server {
    final int port = FreePorts.one();
    final DaemonProcess node;
    final String command;
    final int workers;
    Process process;

    Server(String node, int workers, String command) {
      this.node = cluster.node(node);
      this.workers = workers;
      this.command = command;
    }

    void start() throws IOException {
      process =
          programs.start(
              node,
              "export PORT=%d PYTHONPATH='%s:%s:.' PYTHONDONTWRITEBYTECODE=1; exec \"$(cat bin)\"/%s"
                  .formatted(port, CLIENT, EXAMPLES, command));
    }

    /** Returns a user that it handles. */
    String awaitServing() {
      cluster.until(
          SOON,
          "all workers have started: " + command,
          () -> programs.output(process).split("startup complete", -1).length > workers);
      AtomicInteger user = new AtomicInteger();
      cluster.until(
          SOON,
          "it handles a user: " + command,
          () ->
              IntStream.range(0, 20)
                  .anyMatch(
                      _ -> get("/owned?user=" + user.incrementAndGet()).join().startsWith("200 ")));
      return user.toString();
    }

    /** Sends no request: a connection that stays in use would keep uvicorn from stopping. */
    boolean isClosed() throws IOException {
      try {
        new Socket(InetAddress.getLoopbackAddress(), port).close();
        return false;
      } catch (ConnectException refused) {
        return true;
      }
    }

    CompletableFuture<String> get(String path) {
      return http.sendAsync(
              HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
                  .timeout(SOON)
                  .build(),
              HttpResponse.BodyHandlers.ofString())
          .handle((answer, failure) ->
              failure != null ? failure.toString() : answer.statusCode() + " " + answer.body());
    }
  }

  @Test
  void theGuideShowsTheExample() throws IOException {
    assertThat(Files.readString(EXAMPLES.resolve("fastapi_service.py")))
        .endsWith("\n\n" + Docs.block("python-web.md", "python"));
  }

  @Test
  void aRollingDeployFailsNoRequest(@TempDir Path folder) throws Exception {
    try (Cluster daemons = EmbeddedDaemon.cluster(2, folder);
        Programs started = new Programs(daemons, folder)) {
      cluster = daemons;
      programs = started;
      DaemonProcess node = cluster.node("ring-1");
      install(programs, node, EXAMPLES.resolve("fastapi-requirements.txt"));
      writeExampleThatRegistersAtImport(folder.resolve("at_import.py"));
      cluster.settled(cluster.nodes, SOON);

      List<Server> servers =
          List.of(
              new Server("ring-1", 1, UVICORN + "fastapi_service:app"),
              new Server("ring-2", 2, UVICORN + "--workers 2 fastapi_service:app"),
              new Server("ring-1", 2, GUNICORN + "fastapi_service:app"),
              new Server("ring-2", 2, GUNICORN + "--preload at_import:app"));
      for (Server server : servers) {
        server.start();
      }
      servers.forEach(Server::awaitServing);
      behindBalancer.addAll(servers);

      List<Thread> load =
          IntStream.range(0, 3).mapToObj(_ -> new Thread(this::sendRequests)).toList();
      load.forEach(Thread::start);
      try {
        replace(servers.subList(0, 2));
        replace(servers.subList(2, 4));
      } finally {
        loading = false;
        for (Thread thread : load) {
          thread.join();
        }
      }

      assertThat(failures).isEmpty();
      assertThat(answered).hasValueGreaterThan(100);
      cluster.until(
          SOON,
          "each worker is a candidate, and one leads",
          () -> {
            var election = node.json("/api/v1/elections/users");
            String line = "billing in epoch " + election.path("leader").path("epoch") + "\n";
            int leaders = 0;
            for (Server server : servers) {
              leaders += programs.output(server.process).contains(line) ? 1 : 0;
            }
            return election.path("candidates").size() == 7 && leaders == 1;
          });
    }
  }

  @Test
  void theLibraryAndItsFakesAgreeWithADaemon(@TempDir Path folder) throws Exception {
    try (Cluster daemons = EmbeddedDaemon.cluster(1, folder);
        Programs started = new Programs(daemons, folder)) {
      daemons.settled(daemons.nodes, SOON);
      String tests = "cd '%s' && exec python3 -B -m unittest tests.with_daemon".formatted(CLIENT);
      assertThat(started.run(daemons.node("ring-1"), tests))
          .startsWith("0 ")
          .containsPattern("Ran [1-9]");
    }
  }

  @Test
  void oneProcessLeadsUnderEachServer(@TempDir Path folder) throws Exception {
    try (Cluster daemons = EmbeddedDaemon.cluster(1, folder);
        Programs started = new Programs(daemons, folder)) {
      DaemonProcess node = daemons.node("ring-1");
      install(started, node, CLIENT.resolve("tests/requirements.txt"));
      daemons.settled(daemons.nodes, SOON);

      String tests =
          "bin=$(cat bin); cd '%s' && exec \"$bin/python\" -B -m unittest tests.with_servers";
      Process process = started.start(node, tests.formatted(CLIENT));
      daemons.until(Duration.ofMinutes(10), "the tests end", () -> !process.isAlive());

      assertThat(started.result(process)).startsWith("0 ").containsPattern("Ran [1-9]");
    }
  }

  /** The file "bin" then names the folder of the programs. */
  static void install(Programs programs, DaemonProcess node, Path requirements) throws IOException {
    assertThat(programs.run(node, INSTALL.formatted(requirements))).startsWith("0 ");
  }

  private static void writeExampleThatRegistersAtImport(Path file) throws IOException {
    String example = Files.readString(EXAMPLES.resolve("fastapi_service.py"));
    String changed =
        example
            .replaceFirst(" +me = await .*\n", "")
            .replace(
                "me: ringdaemon.Registration",
                "me = ringdaemon.register('users', port=PORT, shared=True)\nme.ready()");
    assertThat(changed).doesNotContain("register_async").contains("me.ready()");
    Files.writeString(file, changed);
  }

  /** Stops the servers while each works on a slow request from a peer, and starts them again. */
  private void replace(List<Server> batch) throws Exception {
    behindBalancer.removeAll(batch);
    Server peer = behindBalancer.get(0);
    List<String> paths = batch.stream().map(server -> pathForwardedTo(server, peer)).toList();
    var slow = paths.stream().map(path -> peer.get(path + "?seconds=4")).toList();
    int before = answered.get();
    cluster.until(SOON, "later requests are answered", () -> answered.get() > before + 10);

    batch.forEach(server -> server.process.destroy());
    for (Server server : batch) {
      cluster.until(SOON, "its port is closed", server::isClosed);
      assertThat(server.node.json("/api/v1/rings/users").path("instances").toString())
          .as("it has left the ring before")
          .contains(":" + peer.port)
          .doesNotContain(":" + server.port + "\"");
    }
    for (Server server : batch) {
      assertThat(programs.result(server.process)).doesNotContain("Traceback", "ERROR");
      server.start();
    }
    assertThat(slow).allSatisfy(answer -> assertThat(answer.join()).startsWith("200 "));
    batch.forEach(Server::awaitServing);
    behindBalancer.addAll(batch);
  }

  private String pathForwardedTo(Server owner, Server peer) {
    String path = "/users/" + owner.awaitServing();
    cluster.until(
        SOON, "the peer forwards it", () -> peer.get(path).join().contains("port " + owner.port));
    return path;
  }

  private void sendRequests() {
    for (int user = 0; loading && failures.size() < 100; user++) {
      Server[] servers = behindBalancer.toArray(Server[]::new);
      String answer = servers[user % servers.length].get("/users/" + user + "?seconds=0.02").join();
      if (!answer.startsWith("200 " + user + " was handled")) {
        failures.add(answer);
      }
      answered.incrementAndGet();
    }
  }
}
