package io.ringdaemon.daemon.tables;

import static io.ringdaemon.daemon.tables.RingChoice.Claim.SILENT;
import static io.ringdaemon.daemon.tables.RingChoice.Claim.USES;
import static io.ringdaemon.daemon.tables.RingChoice.Claim.WANTS;
import static io.ringdaemon.daemon.tables.RingChoice.Claim.YIELDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.tables.RingChoice.Claim;
import io.ringdaemon.daemon.tables.RingChoice.Obstacle;
import io.ringdaemon.daemon.tables.RingChoice.Peer;
import io.ringdaemon.daemon.tables.RingChoice.Result;
import io.ringdaemon.node.NodeLife;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class RingChoiceTest {
  /** A daemon's process, and its disk. */
  private static final class Host {
    private final NodeLife self;
    private final List<String> rings;
    private final Set<String> filled = new HashSet<>();
    private final List<Peer> peers = new ArrayList<>();
    private Optional<String> kept = Optional.empty();
    private Optional<String> saved = Optional.empty();
    private boolean passesOver; // its first ring

    Host(long life, List<String> rings) {
      this.self = new NodeLife("host-" + life, life);
      this.rings = rings;
    }

    Host sees(long life, Claim claim, String ring, String... memberOf) {
      NodeLife node = new NodeLife("peer-" + life, life);
      peers.add(new Peer(node, false, false, claim, ring, Set.of(memberOf)));
      return this;
    }

    /** A daemon of 0.12.0, with its claim for pools. */
    Host seesOlder(Claim claim, String ring, String... memberOf) {
      peers.add(new Peer(new NodeLife("older", 1), false, true, claim, ring, Set.of(memberOf)));
      return this;
    }

    Host seesDown(Claim claim, String ring, String... memberOf) {
      peers.add(new Peer(new NodeLife("down", 1), true, false, claim, ring, Set.of(memberOf)));
      return this;
    }

    Host saved(String ring) {
      saved = Optional.of(ring);
      return this;
    }

    private RingChoice facts() {
      return new RingChoice(
          rings.get(0), rings.get(passesOver ? 1 : 0), rings, kept, saved, filled, self, peers);
    }

    Result decide() {
      return facts().decide();
    }

    String outcomeForNewJob() {
      return outcome(facts().decideForNewJob());
    }

    /** The ring in which it grants, or why it doesn't. */
    String outcome() {
      return outcome(decide());
    }

    private static String outcome(Result result) {
      return result.obstacle() == Obstacle.NONE ? result.ring() : result.obstacle().name();
    }
  }

  private static Host host(String... rings) {
    return new Host(100, List.of(rings));
  }

  @Test
  void entriesStayInTheirRing() {
    assertThat(host("cache", "default").outcome()).isEqualTo("cache");
    assertThat(host("cache", "default").saved("default").outcome()).isEqualTo("default");
    assertThat(host("cache", "default").sees(1, USES, "default", "default").outcome())
        .isEqualTo("default");
    Host amongOlder = host("cache", "default").sees(1, SILENT, "", "cache", "default");
    amongOlder.filled.add("default");
    assertThat(amongOlder.outcome()).isEqualTo("default");
  }

  @Test
  void aDaemonThatStartsFollowsTheOthersWhateverItsDiskSays() {
    Host host = host("cache", "default").saved("cache").sees(200, USES, "default", "default");
    assertThat(host.outcome()).isEqualTo("default");
    host.kept = Optional.of("cache");
    assertThat(host.outcome()).as("it has run for longer").isEqualTo("cache");
    assertThat(host.sees(1, USES, "default", "default").outcome()).isEqualTo("default");
  }

  @Test
  void nothingIsGrantedWithoutTheRing() {
    assertThat(host("cache").saved("default").outcome()).isEqualTo("RING_MISSING");
    Host emptyDisk = host("cache").sees(1, USES, "default", "cache");
    assertThat(emptyDisk.outcome()).isEqualTo("RING_MISSING");
    assertThat(emptyDisk.decide().claim()).as("or the claim would never end").isEqualTo(Claim.NONE);
  }

  @Test
  void groupsOfHostsKeepTheirOwnRings() {
    assertThat(host("a", "shared").sees(1, USES, "b", "shared").outcome()).isEqualTo("a");
  }

  @Test
  void theFirstEntryWaitsUntilTheOthersHaveYielded() {
    assertThat(host("default").sees(1, WANTS, "cache", "default").decide().claim())
        .isEqualTo(YIELDS);
    assertThat(host("cache", "default").sees(1, WANTS, "default", "default").outcome())
        .isEqualTo("RINGS_DIFFER");
    assertThat(host("cache", "default").sees(1, YIELDS, "default", "default").outcome())
        .isEqualTo("cache");
    assertThat(host("cache", "default").sees(1, YIELDS, "default", "cache", "default").outcome())
        .isEqualTo("RINGS_DIFFER");
  }

  @Test
  void eachNewJobIsAFirstEntry() {
    Host host = host("jobs", "default").saved("default");
    host.filled.add("default");
    assertThat(host.outcomeForNewJob()).isEqualTo("jobs");
    assertThat(host.sees(1, YIELDS, "default", "default").outcomeForNewJob()).isEqualTo("jobs");
    assertThat(host.sees(2, WANTS, "default", "default").outcomeForNewJob())
        .isEqualTo("RINGS_DIFFER");
  }

  @Test
  void aDaemonThatIsDownHoldsBackNewJobsOnlyIfItsRingCannotBeSearched() {
    assertThat(host("default").seesDown(WANTS, "jobs", "default").outcomeForNewJob())
        .isEqualTo("RINGS_DIFFER");
    assertThat(host("jobs", "default").seesDown(WANTS, "default", "default").outcomeForNewJob())
        .isEqualTo("jobs");
  }

  @Test
  void anOlderDaemonHoldsBackNewJobsOnlyIfItCreatesThemElsewhere() {
    for (Claim claim : List.of(WANTS, YIELDS, USES)) {
      assertThat(host("jobs", "default").seesOlder(claim, "default", "default").outcomeForNewJob())
          .isEqualTo("RINGS_DIFFER");
      assertThat(host("default").seesOlder(claim, "default", "default").outcomeForNewJob())
          .isEqualTo("default");
      assertThat(host("a", "shared").seesOlder(claim, "b", "shared").outcomeForNewJob())
          .isEqualTo("a");
    }
    assertThat(
            host("jobs", "default")
                .seesOlder(USES, "default", "jobs", "default")
                .outcomeForNewJob())
        .as("its pools are older than the ring")
        .isEqualTo("jobs");
    assertThat(host("default").seesOlder(WANTS, "jobs", "default").outcomeForNewJob())
        .isEqualTo("RINGS_DIFFER");
  }

  private static Host besideVoters() {
    Host host = host("unvoted", "voted");
    host.passesOver = true;
    return host;
  }

  @Test
  void aRingThatIsPassedOverKeepsWhatItHas() {
    assertThat(besideVoters().outcome()).isEqualTo("voted");
    assertThat(besideVoters().saved("unvoted").outcome()).isEqualTo("unvoted");
    assertThat(besideVoters().saved("unvoted").outcomeForNewJob()).isEqualTo("voted");
  }

  @Test
  void aRingIsNotPassedOverWhileAnOlderDaemonHasIt() {
    Host host = besideVoters().seesOlder(WANTS, "unvoted", "unvoted", "voted");
    assertThat(List.of(host.outcome(), host.outcomeForNewJob())).containsOnly("unvoted");
    assertThat(besideVoters().seesOlder(USES, "voted", "unvoted", "voted").outcomeForNewJob())
        .isEqualTo("unvoted");
    assertThat(besideVoters().seesOlder(WANTS, "voted", "voted").outcomeForNewJob())
        .isEqualTo("voted");
  }

  @Test
  void aRingIsNotPassedOverForOneThatSomeOfItsMembersLack() {
    Host host = besideVoters().sees(1, YIELDS, "unvoted", "unvoted");
    assertThat(List.of(host.outcome(), host.outcomeForNewJob())).containsOnly("unvoted");
    host.filled.add("voted");
    assertThat(host.outcomeForNewJob()).as("it could repeat those jobs").isEqualTo("voted");
    assertThat(besideVoters().sees(1, WANTS, "voted", "unvoted").outcomeForNewJob())
        .as("a witness")
        .isEqualTo("voted");
  }

  /**
   * Three hosts restart with a new configuration, some with an empty disk. Clients ask at any time,
   * and each host hears of the others late. Only a host that starts exchanges its state at once.
   */
  @Test
  @Tag("slow")
  void aRolloutNeverGrantsInTwoRings() {
    for (int seed = 0; seed < 2_000; seed++) {
      Random random = new Random(seed);
      List<String> before = random.nextBoolean() ? List.of("default") : List.of("default", "cache");
      List<Host> hosts =
          new ArrayList<>(IntStream.range(0, 3).mapToObj(it -> new Host(it, before)).toList());
      List<Integer> order = new ArrayList<>(List.of(0, 1, 2));
      Collections.shuffle(order, random);
      Set<String> granted = new HashSet<>();
      for (int step = 0; step < 30; step++) {
        Host host = hosts.get(random.nextInt(3));
        if (step % 8 == 1 && !order.isEmpty()) {
          int next = order.removeFirst();
          Host restarted = new Host(10 + step, List.of("cache", "default"));
          restarted.saved = hosts.get(next).saved.filter(any -> random.nextBoolean());
          hosts.set(next, restarted);
          hear(restarted, hosts);
        } else if (random.nextInt(4) > 0) {
          hear(host, hosts);
        } else if (host.decide().obstacle() == Obstacle.NONE) {
          granted.add(host.outcome());
          host.saved(host.outcome());
          // A grant is stored by another host before it counts.
          hosts.stream()
              .filter(it -> it.rings.containsAll(granted))
              .forEach(it -> it.filled.addAll(granted));
        }
      }
      assertThat(granted).as("seed %d", seed).hasSizeLessThan(2);
      for (int round = 0; round < 3; round++) {
        hosts.forEach(host -> hear(host, hosts));
      }
      assertThat(hosts.stream().map(Host::outcome))
          .as("seed %d", seed)
          .containsOnly(granted.stream().findFirst().orElse("cache"));
    }
  }

  private static void hear(Host host, List<Host> hosts) {
    host.peers.clear();
    for (Host other : hosts) {
      if (!other.equals(host)) {
        Result said = other.decide();
        Set<String> shared = new HashSet<>(other.rings);
        shared.retainAll(host.rings);
        host.peers.add(new Peer(other.self, false, false, said.claim(), said.ring(), shared));
        other.filled.stream().filter(shared::contains).forEach(host.filled::add);
      }
    }
    Result result = host.decide();
    if (result.claim() == USES && host.rings.contains(result.ring())) {
      host.kept = Optional.of(result.ring());
    }
  }
}
