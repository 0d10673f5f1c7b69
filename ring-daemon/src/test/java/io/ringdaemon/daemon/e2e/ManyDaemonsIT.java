package io.ringdaemon.daemon.e2e;

import io.ringdaemon.FreePorts;
import io.ringdaemon.Processes;
import io.ringdaemon.daemon.assembly.Startup;
import io.ringdaemon.daemon.config.ConfigSources;
import io.ringdaemon.daemon.config.ShorthandFlags;
import io.ringdaemon.daemon.harness.DaemonLog;
import io.ringdaemon.daemon.harness.DaemonProcess;
import io.ringdaemon.daemon.local.LogFormat;
import io.ringdaemon.daemon.local.LogLevel;
import io.ringdaemon.daemon.local.LogSetup;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicReference;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * Many daemons that start at once through one seed, on whatever this machine has. Half of them
 * share a process, so that the test is about ring-daemon and not about starting virtual machines.
 * {@code -Dmany=20} for fewer than fifty.
 */
@Tag("slow")
class ManyDaemonsIT {
  private static final int PROCESSES = 2;
  private static final int EACH = Integer.getInteger("many", 50) / PROCESSES;

  private final HttpClient http = HttpClient.newHttpClient();
  @TempDir Path folder;

  /** Starts daemons: the arguments are a folder, the port of the seed, and the number of each. */
  static final class Host {
    private Host() {}

    public static void main(String[] args) throws Exception {
      LogSetup.start(LogLevel.INFO, LogFormat.TEXT);
      String seed = "127.0.0.1:" + args[1];
      for (String number : List.of(args).subList(2, args.length)) {
        List<String> options =
            List.of(
                "node_name=n" + number,
                "data_dir=" + Path.of(args[0], number),
                "server.http_listen_port=0",
                "memberlist.bind_port=" + (number.equals("0") ? args[1] : "0"),
                "memberlist.join_members=[" + seed + "]");
        var daemon =
            Startup.start(
                new ConfigSources(Optional.empty(), false, options, ShorthandFlags.NONE)
                    .resolve(Map.of()),
                false);
        System.out.println("http=" + daemon.httpAddress());
      }
      new CountDownLatch(1).await();
    }
  }

  @Test
  void agreeAndStaySettled() throws Exception {
    int seed = FreePorts.one();
    long begun = System.nanoTime();
    List<Process> processes = new ArrayList<>();
    try {
      for (int process = 0; process < PROCESSES; process++) {
        processes.add(start(process, seed));
      }
      List<String> addresses = addresses();
      // On a busy machine the leader can change again: back to the owner of the lowest token, once
      // that instance has been healthy for a while.
      AtomicReference<Set<String>> last = new AtomicReference<>(Set.of());
      Awaitility.await("all daemons agree for 20 s without a change")
          .atMost(Duration.ofMinutes(5))
          .pollInterval(Duration.ofSeconds(2))
          .during(Duration.ofSeconds(20))
          .ignoreExceptionsInstanceOf(IOException.class) // a daemon answered too late
          .until(() -> {
            Set<String> now = agreed(addresses);
            boolean changed = !now.equals(last.getAndSet(now));
            if (changed) {
              System.out.printf(
                  "%d daemons, after %.0f s: %s%n",
                  addresses.size(), (System.nanoTime() - begun) / 1e9, now);
            }
            return now.size() == 1 && !changed;
          });
    } finally {
      processes.forEach(Processes::kill); // until then they write to the folder
    }
    DaemonLog.assertNoExceptionBelow(folder);
  }

  private Process start(int process, int seed) throws Exception {
    List<String> command =
        new ArrayList<>(
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx1g",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1", // it ends before optimizing pays
                "-cp",
                System.getProperty("java.class.path"),
                Host.class.getName(),
                folder.toString(),
                Integer.toString(seed)));
    for (int i = 0; i < EACH; i++) {
      command.add(Integer.toString(process * EACH + i));
    }
    return new ProcessBuilder(command)
        .redirectErrorStream(true)
        .redirectOutput(log(process).toFile())
        .start();
  }

  private Path log(int process) {
    return folder.resolve("host-" + process + ".log");
  }

  private List<String> addresses() {
    List<String> addresses = new ArrayList<>();
    Awaitility.await()
        .atMost(Duration.ofMinutes(2))
        .until(() -> {
          addresses.clear();
          for (int process = 0; process < PROCESSES; process++) {
            Files.readAllLines(log(process)).stream()
                .filter(line -> line.startsWith("http="))
                .forEach(line -> addresses.add(line.substring(5)));
          }
          return addresses.size() == PROCESSES * EACH;
        });
    return addresses;
  }

  /**
   * The leader and version that daemons see; an empty text for those that don't see all healthy.
   */
  private Set<String> agreed(List<String> addresses) throws Exception {
    Set<String> seen = new HashSet<>();
    for (String address : addresses) {
      HttpRequest request =
          HttpRequest.newBuilder(URI.create("http://" + address + "/api/v1/rings/default")).build();
      JsonNode ring =
          DaemonProcess.JSON.readTree(
              http.send(request, HttpResponse.BodyHandlers.ofString()).body());
      long healthy = 0;
      for (JsonNode instance : ring.path("instances")) {
        if (instance.path("status").asString().equals("healthy")
            && instance.path("state").asString().equals("ACTIVE")) {
          healthy++;
        }
      }
      if (healthy < addresses.size() || ring.path("leaderId").isNull()) {
        return Set.of(address + " sees " + healthy, "");
      }
      seen.add(ring.path("leaderId").asString() + " " + ring.path("hash").asString());
    }
    return Set.copyOf(seen);
  }
}
