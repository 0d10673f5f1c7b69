package io.ringdaemon.pool;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.proto.PoolRecord;
import io.ringdaemon.proto.PoolRenewal;
import io.ringdaemon.proto.PoolRequest;
import io.ringdaemon.proto.PoolResult;
import io.ringdaemon.proto.PoolResult.Decision;
import io.ringdaemon.proto.PoolWorker;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class ReportedLeadsTest {
  private static final PoolWorker LEADER =
      PoolWorker.newBuilder()
          .setId("c")
          .setIncarnation("i")
          .setNode("own")
          .setLease(15_000)
          .build();
  private static final Pool ELECTION =
      new Pool(
          PoolRecord.newBuilder()
              .setName("billing")
              .addNames(PoolKind.LEAD)
              .setListed(1)
              .addHolders(1)
              .addEpochs(7)
              .addWorkers(LEADER)
              .build());

  private static final PoolRenewal RENEWAL = PoolRenewal.newBuilder().setWorker(LEADER).build();
  private static final PoolRenewal RELEASE =
      RENEWAL.toBuilder().putReleased(PoolKind.LEAD, 7).build();

  private final Set<String> stopped = new HashSet<>();
  private final ReportedLeads leads = new ReportedLeads(10, stopped::contains);

  private Optional<Decision> own(PoolRenewal renewal, long now) {
    return ask(PoolRequest.newBuilder().setRenewal(renewal), now);
  }

  private Optional<Decision> standIn(PoolRenewal renewal, long now) {
    return ask(PoolRequest.newBuilder().setRenewal(renewal).setStandIn(true), now);
  }

  private Optional<Decision> ask(PoolRequest.Builder request, long now) {
    return leads.onRequest(request.build(), ELECTION, now).map(PoolResult::getDecision);
  }

  @Test
  void aReleaseWaitsOnlyForTheLeaseThatTheOwnDaemonHasPassedOn() {
    assertThat(own(RENEWAL, 0)).isEmpty();
    assertThat(own(RENEWAL, 1_000)).isEmpty();
    assertThat(standIn(RENEWAL, 9_000)).isEmpty();

    assertThat(standIn(RELEASE, 16_000)).contains(Decision.WAIT);
    assertThat(standIn(RELEASE, 16_001)).isEmpty();
  }

  @Test
  void aNewIncarnationWaitsTooAndANewLeaderCountsFromItsStart() {
    PoolRenewal again =
        PoolRenewal.newBuilder()
            .setWorker(LEADER.toBuilder().setIncarnation("j"))
            .setPrevious("i")
            .build();
    own(RENEWAL, 0);
    leads.countAnew();

    assertThat(standIn(again, 20_000)).contains(Decision.WAIT);
    assertThat(standIn(again, 35_001)).isEmpty();
  }

  @Test
  void aDaemonThatWakesUpGetsNoLeaseForALeadThatWasGivenUp() {
    own(RENEWAL, 0);
    assertThat(standIn(RELEASE, 20_000)).isEmpty();

    assertThat(own(RENEWAL, 20_001)).contains(Decision.WAIT);
    assertThat(own(RELEASE, 20_002)).isEmpty();
  }

  @Test
  void aLeaveIsKeptUntilTheOwnDaemonHasStopped() {
    PoolRequest.Builder leave = PoolRequest.newBuilder().setLeave(LEADER).setStandIn(true);
    own(RENEWAL, 0);

    assertThat(ask(leave, 1_000)).contains(Decision.DONE);
    assertThat(leads.takeDueLeave(ELECTION, 2_000)).isEmpty();
    stopped.add("own");
    assertThat(leads.takeDueLeave(ELECTION, 3_000)).contains(leave.build());
    assertThat(leads.takeDueLeave(ELECTION, 3_000)).isEmpty();
    assertThat(ask(leave, 3_000)).isEmpty();
  }
}
