package io.ringdaemon.gossip.mesh.memberlist;

import io.ringdaemon.gossip.mesh.TlsContract;
import io.ringdaemon.gossip.mesh.memberlist.MemberlistEngine.Packets;
import io.ringdaemon.gossip.mesh.security.TestCertificates;
import io.ringdaemon.gossip.mesh.security.Tls;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;

/** TLS and shared keys with packets over TCP. */
class MemberlistSecurityTest extends TlsContract {
  @TempDir static Path folder;
  private static TestCertificates ours;
  private static Tls tls;

  MemberlistSecurityTest() {
    super(
        (config, world, metrics, memory) ->
            MemberlistEngine.mesh(config, world, metrics, memory, Packets.TCP),
        ours,
        tls);
  }

  @BeforeAll
  static void make() {
    ours = new TestCertificates(folder, "ours");
    tls = ours.tls("node");
  }
}
