package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import tools.jackson.databind.JsonNode;

/**
 * The pool {@code cameras} and the ring {@code cache} in a cluster whose hosts change between a
 * release and the present code. Each has these two processes:
 *
 * <ul>
 *   <li>{@code kept} is the released command on the host "one", and nobody restarts it.
 *   <li>{@code replaced} is on the host "two", and always of that host's version.
 * </ul>
 *
 * The ring also has {@code library}: the present Python client, whatever its daemon's version.
 */
final class MixedPools implements AutoCloseable {
  private static final Duration LIMIT = Duration.ofMinutes(2);
  private static final int ITEMS = 4;

  /** A file lock shows whether another command still works on the item. */
  private static final String WORK =
      "exec '%s' work cameras --id=%s --lease=3m -- sh -c 'exec 9>$POOL_ITEM.lock;"
          + " flock -n 9 || touch twice; echo $POOL_EPOCH $$ >$POOL_ITEM.run; exec sleep 3600'";

  private static final String REGISTER = "exec '%s' register cache --id=%s -- sleep 3600";

  private static final String LIBRARY =
      "PYTHONPATH='%s/clients/python' exec python3 -B -c 'import ringdaemon, time;"
          + " ringdaemon.register(\"cache\", id=\"library\", on_handover=id).ready(); time.sleep(3600)'";

  private final Cluster cluster;
  private final Path folder;
  private final Path released;
  private final Programs programs;
  private final List<Process> replaced = new ArrayList<>();

  MixedPools(Cluster cluster, Path folder, Path released) throws IOException {
    this.cluster = cluster;
    this.folder = Files.createDirectory(folder.resolve("pools"));
    this.released = released;
    this.programs = new Programs(cluster, this.folder);
  }

  /** Creates the pool, and starts all commands with the released program. */
  void start() throws IOException {
    DaemonProcess one = cluster.node("one");
    String create = "'%s' pool cameras --count=%d".formatted(released, ITEMS);
    cluster.until(LIMIT, "the pool exists", () -> programs.run(one, create).startsWith("0 "));
    programs.start(one, WORK.formatted(released, "kept"));
    programs.start(one, REGISTER.formatted(released, "kept"));
    programs.start(one, LIBRARY.formatted(Programs.ROOT));
    replace("two", released);
    check();
  }

  /** If {@code host} is that of the processes {@code replaced}, starts those of {@code program}. */
  void replace(String host, Path program) throws IOException {
    if (!host.equals("two")) {
      return;
    }
    replaced.forEach(Process::destroy);
    for (Process before : replaced) {
      programs.result(before);
    }
    replaced.clear();
    for (String line : List.of(WORK, REGISTER)) {
      replaced.add(programs.start(cluster.node(host), line.formatted(program, "replaced")));
    }
  }

  void check() {
    for (DaemonProcess node : cluster.nodes) {
      cluster.until(LIMIT, node.name + " shows both workers with their shares", () -> works(node));
      cluster.until(
          LIMIT,
          node.name + " shows all registered processes",
          () -> serving(node, "cache").equals(List.of("kept", "library", "replaced")));
    }
    assertThat(folder.resolve("twice")).as(cluster::logs).doesNotExist();
  }

  /** Whether a command runs for each item, with the epoch that {@code node} shows. */
  private boolean works(DaemonProcess node) throws IOException, InterruptedException {
    JsonNode pool = node.json("/api/v1/pools/cameras");
    for (JsonNode item : pool.path("items")) {
      Path file = folder.resolve(item.path("item").asString() + ".run");
      String[] epochAndPid =
          (Files.exists(file) ? Files.readString(file) : "").strip().split(" ", -1);
      if (epochAndPid.length < 2
          || !item.path("epoch").asString("").equals(epochAndPid[0])
          || ProcessHandle.of(Long.parseLong(epochAndPid[1])).isEmpty()) {
        return false;
      }
    }
    return pool.path("workers")
        .valueStream()
        .map(worker -> worker.path("items").asInt())
        .toList()
        .equals(List.of(ITEMS / 2, ITEMS / 2));
  }

  /** The IDs of the instances that are ACTIVE and healthy, sorted. */
  static List<String> serving(DaemonProcess node, String ring) throws InterruptedException {
    return node.json("/api/v1/rings/" + ring)
        .path("instances")
        .valueStream()
        .filter(one -> one.path("state").asString("").equals("ACTIVE"))
        .filter(one -> one.path("status").asString("").equals("healthy"))
        .map(one -> one.path("id").asString(""))
        .sorted()
        .toList();
  }

  @Override
  public void close() {
    programs.close();
  }
}
