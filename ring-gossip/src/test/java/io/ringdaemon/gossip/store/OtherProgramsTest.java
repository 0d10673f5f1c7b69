package io.ringdaemon.gossip.store;

import static io.ringdaemon.gossip.store.GossipNet.RING;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.Sample;
import io.ringdaemon.change.Change;
import io.ringdaemon.change.Effect;
import io.ringdaemon.command.Result;
import io.ringdaemon.election.EpochStore;
import io.ringdaemon.gossip.store.GossipKvStore.BroughtBack;
import io.ringdaemon.lifecycle.TokenStore;
import io.ringdaemon.member.AutoForget;
import io.ringdaemon.member.Event;
import io.ringdaemon.member.RingMember;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.ring.RingOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Instances of other programs that are forgotten here stay forgotten there. */
class OtherProgramsTest {
  private static final Duration SOON = Duration.ofMinutes(1);

  private static void forget(GossipNet.Node node, String id) {
    node.loop.execute(() -> {
      var _ = node.store.cas(RING, ring -> ring.without(id));
    });
  }

  static LongStream seeds() {
    return Sample.seeds(1, 5);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void whatAStalePeerBringsBackIsRemovedAgain(long seed) {
    GossipNet net = new GossipNet(seed, false);
    GossipNet.Node node = net.new Node("observer");
    List<OtherProgram> others =
        List.of(new OtherProgram(net, "loki-1"), new OtherProgram(net, "loki-2"));
    List<BroughtBack> events = new ArrayList<>();
    node.store.listenToReturns(events::add);
    others.get(0).write("dead", net.time.now().getEpochSecond());
    others.get(0).write("gone", net.time.now().getEpochSecond());
    net.time.runUntil(
        SOON, () -> others.stream().allMatch(one -> one.sees("dead") && one.sees("gone")));
    net.time.runUntil(SOON, () -> node.ring().instance("dead").isPresent());

    net.mesh.linked = (a, b) -> !a.equals("loki-2") && !b.equals("loki-2");
    forget(node, "dead");
    net.time.runUntil(SOON, () -> !others.get(0).sees("dead"));
    net.runFor(Duration.ofMinutes(20));
    assertThat(others.get(0).entries).as("it has forgotten the removal").doesNotContainKey("dead");
    assertThat(events).isEmpty();

    net.mesh.linked = (a, b) -> true;
    net.time.runUntil(SOON, () -> !events.isEmpty());
    assertThat(events.get(0).id()).isEqualTo("dead");
    net.time.runUntil(SOON, () -> others.stream().noneMatch(one -> one.sees("dead")));
    net.runFor(Duration.ofMinutes(10));
    assertThat(others).noneMatch(one -> one.sees("dead")).allMatch(one -> one.sees("gone"));
    assertThat(node.ring().instance("dead")).isEmpty();
    assertThat(events).hasSizeBetween(1, 2);
  }

  /** Whoever only observes changes nothing. */
  @Test
  void whatOthersRemovedIsLeftToThem() {
    GossipNet net = new GossipNet(1, false);
    GossipNet.Node observer = net.new Node("observer");
    GossipNet.Node other = net.new Node("other");
    OtherProgram loki = new OtherProgram(net, "loki");
    List<BroughtBack> events = new ArrayList<>();
    observer.store.listenToReturns(events::add);
    long written = net.time.now().getEpochSecond();
    loki.write("dead", written);
    net.time.runUntil(SOON, () -> other.ring().instance("dead").isPresent());
    forget(other, "dead");
    net.time.runUntil(SOON, () -> !loki.sees("dead"));
    net.runFor(Duration.ofMinutes(20));
    other.loop.kill();
    loki.write("dead", written);
    net.runFor(Duration.ofMinutes(5));
    assertThat(events).isEmpty();
    assertThat(loki.sees("dead")).isTrue();
  }

  /** They remember a removal for minutes only. */
  @Test
  void whatOthersRemovedDuringALongPauseIsNotBroughtBack() {
    GossipNet net = new GossipNet(1, false);
    GossipNet.Node observer = net.new Node("observer");
    OtherProgram loki = new OtherProgram(net, "loki");
    loki.write("left", now(net));
    loki.write("stays", now(net));
    net.time.runUntil(SOON, () -> observer.ring().instance("left").isPresent());
    net.mesh.linked = (a, b) -> false;
    net.runFor(Duration.ofMinutes(7));
    loki.entries.remove("left");
    net.mesh.linked = (a, b) -> true;

    byte[] state = loki.state();
    observer.loop.execute(() -> observer.store.receivedState(loki.end.self().id(), state, true));
    net.runFor(Duration.ofMinutes(2));
    assertThat(observer.ring().instance("left")).isEmpty();
    assertThat(observer.ring().instance("stays")).isPresent();
    assertThat(loki.sees("left")).isFalse();
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void anInstanceWithAnImpossibleTimestampCanBeRemovedForGood(long seed) {
    GossipNet net = new GossipNet(seed, false);
    GossipNet.Node node = net.new Node("observer");
    List<OtherProgram> others =
        IntStream.range(0, 5).mapToObj(i -> new OtherProgram(net, "mimir-" + i)).toList();
    others.get(0).write("ghost", net.time.now().plus(Duration.ofDays(3000)).getEpochSecond());
    net.time.runUntil(SOON, () -> others.stream().allMatch(one -> one.sees("ghost")));
    net.time.runUntil(SOON, () -> node.ring().instance("ghost").isPresent());
    if (seed % 2 == 0) { // one of them is away
      net.mesh.linked = (a, b) -> !a.equals("mimir-3") && !b.equals("mimir-3");
    }
    forget(node, "ghost");
    net.runFor(Duration.ofMinutes(2));
    net.mesh.linked = (a, b) -> true;
    net.runFor(Duration.ofMinutes(10));
    assertThat(node.ring().instance("ghost")).isEmpty();
    assertThat(others).noneMatch(one -> one.sees("ghost"));

    others.get(1).write("ghost", net.time.now().getEpochSecond()); // it has the right time now
    net.time.runUntil(SOON, () -> others.stream().allMatch(one -> one.sees("ghost")));
    net.time.runUntil(SOON, () -> node.ring().instance("ghost").isPresent());
  }

  @Test
  void anInstanceThatRegisteredAgainAndWasForgottenAgainStaysRemoved() {
    GossipNet net = new GossipNet(1, false);
    GossipNet.Node node = net.new Node("observer");
    OtherProgram loki = new OtherProgram(net, "loki");
    for (int i = 0; i < 2; i++) {
      long registered = now(net);
      loki.write("dead", registered);
      net.time.runUntil(SOON, () -> node.ring().instance("dead").isPresent());
      forget(node, "dead");
      net.runFor(Duration.ofMinutes(20));
      bringBackUntilRemoved(net, loki, "dead", registered);
    }
  }

  @Test
  void anImpossibleTimestampIsRemovedEachTimeItComesBack() {
    GossipNet net = new GossipNet(1, false);
    GossipNet.Node node = net.new Node("observer");
    OtherProgram loki = new OtherProgram(net, "loki");
    long impossible = now(net) + Duration.ofDays(3000).toSeconds();
    loki.write("ghost", impossible);
    net.time.runUntil(SOON, () -> node.ring().instance("ghost").isPresent());
    forget(node, "ghost");
    for (int i = 0; i < 3; i++) {
      net.runFor(Duration.ofMinutes(10));
      bringBackUntilRemoved(net, loki, "ghost", impossible);
    }
  }

  private static void bringBackUntilRemoved(
      GossipNet net, OtherProgram program, String id, long timestamp) {
    program.write(id, timestamp);
    net.time.runUntil(SOON, () -> program.sees(id));
    net.time.runUntil(SOON, () -> !program.sees(id));
  }

  private static RingMember observer(GossipNet.Node node, boolean learns, List<Event> log) {
    return observer(node, learns, false, log);
  }

  private static RingMember observer(
      GossipNet.Node node, boolean learns, boolean dryRun, List<Event> log) {
    RingMember member =
        new RingMember(
            new RingMember.Config(
                new RingOptions("ring", 1, false, Duration.ofMinutes(1), learns),
                RING.name(),
                node.name,
                Optional.empty(),
                Optional.empty(),
                new AutoForget(true, Duration.ofMinutes(10), true, dryRun)),
            new RingMember.Context(
                node.store.world(),
                node.store,
                node.store.liveness(),
                TokenStore.none(),
                new NoEpochs(),
                (peer, timeout) -> CompletableFuture.completedFuture(false),
                node.store.courier(),
                null,
                Metrics.noop(),
                log::add));
    member.start();
    return member;
  }

  private static final class NoEpochs implements EpochStore {
    @Override
    public CompletionStage<OptionalLong> load() {
      return CompletableFuture.completedFuture(OptionalLong.empty());
    }

    @Override
    public CompletionStage<Void> save(long epoch) {
      return CompletableFuture.completedFuture(null);
    }
  }

  @Test
  void aDryRunReportsADeadInstanceOnceAndRemovesNothing() {
    GossipNet net = new GossipNet(1, false);
    GossipNet.Node node = net.new Node("a");
    List<Event> log = new ArrayList<>();
    node.loop.execute(() -> observer(node, false, true, log));
    OtherProgram loki = new OtherProgram(net, "loki-0");
    loki.write("dead", now(net));
    for (int minute = 0; minute < 30; minute++) {
      loki.write("loki-0", now(net));
      net.runFor(Duration.ofSeconds(55));
    }
    assertThat(log.stream().filter(event -> event.kind().equals("dry-run")))
        .singleElement()
        .satisfies(event -> assertThat(event.instance()).isEqualTo("dead"));
    assertThat(node.ring().instance("dead")).isPresent();
  }

  @Test
  void anObserverForgetsDeadInstancesIfTheNodeBeforeItDoesNot() {
    GossipNet net = new GossipNet(1, false);
    GossipNet.Node first = net.new Node("a");
    GossipNet.Node second = net.new Node("b");
    second.loop.execute(() -> observer(second, false, new ArrayList<>()));
    OtherProgram loki = new OtherProgram(net, "loki-0");
    loki.write("dead", now(net));
    beatOften(net, loki, Duration.ofMinutes(10));
    assertThat(first.ring().instance("dead")).isPresent();
    beatOften(net, loki, Duration.ofMinutes(5));
    assertThat(first.ring().instance("dead")).isEmpty();
  }

  private static void beatOften(GossipNet net, OtherProgram program, Duration duration) {
    for (int second = 0; second < duration.toSeconds(); second += 15) {
      program.write(program.end.self().id().name(), now(net));
      net.runFor(Duration.ofSeconds(15));
    }
  }

  /** Three observers of a ring with 5 living and 30 dead instances. */
  @ParameterizedTest
  @MethodSource("seeds")
  @Tag("slow")
  void oneObserverForgetsDeadInstancesStepByStep(long seed) {
    GossipNet net = new GossipNet(seed, false);
    Set<String> forgetters = new TreeSet<>();
    List<Event> log = new ArrayList<>();
    for (String name : List.of("a", "b", "c")) {
      GossipNet.Node node = net.new Node(name);
      node.loop.execute(() -> {
        List<Event> own = new ArrayList<>();
        observer(node, false, own);
        node.loop.after(
            Duration.ofMinutes(40),
            () -> {
              own.stream()
                  .filter(event -> event.text().contains("forgotten by"))
                  .forEach(event -> forgetters.add(name));
              log.addAll(own);
            });
      });
    }
    List<OtherProgram> living =
        IntStream.range(0, 5).mapToObj(i -> new OtherProgram(net, "loki-" + i)).toList();
    long start = net.time.now().getEpochSecond();
    IntStream.range(0, 30).forEach(i -> living.get(0).write("dead-" + i, start));
    GossipNet.Node first = net.nodes.get(0);
    int before = 0;
    for (int second = 0; second < 41 * 60; second += 3) {
      if (second % 15 == 0) {
        living.forEach(one -> one.write(one.end.self().id().name(), now(net)));
      }
      if (second == 5 * 60) { // all observers are cut off for a while
        net.mesh.linked = (a, b) -> a.length() == 1 && b.length() == 1;
      } else if (second == 20 * 60) {
        net.mesh.linked = (a, b) -> true;
      }
      net.runFor(Duration.ofSeconds(3));
      int size = first.ring().instances().size();
      assertThat(before - size).isLessThanOrEqualTo(Math.max(1, before / 10));
      before = size;
      if (second > 60 && second < 30 * 60) {
        assertThat(size).as("after " + second + " s").isEqualTo(35);
      }
    }
    assertThat(first.ring().instances()).hasSize(5);
    assertThat(log).noneMatch(event -> event.text().contains("loki") && isForget(event));
    assertThat(forgetters).containsExactly("a");
  }

  private static void beat(GossipNet net, List<OtherProgram> programs, int minutes) {
    for (int minute = 0; minute < minutes; minute += 2) {
      programs.forEach(one -> one.write(one.end.self().id().name(), now(net)));
      net.runFor(Duration.ofMinutes(2));
    }
  }

  private static List<String> statuses(RingMember member) {
    return member.ring().instances().stream().map(one -> one.health().status()).toList();
  }

  /** Three programs send a heartbeat every two minutes, as Mimir's ingesters do. */
  @Test
  void silenceMeansDownOnlyWhileOthersAreHeard() {
    GossipNet net = new GossipNet(1, false);
    GossipNet.Node node = net.new Node("observer");
    List<OtherProgram> programs =
        IntStream.range(0, 3).mapToObj(i -> new OtherProgram(net, "mimir-" + i)).toList();
    List<RingMember> members = new ArrayList<>();
    List<Event> log = new ArrayList<>();
    node.loop.execute(() -> members.add(observer(node, true, log)));
    beat(net, programs, 60);
    RingMember member = members.get(0);
    assertThat(statuses(member)).containsExactly("healthy", "healthy", "healthy");
    assertThat(log).noneMatch(event -> event.kind().equals("health"));

    net.mesh.linked = (a, b) -> !a.equals("observer") && !b.equals("observer");
    List<OtherProgram> running = programs.subList(1, 3);
    beat(net, running, 20);
    assertThat(statuses(member)).containsExactly("suspect", "suspect", "suspect");
    List<Result<Effect>> results = new ArrayList<>();
    node.loop.execute(() ->
        member
            .change(new Change.ForgetUnhealthy(true), "", List.of(), "test")
            .thenAccept(results::add));
    net.runFor(Duration.ofSeconds(1));
    assertThat(results.get(0).why()).contains("can't reach most");

    net.mesh.linked = (a, b) -> true;
    beat(net, running, 4);
    assertThat(statuses(member)).containsExactly("suspect", "healthy", "healthy");
    beat(net, running, 12);
    assertThat(statuses(member)).containsExactly("down", "healthy", "healthy");
  }

  private static boolean isForget(Event event) {
    return event.kind().equals("forgotten");
  }

  private static long now(GossipNet net) {
    return net.time.now().getEpochSecond();
  }
}
