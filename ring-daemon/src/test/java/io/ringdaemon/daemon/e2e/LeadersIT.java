package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.ringdaemon.daemon.cli.EmbeddedDaemon;
import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * The examples of docs/leader.md. Each program appends its name and epoch to the file "charges"
 * once a second while it leads. With the argument "crash" it is a candidate of that election
 * instead, and with any other it calls {@code once}.
 */
@Tag("slow")
class LeadersIT {
  private static final Duration SOON = Duration.ofMinutes(2);

  private static final String PYTHON =
      """
      import sys, ringdaemon
      def charge_next(fence):
          with open("charges", "a") as file:
              print("python", fence, file=file)
      def send_report():
          print("sent")
      if sys.argv[1:] == ["crash"]:
          ringdaemon.lead("crash", lambda term: term.wait(900), id="python", lease=600, quick_failover=True)
      elif sys.argv[1:]:
          %s
          sys.exit()
      %s
      """;

  private static final String JAVA =
      """
      import io.ringdaemon.client.Once;
      import java.nio.file.*;
      %s
      class Billing {
        static void chargeNext(long fence) throws Exception {
          Files.writeString(Path.of("charges"), "java " + fence + "\\n", StandardOpenOption.APPEND);
        }
        public static void main(String[] words) throws Exception {
          if (java.util.List.of(words).contains("crash")) {
            Candidate.of("crash").id("java").lease(Duration.ofMinutes(10)).quickFailover(true).lead(term -> term.await(Duration.ofHours(1)));
          } else if (words.length > 0) {
            Once.run(words[0], Duration.ofHours(1), () -> System.out.println(words[0].equals("report") ? "sent" : words[1]));
            return;
          }
          %s
        }
      }
      """;

  private static final String GO =
      """
      package main

      import ("context"; "fmt"; "log"; "os"; "os/signal"; "syscall"; "time"; "ring-daemon.local/ringdaemon")

      func chargeNext(_ context.Context, fence int64) {
        file, _ := os.OpenFile("charges", os.O_APPEND|os.O_WRONLY, 0)
        defer file.Close()
        fmt.Fprintln(file, "go", fence)
      }

      func main() {
        ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
        defer stop()
        if os.Args[len(os.Args)-1] == "crash" {
          wait := func(ctx context.Context, _ *ringdaemon.Term) error { <-ctx.Done(); return nil }
          log.Fatal(ringdaemon.Lead(ctx, "crash", wait, ringdaemon.LeadOptions{ID: "go", Lease: 10 * time.Minute, QuickFailover: true}))
        } else if len(os.Args) > 1 {
          send := func(context.Context) error { fmt.Println("sent"); return nil }
          if _, err := ringdaemon.Once(ctx, "report", time.Hour, send, ringdaemon.OnceOptions{}); err != nil {
            log.Fatal(err)
          }
          return
        }
        %s
        if err != nil {
          log.Fatal(err)
        }
      }
      """;

  private record Charge(String language, long epoch) {}

  @TempDir Path folder;
  private Cluster cluster;
  private Programs programs;

  @AfterEach
  void stop() {
    programs.close();
    cluster.close();
  }

