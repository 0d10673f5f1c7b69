package io.ringdaemon.daemon.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.disk.CheckedLines;
import io.ringdaemon.daemon.disk.DataDir;
import io.ringdaemon.daemon.etcd.EtcdGuard.Saved;
import io.ringdaemon.daemon.local.RealThreads;
import io.ringdaemon.daemon.node.NodeContext;
import io.ringdaemon.daemon.node.OtherDaemons;
import io.ringdaemon.daemon.warnings.RivalLeaders;
import io.ringdaemon.gossip.mesh.Peer;
import io.ringdaemon.gossip.mesh.PeerState;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.node.Courier;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.store.etcd.ClusterTrust;
import io.ringdaemon.store.etcd.ClusterTrust.Header;
import io.ringdaemon.time.PeriodicTask;
import io.ringdaemon.time.VirtualTime;
import io.ringdaemon.web.Feature;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.ProblemCode;
import io.ringdaemon.whole.LoneDaemon;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Daemons in virtual time, each with one endpoint, which answers five times a second. */
@Tag("slow")
public class EtcdClustersTest {
  private static final long OLD = 0xa;
  private static final long NEW = 0xb;
  private static final Duration LONG = Duration.ofMinutes(10);

  private final VirtualTime time = new VirtualTime(1);
  private final List<Host> hosts = new ArrayList<>();
  private final Etcd store = new Etcd(OLD, 1_000);
  private final Etcd empty = new Etcd(OLD, 1);
  private final Etcd other = new Etcd(NEW, 1);
  private final Host one = new Host("one");
  private final Host two = new Host("two");

  /** Its endpoint answers with the ID b. */
  public static Feature feature(LoneDaemon node, Path folder) {
    DataDir dir = DataDir.open(folder.resolve("etcd"), node.world.loop());
    var clusters =
        new EtcdClusters(node.world, new CheckedLines(dir, dir.resolve("ids")), "", false);
    clusters
        .guardFor("default", List.of("etcd:2379"))
        .trust()
        .onAnswer("etcd:2379", new Header(NEW, 1), 0);
    var context =
        new NodeContext(
            null,
            null,
            "",
            node.world,
            dir,
            Optional.empty(),
            Metrics.noop(),
            RealThreads.INSTANCE,
            null,
            null);
    return node.create(() -> clusters.start(context));
  }

  private static final class Etcd {
    private final long id;
    private long revision;
    private boolean answers = true;

    private Etcd(long id, long revision) {
      this.id = id;
      this.revision = revision;
    }
  }

  /** What a daemon has saved that has used the store at the endpoint "old". */
  private static Saved saved() {
    return new Saved(
        new ClusterTrust.Ids(OLD, 0),
        1_000,
        List.of(OtherDaemons.word("old")),
        Saved.NOTHING.move());
  }

  private final class Host implements Courier {
    private final NodeLife id;
    private final VirtualTime.Node loop = time.node();
    private final EtcdGuard guard;
    private final Map<String, Receiver> receivers = new HashMap<>();
    private final RivalLeaders rivals;
    private Etcd etcd = store;
    private PeerState state = PeerState.ALIVE;
    private boolean hears = true;
    private boolean leads;
    private List<String> savedPeers = List.of();
    private String warning = "";

    private Host(String name) {
      this(name, saved(), "old", "ring");
    }

    private Host(String name, Saved saved, String endpoint, String key) {
      id = new NodeLife(name, time.nanoTime() + 1);
      hosts.add(this);
      guard = new EtcdGuard(loop.world(), saved, List.of(endpoint));
      guard.trust().awaitPeers(true);
      guard.keep(
          key,
          () ->
              read()
                  ? CompletableFuture.completedFuture(etcd.revision)
                  : CompletableFuture.failedFuture(new IllegalStateException("refused")));
      var others = new OtherDaemons(this, this::peers, () -> savedPeers);
      var questions = new ClusterQuestions(loop.world(), others, List.of(guard));
      var notices = new MoveNotices(loop.world(), others, List.of(guard));
      rivals =
          new RivalLeaders(
              loop.world(), others, List.of(new RivalLeaders.Watched("default", key, () -> leads)));
      PeriodicTask.start(
          loop.world(),
          Duration.ofMillis(200),
          0.1,
          () -> {
            read();
            Optional<Finding> own = guard.check(others);
            questions.ask(guard);
            Optional<Finding> ofPeers = notices.tell(guard);
            warning = own.or(() -> ofPeers).map(Finding::what).orElse("");
          });
    }

