package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;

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
import tools.jackson.databind.JsonNode;

/**
 * Jobs in a cluster whose hosts change between the last release and the present code.
 *
 * <ul>
 *   <li>The service {@code kept} runs under the released {@code job} all the time, like a process
 *       that nobody restarts after an upgrade.
 *   <li>The service {@code replaced} runs under the {@code job} of its host's version.
 *   <li>The cron job {@code nightly} has had its turn, and gets an extra run after each change.
 * </ul>
 */
final class MixedJobs implements AutoCloseable {
  private static final Duration LIMIT = Duration.ofMinutes(2);
  private static final List<String> SERVICE_HOSTS = List.of("one", "two");

  /**
   * A file lock shows whether another command of the service still runs. The lease is long, because
   * on a busy machine a restart outlasts the default one.
   */
  private static final String SERVICE =
      "exec '%s' job %s --lease=3m -- sh -c 'exec 9>$JOB_NAME.lock; flock -n 9 || touch $JOB_NAME.twice;"
          + " echo $JOB_EPOCH $$ >$JOB_NAME.run; exec sleep 3600'";

  private static final String CRON =
      "'%s' job nightly --every=8760h %s -- sh -c 'echo ran $JOB_NAME; exit %d'";

  private final Cluster cluster;
  private final Path folder;
  private final Path released;
  private final Programs programs;
  private final Map<String, Process> replaced = new HashMap<>();

  /** Host, state and exit code; the latest first. */
  private final List<String> runsOfNightly = new ArrayList<>();

  MixedJobs(Cluster cluster, Path folder, Path released) throws IOException {
    this.cluster = cluster;
    this.folder = Files.createDirectory(folder.resolve("jobs"));
    this.released = released;
    this.programs = new Programs(cluster, this.folder);
  }

  /** Starts all jobs with the released program. */
  void start() throws IOException {
    for (String host : SERVICE_HOSTS) {
      programs.start(cluster.node(host), SERVICE.formatted(released, "kept"));
      replace(host, released);
    }
    assertThat(programs.run(cluster.node("one"), CRON.formatted(released, "", 7)))
        .startsWith("7 ")
        .contains("ran nightly");
    runsOfNightly.add("one failed 7");
    awaitNightly();
    awaitServices();
  }

  /** Stops the host's {@code job} for the service {@code replaced}, and starts that program's. */
  void replace(String host, Path program) throws IOException {
    Process before = replaced.get(host);
    if (before != null) {
      before.destroy();
      programs.result(before);
    }
    if (SERVICE_HOSTS.contains(host)) {
      replaced.put(
          host, programs.start(cluster.node(host), SERVICE.formatted(program, "replaced")));
    }
  }

  /** Checks all jobs after {@code node} has changed to {@code program}. */
  void check(DaemonProcess node, Path program) throws IOException {
    assertThat(programs.run(node, CRON.formatted(program, "", 7)))
        .as("the cron job has had its turn")
        .startsWith("0 ");
    assertThat(programs.run(node, CRON.formatted(released, "--now", 0)))
        .startsWith("0 ")
        .contains("ran nightly");
    runsOfNightly.add(0, node.name + " succeeded 0");
    awaitNightly();
    awaitServices();
  }

  private void awaitServices() {
    for (String service : List.of("kept", "replaced")) {
      cluster.until(
          LIMIT,
          "the command of the service " + service + " runs, and all nodes show that run",
          () -> runs(service));
      assertThat(folder.resolve(service + ".twice")).as(cluster::logs).doesNotExist();
    }
  }

  private boolean runs(String service) throws IOException, InterruptedException {
    Path file = folder.resolve(service + ".run");
    String[] epochAndPid =
        (Files.exists(file) ? Files.readString(file) : "").strip().split(" ", -1);
    for (DaemonProcess node : cluster.nodes) {
      JsonNode run = node.json("/api/v1/jobs/" + service).at("/runs/0");
      if (!run.path("state").asString("").equals("running")
          || !run.path("epoch").asString("").equals(epochAndPid[0])) {
        return false;
      }
    }
    return epochAndPid.length == 2 && ProcessHandle.of(Long.parseLong(epochAndPid[1])).isPresent();
  }

  /** Waits until all nodes show the whole history of the cron job. */
  private void awaitNightly() {
    for (DaemonProcess node : cluster.nodes) {
      cluster.until(
          LIMIT,
          node.name + " shows the runs " + runsOfNightly,
          () ->
              node.json("/api/v1/jobs/nightly")
                  .path("runs")
                  .valueStream()
                  .map(run ->
                      "%s %s %s"
                          .formatted(
                              run.path("host").asString(""),
                              run.path("state").asString(""),
                              run.path("exitCode")))
                  .toList()
                  .equals(runsOfNightly));
    }
  }

  @Override
  public void close() {
    programs.close();
  }
}
