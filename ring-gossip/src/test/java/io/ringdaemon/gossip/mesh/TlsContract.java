package io.ringdaemon.gossip.mesh;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.util.NetUtil;
import io.ringdaemon.gossip.mesh.security.Protection;
import io.ringdaemon.gossip.mesh.security.TestCertificates;
import io.ringdaemon.gossip.mesh.security.Tls;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** What every mesh that can use TLS promises, over real sockets. */
public abstract class TlsContract extends SharedKeysContract {
  private final TestCertificates ours;
  private final Tls tls;

  /** {@code tls} is that of a node with a certificate of {@code ours}. */
  protected TlsContract(RealNode.Engine engine, TestCertificates ours, Tls tls) {
    super(engine);
    this.ours = ours;
    this.tls = tls;
  }

  @Test
  void nodesWithTlsMeetOverBothFamiliesAndSpeak() {
    assertTheyMeet(start("a", tls), "127.0.0.1");
    RealNode six = start("six", "::1", tls);
    RealNode other = start("other", "::1", tls, six.address());
    RealNode.await("by IPv6", SOON, () -> six.in(PeerState.ALIVE).contains("other"));
    awaitNoProblems(other);
  }

  @Test
  void aCertificateOfAnotherAuthorityIsRefusedAndBothSidesSayWhatToDo() {
    RealNode a = start("a", tls);
    RealNode b = start("b", new TestCertificates(files, "theirs").tls("node"), a.address());
    says(b, "no connection with " + a.address() + ": TLS failed", "memberlist.tls_ca_path");
    says(a, "no connection with 127.0.0.1: ", "tls_ca_path");
    assertStrangers(a, b, "tls");
  }

  @Test
  void certificatesThatAreNotValidNowAreNamedAsSuch() {
    RealNode a = start("a", tls);
    RealNode expired = start("expired", ours.tlsFrom("-9d", "expired"), a.address());
    says(a, "its certificate expired on");
    says(expired, "this node's TLS certificate ended");
    // Only the latest refusal of a host is reported, so the two callers would hide each other.
    expired.mesh.stop().toCompletableFuture().join();
    start("early", ours.tlsFrom("+9d", "early"), a.address());
    says(a, "its certificate is valid only from", "this host's clock");
  }

  @Test
  void aCallerWithoutACertificateIsRefused() {
    RealNode a = start("a", tls);
    Tls theirs = new TestCertificates(files, "anon").tls("node");
    Tls anonymous =
        new Tls(
            theirs.certificate(),
            theirs.key(),
            List.of(ours.authority()),
            "",
            false,
            Tls.ClientAuth.NONE);
    RealNode b = start("b", anonymous, a.address()); // trusts a, is not trusted
    says(b, "refuses our certificate", "memberlist.tls_cert_path here must be signed by");
    assertStrangers(a, b, "tls");
  }

  @Test
  void theNameOfTheServerIsVerifiedUnlessToldOtherwise() {
    RealNode a = start("a", tls);
    RealNode wrong = start("wrong", named("elsewhere.test", false), a.address());
    says(wrong, "TLS failed", "elsewhere.test");
    RealNode right = start("right", named("ring.test", false), a.address());
    RealNode.await("by name", SOON, () -> right.in(PeerState.ALIVE).contains("a"));
    RealNode lax = start("lax", named("elsewhere.test", true), a.address());
    RealNode.await("unverified", SOON, () -> lax.in(PeerState.ALIVE).contains("a"));
  }

  private Tls named(String server, boolean lax) {
    return new Tls(
        tls.certificate(), tls.key(), tls.authorities(), server, lax, Tls.ClientAuth.REQUIRE);
  }

  @Test
  void nodesWithOneNameForAllMeet() {
    assertTheyMeet(
        start("a", ours.tls("shared", "dns:*.ring.test", "node.ring.test")), "127.0.0.1");
  }

  @Test
  void plainAndTlsDoNotMixAndTheOneThatIsCalledSaysWhatToDo() {
    RealNode a = start("a", tls);
    RealNode plain = start("plain", new Protection.None(), a.address());
    says(a, "no connection with 127.0.0.1: calls without TLS, here memberlist.tls_enabled is true");
    assertStrangers(a, plain, "plaintext");
    RealNode b = start("b", tls, plain.address());
    says(plain, "no connection with 127.0.0.1: calls with TLS, here memberlist.tls_enabled is");
    assertStrangers(plain, b, "encrypted");
  }

  @Test
  void renewedCertificatesAreUsedForNewConnectionsAndBrokenOnesAreNot() throws Exception {
    Tls renewed = ours.tls("renewed");
    RealNode a = start("a", renewed);
    RealNode b = start("b", tls, a.address());
    RealNode.await("they meet", SOON, () -> a.in(PeerState.ALIVE).contains("b"));
    TestCertificates next = new TestCertificates(files, "next");
    Files.writeString(renewed.certificate(), "broken");
    assertThatThrownBy(() -> secure(a, renewed))
        .hasMessageContaining(renewed.certificate() + ": holds no certificate");
    awaitAnswer(a, b);
    a.awaitAlive("b");
    move(next.certificate("node", 30), renewed.certificate());
    move(next.key("node"), renewed.key());
    secure(a, renewed);
    RealNode late = start("late", tls, a.address()); // does not trust the new authority
    says(late, "no connection with " + a.address() + ": TLS failed");
    Tls both =
        new Tls(
            tls.certificate(),
            tls.key(),
            List.of(ours.authority(), next.authority()),
            "",
            false,
            Tls.ClientAuth.REQUIRE);
    secure(late, both);
    RealNode.await("it trusts both", SOON, () -> late.in(PeerState.ALIVE).contains("a"));
  }

  private static void move(Path from, Path to) throws IOException {
    Files.move(from, to, StandardCopyOption.REPLACE_EXISTING);
  }

  @Test
  void aThousandIdleCallersOfATlsPortDoNoHarm() throws Exception {
    RealNode a = start("a", tls);
    RealNode b = start("b", tls, a.address());
    RealNode.await("they meet", SOON, () -> a.in(PeerState.ALIVE).contains("b"));
    List<Socket> idle = new ArrayList<>();
    try {
      // During a stall the earlier callers time out, and more are needed to reach the limit.
      for (int i = 0; i < 1_000 || (i < 3_000 && a.dropped("limit") == 0); i++) {
        Socket socket = new Socket(NetUtil.LOCALHOST4, a.port());
        idle.add(socket);
        socket.getOutputStream().write(new byte[] {22, 3, 1}); // begins to greet
      }
      RealNode late = start("late", tls, a.address());
      RealNode.await("it is let in", SOON, () -> late.in(PeerState.ALIVE).contains("a"));
      RealNode.await("room is made", SOON, () -> a.dropped("limit") > 0);
      awaitAnswer(b, a);
      a.awaitAlive("b", "late");
      assertThat(a.seen.ever("b", PeerState.DEAD)).isFalse();
    } finally {
      for (Socket socket : idle) {
        socket.close();
      }
    }
  }
}