    private boolean read() {
      ClusterTrust trust = guard.trust();
      if (etcd.answers) {
        trust.onAnswer("etcd:2379", new Header(etcd.id, etcd.revision), trust.revision());
      } else {
        trust.onSilence("etcd:2379");
      }
      trust.chooseFirst(1, true);
      return etcd.answers && usesItsEndpoint();
    }

    private List<Peer> peers() {
      return hosts.stream()
          .filter(it -> it != this)
          .map(it -> new Peer(it.id, "", it.state, Instant.EPOCH, Instant.EPOCH, "", "", ""))
          .toList();
    }

    private boolean usesItsEndpoint() {
      return guard.trust().refusalOf("etcd:2379").isEmpty();
    }

    @Override
    public void send(NodeLife to, String topic, byte[] message) {
      hosts.stream()
          .filter(it -> it.id.equals(to) && it.hears && state.reachable())
          .forEach(it -> it.loop.execute(() -> it.receivers.get(topic).received(id, message)));
    }

    @Override
    public void receive(String topic, Receiver next) {
      receivers.put(topic, next);
    }

    @Override
    public void stopReceiving(String topic) {}
  }

  @Test
  void aStrangerIsNeverAcceptedWhileAPeerUsesTheStore() {
    one.etcd = other;
    time.runFor(LONG);

    assertThat(one.usesItsEndpoint()).isFalse();
    assertThat(one.warning).contains("etcd:2379 has the cluster ID b", "still answers two");
    assertThat(two.warning).isEmpty();
  }

  @Test
  void aRestoredStoreIsAcceptedAMinuteAfterTheLastPeerHasHeardTheOldOne() {
    one.etcd = other;
    time.runFor(Duration.ofSeconds(30));
    two.etcd = other;
    time.runFor(Duration.ofSeconds(58));
    assertThat(hosts).noneMatch(Host::usesItsEndpoint);

    time.runFor(Duration.ofSeconds(6));
    assertThat(one.usesItsEndpoint()).isTrue();
    assertThat(one.warning).isEmpty();
  }

  @Test
  void aSilentPeerHasNotAgreedButOneThatHasLeftNeedsNoWord() {
    new Host("three").hears = false;
    two.state = PeerState.DEAD;
    one.etcd = other;
    time.runFor(LONG);
    assertThat(one.usesItsEndpoint()).isFalse();
    assertThat(one.warning).contains("couldn't be compared with three and two");

    hosts.forEach(it -> it.state = PeerState.LEFT);
    time.runFor(Duration.ofSeconds(2));
    assertThat(one.usesItsEndpoint()).isTrue();
  }

  @Test
  void aDaemonThatStartsWithoutItsPeersWaitsForThem() {
    hosts.remove(two);
    one.savedPeers = List.of("two");
    one.etcd = other;
    time.runFor(LONG);

    assertThat(one.warning).contains("couldn't be compared with two");
  }

  @Test
  void aDaemonStopsIfTheOldClusterAnswersAgainAtAPeer() {
    hosts.forEach(it -> it.etcd = other);
    time.runFor(LONG);
    new Host("three");
    time.runFor(Duration.ofSeconds(4));

    assertThat(one.usesItsEndpoint()).isFalse();
    assertThat(one.warning).contains("the former cluster a answers again");
  }

  @Test
  void aHostThatReturnsWithTheOldIdStopsNobody() {
    hosts.forEach(it -> it.etcd = other);
    time.runFor(LONG);
    Host late = new Host("three");
    late.etcd = other;
    time.afterEach(any -> assertThat(one.usesItsEndpoint()).isTrue());
    time.runFor(Duration.ofSeconds(64));

    assertThat(late.usesItsEndpoint()).isTrue();
  }

  @Test
  void anEmptyMemberWithTheSameIdIsRefusedAlsoWhenThePeersAreLostLater() {
    Host three = new Host("three");
    one.etcd = empty;
    time.runFor(LONG);
    assertThat(one.warning).contains("lacks its latest changes", "still answers two and three");

    two.state = PeerState.DEAD;
    three.state = PeerState.DEAD;
    time.afterEach(any -> assertThat(one.usesItsEndpoint()).isFalse());
    time.runFor(LONG);
  }

