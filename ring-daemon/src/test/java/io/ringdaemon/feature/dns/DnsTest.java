package io.ringdaemon.feature.dns;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringdaemon.FreePorts;
import io.ringdaemon.daemon.config.DnsConfig;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.InstanceState;
import io.ringdaemon.model.Registrant;
import io.ringdaemon.model.Spread;
import io.ringdaemon.ring.Health;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.ring.RingOptions;
import io.ringdaemon.token.Tokens;
import io.ringdaemon.web.FakeService;
import io.ringdaemon.web.Feature;
import io.ringdaemon.web.Site;
import io.ringdaemon.web.Views;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import javax.naming.NameNotFoundException;
import javax.naming.NamingException;
import javax.naming.directory.Attribute;
import javax.naming.directory.InitialDirContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** With the JDK's DNS client, which turns to TCP if an answer is truncated. */
public class DnsTest {
  private final int port = FreePorts.one();
  private final Feature dns =
      Dns.start(new DnsConfig("127.0.0.1", port, false), Metrics.noop()).orElseThrow();
  private final FakeService service = new Site(new FakeService().with(dns)).service;

  @AfterEach
  void stop() {
    dns.stop().toCompletableFuture().join();
  }

  /** With {@code weights}, the instances are registered processes. */
  private void ring(String name, List<String> addresses, int... weights) {
    List<Instance> instances = new ArrayList<>();
    for (String address : addresses) {
      int number = 100 + instances.size();
      InstanceDesc desc =
          InstanceDesc.of("i" + number, address, "")
              .withState(address.endsWith(":1") ? InstanceState.LEAVING : InstanceState.ACTIVE);
      if (weights.length > 0) {
        desc =
            desc.withRegistrant(
                new Registrant(
                    "life", 0, "", weights[instances.size()], 1, Spread.HOSTS, Map.of(), false));
      }
      instances.add(
          new Instance(
              desc,
              Tokens.of(number),
              new Health(true, Optional.empty(), Views.NOW, ""),
              Views.NOW,
              false));
    }
    service.with(
        Ring.of(new RingOptions(name, 1, false, Duration.ofMinutes(1)), "", Views.NOW, instances));
  }

  private List<String> ask(String name, String type) throws NamingException {
    return ask(port, name, type);
  }

  @SuppressWarnings("BanJNDI") // the JDK's DNS client asks our own server
  public static List<String> ask(int port, String name, String type) throws NamingException {
    // By default the client waits one second for TCP, and then uses the truncated answer.
    Properties options = new Properties();
    options.setProperty("com.sun.jndi.dns.timeout.initial", "10000");
    Attribute found =
        new InitialDirContext(options)
            .getAttributes(
                "dns://127.0.0.1:" + port + "/" + name + ".ring.internal", new String[] {type})
            .get(type);
    return found == null
        ? List.of()
        : Collections.list(found.getAll()).stream().map(Object::toString).toList();
  }

  @Test
  void membersHaveAddressesAndPorts() throws Exception {
    ring(
        "EU.west",
        List.of("10.0.0.5:80", "[fd00::6]:81", "localhost:82", "10.0.0.8:1", "no address"));
    assertThat(ask("eu.WEST.members", "A")).containsExactlyInAnyOrder("10.0.0.5", "127.0.0.1");
    assertThat(ask("eu.west.members", "AAAA")).contains("fd00::6");
    assertThat(ask("_http._tcp.eu.west.members", "SRV"))
        .hasSize(3)
        .contains("1 1 80 0a000005.addr.ring.internal.", "1 1 82 localhost.");
    assertThat(ask("0a000005.addr", "A")).containsExactly("10.0.0.5");
    for (String empty : List.of("eu.west.leader", "west.members", "members")) {
      assertThat(ask(empty, "A")).isEmpty();
    }
    assertThatThrownBy(() -> ask("east.members", "A")).isInstanceOf(NameNotFoundException.class);
  }