  @Test
  void oneOfThreeLanguagesLeadsThroughStopsFreezesAndRestarts() throws Exception {
    cluster = EmbeddedDaemon.cluster(folder);
    programs = new Programs(cluster, folder);
    Commands.initThreeHosts(cluster, "", Commands.PATIENT);
    List<DaemonProcess> others = cluster.others(cluster.leader());
    DaemonProcess any = others.get(0);
    assumeTrue(programs.run(any, "which python3 go").startsWith("0 "), "needs Python and Go");
    Map<String, String> commands = build(any);
    Map<String, DaemonProcess> hosts = Map.of("python", any, "java", others.get(1), "go", any);
    Map<String, Process> running = new HashMap<>();
    Map<String, Process> crashing = new HashMap<>();
    for (String language : commands.keySet()) {
      crashing.put(
          language, programs.startAsWorker(hosts.get(language), commands.get(language) + " crash"));
      running.put(language, programs.startAsWorker(hosts.get(language), commands.get(language)));
    }
    awaitCandidates(any, 3);
    Charge first = awaitTermAfter(0);
    assertShown(first, hosts.get(first.language));

    for (DaemonProcess node : cluster.nodes) {
      node.signal("USR1");
      node.end();
      node.start();
      cluster.settled(cluster.nodes, SOON);
    }
    Charge before = awaitTermAfter(0);
    assertThat(Commands.run(any, Commands.asOperator(any, "resign billing")))
        .startsWith("0 ")
        .contains("stepped down");
    Charge second = awaitTermAfter(before.epoch);

    Process stopped = running.get(second.language);
    stopped.destroy();
    assertThat(programs.result(stopped)).doesNotContain("Traceback", "Exception", "outlasted");
    Charge third = awaitTermAfter(second.epoch);
    assertShown(third, hosts.get(third.language));

    String crashLeader = crashLeader(any);
    programs.run(any, "kill -STOP " + crashing.get(crashLeader).pid());
    long frozen = running.get(third.language).pid();
    programs.run(any, "kill -STOP " + frozen);
    Charge fourth = awaitTermAfter(third.epoch);
    List<Charge> beforeThaw = charges();
    programs.run(any, "kill -CONT " + frozen);
    awaitCandidates(any, 2);
    assertThat(beforeThaw).extracting(Charge::epoch).isSorted();
    assertThat(charges().stream().skip(beforeThaw.size()).filter(it -> it.epoch < fourth.epoch))
        .as("only a charge that the freeze has interrupted")
        .hasSizeLessThanOrEqualTo(1);
    assertThat(charges().stream().distinct().map(Charge::epoch)).doesNotHaveDuplicates();

    assertThat(crashLeader(any)).as("a frozen process is no proof").isIn("", crashLeader);
    crashing.remove(crashLeader).destroyForcibly();
    assertQuickFailover(any, crashing);
    assertOnce(commands, hosts);
  }

  private static String crashLeader(DaemonProcess node) throws Exception {
    return node.json("/api/v1/elections/crash").path("leader").path("id").asString("");
  }

  /**
   * The leases last ten minutes, so only proof can end them. The daemons have restarted since the
   * candidates joined.
   */
  private void assertQuickFailover(DaemonProcess node, Map<String, Process> candidates) {
    while (!candidates.isEmpty()) {
      String leader =
          cluster.await(
              SOON,
              "one of " + candidates.keySet() + " leads",
              () -> crashLeader(node),
              candidates::containsKey);
      candidates.remove(leader).destroyForcibly();
    }
    cluster.until(
        SOON,
        "no candidate is left",
        () -> node.metric("ring_daemon_election_candidates{name=\"crash\"}") == 0);
  }

  /** Returns the command of each language. */
  private Map<String, String> build(DaemonProcess node) throws IOException {
    Files.createFile(folder.resolve("charges"));
    String once = Docs.blocks("schedules.md", "python").get(1);
    Files.writeString(
        folder.resolve("billing.py"), PYTHON.formatted(once, Docs.block("leader.md", "python")));
    String[] java = Docs.block("leader.md", "java").split("\n\n", 2);
    Files.writeString(folder.resolve("Billing.java"), JAVA.formatted(java[0], java[1]));
    Files.writeString(folder.resolve("main.go"), GO.formatted(Docs.block("leader.md", "go")));
    String get =
        Docs.block("client-go.md", "shell").replace("../ring-daemon", "'" + Programs.ROOT + "'");
    Path bin = Path.of(System.getProperty("java.home"), "bin");
    String classes = "-cp '.:%s/*'".formatted(Programs.ROOT.resolve("ring-daemon/target/lib"));
    String build =
        "set -e; export GOPROXY=off; go mod init billing\n%sgo build .; '%s/javac' -proc:none %s Billing.java"
            .formatted(get, bin, classes);
    assertThat(programs.run(node, build)).startsWith("0 ");
    return Map.of(
        "python", "python3 billing.py",
        "java", "'%s/java' -Xmx32m -XX:TieredStopAtLevel=1 %s Billing".formatted(bin, classes),
        "go", "./billing");
  }

  private List<Charge> charges() throws IOException {
    return Files.readAllLines(folder.resolve("charges")).stream()
        .map(line -> line.split(" ", 2))
        .map(words -> new Charge(words[0], Long.parseLong(words[1])))
        .toList();
  }

  private Charge awaitTermAfter(long epoch) throws IOException {
    int known = charges().size();
    List<Charge> charges =
        cluster.await(
            SOON,
            "a term after " + epoch,
            this::charges,
            all -> all.size() > known && all.get(all.size() - 1).epoch > epoch);
    return charges.get(charges.size() - 1);
  }

