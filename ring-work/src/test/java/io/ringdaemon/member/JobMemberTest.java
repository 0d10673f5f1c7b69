package io.ringdaemon.member;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.job.JobEntry;
import io.ringdaemon.job.JobMember;
import io.ringdaemon.job.JobRules;
import io.ringdaemon.job.JobTable;
import io.ringdaemon.kv.FailingStore;
import io.ringdaemon.kv.SharedStore;
import io.ringdaemon.member.TestMembers.Node;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.proto.Job;
import io.ringdaemon.proto.JobRequest;
import io.ringdaemon.proto.JobRequest.Verb;
import io.ringdaemon.proto.JobResult;
import io.ringdaemon.proto.JobResult.Decision;
import io.ringdaemon.proto.JobRun;
import io.ringdaemon.proto.JobRun.State;
import io.ringdaemon.table.LeaderTable;
import io.ringdaemon.table.NoDisk;
import io.ringdaemon.table.TableStore;
import io.ringdaemon.table.internal.ValueStore;
import io.ringdaemon.time.LeaseTimes;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs go on while they are renewed and end when they aren't, in gossip and in a store. */
@Tag("slow")
class JobMemberTest {
  private final TestMembers all = new TestMembers("a", "b");
  private final Node leader = all.leader();
  private final Node host = all.nodes.get(leader.name.equals("a") ? "b" : "a");
  private final Map<Node, JobMember> jobs = new HashMap<>();
  private final JobRequest.Builder request =
      JobRequest.newBuilder().setName("j").setRun(JobRun.newBuilder().setHolder("h"));

  private void inGossip() {
    for (Node node : all.nodes.values()) {
      Node other = node == leader ? host : leader;
      var key = JobMember.key(node.member);
      node.loop.enter(() -> {
        var self = new NodeLife(node.name, 1);
        jobs.put(
            node, member(node.loop.world(), new TableStore.Gossiped(node.store, node), self, node));
        node.store.watch(
            key,
            table -> other.loop.execute(() -> other.store.cas(key, it -> it.merge(table).value())));
      });
    }
  }

  private static JobMember member(World world, TableStore tables, NodeLife self, Node node) {
    return new JobMember(world, tables, self, node.member, new NoDisk<>(JobTable.EMPTY));
  }

  private FailingStore inStore(SharedStore shared, Node node) {
    var store = new FailingStore(shared.from(node.loop));
    var self = new NodeLife(node.name, 1);
    node.loop.enter(() ->
        jobs.put(
            node,
            member(
                node.loop.world(),
                new TableStore.Values(store, ValueStore.IN_MEMORY),
                self,
                node)));
    return store;
  }

  private CompletableFuture<JobResult> submit(Node node, Verb verb) {
    var answer = new CompletableFuture<JobResult>();
    request.setVerb(verb);
    node.loop.enter(() -> jobs.get(node).submit(request.build(), ofSeconds(60), answer));
    return answer;
  }

  private Decision ask(Node node, Verb verb) {
    CompletableFuture<JobResult> answer = submit(node, verb);
    all.time.runUntil(ofSeconds(10), answer::isDone);
    return answer.join().getDecision();
  }

  private void renewFor(int seconds) {
    for (int i = 0; i < seconds; i++) {
      assertThat(ask(host, Verb.RENEW)).isEqualTo(Decision.GRANTED);
      assertThat(stateAfter(1)).isEqualTo(State.RUNNING);
    }
  }

  private State stateAfter(int seconds) {
    all.time.runFor(ofSeconds(seconds));
    return jobs.get(leader).table().job("j").getRuns(0).getState();
  }

  private void loseRequests(boolean lost) {
    all.arrives = (from, topic) -> !lost || !topic.startsWith("change/");
  }

  @Test
  void aLeaderThatReturnsKeepsARunThatWasRenewedMeanwhile() {
    inGossip();
    request.setEvery(3_600_000);
    ask(host, Verb.BEGIN);
    renewFor(2);
    leader.loop.enter(() -> leader.member.drain(true));
    renewFor(40);
    assertThat(host.leads()).isTrue();
    leader.loop.enter(() -> leader.member.drain(false));
    assertThat(stateAfter(25)).isEqualTo(State.RUNNING);
    assertThat(leader.leads()).isTrue();
    assertThat(stateAfter(15)).isEqualTo(State.LOST);
    assertThat(jobs.get(host).running()).isEmpty();
  }

