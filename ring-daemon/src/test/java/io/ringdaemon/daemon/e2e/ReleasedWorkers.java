package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import io.ringdaemon.daemon.harness.Requests;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import tools.jackson.databind.JsonNode;

/**
 * Programs that register in the ring {@code clients} and work in the pool of that name, with the
 * client libraries of the last release. Each has its language as its ID, and prints the item and
 * the epoch of each task that it starts. Each first runs a job once, and leads an election for a
 * moment.
 */
final class ReleasedWorkers implements AutoCloseable {
  private static final Duration LIMIT = Duration.ofMinutes(4); // Go may compile its library first

  private static final String JAVA =
      """
      import io.ringdaemon.client.*;

      public class Work {
        public static void main(String[] none) throws Exception {
          Once.run("java", java.time.Duration.ofHours(1), () -> System.out.println("once"));
          try (Candidate me = Candidate.of("java").start()) {
            while (!me.held()) Thread.sleep(100);
            System.out.println("led");
          }
          Registration.builder("clients").id("java").onHandover(change -> {}).register().ready();
          Worker.work("clients", item -> {
            System.out.println(item.name() + " " + item.epoch());
            while (item.held()) Thread.sleep(100);
          });
        }
      }
      """;

  private static final String PYTHON =
      """
      import ringdaemon, time

      def task(item):
          print(item.name, item.epoch, flush=True)
          while item.held():
              time.sleep(0.1)

      ringdaemon.once("python", lambda: print("once"), every=3600)
      with ringdaemon.Leader("python") as me:
          while not me.held():
              time.sleep(0.1)
          print("led")
      ringdaemon.register("clients", id="python", on_handover=lambda change: None).ready()
      ringdaemon.work("clients", task)
      """;

  private static final String GO =
      """
      package main

      import ("context"; "fmt"; "log"; "ring-daemon.local/ringdaemon")

      func main() {
        ctx := context.Background()
        ringdaemon.Once(ctx, "go", 3600e9, func(context.Context) error {
          fmt.Println("once")
          return nil
        }, ringdaemon.OnceOptions{})
        term, resign := context.WithCancel(ctx)
        ringdaemon.Lead(term, "go", func(context.Context, *ringdaemon.Term) error {
          fmt.Println("led")
          resign()
          return nil
        }, ringdaemon.LeadOptions{})
        me, err := ringdaemon.Register(ctx, "clients", ringdaemon.RegisterOptions{ID: "go"})
        if err != nil || me.Ready(ctx) != nil {
          log.Fatal("not ready: ", err)
        }
        log.Fatal(ringdaemon.Work(ctx, "clients", func(ctx context.Context, item *ringdaemon.Item) error {
          fmt.Println(item.Name, item.Epoch)
          <-ctx.Done()
          return nil
        }, ringdaemon.WorkOptions{}))
      }
      """;

  private static final String NODE =
      """
      const ringdaemon = require(process.argv[2]);
      (async () => {
        await ringdaemon.once('node', () => console.log('once'), { every: '1h' });
        const resign = new AbortController();
        await ringdaemon.lead('node', async () => {
          console.log('led');
          resign.abort();
        }, { signal: resign.signal });
        await ringdaemon.register('clients', { id: 'node' });
        await ringdaemon.work('clients', async (item) => {
          console.log(`${item.name} ${item.epoch}`);
          await item.wait();
        });
      })();
      """;

  private final Cluster cluster;
  private final DaemonProcess node;
  private final Path folder;
  private final Programs programs;
  private final Map<String, Process> workers = new TreeMap<>(); // by ID

  ReleasedWorkers(Cluster cluster, DaemonProcess node, Path folder) throws IOException {
    this.cluster = cluster;
    this.node = node;
    this.folder = Files.createDirectory(folder.resolve("workers"));
    this.programs = new Programs(cluster, this.folder);
  }

