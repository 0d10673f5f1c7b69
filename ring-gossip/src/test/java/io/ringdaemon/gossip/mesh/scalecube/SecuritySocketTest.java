package io.ringdaemon.gossip.mesh.scalecube;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.handler.ssl.JdkSslContext;
import io.netty.util.NetUtil;
import io.netty.util.internal.PlatformDependent;
import io.ringdaemon.gossip.mesh.PeerState;
import io.ringdaemon.gossip.mesh.RealNode;
import io.ringdaemon.gossip.mesh.TlsContract;
import io.ringdaemon.gossip.mesh.security.KeyRing;
import io.ringdaemon.gossip.mesh.security.Protection;
import io.ringdaemon.gossip.mesh.security.SharedKeys;
import io.ringdaemon.gossip.mesh.security.TestCertificates;
import io.ringdaemon.gossip.mesh.security.Tls;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** TLS and shared keys over real sockets. */
@Tag("slow")
class SecuritySocketTest extends TlsContract {
  @TempDir static Path folder;
  private static TestCertificates ours;
  private static Tls tls;
  private static Protection keys;

  @BeforeAll
  static void make() throws IOException {
    ours = new TestCertificates(folder, "ours");
    tls = ours.tls("node");
    Path file = folder.resolve("keys");
    Files.writeString(file, KeyRing.generate(256, new SecureRandom()));
    keys = new SharedKeys(file);
  }

  SecuritySocketTest() {
    super(ScalecubeEngine::mesh, ours, tls);
  }

  @Test
  void seedThatIsAnHttpPortIsNamedAsSuch() throws Exception {
    try (ServerSocket server = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
      Thread answers = new Thread(() -> refuseByHttp(server));
      answers.setDaemon(true);
      answers.start();
      String address = "127.0.0.1:" + server.getLocalPort();
      for (Protection protection : List.of(new Protection.None(), tls, keys)) {
        RealNode node = start("node", protection, address);
        says(node, address, "is an HTTP port");
        assertThat(node.mesh.clusterTrouble().orElseThrow()).contains("has ever answered");
        assertThat(node.dropped("http")).isPositive();
      }
    }
  }

  @Test
  void seedThatIsAnHttpsPortIsNamedAsSuch() throws Exception {
    JdkSslContext context = (JdkSslContext) tls.load().server();
    try (ServerSocket server =
        context
            .context()
            .getServerSocketFactory()
            .createServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
      Thread answers = new Thread(() -> refuseByHttp(server));
      answers.setDaemon(true);
      answers.start();
      String address = "127.0.0.1:" + server.getLocalPort();
      says(start("node", tls, address), address, "is an HTTP port");
    }
  }

  private static void refuseByHttp(ServerSocket server) {
    while (!server.isClosed()) {
      try (Socket client = server.accept()) {
        client.getInputStream().read(new byte[1_000]);
        client
            .getOutputStream()
            .write("HTTP/1.1 400 Bad Request\r\n\r\n".getBytes(StandardCharsets.UTF_8));
      } catch (IOException closed) {
        // by the test, or by a node that has read enough
      }
    }
  }

  @Test
  void aCallerWhoseCertificateIsForAnotherHostIsRefused() {
    RealNode a = start("a", tls);
    RealNode b = start("b", ours.tls("printer", "dns:printer.test,ip:10.9.9.9", ""), a.address());
    String why = "b at " + b.address() + " refused: its certificate is for ";
    says(a, why, "printer.test", "10.9.9.9");
    says(b, why);
    assertThat(a.dropped("impostor")).isPositive();
    assertThat(a.in(PeerState.ALIVE)).isEmpty();
  }

  @Test
  void plainAndTlsDoNotMixAndBothSidesSayWhatToDo() {
    RealNode a = start("a", tls);
    RealNode plain = start("plain", new Protection.None(), a.address());
    says(plain, "refused us: speaks gossip with TLS only: set memberlist.tls_enabled here too");
    says(a, "no connection with 127.0.0.1: calls without TLS, here memberlist.tls_enabled is true");
    strangers(a, plain, "plaintext", "plaintext");
    RealNode b = start("b", tls, plain.address());
    says(b, plain.address() + ": answers without TLS, here memberlist.tls_enabled is true");
    says(plain, "no connection with 127.0.0.1: calls with TLS, here memberlist.tls_enabled is");
    strangers(plain, b, "encrypted", "plaintext");
  }