  @Test
  void aRepeatedRequestToBeginCountsAsARenewal() {
    inGossip();
    request.setEvery(3_600_000);
    for (int i = 0; i < 2; i++) {
      assertThat(ask(host, Verb.BEGIN)).isEqualTo(Decision.GRANTED);
      assertThat(stateAfter(25)).isEqualTo(State.RUNNING);
    }
  }

  /** With four nodes, one gets no copy from the leader. */
  @Test
  void aRunByHandBeginsAtOnceAndItsHostKnowsItWithoutGossip() {
    var four = new TestMembers("a", "b", "c", "d");
    four.leader();
    for (Node node : four.nodes.values()) {
      var self = new NodeLife(node.name, 1);
      var world = node.loop.world();
      node.loop.enter(() ->
          jobs.put(node, member(world, new TableStore.Gossiped(node.store, node), self, node)));
    }
    for (Node node : four.nodes.values()) {
      request.setName(node.name).setEvery(3_600_000).setNow(true);
      four.time.runUntil(ofSeconds(1), submit(node, Verb.BEGIN)::isDone);
      four.time.runFor(ofSeconds(1));
      assertThat(jobs.get(node).table().job(node.name).getIndex()).isPositive();
    }
  }

  @Test
  void aServiceWhoseHolderVanishesEndsAfterItsLeaseAndStopTime() {
    inGossip();
    request.getRunBuilder().setStopTime(15_000);
    ask(host, Verb.BEGIN);
    renewFor(30);
    assertThat(stateAfter(15)).isEqualTo(State.RUNNING);
    assertThat(stateAfter(3)).isEqualTo(State.LOST);
    assertThat(jobs.get(host).running()).isEmpty();
  }

  @Test
  void aServiceGoesOnForTenSecondsAfterTheLastConfirmedRequest() {
    inGossip();
    ask(host, Verb.BEGIN);
    loseRequests(true);
    renewFor(6);
    loseRequests(false);
    renewFor(6);
    leader.loop.freeze(Duration.ofMillis(900));
    assertThat(ask(host, Verb.RENEW)).isEqualTo(Decision.GRANTED);
    stateAfter(1);
    loseRequests(true);
    renewFor(9);
    assertThat(ask(host, Verb.RENEW)).isEqualTo(Decision.REFUSED);
  }

  private void withLease(long millis, long stopTime) {
    request.getRunBuilder().setLease(millis).setKillDelay(stopTime).setStopTime(millis + stopTime);
  }

  private JobRun run() {
    return jobs.get(leader).table().job("j").getRuns(0);
  }

  @Test
  void aLeaseCountsFromBeforeTheLastRequestThatWasConfirmed() {
    inGossip();
    withLease(15_000, 0);
    ask(host, Verb.BEGIN);
    renewFor(3);
    leader.loop.freeze(Duration.ofMillis(900));
    ask(host, Verb.RENEW);
    stateAfter(1);
    loseRequests(true);
    stateAfter(9);
    assertThat(submit(host, Verb.RENEW).join().getLeaseLeft()).isBetween(4_900L, 5_000L);
    stateAfter(5);
    assertThat(ask(host, Verb.RENEW)).isEqualTo(Decision.REFUSED);
  }

  @Test
  void onlyTheLeaderEndsTheLeaseOfAHolderThatIsSilent() {
    inGossip();
    withLease(30_000, 5_000);
    ask(host, Verb.BEGIN);
    stateAfter(6);
    assertThat(run().getSilent()).isTrue();
    renewFor(2);
    assertThat(run().getSilent()).isFalse();
    assertThat(stateAfter(33)).isEqualTo(State.RUNNING);
    assertThat(stateAfter(3)).isEqualTo(State.LOST);
  }

  private void loseAnswers() {
    all.arrives = (from, topic) -> !from.equals(leader.name) || !topic.startsWith("change/");
  }