  @Test
  void aSecondHistoryCannotCatchUpWhileThePeersGoOn() {
    one.etcd = empty;
    store.revision = 5_000;
    time.runFor(Duration.ofSeconds(5));
    empty.revision = 2_000;
    time.runFor(LONG);
    assertThat(one.usesItsEndpoint()).isFalse();
  }

  @Test
  void aRestoreIsAcceptedAtOnceAndWithoutAWarningAlthoughAHostIsDown() {
    new Host("three").state = PeerState.DEAD;
    time.runFor(Duration.ofSeconds(5));
    store.revision = 500;
    time.afterEach(any -> assertThat(one.warning).isEmpty());
    time.runFor(Duration.ofSeconds(2));
    assertThat(List.of(one, two)).allMatch(Host::usesItsEndpoint);
  }

  @Test
  void aPeerThatCannotReadDelaysARestoreByAMinute() {
    store.answers = false;
    one.etcd = empty;
    time.runFor(Duration.ofSeconds(58));
    assertThat(one.usesItsEndpoint()).isFalse();
    assertThat(one.warning).contains("couldn't be compared with two");
    time.runFor(Duration.ofSeconds(4));
    assertThat(one.usesItsEndpoint()).isTrue();
  }

  @Test
  void theMinuteBeginsWhenTheLastPeerStopsDisagreeing() {
    one.etcd = empty;
    time.runFor(LONG);
    store.answers = false;
    time.runFor(Duration.ofSeconds(58));
    assertThat(one.usesItsEndpoint()).isFalse();
    time.runFor(Duration.ofSeconds(6));
    assertThat(one.usesItsEndpoint()).isTrue();
  }

  @Test
  void aStallDoesNotUseUpTheWaitForSavedPeers() {
    hosts.remove(two);
    one.savedPeers = List.of("two");
    one.etcd = empty;
    time.runFor(Duration.ofSeconds(1));
    one.loop.freeze(Duration.ofSeconds(20));
    time.runFor(Duration.ofSeconds(22));
    hosts.add(two);
    time.runFor(LONG);
    assertThat(one.usesItsEndpoint()).isFalse();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aNewDaemonTakesTheHistoryOfItsPeers(boolean hasSameId) {
    Host fresh = new Host("fresh", Saved.NOTHING, "lone", "ring");
    fresh.etcd = hasSameId ? empty : other;
    time.runFor(LONG);
    assertThat(fresh.usesItsEndpoint()).isFalse();
    assertThat(fresh.warning).contains("still answers one and two");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aMoveNeedsNoHostThatIsOffAndStopsOnlyThatHostWhenItReturns(boolean hasSameId) {
    hosts.clear();
    one.loop.kill();
    two.loop.kill();
    Host observer = new Host("observer", saved(), "old", "another ring");
    Host moved = new Host("moved", saved(), "new", "ring");
    moved.etcd = hasSameId ? empty : other;
    moved.savedPeers = List.of("late");
    time.runFor(Duration.ofSeconds(9));
    time.afterEach(
        any -> assertThat(moved.usesItsEndpoint() && observer.usesItsEndpoint()).isTrue());

    Host late = new Host("late");
    time.runFor(LONG);
    assertThat(late.usesItsEndpoint()).isFalse();
    assertThat(late.warning).contains("still uses the old etcd", "as moved says");
    assertThat(moved.warning).contains("still use the old one: late.");

    assertThat(late.guard.accept(OLD)).isTrue();
    time.runFor(LONG);
    assertThat(late.usesItsEndpoint()).as("the operator's later choice").isTrue();
  }

  @Test
  void aMoveOfOneHostIsRefused() {
    Host moved = new Host("moved", saved(), "new", "ring");
    moved.etcd = other;
    time.runFor(LONG);
    assertThat(hosts).filteredOn(Host::usesItsEndpoint).containsExactly(one, two);
  }

  @Test
  void twoLeadersAreReportedByBothAfterTenSecondsButAChangeIsNot() {
    one.leads = true;
    two.leads = true;
    time.runFor(Duration.ofSeconds(9));
    assertThat(hosts).allMatch(it -> it.rivals.summary().isEmpty());
    time.runFor(Duration.ofSeconds(5));
    assertThat(hosts)
        .allMatch(it ->
            it.rivals.summary().orElseThrow().problems().get(0).code() == ProblemCode.TWO_LEADERS);
    two.leads = false;
    time.runFor(Duration.ofSeconds(10));
    assertThat(hosts).allMatch(it -> it.rivals.summary().isEmpty());
  }
}
