package io.ringdaemon.whole;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.Sample;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The README's table of takeover times, where it depends on nothing that the simulation lacks. A
 * killed worker needs the proof of a real socket.
 */
@Tag("slow")
class TakeoverTest {
  /** The README's example. */
  private static final Layout THREE_HOSTS = new Layout("Three hosts", 3, 0, 1);

  static LongStream seeds() {
    return Sample.seeds(0, 8);
  }

  /** The number in a cell of that table; the first column is 0. */
  private static Duration readme(String row, int column) throws IOException {
    String line =
        Files.readAllLines(Path.of(System.getProperty("project.root"), "README.md")).stream()
            .filter(it -> it.startsWith("| " + row))
            .findFirst()
            .orElseThrow();
    return ofSeconds(
        Long.parseLong(line.split(" \\| ", -1)[column].replaceFirst("\\D*(\\d+) s.*", "$1")));
  }

  private static Workload settled(WholeCluster cluster) {
    Workload work = Workload.start(cluster);
    cluster.runFor(cluster.between(20_000, 30_000));
    return work;
  }

  /**
   * The longest rest of a camera or of the election, after this fault of the host that has the
   * election.
   */
  private static Duration restAfter(Workload work, Consumer<SimHost> fault) {
    SimHost host = work.ledger.holdersOf(Workload.ELECTION).get(0).host;
    fault.accept(host);
    long began = work.cluster.time.nanoTime();
    work.cluster.time.runUntil(
        ofSeconds(60),
        () ->
            work.ledger.resting(Duration.ZERO).stream()
                    .allMatch(Set.of(ServiceModel.WORK, CronModel.WORK)::contains)
                && work.ledger.holdersOf(Workload.ELECTION).stream()
                    .noneMatch(it -> it.host == host));
    return Duration.ofNanos(work.cluster.time.nanoTime() - began);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void anElectionAndCameras(long seed) throws IOException {
    String row = "The lead of `billing.py`, or a camera";
    try (WholeCluster cluster = new WholeCluster(seed, THREE_HOSTS)) {
      Workload work = settled(cluster);
      assertThat(restAfter(work, host -> List.copyOf(host.programs).forEach(Program::stop)))
          .isLessThan(readme(row, 1));
      cluster.runFor(ofSeconds(30));
      assertThat(restAfter(work, SimHost::powerOff)).isLessThan(readme(row, 3));
    }
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void anElectionWithVotersAndAShortLease(long seed) throws IOException {
    try (WholeCluster cluster = new WholeCluster(seed, Layout.THREE_VOTERS).start()) {
      Workload work = new Workload(cluster);
      cluster.hosts.forEach(
          host -> WorkerModel.ofElection(work, host, new WorkerModel.Times(5_000, 500)));
      cluster.runFor(cluster.between(20_000, 30_000));
      assertThat(restAfter(work, SimHost::powerOff))
          .isLessThan(readme("The lead of `billing.py`, with voters", 3));
    }
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void theLeadAmongTheDaemons(long seed) throws IOException {
    List<Consumer<SimHost>> faults = List.of(SimHost::stop, SimHost::kill, SimHost::powerOff);
    for (int column = 1; column <= faults.size(); column++) {
      try (WholeCluster cluster = new WholeCluster(seed, THREE_HOSTS)) {
        Workload work = settled(cluster);
        work.takeLongestVacancy();
        faults.get(column - 1).accept(cluster.leader());
        cluster.runFor(ofSeconds(20));
        assertThat(work.takeLongestVacancy())
            .isLessThan(readme("The lead among the daemons", column));
      }
    }
  }
}
