package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.Stalls;
import io.ringdaemon.client.Candidate;
import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The recipe of docs/fast-takeover.md for a lease of 5 s, on three hosts that {@code init} has set
 * up.
 */
@Tag("slow")
class ShortLeaseIT {
  private static final Duration SOON = Duration.ofMinutes(2);
  private static final Duration BEYOND_THE_LEASE = Duration.ofSeconds(8);

  /** Ends with the recipe's line. Its argument replaces the name of the election. */
  private static final String PYTHON =
      """
      import logging, ringdaemon, sys
      logging.basicConfig(level=logging.INFO)
      def bill(term):
          print("begins", flush=True)
          term.wait(3600)
      """;

  private static final String GO =
      """
      package main

      import (
        "context"
        "fmt"
        "os"
        "time"

        "ring-daemon.local/ringdaemon"
      )

      func main() {
        ringdaemon.Lead(context.Background(), os.Args[1], func(ctx context.Context, _ *ringdaemon.Term) error {
          fmt.Println("begins")
          <-ctx.Done()
          return nil
        }, ringdaemon.LeadOptions{Lease: 5 * time.Second, StopTime: 500 * time.Millisecond, QuickFailover: true})
      }
      """;

  private Path folder;
  private Cluster cluster;
  private Programs programs;

  @Test
  void theRecipeHasFallbacksAndQuickFailoverAndMorePatienceIsAWarning(@TempDir Path root)
      throws Exception {
    withRecipe(
        root,
        () -> {
          DaemonProcess own = cluster.nodes.get(0);
          DaemonProcess other = cluster.nodes.get(1);
          Process first = start(own, "python3 billing.py billing");
          awaitBegun(first);
          own.signal("STOP");
          cluster.until(
              SOON,
              "another daemon stands in",
              () -> programs.output(first).contains("uses the fallback https://"));
          own.signal("CONT");
          first.destroyForcibly();

          Process second = start(other, "python3 billing.py billing");
          awaitBegun(second);
          assertThat(Commands.run(other, "status")).doesNotContain("too short");
          second.destroyForcibly();
          cluster.until(
              SOON,
              "its daemon has proof",
              () -> Files.readString(other.log).contains("has died, and its work has ended"));

          edit(own, "    leader_election:\n", "    leader_election:\n      patience: 2\n");
          restart(own);
          start(other, "python3 billing.py billing");
          cluster.until(
              SOON,
              "status warns",
              () ->
                  Commands.run(own, "status")
                      .replaceAll("\\s+", " ")
                      .contains("too short for leader_election.patience 2: billing"));
        });
  }

  /** Needs a machine on which no process waits for a second. */
  @Test
  @Tag("thorough")
  void noHealthyHolderStops(@TempDir Path root) {
    Stalls.repeatIfStalled(
        Duration.ofMillis(500),
        () -> withRecipe(Files.createTempDirectory(root, "attempt"), this::disturbDaemons));
  }

  /** Each host has a holder in each language, and one under {@code work}. */
  private void disturbDaemons() throws Exception {
    PoolClientsIT.buildGo(programs, cluster.nodes.get(0), folder, GO);
    List<Process> holders = new ArrayList<>();
    List<Candidate> candidates = new ArrayList<>();
    AtomicInteger javaTerms = new AtomicInteger();
    try {
      for (DaemonProcess node : cluster.nodes) {
        Commands.change(node, Commands.asOperator(node, "pool --count=1 " + node.name));
        for (String command :
            List.of(
                "python3 billing.py python-%s",
                "./worker go-%s",
                "ring-daemon work %s --lease=5s -- sh -c 'echo begins; exec sleep 900'")) {
          holders.add(start(node, command.formatted(node.name)));
          awaitBegun(holders.get(holders.size() - 1));
        }
        candidates.add(javaCandidate(node, javaTerms));
      }
      cluster.until(SOON, "Java leads", () -> javaTerms.get() >= 3);

      for (DaemonProcess node : cluster.nodes) {
        restart(node);
        assertOneTermEach("a restart of " + node.name, holders, javaTerms);
      }
      for (int round = 0; round < 3; round++) {
        DaemonProcess killed = cluster.leader();
        killed.kill();
        assertOneTermEach("a killed leader", holders, javaTerms);
        killed.start();
        cluster.settled(cluster.nodes, SOON);

        DaemonProcess frozen = cluster.leader();
        frozen.signal("STOP");
        assertOneTermEach("a frozen leader", holders, javaTerms);
        frozen.signal("CONT");
        cluster.settled(cluster.nodes, SOON);
      }
    } finally {
      candidates.forEach(Candidate::close);
    }
  }

