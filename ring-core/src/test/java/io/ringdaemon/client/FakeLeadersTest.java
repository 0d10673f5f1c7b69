package io.ringdaemon.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The fakes for elections. Those of a fake ring are the real candidates. */
class FakeLeadersTest {
  private final BlockingQueue<String> events = new LinkedBlockingQueue<>();

  private String next() throws InterruptedException {
    return events.poll(1, TimeUnit.MINUTES);
  }

  private LeaderTask task(String name) {
    return term -> {
      events.add(name + " starts");
      try {
        new CountDownLatch(1).await();
      } finally {
        events.add(name + " ends");
      }
    };
  }

  @Test
  void eachFakeSaysThatItIsOne() {
    try (CapturedLog log = new CapturedLog()) {
      new FakeRing().close();
      new FakeElection(task("a")).close();
      new FakePool(item -> {}).close();
      assertThat(new FakeJobs().runs()).isEmpty();
      assertThat(log.count("is a fake")).isEqualTo(4);
      assertThat(log.count("each instance of this program leads")).isEqualTo(2);
    }
  }

  @Test
  void aFakeElectionInterruptsItsTaskAndThrowsItsFailure() throws Exception {
    try (FakeElection election = new FakeElection(task("a"))) {
      Term term = election.elect();
      assertThat(next()).isEqualTo("a starts");
      election.depose();
      assertThat(term.held()).isFalse();
      assertThat(events).containsExactly("a ends");
      assertThat(election.elect().epoch()).isGreaterThan(term.epoch());
    }
    LeaderTask broken =
        term -> {
          term.await(Signal.FOREVER);
          throw new IOException("broken");
        };
    try (FakeElection election = new FakeElection(broken)) {
      election.elect();
      assertThatThrownBy(election::depose).hasRootCauseMessage("broken");
    }
  }

  @Test
  @Tag("slow")
  void aTaskThatIsInterruptedWhileItWaitsForAnotherThreadKeepsItsTermForTheStopTime()
      throws Exception {
    var step = new CompletableFuture<Void>();
    try (FakeRing ring = new FakeRing()) {
      Registration me = ring.registration("a").register();
      me.ready();
      Candidate candidate =
          me.lead(term -> {
            events.add("starts");
            step.get();
          });
      assertThat(next()).isEqualTo("starts");
      long began = System.nanoTime();
      candidate.close();
      assertThat(Duration.ofNanos(System.nanoTime() - began))
          .isGreaterThan(Duration.ofMillis(1900));
    }
  }

  @Test
  void onlyAnActiveInstanceLeadsAndItsTermEndsBeforeItLeaves() throws Exception {
    try (FakeRing ring = new FakeRing()) {
      Registration joining = ring.registration("a").register();
      joining.lead(task("a"));
      Registration active = ring.registration("b").register();
      active.ready();
      Candidate candidate = active.lead(task("b"));
      assertThat(next()).isEqualTo("b starts");
      assertThat(joining.ring().leader()).contains(new Leader("b", candidate.epoch()));
      assertThatThrownBy(active::lead).hasMessageContaining("is a candidate already");

      joining.ready();
      active.leave();
      assertThat(events.poll()).isEqualTo("b ends");
      assertThat(next()).isEqualTo("a starts");
    }
    assertThat(next()).isEqualTo("a ends");
  }

  @Test
  void aRenewalThatArrivesAfterItsCandidateHasLeftGetsNoLead() throws Exception {
    FakeElectionApi election = new FakeElectionApi(() -> {});
    String renewal = "{\"incarnation\": \"i\", \"instance\": \"b\", \"released\": {}}";
    election.call("POST", "/candidates/b", renewal, Signal.FOREVER);
    assertThat(election.leader()).isPresent();

    election.call("DELETE", "/candidates/b?incarnation=i", "", Signal.FOREVER);
    election.call("POST", "/candidates/b", renewal, Signal.FOREVER);

    assertThat(election.leader()).isEmpty();
  }

  @Test
  void theLeaseOfADaemonSaysWhyARingOfApplicationsNeverGrantsIt() throws Exception {
    try (FakeRing ring = new FakeRing();
        LeaderLease lease = ring.client().lead()) {
      assertThat(lease.problem().orElseThrow()).contains("Registration.lead");
    }
  }
}
