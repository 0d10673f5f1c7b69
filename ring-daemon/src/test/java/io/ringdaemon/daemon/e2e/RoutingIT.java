package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.sun.net.httpserver.HttpServer;
import io.ringdaemon.FreePorts;
import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import io.ringdaemon.text.PercentEncoding;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The examples of docs/routing.md and the Go client beside three daemons. scripts/hosts/routing.py
 * measures how fast they follow.
 */
@Tag("slow")
class RoutingIT {
  private static final Duration SOON = Duration.ofMinutes(3);

  /** The daemon's own DNS server answers it with 127.0.0.1. */
  private static final String LOOPBACK_NAME = "7f000001.addr.ring.internal";

  @TempDir Path folder;
  private final List<HttpServer> servers = new ArrayList<>();
  private final int nginx = FreePorts.one();
  private final int haproxy = FreePorts.one();
  private final int dns = FreePorts.one();

  @AfterEach
  void stop() {
    servers.forEach(server -> server.stop(0));
  }

  @Test
  void proxiesAndTheGoClientFindTheSameOwnersAsTheDaemon() throws Exception {
    try (Cluster cluster = new Cluster(folder);
        Programs programs = new Programs(cluster, folder)) {
      int seed = FreePorts.one();
      for (int i = 1; i <= 3; i++) {
        cluster.add(
            "ring-" + i,
            i == 1 ? seed : FreePorts.one(),
            List.of(
                "--join=127.0.0.1:" + seed,
                "--set=rings.default.key_hash=mixed",
                "--set=rings.default.num_tokens=2048", // more than fits into a buffer of HAProxy
                "--set=dns.listen_port=" + (i == 2 ? dns : 0),
                "--set=rings.default.instance_addr=" + (i == 3 ? LOOPBACK_NAME : "127.0.0.1"),
                "--set=rings.default.instance_port=" + server("ring-" + i)));
      }
      DaemonProcess node = cluster.node("ring-2");
      assumeTrue(
          programs.run(node, "which nginx haproxy go").startsWith("0 "),
          "needs nginx, HAProxy and Go");
      startProxies(programs, node);
      Files.writeString(folder.resolve("seen"), "");
      programs.start(
          node,
          "exec ring-daemon ring --watch --template=haproxy --hold=0s --output=members --exec='cp members seen'");
      follows(cluster, node, 3);

      Path module = Programs.ROOT.resolve("clients/go");
      Files.writeString(folder.resolve("main.go"), Docs.block("clients.md", "go"));
      String get =
          Docs.block("clients.md", "shell")
              .replace("../ring-daemon/clients/go", "'" + module + "'");
      assertThat(
              programs.run(
                  node, "set -e; export GOPROXY=off; go mod init example\n" + get + "go run ."))
          .containsPattern("(127.0.0.1|" + LOOPBACK_NAME + "):\\d+ <nil>");
      String urls =
          cluster.nodes.stream()
              .map(it -> "http://127.0.0.1:" + it.httpPort)
              .collect(Collectors.joining(" "));
      assertThat(
              programs.run(
                  node, "TEST_DAEMONS='" + urls + "' go test -C '" + module + "' -count=1 ."))
          .startsWith("0 ok");
      follows(cluster, node, 2); // that test has stopped ring-1
    }
  }

  private int server(String name) throws IOException {
    HttpServer server =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/",
        call -> {
          call.getRequestBody().readAllBytes();
          call.getResponseHeaders().add("X-Server", name);
          call.sendResponseHeaders(204, -1);
          call.close();
        });
    server.start();
    servers.add(server);
    return server.getAddress().getPort();
  }

  private void startProxies(Programs programs, DaemonProcess node) throws IOException {
    String folders =
        Stream.of("client_body", "proxy", "fastcgi", "uwsgi", "scgi")
            .map(it -> it + "_temp_path temp;")
            .collect(Collectors.joining());
    Files.writeString(
        folder.resolve("nginx.conf"),
        "daemon off; master_process off; pid pid; error_log stderr; events {} http { access_log off;"
            + folders
            + Docs.block("routing.md", "nginx")
                .replace(":7980", ":" + node.httpPort)
                .replace("127.0.0.53", "127.0.0.1:" + dns)
                .replace("listen 8000", "listen 127.0.0.1:" + nginx)
            + "}");
    Files.copy(
        Programs.ROOT.resolve("ring-daemon/src/package/haproxy.lua"),
        folder.resolve("haproxy.lua"));
    Files.writeString(
        folder.resolve("haproxy.cfg"),
        Docs.block("routing.md", "haproxy")
            .replace(":8001", "127.0.0.1:" + haproxy)
            .replace("parse-resolv-conf", "nameserver test 127.0.0.1:" + dns)
            .replace("/usr/share/ring-daemon/lib/", ""));
    programs.start(node, "exec nginx -p . -c nginx.conf");
    programs.start(node, "RING_DAEMON_PORT=" + node.httpPort + " exec haproxy -f haproxy.cfg");
  }

  private void follows(Cluster cluster, DaemonProcess node, int members) {
    cluster.until(
        SOON,
        "the file has " + members + " members",
        () -> Files.readAllLines(folder.resolve("seen")).size() == 1 + members);
    for (int i = 0; i < 30; i++) {
      String user = i + " a&b=c, +%";
      for (int port : List.of(nginx, haproxy)) {
        var request =
            HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/?key=other"))
                .header("X-User", user)
                .POST(HttpRequest.BodyPublishers.ofString("body"));
        cluster.until(
            SOON,
            "port " + port + " reaches the owner of " + user,
            () ->
                node.ask(request)
                    .orElseThrow()
                    .headers()
                    .firstValue("X-Server")
                    .orElseThrow()
                    .equals(
                        node.json(
                                "/api/v1/rings/default/owners?key=" + PercentEncoding.encode(user))
                            .at("/instances/0/id")
                            .asString("")));
      }
    }
    cluster.until(
        SOON,
        "a header names the leader",
        () ->
            node.ask(node.to("/leader"))
                .orElseThrow()
                .headers()
                .firstValue("X-Ring-Leader-Id")
                .orElseThrow()
                .equals(node.leader()));
  }
}