  private Candidate javaCandidate(DaemonProcess node, AtomicInteger terms) throws IOException {
    return Candidate.of("java-" + node.name)
        .daemon("http://127.0.0.1:" + node.httpPort)
        .token(Files.readString(folder.resolve(node.name + "/worker.token")).strip())
        .caFile(folder.resolve("hosts.pem"))
        .lease(Duration.ofSeconds(5))
        .start(term -> {
          terms.incrementAndGet();
          term.await(Duration.ofHours(1));
        });
  }

  /** A holder that has stopped begins again, because it has no rival. */
  private void assertOneTermEach(String event, List<Process> holders, AtomicInteger javaTerms) {
    cluster.always(
        BEYOND_THE_LEASE,
        "no holder stops after " + event,
        () -> {
          long terms = javaTerms.get();
          for (Process holder : holders) {
            terms += programs.output(holder).lines().filter("begins"::equals).count();
          }
          return terms == holders.size() + cluster.nodes.size();
        });
  }

  private interface Steps {
    void run() throws Exception;
  }

  private void withRecipe(Path root, Steps steps) throws Exception {
    try (Cluster daemons = new Cluster(root);
        Programs started = new Programs(daemons, root)) {
      folder = root;
      cluster = daemons;
      programs = started;
      followRecipe();
      steps.run();
    }
  }

  private void followRecipe() throws Exception {
    Commands.initThreeHosts(cluster, "--open-pages");
    for (DaemonProcess node : cluster.nodes) {
      String others =
          cluster.others(node).stream()
              .map(it -> "\"https://127.0.0.1:" + it.httpPort + "\"")
              .collect(Collectors.joining(", ", "[", "]"));
      String section = Docs.block("fast-takeover.md", "yaml").replaceFirst("\\[.*]", others);
      edit(node, "\npools:\n", "\n" + section);
      restart(node);
      Files.write(
          folder.resolve("hosts.pem"),
          Files.readAllBytes(folder.resolve(node.name + "/http.pem")),
          StandardOpenOption.CREATE,
          StandardOpenOption.APPEND);
    }
    String line =
        Docs.blocks("fast-takeover.md", "python").stream()
            .filter(block -> block.contains("lease=5"))
            .findFirst()
            .orElseThrow();
    Files.writeString(
        folder.resolve("billing.py"), PYTHON + line.replace("\"billing\"", "sys.argv[1]"));
  }

  private void edit(DaemonProcess node, String text, String replacement) throws IOException {
    Path file = folder.resolve(node.name + "/ring-daemon.yaml");
    assertThat(file).content().contains(text);
    Files.writeString(file, Files.readString(file).replace(text, replacement));
  }

  private void restart(DaemonProcess node) throws Exception {
    node.signal("USR1");
    node.end();
    node.start();
    cluster.settled(cluster.nodes, SOON);
  }

  private Process start(DaemonProcess node, String command) throws IOException {
    return programs.startAsWorker(node, "env RING_DAEMON_CA_FILE=hosts.pem " + command);
  }

  private void awaitBegun(Process holder) {
    cluster.until(SOON, "its work begins", () -> programs.output(holder).contains("begins\n"));
  }
}
