package io.ringdaemon.daemon.setup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringdaemon.daemon.config.StoreSpec;
import io.ringdaemon.gossip.mesh.wire.Address;
import io.ringdaemon.gossip.mesh.wire.HostNetwork;
import java.net.InetAddress;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HostAddressesTest {
  /** Has 10.0.0.6, fd00::6 and the temporary fd00::77, and routes to their networks only. */
  private static final class Host implements HostNetwork {
    @Override
    public Optional<InetAddress> sourceAddress(InetAddress to) {
      return Stream.of(ip("10.0.0.6"), ip("fd00::77"))
          .filter(own -> own.getAddress()[0] == to.getAddress()[0])
          .findFirst();
    }

    @Override
    public List<InterfaceAddress> interfaceAddresses() {
      return List.of(
          new InterfaceAddress("eth0", ip("10.0.0.6")),
          new InterfaceAddress("eth0", ip("fd00::77")),
          new InterfaceAddress("eth0", ip("fd00::6")));
    }

    private static InetAddress ip(String text) {
      return Address.literal(text, 1).orElseThrow().ip();
    }
  }

  private static Address own(String hosts, String given, boolean joining) {
    return new HostAddresses(new Host(), Set.of(Host.ip("fd00::77")))
        .own(
            Optional.of(given).filter(it -> !it.isEmpty()),
            HostAddresses.parse(List.of(hosts.split(" ", -1))),
            joining);
  }

  private static Address besideStore(String url, List<String> peers, String... temporary) {
    return new HostAddresses(new Host(), Set.copyOf(Stream.of(temporary).map(Host::ip).toList()))
        .ownBeside(
            Optional.empty(), ClusterStore.at(StoreSpec.parse(url).orElseThrow(), ""), peers);
  }

  @Test
  void besideAStoreItIsTheAddressThatReachesThePeersOrElseTheStore() {
    String agent = "consul://127.0.0.1:8500";

    assertThat(besideStore("etcd://10.0.0.1:2379", List.of())).hasToString("10.0.0.6:7946");
    assertThat(besideStore("etcd://10.0.0.1:2379", List.of("[fd00::5]:8000"), "fd00::77"))
        .hasToString("[fd00::6]:8000");
    assertThat(besideStore(agent, List.of(), "fd00::77", "fd00::6")).hasToString("10.0.0.6:7946");
    assertThatThrownBy(() -> besideStore(agent, List.of())).hasMessageContaining("--address");
  }

  @ParameterizedTest
  @CsvSource({
    "10.0.0.5 10.0.0.6:8000, '', false, 10.0.0.6:8000",
    "fd00::5 [fd00:0::6], '', false, [fd00::6]:7946",
    "10.0.0.5:8000, '', true, 10.0.0.6:8000",
    "fd00::5, '', true, [fd00::6]:7946",
    "203.0.113.1 203.0.113.2, 203.0.113.2, false, 203.0.113.2:7946",
    "10.0.0.6:1 10.0.0.6:2, 10.0.0.6:2, false, 10.0.0.6:2"
  })
  void findsThisHost(String hosts, String given, boolean joining, String expected) {
    assertThat(own(hosts, given, joining)).hasToString(expected);
  }

  @ParameterizedTest
  @CsvSource({
    "10.0.0.5 10.0.0.7, '', false, 'It has 10.0.0.6, [fd00::6].'",
    "10.0.0.5, 10.0.0.9, true, isn't an address of this host",
    "10.0.0.5, 10.0.0.6, false, must be one of --hosts",
    "10.0.0.6:1 10.0.0.6:2, '', true, Choose one with --address",
    "10.0.0.6 10.0.0.6:7946, '', false, twice",
    "127.0.1.1 10.0.0.5, '', false, other hosts can't reach",
    "fd00::5 fd00::77, '', false, is a temporary address",
    "203.0.113.1, '', false, Behind NAT",
    "0.0.0.0, '', false, Invalid --hosts",
    "10.0.0.6:x, '', false, Invalid --hosts",
    "192.0.2.1, '', true, no route"
  })
  void saysWhyItCannot(String hosts, String given, boolean joining, String message) {
    assertThatThrownBy(() -> own(hosts, given, joining)).hasMessageContaining(message);
  }
}