  /** Starts the programs with the libraries of a built checkout. */
  void start(Path checkout) throws Exception {
    Path nodeClient = checkout.resolve("clients/node");
    String create = "ring-daemon pool clients --count=4";
    assertThat(Requests.run(node, () -> programs.run(node, create))).startsWith("0 ");
    Files.writeString(folder.resolve("Work.java"), JAVA);
    Files.writeString(folder.resolve("work.py"), PYTHON);
    Files.writeString(folder.resolve("main.go"), GO);
    workers.put("java", programs.start(node, ReleasedClients.java(checkout, "Work.java")));
    workers.put("python", programs.start(node, ReleasedClients.python(checkout, "work.py")));
    workers.put("go", programs.start(node, ReleasedClients.go(checkout)));
    Files.writeString(folder.resolve("work.cjs"), NODE);
    workers.put("node", programs.start(node, "exec node work.cjs '%s'".formatted(nodeClient)));
    for (Process program : workers.values()) {
      cluster.until(
          LIMIT,
          "a released client has run a job and led",
          () -> programs.output(program).lines().toList().containsAll(List.of("once", "led")));
    }
  }

  /** Waits until each program is ACTIVE, and has started the task of one item. */
  void awaitWork() {
    cluster.until(
        LIMIT,
        "the released clients are registered",
        () -> MixedPools.serving(node, "clients").equals(List.copyOf(workers.keySet())));
    for (Map.Entry<String, Process> worker : workers.entrySet()) {
      cluster.until(
          LIMIT,
          "the released " + worker.getKey() + " client works on one item",
          () -> {
            List<String> started = programs.output(worker.getValue()).lines().toList();
            JsonNode items = node.json("/api/v1/pools/clients").path("items");
            return items
                    .valueStream()
                    .map(item -> item.path("item").asString() + " " + item.path("epoch"))
                    .filter(started::contains)
                    .count()
                == 1;
          });
    }
  }

  /**
   * The programs get other data during their grants, which must restart nothing. Then they sit out
   * a pause.
   */
  void checkSettings() throws IOException {
    long starts = starts();
    int count = workers.size();
    StringBuilder list = new StringBuilder("name,cost\n");
    for (int item = 0; item < 2 * count; item++) {
      list.append(item).append(item < count ? ",10\n" : ",1\n");
    }
    Files.writeString(folder.resolve("weights.csv"), list);
    assertThat(
            Commands.run(
                node, "pool clients --weight-column=cost --items=" + folder.resolve("weights.csv")))
        .startsWith("0 ");
    cluster.until(LIMIT, "the added items run", () -> starts() >= starts + count);
    assertThat(Commands.run(node, "pool clients --pause")).startsWith("0 ");
    assertThat(starts()).isEqualTo(starts + count);
    assertThat(Commands.run(node, "pool clients --weight-column= --count=" + count))
        .startsWith("0 ");
    assertThat(Commands.run(node, "pool clients --resume")).startsWith("0 ");
    awaitWork();
  }

  private long starts() throws IOException {
    long starts = 0;
    for (Process worker : workers.values()) {
      starts += programs.output(worker).lines().filter(it -> it.matches("\\d \\d+")).count();
    }
    return starts;
  }

  /** A drain waits for the hand-overs of these programs, and succeeds. */
  void checkDrain(Path released) throws IOException {
    DaemonProcess other = cluster.others(node).get(0);
    programs.start(
        other, "exec '%s' register clients --id=other -- sleep 3600".formatted(released));
    programs.start(other, "exec '%s' work clients --id=other -- sleep 3600".formatted(released));
    cluster.until(
        LIMIT,
        "another host has an instance and a worker",
        () ->
            MixedPools.serving(node, "clients").contains("other")
                && node.json("/api/v1/pools/clients").path("workers").size() > workers.size());
    String printed = programs.run(node, "ring-daemon drain --force"); // etcd is on this host too
    assertThat(programs.run(node, "ring-daemon drain --undo")).startsWith("0 ");
    assertThat(printed)
        .startsWith("0 ")
        .contains("may be turned off")
        .doesNotContain("process kept ", "doesn't report");
  }

  /** Deletes the pool, which would otherwise lack workers. That ends the programs. */
  void stop() throws IOException {
    assertThat(programs.run(node, "ring-daemon pool clients --delete")).startsWith("0 ");
    for (Process worker : workers.values()) {
      programs.result(worker);
    }
  }

  @Override
  public void close() {
    programs.close();
  }
}
