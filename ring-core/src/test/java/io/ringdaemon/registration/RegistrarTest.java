package io.ringdaemon.registration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringdaemon.change.Change;
import io.ringdaemon.kv.InMemoryKvStore;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.member.ApplicationRing;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.InstanceState;
import io.ringdaemon.model.Registrant;
import io.ringdaemon.model.RingDesc;
import io.ringdaemon.model.Spread;
import io.ringdaemon.node.Liveness;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.registration.RegistrationRefusedException.Reason;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.ring.RingOptions;
import io.ringdaemon.time.VirtualTime;
import io.ringdaemon.token.Tokens;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The rules of one daemon. Those between daemons are in the simulation's RegistrationStories. */
final class RegistrarTest {
  private static final Duration SECOND = Duration.ofSeconds(1);
  private static final Duration TTL = Duration.ofSeconds(10);

  private final VirtualTime time = new VirtualTime(1);
  private final VirtualTime.Node loop = time.node();
  private final KvStore store = new InMemoryKvStore(loop.world());
  private final Map<String, ApplicationRing> rings = new HashMap<>();
  private Registrar registrar = start(1);

  private Registrar start(long life) {
    return start(life, 16 << 20);
  }

  private Registrar start(long life, long maxBytes) {
    NodeLife self = new NodeLife("host", life);
    Liveness liveness =
        new Liveness() {
          @Override
          public Report of(NodeLife node) {
            return new Report(node.equals(self) ? State.ALIVE : State.DEAD, Instant.EPOCH);
          }

          @Override
          public boolean replacesHeartbeats() {
            return true;
          }
        };
    var started = new Registrar(loop.world(), self, store, liveness, maxBytes, (ring, event) -> {});
    started.listen(ring -> rings.put(ring.ring().name(), ring));
    loop.enter(started::onClusterKnown);
    return started;
  }

  private static RegistrationRequest request(
      String ring,
      String id,
      String incarnation,
      InstanceState state,
      int replicas,
      Spread spread) {
    var process = new Registrant(incarnation, 0, "", 1, replicas, spread, Map.of(), false);
    return new RegistrationRequest(ring, id, state, "10.0.0.1:1", process, "", TTL);
  }

  private static RegistrationRequest request(String id, String incarnation, InstanceState state) {
    return request("cache", id, incarnation, state, 1, Spread.HOSTS);
  }

  private static RegistrationRequest request(String id, String incarnation) {
    return request(id, incarnation, InstanceState.ACTIVE);
  }

  private CompletableFuture<Confirmation> put(RegistrationRequest request, Duration wait) {
    List<CompletableFuture<Confirmation>> answer = new ArrayList<>();
    loop.enter(() -> answer.add(registrar.put(request, wait)));
    return answer.get(0);
  }

  private Confirmation put(RegistrationRequest request) {
    return put(request, Duration.ZERO).getNow(null);
  }

  private Ring view() {
    return rings.get("cache").ring();
  }

  private String status(String id) {
    return view().instance(id).map(one -> one.health().status()).orElse("absent");
  }

  private void assertRefused(Reason reason, ThrowingCallable request) {
    assertThatThrownBy(request)
        .isInstanceOfSatisfying(
            RegistrationRefusedException.class, it -> assertThat(it.reason()).isEqualTo(reason));
  }

  @Test
  void anIdHasTheSameTokensAfterAnyRestartButNoneAreGossiped() {
    put(request("w", "a"));
    Tokens tokens = view().instance("w").orElseThrow().owned();
    loop.enter(() -> registrar.delete("cache", "w", "a"));
    put(request("w", "b"));

    assertThat(tokens.size()).isEqualTo(512);
    assertThat(view().instance("w").orElseThrow().owned()).isEqualTo(tokens);
    assertThat(rings.get("cache").value().instance("w").orElseThrow().tokens().size()).isZero();
  }

  @Test
  void aRenewalWritesNothingAndWaitsAThirdOfTheTtlAtMost() {
    assertThat(put(request("w", "a"), TTL)).isDone();
    RingDesc before = rings.get("cache").value();

    CompletableFuture<Confirmation> renewal = put(request("w", "a"), TTL);
    time.runFor(Duration.ofSeconds(3));
    assertThat(renewal).isNotDone();
    time.runFor(SECOND);

    assertThat(renewal.getNow(null).validFor()).isEqualTo(TTL);
    assertThat(rings.get("cache").value()).isEqualTo(before);
  }