  @Test
  void plainAndKeysDoNotMixAndBothSidesSayWhatToDo() {
    RealNode a = start("a", keys);
    RealNode plain = start("plain", new Protection.None(), a.address());
    says(plain, "refused us: encrypts its gossip: set memberlist.encryption_keys_file here");
    says(a, "no connection with 127.0.0.1: calls without encryption");
    RealNode b = start("b", keys, plain.address());
    says(b, plain.address() + ": answers without encryption");
    says(plain, "calls encrypted with shared keys, here there are none");
    RealNode mixed = start("mixed", tls, a.address());
    says(mixed, a.address() + ": answers without TLS");
    strangers(a, mixed, "encrypted", "plaintext");
  }

  @Test
  void framesThatSomebodyInTheMiddleTouchesAreDroppedAndTheNodesMeetAllTheSame() throws Exception {
    // Of each connection frame 0 is the greeting, 1 the introduction, 2 the first real message.
    byte[][] kept = new byte[1][];
    List<Relay.Attack> attacks =
        List.of(
            (connection, number, frame, out) -> { // repeated
              out.send(frame);
              if (connection == 0 && number == 2) {
                out.send(frame);
              }
            },
            (connection, number, frame, out) -> { // left out, so that the next comes too early
              if (connection > 0 || number != 2) {
                out.send(frame);
              }
            },
            (connection, number, frame, out) -> // cut
            out.send(
                    connection == 0 && number == 2
                        ? Arrays.copyOf(frame, frame.length - 1)
                        : frame),
            (connection, number, frame, out) -> { // altered, and kept for another connection
              if (connection == 0 && number == 2) {
                kept[0] = frame.clone();
                frame[frame.length / 2] ^= 1;
              }
              out.send(connection == 1 && number == 2 ? kept[0] : frame);
            });
    RealNode a = start("a", keys);
    for (int i = 0; i < attacks.size(); i++) {
      long before = a.dropped("unauthentic");
      try (Relay relay = new Relay(a.port(), attacks.get(i))) {
        RealNode b = start("b" + i, keys, relay.address());
        RealNode.await("dropped, attack " + i, SOON, () -> a.dropped("unauthentic") > before);
        RealNode.await("they meet", SOON, () -> a.in(PeerState.ALIVE).contains(b.name()));
      }
    }
    assertThat(a.dropped("unauthentic")).isEqualTo(attacks.size() + 1L);
    assertThat(a.seen.messages).isEmpty();
  }

  @Test
  void filesThatCannotBeUsedAtTheStartAreNamed() throws Exception {
    Path broken = Files.writeString(folder.resolve("broken"), "#\nnot a key\n");
    assertThatThrownBy(() -> start("a", new SharedKeys(broken)))
        .hasMessageContaining(broken + ":2: expected a key in base64");
  }

  @Test
  void aThousandStrangersWithHalfAFrameDoNoHarm() throws Exception {
    for (Protection protection : List.of(keys, new Protection.None())) {
      RealNode a = start("a", protection);
      RealNode b = start("b", protection, a.address());
      RealNode.await("they meet", SOON, () -> a.in(PeerState.ALIVE).contains("b"));
      long before = PlatformDependent.usedDirectMemory();
      List<java.net.Socket> strangers = new ArrayList<>();
      try {
        for (int i = 0; i < 1_000; i++) {
          java.net.Socket socket = new java.net.Socket(NetUtil.LOCALHOST4, a.port());
          strangers.add(socket);
          sendHalfAFrame(socket, i % 2 == 0 ? 1 << 20 : 4 << 10);
        }
        RealNode late = start("late", protection, a.address());
        RealNode.await("it is let in", SOON, () -> late.in(PeerState.ALIVE).contains("a"));
        RealNode.await("large ones are refused", SOON, () -> a.dropped("oversized") > 400);
        assertThat(PlatformDependent.usedDirectMemory() - before).isLessThan(32L << 20);
        awaitAnswer(b, a);
        a.awaitAlive("b", "late");
        assertThat(a.seen.ever("b", PeerState.DEAD)).isFalse();
      } finally {
        for (java.net.Socket socket : strangers) {
          socket.close();
        }
      }
    }
  }

  private static void sendHalfAFrame(java.net.Socket socket, int length) {
    try {
      socket.getOutputStream().write(ByteBuffer.allocate(4 + length / 2).putInt(length).array());
    } catch (IOException closed) {
      // it was refused while we wrote
    }
  }

  private static void strangers(RealNode one, RealNode other, String reason, String otherReason) {
    assertThat(one.in(PeerState.ALIVE)).doesNotContain(other.name());
    assertThat(other.in(PeerState.ALIVE)).doesNotContain(one.name());
    one.awaitDropped(reason);
    other.awaitDropped(otherReason);
  }
}
