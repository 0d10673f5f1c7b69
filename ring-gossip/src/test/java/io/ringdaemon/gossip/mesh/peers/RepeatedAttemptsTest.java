package io.ringdaemon.gossip.mesh.peers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.entry;

import io.ringdaemon.gossip.mesh.MeshProblem;
import io.ringdaemon.gossip.mesh.PeerState;
import io.ringdaemon.gossip.mesh.scalecube.link.TestWire;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.time.VirtualTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** What failed once is tried again: names, addresses and files. */
class RepeatedAttemptsTest {
  private static final Duration MINUTE = Duration.ofMinutes(1);

  private final VirtualTime time = new VirtualTime(1);
  private final VirtualTime.Node node = time.node();
  private final TestWire wire = new TestWire();
  private final Resolver resolver = new Resolver(node.world(), wire);
  private final PeerTable peers = new PeerTable(node.world(), new NodeLife("me", 1), change -> {});

  private Resolver.Resolved resolve(String seed) {
    List<Map<String, Resolver.Resolved>> found = new ArrayList<>();
    node.enter(() -> resolver.resolve(List.of(seed)).thenAccept(found::add));
    time.runFor(Duration.ofSeconds(1));
    return found.get(0).get(seed);
  }

  @Test
  void aHostNameIsResolvedEachTime() {
    assertThat(resolve("host:1").problem()).isEqualTo("unknown host");
    for (int i = 2; i < 5; i++) {
      wire.hosts.put("host", "10.0.0." + i);
      assertThat(resolve("host:1").addresses()).isEqualTo(Set.of("10.0.0." + i + ":1"));
    }
  }

  @Test
  void aHostNameIsResolvedLaterIfThereWereTooManyTasks() {
    wire.hosts.put("host", "10.0.0.2");
    wire.hosts.put("other", "10.0.0.3");
    wire.busy = true;
    assertThat(resolve("host:1").problem()).isEqualTo("the name service takes too long");
    wire.busy = false;
    assertThat(resolve("other:1").addresses()).hasSize(1);
    assertThat(resolve("host:1").addresses()).hasSize(1);
  }

  private static final class Disk implements PeerMemory {
    private boolean full;
    private Saved saved = Saved.NOTHING;
    private int saves;

    @Override
    public Saved load() {
      return saved;
    }

    @Override
    public void save(Saved now) {
      saves++;
      if (full) {
        throw new IllegalStateException("disk full");
      }
      saved = now;
    }
  }

  private void save(SavedPeers savedPeers, String address) {
    PeerMemory.Saved current = new PeerMemory.Saved(Optional.of(""), List.of(address), Map.of());
    for (int second = 0; second < 10; second++) {
      node.enter(() -> savedPeers.save(() -> current));
      time.runFor(Duration.ofSeconds(1));
    }
  }

  @Test
  void peersAreSavedOnceForEachChangeAndAgainIfThatFailed() {
    Disk disk = new Disk();
    SavedPeers savedPeers = new SavedPeers(node.world(), wire, disk);
    for (int i = 1; i < 4; i++) {
      savedPeers.changed();
      save(savedPeers, "10.0.0.2:" + i);
      assertThat(disk.saved.addresses()).containsExactly("10.0.0.2:" + i);
      assertThat(disk.saves).isEqualTo(i);
    }
    disk.full = true;
    savedPeers.changed();
    save(savedPeers, "10.0.0.2:9");
    disk.full = false;
    save(savedPeers, "10.0.0.2:9");
    assertThat(disk.saved.addresses()).containsExactly("10.0.0.2:9");
  }

  @Test
  void peersAreSavedLaterIfThereWereTooManyTasks() {
    Disk disk = new Disk();
    SavedPeers savedPeers = new SavedPeers(node.world(), wire, disk);
    wire.busy = true;
    savedPeers.changed();
    save(savedPeers, "10.0.0.2:1");
    wire.busy = false;
    savedPeers.changed();
    save(savedPeers, "10.0.0.2:2");
    assertThat(disk.saved.addresses()).containsExactly("10.0.0.2:2");
  }

  private final List<String> contacted = new ArrayList<>();

  private Rejoin rejoin(String... seeds) {
    MeshConfig config = TestMeshConfig.of("me", 1, "10.0.0.1", 1).withSeeds(List.of(seeds)).build();
    Problems problems = new Problems(node.world(), config);
    Rejoin.Contacts contacts =
        new Rejoin.Contacts() {
          @Override
          public void seed(String address, Runnable reached) {
            contacted.add(address);
          }

          @Override
          public void peer(String address, String name) {
            contacted.add(address + " " + name);
          }

          @Override
          public boolean isWorthCalling(String address) {
            return true;
          }
        };
    return new Rejoin(node.world(), config, resolver, peers, problems, contacts);
  }

  private List<String> contactedIn(Duration duration) {
    contacted.clear();
    time.runFor(duration);
    return List.copyOf(contacted);
  }

  @Test
  void aNodeThatIsAloneTriesItsSeedsAgainAndAgain() {
    Rejoin rejoin = rejoin("10.0.0.2:1");
    node.enter(() -> rejoin.start(PeerMemory.Saved.NOTHING));
    assertThat(contactedIn(Duration.ofSeconds(7))).hasSize(5);
    for (int i = 0; i < 5; i++) {
      assertThat(contactedIn(MINUTE)).hasSize(12);
    }
  }