  private void awaitCandidates(DaemonProcess node, int count) {
    cluster.until(
        SOON,
        count + " candidates are ready",
        () ->
            node.json("/api/v1/elections/billing")
                    .path("candidates")
                    .valueStream()
                    .filter(it -> it.path("status").asString().matches("leader|waiting"))
                    .count()
                == count);
  }

  private void assertShown(Charge term, DaemonProcess host) throws Exception {
    for (DaemonProcess node : cluster.nodes) {
      cluster.until(
          SOON,
          node.name + " shows the leader",
          () ->
              node.page("/elections").contains("on %s, epoch %d".formatted(host.name, term.epoch)));
      cluster.until(
          SOON,
          node.name + " answers /leader",
          () -> node.status("/leader?ring=billing") == (node == host ? 200 : 503));
    }
    assertThat(Commands.run(host, "leader billing")).contains(Long.toString(term.epoch));
  }

  /** Two of the three processes share a host, which is no skipped turn. */
  private void assertOnce(Map<String, String> commands, Map<String, DaemonProcess> hosts)
      throws Exception {
    List<String> results = new ArrayList<>();
    for (String language : List.of("go", "python", "java")) {
      results.add(
          programs.result(
              programs.startAsWorker(hosts.get(language), commands.get(language) + " report")));
    }
    assertThat(results).containsExactly("0 sent\n", "0 ", "0 ");
    DaemonProcess node = hosts.get("java");
    assertThat(programs.result(programs.startAsWorker(node, commands.get("java") + " broken")))
        .startsWith("1 ")
        .contains("ArrayIndexOutOfBounds");
    JsonNode report = node.json("/api/v1/jobs/report");
    assertThat(report.path("runs"))
        .singleElement()
        .matches(run -> run.path("state").asString().equals("succeeded"));
    assertThat(report.path("skips")).isEmpty();
    assertThat(Commands.run(node, Commands.asOperator(node, "jobs broken")))
        .contains("ArrayIndexOutOfBounds", "Billing.java");
  }

  @Test
  void ofTwoHostsWithoutVotersTheSurvivorLeadsItsRing() throws Exception {
    cluster = Cluster.of(2, folder);
    programs = new Programs(cluster, folder);
    cluster.settled(cluster.nodes, SOON);
    Map<String, Process> running = new HashMap<>();
    for (DaemonProcess node : cluster.nodes) {
      running.put(
          node.name,
          programs.start(
              node,
              "exec ring-daemon register web --lead --ttl=5s --id=web-%s -- sleep 900"
                  .formatted(node.name)));
    }
    DaemonProcess first = awaitRingLeader(cluster.nodes);
    DaemonProcess second = cluster.others(first).get(0);
    cluster.until(
        SOON,
        "both are candidates",
        () ->
            first.json("/api/v1/elections/web").path("candidates").toString().contains("waiting"));
    assertThat(second.page("/web/ring?instance=web-" + first.name)).contains("It is the leader");
    assertThat(first.metric("ring_daemon_leader{name=\"web\"}")).isEqualTo(1);
    assertThat(second.metric("ring_daemon_leader_known{name=\"web\"}")).isEqualTo(1);
    assertThat(Commands.run(first, "leader web --self")).isEqualTo("0 ");
    assertThat(Commands.run(second, "leader web --self")).isEqualTo("1 ");

    Process watch = programs.start(second, "exec ring-daemon leader web --watch");
    cluster.until(SOON, "it watches", () -> programs.output(watch).contains("web-" + first.name));
    running.get(first.name).destroyForcibly();
    first.kill();
    awaitRingLeader(List.of(second));
    cluster.until(SOON, "it hears", () -> programs.output(watch).contains("web-" + second.name));

    running.get(second.name).destroy();
    assertThat(programs.result(running.get(second.name)))
        .contains("leads the ring web", "no longer leads");
    assertThat(second.status("/leader?ring=web")).isEqualTo(503);
  }

  /** Waits until all these daemons name the same instance, and returns its daemon. */
  private DaemonProcess awaitRingLeader(List<DaemonProcess> nodes) {
    return cluster
        .await(
            SOON,
            "an instance leads",
            () -> {
              List<DaemonProcess> leading = new ArrayList<>();
              for (DaemonProcess node : nodes) {
                if (node.status("/leader?ring=web") == 200) {
                  leading.add(node);
                }
              }
              for (DaemonProcess node : nodes) {
                String named = node.json("/api/v1/rings/web").path("leaderId").asString("");
                leading.removeIf(it -> !named.equals("web-" + it.name));
              }
              return leading;
            },
            leading -> leading.size() == 1)
        .get(0);
  }
}
