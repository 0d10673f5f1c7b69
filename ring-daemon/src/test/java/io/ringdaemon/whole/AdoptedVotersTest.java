package io.ringdaemon.whole;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.assembly.Insides;
import io.ringdaemon.daemon.runtime.RingRuntime;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Hosts that leave out {@code voters}. */
@Tag("slow")
class AdoptedVotersTest {
  private static final String VOTERS = "rings.default.leader_election.voters=";
  private static final String[] WRITTEN = {
    VOTERS + "[192.0.2.1, 192.0.2.2, 192.0.2.3]", "rings.default.leader_election.patience=3"
  };
  private static final String TAKEN = "3 voters, patience 3";
  private static final String NONE = "no voters";

  private final WholeCluster cluster = new WholeCluster(1, new Layout("Four hosts", 4, 0, 1));
  private final SimHost first = cluster.hosts.getFirst();
  private final SimHost last = cluster.hosts.getLast();

  @AfterEach
  void close() {
    cluster.close();
  }

  private static String voters(SimHost host) {
    return host.daemon()
        .flatMap(it -> Insides.ring(it, "default"))
        .flatMap(RingRuntime::vote)
        .map(it -> "%d voters, patience %d".formatted(it.size(), it.patience()))
        .orElse(NONE);
  }

  private List<String> allVoters() {
    return cluster.hosts.stream().map(AdoptedVotersTest::voters).distinct().toList();
  }

  private void restartAll(String... options) {
    cluster.hosts.forEach(SimHost::stop);
    cluster.hosts.forEach(host -> host.configure(options));
    cluster.start();
  }

  @Test
  void hostsThatStartAtOnceTakeTheListOfOneBeforeAnyLeads() {
    first.configure(WRITTEN);
    cluster.hosts.forEach(SimHost::start);
    for (int i = 0; i < 400; i++) {
      cluster.runFor(ofSeconds(1).dividedBy(10));
      assertThat(cluster.leaders()).allMatch(it -> voters(it).equals(TAKEN));
    }

    assertThat(allVoters()).containsExactly(TAKEN);
    assertThat(cluster.isHealthy()).isTrue();
  }

  @Test
  void votersStayUntilTheListIsEmpty() {
    cluster.others(last).forEach(host -> host.configure(WRITTEN));
    cluster.start();

    restartAll();
    assertThat(allVoters()).containsExactly(TAKEN);

    restartAll(VOTERS + "[]");
    assertThat(allVoters()).containsExactly(NONE);

    restartAll();
    assertThat(allVoters()).containsExactly(NONE);
  }

  @Test
  void aHostWithAnEmptyListTakesNone() {
    cluster.others(last).forEach(host -> host.configure(WRITTEN));
    last.configure(VOTERS + "[]");
    cluster.hosts.forEach(SimHost::start);
    cluster.runFor(ofSeconds(30));

    assertThat(voters(last)).isEqualTo(NONE);
  }

  @Test
  void aHostThatHasLedAloneTakesThemWhenItMeetsTheOthers() {
    last.start(last.config(), true);
    cluster.runFor(ofSeconds(15));
    assertThat(cluster.leaders()).containsExactly(last);

    cluster.others(last).forEach(host -> host.configure(WRITTEN));
    cluster.others(last).forEach(SimHost::start);
    cluster.runFor(ofSeconds(30));

    assertThat(allVoters()).containsExactly(TAKEN);
  }

  @Test
  void aNewcomerWithAMistakenListChangesNothing() {
    cluster.others(last).forEach(SimHost::start);
    cluster.runFor(ofSeconds(15));
    last.configure(VOTERS + "[192.0.2.4, 192.0.2.71, 192.0.2.72]");
    last.start();
    cluster.runFor(ofSeconds(20));
    first.stopForRestart();
    first.start();
    cluster.runFor(ofSeconds(20));

    assertThat(Stream.of(first, cluster.leader()).map(AdoptedVotersTest::voters))
        .containsOnly(NONE);
  }
}