  @Test
  void aHostThatHearsNoAnswersIsGrantedNothing() {
    inGossip();
    withLease(15_000, 0);
    loseAnswers();

    var _ = submit(host, Verb.BEGIN);
    all.time.runFor(ofSeconds(30));

    assertThat(jobs.get(leader).table().jobs()).isEmpty();
  }

  @Test
  void aHolderThatKeepsAskingAfterItsLeaseNoLongerRenewsIt() {
    inGossip();
    withLease(15_000, 0);
    ask(host, Verb.BEGIN);
    loseAnswers();

    for (int i = 0; i < 32; i++) {
      ask(host, Verb.RENEW);
      stateAfter(1);
    }

    assertThat(run().getState()).isEqualTo(State.LOST);
  }

  @Test
  void aServiceIsUnconfirmedWhileNoLeaderCouldRecordItsEnd() {
    inGossip();
    withLease(15_000, 0);
    ask(host, Verb.BEGIN);
    renewFor(30);
    JobMember here = jobs.get(host);
    assertThat(here.isUnconfirmed(here.table().job("j"))).isFalse();

    all.nodes.values().forEach(node -> node.loop.enter(() -> node.member.drain(true)));

    assertThat(stateAfter(10)).isEqualTo(State.RUNNING);
    assertThat(here.isUnconfirmed(here.table().job("j"))).as("within its lease").isFalse();
    assertThat(stateAfter(15)).isEqualTo(State.RUNNING);
    assertThat(jobs.values()).allMatch(it -> it.isUnconfirmed(it.table().job("j")));

    all.nodes.values().forEach(node -> node.loop.enter(() -> node.member.drain(false)));

    for (int seconds = 0; stateAfter(1) == State.RUNNING; seconds++) {
      assertThat(seconds).isLessThan(60);
      Job job = here.table().job("j");
      assertThat(!JobRules.isRunning(job) || here.isUnconfirmed(job))
          .as("still unconfirmed after %d s with a new leader", seconds)
          .isTrue();
    }
  }

  @Test
  void aServiceThatWasLostGoesToAnotherHostEvenIfItsNamePrefersThisOne() {
    inGossip();
    withLease(5_000, 0);
    List<String> hosts = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      request.getRunBuilder().setHolder("h" + i);
      var answers = List.of(submit(leader, Verb.BEGIN), submit(host, Verb.BEGIN));
      all.time.runUntil(ofSeconds(10), () -> answers.stream().anyMatch(CompletableFuture::isDone));
      answers.forEach(answer -> answer.cancel(false));
      assertThat(stateAfter(7)).isEqualTo(State.LOST);
      hosts.add(run().getNode());
    }

