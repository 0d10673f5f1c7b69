package io.ringdaemon.daemon.e2e;

import io.ringdaemon.FreePorts;
import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;

/**
 * Programs that follow a daemon's ring with the client libraries of the last release. Each prints a
 * line with the addresses of the owners of some keys whenever that line changes. HAProxy answers a
 * request with the address of its key's owner.
 */
final class ReleasedClients implements AutoCloseable {
  private static final Duration LIMIT = Duration.ofMinutes(4); // Go may compile its library first
  private static final List<String> KEYS =
      IntStream.range(0, 50).mapToObj(i -> i + "-key").toList();

  private static final String JAVA =
      """
      import io.ringdaemon.client.RingClient;
      import java.time.Duration;
      import java.util.Arrays;

      public class Owners {
        public static void main(String[] keys) throws Exception {
          RingClient ring = RingClient.connect("default");
          ring.await(Duration.ofMinutes(2));
          for (String last = ""; ; Thread.sleep(100)) {
            String line =
                String.join(" ", Arrays.stream(keys).map(k -> ring.owner(k).address()).toList());
            if (!line.equals(last)) System.out.println(last = line);
          }
        }
      }
      """;

  private static final String PYTHON =
      """
      import os, sys, time
      from ringdaemon import RingClient

      ring, last = RingClient("default", [os.environ["RING_DAEMON_URL"]]), ""
      ring.wait(120)
      while True:
          line = " ".join(ring.owner(key).address for key in sys.argv[1:])
          if line != last:
              print(last := line, flush=True)
          time.sleep(0.1)
      """;

  private static final String GO =
      """
      package main

      import ("context"; "fmt"; "os"; "strings"; "time"; "ring-daemon.local/ringdaemon")

      func main() {
        client := ringdaemon.Follow(context.Background(), "default", ringdaemon.Options{})
        for last := ""; ; time.Sleep(100 * time.Millisecond) {
          var owners []string
          for _, key := range os.Args[1:] {
            owner, _ := client.Ring().Owner(key)
            owners = append(owners, owner.Address)
          }
          if line := strings.Join(owners, " "); line != last {
            last = line
            fmt.Println(line)
          }
        }
      }
      """;

  private static final String HAPROXY =
      """
      global
        maxconn 100
        lua-load "%s"
      listen owners
        mode http
        timeout connect 1m
        timeout client 1m
        timeout server 1m
        bind 127.0.0.1:%d
        http-request set-var(txn.key) req.fhdr(x-key)
        http-request lua.ring-owner
        http-request return status 200 content-type text/plain lf-string "%%[var(txn.owner_ip)]:%%[var(txn.owner_port)]"
      """;

  private final Cluster cluster;
  private final DaemonProcess node;
  private final Path folder;
  private final Programs programs;
  private final List<Client> clients = new ArrayList<>();

  private record Client(String name, Process process, Callable<String> owners) {}

  ReleasedClients(Cluster cluster, DaemonProcess node, Path folder) throws IOException {
    this.cluster = cluster;
    this.node = node;
    this.folder = Files.createDirectory(folder.resolve("clients"));
    this.programs = new Programs(cluster, this.folder);
  }

  /** Starts the programs with the libraries of a built checkout. */
  void start(Path checkout) throws IOException {
    Files.writeString(folder.resolve("Owners.java"), JAVA);
    start("Java", java(checkout, "Owners.java"));
    Files.writeString(folder.resolve("owners.py"), PYTHON);
    start("Python", python(checkout, "owners.py"));
    Files.writeString(folder.resolve("main.go"), GO);
    start("Go", go(checkout));
    int port = FreePorts.one();
    Files.writeString(
        folder.resolve("haproxy.cfg"),
        HAPROXY.formatted(checkout.resolve("ring-daemon/src/package/haproxy.lua"), port));
    Process haproxy =
        programs.start(node, "RING_DAEMON_PORT=" + node.httpPort + " exec haproxy -f haproxy.cfg");
    clients.add(new Client("Lua", haproxy, () -> ownersAtProxy(port)));
  }

  /** The line of the shell that runs a source file with the Java client of a built checkout. */
  static String java(Path checkout, String file) {
    return "exec '%s/bin/java' -Xmx64m -XX:TieredStopAtLevel=1 -cp '%s/ring-daemon/target/lib/*' %s"
        .formatted(System.getProperty("java.home"), checkout, file);
  }

  static String python(Path checkout, String file) {
    return "PYTHONPATH='%s/docs/clients/python' exec python3 -B %s".formatted(checkout, file);
  }

  /** Builds and runs {@code main.go}. */
  static String go(Path checkout) {
    return """
    set -e
    export GOPROXY=off
    go mod init example
    go mod edit -replace 'ring-daemon.local/ringdaemon=%s/docs/clients/go'
    go get ring-daemon.local/ringdaemon
    go build -o example
    exec ./example\
    """
        .formatted(checkout);
  }

  private void start(String name, String line) throws IOException {
    Path output = Files.createFile(folder.resolve(name + ".out"));
    cluster.otherLogs.add(output);
    Process process =
        programs.start(node, line + " " + String.join(" ", KEYS) + " >>" + output.getFileName());
    clients.add(
        new Client(
            name,
            process,
            () -> Files.readAllLines(output).stream().reduce("", (before, last) -> last)));
  }

  /** Waits until every client names the same owners as the daemon. */
  void awaitAgreement() {
    for (Client client : clients) {
      cluster.until(
          LIMIT,
          "the released " + client.name + " client finds the daemon's owners",
          () -> {
            if (!client.process.isAlive()) {
              throw new AssertionError("the " + client.name + " client ended\n" + cluster.logs());
            }
            return client.owners.call().equals(ownersAtDaemon());
          });
    }
  }

  private String ownersAtDaemon() throws InterruptedException {
    List<String> owners = new ArrayList<>();
    for (String key : KEYS) {
      owners.add(
          node.json("/api/v1/rings/default/owners?key=" + key)
              .at("/instances/0/address")
              .asString("none"));
    }
    return String.join(" ", owners);
  }

  private String ownersAtProxy(int port) throws InterruptedException {
    List<String> owners = new ArrayList<>();
    for (String key : KEYS) {
      var request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port));
      owners.add(node.ask(request.header("X-Key", key)).orElseThrow().body());
    }
    return String.join(" ", owners);
  }

  @Override
  public void close() {
    programs.close();
  }
}