  @Test
  void aRingWhoseProcessesHaveAllDiedKeepsTheLastUntilAnotherRegisters() {
    put(request("x", "a"));
    time.runFor(TTL);
    put(request("w", "a"));
    time.runFor(Duration.ofHours(3));
    assertThat(List.of(status("x"), status("w"))).containsExactly("absent", "failing");
    assertThat(registrar.unfinishedHandovers()).isEmpty();

    put(request("new", "a"));
    time.runFor(Duration.ofSeconds(7));
    assertThat(status("w")).isEqualTo("absent");
  }

  @Test
  void anOrderlyEndLeavesNothing() {
    put(request("crashed", "a"));
    time.runFor(TTL.plus(SECOND));
    put(request("w", "a"));
    loop.enter(() -> registrar.delete("cache", "w", "a"));
    assertThat(view().instances()).isEmpty();

    put(request("killed-while-leaving", "a", InstanceState.LEAVING));
    time.runFor(Duration.ofMinutes(2));
    assertThat(view().instances()).isEmpty();
  }

  @Test
  @Tag("slow")
  void ringsWithoutAProcessKeepNoNameOutAndTheOldestGiveWay() {
    for (int number = 0; number < 250; number++) {
      put(request("r" + number, "w", "a", InstanceState.ACTIVE, 1, Spread.HOSTS));
      time.runFor(number % 150 == 149 ? TTL.plus(SECOND) : Duration.ZERO);
    }
    time.runFor(Duration.ofMinutes(3));

    assertThat(rings.values())
        .filteredOn(it -> it.ring().instanceCount() > 0)
        .hasSize(100)
        .contains(rings.get("r150"), rings.get("r249"));
  }

  @Test
  void aSilentProcessFailsAfterItsTtlAndIsRemovedAMinuteLater() {
    put(lasting("other"));
    put(request("w", "a"));
    time.runFor(Duration.ofMillis(9_900));
    assertThat(status("w")).isEqualTo("healthy");
    assertRefused(Reason.ID_TAKEN, () -> put(request("w", "b")));

    time.runFor(SECOND);
    assertThat(status("w")).isEqualTo("failing");
    time.runFor(Duration.ofMinutes(1));
    assertThat(status("w")).isEqualTo("absent");
  }

  @Test
  void anAbortedRenewalCountsOnlyIfItIsNotRepeatedWithinASecond() {
    put(request("w", "a"));
    put(request("w", "a"), TTL).cancel(false);
    time.runFor(Duration.ofMillis(900));
    CompletableFuture<Confirmation> repeated = put(request("w", "a"), TTL);
    time.runFor(Duration.ofSeconds(2));
    assertThat(status("w")).isEqualTo("healthy");

    repeated.cancel(false);
    time.runFor(Duration.ofMillis(1_100));
    assertThat(status("w")).isEqualTo("failing");
    put(request("w", "b"));
    assertThat(view().instance("w").orElseThrow().incarnation()).isEqualTo("b");
    time.runFor(Duration.ofSeconds(5));
    assertThat(status("w")).isEqualTo("healthy");
  }

  @Test
  void lateRequestsUndoNeitherAStateNorTheEnd() {
    put(request("w", "a", InstanceState.LEAVING));
    assertThat(put(request("w", "a", InstanceState.JOINING)).registration().state())
        .isEqualTo(InstanceState.LEAVING);

    assertRefused(Reason.ID_TAKEN, () -> loop.enter(() -> registrar.delete("cache", "w", "b")));
    loop.enter(() -> registrar.delete("cache", "w", "a"));
    assertRefused(Reason.ID_TAKEN, () -> put(request("w", "a")));
    assertThat(status("w")).isEqualTo("absent");
  }

  @Test
  void theMostReplicasAndTheWidestSpreadCount() {
    put(request("cache", "old", "a", InstanceState.ACTIVE, 3, Spread.ANYWHERE));
    put(request("cache", "new", "a", InstanceState.ACTIVE, 2, Spread.ZONES));
    assertThat(view().options()).isEqualTo(RingOptions.ofApplications("cache", 3, Spread.ZONES));
    assertThat(view().liveOwners(0)).as("a host without a zone is one zone").hasSize(1);

    loop.enter(() -> registrar.delete("cache", "new", "a"));
    put(request("cache", "other", "a", InstanceState.ACTIVE, 1, Spread.ANYWHERE));
    assertThat(view().liveOwners(0)).hasSize(2);
  }