  /** A load balancer may lead to another node later. */
  @Test
  void anAddressThatLedToThisNodeIsTriedAgainAfterAMinute() {
    Rejoin rejoin = rejoin("10.0.0.2:1");
    rejoin.addOwnAddress("10.0.0.2:1");
    node.enter(() -> rejoin.start(PeerMemory.Saved.NOTHING));
    assertThat(contactedIn(Duration.ofSeconds(59))).isEmpty();
    assertThat(contactedIn(Duration.ofSeconds(10))).isNotEmpty();
  }

  @Test
  void aLostPeerIsTriedUntilItIsBack() {
    Rejoin rejoin = rejoin();
    node.enter(() -> rejoin.start(PeerMemory.Saved.NOTHING));
    Member peer = new Member("id", new NodeLife("peer", 1), "10.0.0.3:1");
    node.enter(() -> rejoin.lost(peer));
    for (int i = 0; i < 3; i++) {
      assertThat(contactedIn(MINUTE)).isNotEmpty().containsOnly("10.0.0.3:1 peer");
    }
    assertThat(rejoin.toSave(Optional.empty()).names())
        .containsExactly(entry("10.0.0.3:1", "peer"));
    peers.onContact(peer);
    node.enter(() -> rejoin.onSettled("10.0.0.3:1"));
    assertThat(contactedIn(MINUTE.multipliedBy(3))).isEmpty();
    peers.onGone("id", PeerState.LEFT);
    node.enter(() -> rejoin.onSettled("10.0.0.3:1"));
    assertThat(contactedIn(MINUTE.multipliedBy(3))).as("it has left").isEmpty();
  }

  @Test
  void anAddressToJoinIsTriedUntilItAnswers() {
    Rejoin rejoin = rejoin();
    rejoin.joined(List.of("10.0.0.2:1"));
    node.enter(() -> rejoin.start(PeerMemory.Saved.NOTHING));
    for (int i = 0; i < 3; i++) {
      assertThat(contactedIn(MINUTE)).contains("10.0.0.2:1");
    }
    node.enter(() -> rejoin.onSettled("10.0.0.2:1"));
    assertThat(contactedIn(MINUTE.multipliedBy(3))).isEmpty();
  }

  @Test
  void peersAreContactedAfterPausesAtMostEveryFiveSeconds() {
    Rejoin rejoin = rejoin();
    peers.onContact(new Member("id", new NodeLife("peer", 1), "10.0.0.3:1"));
    for (int second = 0; second < 15; second++) {
      node.enter(rejoin::onPause);
      time.runFor(Duration.ofSeconds(1));
    }
    assertThat(contacted).hasSize(3).containsOnly("10.0.0.3:1 peer");
  }

  @Test
  void savedPeersAreTriedAgainAndAgain() {
    Rejoin rejoin = rejoin();
    List<String> addresses = List.of("10.0.0.4:1", "10.0.0.5:1");
    PeerMemory.Saved saved =
        new PeerMemory.Saved(Optional.empty(), addresses, Map.of("10.0.0.4:1", "four"));
    node.enter(() -> rejoin.start(saved));
    for (int i = 0; i < 3; i++) {
      assertThat(contactedIn(MINUTE)).contains("10.0.0.4:1 four", "10.0.0.5:1 ");
    }
  }

  @Test
  void aSeedIsAProblemUntilItAnswers() {
    MeshConfig config =
        TestMeshConfig.of("me", 1, "10.0.0.1", 1).withSeeds(List.of("10.0.0.2:1")).build();
    Problems problems = new Problems(node.world(), config);
    problems.onResolved(Map.of("10.0.0.2:1", new Resolver.Resolved(Set.of("10.0.0.2:1"), "")));
    problems.unreachable("10.0.0.2:1", "connection refused");
    problems.refused("10.0.0.3:1", "other cluster", false);
    assertThat(lines(problems)).hasSize(2);
    problems.answered("10.0.0.2:1");
    assertThat(lines(problems)).singleElement().asString().contains("10.0.0.3:1");
    problems.answered("10.0.0.3:1");
    assertThat(lines(problems)).isEmpty();
    problems.refused("10.0.0.3:1", "other cluster", false);
    time.runFor(Duration.ofSeconds(119));
    assertThat(lines(problems)).hasSize(1);
    time.runFor(Duration.ofSeconds(2));
    assertThat(lines(problems)).as("after two minutes").isEmpty();
  }

  private List<String> lines(Problems problems) {
    problems.refresh(peers, "10.0.0.1:1", MINUTE, true);
    return problems.current().stream().map(MeshProblem::text).toList();
  }

  @Test
  void aLogLineIsAllowedOnceAMinute() {
    LogLimiter limiter = new LogLimiter();
    List<Integer> allowed = new ArrayList<>();
    for (int second = 0; second < 200; second += 10) {
      if (limiter.allows("key", Duration.ofSeconds(second).toNanos())) {
        allowed.add(second);
      }
    }
    assertThat(allowed).containsExactly(0, 60, 120, 180);
  }

  @Test
  void aPeerThatIsLostAgainIsRememberedFromThenOn() {
    LostPeers lost = new LostPeers();
    long hour = Duration.ofHours(1).toNanos();
    lost.lost("10.0.0.2:1", "a", 9, 0);
    lost.lost("10.0.0.2:1", "a", 9, 20 * hour);
    assertThat(lost.names(40 * hour)).hasSize(1);
    assertThat(lost.names(45 * hour)).isEmpty();
  }
}
