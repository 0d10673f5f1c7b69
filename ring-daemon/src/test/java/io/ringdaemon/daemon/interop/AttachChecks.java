package io.ringdaemon.daemon.interop;

import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import tools.jackson.databind.JsonNode;

/** {@code ring-daemon attach} to a real Loki that keeps its rings in gossip. */
final class AttachChecks implements AutoCloseable {
  private static final Duration START = Duration.ofMinutes(4);
  private static final Duration SOON = Duration.ofMinutes(1);
  private static final String DEAD = "loki-b";
  private static final String KEYS = "collectors/";
  private static final List<String> RINGS =
      List.of("compactor", "distributor", "ring", "scheduler");

  private final Interop interop;
  private final Path folder;
  private final Cluster cluster;
  private final int seed = DaemonProcess.freePort();

  AttachChecks(Interop interop, Path folder) {
    this.interop = interop;
    this.folder = folder;
    this.cluster = new Cluster(folder);
  }

  void make() throws Exception {
    try (LokiProcess loki = LokiProcess.gossiping("loki-a", "all", folder, seed, seed, KEYS)) {
      cluster.until(START, "Loki is ready", () -> loki.status("/ready") == 200);
      DaemonProcess observer =
          attach(
              cluster,
              folder,
              seed,
              List.of(
                  "--auto-forget=comp*",
                  // as a discovered ring with --auto-forget, but sooner
                  "--set=rings.scheduler.register=false",
                  "--set=rings.scheduler.replication_factor=1",
                  "--set=rings.scheduler.leader_election.enabled=false",
                  "--set=rings.scheduler.auto_forget.foreign=true",
                  "--set=rings.scheduler.heartbeat_timeout=6s",
                  "--set=rings.scheduler.auto_forget.after=6s"));
      interop.check(
          "gossip", "attach shows the rings of Loki as Loki does", () -> same(loki, observer));
      try (GoMember steady = new GoMember("steady", folder, seed, "-ring=collectors/other");
          GoMember frozen =
              new GoMember(
                  "frozen", folder, seed, "-ring=collectors/scheduler", "-observe", "-sync=2s")) {
        cluster.until(
            SOON,
            "both members start",
            () -> !steady.printed().isEmpty() && !frozen.printed().isEmpty());
        interop.check(
            "gossip",
            "a dead Loki is forgotten here and gone there, by hand and automatically",
            () -> forgotten(loki, observer, frozen));
        interop.check(
            "gossip",
            "a member that was frozen meanwhile doesn't bring it back",
            () -> staysAway(loki, observer, frozen));
      }
      interop.check("gossip", "attach finds a partition of dskit", () -> partition(observer));
    }
  }

  /** Starts {@code ring-daemon attach}. */
  static DaemonProcess attach(Cluster cluster, Path folder, int seed, List<String> options)
      throws IOException {
    DaemonProcess observer =
        new DaemonProcess(
            "observer",
            DaemonProcess.freePort(),
            0,
            folder,
            List.of(),
            run -> {
              List<String> command = new ArrayList<>(List.of(run.get(0), "attach"));
              run.stream()
                  .filter(one -> one.matches("--(http|data-dir|bind)=.*"))
                  .forEach(command::add);
              command.addAll(options);
              command.add("127.0.0.1:" + seed);
              return command;
            });
    cluster.nodes.add(observer);
    return observer;
  }

  private String same(LokiProcess loki, DaemonProcess observer) {
    for (String ring : RINGS) {
      cluster.until(
          SOON,
          "the same shards of " + ring,
          () -> {
            Map<String, JsonNode> theirs = loki.shards(ring);
            return !theirs.isEmpty() && shards(observer, ring).equals(theirs);
          });
    }
    return String.join(", ", RINGS);
  }

  static Map<String, JsonNode> shards(DaemonProcess observer, String ring)
      throws InterruptedException {
    return observer
        .ask(observer.to("/" + ring + "/ring").header("Accept", "application/json"))
        .filter(answer -> answer.statusCode() == 200)
        .map(answer -> GrafanaProcess.shards(DaemonProcess.JSON.readTree(answer.body())))
        .orElse(Map.of());
  }

  private String forgotten(LokiProcess loki, DaemonProcess observer, GoMember frozen)
      throws Exception {
    try (LokiProcess dead =
        LokiProcess.gossiping(
            DEAD, "compactor,query-scheduler", folder, DaemonProcess.freePort(), seed, KEYS)) {
      cluster.until(
          START,
          "all see " + dead.id,
          () ->
              loki.shards("compactor").containsKey(DEAD)
                  && loki.shards("scheduler").containsKey(DEAD)
                  && shards(observer, "compactor").containsKey(DEAD)
                  && shards(observer, "scheduler").containsKey(DEAD)
                  && has(frozen));
      frozen.signal("STOP");
    }
    int status = observer.forget("compactor", DEAD).statusCode();
    if (status != 302) {
      throw new AssertionError("our answer is " + status);
    }
    cluster.until(SOON, "it is gone", () -> !loki.shards("compactor").containsKey(DEAD));
    Duration took =
        cluster.until(SOON, "it is gone, too", () -> !loki.shards("scheduler").containsKey(DEAD));
    return "automatically after " + took.toSeconds() + " s";
  }

  /** Whether the dead Loki's instance is in the ring for this member. */
  private static boolean has(GoMember member) throws IOException {
    return member.printed().contains("\"" + DEAD + "\":");
  }

  private String staysAway(LokiProcess loki, DaemonProcess observer, GoMember frozen)
      throws Exception {
    frozen.signal("CONT");
    cluster.until(SOON, "the frozen member knows, too", () -> !has(frozen));
    cluster.always(
        Duration.ofSeconds(5),
        "it stays away",
        () ->
            !loki.shards("compactor").containsKey(DEAD)
                && !loki.shards("scheduler").containsKey(DEAD)
                && !shards(observer, "scheduler").containsKey(DEAD));
    return "";
  }

  private String partition(DaemonProcess observer) throws Exception {
    try (GoMember owner =
        new GoMember(
            "store-7", folder, seed, "-ring=collectors/stores", "-partitions=collectors/parts")) {
      cluster.until(
          SOON,
          "partition 7 is active and has a healthy owner",
          () -> {
            JsonNode found =
                observer.json("/api/v1/partition-rings/parts").path("partitions").path(0);
            JsonNode by = found.path("owners").path(0);
            return found.path("partition").asInt() == 7
                && found.path("state").asString("").equals("active")
                && by.path("instanceId").asString("").equals(owner.name)
                && by.path("status").asString("").equals("healthy");
          });
    }
    return "";
  }

  @Override
  public void close() {
    cluster.close();
  }
}