  @Test
  void aDrainMakesRegistrationsFailButKeepsTheirIds() {
    put(request("w", "a"));
    loop.enter(() -> registrar.drain(true));
    put(request("later", "a"));
    assertThat(view().instances()).allMatch(one -> one.health().drained());
    assertRefused(Reason.ID_TAKEN, () -> put(request("w", "b")));

    loop.enter(() -> registrar.drain(false));
    assertThat(view().instances()).allMatch(one -> one.health().well());
  }

  @Test
  void operatorsChangeTheRingByTheVersionThatTheySee() {
    put(request("w", "a"));
    List<String> seen = List.of(view().version());
    loop.enter(() -> rings.get("cache").change(new Change.SetReadOnly("w", true), "", seen, "me"));
    put(request("w", "a", InstanceState.LEAVING));
    time.runFor(SECOND);

    assertThat(view().instance("w").orElseThrow().desc().readOnly().on()).isTrue();
    assertThat(rings.get("cache").value().instance("w").orElseThrow().tokens().size()).isZero();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 30})
  void theLastAnswerOfADaemonHoldsForItsGrace(int seconds) {
    put(request("w", "a"));
    CompletableFuture<Confirmation> waiting = put(request("w", "a"), TTL);

    loop.enter(() -> registrar.depart(Duration.ofSeconds(seconds)));

    assertThat(waiting.getNow(null).validFor()).isEqualTo(Duration.ofSeconds(seconds));
    assertRefused(Reason.UNAVAILABLE, () -> put(request("new", "a")));
  }

  @Test
  void aDaemonRemovesEntriesOfItsEarlierLifeThatNobodyRenews() {
    put(request("gone", "a"));
    RegistrationRequest returning = put(request("back", "a")).registration();
    loop.enter(registrar::stop);

    registrar = start(2);
    for (int i = 0; i < 16; i++) {
      assertThat(put(returning).registration()).isEqualTo(returning);
      time.runFor(Duration.ofSeconds(5));
    }

    assertThat(status("gone")).isEqualTo("absent");
    assertThat(status("back")).isEqualTo("healthy");
  }

  @Test
  void anEntryThatAnotherNodeBringsBackIsRemovedAgain() {
    put(request("w", "a"));
    InstanceDesc old = rings.get("cache").value().instance("w").orElseThrow();
    loop.enter(() -> registrar.delete("cache", "w", "a"));

    loop.enter(() -> rings.get("cache").write(old));
    time.runFor(SECOND);

    assertThat(status("w")).isEqualTo("absent");
  }

  @Test
  @Tag("slow")
  void beyondALimitOnlyNewRegistrationsAreRefused() {
    for (int i = 0; i < Registrar.MAX_RINGS; i++) {
      put(request("ring-" + i, "w", "a", InstanceState.ACTIVE, 1, Spread.HOSTS));
    }
    assertRefused(Reason.TOO_MANY, () -> put(request("w", "a")));
    assertThat(rings).doesNotContainKey("cache");
    loop.enter(() -> registrar.delete("ring-0", "w", "a"));

    for (int i = Registrar.MAX_RINGS - 1; i < Registrar.MAX_REGISTRATIONS; i++) {
      put(request("w-" + i, "a"));
    }
    assertRefused(Reason.TOO_MANY, () -> put(request("one-more", "a")));
    time.runFor(SECOND);
    assertThat(put(request("w-200", "a", InstanceState.LEAVING))).isNotNull();

    put(request("w-300", "a"), SECOND).cancel(false);
    time.runFor(SECOND.multipliedBy(2));
    put(request("one-more", "a"));
    time.runFor(SECOND);
    assertThat(status("w-300")).as("it has expired, and made room").isEqualTo("absent");
    assertRefused(Reason.TOO_MANY, () -> put(request("two-more", "a")));
  }

  @Test
  @Tag("slow")
  void aHostWith250ProcessesCanStartAllNewOnesBeforeItStopsTheOldOnes() {
    for (int i = 0; i < 250; i++) {
      put(request("old-" + i, "a"));
      put(request("new-" + i, "a"));
    }
    time.runFor(SECOND);
    assertThat(view().instanceCount()).isEqualTo(500);
  }

  /** Each view copies all tokens, so their sum is the cost. A process is replaced every 2 ms. */
  private long tokensCopiedInADeployOf(String ring, int pods) {
    for (int i = 0; i < pods; i++) {
      put(request(ring, "old-" + i, "a", InstanceState.ACTIVE, 1, Spread.HOSTS));
    }
    time.runFor(SECOND);
    long[] copied = {0};
    rings.get(ring).listen(() -> copied[0] += rings.get(ring).ring().tokenCount());
    for (int i = 0; i < pods; i++) {
      String old = "old-" + i;
      put(request(ring, "new-" + i, "a", InstanceState.ACTIVE, 1, Spread.HOSTS));
      loop.enter(() -> registrar.delete(ring, old, "a"));
      time.runFor(Duration.ofMillis(2));
    }
    time.runFor(SECOND);
    assertThat(rings.get(ring).ring().instances())
        .hasSize(pods)
        .allMatch(one -> one.id().startsWith("new-"));
    return copied[0];
  }

  @Test
  @Tag("slow")
  void theCostOfADeployGrowsNoFasterThanTheRing() {
    long small = tokensCopiedInADeployOf("small", 150);
    assertThat(tokensCopiedInADeployOf("large", 600)).isLessThan(5 * small);
  }

  @Test
  void aLargeRingShowsAChangeBeforeItIsConfirmed() {
    for (int i = 0; i < 150; i++) {
      put(request("w-" + i, "a"));
    }
    CompletableFuture<String> whenConfirmed =
        put(request("last", "a"), Duration.ZERO).thenApply(confirmation -> status("last"));
    assertThat(whenConfirmed).isNotDone();

    time.runFor(Duration.ofMillis(20));
    assertThat(whenConfirmed).isCompletedWithValue("healthy");
  }

  @Test
  void aSmallRingThatChangesVeryOftenShowsSeveralChangesInOneView() {
    for (int i = 0; i < 19; i++) {
      assertThat(put(request("w-" + i, "a"), Duration.ZERO)).isCompleted();
    }
    long views = rings.get("cache").index();

    for (int i = 19; i < 60; i++) {
      var _ = put(request("w-" + i, "a"), Duration.ZERO);
    }
    loop.enter(() -> registrar.delete("cache", "w-0", "a"));
    CompletionStage<Void> shown = registrar.shown("cache");
    assertThat(shown).isNotDone();
    time.runFor(Duration.ofMillis(10));

    assertThat(shown).isCompleted();
    assertThat(rings.get("cache").ring().instances()).hasSize(59);
    assertThat(rings.get("cache").index() - views).isBetween(1L, 2L);
  }

  private static String pod(int deploy, int number) {
    return "pod-%02d-%02d".formatted(deploy, number);
  }

  /** It needs no renewal within a test. */
  private static RegistrationRequest lasting(String id) {
    Registrant process = request(id, "a").process();
    return new RegistrationRequest(
        "cache", id, InstanceState.ACTIVE, "10.0.0.1:1", process, "", Duration.ofMinutes(10));
  }

  /** Restarts the daemon with memory for so many pods and no more. */
  private void restartWithRoomFor(int pods) {
    put(request(pod(0, 0), "a"));
    long ofOne = rings.get("cache").value().memory();
    loop.enter(registrar::stop);
    registrar = start(2, pods * ofOne + ofOne / 2);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Tag("slow")
  void departedIdsNeverMakeADeployFail(boolean killed) {
    int pods = 10;
    restartWithRoomFor(pods + 1);
    for (int deploy = 0; deploy <= 10; deploy++) {
      for (int number = 0; number < pods; number++) {
        put(lasting(pod(deploy, number)));
        if (deploy == 0) {
          continue;
        }
        String old = pod(deploy - 1, number);
        if (killed) {
          put(lasting(old), SECOND).cancel(false);
        } else {
          loop.enter(() -> registrar.delete("cache", old, "a"));
        }
        time.runFor(SECOND.multipliedBy(2));
      }
    }
    put(request(pod(11, 0), "a"));

    assertThat(view().instances()).hasSize(pods + 1).allMatch(one -> one.health().healthy());
    assertRefused(Reason.TOO_MANY, () -> put(request(pod(11, 1), "a")));
  }

  @Test
  void expiredEntriesMakeRoomBeforeThoseOfANodeThatIsDown() {
    restartWithRoomFor(2); // the first pod's entry names the earlier life, which is down
    put(request(pod(0, 1), "a"));
    put(request(pod(0, 1), "a"), SECOND).cancel(false);
    time.runFor(SECOND.multipliedBy(2));

    put(request(pod(1, 0), "a"));
    assertThat(status(pod(0, 1))).isEqualTo("absent");
    assertThat(status(pod(0, 0))).isNotEqualTo("absent");

    put(request(pod(1, 1), "a"));
    assertThat(status(pod(0, 0))).isEqualTo("absent");
  }

  /** The first request of a process that shares the instance "w". */
  private static RegistrationRequest worker(String name, InstanceState state) {
    return worker(name, state, "10.0.0.1:1", Map.of());
  }

  private static RegistrationRequest worker(
      String name, InstanceState state, String address, Map<String, String> labels) {
    var process = new Registrant("of-" + name, 0, "", 1, 1, Spread.HOSTS, labels, false);
    return new RegistrationRequest("cache", "w", state, address, process, "", TTL, name);
  }

  /** Registers, and returns the request for renewals. */
  private RegistrationRequest join(String name, InstanceState state) {
    return put(worker(name, state)).registration();
  }

  private void leave(RegistrationRequest worker) {
    loop.enter(
        () -> registrar.delete("cache", "w", worker.process().incarnation(), worker.sharedAs()));
  }

  private InstanceDesc entry() {
    return rings.get("cache").value().instance("w").orElseThrow();
  }

  @Test
  void sharingProcessesAreOneInstanceInTheBestOfTheirStates() {
    RegistrationRequest first = join("a", InstanceState.JOINING);
    RegistrationRequest second = join("b", InstanceState.ACTIVE);
    assertThat(second.process()).isEqualTo(first.process());
    assertThat(entry().state()).isEqualTo(InstanceState.ACTIVE);
    assertThat(put(first).registration().state()).isEqualTo(InstanceState.JOINING);

    join("b", InstanceState.LEAVING);
    assertThat(put(second).registration().state())
        .as("a late request")
        .isEqualTo(InstanceState.LEAVING);
    assertThat(entry().state()).isEqualTo(InstanceState.JOINING);
    leave(first);
    assertThat(entry().state()).isEqualTo(InstanceState.LEAVING);
    assertRefused(Reason.ID_TAKEN, () -> put(first));
    leave(first);
    assertThat(status("w")).isEqualTo("healthy");
    leave(second);
    assertThat(status("w")).isEqualTo("absent");
  }

  @Test
  void aKilledWorkerDisturbsNoOtherAndTheLastOneExpiresTheInstance() {
    RegistrationRequest killed = join("a", InstanceState.ACTIVE);
    RegistrationRequest survivor = join("b", InstanceState.ACTIVE);
    InstanceDesc before = entry();

    CompletableFuture<Confirmation> waiting = put(survivor, TTL);
    put(killed, TTL).cancel(false);
    time.runFor(Duration.ofSeconds(2));
    assertThat(waiting).isNotDone();
    assertThat(entry()).isEqualTo(before);

    time.runFor(TTL);
    assertThat(status("w")).isEqualTo("failing");
    assertThat(join("c", InstanceState.ACTIVE).process().incarnation()).isEqualTo("of-c");
    assertThat(put(survivor).registration().process().incarnation())
        .as("it was only frozen")
        .isEqualTo("of-c");
  }

  @Test
  void aReloadReplacesAllWorkersWhileTheInstanceStaysActive() {
    List<RegistrationRequest> old =
        List.of(join("a", InstanceState.ACTIVE), join("b", InstanceState.ACTIVE));
    InstanceDesc before = entry();
    Map<String, String> labels = Map.of("version", "2");

    put(worker("c", InstanceState.JOINING, "10.0.0.1:1", labels));
    assertThat(entry()).isEqualTo(before);
    put(worker("c", InstanceState.ACTIVE, "10.0.0.1:1", labels));
    InstanceDesc reloaded = entry();
    for (RegistrationRequest one : old) {
      put(one);
      join(one.sharedAs(), InstanceState.LEAVING);
      leave(one);
    }

    assertThat(entry()).isEqualTo(reloaded);
    assertThat(entry().registrant().orElseThrow())
        .extracting(Registrant::incarnation, Registrant::labels)
        .containsExactly("of-a", labels);
  }

  @Test
  void theFirstWorkerToReturnAfterARestartDoesNotSpeakForTheOthers() {
    RegistrationRequest active = join("a", InstanceState.ACTIVE);
    RegistrationRequest leaving = join("b", InstanceState.LEAVING);
    loop.enter(registrar::stop);
    registrar = start(2);

    assertRefused(Reason.UNAVAILABLE, () -> leave(leaving));
    assertThat(put(leaving).registration()).isEqualTo(leaving);
    assertThat(entry().state()).isEqualTo(InstanceState.ACTIVE);
    assertRefused(Reason.UNAVAILABLE, () -> leave(leaving));
    assertThat(put(active).registration()).isEqualTo(active);
    leave(leaving);
    assertThat(join("new", InstanceState.JOINING).process()).isEqualTo(active.process());

    time.runFor(Duration.ofSeconds(5));
    assertThat(status("w")).isEqualTo("healthy");
    assertThat(entry().state()).isEqualTo(InstanceState.ACTIVE);
  }

  @Test
  void aWorkerThatDoesNotReturnAfterARestartStopsCounting() {
    join("a", InstanceState.ACTIVE);
    RegistrationRequest joining = join("b", InstanceState.JOINING);
    loop.enter(registrar::stop);
    registrar = start(2);

    assertThat(put(joining).registration().state()).isEqualTo(InstanceState.JOINING);
    time.runFor(Duration.ofSeconds(4));

    assertThat(entry().state()).isEqualTo(InstanceState.JOINING);
    leave(joining);
    assertThat(status("w")).isEqualTo("absent");
  }

  @Test
  void onlySharingProcessesWithOneAddressShareAnId() {
    RegistrationRequest worker = join("a", InstanceState.ACTIVE);
    assertThatThrownBy(() -> put(request("w", "rival"))).hasMessageContaining("that share it");
    assertRefused(Reason.ID_TAKEN, () -> put(request("w", "of-a")));
    assertRefused(Reason.ID_TAKEN, () -> loop.enter(() -> registrar.delete("cache", "w", "of-a")));
    assertRefused(
        Reason.ID_TAKEN, () -> put(worker("b", InstanceState.ACTIVE, "10.0.0.1:2", Map.of())));
    leave(worker);

    put(request("w", "of-c"));
    assertThatThrownBy(() -> join("c", InstanceState.ACTIVE))
        .hasMessageContaining("doesn't share it");
    time.runFor(TTL.plus(SECOND));
    join("d", InstanceState.ACTIVE);
    assertRefused(Reason.ID_TAKEN, () -> put(request("w", "of-c")));
  }

  @Test
  void beyondTheLimitOfProcessesOnlyNewWorkersAreRefused() {
    for (int i = 0; i < Registrar.MAX_PROCESSES; i++) {
      join("p" + i, InstanceState.ACTIVE);
    }
    assertRefused(Reason.TOO_MANY, () -> join("one-more", InstanceState.ACTIVE));

    leave(join("p0", InstanceState.LEAVING));
    assertThat(join("one-more", InstanceState.ACTIVE).process().incarnation()).isEqualTo("of-p0");
  }

  private void report(String id, HandoverProgress progress) {
    put(request(id, "a"));
    loop.enter(() -> registrar.onHandover(request(id, "a"), progress));
  }

  @Test
  void aDrainWaitsForEachProcessThatMayHaveData() {
    put(request("older", "a"));
    report("plain", HandoverProgress.NONE);
    report("cache", HandoverProgress.PENDING);
    loop.enter(() -> registrar.drain(true));
    assertThat(registrar.unfinishedHandovers())
        .containsExactly(
            new UnfinishedHandover("cache", "older", HandoverProgress.UNKNOWN, false),
            new UnfinishedHandover("cache", "cache", HandoverProgress.PENDING, false));

    report("cache", HandoverProgress.DONE);
    report("cache", HandoverProgress.PENDING); // after a change of the ring elsewhere
    time.runFor(TTL.plus(SECOND));
    assertThat(registrar.unfinishedHandovers())
        .containsExactly(new UnfinishedHandover("cache", "older", HandoverProgress.UNKNOWN, true));

    loop.enter(() -> registrar.delete("cache", "older", "a"));
    assertThat(registrar.unfinishedHandovers()).isEmpty();
  }

  @Test
  void aHandoverCountsOnlyForTheDrainDuringWhichItWasReported() {
    loop.enter(() -> registrar.drain(true));
    report("w", HandoverProgress.DONE);
    loop.enter(() -> registrar.drain(true));
    assertThat(registrar.unfinishedHandovers()).as("the same drain").isEmpty();

    loop.enter(() -> registrar.drain(false));
    loop.enter(() -> registrar.drain(true));
    assertThat(registrar.unfinishedHandovers()).hasSize(1);
  }
}
