package io.ringdaemon.daemon.e2e;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.sun.net.httpserver.HttpServer;
import io.ringdaemon.daemon.cli.EmbeddedDaemon;
import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** The example docs/examples/poll-devices and a Go program as workers of one pool. */
@Tag("slow")
class PoolClientsIT {
  private static final Duration SOON = Duration.ofMinutes(1);
  private static final List<String> DEVICES = List.of("a", "b", "c", "d", "e", "f");
  private static final String PYTHON =
      "exec env PYTHONPATH='" + Programs.ROOT.resolve("clients/python") + "' python3 -B ";

  /** Works in a pool, or with a second argument finds that item's worker. */
  private static final String GO =
      """
      package main

      import (
        "context"
        "fmt"
        "log"
        "os"
        "os/signal"
        "syscall"
        "time"

        "ring-daemon.local/ringdaemon"
      )

      func main() {
        ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
        defer stop()
        if len(os.Args) > 2 {
          fmt.Println(ringdaemon.FindWorker(ctx, os.Args[1], os.Args[2], ringdaemon.Options{}))
          return
        }
        err := ringdaemon.Work(ctx, os.Args[1], func(ctx context.Context, item *ringdaemon.Item) error {
          fmt.Println("start", item.Name, item.Data)
          <-ctx.Done()
          fmt.Println("stop", item.Name)
          return nil
        }, ringdaemon.WorkOptions{ID: "go", Port: 9000, Lease: 10 * time.Minute, QuickFailover: true})
        if err != nil {
          log.Fatal(err)
        }
      }
      """;

  @Test
  void pythonAndGoShareAPoolAndTakeOverFromEachOther(@TempDir Path folder) throws Exception {
    HttpServer devices = devices();
    try (Cluster cluster = EmbeddedDaemon.cluster(1, folder);
        Programs programs = new Programs(cluster, folder)) {
      DaemonProcess node = cluster.node("ring-1");
      assumeTrue(programs.run(node, "which python3 go").startsWith("0 "), "needs Python and Go");
      buildGo(programs, node, folder, GO);
      cluster.settled(cluster.nodes, SOON);
      node.change(
          "PUT",
          "/api/v1/pools/devices",
          "{\"items\": [\"%s\", {\"name\": \"f\", \"data\": \"north\"}]}"
              .formatted(String.join("\", \"", DEVICES.subList(0, 5))));
      assertThat(programs.run(node, "./worker devices a")).contains("the item has no worker");
      assertThat(findInPython(programs, node, "a")).isEqualTo("0 None\n");

      String example =
          PYTHON
              + "'%s' %%s 'http://127.0.0.1:%d/{}' readings.db"
                  .formatted(
                      Programs.ROOT.resolve("docs/examples/poll-devices"),
                      devices.getAddress().getPort());
      Process python = programs.start(node, example.formatted("devices"));
      awaitReadings(cluster, programs, node);

      Process go = programs.start(node, "exec ./worker devices");
      cluster.until(SOON, "Go starts three items", () -> count(programs, go, "start ") == 3);
      List<String> ofGo = itemsOf(node, "go");
      assertThat(ofGo).hasSize(3);
      assertThat(programs.run(node, "./worker devices " + ofGo.get(0)))
          .containsPattern("\\{go ring-1 \\S+:9000 [1-9]\\d*} <nil>");
      assertThat(findInPython(programs, node, ofGo.get(0)))
          .containsPattern("worker='go', host='ring-1', address='\\S+:9000', epoch=[1-9]");

      go.destroy();
      assertThat(programs.result(go)).startsWith("0 ").doesNotContain("WARN");
      assertThat(count(programs, go, "stop ")).isEqualTo(3);
      cluster.until(SOON, "Python has them back", () -> count(programs, python, "Polling ") == 9);
      awaitReadings(cluster, programs, node);

      Process next = programs.start(node, "exec ./worker devices");
      cluster.until(SOON, "Go starts three items", () -> count(programs, next, "start ") == 3);
      python.destroy();
      assertThat(programs.result(python)).matches("0 (Polling \\w with epoch \\d+\n){9}");
      cluster.until(SOON, "Go starts all items", () -> count(programs, next, "start ") == 6);
      assertThat(itemsOf(node, "go")).isEqualTo(DEVICES);
      assertThat(programs.output(next)).contains("start f north\n");
      next.destroyForcibly();
      cluster.until(
          SOON,
          "proof ends the long lease",
          () -> node.metric("ring_daemon_pool_workers{name=\"devices\"}") == 0);

      for (String line : List.of(example.formatted("typo"), "./worker typo")) {
        assertThat(programs.run(node, line))
            .startsWith("1 ")
            .contains("no pool", "404", "typo")
            .doesNotContain("Traceback");
      }
      assertThat(findInPython(programs, node, "typo"))
          .contains("PoolError: can't find the worker of typo", "404");
    } finally {
      devices.stop(0);
    }
  }

  /** Each device answers with its path. */
  private static HttpServer devices() throws IOException {
    HttpServer server =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          byte[] reading = exchange.getRequestURI().getPath().getBytes(UTF_8);
          exchange.sendResponseHeaders(200, reading.length);
          exchange.getResponseBody().write(reading);
          exchange.close();
        });
    server.start();
    return server;
  }

  /** Makes the program {@code worker} in the folder. */
  static void buildGo(Programs programs, DaemonProcess node, Path folder, String source)
      throws IOException {
    Files.writeString(folder.resolve("main.go"), source);
    String get =
        Docs.block("client-go.md", "shell").replace("../ring-daemon", "'" + Programs.ROOT + "'");
    assertThat(
            programs.run(
                node, "set -e; export GOPROXY=off; go mod init worker\n" + get + "go build ."))
        .startsWith("0 ");
  }

  /** Waits until the example has stored a reading of each device with its current epoch. */
  private static void awaitReadings(Cluster cluster, Programs programs, DaemonProcess node) {
    String read =
        """
        -c 'import sqlite3
        for row in sqlite3.connect("readings.db").execute("SELECT device, epoch, value FROM readings ORDER BY 1"):
          print(*row)'
        """;
    cluster.until(
        SOON,
        "each device has a reading with its epoch",
        () -> {
          StringBuilder expected = new StringBuilder("0 ");
          for (String device : DEVICES) {
            expected.append(
                "%s %s /%s\n".formatted(device, item(node, device).path("epoch"), device));
          }
          return programs.run(node, PYTHON + read).contentEquals(expected);
        });
  }

  private static String findInPython(Programs programs, DaemonProcess node, String item)
      throws IOException {
    return programs.run(
        node,
        PYTHON
            + "-c 'import ringdaemon; print(ringdaemon.find_worker(\"devices\", \""
            + item
            + "\"))'");
  }

  private static long count(Programs programs, Process worker, String start) throws IOException {
    return programs.output(worker).lines().filter(line -> line.startsWith(start)).count();
  }

  private static List<String> itemsOf(DaemonProcess node, String worker)
      throws InterruptedException {
    List<String> items = new ArrayList<>();
    for (String device : DEVICES) {
      if (item(node, device).path("worker").asString("").equals(worker)) {
        items.add(device);
      }
    }
    return items;
  }

  private static JsonNode item(DaemonProcess node, String name) throws InterruptedException {
    return node.json("/api/v1/pools/devices/items/" + name);
  }
}
