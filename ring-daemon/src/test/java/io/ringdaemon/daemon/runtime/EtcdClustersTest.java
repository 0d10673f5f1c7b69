package io.ringdaemon.daemon.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.disk.CheckedLines;
import io.ringdaemon.daemon.disk.DataDir;
import io.ringdaemon.daemon.local.RealThreads;
import io.ringdaemon.gossip.mesh.Peer;
import io.ringdaemon.gossip.mesh.PeerState;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.node.Courier;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.store.etcd.ClusterTrust;
import io.ringdaemon.time.PeriodicTask;
import io.ringdaemon.time.VirtualTime;
import io.ringdaemon.web.Feature;
import io.ringdaemon.web.Finding;
import io.ringdaemon.whole.LoneDaemon;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Daemons in virtual time, each with one endpoint, which answers once a second. */
public class EtcdClustersTest {
  private static final long OLD = 0xa;
  private static final long NEW = 0xb;
  private static final Duration LONG = Duration.ofMinutes(10);

  private final VirtualTime time = new VirtualTime(1);
  private final List<Host> hosts = new ArrayList<>();
  private final Host one = new Host("one");
  private final Host two = new Host("two");

  /** Its endpoint answers with the ID b. */
  public static Feature feature(LoneDaemon node, Path folder) {
    DataDir dir = DataDir.open(folder.resolve("etcd"), node.world.loop());
    var clusters =
        new EtcdClusters(new CheckedLines(dir, dir.resolve("ids")), "", node.world::nanoTime);
    clusters.trustFor("default").onAnswer("etcd:2379", NEW, true);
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

  private final class Host implements Courier {
    private final NodeLife id;
    private final VirtualTime.Node loop = time.node();
    private final ClusterTrust trust =
        new ClusterTrust(new ClusterTrust.Ids(OLD, 0), time::nanoTime);
    private long endpoint = OLD;
    private PeerState state = PeerState.ALIVE;
    private boolean isOlder;
    private List<String> savedPeers = List.of();
    private Receiver receiver;
    private String warning = "";

    private Host(String name) {
      id = new NodeLife(name, 1);
      hosts.add(this);
      var peers =
          new ClusterQuestions(loop.world(), this, this::peers, () -> savedPeers, List.of(trust));
      PeriodicTask.start(loop.world(), Duration.ofSeconds(1), 0.1, () -> tick(peers));
    }

    private void tick(ClusterQuestions peers) {
      trust.onAnswer("etcd:2379", endpoint, true);
      warning = EtcdClusters.check(trust, Optional.of(peers)).map(Finding::what).orElse("");
    }

    private List<Peer> peers() {
      return hosts.stream()
          .filter(it -> it != this)
          .map(it -> new Peer(it.id, "", it.state, Instant.EPOCH, Instant.EPOCH, "", "", ""))
          .toList();
    }

    private boolean usesItsEndpoint() {
      return trust.refusal(endpoint).isEmpty();
    }

    @Override
    public void send(NodeLife to, String topic, byte[] message) {
      hosts.stream()
          .filter(it -> it.id.equals(to) && !it.isOlder && state.reachable())
          .forEach(it -> it.loop.execute(() -> it.receiver.received(id, message)));
    }

    @Override
    public void receive(String topic, Receiver next) {
      receiver = next;
    }

    @Override
    public void stopReceiving(String topic) {}
  }

  @Test
  void aStrangerIsNeverAcceptedWhileAPeerUsesTheStore() {
    one.endpoint = NEW;
    time.runFor(LONG);

    assertThat(one.usesItsEndpoint()).isFalse();
    assertThat(one.warning).contains("etcd:2379 has the cluster ID b", "has answered two");
    assertThat(two.warning).isEmpty();
  }

  @Test
  void aRestoredStoreIsAcceptedAMinuteAfterTheLastPeerHasHeardTheOldOne() {
    one.endpoint = NEW;
    time.runFor(Duration.ofSeconds(30));
    two.endpoint = NEW;
    time.runFor(Duration.ofSeconds(58));
    assertThat(hosts).noneMatch(Host::usesItsEndpoint);

    time.runFor(Duration.ofSeconds(6));
    assertThat(hosts).allMatch(it -> it.usesItsEndpoint() && it.warning.isEmpty());
  }

  @Test
  void aSilentOrOlderPeerHasNotAgreedButOneThatHasLeftNeedsNoWord() {
    new Host("three").isOlder = true;
    two.state = PeerState.DEAD;
    one.endpoint = NEW;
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
    one.endpoint = NEW;
    time.runFor(LONG);

    assertThat(one.warning).contains("couldn't be compared with two");
  }

  @Test
  void aDaemonStopsIfTheOldClusterAnswersAgainAtAPeer() {
    hosts.forEach(it -> it.endpoint = NEW);
    time.runFor(LONG);
    new Host("three");
    time.runFor(Duration.ofSeconds(4));

    assertThat(one.usesItsEndpoint()).isFalse();
    assertThat(one.warning).contains("the former cluster a answers again");
  }

  @Test
  void aHostThatReturnsWithTheOldIdStopsNobody() {
    hosts.forEach(it -> it.endpoint = NEW);
    time.runFor(LONG);
    Host late = new Host("three");
    late.endpoint = NEW;
    time.afterEach(any -> assertThat(one.usesItsEndpoint()).isTrue());
    time.runFor(Duration.ofSeconds(64));

    assertThat(late.usesItsEndpoint()).isTrue();
  }
}
