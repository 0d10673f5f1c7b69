package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import java.net.http.HttpClient;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A daemon with the smallest heap, on many cores, whose lists are full of text beyond Latin-1. */
@Tag("slow")
class ManyReadersIT {
  private static final int READERS = 12;

  @Test
  void allReadersGetTheWholeList(@TempDir Path folder) throws Exception {
    List<String> java =
        List.of("env", "JAVA_OPTS=-Xmx128m -XX:ActiveProcessorCount=16 -XX:TieredStopAtLevel=1");
    try (Cluster cluster = new Cluster(folder)) {
      DaemonProcess node =
          new DaemonProcess(
              "host",
              DaemonProcess.freePort(),
              DaemonProcess.freePort(),
              folder,
              List.of(),
              command -> Stream.concat(java.stream(), command.stream()).toList());
      cluster.nodes.add(node);
      cluster.settled(cluster.nodes, Duration.ofMinutes(1));
      for (int pool = 0; pool < 3; pool++) {
        node.change("PUT", "/api/v1/pools/" + pool, list(pool));
      }

      HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
      var answers =
          IntStream.range(0, READERS)
              .mapToObj(i ->
                  http.sendAsync(
                      node.to("/api/v1/pools/" + i % 3).build(),
                      HttpResponse.BodyHandlers.ofByteArray()))
              .toList();

      for (var answer : answers) {
        assertThat(
                DaemonProcess.JSON
                    .readTree(answer.get(2, TimeUnit.MINUTES).body())
                    .at("/items/9999/data")
                    .asString(""))
            .as(node::tail)
            .startsWith("€")
            .endsWith("9999");
      }
    }
  }

  private static String list(int pool) {
    return IntStream.range(0, 10_000)
        .mapToObj(i -> "{\"name\": \"%d\", \"data\": \"€%d%0390d\"}".formatted(i, pool, i))
        .collect(Collectors.joining(",", "{\"items\": [", "]}"));
  }
}
