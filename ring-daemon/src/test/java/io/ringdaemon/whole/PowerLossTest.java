package io.ringdaemon.whole;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.Sample;
import io.ringdaemon.daemon.disk.DataDir;
import io.ringdaemon.time.VirtualTime;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.databind.JsonNode;

/**
 * Cuts the power at each step of each write that a daemon makes, from its first start to its stop.
 */
class PowerLossTest {
  private static final String POOL = "/api/v1/pools/cameras";

  /** A change, and what a read must show once it was confirmed. */
  private record Change(String method, String target, String body, String read, String shown) {}

  private static final List<Change> CHANGES =
      List.of(
          new Change("PUT", POOL, "{'items': ['door']}", POOL, "door"),
          new Change("PATCH", POOL, "{'add': ['yard']}", POOL, "yard"),
          new Change(
              "PUT",
              "/api/v1/pools/large",
              "{'count': 5000}",
              "/api/v1/pools/large/items/5000",
              "5000"),
          new Change(
              "POST",
              "/api/v1/elections/billing/candidates/first?wait=0s",
              "{'incarnation': 'a', 'lease': '10m'}",
              "/api/v1/elections/billing",
              "first"),
          new Change(
              "POST", "/api/v1/jobs/report/begin?every=24h", "", "/api/v1/jobs/report", "report"),
          new Change(
              "POST",
              "/api/v1/jobs/report/end?exit_code=7&stderr=broken",
              "",
              "/api/v1/jobs/report",
              "\"exitCode\":7"),
          new Change("PUT", "/v1/kv/setting", "blue", "/v1/kv/setting?raw", "blue"));

  /** One run of the daemon. The power fails after {@code steps} steps, or else at its end. */
  private static final class Run {
    private final List<Change> confirmed = new ArrayList<>();
    private final WholeCluster cluster;
    private final SimHost host;
    private JsonNode tokens;
    private long epoch;

    Run(WholeCluster cluster, int steps) {
      this.cluster = cluster;
      this.host = cluster.hosts.get(0);
      host.disk.afterSteps(steps, host::powerOff);
      host.start();
      cluster.until("it leads", () -> !host.runs() || host.leadsIn() > 0);
      epoch = host.leadsIn();
      tokens = tokens();
      cluster.runFor(Duration.ofSeconds(3));
      for (Change change : CHANGES) {
        int status = host.ask(change.method, change.target, change.body).status();
        assertThat(status < 300).as("%s: %d", change, status).isTrue();
        if (status > 0) {
          confirmed.add(change);
        }
      }
      if (host.runs()) {
        host.stop();
      }
      host.powerOff();
    }

    private JsonNode tokens() {
      return host.get("/api/v1/rings/default/instances/host-1?tokens=true").path("tokens");
    }

    void assertNothingIsLost() {
      host.start();
      cluster.until("it leads again", () -> host.leadsIn() > 0);
      assertThat(host.leadsIn()).isGreaterThan(epoch);
      assertThat(tokens.isMissingNode() || tokens.equals(tokens())).as("the same tokens").isTrue();
      for (Change change : confirmed) {
        cluster.until(
            change.toString(),
            () -> host.ask("GET", change.read, "").body().contains(change.shown));
      }
      assertThat(host.problems())
          .extracting(it -> it.path("code").asString())
          .doesNotContain("data_set_aside", "disk_failing", "cannot_lead");
    }
  }

  static List<Layout> layouts() {
    return List.of(Layout.ONE_HOST, Layout.ONE_VOTER);
  }

  @ParameterizedTest
  @MethodSource("layouts")
  @Tag("slow")
  void whatWasConfirmedSurvivesAndNoFileIsDamaged(Layout layout) {
    int steps;
    try (WholeCluster cluster = new WholeCluster(0, layout)) {
      SimDisk disk = new Run(cluster, Integer.MAX_VALUE).host.disk;
      steps = disk.steps();
      assertThat(disk.writtenNames())
          .contains(
              "checksums",
              "clock",
              "default.tokens.json",
              "default.epoch",
              "default.pools",
              "default.large-pools",
              "default.pool-pieces",
              "default.elections",
              "default.jobs",
              "job-errors")
          .containsAll(
              layout.voters() > 0
                  ? List.of("default.vote", "default.strong-locks")
                  : List.of("default.locks"));
    }
    for (int step : Sample.of(IntStream.rangeClosed(0, steps).boxed().toList(), 5, 0)) {
      try (WholeCluster cluster = new WholeCluster(step, layout)) {
        new Run(cluster, step).assertNothingIsLost();
      } catch (AssertionError lost) {
        throw new AssertionError("after step " + step + " of " + steps, lost);
      }
    }
  }

  /**
   * The other kinds of files, such as {@code peers}, {@code drained} and {@code etcd-clusters}, are
   * all replaced in this way.
   */
  @Test
  void aReplacedFileHasItsOldOrItsNewContentAndTheNewOneOnceItIsConfirmed() throws IOException {
    for (int seed = 0; seed < 200; seed++) {
      VirtualTime time = new VirtualTime(seed);
      SimDisk disk = new SimDisk(time::now, new SplittableRandom(seed));
      VirtualTime.Node loop = time.node();
      DataDir dir = DataDir.open(disk.files().getPath("/new/data"), loop, new SimThreads(time));
      var first = dir.write(dir.resolve("file"), () -> "old").toCompletableFuture();
      time.runUntil(Duration.ofSeconds(1), first::isDone);

      disk.afterSteps(
          seed % 5,
          () -> {
            loop.kill();
            disk.losePower();
          });
      var second = dir.write(dir.resolve("file"), () -> "the new one").toCompletableFuture();
      time.runFor(Duration.ofSeconds(1));
      disk.losePower();

      assertThat(Files.readString(disk.files().getPath("/new/data/file")))
          .as("seed %d", seed)
          .isIn(second.isDone() ? List.of("the new one") : List.of("old", "the new one"));
    }
  }
}