  @Test
  void weightsAreInServiceRecordsAndDecideWhichAddressIsFirst() throws Exception {
    ring("web", List.of("10.0.0.5:80", "10.0.0.6:80", "10.0.0.6:80"), 1, 8, 32);
    assertThat(ask("web.members", "SRV"))
        .containsExactlyInAnyOrder(
            "1 256 80 0a000005.addr.ring.internal.", "1 10240 80 0a000006.addr.ring.internal.");
    List<String> first = new ArrayList<>();
    for (int i = 0; i < 100; i++) {
      first.add(ask("web.members", "A").get(0));
    }
    assertThat(Collections.frequency(first, "10.0.0.6")).isGreaterThan(75); // 98 on average
  }

  @Test
  void aLargeRingIsAnsweredWholeAlsoAfterGarbage() throws Exception {
    ring("large", IntStream.range(1, 201).mapToObj(i -> "10.0.0." + i + ":80").toList());
    try (DatagramSocket socket = new DatagramSocket()) {
      Random random = new Random(1);
      for (int size = 0; size < 100; size++) {
        byte[] bytes = new byte[size];
        random.nextBytes(bytes);
        socket.send(
            new DatagramPacket(
                bytes, size, new InetSocketAddress(InetAddress.getLoopbackAddress(), port)));
      }
    }
    assertThat(ask("large.members", "SRV")).hasSize(200);
  }

  @Test
  void connectionsThatSendGarbageAreClosedAndMakeRoomForOthers() throws Exception {
    ring("large", IntStream.range(1, 201).mapToObj(i -> "10.0.0." + i + ":80").toList());
    for (int i = 0; i < 100; i++) { // as many as may be open
      try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
        socket.setSoTimeout(30_000);
        socket.getOutputStream().write(new byte[] {-1, -1}); // the length of too long a query
        assertThat(socket.getInputStream().read()).isEqualTo(-1);
      }
    }
    assertThat(ask("large.members", "SRV")).hasSize(200);
  }

  @Test
  @Tag("slow")
  void anIdleConnectionIsClosed() throws Exception {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      socket.setSoTimeout(60_000);
      assertThat(socket.getInputStream().read()).isEqualTo(-1);
    }
  }

  @Test
  @EnabledOnOs(OS.LINUX) // where all of 127.0.0.0/8 can be bound
  void anAnswerComesFromTheAddressThatWasAskedAlsoFromANewOne() throws Exception {
    InetAddress second = InetAddress.getByName("127.0.0.2");
    InetAddress floating = InetAddress.getByName("127.0.0.3");
    List<InetAddress> own = new CopyOnWriteArrayList<>(List.of(second));
    DnsConfig all = new DnsConfig("0.0.0.0", FreePorts.one(), true);
    Dns everywhere = new Dns(Metrics.noop()).listen(all, () -> own);
    try {
      assertThat(answerSource(second, all.listenPort())).isEqualTo(second);
      own.add(floating);
      assertThat(answerSource(floating, all.listenPort())).isEqualTo(floating);
      assertThat(answerSource(floating, all.listenPort())).isEqualTo(floating);
      assertThat(answerSource(second, all.listenPort())).isEqualTo(second);
      assertThatThrownBy(() -> Dns.start(all, Metrics.noop()))
          .hasMessageContaining("dns.listen_port");
    } finally {
      everywhere.stop().toCompletableFuture().join();
    }
  }

  private static InetAddress answerSource(InetAddress server, int port) throws IOException {
    try (DatagramSocket socket = new DatagramSocket(0, InetAddress.getLoopbackAddress())) {
      socket.setSoTimeout(30_000);
      DatagramPacket packet = new DatagramPacket(new byte[12], 12, server, port); // only a header
      socket.send(packet);
      socket.receive(packet);
      return packet.getAddress();
    }
  }

  @Test
  void aTakenPortNamesTheOption() {
    assertThatThrownBy(() -> Dns.start(new DnsConfig("127.0.0.1", port, false), Metrics.noop()))
        .hasMessageContaining("dns.listen_port");
  }
}