    assertThat(hosts.get(1)).isNotIn(hosts.get(0), hosts.get(2));
  }

  @Test
  void jobsGoOnWhileAllHealthChecksFailButNobodyLeads() {
    inGossip();
    withLease(5_000, 0);
    ask(host, Verb.BEGIN);
    long epoch = leader.member.leadership().orElseThrow().epoch();

    all.nodes.values().forEach(node -> node.loop.enter(() -> node.member.failingCheck("no db")));
    renewFor(30);
    assertThat(all.nodes.values()).noneMatch(Node::leads);
    assertThat(all.nodes.values()).filteredOn(node -> node.member.decides()).hasSize(1);

    all.nodes.values().forEach(node -> node.loop.enter(() -> node.member.failingCheck("")));
    renewFor(30);
    assertThat(all.leader().member.leadership().orElseThrow().epoch()).isGreaterThan(epoch);
  }

  @Test
  void aLeaseOutlastsAHostThatIsDownAlsoWithoutVoters() {
    inGossip();
    withLease(15_000, 0);
    ask(host, Verb.BEGIN);
    host.kill();
    assertThat(stateAfter(14)).isEqualTo(State.RUNNING);
    assertThat(stateAfter(2)).isEqualTo(State.LOST);
  }

  @Test
  void inAStoreAShortLeaseIsRenewedInTimeAndEndsAsSoon() {
    var shared = new SharedStore(all.time);
    inStore(shared, leader);
    inStore(shared, host);
    withLease(5_000, 0);
    ask(host, Verb.BEGIN);
    for (int i = 0; i < 100; i++) {
      assertThat(submit(host, Verb.RENEW).join().getLeaseLeft()).isGreaterThan(3_500);
      all.time.runFor(LeaseTimes.POLL);
    }
    host.kill();
    assertThat(stateAfter(4)).isEqualTo(State.RUNNING);
    assertThat(stateAfter(2)).isEqualTo(State.LOST);
  }

  @Test
  void aPauseReachesTheServiceAndItsEndIsRepeatedUntilItIsRecorded() {
    inGossip();
    ask(host, Verb.BEGIN);
    ask(leader, Verb.PAUSE);
    stateAfter(1);
    renewFor(1);
    assertThat(ask(host, Verb.RENEW)).isEqualTo(Decision.REFUSED);
    loseRequests(true);
    request.getRunBuilder().setState(State.STOPPED);
    var _ = submit(host, Verb.END);
    assertThat(stateAfter(7)).isEqualTo(State.RUNNING);
    loseRequests(false);
    assertThat(stateAfter(4)).isEqualTo(State.STOPPED);
  }

  @Test
  void aGracefulHolderIsToldToStopAndKeepsItsLeaseMeanwhile() {
    inGossip();
    request.setGraceful(true).getRunBuilder().setLease(15_000).setStopTime(15_000);
    ask(host, Verb.BEGIN);
    assertThat(reasonOfRenewal()).isEmpty();

    ask(leader, Verb.PAUSE);
    renewFor(40);
    assertThat(reasonOfRenewal()).isEqualTo("The job is paused.");

    ask(leader, Verb.RESUME);
    host.loop.enter(() -> host.member.drain(true));
    var other = submit(leader, Verb.BEGIN);
    renewFor(40);
    assertThat(reasonOfRenewal()).isEqualTo("This host is drained.");
    assertThat(other).isNotDone();

    loseRequests(true);
    all.time.runFor(ofSeconds(15));
    assertThat(ask(host, Verb.RENEW)).isEqualTo(Decision.REFUSED);
  }

  private String reasonOfRenewal() {
    CompletableFuture<JobResult> answer = submit(host, Verb.RENEW);
    all.time.runUntil(ofSeconds(10), answer::isDone);
    return answer.join().getReason();
  }

  @Test
  void neitherAnEndedRunNorAClientThatHasGoneKeepsAJob() {
    inGossip();
    request.setEvery(3_600_000).setRetry(true);
    ask(host, Verb.BEGIN);
    submit(leader, Verb.BEGIN).cancel(false);
    request.getRunBuilder().setState(State.FAILED);
    ask(host, Verb.END);
    assertThat(stateAfter(5)).isEqualTo(State.FAILED);
    assertThat(jobs.get(host).running()).isEmpty();
  }

  @Test
  void theOwnerIsPreferredInEachTurnAndTheTurnCountsFromTheFirstRequest() {
    inGossip();
    request.setEvery(6_000).getRunBuilder().setState(State.BEGUN);
    Map<Node, Duration> waits = new HashMap<>();
    for (Node node : List.of(host, leader, host, leader)) {
      long due = all.time.now().toEpochMilli();
      request.getRunBuilder().setHolder("h" + due);
      CompletableFuture<JobResult> answer = submit(node, Verb.BEGIN);
      waits.put(node, all.time.runUntil(ofSeconds(3), answer::isDone));
      assertThat(answer.join().getJob().getTurn()).isBetween(due, due + 100);
      all.time.runFor(ofSeconds(6));
    }
    assertThat(waits.values())
        .map(Duration::toSeconds)
        .containsExactlyInAnyOrder(0L, 1L); // a sixth of the period
  }

  /** Other hosts wait for the owner only if it has asked for the last turn. */
  private void runOnceOnTheOwner() {
    request.getRunBuilder().setState(State.BEGUN).setHolder("first");
    assertThat(ask(leader, Verb.BEGIN)).isEqualTo(Decision.GRANTED);
    all.time.runFor(Duration.ofMillis(2 * request.getEvery()));
    request.getRunBuilder().setHolder("second");
  }

  @Test
  void aRequestThatWasGivenUpLongAgoDoesNotDateTheTurn() {
    inGossip();
    request.setEvery(3_600_000);
    runOnceOnTheOwner();
    CompletableFuture<JobResult> givenUp = submit(host, Verb.BEGIN);
    all.time.runFor(ofSeconds(1));
    assertThat(givenUp.cancel(false)).as("it still waited for the owner").isTrue();
    all.time.runFor(ofSeconds(20));
    long due = all.time.now().toEpochMilli();
    ask(host, Verb.BEGIN);
    assertThat(jobs.get(host).table().job("j").getTurn()).isBetween(due, due + 100);
  }

  @Test
  void aRequestThatHasWaitedSinceTheLastTurnDoesNotDateTheNext() {
    inGossip();
    request.setEvery(60_000);
    runOnceOnTheOwner();
    request.setWaited(59_000);
    CompletableFuture<JobResult> givenUp = submit(host, Verb.BEGIN);
    all.time.runFor(ofSeconds(1));
    assertThat(givenUp.cancel(false)).as("it still waited for the owner").isTrue();
    request.setWaited(0).getRunBuilder().setHolder("next");
    assertThat(ask(leader, Verb.BEGIN)).isEqualTo(Decision.GRANTED);
    assertThat(ask(host, Verb.BEGIN)).isEqualTo(Decision.REFUSED);
  }

  @Test
  void aLineThatKeepsBeingSkippedDoesNotKeepTheServiceOfADeadHost() {
    inGossip();
    withLease(15_000, 0);
    ask(host, Verb.BEGIN);
    host.kill();
    request.clearRun().setEvery(1_000);
    for (int i = 0; i < 17; i++) {
      submit(leader, Verb.BEGIN).cancel(false);
      stateAfter(1);
    }
    Job job = jobs.get(leader).table().job("j");
    assertThat(job.getRunsList()).last().extracting(JobRun::getState).isEqualTo(State.LOST);
    assertThat(job.getSkipsList()).isNotEmpty();
  }

  @Test
  void withoutVotersTheServiceOfAHostThatIsDownEndsSoonAfterItsLease() {
    inGossip();
    ask(host, Verb.BEGIN);
    host.kill();
    assertThat(stateAfter(3)).isEqualTo(State.RUNNING);
    assertThat(stateAfter(2)).isEqualTo(State.LOST);
  }

  @Test
  void theNextTurnWaitsForARunThatIsNoLongerRenewed() {
    inGossip();
    request.setEvery(10_000);
    ask(host, Verb.BEGIN);
    host.kill();
    all.time.runFor(ofSeconds(25));
    assertThat(ask(leader, Verb.BEGIN)).isEqualTo(Decision.GRANTED);
  }

  @Test
  void renewalsLeaveNoTimersBehind() {
    inGossip();
    ask(host, Verb.BEGIN);
    renewFor(60);
    int timers = leader.loop.waiting();
    renewFor(60);
    assertThat(leader.loop.waiting()).isLessThan(timers + 30);
  }

  @Test
  void inAStoreARunThatIsRenewedWhileTheLeaderEndsItGoesOn() {
    var shared = new SharedStore(all.time);
    inStore(shared, leader);
    inStore(shared, host);
    request.setEvery(3_600_000);
    ask(host, Verb.BEGIN);
    all.time.runFor(Duration.ofMillis(29_500));
    shared.way(ofSeconds(1)); // the renewal is stored half a second after the timeout
    ask(host, Verb.RENEW);
    assertThat(stateAfter(5)).isEqualTo(State.RUNNING);
  }

  @Test
  void inAStoreTheLeaderSeesRenewalsAndEndsALostRunOnceItCanWrite() {
    var shared = new SharedStore(all.time);
    FailingStore store = inStore(shared, leader);
    inStore(shared, host);
    ask(host, Verb.BEGIN);
    renewFor(30);
    host.kill();
    assertThat(stateAfter(8)).isEqualTo(State.RUNNING);
    store.fails = true;
    assertThat(stateAfter(10)).isEqualTo(State.RUNNING);
    store.fails = false;
    assertThat(stateAfter(1)).isEqualTo(State.LOST);
  }

  @Test
  void aSlowStoreGetsOneWriteAtATimeAndNoneAfterAStop() {
    var shared = new SharedStore(all.time);
    FailingStore store = inStore(shared, leader);
    request.setEvery(3_600_000);
    ask(leader, Verb.BEGIN);
    shared.way(ofSeconds(10));
    int timers = leader.loop.waiting();
    assertThat(stateAfter(50)).isEqualTo(State.LOST);
    assertThat(leader.loop.waiting()).as("answers on their way").isLessThan(timers + 15);

    shared.way(Duration.ZERO);
    request.setName("k");
    ask(leader, Verb.BEGIN);
    leader.loop.enter(jobs.get(leader)::stop);
    all.time.runFor(ofSeconds(60));
    JobTable stored = store.get(JobMember.key(leader.member));
    assertThat(stored.job("k").getRuns(0).getState()).isEqualTo(State.RUNNING);
  }

  /** A caller may send no due time. */
  @Test
  void inAStoreATurnWithoutADueTimeIsMeasuredFromItsStart() {
    var shared = new SharedStore(all.time);
    inStore(shared, leader);
    inStore(shared, host);
    long first = all.time.now().toEpochMilli();
    request.setEvery(60_000).setPolling(true).getRunBuilder().setState(State.BEGUN);
    all.time.runFor(ofSeconds(40));
    assertThat(beginAt(host, first)).isEqualTo(Decision.GRANTED);
    all.time.runFor(ofSeconds(20));
    assertThat(beginAt(host, first + 60_000)).isEqualTo(Decision.GRANTED);
    all.time.runFor(ofSeconds(60));
    assertThat(beginAt(leader, 0)).isEqualTo(Decision.GRANTED);
    assertThat(beginAt(host, first + 120_000)).isEqualTo(Decision.REFUSED);
    all.time.runFor(ofSeconds(60));
    assertThat(beginAt(host, first + 180_000)).isEqualTo(Decision.GRANTED);
  }

  private Decision beginAt(Node node, long due) {
    request.getRunBuilder().setHolder("h" + due).setDue(due).setNext(due == 0 ? 0 : due + 60_000);
    return ask(node, Verb.BEGIN);
  }

  @Test
  void inAStoreANewLeaderCountsFromTheLastRenewal() {
    var shared = new SharedStore(all.time);
    FailingStore store = inStore(shared, leader);
    inStore(shared, host);
    request.setEvery(3_600_000);
    ask(leader, Verb.BEGIN);
    store.fails = true;
    all.time.runFor(ofSeconds(20));
    leader.kill();
    for (State state : List.of(State.RUNNING, State.LOST)) { // after 27 s and 34 s
      all.time.runFor(ofSeconds(7));
      assertThat(jobs.get(host).table().job("j").getRuns(0).getState()).isEqualTo(state);
    }
  }

  /** Job "jN" was removed N seconds ago. Merges halves, because adding each entry is slow. */
  private JobTable tombstones(int first, int last) {
    if (first < last) {
      int middle = (first + last) / 2;
      return tombstones(first, middle).merge(tombstones(middle + 1, last)).value();
    }
    JobEntry job = new JobEntry(Job.newBuilder().setName("j" + first).build());
    return JobTable.EMPTY.with(job.tombstone(all.time.now().getEpochSecond() - first));
  }

  @Test
  void theLeaderDropsTheOldestTombstonesAboveTheLimit() {
    inGossip();
    JobTable removed = tombstones(0, LeaderTable.MAX_TOMBSTONES);
    leader.loop.enter(() -> leader.store.cas(JobMember.key(leader.member), empty -> removed));
    all.time.runFor(ofSeconds(2));

    request.setName("j0");
    var newest = submit(leader, Verb.PAUSE);
    request.setName("j" + LeaderTable.MAX_TOMBSTONES);
    var oldest = submit(leader, Verb.PAUSE);
    all.time.runUntil(ofSeconds(10), () -> newest.isDone() && oldest.isDone());

    assertThat(newest.join().getJob().getIndex()).isPositive();
    assertThat(oldest.join().getJob().getIndex()).as("as if it never existed").isZero();
    assertThat(ask(leader, Verb.BEGIN)).as("tombstones leave room").isEqualTo(Decision.GRANTED);
  }
}
