package io.ringdaemon.client;

import static io.ringdaemon.client.TestViews.ids;
import static io.ringdaemon.client.TestViews.until;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringdaemon.model.InstanceState;
import io.ringdaemon.model.Spread;
import io.ringdaemon.ring.Instance;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The fake, and the life of a registration in it. */
@Timeout(120)
class FakeRingTest {
  private static final Duration SHORT = Duration.ofMillis(20);

  private final FakeRing fake = new FakeRing("cache", 2, Spread.HOSTS);
  private final RingClient client = fake.client();

  @AfterEach
  void close() {
    fake.close();
  }

  private Instance instance(String id) {
    return client.views().latest().ring().instance(id).orElseThrow();
  }

  /** The last case of handover.txt. */
  @Test
  void keysLieWhereADaemonPutsThem() {
    fake.instance("a1").host("x").add();
    fake.instance("a2").host("x").add();
    fake.instance("b1").host("y").state(InstanceState.JOINING).add();
    fake.instance("b2").host("y").add();
    fake.instance("c1").host("z").state(InstanceState.LEAVING).add();
    fake.instance("c2").host("z").add();
    assertThat(ids(client.holders("hello"))).containsExactly("c2", "b2");
    assertThat(client.ring().heldRanges("b1").keys()).isEqualTo(1622829398L);
    assertThat(fake.client("c2").isMine("hello")).isTrue();
  }

  @Test
  void instancesHaveTheirSettingsAndTheWidestSpreadCounts() throws Exception {
    fake.instance("a").host("h").address("10.0.0.5:80").label("v", "1").weight(2).zone("z").add();
    assertThat(instance("a").address()).isEqualTo("10.0.0.5:80");
    assertThat(instance("a").labels()).isEqualTo(Map.of("v", "1"));
    assertThat(instance("a").owned().size()).isEqualTo(1_024);
    assertThat(instance("a").zone()).isEqualTo("h");

    Registration b =
        fake.registration("b", "i").port(81).replicas(3).spread(Spread.ZONES).register();
    assertThat(instance("b").address()).isEqualTo("i:81");
    assertThat(instance("b").host()).isEqualTo("i");
    assertThat(instance("b").incarnation()).isEqualTo(b.incarnation());
    assertThat(client.ring().options().replicationFactor()).isEqualTo(3);
    assertThat(client.ring().zones()).containsExactly("i", "z");
  }

  @Test
  void mistakesAreExplained() {
    fake.add("a");
    assertThatThrownBy(() -> fake.fail("b")).hasMessageContaining("no instance b");
    assertThatThrownBy(() -> fake.registration("a").register()).hasMessageContaining("fail()");
    assertThatThrownBy(() -> fake.registration("b").weight(33).register())
        .isInstanceOf(IOException.class)
        .hasMessageContaining("from 1 to 32");
    assertThat(ids(client.ring().instances())).containsExactly("a");
  }

  @Test
  void aProcessIsActiveOnlyAfterItsListenerHasFinished() throws Exception {
    CountDownLatch fetched = new CountDownLatch(1);
    Registration me = fake.register("a", change -> fetched.await());
    assertThatThrownBy(() -> me.ready(SHORT))
        .isInstanceOf(TimeoutException.class)
        .hasMessageContaining("listener hasn't finished");
    assertThat(instance("a").state()).isEqualTo(InstanceState.JOINING);
    assertThat(me.holds("k")).isTrue();
    assertThat(me.isMine("k")).isFalse();

    fetched.countDown();
    me.ready();
    me.ready(Duration.ZERO);
    assertThat(me.isMine("k")).isTrue();
    assertThat(me.problem()).isEmpty();
  }

  @Test
  void leavingWaitsUntilTheListenerHasSeenAllKeysLost() throws Exception {
    fake.add("b");
    List<String> seen = new CopyOnWriteArrayList<>();
    Registration me =
        fake.register(
            "a",
            change -> {
              if (change.lost("k")) {
                seen.add(instance("a").state() + " " + ids(change.holders("k")));
              }
            });
    me.ready();
    fake.settle();
    me.leave();
    me.leave();
    assertThat(seen).containsExactly("LEAVING [b]");
    assertThat(client.ring().hasInstance("a")).isFalse();
    assertThat(me.holds("k")).isFalse();
    assertThatThrownBy(me::ready).isInstanceOf(IllegalStateException.class);
  }

  @Test
  void timeoutsNameTheListenersErrorAndLeavingStillRemovesTheProcess() throws Exception {
    Registration me =
        fake.register(
            "a",
            change -> {
              throw new IOException("b refuses");
            });
    until(() -> me.problem().isPresent());
    assertThatThrownBy(() -> fake.settle(SHORT)).hasMessageContaining("b refuses");
    assertThatThrownBy(() -> me.ready(SHORT)).hasMessageContaining("b refuses");
    assertThatThrownBy(() -> me.leave(SHORT))
        .isInstanceOf(TimeoutException.class)
        .hasMessageContaining("b refuses");
    assertThat(client.ring().hasInstance("a")).isFalse();
  }

  @Test
  void theListenerCanNotWaitForItself() throws Exception {
    CompletableFuture<Registration> me = new CompletableFuture<>();
    me.complete(
        fake.register(
            "a",
            change -> {
              assertThatThrownBy(me.get()::ready).hasMessageContaining("must not call");
              assertThatThrownBy(me.get()::leave).hasMessageContaining("must not call");
            }));
    me.get().ready();
  }

  @Test
  void aProcessWhoseIdIsTakenHasNoKeysAndLeavesItsSuccessorAlone() throws Exception {
    Registration old = fake.register("a", change -> {});
    old.ready();
    fake.fail("a");
    assertThat(old.problem().orElseThrow()).contains("a is failing");
    Registration next = fake.registration("a").register();
    next.ready();

    assertThat(old.isMine("k")).isFalse();
    until(() -> old.problem().orElse("").contains("lost its registration"));
    assertThatThrownBy(old::ready).hasMessageContaining("lost its registration");
    old.leave();
    assertThat(next.isMine("k")).isTrue();
  }

  @Test
  void noThreadOutlivesItsRegistrationOrTheFake() throws Exception {
    try (FakeRing ring = new FakeRing("threads", 1, Spread.HOSTS)) {
      ring.register("a", change -> {}).close();
      until(() -> threads() == 0);
      ring.register("b", change -> {}).ready();
      assertThat(threads()).isEqualTo(2);
    }
    until(() -> threads() == 0);
  }

  private static long threads() {
    return Thread.getAllStackTraces().keySet().stream()
        .filter(thread -> thread.getName().endsWith("-threads"))
        .count();
  }
}
