package io.ringdaemon.gossip.mesh.scalecube;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.gossip.mesh.scalecube.VirtualCluster.Node;
import io.ringdaemon.gossip.mesh.wire.Address;
import io.ringdaemon.gossip.mesh.wire.HostNetwork;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The advertised address is checked again while no peer reaches the node. */
class OwnAddressTest {
  private static final String SEED = "10.0.0.1";
  private static final String ANYWHERE = "192.0.2.1";

  private final VirtualCluster cluster = new VirtualCluster(5);
  private List<String> addresses = List.of();
  private Map<String, String> sources = Map.of(); // by destination

  @BeforeEach
  void useFakeHost() {
    cluster.host =
        new HostNetwork() {
          @Override
          public Optional<InetAddress> sourceAddress(InetAddress to) {
            return Optional.ofNullable(sources.get(to.getHostAddress()))
                .filter(source -> !source.isEmpty())
                .map(OwnAddressTest::ip);
          }

          @Override
          public List<InterfaceAddress> interfaceAddresses() {
            return addresses.stream().map(one -> new InterfaceAddress("eth", ip(one))).toList();
          }
        };
  }

  @AfterEach
  void end() {
    cluster.close();
  }

  private static InetAddress ip(String literal) {
    return Address.literal(literal, 1).orElseThrow().ip();
  }

  /** {@code state}: the source towards the seed, that of the default route, and another address. */
  private void network(String state) {
    String[] parts = state.split("/", -1);
    sources = Map.of(SEED, parts[0], ANYWHERE, parts[1]);
    addresses = Stream.of(parts).filter(one -> !one.isEmpty()).toList();
  }

  @ParameterizedTest
  @CsvSource({
    "//172.17.0.1, 10.0.0.2//172.17.0.1, true", // the network comes up
    "//172.17.0.1, /10.0.0.2/172.17.0.1, true",
    "10.0.0.2//, 10.0.0.3//, true", // a new address
    "/10.0.0.2/, /10.0.0.3/, true",
    "10.0.0.2//172.17.0.1, //172.17.0.1, false", // the link is down
    "/10.0.0.2/, /10.8.0.2/10.0.0.2, false", // a VPN takes the default route
    "10.0.0.2//, 10.0.0.2/10.8.0.2/, false"
  })
  void anAddressChosenByRouteIsGivenUpOnlyForABetterOne(
      String before, String after, boolean better) {
    network(before);
    Node node =
        cluster.startAt("n2", "0.0.0.0", config -> config.withSeeds(List.of(SEED + ":7946")));
    CompletableFuture<String> outdated = node.mesh.addressOutdated().toCompletableFuture();
    cluster.time.runFor(Duration.ofMinutes(1));
    assertThat(outdated).isNotDone();

    network(after);
    cluster.time.runFor(Duration.ofSeconds(15));

    assertThat(outdated.isDone()).isEqualTo(better);
  }

  @Test
  void aConfiguredAddressThatIsGoneIsReportedUntilItIsBack() {
    network("//10.0.0.2");
    Node node = cluster.start("n2");
    cluster.time.runFor(Duration.ofMinutes(1));

    network("//10.0.0.3");
    cluster.time.runFor(Duration.ofSeconds(20));
    assertThat(node.mesh.problems().toString())
        .contains("no longer has the address 10.0.0.2", "or its link is down");

    network("//10.0.0.2");
    cluster.time.runFor(Duration.ofSeconds(20));
    assertThat(node.mesh.problems()).isEmpty();
  }

  /** With its new address it still reaches its peers, but they don't reach it. */
  @Test
  void brokenConnectionsMakeItCheckTheAddress() {
    network("//10.0.0.2");
    cluster.gather(2);

    network("//10.0.0.3");
    cluster.network.forgetConnections();
    cluster.time.runFor(Duration.ofSeconds(15));

    assertThat(cluster.nodes.get("n2").mesh.problems().toString()).contains("no longer has");
  }

  @Test
  void anAdvertisedNameThatLeadsElsewhereIsReported() {
    cluster.network.name("me", "10.0.0.2");
    Node node = cluster.start("n2", config -> config.withAdvertiseHost("me"));
    cluster.time.runFor(Duration.ofMinutes(1));
    assertThat(node.mesh.problems()).isEmpty();

    cluster.network.name("me", "10.0.0.3");
    cluster.time.runFor(Duration.ofSeconds(20));

    assertThat(node.mesh.problems().toString()).contains("me no longer resolves to 10.0.0.2");
    cluster.time.runFor(Duration.ofMinutes(5));
    assertThat(node.mesh.addressOutdated().toCompletableFuture()).isNotDone();
  }

  /** {@code answers}: what the name has, each for five seconds, over and over. */
  @ParameterizedTest
  @CsvSource({
    "10.0.0.3, true",
    "10.0.0.3+10.0.0.4 10.0.0.4+10.0.0.3, true",
    "10.0.0.3+10.0.0.2, false",
    "none, false",
    "10.0.0.3 10.0.0.3 10.0.0.2, false", // one name server has an old answer
    "10.0.0.3 10.0.0.4, false", // following would never end
    "0.0.0.0, false",
    "127.0.0.1, false"
  })
  void aNameIsFollowedOnceItsAnswersAgreeAlsoWhilePeersReachTheNode(
      String answers, boolean followed) {
    cluster.network.name("me", "10.0.0.2");
    cluster.start("n1");
    Node node =
        cluster.start(
            "n2",
            config ->
                config.withAdvertiseHost("me").followingName().withSeeds(List.of(SEED + ":7946")));
    cluster.time.runFor(Duration.ofMinutes(1));
    assertThat(node.mesh.reachablePeers()).isOne();

    for (int round = 0; round < 20; round++) {
      for (String answer : answers.split(" ", -1)) {
        if (answer.equals("none")) {
          cluster.network.forget("me");
        } else {
          cluster.network.name("me", answer.split("\\+", -1));
        }
        cluster.time.runFor(Duration.ofSeconds(5));
      }
    }

    assertThat(node.mesh.addressOutdated().toCompletableFuture().isDone()).isEqualTo(followed);
  }
}
