package io.ringdaemon.gossip.mesh.security;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Which hosts a certificate is for. */
class NamedHostsTest {
  @TempDir Path folder;

  @Test
  @Tag("slow")
  void addressesAndNamesAreMatchedAsOfAServerThatIsDialed() throws Exception {
    TestCertificates authority = new TestCertificates(folder, "ca");
    NamedHosts hosts =
        named(authority.tls("n1", "ip:10.0.0.5,ip:0:0:0:0:0:0:0:1,dns:*.ring.test,dns:a.test", ""));
    assertThat(hosts.include("10.0.0.5")).isTrue();
    assertThat(hosts.include("::1")).isTrue();
    assertThat(hosts.include("A.test")).isTrue();
    assertThat(hosts.include("node-7.ring.test")).isTrue();
    for (String other :
        new String[] {"10.0.0.6", "::2", "b.test", "ring.test", "a.b.ring.test", ""}) {
      assertThat(hosts.include(other)).as(other).isFalse();
    }
  }

  @Test
  @Tag("slow")
  void theCommonNameCountsWhereThereIsNoDnsName() throws Exception {
    TestCertificates authority = new TestCertificates(folder, "ca");
    assertThat(named(authority.tls("old.test", "ip:10.0.0.5", "")).include("old.test")).isTrue();
    assertThat(named(authority.tls("new.test", "dns:a.test", "")).include("new.test")).isFalse();
  }

  private static NamedHosts named(Tls tls) throws SecretFileException {
    return new NamedHosts(PemFile.certificates(tls.certificate()).get(0));
  }
}
