package io.ringdaemon.gossip.mesh.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What a real name server says, well or badly, is understood. */
@Tag("slow")
class NettyDnsClientTest {
  private static final String NAME = "ring.test";
  private static final String SERVICE = "_ring._tcp.ring.test";

  private final DnsServer server = new DnsServer();
  private final EventLoopGroup group =
      new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());

  /** On a busy machine, the server needs seconds for a long answer. */
  private final NettyDnsClient dns = client(Duration.ofSeconds(20));

  @AfterEach
  void end() {
    dns.close();
    group.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
    server.close();
  }

  @Test
  void allAddressesOfBothFamiliesAreFound() {
    server.addresses(NAME, "10.0.0.1", "2001:db8::1", "10.0.0.2");
    assertThat(texts(dns.addresses(NAME)))
        .containsExactlyInAnyOrder("10.0.0.1", "10.0.0.2", "2001:db8::1");
  }

  @Test
  void servicesObeyTheSearchDomains() {
    server.services("_ring._tcp.svc.test", List.of("short.ring.test:1"));
    server.services("_ring._tcp.gossip.svc.test", List.of("long.ring.test:2"));
    assertThat(join(dns.services("_ring._tcp")))
        .extracting(DnsClient.Target::port)
        .containsExactly(1);
    assertThat(join(dns.services("_ring._tcp.gossip")))
        .extracting(DnsClient.Target::port)
        .containsExactly(2);
    refuses(dns.services("_ring._tcp.gossip."), "no such name");
  }

  @Test
  void oneFamilyIsEnough() {
    server.addresses(NAME, "2001:db8::1");
    assertThat(texts(dns.addresses(NAME))).containsExactly("2001:db8::1");
  }

  @Test
  void theHostsFileIsAskedFirst() {
    server.addresses("hosts.test", "10.9.9.9");
    assertThat(texts(dns.addresses("hosts.test"))).containsExactly("127.0.0.1");
  }

  @Test
  void aChangedAnswerIsSeenAtOnce() {
    server.addresses(NAME, "10.0.0.1");
    assertThat(texts(dns.addresses(NAME))).containsExactly("10.0.0.1");
    server.addresses(NAME, "10.0.0.2");
    assertThat(texts(dns.addresses(NAME))).containsExactly("10.0.0.2");
  }

  @Test
  void aTruncatedAnswerIsAskedForAgainOverTcp() {
    server.mostByUdp = 3;
    server.addresses(
        NAME, IntStream.rangeClosed(1, 200).mapToObj(i -> "10.0.1." + i).toArray(String[]::new));
    server.services(
        SERVICE, IntStream.rangeClosed(1, 100).mapToObj(i -> "n" + i + ".ring.test:7946").toList());
    assertThat(texts(dns.addresses(NAME))).hasSize(200);
    assertThat(join(dns.services(SERVICE))).hasSize(100);
    assertThat(server.overTcp).hasValueGreaterThanOrEqualTo(2);
  }

  @Test
  void ofAVastAnswerAThousandAreTaken() {
    server.mostByUdp = 3;
    server.addresses(
        NAME,
        IntStream.range(0, DnsClient.MAX + 10)
            .mapToObj(i -> "10.1." + i / 250 + "." + i % 250)
            .toArray(String[]::new));
    assertThat(texts(dns.addresses(NAME))).hasSize(DnsClient.MAX);
  }

  @Test
  void servicesAreReadWithTargetAndPort() {
    server.services(SERVICE, List.of("n1.ring.test:7946", "10.0.0.7:7000"));
    assertThat(join(dns.services(SERVICE)))
        .containsExactlyInAnyOrder(
            new DnsClient.Target("n1.ring.test.", 7946), new DnsClient.Target("10.0.0.7.", 7000));
  }

  @Test
  void failuresAreToldApart() {
    refuses(dns.addresses("nowhere.test"), "no such name");
    refuses(dns.services("_nothing._tcp.test"), "no such name");
    server.addresses(NAME, "10.0.0.1");
    refuses(dns.addresses("a".repeat(64) + ".test"), "");
    server.failing = true;
    refuses(dns.addresses(NAME), "servfail");
    server.failing = false;
    server.silent = true;
    NettyDnsClient impatient = client(NettyDnsClient.TIMEOUT);
    refuses(impatient.addresses(NAME), "the name server doesn't answer");
    impatient.close();
    server.silent = false;
    assertThat(texts(dns.addresses(NAME))).containsExactly("10.0.0.1");
    dns.close();
    refuses(dns.addresses(NAME), "stopped");
  }

  private NettyDnsClient client(Duration timeout) {
    return new NettyDnsClient(
        group.next(),
        List.of(server.address),
        builder ->
            builder
                .hostsFileEntriesResolver(
                    (host, types) -> host.equals("hosts.test") ? NetUtil.LOCALHOST4 : null)
                .searchDomains(List.of("other.test", "svc.test"))
                .ndots(2)
                .queryTimeoutMillis(timeout.toMillis()));
  }

  private static List<String> texts(CompletionStage<List<InetAddress>> answer) {
    return join(answer).stream().map(NetUtil::toAddressString).toList();
  }

  private static void refuses(CompletionStage<?> answer, String word) {
    assertThatThrownBy(() -> join(answer))
        .isInstanceOf(CompletionException.class)
        .cause()
        .isInstanceOf(DnsClient.UnknownNameException.class)
        .hasMessageContaining(word);
  }

  private static <T> T join(CompletionStage<T> answer) {
    return answer.toCompletableFuture().orTimeout(30, TimeUnit.SECONDS).join();
  }
}
