package io.ringdaemon.web;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.model.RingDesc;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Operation;
import io.ringdaemon.ring.ReplicationSet;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.ring.RingOptions;
import io.ringdaemon.web.api.PrometheusMetrics;
import io.ringdaemon.web.api.WebRoutes;
import io.ringdaemon.web.http.CsrfGuard;
import io.ringdaemon.web.http.HttpServer;
import io.ringdaemon.web.http.PlainHttp;
import java.io.BufferedReader;
import java.io.BufferedWriter;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** docs/clients/python/ringdaemon.py against the daemon's lookups. */
@Tag("slow")
@Timeout(120)
final class PythonClientTest {
  private static final int KEYS = 10_000;

  /** For each line, the number of instances to wait for: the owners of all keys. */
  private static final String PROGRAM =
      """
      import sys, time
      from ringdaemon import OPERATIONS, NoOwnersError, RingClient
      client = RingClient("default", [sys.argv[1]])
      for line in sys.stdin:
        while len(client.ring.instances) != int(line):
          time.sleep(0.005)
        for i in range(%d):
          try:
            found = client.owners(f"key-\\u00e9{i}", list(OPERATIONS)[i %% 5])
            print(*(one.id for one in found.instances), found.max_errors)
          except NoOwnersError:
            print("none")
        sys.stdout.flush()
      """
          .formatted(KEYS);

  @Test
  void findsTheSameOwnersAsTheDaemonBeforeAndAfterChanges() throws Exception {
    FakeService service = new FakeService();
    List<Instance> instances = new ArrayList<>(Views.many("pod", 40, 64, "a", "b", "c", ""));
    instances.addAll(
        Views.instances(
            "dead:ACTIVE:1,2000000000:a:dead leaving:LEAVING:5,3000000000:b pending:PENDING:9:b"
                + " joining:JOINING:12:c:suspected check:ACTIVE:2500000000,77:c:check"
                + " bare:ACTIVE"));
    service.with(ring(instances));
    var metrics = new PrometheusMetrics();
    HttpServer server =
        PlainHttp.server(
            WebRoutes.of(
                service, metrics, CsrfGuard.anyHost(), PlainHttp.gate(metrics), PlainHttp.TIMERS),
            metrics);
    int port = server.start("127.0.0.1", 0).toCompletableFuture().join().getPort();
    ProcessBuilder python =
        new ProcessBuilder("python3", "-c", PROGRAM, "http://127.0.0.1:" + port)
            .redirectError(ProcessBuilder.Redirect.INHERIT);
    python.environment().put("PYTHONPATH", Path.of("..", "docs", "clients", "python").toString());
    python.environment().put("PYTHONDONTWRITEBYTECODE", "1");
    Process process = python.start();
    try (BufferedWriter in = process.outputWriter();
        BufferedReader out = process.inputReader()) {
      compare(ring(instances), in, out);

      instances.subList(3, 20).clear();
      instances.addAll(Views.many("new", 5, 64, "a", "b"));
      service.with(ring(instances));

      compare(ring(instances), in, out);

      instances.remove(0);
      service.with(Views.mixed(ring(instances)));

      compare(Views.mixed(ring(instances)), in, out);
    } finally {
      process.destroyForcibly();
      server.stop().toCompletableFuture().join();
    }
  }

  private static Ring ring(List<Instance> instances) {
    List<Instance> sorted =
        Views.ring("default", 3, instances).instances(); // by id, with the tokens they own
    return Ring.of(
        new RingOptions("default", 3, true, Duration.ofMinutes(1)),
        RingDesc.of(sorted.stream().map(Instance::desc).toList()).version(),
        Views.NOW,
        sorted);
  }

  private static void compare(Ring ring, BufferedWriter in, BufferedReader out) throws IOException {
    in.write(ring.instances().size() + "\n");
    in.flush();
    for (int i = 0; i < KEYS; i++) {
      String key = "key-\u00e9" + i;
      assertThat(out.readLine()).as(key).isEqualTo(owners(ring, key, Operation.ALL.get(i % 5)));
    }
  }

  private static String owners(Ring ring, String key, Operation operation) {
    try {
      ReplicationSet set = ring.owners(ring.tokenOf(key), operation);
      return set.instances().stream().map(Instance::id).collect(Collectors.joining(" "))
          + " "
          + set.maxErrors();
    } catch (RuntimeException e) {
      return "none";
    }
  }
}
