package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import io.ringdaemon.daemon.harness.Requests;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import tools.jackson.databind.JsonNode;

/**
 * The pool {@code cameras} and the ring {@code cache} in a cluster whose hosts change between the
 * last release and the present code. Each has these two processes:
 *
 * <ul>
 *   <li>{@code kept} is the released command on the host "one", and nobody restarts it.
 *   <li>{@code replaced} is on the host "two", and always of that host's version.
 * </ul>
 *
 * The ring also has {@code library}: the present Python client, whatever its daemon's version.
 *
 * <p>The same two also work in the large pool {@code streams}, and stand for the ring's leader. The
 * test itself leads the election {@code billing}.
 */
final class MixedPools implements AutoCloseable {
  private static final Duration LIMIT = Duration.ofMinutes(2);
  private static final int ITEMS = 4;
  private static final List<String> POOLS = List.of("cameras", "streams");

  /** A file lock shows whether another command still works on the item. */
  private static final String WORK =
      "exec '%s' work %s --id=%s --lease=3m -- sh -c 'exec 9>$POOL_ITEM.lock; flock -n 9 || touch twice;"
          + " echo $POOL_EPOCH $$ $POOL_DATA >$POOL_ITEM.run; exec sleep 3600'";

  /** The ttl is also the lease of its election. With patient voters, the default is too short. */
  private static final String REGISTER =
      "exec '%s' register cache --id=%s --lead --ttl=15s -- sleep 3600";

  private static final String LIBRARY =
      "PYTHONPATH='%s/clients/python' exec python3 -B -c 'import ringdaemon, time;"
          + " ringdaemon.register(\"cache\", id=\"library\", on_handover=id).ready(); time.sleep(3600)'";

  private final Cluster cluster;
  private final Path folder;
  private final Path released;
  private final Programs programs;
  private final List<Process> replaced = new ArrayList<>();
  private long seen; // the last version of the election "billing"
  private long term; // the epoch in which the test leads it

  MixedPools(Cluster cluster, Path folder, Path released) throws IOException {
    this.cluster = cluster;
    this.folder = Files.createDirectory(folder.resolve("pools"));
    this.released = released;
    this.programs = new Programs(cluster, this.folder);
  }

  /** Creates the pools, and starts all commands with the released program. */
  void start() throws Exception {
    DaemonProcess one = cluster.node("one");
    create("cameras --count=" + ITEMS);
    Files.writeString(folder.resolve("streams.csv"), "name,port\na,1\nb,2\nc,3\nd,4\n");
    create("streams --items=streams.csv"); // data makes a pool large
    term = cluster.await(LIMIT, "the test leads", this::renewTerm, epoch -> epoch > 0);
    startCommands(one, released, "kept");
    programs.start(one, LIBRARY.formatted(Programs.ROOT));
    replace("two", released);
    check();
  }

  private void create(String arguments) throws Exception {
    String line = "'%s' pool %s".formatted(released, arguments);
    assertThat(Requests.run(cluster.node("one"), () -> programs.run(cluster.node("one"), line)))
        .startsWith("0 ");
  }

  private List<Process> startCommands(DaemonProcess node, Path program, String id)
      throws IOException {
    List<Process> started = new ArrayList<>();
    for (String pool : POOLS) {
      started.add(programs.start(node, WORK.formatted(program, pool, id)));
    }
    started.add(programs.start(node, REGISTER.formatted(program, id)));
    return started;
  }

  /** Returns the epoch in which the test leads, or 0. A drain of its host would wait for it. */
  private long renewTerm() throws Exception {
    DaemonProcess node = cluster.node("three");
    String body = "{\"incarnation\": \"1\", \"seen\": %d, \"lease\": \"10m\"}".formatted(seen);
    String path = "/api/v1/elections/billing/candidates/test?wait=0s";
    JsonNode answer = node.change("POST", path, body);
    seen = answer.path("version").asLong(seen);
    return answer.at("/hold/leader").asLong(0);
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
    replaced.addAll(startCommands(cluster.node(host), program, "replaced"));
  }

  void check() throws Exception {
    for (DaemonProcess node : cluster.nodes) {
      for (String pool : POOLS) {
        cluster.until(LIMIT, node.name + " shows both workers of " + pool, () -> works(node, pool));
      }
      cluster.until(
          LIMIT,
          node.name + " shows all registered processes",
          () -> serving(node, "cache").equals(List.of("kept", "library", "replaced")));
    }
    checkElections();
    assertThat(folder.resolve("twice")).as(cluster::logs).doesNotExist();
  }

  private void checkElections() throws Exception {
    for (DaemonProcess node : cluster.nodes) {
      cluster.until(
          LIMIT,
          node.name + " shows that the first term of billing goes on",
          () -> {
            // Each time, because a candidate that hasn't renewed for 4 s isn't shown as the leader.
            assertThat(renewTerm()).as("the first term of billing goes on").isEqualTo(term);
            return node.json("/api/v1/elections/billing").at("/leader/epoch").asLong(0) == term;
          });
      cluster.until(
          LIMIT,
          node.name + " shows a leader and another candidate of cache",
          () -> {
            JsonNode election = node.json("/api/v1/elections/cache");
            return election.path("leader").isObject() && election.path("candidates").size() == 2;
          });
    }
  }

  /** Whether a command runs for each item, with the epoch and the data that {@code node} shows. */
  private boolean works(DaemonProcess node, String name) throws IOException, InterruptedException {
    JsonNode pool = node.json("/api/v1/pools/" + name);
    for (JsonNode item : pool.path("items")) {
      Path file = folder.resolve(item.path("item").asString() + ".run");
      String[] epochPidAndData =
          ((Files.exists(file) ? Files.readString(file) : "").strip() + " ").split(" ", 3);
      if (epochPidAndData.length < 3
          || !item.path("epoch").asString("").equals(epochPidAndData[0])
          || ProcessHandle.of(Long.parseLong(epochPidAndData[1])).isEmpty()
          || !item.path("data").asString("").equals(epochPidAndData[2].strip())) {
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
